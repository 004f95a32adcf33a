// [APOC: strings]

// FUNCTION apoc.text.base64Decode(text :: STRING) :: STRING
// Decodes Base64 into a string.

// FUNCTION apoc.text.base64Encode(text :: STRING) :: STRING
// Encodes a string in Base64.

// FUNCTION apoc.text.base64UrlDecode(url :: STRING) :: STRING
// Decodes the form of Base64 that is safe in a URL.
apoc.text.base64Decode(replace(replace(url, '-', '+'), '_', '/'))

// FUNCTION apoc.text.base64UrlEncode(url :: STRING) :: STRING
// Encodes a string in the form of Base64 that is safe in a URL.
replace(replace(apoc.text.base64Encode(url), '+', '-'), '/', '_')

// FUNCTION apoc.text.byteCount(text :: STRING, charset = 'UTF-8' :: STRING) :: INTEGER
// Returns the number of bytes of a string in an encoding of `apoc.text.bytes`.

// FUNCTION apoc.text.bytes(text :: STRING, charset = 'UTF-8' :: STRING) :: LIST<ANY>
// Returns the bytes of a string in UTF-8, UTF-16, UTF-16BE, UTF-16LE, ISO-8859-1 or US-ASCII.

// FUNCTION apoc.text.camelCase(text :: STRING) :: STRING
// Joins the words of a string, as in `fooBar`.
reduce(
  result = left(text, 0), word IN apoc.text.split(toLower(text), '[^\\p{L}0-9]+') |
  result + CASE result WHEN '' THEN word ELSE apoc.text.capitalize(word) END
)

// FUNCTION apoc.text.capitalize(text :: STRING) :: STRING
// Converts the first character to upper case.
toUpper(left(text, 1)) + substring(text, 1)

// FUNCTION apoc.text.capitalizeAll(text :: STRING) :: STRING
// Converts the first character of each word to upper case.
apoc.text.join([word IN split(text, ' ') | apoc.text.capitalize(word)], ' ')

// FUNCTION apoc.text.charAt(text :: STRING, index :: INTEGER) :: INTEGER
// Returns the code point at a position, or null if there is none.

// FUNCTION apoc.text.clean(text :: STRING) :: STRING
// Keeps only letters and digits, in lower case and without accents. German umlauts become `ae`, `oe` and `ue`.
apoc.text.replace(
  normalize(
    reduce(result = toLower(text), pair IN [['ä', 'ae'], ['ö', 'oe'], ['ü', 'ue'], ['ß', 'ss']] | replace(result, pair[0], pair[1])),
    NFD
  ),
  '[^\\p{L}\\p{N}]+', ''
)

// FUNCTION apoc.text.code(codepoint :: INTEGER) :: STRING
// Returns the character with a code point of at most 65,535.

// FUNCTION apoc.text.compareCleaned(text1 :: STRING, text2 :: STRING) :: BOOLEAN
// Returns true if two strings are equal after `apoc.text.clean`.
coalesce(apoc.text.clean(text1) = apoc.text.clean(text2), false)

// FUNCTION apoc.text.decapitalize(text :: STRING) :: STRING
// Converts the first character to lower case.
toLower(left(text, 1)) + substring(text, 1)

// FUNCTION apoc.text.decapitalizeAll(text :: STRING) :: STRING
// Converts the first character of each word to lower case.
apoc.text.join([word IN split(text, ' ') | apoc.text.decapitalize(word)], ' ')

// FUNCTION apoc.text.distance(text1 :: STRING, text2 :: STRING) :: INTEGER
// Is another name for `apoc.text.levenshteinDistance`.
apoc.text.levenshteinDistance(text1, text2)

// FUNCTION apoc.text.doubleMetaphone(value :: STRING) :: STRING
// Returns the Double Metaphone codes of the words of a string.

// FUNCTION apoc.text.format(text :: STRING, params :: LIST<ANY>, language = 'en' :: STRING) :: STRING
// Formats values as `apoc.util.validate` does. `language` selects the separators of numbers.

// FUNCTION apoc.text.fuzzyMatch(text1 :: STRING, text2 :: STRING) :: BOOLEAN
// Returns true if two strings differ in at most two characters, or fewer if the first is short.
apoc.text.levenshteinDistance(text1, text2) <= CASE WHEN size(text1) < 3 THEN 0 WHEN size(text1) < 5 THEN 1 ELSE 2 END

// FUNCTION apoc.text.hammingDistance(text1 :: STRING, text2 :: STRING) :: INTEGER
// Returns the number of positions at which two strings of the same length differ.

// FUNCTION apoc.text.hexCharAt(text :: STRING, index :: INTEGER) :: STRING
// Returns the code point at a position in hexadecimal digits.
apoc.text.hexValue(apoc.text.charAt(text, index))

// FUNCTION apoc.text.hexValue(value :: INTEGER) :: STRING
// Writes a number in 4, 8 or 16 hexadecimal digits.

// FUNCTION apoc.text.indexOf(text :: STRING, lookup :: STRING, from = 0 :: INTEGER, to = -1 :: INTEGER) :: INTEGER
// Returns the position of the first occurrence of a string between two positions, or -1.
CASE WHEN text IS NOT NULL THEN coalesce(head(apoc.text.indexesOf(text, lookup, from, to)), -1) END

// FUNCTION apoc.text.indexesOf(text :: STRING, lookup :: STRING, from = 0 :: INTEGER, to = -1 :: INTEGER) :: LIST<ANY>
// Returns the positions of all occurrences of a string between two positions.

// FUNCTION apoc.text.jaroWinklerDistance(text1 :: STRING, text2 :: STRING) :: FLOAT
// Returns the Jaro-Winkler distance, which is 0.0 for equal strings.

// FUNCTION apoc.text.join(texts :: LIST<STRING>, delimiter :: STRING) :: STRING
// Joins strings with a delimiter.

// FUNCTION apoc.text.levenshteinDistance(text1 :: STRING, text2 :: STRING) :: INTEGER
// Returns the number of insertions, deletions and replacements that turn one string into the other.

// FUNCTION apoc.text.levenshteinSimilarity(text1 :: STRING, text2 :: STRING) :: FLOAT
// Returns a similarity from 0.0 to 1.0 that is computed from the Levenshtein distance.
1.0 - toFloat(apoc.text.levenshteinDistance(text1, text2)) / apoc.coll.max([size(text1), size(text2), 1])

// FUNCTION apoc.text.lpad(text :: STRING, count :: INTEGER, delimiter = ' ' :: STRING) :: STRING
// Pads a string on the left to a length.
apoc.text.repeat(left(delimiter, 1), count - size(text)) + text

// FUNCTION apoc.text.phonetic(text :: STRING) :: STRING
// Returns the Soundex codes of the words of a string.

// FUNCTION apoc.text.random(length :: INTEGER, valid = 'A-Za-z0-9' :: STRING) :: STRING
// Returns a random string of letters and digits from a character class. It is not fit for secrets.
apoc.text.join(
  apoc.coll.randomItems(
    split(apoc.text.replace('ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789', '[^' + valid + ']', ''), ''),
    length, true
  ),
  ''
)

// FUNCTION apoc.text.regexGroups(text :: STRING, regex :: STRING) :: LIST<ANY>
// Returns a list for each match of a regular expression, with the match and its groups.

// FUNCTION apoc.text.regexGroupsByName(text :: STRING, regex :: STRING) :: LIST<ANY>
// Returns a map for each match of a regular expression. `group` has the match, and `matches` its named groups.

// FUNCTION apoc.text.regreplace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING
// Is another name for `apoc.text.replace`.
apoc.text.replace(text, regex, replacement)

// FUNCTION apoc.text.repeat(item :: STRING, count :: INTEGER) :: STRING
// Repeats a string.

// FUNCTION apoc.text.replace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING
// Replaces each match of a regular expression. `$1` and `${name}` in the replacement stand for groups.

// FUNCTION apoc.text.rpad(text :: STRING, count :: INTEGER, delimiter = ' ' :: STRING) :: STRING
// Pads a string on the right to a length.
text + apoc.text.repeat(left(delimiter, 1), count - size(text))

// FUNCTION apoc.text.slug(text :: STRING, delimiter = '-' :: STRING) :: STRING
// Joins the words of a string with a delimiter.
apoc.text.join(apoc.text.split(trim(text), '[^\\p{L}0-9_]+', -1), delimiter)

// FUNCTION apoc.text.snakeCase(text :: STRING) :: STRING
// Joins the words of a string, as in `foo-bar`. A capital letter after a small letter or a digit begins a word.
toLower(apoc.text.join([
  word IN apoc.text.split(
    CASE WHEN text =~ '[\\p{Lu}0-9_]+' THEN text ELSE apoc.text.replace(text, '([\\p{Ll}0-9])(\\p{Lu})', '$1 $2') END, '[^\\p{L}0-9]+'
  ) WHERE word <> ''
], '-'))

// FUNCTION apoc.text.sorensenDiceSimilarity(text1 :: STRING, text2 :: STRING, languageTag = 'en' :: STRING) :: FLOAT
// Returns the share of the pairs of letters that the words of two strings have in common, without regard to case.

// FUNCTION apoc.text.split(text :: STRING, regex :: STRING, limit = 0 :: INTEGER) :: LIST<ANY>
// Splits a string at the matches of a regular expression, into at most `limit` parts if that is positive. With a limit
// of 0, empty parts at the end are left out.

// FUNCTION apoc.text.swapCase(text :: STRING) :: STRING
// Exchanges upper and lower case.
apoc.text.join([c IN split(text, '') | CASE c WHEN toUpper(c) THEN toLower(c) ELSE toUpper(c) END], '')

// FUNCTION apoc.text.toCypher(value :: ANY, config = {} :: MAP) :: STRING
// Writes a value as the text of Cypher. `config` selects the entries of maps by `keepKeys`, `skipKeys`, `keepValues`,
// `skipValues` and `skipNull`, and names variables by `node`, `relationship`, `start` and `end`.
head(COLLECT { CALL kotoba.toCypher(value, config) YIELD text RETURN text })

// READ kotoba.toCypher(value :: ANY, config :: MAP) :: (text :: STRING)
// Does the work of `apoc.text.toCypher`.

// FUNCTION apoc.text.toUpperCase(text :: STRING) :: STRING
// Joins the words of a string, as in `FOO_BAR`. A capital letter after a small letter or a digit begins a word.
toUpper(apoc.text.join(
  [word IN apoc.text.split(apoc.text.replace(text, '([\\p{Ll}0-9])(\\p{Lu})', '$1 $2'), '[^\\p{L}0-9]+') WHERE word <> ''], '_'
))

// FUNCTION apoc.text.upperCamelCase(text :: STRING) :: STRING
// Joins the words of a string, as in `FooBar`.
apoc.text.join([word IN apoc.text.split(toLower(text), '[^\\p{L}0-9]+') | apoc.text.capitalize(word)], '')

// FUNCTION apoc.text.urldecode(text :: STRING) :: STRING
// Decodes a value of a URL's query.

// FUNCTION apoc.text.urlencode(text :: STRING) :: STRING
// Encodes a string as a value of a URL's query.

// DEFAULT apoc.text.phoneticDelta(text1 :: STRING, text2 :: STRING) :: (phonetic1 :: STRING, phonetic2 :: STRING,
//   delta :: INTEGER)
// Returns the Soundex codes of two strings, and the number of their characters that agree.
WITH [text IN [text1, text2] | apoc.text.phonetic(apoc.text.replace(text, '[^A-Za-z]', ''))] AS codes
RETURN codes[0] AS phonetic1, codes[1] AS phonetic2,
  size([i IN range(0, 3) WHERE '' <> substring(codes[0], i, 1) = substring(codes[1], i, 1)]) AS delta
