// Values become the text that Java writes.
:try RETURN [apoc.text.format('%s', [{a: 1}]), apoc.util.md5([{a: 1}])] AS v
:try RETURN [apoc.text.format('%s', [{b: 3, a: [1, {c: null}]}]), apoc.util.md5([{b: 3, a: [1, {c: null}]}])] AS v
:try RETURN [apoc.text.format('%s', [{name: 'x', id: 1, zip: 2, age: 3}]), apoc.util.md5([{name: 'x', id: 1, zip: 2, age: 3}])] AS v
:try RETURN [apoc.text.format('%s', [{key0: 0, key1: 1, key2: 2, key3: 3, key4: 4, key5: 5, key6: 6, key7: 7, key8: 8, key9: 9, key10: 10, key11: 11, key12: 12, key13: 13}]), apoc.util.md5([{key0: 0, key1: 1, key2: 2, key3: 3, key4: 4, key5: 5, key6: 6, key7: 7, key8: 8, key9: 9, key10: 10, key11: 11, key12: 12, key13: 13}])] AS v
:try RETURN [apoc.text.format('%s', [{}]), apoc.util.md5([{}])] AS v
:try RETURN [apoc.text.format('%s', [[1, 'a', null, 1.5]]), apoc.util.md5([[1, 'a', null, 1.5]])] AS v
:try RETURN [apoc.text.format('%s', [true]), apoc.util.md5([true])] AS v
:try RETURN [apoc.text.format('%s', [1e10]), apoc.util.md5([1e10])] AS v
:try RETURN [apoc.text.format('%s', [date('2020-01-02')]), apoc.util.md5([date('2020-01-02')])] AS v
:try RETURN [apoc.text.format('%s', [datetime('2020-01-01T10:00:00Z')]), apoc.util.md5([datetime('2020-01-01T10:00:00Z')])] AS v
:try RETURN [apoc.text.format('%s', [datetime('2020-01-01T10:00:01.5+01:00')]), apoc.util.md5([datetime('2020-01-01T10:00:01.5+01:00')])] AS v
:try RETURN [apoc.text.format('%s', [datetime('2020-01-01T10:00:01.00002[Europe/Paris]')]), apoc.util.md5([datetime('2020-01-01T10:00:01.00002[Europe/Paris]')])] AS v
:try RETURN [apoc.text.format('%s', [localdatetime('2020-01-01T10:00')]), apoc.util.md5([localdatetime('2020-01-01T10:00')])] AS v
:try RETURN [apoc.text.format('%s', [time('10:00Z')]), apoc.util.md5([time('10:00Z')])] AS v
:try RETURN [apoc.text.format('%s', [localtime('10:00:00.000000001')]), apoc.util.md5([localtime('10:00:00.000000001')])] AS v
:try RETURN [apoc.text.format('%s', [duration('P1DT2S')]), apoc.util.md5([duration('P1DT2S')])] AS v
:try RETURN [apoc.text.format('%s', [point({x: 1, y: 2})]), apoc.util.md5([point({x: 1, y: 2})])] AS v
:try RETURN apoc.map.groupBy([{k: {a: 1}}, {k: {a: 2}}], 'k') AS v
:try RETURN apoc.map.groupByMulti([{k: {a: 1}}, {k: [1]}, {k: [1]}], 'k') AS v
:try RETURN apoc.coll.frequenciesAsMap([{a: 1}, {a: 2}]) AS v
:try RETURN apoc.map.fromPairs([[1, 2]]) AS v
:try RETURN apoc.map.fromValues([{a: 1}, 2]) AS v
UNWIND [{a: 1}, {a: 2}, {b: 3}] AS row MERGE (:Row {hash: apoc.util.md5([row])})
MATCH (n:Row) RETURN count(DISTINCT apoc.util.sha1([n])) AS nodes, collect(DISTINCT apoc.util.sha1([n]) = apoc.util.sha1(['Node[' + id(n) + ']'])) AS texts
MATCH (n:Row) RETURN apoc.util.sha256([properties(n)]) AS hash

// Format strings
:try RETURN apoc.text.format('%e', [1234.5]) AS v
:try RETURN apoc.text.format('%.2E|%12.1e|%e', [0.00012, -9.96, 0.0]) AS v
:try RETURN apoc.text.format('%g|%g|%.3g', [1234.5, 0.00001, 12345.0]) AS v
:try RETURN apoc.text.format('%o|%X|%#x', [8, 255, 255]) AS v
:try RETURN apoc.text.format('%+d|% d|%(d|%+.1f', [1, 2, -3, 0.25]) AS v
:try RETURN apoc.text.format('%s %<s', ['a']) AS v
:try RETURN apoc.text.format('%c', [97]) AS v
:try RETURN apoc.text.format('%d', [1.5]) AS v
:try RETURN apoc.text.format('%f', [1]) AS v
:try RETURN apoc.text.format('%s %s', ['a']) AS v
:try RETURN apoc.text.format('%q', [1]) AS v
:try RETURN apoc.text.format('100%', []) AS v
:try RETURN apoc.text.format('%f|%f', [0.0 / 0.0, -1.0 / 0.0]) AS v
:try RETURN apoc.text.format('%tY', [date('2020-01-02')]) AS v
:try RETURN apoc.text.format('%h', ['a']) AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'fr') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'es') AS v
:try RETURN apoc.text.format('%,d|%.1f', [1234567, 1.5], 'ja') AS v
:try RETURN apoc.text.format('%s', ['a'], 'sv') AS v
:try RETURN apoc.text.format('%.1f', [1.5], 'sv') AS v

// Similarity and order of strings
:try RETURN apoc.text.sorensenDiceSimilarity('John Smith', 'Smith John') AS v
:try RETURN apoc.text.sorensenDiceSimilarity('a', 'a') AS v
:try RETURN apoc.text.sorensenDiceSimilarity('a', 'b') AS v
:try RETURN apoc.text.sorensenDiceSimilarity('a b', 'b a') AS v
:try RETURN apoc.text.sorensenDiceSimilarity('aaa', 'aa') AS v
:try RETURN apoc.text.sorensenDiceSimilarity('ai', 'AI', 'tr') AS v
:try RETURN apoc.coll.sortText(['b', 'B', 'a', 'A', 'á', 'ab', 'äa']) AS v
:try RETURN apoc.coll.sortText(['z', 'ä'], {locale: 'sv'}) AS v
:try RETURN apoc.coll.sortText(['b', 'a'], {locale: 'sv'}) AS v
:try RETURN apoc.coll.combinations([1, 2, 3, 4], 2) AS v
:try RETURN apoc.coll.combinations([1, 2, 3, 4], 3, 9) AS v
:try RETURN apoc.coll.combinations([1, 2], 0) AS v
:try RETURN apoc.coll.combinations([1, 2], 2, 1) AS v

// Regular expressions in functions
:try RETURN apoc.text.replace('<a><b>', '<.*?>', '-') AS v
:try RETURN apoc.text.regexGroups('a1b2', '(.+?)(\\d)') AS v
:try RETURN apoc.text.split('a,,b', ',+?') AS v
:try RETURN apoc.text.replace('fooBar', '(?<=[a-z])(?=[A-Z])', '_') AS v
:try RETURN apoc.text.replace('aabcc', '(.)\\1', '$1') AS v
:try RETURN apoc.text.split('aXbYc', '(?=[A-Z])') AS v
:try RETURN apoc.text.replace('ab', '(?<first>a)', '${first}${first}') AS v
:try RETURN apoc.text.replace('abc', '\\p{L}{1,100}', '-') AS v
:try RETURN apoc.text.regexGroups('ab', '(x)?(?<n>b)') AS v
:try RETURN apoc.text.replace('a\n', 'a$', 'b') AS v

// JSON
:try RETURN apoc.convert.fromJsonMap("{a: 'x'}") AS v
:try RETURN apoc.convert.fromJsonMap("{a_1: 'it\\'s \"x\"', 'b': [1, 'http://x']}") AS v
:try RETURN apoc.convert.fromJsonMap("{/* c */ a: 1 // d\n}") AS v
:try RETURN apoc.convert.fromJsonMap("{a: 01, b: NaN}") AS v
:try RETURN apoc.convert.fromJsonMap("{a: x}") AS v
:try RETURN apoc.convert.fromJsonMap("{a: 1} x") AS v
:try RETURN apoc.convert.fromJsonMap("null") AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[*].b') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[0]') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[-1]') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.x') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.x.y') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$..b') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[0:2].b') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[?(@.b > 1)]') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a.length()') AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[*].b', []) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.x', []) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[*].b', ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[*].b', ['REQUIRE_PROPERTIES', 'SUPPRESS_EXCEPTIONS']) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[*].b', ['REQUIRE_PROPERTIES', 'DEFAULT_PATH_LEAF_TO_NULL']) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}]}', '$.a[*].b', ['REQUIRE_PROPERTIES']) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a[*].b', ['AS_PATH_LIST']) AS v
:try RETURN apoc.json.path('{"a": [{"b": 1}, {"b": 2}, {}]}', '$.a', ['OTHER']) AS v
:try RETURN apoc.convert.toSortedJsonMap({B: 1, a: {D: 1, c: 2}}, false) AS v
:try RETURN apoc.convert.toSortedJsonMap({B: 1, a: {D: 1, c: 2}}) AS v

// apoc.date writes by the letters of SimpleDateFormat.
:try RETURN apoc.date.format(1609689907089, 'ms', 'G', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'y', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'yy', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'yyy', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'yyyy', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'Y', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'YY', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'M', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'MM', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'MMM', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'MMMM', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'MMMMM', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'L', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'LLL', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'w', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'W', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'D', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'd', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'F', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'E', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'EEEE', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'EEEEE', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'u', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'uuuu', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'a', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'H', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'k', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'K', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'h', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'm', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 's', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'S', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'SS', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'SSS', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'SSSSSS', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'z', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'zzzz', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'Z', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'ZZZZ', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'ZZZZZ', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'X', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'XX', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'XXX', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'Q', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'QQQ', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'e', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'c', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'n', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'N', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'A', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'x', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'xxx', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'O', 'America/New_York') AS v
:try RETURN apoc.date.format(1609689907089, 'ms', 'VV', 'America/New_York') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'PST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'EST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'CST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'MST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'CET') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'EET') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'UTC') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'GMT') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'JST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'IST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'BST') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'AET') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'GMT+2') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'GMT-05:30') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'Europe/London') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'Europe/Berlin') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'Asia/Kolkata') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'America/Sao_Paulo') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'Asia/Dubai') AS v
:try RETURN apoc.date.format(1593790000, 's', 'HH:mm z', 'Mars/Olympus') AS v
:try RETURN apoc.date.format(18622, 'd', 'YYYY-ww u') AS v
:try RETURN apoc.date.format(18623, 'd', 'YYYY-ww u') AS v
:try RETURN apoc.date.format(18627, 'd', 'YYYY-ww u') AS v
:try RETURN apoc.date.format(18993, 'd', 'YYYY-ww u') AS v
:try RETURN apoc.date.format(18994, 'd', 'YYYY-ww u') AS v
:try RETURN apoc.date.format(0, 'ms', 'iso_date') AS v

// apoc.temporal writes by the letters of DateTimeFormatter.
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'G') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'y') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'yy') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'yyy') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'yyyy') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'Y') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'YY') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'M') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'MM') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'MMM') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'MMMM') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'MMMMM') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'L') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'LLL') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'w') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'W') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'D') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'd') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'F') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'E') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'EEEE') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'EEEEE') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'u') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'uuuu') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'a') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'H') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'k') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'K') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'h') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'm') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 's') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'S') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'SS') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'SSS') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'SSSSSS') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'z') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'zzzz') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'Z') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'ZZZZ') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'ZZZZZ') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'X') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'XX') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'XXX') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'Q') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'QQQ') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'e') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'c') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'n') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'N') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'A') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'x') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'xxx') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'O') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T11:05:07.089[America/New_York]'), 'VV') AS v
:try RETURN apoc.temporal.format(date('2021-01-03'), 'yyyy[ HH]') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T10:00Z'), 'z VV') AS v
:try RETURN apoc.temporal.format(datetime('2021-01-03T10:00+02:00'), 'z VV O') AS v

// apoc.date reads leniently.
:try RETURN apoc.date.parse('2020-01-02 15:05', 's', 'yyyy-MM-dd hh:mm') AS v
:try RETURN apoc.date.parse('2020-01-02 12:05', 's', 'yyyy-MM-dd hh:mm') AS v
:try RETURN apoc.date.parse('2020-01-02 03:05 PM', 's', 'yyyy-MM-dd hh:mm a') AS v
:try RETURN apoc.date.parse('2020-01-02 15:05 PM', 's', 'yyyy-MM-dd HH:mm a') AS v
:try RETURN apoc.date.parse('2020-14-40', 's', 'yyyy-MM-dd') AS v
:try RETURN apoc.date.parse('10.5', 'ms', 'ss.SSS') AS v
:try RETURN apoc.date.parse('10.123456', 'ms', 'ss.SSSSSS') AS v
:try RETURN apoc.date.parse('2020-01-02 10 PST', 's', 'yyyy-MM-dd HH z') AS v
:try RETURN apoc.date.parse('2020-07-02 10 CEST', 's', 'yyyy-MM-dd HH z') AS v
:try RETURN apoc.date.parse('2020-07-02 10 GMT+02:00', 's', 'yyyy-MM-dd HH z') AS v
:try RETURN apoc.date.parse('2020-07-02 10 -0130', 's', 'yyyy-MM-dd HH Z') AS v
:try RETURN apoc.date.parse('2020-07-02', 's', 'yyyy-MM-dd', 'PST') AS v
:try RETURN apoc.date.parse('2020-07-02 4', 's', 'yyyy-MM-dd u') AS v
:try RETURN apoc.date.parse('2020 02 1', 'd', 'YYYY ww u') AS v
:try RETURN apoc.date.parse('2020-05-06', 'd', 'YYYY-MM-dd') AS v
:try RETURN apoc.date.parse('2020  5', 'd', 'yyyy M') AS v
:try RETURN apoc.date.parse('2020 100', 'd', 'yyyy D') AS v
:try RETURN apoc.date.parse('20200506', 'd', 'yyyyMMdd') AS v
:try RETURN apoc.date.parse('Wed, 6 May 2020', 'd', 'EEE, d MMM yyyy') AS v
:try RETURN apoc.date.parse('1969-12-31 23:59:59.500', 's', 'yyyy-MM-dd HH:mm:ss.SSS') AS v
:try RETURN apoc.date.parse('2020-10-25 02:30', 's', 'yyyy-MM-dd HH:mm', 'Europe/Paris') AS v
:try RETURN apoc.date.parse('2020-03-29 02:30', 's', 'yyyy-MM-dd HH:mm', 'Europe/Paris') AS v
:try RETURN apoc.date.parse('2020-01-02T10:00:00Z', 's', "yyyy-MM-dd'T'HH:mm:ss'Z'", 'Europe/Paris') AS v
:try RETURN apoc.date.parse('2020-00-00', 'd', 'yyyy-MM-dd') AS v
:try RETURN apoc.temporal.formatDuration(duration('P1Y3M'), 'yyyy-MM') AS v
:try RETURN apoc.temporal.formatDuration(duration('P1Y3M40DT50H70M5.25S'), 'yy|MM|dd|HH|mm|ss|SSS') AS v
:try RETURN apoc.temporal.format(duration('PT-90M'), 'iso_local_time') AS v
:try RETURN apoc.date.convertFormat('2020-01-02 15:05', 'yyyy-MM-dd HH:mm', 'u w hh a') AS v
:try RETURN apoc.date.convertFormat('02/01/20', 'dd/MM/yy') AS v
:try RETURN apoc.date.convertFormat('02/01/70', 'dd/MM/yy') AS v
:try RETURN apoc.date.convertFormat('2020-01-02', 'date', 'iso_date') AS v
:try RETURN apoc.date.convertFormat('2020-01-02T03:04:05.6Z', 'date_time', 'yyyy SSS') AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('2020-01-02 15:05:00')) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('2020-01-02 15:05', 'yyyy-MM-dd hh:mm', 'PST')) AS v
