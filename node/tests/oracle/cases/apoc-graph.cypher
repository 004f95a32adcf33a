// Creating and changing
CALL apoc.create.node(['A'], {v: 1}) YIELD node CALL apoc.create.setProperty(node, 'w', 2) YIELD node AS same RETURN same
MATCH (n:A) CALL apoc.create.setProperties([n], ['x', 'v'], [3, null]) YIELD node RETURN node
MATCH (n:A) CALL apoc.create.removeProperties(n, ['x']) YIELD node CALL apoc.create.setLabels(id(n), ['B', 'C']) YIELD node AS other RETURN other
MATCH (n:B) CALL apoc.create.removeLabels(elementId(n), ['C']) YIELD node RETURN node
CALL apoc.create.nodes(['N'], [{i: 1}, {i: 2}]) YIELD node WITH collect(node) AS nodes CALL apoc.nodes.link(nodes, 'NEXT') RETURN size(nodes) AS count
MATCH ()-[r]->() CALL apoc.create.setRelProperty(r, 'a', 1) YIELD rel CALL apoc.create.setRelProperties(r, ['b', 'c'], [2, 3]) YIELD rel AS again CALL apoc.create.removeRelProperties(r, ['c']) YIELD rel AS last RETURN last
MATCH (n:N {i: 1}) CALL apoc.nodes.get([id(n)]) YIELD node RETURN node
WITH apoc.create.vNode(['V'], {a: 1}) AS a, apoc.create.vNode(['W']) AS b RETURN a, apoc.create.vRelationship(a, 'R', {w: 1}, b) AS r, apoc.node.labels(a) AS labels

// Nodes
CREATE (a:A {v: 1, s: 1})-[:R]->(b:B {v: 2, s: 1, o: 3}), (a)-[:R]->(a), (b)-[:S]->(a)
MATCH (a:A) RETURN apoc.node.degree(a) AS a1, apoc.node.degree(a, 'R>') AS a2, apoc.node.degree(a, '<S|R>') AS a3, apoc.node.degree.in(a) AS a4, apoc.node.degree.out(a, 'S') AS a5, apoc.coll.sort(apoc.node.relationship.types(a)) AS a6, apoc.node.relationship.exists(a, 'S>') AS a7
MATCH (a:A), (b:B) RETURN apoc.nodes.connected(a, b, 'S') AS a1, apoc.nodes.connected(a, b, 'S>') AS a2, apoc.label.exists(a, 'A') AS a3, apoc.diff.nodes(a, b) AS a4, apoc.node.id(a) = id(a) AS a5
MATCH ()-[r:S]->() RETURN apoc.rel.type(r) AS a, apoc.rel.id(r) = id(r) AS b
MATCH p = (:B)-[:S]->()-[:R]->(:B) RETURN apoc.path.elements(p) AS a, nodes(apoc.path.slice(p, 1)) AS b, length(apoc.path.combine(p, apoc.path.slice(p, 0, 1))) AS c, nodes(apoc.path.create(nodes(p)[0], relationships(p))) = nodes(p) AS d

// Refactoring relationships
CREATE (:A)-[:R {w: 1}]->(:B), (:C)
MATCH ()-[r:R]->() CALL apoc.refactor.setType(r, 'S') YIELD output, error RETURN output, error
MATCH ()-[r:S]->(), (c:C) CALL apoc.refactor.to(r, c) YIELD output RETURN endNode(output) AS node
MATCH ()-[r:S]->(), (b:B) CALL apoc.refactor.from(r, b) YIELD output RETURN startNode(output) AS node
MATCH ()-[r:S]->() CALL apoc.refactor.invert(r) YIELD output RETURN startNode(output) AS node
CALL apoc.refactor.rename.type('S', 'T') YIELD total, committedOperations RETURN total, committedOperations
MATCH ()-[r:T]->() CALL apoc.refactor.extractNode(r, ['M'], 'OUT', 'IN') YIELD output RETURN output

// Refactoring nodes
CREATE (a:A {v: 1, kind: 'x', yes: 'Y'})-[:R {w: 1}]->(b:B {yes: 'maybe'}), (a)-[:R {w: 2, u: 1}]->(b)
MATCH ()-[r]->() WITH r ORDER BY r.w WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {properties: 'overwrite'}) YIELD rel RETURN rel
MATCH (a:A) CALL apoc.refactor.cloneNodes([a], true, ['v']) YIELD output RETURN output
MATCH (n) CALL apoc.refactor.normalizeAsBoolean(n, 'yes', ['Y'], ['N']) RETURN count(*) AS count
CREATE CONSTRAINT kind FOR (n:Kind) REQUIRE n.name IS UNIQUE
CALL apoc.refactor.categorize('kind', 'IS', true, 'Kind', 'name', [], 10)
CALL apoc.refactor.rename.label('B', 'C') YIELD total RETURN total
CALL apoc.refactor.rename.nodeProperty('v', 'value') YIELD total RETURN total

// Merging nodes whose properties are combined
CREATE (:A {i: 1, v: 1, same: 's'}), (:B {i: 2, v: [1, 2], same: 's'})
MATCH (n) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine'}) YIELD node RETURN node

// Statements in strings
CREATE (:A {v: 1}), (:A {v: 2})
CALL apoc.cypher.run('MATCH (n:A) WHERE n.v > $least RETURN n.v AS v, least', {least: 1})
MATCH (n:A) CALL apoc.cypher.run('RETURN n.v + 1 AS next', {n: n}) YIELD value RETURN value.next
CALL apoc.cypher.run('MATCH (n:A) RETURN n ORDER BY n.v LIMIT $count', {count: 1})
CALL apoc.cypher.run('CREATE (:B)', {})
CALL apoc.cypher.run('RETRUN 1', null)
CALL apoc.cypher.run('RETURN $missing', {})
CALL apoc.cypher.doIt('CREATE (b:B {v: $v}) RETURN b', {v: 3})
CALL apoc.cypher.runWrite('CREATE (:B {v: 4})', {})
UNWIND [true, false] AS test CALL apoc.when(test, 'RETURN 1 AS a', 'RETURN $b AS a', {b: 2}) YIELD value RETURN test, value
CALL apoc.when(false, 'RETURN 1 AS a')
MATCH (n:A) CALL apoc.do.when(n.v = 1, 'SET n.one = true RETURN n', 'SET n.other = true', {n: n}) YIELD value RETURN value
UNWIND [1, 2, 3] AS x CALL apoc.case([x = 1, 'RETURN "a" AS r', x = 2, 'RETURN x AS r'], 'RETURN "else" AS r', {x: x}) YIELD value RETURN x, value
CALL apoc.do.case([false, 'CREATE (:Never)', true, 'CREATE (c:C) RETURN c'])
CALL apoc.case([true])

// Batches
UNWIND range(1, 5) AS i CREATE (:A {i: i})
CALL apoc.periodic.iterate('MATCH (n:A) RETURN n', 'SET n.j = n.i * $f', {batchSize: 2, params: {f: 10}}) YIELD batches, total, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations, wasTerminated, failedParams, updateStatistics RETURN *
CALL apoc.periodic.iterate('UNWIND [1, 2, 0, 4, 5] AS x RETURN x', 'CREATE (:B {v: 20 / x})', {batchSize: 2}) YIELD batches, total, committedOperations, failedOperations, failedBatches, errorMessages RETURN batches, total, committedOperations, failedOperations, failedBatches, size(keys(errorMessages)) AS errors
CALL apoc.periodic.iterate('UNWIND [1, 2, 3] AS x RETURN x', 'WITH sum(x) AS s CREATE (:C {s: s})', {batchSize: 2, parallel: false}) YIELD total RETURN total
CALL apoc.periodic.iterate('UNWIND [1, 2] AS x RETURN x', 'CREATE (:D {x: $x, y: x})', {batchMode: 'SINGLE'}) YIELD total RETURN total
CALL apoc.periodic.iterate('UNWIND [1, 2] AS x RETURN x', 'UNWIND $_batch AS row CREATE (:E {x: row.x})', {batchMode: 'BATCH_SINGLE'}) YIELD total CALL apoc.periodic.iterate('MATCH (e:E) RETURN e', 'SET e.seen = true', {}) YIELD total AS second RETURN total, second
CALL apoc.periodic.iterate('MATCH (n:None) RETURN n', 'DELETE n', {}) YIELD batches, total RETURN *
CALL apoc.periodic.iterate('RETURN 1 AS x', 'CRAETE ()', {})
CALL apoc.periodic.iterate('RETURN 1 AS x', 'CREATE ()', {batchSize: 0})
CALL apoc.periodic.commit('MATCH (n:A) WITH n LIMIT $limit DELETE n RETURN count(*)', {limit: 2}) YIELD updates, executions, batches, failedBatches, batchErrors, wasTerminated RETURN *
CALL apoc.periodic.commit('MATCH (n:A) DELETE n RETURN count(*)')

// Batches in an explicit transaction are committed although it is rolled back
:begin
CALL apoc.periodic.iterate('UNWIND [1, 2, 3] AS x RETURN x', 'CREATE (:A {x: x})', {batchSize: 2}) YIELD total RETURN total
MATCH (n:A) RETURN count(n)
CREATE (:B)
:rollback

// Paths
CREATE (a:P {n: 'a'})-[:K {w: 1}]->(b:P {n: 'b'})-[:K {w: 1}]->(c:Q {n: 'c'})-[:L {w: 1}]->(d:P:End {n: 'd'}), (a)-[:L {w: 5.5}]->(d), (e:Q {n: 'e'})-[:K {w: 2}]->(a), (:P {n: 'alone'})
MATCH (a {n: 'a'}) CALL apoc.path.expand(a, 'K>', null, 1, 3) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expand(a, '', '', 0, 2) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expand(id(a), '<K|L', '-End', -1, -1) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {labelFilter: '+P'}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {labelFilter: '/End'}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {labelFilter: '>Q', maxLevel: 2, bfs: false}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {labelFilter: '/P', minLevel: 2, relationshipFilter: '>'}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {labelFilter: 'Q', filterStartNode: true}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {uniqueness: 'NODE_PATH', minLevel: 3}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {sequence: 'P, K>, P, K>, >Q, L>'}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (e {n: 'e'}) CALL apoc.path.expandConfig(e, {relationshipFilter: 'K>, L>', labelFilter: 'P, P:End', beginSequenceAtStart: false}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}), (c {n: 'c'}), (d {n: 'd'}) CALL apoc.path.expandConfig(a, {endNodes: [c], denylistNodes: [d]}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}), (b {n: 'b'}), (c {n: 'c'}) CALL apoc.path.expandConfig(a, {terminatorNodes: [c], whitelistNodes: [b]}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'a'}) CALL apoc.path.expandConfig(a, {relationshipFilter: 'K>', limit: 2}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
MATCH (a {n: 'alone'}) CALL apoc.path.expandConfig(a, {minLevel: 1, optional: true}) YIELD path RETURN path
MATCH (a {n: 'a'}) CALL apoc.path.subgraphNodes(a, {maxLevel: 1}) YIELD node RETURN node.n
MATCH (a {n: 'a'}) CALL apoc.path.subgraphNodes([a], {minLevel: 1, relationshipFilter: 'K'}) YIELD node RETURN node.n
MATCH (a {n: 'a'}) CALL apoc.path.subgraphNodes(a, {minLevel: 2}) YIELD node RETURN node.n
MATCH (a {n: 'a'}) CALL apoc.path.subgraphAll(a, {relationshipFilter: 'K>'}) YIELD nodes, relationships RETURN size(nodes) AS nodes, size(relationships) AS relationships
MATCH (e {n: 'e'}) CALL apoc.path.spanningTree(e, {relationshipFilter: '>'}) YIELD path RETURN [x IN nodes(path) | x.n] AS names
CALL apoc.path.subgraphNodes(null, {})
MATCH (a {n: 'a'}), (d {n: 'd'}) CALL apoc.algo.dijkstra(a, d, 'K>|L>', 'w') YIELD path, weight RETURN [x IN nodes(path) | x.n] AS names, weight
MATCH (a {n: 'a'}), (d {n: 'd'}) CALL apoc.algo.dijkstra(a, d, '', 'w', 1, 2) YIELD path, weight RETURN [x IN nodes(path) | x.n] AS names, weight
MATCH (a {n: 'a'}), (d {n: 'd'}) CALL apoc.algo.dijkstra(d, a, 'K|L', 'none', 2) YIELD path, weight RETURN [x IN nodes(path) | x.n] AS names, weight
MATCH (a {n: 'a'}), (d {n: 'alone'}) CALL apoc.algo.dijkstra(a, d, '', 'w') YIELD weight RETURN weight
MATCH (a {n: 'a'}) CALL apoc.algo.dijkstra(a, a, '', 'w') YIELD path, weight RETURN length(path) AS length, weight

// The shape of the graph
CREATE CONSTRAINT a_k FOR (n:A) REQUIRE n.k IS UNIQUE
CREATE INDEX r_w FOR ()-[r:R]-() ON (r.w)
CREATE (a:A {k: 1, s: 'x'})-[:R {w: 1.5}]->(b:B {l: [1]}), (a)-[:R]->(:B), (:A {k: 2})
CALL db.awaitIndexes()
CALL apoc.meta.stats() YIELD labelCount, relTypeCount, nodeCount, relCount, labels, relTypes, relTypesCount RETURN *
CALL apoc.meta.schema({sample: -1})
CALL apoc.meta.nodeTypeProperties()
CALL apoc.meta.relTypeProperties()
CALL apoc.meta.subGraph({})
CALL apoc.meta.subGraph({includeLabels: ['A']})
CALL db.schema.visualization() YIELD nodes, relationships UNWIND nodes AS node RETURN labels(node) AS labels, apoc.any.property(node, 'name') AS name, [rel IN relationships | type(rel)] AS types
RETURN apoc.schema.node.constraintExists('A', ['k']) AS a, apoc.schema.node.indexExists('A', ['k']) AS b, apoc.schema.node.indexExists('A', ['s']) AS c, apoc.schema.relationship.indexExists('R', ['w']) AS d, apoc.schema.relationship.constraintExists('R', ['w']) AS e
CALL apoc.schema.relationships() YIELD type, properties, status, relationshipType WHERE type <> 'LOOKUP' RETURN *
CALL apoc.schema.assert({B: ['l', ['x', 'y']]}, {A: ['k'], C: ['c']}, false)
CALL apoc.schema.assert({B: ['l']}, {C: ['c']})
SHOW INDEXES YIELD type, labelsOrTypes, properties WHERE type <> 'LOOKUP'
CALL apoc.help('coll.toSet') YIELD type, name RETURN type, name
