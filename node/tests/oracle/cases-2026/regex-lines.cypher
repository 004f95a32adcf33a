// No line begins at the end of a text.
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)^', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)$', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '$', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?md)^', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?md)$', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)^$', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)^b*', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)^\\s*', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)^\\w', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)\\n^', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)^(?!a)', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '(?m)(?<=^)', '> ')] AS v
:try RETURN [t IN ['a\nb\n', '', '\n', 'a\r\nb\r\n', 'a\rb', 'a\n\nb', 'a\u0085b\u2028c\u2029'] | string.regexReplace(t, '\\Z', '> ')] AS v

:try RETURN string.regexReplace(normalize('Crème brûlée', NFD), '\\p{InCombiningDiacriticalMarks}+', '') AS v
