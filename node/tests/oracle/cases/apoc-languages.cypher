// The languages of sorting and of numbers.
:try RETURN apoc.coll.sortText(['oso', 'ñu', 'nube', 'Nz', 'éa', 'eb'], {locale: 'es'}) AS v
:try RETURN apoc.coll.sortText(['я', 'ёж', 'еж', 'ея', 'йа', 'ия', 'Б', 'а'], {locale: 'ru'}) AS v
:try RETURN apoc.coll.sortText(['ґа', 'гя', 'є', 'ж', 'і', 'ї', 'й', 'и', 'я'], {locale: 'uk'}) AS v
:try RETURN apoc.coll.sortText(['ђ', 'е', 'ј', 'к', 'љ', 'м', 'ћ', 'у', 'џ', 'ш'], {locale: 'sr'}) AS v
:try RETURN apoc.coll.sortText(['ia', 'cha', 'hz', 'ča', 'cz', 'řa', 'rz', 'š', 't', 'ž', 'zz'], {locale: 'cs'}) AS v
:try RETURN apoc.coll.sortText(['å', 'ø', 'æ', 'z', 'ab', 'aal'], {locale: 'da'}) AS v
:try RETURN apoc.coll.sortText(['t', 'z', 'š', 'õ', 'ä', 'ö', 'ü', 'x'], {locale: 'et'}) AS v
:try RETURN apoc.coll.sortText(['ö', 'ä', 'å', 'z', 'wa', 'vb'], {locale: 'fi'}) AS v
:try RETURN apoc.coll.sortText(['ć', 'č', 'cz', 'đ', 'e', 'lja', 'lz', 'nja', 'nz'], {locale: 'hr'}) AS v
:try RETURN apoc.coll.sortText(['csa', 'cz', 'öa', 'oz', 'ő', 'gya', 'gz'], {locale: 'hu'}) AS v
:try RETURN apoc.coll.sortText(['áa', 'az', 'ð', 'e', 'þ', 'æ', 'ö', 'z'], {locale: 'is'}) AS v
:try RETURN apoc.coll.sortText(['j', 'y', 'ča', 'cz'], {locale: 'lt'}) AS v
:try RETURN apoc.coll.sortText(['ģa', 'gz', 'y', 'j', 'ņa', 'nz'], {locale: 'lv'}) AS v
:try RETURN apoc.coll.sortText(['å', 'ø', 'æ', 'z', 'aal'], {locale: 'nb'}) AS v
:try RETURN apoc.coll.sortText(['łódź', 'lz', 'm', 'ąa', 'az', 'ż', 'ź', 'zz'], {locale: 'pl'}) AS v
:try RETURN apoc.coll.sortText(['ăa', 'az', 'îa', 'iz', 'şa', 'sz'], {locale: 'ro'}) AS v
:try RETURN apoc.coll.sortText(['äa', 'az', 'cha', 'hz', 'ôa', 'oz'], {locale: 'sk'}) AS v
:try RETURN apoc.coll.sortText(['ča', 'cz', 'ša', 'sz'], {locale: 'sl'}) AS v
:try RETURN apoc.coll.sortText(['ö', 'ä', 'å', 'z', 'wa', 'vb'], {locale: 'sv-SE'}) AS v
:try RETURN apoc.coll.sortText(['ça', 'cz', 'ı', 'i', 'öa', 'oz'], {locale: 'tr'}) AS v
:try RETURN apoc.coll.sortText(['đa', 'dz', 'e'], {locale: 'vi'}) AS v
:try RETURN apoc.coll.sortText(['ω', 'ά', 'β', 'αβ'], {locale: 'el'}) AS v
:try RETURN apoc.coll.sortText(['éa', 'eb', 'z'], {locale: 'id'}) AS v
:try RETURN apoc.coll.sortText(['さ', 'あ', 'か'], {locale: 'ja'}) AS v
:try RETURN apoc.coll.sortText(['ग', 'क', 'अ'], {locale: 'hi'}) AS v
:try RETURN apoc.coll.sortText(['ג', 'א', 'ב'], {locale: 'he'}) AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'hi') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'id') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'hu') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'xh') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'rm') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'xx') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'DE') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'de-DE') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'en_US') AS v
