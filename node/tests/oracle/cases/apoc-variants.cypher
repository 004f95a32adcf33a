// The less common entries of coll, map, text, convert, cypher, merge and meta, with unusual arguments.

:vary RETURN @apoc.coll.containsSorted([1, 2, 3], 2) AS v
:vary RETURN @apoc.coll.containsAllSorted([1, 2, 3], [3, 1]) AS v
:vary RETURN @apoc.coll.different([1, 2]) AS v
RETURN apoc.coll.different([1, 2, 1]) AS a, apoc.coll.containsSorted([1, 3], 2) AS b, apoc.coll.containsAllSorted([1, 3], [1, 2]) AS c
:vary RETURN @apoc.coll.duplicatesWithCount([1, 2, 1]) AS v
:vary RETURN @apoc.coll.fill('a', 2) AS v
:vary RETURN @apoc.coll.insertAll([1, 2], 1, [8, 9]) AS v
RETURN apoc.coll.insertAll([1], -1, [2]) AS a, apoc.coll.insertAll([1], 1, [2]) AS b, apoc.coll.insertAll([1], 2, [2]) AS c
:vary RETURN @apoc.coll.pairWithOffset([1, 2, 3], 2) AS v
RETURN apoc.coll.pairWithOffset([1, 2, 3], -1) AS v
:try RETURN apoc.coll.pairWithOffset([1, 2], 0) AS v
:vary CALL @apoc.coll.pairWithOffset([1, 2], 1)
:vary CALL @apoc.coll.zipToRows([1, 2], ['a'])
:vary RETURN @apoc.coll.stdev([1, 2, 6], false) AS v
RETURN apoc.coll.stdev([1, 3, 5]) AS a, apoc.coll.stdev([1.5]) AS b, apoc.coll.stdev([1, 2]) AS c
:vary RETURN @apoc.map.mget({a: 1}, ['a', 'b'], [7, 8], true) AS v
:vary RETURN @apoc.map.setLists({a: 1}, ['b'], [2]) AS v
:vary RETURN @apoc.map.setPairs({a: 1}, [['b', 2]]) AS v
:vary RETURN @apoc.map.setValues({a: 1}, ['b', 2]) AS v
:try RETURN apoc.map.setValues({a: 1}, ['a', 2, 'b']) AS v
:vary RETURN @apoc.map.unflatten({`a.b`: 1}, '.') AS v
RETURN apoc.map.unflatten({`a.b.c`: 1, `a.b.d`: [2], `a.e`: null, f: {`g.h`: 3}}) AS a, apoc.map.unflatten({a__b: 1}, '__') AS b
:try RETURN apoc.map.unflatten({a: 1, `a.b`: 2}) AS v
:vary RETURN @apoc.map.updateTree({id: 1}, 'id', [[1, {a: 2}]]) AS v
RETURN apoc.map.updateTree({id: 1, c: {id: 2, l: [{id: 1}, 5, [{id: 2}]]}}, 'id', [[1, {a: 1}], [2, {b: {id: 1}}], [3, {z: 1}]]) AS v
:vary RETURN @apoc.text.base64UrlEncode('a?>é') AS v
:vary RETURN @apoc.text.base64UrlDecode('YT8-w6k=') AS v
RETURN apoc.text.base64UrlDecode('YT8-w6k') AS v
:vary RETURN @apoc.text.byteCount('aé', 'UTF-8') AS v
:vary RETURN @apoc.text.bytes('aé', 'UTF-8') AS v
UNWIND ['utf-16', 'UTF-16BE', 'UTF-16LE', 'ISO-8859-1', 'US-ASCII', 'utf8'] AS charset RETURN charset, apoc.text.bytes('aé😀', charset) AS v
:vary RETURN @apoc.text.charAt('aé', 1) AS v
RETURN apoc.text.charAt('a', 1) AS a, apoc.text.charAt('a', -1) AS b
:vary RETURN @apoc.text.code(233) AS v
RETURN apoc.text.code(-1) AS a, apoc.text.code(65536) AS b
:vary RETURN @apoc.text.decapitalizeAll('Ab CD') AS v
:vary RETURN @apoc.text.hammingDistance('ab', 'ac') AS v
:vary RETURN @apoc.text.hexCharAt('aé', 1) AS v
:vary RETURN @apoc.text.hexValue(255) AS v
UNWIND [0, -1, 65535, 65536, 4294967295, 4294967296] AS n RETURN n, apoc.text.hexValue(n) AS v
:vary RETURN @apoc.text.regexGroupsByName('a1 b', '(?<l>[a-z])(?<d>[0-9])?') AS v
:vary CALL @apoc.text.phoneticDelta('Robert', 'Rubin')
CALL apoc.text.phoneticDelta('Hello Mr Rabbit', 'Hello Mr Ribbit')
:vary RETURN @apoc.convert.toNode(1) AS v
:vary RETURN @apoc.convert.toRelationship(1) AS v
:vary RETURN @apoc.convert.toNodeList([1]) AS v
:vary RETURN @apoc.convert.toRelationshipList([1]) AS v
:vary CALL @apoc.cypher.runManyReadOnly('RETURN $n AS x', {n: 'a'}, {statistics: false}) YIELD row, result RETURN row, result.x AS x
:try CALL apoc.cypher.runManyReadOnly('CREATE ()', {}, {statistics: false})

CREATE (:A {k: 1, j: '{"a": {"b": [1]}}'})-[:R {w: 1}]->(:A:B {k: 2}), (:B)
MATCH (a)-[r]->() RETURN apoc.convert.toNode(a) AS a, apoc.convert.toNodeList([a, r, 1]) AS b, apoc.convert.toRelationship(r) AS c, apoc.convert.toRelationshipList([r, a]) AS d
:vary MATCH (a {k: 1}) RETURN @apoc.convert.getJsonProperty(a, 'j', '$.a.b', []) AS v
:vary MATCH (a {k: 1}) RETURN @apoc.convert.getJsonPropertyMap(a, 'j', '$.a', []) AS v
:vary MATCH (a {k: 1}) CALL @apoc.convert.setJsonProperty(a, 'j', {x: 1}) RETURN a.j AS j
:vary RETURN @apoc.map.fromNodes('A', 'k') AS v
:vary RETURN @apoc.meta.nodes.count(['A', 'B'], {}) AS v
RETURN apoc.meta.nodes.count() AS a, apoc.meta.nodes.count(['A'], {includeRels: ['R>']}) AS b, apoc.meta.nodes.count(['A'], {includeRels: ['R']}) AS c, apoc.meta.nodes.count(['B'], {includeRels: ['R<']}) AS d
:vary CALL @apoc.meta.graphSample({sample: 1000}) YIELD nodes, relationships RETURN size(nodes) AS nodes, [r IN relationships | type(r)] AS types
:vary CALL @apoc.merge.nodeWithStats(['A'], {k: 1}, {c: 'x'}, {m: 'y'})
:vary CALL @apoc.merge.nodeWithStats.eager(['A', 'C'], {k: 5}, {c: 'x'}, {m: 'y'})
:vary MATCH (a)-[]->(b) CALL @apoc.merge.relationshipWithStats(a, 'R', {w: 1}, {c: 'x'}, b, {m: 'y'}) YIELD stats, rel RETURN stats, rel
:vary MATCH (a)-[]->(b) CALL @apoc.merge.relationshipWithStats.eager(a, 'R', {w: 5}, {c: 'x'}, b, {m: 'y'}) YIELD stats, rel RETURN stats, rel
CALL db.resampleOutdatedIndexes()
CALL dbms.info() YIELD name RETURN name

:vary CALL @apoc.coll.elements([1, 'a', 2.5], 2, 1) YIELD _1, _1s, _2i, _2f, _3, elements RETURN *
CALL apoc.coll.elements([null, [1], {a: 1}, true] + range(1, 20)) YIELD _1, _2l, _2m, _3m, _4b, _4s, _5f, _10, elements RETURN *
:vary RETURN @apoc.text.doubleMetaphone('Apoc Smith') AS v
RETURN [text IN [' ', 'Schmidt-Müller, ça', '123', 'Thumbelina', 'Xavier Gnocchi', 'a_b Wright', 'Caesar Jose'] | apoc.text.doubleMetaphone(text)] AS v
:vary RETURN @apoc.text.toCypher({a: 1, b: 'x'}, {skipKeys: ['a']}) AS v
RETURN apoc.text.toCypher({b: 1, c: [2.0, null], `d e`: true}, {skipValues: [1]}) AS a, apoc.text.toCypher({b: 1, c: 2}, {keepValues: [1]}) AS b
RETURN apoc.text.toCypher(["it's", date('2020-01-02')]) AS v
:vary CALL @apoc.cypher.runTimeboxed('RETURN $a AS a', {a: 1}, 60000)
CALL apoc.cypher.runTimeboxed('UNWIND range(1, 100000) AS i UNWIND range(1, 100000) AS j RETURN sum(i % j) AS s', {}, 100)
:try CALL apoc.cypher.runTimeboxed('RETURN 1 / 0 AS a', {}, 60000)
:vary CALL @apoc.cypher.runSchema('RETURN $a AS a', {a: 1})
CALL apoc.cypher.runSchema('CREATE INDEX by_z FOR (n:Z) ON (n.z)', {})
CALL apoc.cypher.runSchema('SHOW INDEXES YIELD name WHERE name = "by_z"', {})
CALL apoc.cypher.runSchema('DROP INDEX by_z', {})
SHOW INDEXES YIELD name WHERE name = 'by_z'

CREATE (:A {k: 1})-[:R {w: 'x'}]->(:`B b` {`a b`: 'y'})-[:S]->(:C {z: 1.5})
MATCH p = (a:A)-[r]->(b) RETURN apoc.text.toCypher(p) AS path, apoc.text.toCypher(b, {node: 'n'}) AS node, apoc.text.toCypher(r, {start: 's', end: 'e', relationship: 'r'}) AS rel
:vary CALL @apoc.meta.data.of('MATCH (a:A)-[r]->(b) RETURN *', {}) YIELD label, property, type, other, elementType WHERE elementType = 'node' OR type <> 'RELATIONSHIP' RETURN *
MATCH (a:A)-[r]->(b) CALL apoc.meta.data.of({nodes: [a, b], relationships: [r]}) YIELD label, property, type, elementType WHERE elementType = 'node' RETURN label, property, type
:vary CALL @apoc.meta.graph.of('MATCH (a:A)-[r]->(b) RETURN *', {}) YIELD nodes, relationships RETURN apoc.coll.sort([node IN nodes | apoc.any.property(node, 'name') + apoc.any.property(node, 'count')]) AS nodes, [rel IN relationships | [type(rel), apoc.any.property(rel, 'count')]] AS rels
