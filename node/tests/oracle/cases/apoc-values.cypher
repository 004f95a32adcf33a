// Lists
RETURN apoc.coll.toSet([3, 1, 3, 'a', 'a', null, null, [1], [1]]) AS a, apoc.coll.toSet(null) AS b, apoc.convert.toSet([1, 1]) AS c, apoc.convert.toList([1]) AS d
RETURN apoc.coll.sort([3, 1, 2]) AS a, apoc.coll.sort(['b', 'A', 'a']) AS b, apoc.coll.sort(null) AS c, apoc.coll.sortText(['b', 'A', 'c']) AS d
RETURN apoc.coll.flatten([1, [2, [3]]]) AS a, apoc.coll.flatten([1, [2, [3]]], true) AS b, apoc.coll.flatten(null) AS c
RETURN apoc.coll.sortMulti([{a: 1, b: 2}, {a: 2, b: 1}, {a: 1, b: 3}], ['^a', 'b']) AS a, apoc.coll.sortMulti([{a: 1}, {a: 3}, {a: 2}, {a: 4}], ['a'], 2, 1) AS b, apoc.coll.sortMulti([{a: 1}, {}, {a: 2}], ['^a']) AS c
RETURN apoc.coll.sortMaps([{a: 1}, {a: 3}, {a: 2}], 'a') AS a, apoc.coll.sortMaps([{a: 2}, {}, {a: 1}], '^a') AS b, apoc.coll.sortMaps([{a: 2}, {}, {a: 1}], 'a') AS c
RETURN apoc.coll.max([1, 2.5, 2]) AS a, apoc.coll.min([3, 1.5, null]) AS b, apoc.coll.max([]) AS c, apoc.coll.max(['a', 'b']) AS d, apoc.coll.min(null) AS e
RETURN apoc.coll.sum([1, 2]) AS a, apoc.coll.sum([]) AS b, apoc.coll.avg([1, 2]) AS c, apoc.coll.avg([]) AS d, apoc.coll.sumLongs([1, 2.7]) AS e, apoc.coll.runningTotal([1, 2, 3.5, 1]) AS f, apoc.coll.sum(null) AS g
RETURN apoc.coll.removeAll([1, 2, 2, 3, 1], [2]) AS a, apoc.coll.removeAll([1], null) AS b, apoc.coll.subtract([1, 2, 2, 3, 1], [2]) AS c, apoc.coll.subtract(null, [1]) AS d, apoc.coll.subtract([1, 1], null) AS e
RETURN apoc.coll.intersection([1, 2, 2, 3], [2, 3, 4]) AS a, apoc.coll.intersection(null, [1]) AS b, apoc.coll.union([1, 2], [2, 3]) AS c, apoc.coll.unionAll([1, 2], [2]) AS d, apoc.coll.disjunction([1, 2], [2, 3]) AS e, apoc.coll.union(null, [1]) AS f
RETURN apoc.coll.occurrences([1, 2, 1], 1) AS a, apoc.coll.occurrences(null, 1) AS b, apoc.coll.containsAll([1, 2, 3], [3, 1]) AS c, apoc.coll.containsAll([1], [2]) AS d, apoc.coll.containsAll([], []) AS e, apoc.coll.contains([1], 1) AS f, apoc.coll.contains(null, 1) AS g, apoc.coll.indexOf([5, 6], 6) AS h, apoc.coll.indexOf([5], 7) AS i
RETURN apoc.coll.randomItem([7]) AS a, apoc.coll.randomItem([]) AS b, apoc.coll.sort(apoc.coll.shuffle([1, 2, 3])) AS c, apoc.coll.randomItems([7], 3, true) AS d, size(apoc.coll.toSet(apoc.coll.randomItems([1, 2, 3], 2))) AS e
RETURN apoc.coll.partition([1, 2, 3], 2) AS a, apoc.coll.zip([1, 2, 3], ['a', 'b']) AS b, apoc.coll.dropDuplicateNeighbors([1, 1, 2, 1]) AS c, apoc.coll.pairs([1, 2, 3]) AS d, apoc.coll.pairsMin([1, 2, 3]) AS e
RETURN apoc.coll.duplicates([1, 2, 1, 1]) AS a, apoc.coll.containsDuplicates([1, 2]) AS b, apoc.coll.frequencies([2, 1, 2]) AS c, apoc.coll.frequenciesAsMap(['a', 'b', 'a']) AS d, apoc.coll.isEqualCollection([1, 2, 1], [1, 1, 2]) AS e
RETURN apoc.coll.insert([1, 2], 1, 9) AS a, apoc.coll.set([1, 2], 1, 9) AS b, apoc.coll.remove([1, 2, 3], 1) AS c, apoc.coll.remove([1, 2, 3], 0, 2) AS d
CALL apoc.coll.split([1, 0, 2, 3, 0, 0, 4], 0)
CALL apoc.coll.partition([1, 2, 3], 2)
CREATE (a {v: 1}), (b {v: 3}), (c {v: 2}) RETURN [n IN apoc.coll.sortNodes([a, b, c], 'v') | n.v] AS down, [n IN apoc.coll.sortNodes([a, b, c], '^v') | n.v] AS up
UNWIND [1, 1, 2] AS x RETURN apoc.coll.toSet(collect(x)) AS a, apoc.coll.pairsMin(collect(x)) AS b

// Maps
RETURN apoc.map.fromPairs([['a', 1], ['b', null]]) AS a, apoc.map.fromValues(['a', 1, 'b', 2]) AS b, apoc.map.fromLists(['a', 'b'], [1, 2]) AS c, apoc.map.fromPairs([]) AS d
RETURN apoc.map.merge({a: 1, b: 1}, {b: 2}) AS a, apoc.map.merge(null, {b: 2}) AS b, apoc.map.merge(null, null) AS c, apoc.map.mergeList([{a: 1}, {a: 2, b: 1}]) AS d
RETURN apoc.map.clean({a: 1, b: null, c: '', d: 2, e: [], f: 'x'}, ['d'], ['', []]) AS a, apoc.map.removeKeys({a: 1, b: {a: 2}}, ['a']) AS b, apoc.map.removeKey({a: 1, b: {a: 2, c: 1}}, 'a', {recursive: true}) AS c
RETURN apoc.map.values({a: 1, b: 2}, ['b', 'x', 'a']) AS a, apoc.map.values({a: 1}, ['x', 'a'], true) AS b, apoc.map.setKey({a: 1}, 'b', 2) AS c, apoc.map.setEntry({a: 1}, 'a', null) AS d, apoc.map.sortedProperties({b: 1, A: 2, C: 3}) AS e
RETURN apoc.map.groupBy([{k: 'a', v: 1}, {k: 'a', v: 2}, {k: 1}], 'k') AS a, apoc.map.groupByMulti([{k: 'a', v: 1}, {k: 'a', v: 2}, {v: 3}], 'k') AS b
RETURN apoc.map.get({a: 1}, 'a') AS a, apoc.map.get({a: 1}, 'b', 5) AS b, apoc.map.get({a: 1}, 'b', null, false) AS c, apoc.map.submap({a: 1, b: 2}, ['a']) AS d, apoc.map.flatten({a: {b: {c: 1}}, d: 2}) AS e
RETURN apoc.map.get({a: 1}, 'b')
RETURN apoc.map.fromLists(['a'], [1, 2])
CREATE (n {a: 1, b: 2}) RETURN apoc.map.merge(n, {c: 3}) AS a, apoc.map.removeKey(n, 'a') AS b, apoc.any.properties(n) AS c, apoc.any.properties(n, ['a']) AS d, apoc.convert.toMap(n) AS e, apoc.map.groupBy([n], 'a') AS f

// Strings
RETURN apoc.text.join(['a', null, 'b'], '-') AS a, apoc.text.join([], '-') AS b, apoc.text.join(null, '-') AS c
RETURN apoc.text.lpad('7', 3, '0') AS a, apoc.text.lpad('1234', 3) AS b, apoc.text.rpad('é', 3, 'xy') AS c, apoc.text.lpad('a', 2) AS d, apoc.text.repeat('ab', 2) AS e
RETURN apoc.text.urlencode('a b&é/*-._~') AS a, apoc.text.urldecode('a+b%26%C3%A9') AS b, apoc.text.base64Encode('é?>') AS c, apoc.text.base64Decode('w6k/Pg==') AS d
RETURN apoc.text.replace('a1b22', '\\d+', '#') AS a, apoc.text.replace('Ada King', '(\\w+) (\\w+)', '$2, $1\\$') AS b, apoc.text.regreplace('aXb', '(?i)x', '') AS c, apoc.text.replace(null, 'a', 'b') AS d, apoc.text.replace('ab', '', '-') AS e
RETURN apoc.text.split('a, b,,c,,', ', *') AS a, apoc.text.split('a,b,c', ',', 2) AS b, apoc.text.split('a,b,,', ',', -1) AS c, apoc.text.split('abc', '') AS d, apoc.text.split('', ',') AS e, apoc.text.regexGroups('a=1 b=2', '(\\w)=(\\d)') AS f
RETURN apoc.text.indexOf('héllo', 'l') AS a, apoc.text.indexOf('hello', 'l', 3) AS b, apoc.text.indexOf('hello', 'x') AS c, apoc.text.indexesOf('banana', 'an') AS d, apoc.text.indexesOf('aaaa', 'aa', 1) AS e, apoc.text.indexesOf('banana', 'a', 0, 4) AS f
RETURN apoc.text.capitalize('ada king') AS a, apoc.text.capitalizeAll('ada king') AS b, apoc.text.decapitalize('Ada King') AS c, apoc.text.swapCase('aB') AS e
RETURN apoc.text.camelCase('FOO_BAR baz') AS a, apoc.text.upperCamelCase('foo-bar baz') AS b, apoc.text.snakeCase('fooBar Baz') AS c, apoc.text.toUpperCase('fooBar baz-x') AS d, apoc.text.slug(' Héllo, world 2 ') AS e, apoc.text.clean('Héllo, Wörld 2!') AS f, apoc.text.compareCleaned('A b', 'ab!') AS g
RETURN apoc.text.distance('kitten', 'sitting') AS a, apoc.text.levenshteinDistance('', 'ab') AS b, apoc.text.levenshteinSimilarity('abcd', 'abce') AS c, apoc.text.sorensenDiceSimilarity('belly', 'jolly') AS d, round(apoc.text.jaroWinklerDistance('martha', 'marhta'), 6) AS e, apoc.text.fuzzyMatch('colour', 'color') AS f, apoc.text.distance(null, 'a') AS g
RETURN apoc.text.phonetic('Robert Ashcraft') AS a, apoc.text.phonetic('Tymczak') AS b, apoc.text.format('%s has %d, %.2f', ['a', 3, 1.005]) AS c, size(apoc.text.random(9)) AS d

// Hashes, checks and numbers
RETURN apoc.util.md5(['a', 1]) AS a, apoc.util.sha1(['a', null, 1.5]) AS b, apoc.util.sha256(['é']) AS c, size(apoc.util.sha512([])) AS d
RETURN apoc.util.validatePredicate(false, 'no', []) AS a
RETURN apoc.util.validatePredicate(true, 'no %s', ['way'])
CALL apoc.util.sleep(1)
RETURN size(apoc.create.uuid()) AS a, apoc.create.uuid() <> apoc.create.uuid() AS b, apoc.version() STARTS WITH '5.26' AS c
RETURN apoc.number.format(1234567.891) AS a, apoc.number.format(1234.5, '#,##0.00') AS b, apoc.number.format(5, '000') AS c, apoc.number.format(0.256, '0.0%') AS d, apoc.number.format(-1234) AS e, apoc.number.format(2.5, '0') AS f
RETURN apoc.meta.cypher.isType(1, 'INTEGER') AS a, apoc.meta.cypher.isType('a', 'integer') AS b, apoc.meta.cypher.isType([1], 'LIST OF INTEGER') AS c

// JSON
RETURN apoc.convert.fromJsonMap('{"a": [1, 2.5, null, true], "b": {"c": "é"}}') AS a, apoc.convert.fromJsonList('[1, "a", {"b": 1e3}]') AS b, apoc.convert.fromJsonMap(null) AS c
RETURN apoc.convert.fromJsonMap('{"a": {"b": {"c": 1}}}', '$.a.b') AS a, apoc.convert.fromJsonList('{"a": [{"b": 1}, {"b": 2}]}', '$.a[*].b') AS b, apoc.convert.fromJsonList('{"a": [[1], [2]]}', '$.a[1]') AS c
RETURN apoc.convert.fromJsonMap('{"a": ')
RETURN apoc.convert.fromJsonMap('[1]')
RETURN apoc.convert.toJson({a: [1, 2.0, null, 'é"\n']}) AS a, apoc.convert.toJson(null) AS b, apoc.convert.toJson(date('2020-01-02')) AS c, apoc.convert.toJson('a') AS d, apoc.convert.toSortedJsonMap({b: 1, a: 2}) AS e
CREATE (a:A {v: 1})-[r:R {w: 2}]->(:B) WITH apoc.convert.fromJsonList(apoc.convert.toJson([a, r])) AS l RETURN apoc.map.removeKeys(l[0], ['id']) AS node, apoc.map.removeKeys(l[1], ['id', 'start', 'end']) AS rel, apoc.coll.sort(keys(l[1].start)) AS start

// Dates
RETURN apoc.date.format(1577977445123) AS a, apoc.date.format(1577977445, 's', 'dd/MM/yy h:mm a') AS b, apoc.date.format(1577977445123, 'ms', "EEE, d MMM yyyy 'at' HH:mm:ss.SSS Z", 'Europe/Paris') AS c, apoc.date.format(18263, 'd', 'EEEE MMMM D') AS d, apoc.date.format(null) AS e, apoc.date.format(0, 'ms', "yyyy-MM-dd'T'HH:mmXXX") AS f
RETURN apoc.date.parse('2020-01-02 15:04:05') AS a, apoc.date.parse('02/01/2020', 's', 'dd/MM/yyyy') AS b, apoc.date.parse('2 Jan 2020 3:04 PM', 'm', 'd MMM yyyy h:mm a', 'America/New_York') AS c, apoc.date.parse('20200102', 'd', 'yyyyMMdd') AS d, apoc.date.parse('2020-01-02T15:04:05.123+01:00', 'ms', "yyyy-MM-dd'T'HH:mm:ss.SSSXXX") AS e, apoc.date.parse(null) AS f, apoc.date.parse('1/2/99', 'd', 'M/d/yy') AS g, apoc.date.parse('2020-01-02 and more', 'd', 'yyyy-MM-dd') AS h
RETURN apoc.date.parse('nonsense')
RETURN apoc.date.convertFormat('2020-01-02T15:04:05.12+01:00[Europe/Paris]', 'iso_zoned_date_time', 'iso_offset_date_time') AS a, apoc.date.convertFormat('2020-01-02T15:04:00Z', 'iso_zoned_date_time', 'iso_offset_date_time') AS b, apoc.date.convertFormat(null, 'iso_zoned_date_time', 'iso_offset_date_time') AS c
RETURN apoc.date.convertFormat('02/01/2020', 'dd/MM/yyyy') AS a, apoc.date.convertFormat('2020-01-02', 'date', 'basic_date') AS b
RETURN apoc.date.toISO8601(1577977445120) AS a, apoc.date.toISO8601(0, 's') AS b, apoc.date.fromISO8601('2020-01-02T15:04:05.120Z') AS c, apoc.date.add(10, 'd', 48, 'h') AS d, apoc.date.convert(90, 'minutes', 'h') AS e, abs(apoc.date.currentTimestamp() - timestamp()) < 60000 AS f
RETURN apoc.temporal.format(date('2020-01-02')) AS a, apoc.temporal.format(datetime('2020-01-02T15:04:05.123456+01:00[Europe/Paris]'), 'uuuu-MM-dd HH:mm:ss.SSSSS XXX VV') AS b, apoc.temporal.format(localtime('03:04'), 'H:mm') AS c, apoc.temporal.format(datetime('2020-01-02T15:04Z'), 'ISO_DATE_TIME') AS d, apoc.temporal.format(localdatetime('2020-01-02T15:04'), 'iso_local_date') AS e, apoc.temporal.format(date('2020-01-02'), 'MMMM YYYY') AS f
RETURN apoc.temporal.format(date('2020-01-02'), 'HH')
RETURN apoc.temporal.formatDuration(duration('PT1H2M3S'), 'HH:mm:ss') AS a, apoc.temporal.toZonedTemporal('2020-01-02 15:04:05').epochSeconds AS b

// Aggregations
UNWIND [3, null, 1, 4, 2] AS x RETURN apoc.agg.first(x) AS a, apoc.agg.last(x) AS b, apoc.agg.nth(x, 1) AS c, apoc.agg.slice(x, 1, 2) AS d, apoc.agg.median(x) AS e, apoc.agg.product(x) AS f
UNWIND [3, 1, 4, 2] AS x RETURN apoc.agg.statistics(x) AS a, apoc.agg.percentiles(x, [0.5, 1.0]) AS b
UNWIND [['a', 1], ['b', 3], ['c', 3]] AS x RETURN apoc.agg.maxItems(x[0], x[1]) AS a, apoc.agg.minItems(x[0], x[1]) AS b, apoc.agg.maxItems(x[0], x[1], 1) AS c
UNWIND [1, 2, 3] AS x RETURN x % 2 AS k, apoc.agg.last(x) AS a
UNWIND [] AS x RETURN apoc.agg.first(x) AS a, apoc.agg.median(x) AS b, apoc.agg.maxItems(x, x) AS c
