// Each procedure with unusual arguments. The options of APOC are in apoc-options.cypher.

:vary CALL @apoc.coll.partition([1, 2, 3], 2)
:vary CALL @apoc.coll.split([1, 2, 3], 2)
:vary CALL @apoc.util.sleep(1)
:vary CALL @apoc.util.validate(false, 'm %s', ['a'])
:vary CALL @apoc.help('apoc.text.slug') YIELD name RETURN count(*) > 0 AS v
:vary CALL @apoc.cypher.run('RETURN n AS x', {n: 'a'})
:vary CALL @apoc.cypher.doIt('RETURN n AS x', {n: 'a'})
:vary CALL @apoc.cypher.runWrite('RETURN n AS x', {n: 'a'})
:vary CALL @apoc.cypher.runMany('RETURN $n AS x', {n: 'a'}, {statistics: false}) YIELD row, result RETURN row, apoc.map.removeKey(result, 'time') AS result
:vary CALL @apoc.when(true, 'RETURN n AS x', 'RETURN 2 AS x', {n: 'a'})
:vary CALL @apoc.do.when(false, 'RETURN 1 AS x', 'RETURN n AS x', {n: 'a'})
:vary CALL @apoc.case([true, 'RETURN n AS x'], 'RETURN 2 AS x', {n: 'a'})
:vary CALL @apoc.do.case([false, 'RETURN 1 AS x'], 'RETURN n AS x', {n: 'a'})
:vary CALL @apoc.load.json('file:///object.json', '$', {failOnError: true})
:vary CALL @apoc.load.jsonArray('file:///array.json', '$', {failOnError: true})
:vary CALL @apoc.load.jsonParams('file:///object.json', {}, null, '$', {})
:vary CALL @apoc.create.vNode(['V'], {k: 'x'})
:vary CALL @dbms.listConfig('absent') YIELD name RETURN count(*) > 0 AS v
:vary CALL @dbms.queryJmx('absent:name=absent') YIELD name RETURN count(*) > 0 AS v
:vary CALL @db.awaitIndexes(10)
:vary CALL @tx.setMetaData({k: 'x'})

CREATE (:A {k: 1, s: 'x', l: [1, 2], f: 1.5})-[:R {w: 1}]->(:B {k: 2})-[:S {w: 2}]->(:C {k: 3})
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.create.vRelationship(a, 'V', {k: 'x'}, b) YIELD rel RETURN rel
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.nodes.get([b]) YIELD node RETURN node
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.nodes.rels([r]) YIELD rel RETURN rel
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.path.expand(a, 'R>|S>', '+B|+C', 1, 1) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.path.expandConfig(a, {}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.path.spanningTree(a, {maxLevel: 1}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.path.subgraphNodes(a, {maxLevel: 1}) YIELD node RETURN node.k AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.path.subgraphAll(a, {maxLevel: 1}) YIELD nodes, relationships RETURN size(nodes), size(relationships)
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.algo.dijkstra(a, c, 'R>|S>', 'w', 5.0, 1) YIELD path, weight RETURN weight, [n IN nodes(path) | n.k] AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.algo.allSimplePaths(a, c, 'R>|S>', 2) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.neighbors.athop(a, 'R>|S>', 2) YIELD node RETURN node.k AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.neighbors.athop.count(a, 'R>|S>', 2) YIELD value RETURN value
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.neighbors.byhop(a, 'R>|S>', 2) YIELD nodes RETURN [n IN nodes | n.k] AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.neighbors.byhop.count(a, 'R>|S>', 2) YIELD value RETURN value
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.neighbors.tohop(a, 'R>|S>', 1) YIELD node RETURN node.k AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.neighbors.tohop.count(a, 'R>|S>', 1) YIELD value RETURN value
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) CALL @apoc.convert.toTree([p], true, {}) YIELD value RETURN value._type, value.r[0].k, value.R[0].k
:vary CALL @apoc.schema.properties.distinct('A', 'k')
:vary CALL @apoc.warmup.run(true, true, true) YIELD nodesTotal RETURN nodesTotal

CREATE (:A {k: 1})-[:R {w: 1}]->(:B {k: 2})
:vary CALL @apoc.create.node(['N'], {k: 'x'})
:vary CALL @apoc.create.nodes(['N'], [{k: 'x'}])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.relationship(a, 'T', {k: 'x'}, b) YIELD rel RETURN rel
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.addLabels([a], ['N']) YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.removeLabels([a], ['A']) YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.setLabels([a], ['N']) YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.setProperty([a], 'k', 'x') YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.setProperties([a], ['k'], ['x']) YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.removeProperties([a], ['k']) YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.setRelProperty([r], 'w', 'x') YIELD rel RETURN rel
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.setRelProperties([r], ['w'], ['x']) YIELD rel RETURN rel
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.create.removeRelProperties([r], ['w']) YIELD rel RETURN rel
:vary CALL @apoc.merge.node(['A'], {k: 1}, {c: 'x'}, {m: 'y'})
:vary CALL @apoc.merge.node.eager(['A'], {k: 5}, {c: 'x'}, {m: 'y'})
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.merge.relationship(a, 'R', {w: 1}, {c: 'x'}, b, {m: 'y'}) YIELD rel RETURN rel
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.merge.relationship.eager(a, 'R', {w: 5}, {c: 'x'}, b, {m: 'y'}) YIELD rel RETURN rel
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.nodes.link([b, a], 'T', {})
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.mergeNodes([a, b], {}) YIELD node RETURN node
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.mergeRelationships([r], {}) YIELD rel RETURN rel
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.setType(r, 'T') YIELD output RETURN output
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.to(r, a) YIELD output RETURN output
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.from(r, b) YIELD output RETURN output
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.invert(r) YIELD output RETURN output
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.cloneNodes([a], true, ['k']) YIELD output RETURN output
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.refactor.normalizeAsBoolean(a, 'k', [1], [0])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.lock.all([a], [r])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.lock.nodes([a])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @apoc.lock.rels([r])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @db.create.setNodeVectorProperty(a, 'e', [1, 2])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @db.create.setRelationshipVectorProperty(r, 'e', [1, 2])
:vary MATCH (a)-[r]->(b) WITH * LIMIT 1 CALL @db.create.setVectorProperty(a, 'e', [1, 2]) YIELD node RETURN node

CREATE (:A {k: 1, s: 'x', l: [1, 2]})
:vary MATCH (a) CALL @apoc.atomic.add(a, 'k', 2, 5) YIELD newValue RETURN newValue
:vary MATCH (a) CALL @apoc.atomic.subtract(a, 'k', 2, 5) YIELD newValue RETURN newValue
:vary MATCH (a) CALL @apoc.atomic.concat(a, 's', 'y', 5) YIELD newValue RETURN newValue
:vary MATCH (a) CALL @apoc.atomic.insert(a, 'l', 1, 7, 5) YIELD newValue RETURN newValue
:vary MATCH (a) CALL @apoc.atomic.remove(a, 'l', 1, 5) YIELD newValue RETURN newValue
:vary MATCH (a) CALL @apoc.atomic.update(a, 'k', 'n.k + 1', 5) YIELD newValue RETURN newValue

CREATE (:D {t: 'a b', e: [1.0, 0.0]})-[:E {t: 'a', e: [1.0, 0.0]}]->(:D {t: 'a', e: [0.0, 1.0]})
CREATE VECTOR INDEX vn FOR (n:D) ON n.e
CREATE VECTOR INDEX vr FOR ()-[r:E]-() ON r.e
CREATE FULLTEXT INDEX tn FOR (n:D) ON EACH [n.t]
CREATE FULLTEXT INDEX tr FOR ()-[r:E]-() ON EACH [r.t]
CALL db.awaitIndexes()
:vary CALL @db.awaitIndex('vn', 10)
:vary CALL @db.index.vector.queryNodes('vn', 1, [1, 0]) YIELD node RETURN node.t AS v
:vary CALL @db.index.vector.queryRelationships('vr', 1, [1, 0]) YIELD relationship RETURN relationship.t AS v
:vary CALL @db.index.fulltext.queryNodes('tn', 'a', {skip: 1, limit: 1, analyzer: 'standard'}) YIELD node RETURN node.t AS v
:vary CALL @db.index.fulltext.queryRelationships('tr', 'a', {limit: 1}) YIELD relationship RETURN relationship.t AS v
