// No line begins at the end of a text.
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '(?m)^', '> '), apoc.text.split(t, '(?m)^', -1), t =~ '(?s).*(?m)^']] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '(?m)$', '> '), apoc.text.split(t, '(?m)$', -1), t =~ '(?s).*(?m)$']] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '$', '> '), apoc.text.split(t, '$', -1), t =~ '(?s).*$']] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '(?md)^', '> '), apoc.text.split(t, '(?md)^', -1), t =~ '(?s).*(?md)^']] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '(?md)$', '> '), apoc.text.split(t, '(?md)$', -1), t =~ '(?s).*(?md)$']] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '(?m)^$', '> '), apoc.text.split(t, '(?m)^$', -1), t =~ '(?s).*(?m)^$']] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | [apoc.text.replace(t, '(?m)^b*', '> '), apoc.text.split(t, '(?m)^b*', -1), t =~ '(?s).*(?m)^b*']] AS v

// Blocks of Unicode.
:try RETURN apoc.text.replace(normalize('Crème brûlée', NFD), '\\p{InCombiningDiacriticalMarks}+', '') AS v
:try RETURN [name IN ['InGreek', 'InGreekAndCoptic', 'InGreek and Coptic', 'InGREEK', 'blk=Greek', 'Block=greek', 'InBASIC_LATIN', 'InLatin-1Supplement', 'InCyrillicSupplementary', 'InCombiningMarksforSymbols', 'InHighSurrogates'] | 'α' =~ '\\p{' + name + '}'] AS v
:try RETURN ['中' =~ '\\p{InCJKUnifiedIdeographs}', 'あ' =~ '[\\p{InHiragana}\\p{InKatakana}]', '😀' =~ '\\p{InEmoticons}', 'a' =~ '\\P{InBasicLatin}', 'ｱ' =~ '\\p{InHalfwidthAndFullwidthForms}', 'µ' =~ '(?iu)\\p{InGreek}'] AS v
:try RETURN 'a' =~ '\\p{InNowhere}' AS v

// A capital letter after a digit begins a word.
:try RETURN [t IN ['line2Total', 'line2total', '2Total', 'a2B', 'A2B', 'a22b', 'Line2', 'X2y', 'a1 2b', 'A_B', 'Foo Bar', '12', 'ßA'] | [apoc.text.snakeCase(t), apoc.text.toUpperCase(t), apoc.text.camelCase(t), apoc.text.upperCamelCase(t)]] AS v
:try RETURN [t IN ['HTTPServer', 'foo_bar', 'éÉa'] | [apoc.text.snakeCase(t), apoc.text.toUpperCase(t)]] AS v

// Ligatures, signs, spaces and accents.
:try RETURN apoc.coll.sortText(['Zoe', 'Æsir', 'Straße', 'Straub']) AS v
:try RETURN apoc.coll.sortText(['ae', 'æ', 'Æ', 'AE', 'af', 'ad', 'aez', 'æa', 'ss', 'ß', 'st', 'sr', 'SS', 'ssa', 'oe', 'œ', 'Œ', 'of', 'þ', 'th', 'ti', 'ð', 'dz', 'e']) AS v
:try RETURN apoc.coll.sortText(['ø', 'Ø', 'o', 'z', 'đ', 'ł', 'ﬁ', 'ĳ', 'ı', 'α', 'я', 'Я', 'а', 'ä', 'á', 'à', 'â', 'å', 'ã', 'a']) AS v
:try RETURN apoc.coll.sortText(['a b', 'ab', 'a-b', 'a_b', 'aa', 'a c', 'a1', 'a.b', 'a', 'A', 'a ', '-a', 'ac', '1', '_', 'a,b', "a'b", 'a/b', '$', '€', '£']) AS v
:try RETURN [locale IN ['de', 'da', 'sv', 'fr'] | apoc.coll.sortText(['Zoe', 'Æsir', 'Straße', 'Straub', 'œuf', 'ofen', 'côte', 'coté', 'Þór'], {locale: locale})] AS v
