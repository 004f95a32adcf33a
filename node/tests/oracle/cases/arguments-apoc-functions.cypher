// Each function of APOC with unusual arguments, and with each of its options.

:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.first(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.last(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.maxItems(x, x / 2, 1) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.median(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.minItems(x, x / 4, 1) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.nth(x, 1) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.percentiles(x, [0.5]) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.product(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.slice(x, 1, 1) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @apoc.agg.statistics(x, [0.5]) AS v

:vary RETURN @apoc.coll.avg([1, 2]) AS v
:vary RETURN @apoc.coll.combinations([1, 2, 3], 1, 2) AS v
:vary RETURN @apoc.coll.contains([1, 2], 2) AS v
:vary RETURN @apoc.coll.containsAll([1, 2], [2]) AS v
:vary RETURN @apoc.coll.containsDuplicates([1, 1]) AS v
// The position of a null in the result differs between two starts of Neo4j.
:vary WITH @apoc.coll.disjunction([1, 2], [2, 3]) AS v RETURN [x IN v WHERE x IS NOT NULL] AS elements, size(v) AS size
:vary RETURN @apoc.coll.dropDuplicateNeighbors([1, 1, 2]) AS v
:vary RETURN @apoc.coll.duplicates([1, 1, 2]) AS v
:vary RETURN @apoc.coll.flatten([1, [2, [3]]], true) AS v
:vary RETURN @apoc.coll.frequencies([1, 1, 2]) AS v
:vary RETURN @apoc.coll.frequenciesAsMap([1, 1, 2]) AS v
:vary RETURN @apoc.coll.indexOf([1, 2], 2) AS v
:vary RETURN @apoc.coll.insert([1, 2], 1, 'x') AS v
:vary RETURN @apoc.coll.intersection([1, 2], [2, 3]) AS v
:vary RETURN @apoc.coll.isEqualCollection([1, 2], [2, 1]) AS v
:vary RETURN @apoc.coll.max([1, 2]) AS v
:vary RETURN @apoc.coll.min([1, 2]) AS v
:vary RETURN @apoc.coll.occurrences([1, 1], 1) AS v
:vary RETURN @apoc.coll.pairs([1, 2]) AS v
:vary RETURN @apoc.coll.pairsMin([1, 2]) AS v
:vary RETURN @apoc.coll.partition([1, 2, 3], 2) AS v
:vary RETURN @apoc.coll.randomItem([1]) AS v
:vary RETURN @apoc.coll.randomItems([1], 2, true) AS v
:vary RETURN @apoc.coll.remove([1, 2, 3], 1, 1) AS v
:vary RETURN @apoc.coll.removeAll([1, 2], [2]) AS v
:vary RETURN @apoc.coll.runningTotal([1, 2]) AS v
:vary RETURN @apoc.coll.set([1, 2], 1, 'x') AS v
:vary RETURN @apoc.coll.shuffle([1]) AS v
:vary RETURN @apoc.coll.sort([2, 1]) AS v
:vary RETURN @apoc.coll.sortMaps([{a: 1}, {a: 2}], 'a') AS v
:vary RETURN @apoc.coll.sortMulti([{a: 3}, {a: 1}, {a: 2}], ['^a'], 1, 1) AS v
:vary RETURN @apoc.coll.sortText(['b', 'B', 'Ä', 'a'], {locale: 'de'}) AS v
:vary RETURN @apoc.coll.subtract([1, 2], [2]) AS v
:vary RETURN @apoc.coll.sum([1, 2]) AS v
:vary RETURN @apoc.coll.sumLongs([1, 2]) AS v
:vary RETURN @apoc.coll.toSet([1, 1]) AS v
// The position of a null in the result differs between two starts of Neo4j.
:vary WITH @apoc.coll.union([1], [1, 2]) AS v RETURN [x IN v WHERE x IS NOT NULL] AS elements, size(v) AS size
:vary RETURN @apoc.coll.unionAll([1], [1, 2]) AS v
:vary RETURN @apoc.coll.zip([1, 2], [3]) AS v

:vary RETURN @apoc.convert.fromJsonList('[[1]]', '$[0]', ['ALWAYS_RETURN_LIST']) AS v
:vary RETURN @apoc.convert.fromJsonMap('{"a": {"b": 1}}', '$.a', ['SUPPRESS_EXCEPTIONS']) AS v
:vary RETURN @apoc.convert.toJson({a: 1}) AS v
:vary RETURN @apoc.convert.toList([1]) AS v
:vary RETURN @apoc.convert.toMap({a: 1}) AS v
:vary RETURN @apoc.convert.toSet([1, 1]) AS v
:vary RETURN @apoc.convert.toSortedJsonMap({B: 'x', a: 'y'}, true) AS v
:vary RETURN @apoc.json.path('{"a": [1, 2]}', '$.a[1]', ['ALWAYS_RETURN_LIST']) AS v
:vary RETURN @apoc.cypher.runFirstColumnMany('UNWIND [1, 2] AS i RETURN i + n', {n: 1}) AS v
:vary RETURN @apoc.cypher.runFirstColumnSingle('UNWIND [1, 2] AS i RETURN i + n', {n: 1}) AS v

:vary RETURN @apoc.date.add(1, 'h', 120, 'm') AS v
:vary RETURN @apoc.date.convert(120, 'm', 'h') AS v
:vary RETURN @apoc.date.convertFormat('2020-05-06', 'yyyy-MM-dd', 'basic_date') AS v
:vary RETURN @apoc.date.format(86400, 's', 'yyyy-MM-dd HH', 'Europe/Paris') AS v
:vary RETURN @apoc.date.fromISO8601('2020-05-06T07:08:09Z') AS v
:vary RETURN @apoc.date.parse('2020-05-06', 's', 'yyyy-MM-dd', 'Europe/Paris') AS v
:vary RETURN @apoc.date.toISO8601(1, 's') AS v
:vary RETURN @apoc.temporal.format(date('2020-05-06'), 'dd.MM.yyyy') AS v
:vary RETURN @apoc.temporal.formatDuration(duration('PT1H2M'), 'HH:mm') AS v
:vary RETURN toString(@apoc.temporal.toZonedTemporal('2020-05-06', 'yyyy-MM-dd', 'Europe/Paris')) AS v

:vary RETURN @apoc.map.clean({a: 'x', b: 'y', c: 'z'}, ['a'], ['y']) AS v
:vary RETURN @apoc.map.flatten({a: {b: 'x'}}, '/') AS v
:vary RETURN @apoc.map.fromLists(['a'], [1]) AS v
:vary RETURN @apoc.map.fromPairs([['a', 1]]) AS v
:vary RETURN @apoc.map.fromValues(['a', 1]) AS v
:vary RETURN @apoc.map.get({a: 'x'}, 'b', 'y', true) AS v
:vary RETURN @apoc.map.groupBy([{a: 1}, {a: 2}], 'a') AS v
:vary RETURN @apoc.map.groupByMulti([{a: 1}, {a: 1}], 'a') AS v
:vary RETURN @apoc.map.merge({a: 'x'}, {a: 'y'}) AS v
:vary RETURN @apoc.map.mergeList([{a: 1}, {b: 2}]) AS v
:vary RETURN @apoc.map.removeKey({a: 'x', b: {a: 'y'}}, 'a', {recursive: true}) AS v
:vary RETURN @apoc.map.removeKeys({a: 'x', b: {a: 'y'}}, ['a'], {recursive: true}) AS v
:vary RETURN @apoc.map.setEntry({a: 'x'}, 'b', 'y') AS v
:vary RETURN @apoc.map.setKey({a: 'x'}, 'b', 'y') AS v
:vary RETURN @apoc.map.sortedProperties({B: 'x', a: 'y'}, true) AS v
:vary RETURN @apoc.map.submap({a: 'x'}, ['a', 'b'], [1, 2], true) AS v
:vary RETURN @apoc.map.values({a: 'x'}, ['a', 'b'], true) AS v
:vary RETURN @apoc.meta.cypher.isType(1, 'INTEGER') AS v
:vary RETURN @apoc.meta.cypher.type([1]) AS v
:vary RETURN @apoc.meta.cypher.types({a: 1}) AS v

:vary RETURN @apoc.text.base64Decode('YQ==') AS v
:vary RETURN @apoc.text.base64Encode('a') AS v
:vary RETURN @apoc.text.camelCase('foo bar') AS v
:vary RETURN @apoc.text.capitalize('foo') AS v
:vary RETURN @apoc.text.capitalizeAll('foo bar') AS v
:vary RETURN @apoc.text.clean('Fö o!') AS v
:vary RETURN @apoc.text.compareCleaned('A b', 'ab') AS v
:vary RETURN @apoc.text.decapitalize('Foo') AS v
:vary RETURN @apoc.text.distance('ab', 'b') AS v
:vary RETURN @apoc.text.format('%s %,.1f', ['a', 1234.5], 'de') AS v
:vary RETURN @apoc.text.fuzzyMatch('abc', 'abd') AS v
:vary RETURN @apoc.text.indexOf('abab', 'b', 2, 4) AS v
:vary RETURN @apoc.text.indexesOf('abab', 'b', 1, 3) AS v
:vary RETURN @apoc.text.jaroWinklerDistance('ab', 'ab') AS v
:vary RETURN @apoc.text.join(['a', 'b'], '-') AS v
:vary RETURN @apoc.text.levenshteinDistance('ab', 'b') AS v
:vary RETURN @apoc.text.levenshteinSimilarity('ab', 'b') AS v
:vary RETURN @apoc.text.lpad('a', 3, '0') AS v
:vary RETURN @apoc.text.phonetic('Robert') AS v
:vary RETURN @apoc.text.random(2, 'a') AS v
:vary RETURN @apoc.text.regexGroups('ab', '(a)b') AS v
:vary RETURN @apoc.text.regreplace('ab', 'a', 'c') AS v
:vary RETURN @apoc.text.repeat('a', 2) AS v
:vary RETURN @apoc.text.replace('ab', 'a', 'c') AS v
:vary RETURN @apoc.text.rpad('a', 3, '0') AS v
:vary RETURN @apoc.text.slug('foo bar', '_') AS v
:vary RETURN @apoc.text.snakeCase('foo bar') AS v
:vary RETURN @apoc.text.sorensenDiceSimilarity('night', 'nacht', 'en') AS v
:vary RETURN @apoc.text.split('a,b,c', ',', 2) AS v
:vary RETURN @apoc.text.swapCase('Foo') AS v
:vary RETURN @apoc.text.toUpperCase('foo bar') AS v
:vary RETURN @apoc.text.upperCamelCase('foo bar') AS v
:vary RETURN @apoc.text.urldecode('a+b') AS v
:vary RETURN @apoc.text.urlencode('a b') AS v
:vary RETURN @apoc.number.format(1234, '#,##0.0', 'en') AS v
:vary RETURN @apoc.util.md5(['a']) AS v
:vary RETURN @apoc.util.sha1(['a']) AS v
:vary RETURN @apoc.util.sha256(['a']) AS v
:vary RETURN @apoc.util.sha512(['a']) AS v
:vary RETURN @apoc.util.validatePredicate(false, 'm %s', ['a']) AS v

CREATE (:A {k: 1, s: 'x', l: [1, 2], f: 1.5})-[:R {w: 1}]->(:B {k: 2})-[:S {w: 2}]->(:C {k: 3})
CREATE CONSTRAINT FOR (n:A) REQUIRE n.k IS UNIQUE
CREATE CONSTRAINT FOR ()-[r:R]-() REQUIRE r.w IS UNIQUE
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.any.properties(a, ['k']) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.any.property(a, 'k') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.coll.sortNodes([a, b], 'k') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.diff.nodes(b, c) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.label.exists(a, 'A') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.degree(b, 'R') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.degree.in(b, 'R') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.degree.out(b, 'S') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.labels(a) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.relationship.exists(b, 'R') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.relationship.types(a, 'R') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.nodes.connected(a, b, 'R>') AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.rel.type(r) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.path.combine(apoc.path.create(b), apoc.path.create(b, [s])) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.path.create(b, [s]) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.path.elements(p) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.path.slice(p, 1, 1) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.create.vNode(['V'], {k: 'x'}) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.node.id(a) IS NULL AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.rel.id(r) IS NULL AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @apoc.create.vRelationship(a, 'V', {k: 'x'}, b) AS v
:vary RETURN @apoc.schema.node.constraintExists('A', ['k']) AS v
:vary RETURN @apoc.schema.node.indexExists('A', ['k']) AS v
:vary RETURN @apoc.schema.relationship.constraintExists('R', ['w']) AS v
:vary RETURN @apoc.schema.relationship.indexExists('R', ['w']) AS v
