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
