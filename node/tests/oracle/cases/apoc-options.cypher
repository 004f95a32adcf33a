// The options of the searches for paths
CREATE (:A {k: 1})-[:R]->(:B {k: 2})-[:S]->(:C {k: 3})
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {minLevel: 1, maxLevel: 1, limit: 1}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {relationshipFilter: 'R>', labelFilter: '-C', filterStartNode: true}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {sequence: 'R>, B, S>, C', beginSequenceAtStart: false}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {uniqueness: 'NODE_GLOBAL', bfs: false, maxLevel: 2}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {optional: true, minLevel: 5}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {endNodes: [b], terminatorNodes: [c]}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {allowlistNodes: [b]}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {denylistNodes: [c]}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {whitelistNodes: [b]}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:vary MATCH (a:A), (b:B), (c:C) CALL @apoc.path.expandConfig(a, {blacklistNodes: [c]}) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {relationshipFilter: ['S']}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {labelFilter: ['-B']}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {maxLevel: 'many'}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {maxLevel: true}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {maxLevel: [1]}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {maxLevel: '1.5'}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {maxLevel: -1}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {limit: 0}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {bfs: 0}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {uniqueness: 1}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {endNodes: ['x']}) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.path.subgraphNodes(a, {notAnOption: 1}) YIELD node RETURN node.k AS v

// A loop is followed once.
CREATE (a:A)-[:R]->(a), (a)-[:S]->(a)
:try MATCH (a:A) CALL apoc.path.expandConfig(a, {relationshipFilter: 'R|S>', minLevel: 1, maxLevel: 1}) YIELD path RETURN type(relationships(path)[0]) AS v
:try MATCH (a:A) CALL apoc.path.expandConfig(a, {relationshipFilter: 'R', minLevel: 1, maxLevel: 1}) YIELD path RETURN type(relationships(path)[0]) AS v
:try MATCH (a:A) CALL apoc.path.expandConfig(a, {relationshipFilter: '<R|S>', minLevel: 1, maxLevel: 1}) YIELD path RETURN type(relationships(path)[0]) AS v
:try MATCH (a:A) CALL apoc.path.expandConfig(a, {relationshipFilter: 'R>|<R', minLevel: 1, maxLevel: 1}) YIELD path RETURN type(relationships(path)[0]) AS v
:try MATCH (a:A) CALL apoc.path.expandConfig(a, {relationshipFilter: '<|S>', minLevel: 1, maxLevel: 1}) YIELD path RETURN type(relationships(path)[0]) AS v
:try MATCH (a:A) RETURN apoc.node.degree(a, 'R|S>') AS v

// Neighbours and simple paths
CREATE (a:A {k: 1})-[:R]->(b {k: 2})-[:R]->(c:C {k: 3})-[:R]->(a), (a)-[:R]->(c), (a)-[:R]->(b), (c)-[:S]->({k: 4}), (a)-[:R]->(a)
:try MATCH (a:A) CALL apoc.neighbors.tohop(a, 'R>', 3) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.tohop(a, 'R|S', 2) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.tohop(a, '>', 1) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.tohop(a) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.tohop(a, 'R', 0) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.athop(a, '>', 2) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.athop(a, 'R', 1) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.athop(a, 'R', 5) YIELD node RETURN node.k AS v
:try MATCH (a:A) CALL apoc.neighbors.tohop.count(a, '>', 3) YIELD value RETURN value
:try MATCH (a:A) CALL apoc.neighbors.athop.count(a, '>', 2) YIELD value RETURN value
:try MATCH (a:A) CALL apoc.neighbors.byhop.count(a, '>', 3) YIELD value RETURN value
:try MATCH (a:A) CALL apoc.neighbors.byhop.count(a, '>', 0) YIELD value RETURN value
:try MATCH (a:A) CALL apoc.neighbors.byhop(a, '>', 3) YIELD nodes RETURN apoc.coll.sort([n IN nodes | n.k]) AS v
:try MATCH (a:A), (c:C) CALL apoc.algo.allSimplePaths(a, c, 'R>', 2) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:try MATCH (a:A), (c:C) CALL apoc.algo.allSimplePaths(a, c, 'R', 1) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:try MATCH (a:A), (c:C) CALL apoc.algo.allSimplePaths(a, c, '', 3) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:try MATCH (a:A), (c:C) CALL apoc.algo.allSimplePaths(a, a, 'R>', 3) YIELD path RETURN [n IN nodes(path) | n.k] AS v
:try MATCH (a:A), (c:C) CALL apoc.algo.allSimplePaths(a, c, 'R', 0) YIELD path RETURN [n IN nodes(path) | n.k] AS v

// Trees
CREATE (a:A {k: 1, n: 'a'})-[:HAS {w: 1, u: 2}]->(b:B {k: 2, n: 'b'})-[:HAS]->(:C {k: 3}), (a)<-[:Near]-(:D {k: 4})
:try MATCH p = (:A)-[*0..]-(e) WITH p ORDER BY e.k WITH collect(p) AS paths CALL apoc.convert.toTree(paths) YIELD value RETURN apoc.map.removeKeys(value, ['_id', '_elementId', 'has._id', 'has._elementId', 'near._id', 'near._elementId', 'HAS._id', 'HAS._elementId', 'Near._id', 'Near._elementId'], {recursive: true}) AS v
:try MATCH p = (:A)-[*0..]-(e) WITH p ORDER BY e.k WITH collect(p) AS paths CALL apoc.convert.toTree(paths, false) YIELD value RETURN apoc.map.removeKeys(value, ['_id', '_elementId', 'has._id', 'has._elementId', 'near._id', 'near._elementId', 'HAS._id', 'HAS._elementId', 'Near._id', 'Near._elementId'], {recursive: true}) AS v
:try MATCH p = (:A)-[*0..]-(e) WITH p ORDER BY e.k WITH collect(p) AS paths CALL apoc.convert.toTree(paths, true, {nodes: {A: ['n'], B: ['-n']}, rels: {has: ['w']}}) YIELD value RETURN apoc.map.removeKeys(value, ['_id', '_elementId', 'has._id', 'has._elementId', 'near._id', 'near._elementId', 'HAS._id', 'HAS._elementId', 'Near._id', 'Near._elementId'], {recursive: true}) AS v
:try MATCH p = (:A)-[*0..]-(e) WITH p ORDER BY e.k WITH collect(p) AS paths CALL apoc.convert.toTree(paths, true, {rels: {has: ['-w']}}) YIELD value RETURN apoc.map.removeKeys(value, ['_id', '_elementId', 'has._id', 'has._elementId', 'near._id', 'near._elementId', 'HAS._id', 'HAS._elementId', 'Near._id', 'Near._elementId'], {recursive: true}) AS v
:try MATCH p = (:A)-[*0..]-(e) WITH p ORDER BY e.k WITH collect(p) AS paths CALL apoc.convert.toTree(paths, true, {sortPaths: false}) YIELD value RETURN apoc.map.removeKeys(value, ['_id', '_elementId', 'has._id', 'has._elementId', 'near._id', 'near._elementId', 'HAS._id', 'HAS._elementId', 'Near._id', 'Near._elementId'], {recursive: true}) AS v
:try MATCH p = (:A)-->() CALL apoc.convert.toTree([p]) YIELD value RETURN apoc.coll.sort(keys(value)), apoc.coll.sort(keys(value.has[0])), value._id = id(nodes(p)[0])

// The shape of the graph
CREATE (a:A {k: 1})-[:R {w: 1}]->(b:B {s: 'x'})-[:S {u: 1}]->(:C {f: 1.5}), (a)-[:T]->(b)
CREATE INDEX a FOR (n:A) ON n.k
CREATE INDEX b FOR (n:B) ON n.s
CREATE INDEX r FOR ()-[r:R]-() ON r.w
CREATE INDEX s FOR ()-[r:S]-() ON r.u
CALL db.awaitIndexes()
:vary CALL @apoc.meta.nodeTypeProperties({includeLabels: ['A'], sample: 10}) YIELD nodeType, propertyName RETURN nodeType, propertyName
:vary CALL @apoc.meta.nodeTypeProperties({excludeLabels: ['A']}) YIELD nodeType, propertyName RETURN nodeType, propertyName
:try CALL apoc.meta.nodeTypeProperties({includeRels: ['S']}) YIELD nodeType RETURN nodeType
:try CALL apoc.meta.nodeTypeProperties({excludeRels: ['S']}) YIELD nodeType RETURN nodeType
:try CALL apoc.meta.nodeTypeProperties({labels: ['A']}) YIELD nodeType RETURN nodeType
:try CALL apoc.meta.nodeTypeProperties({excludes: ['A']}) YIELD nodeType RETURN nodeType
:try CALL apoc.meta.nodeTypeProperties({includeLabels: 'A'}) YIELD nodeType RETURN nodeType
:try CALL apoc.meta.nodeTypeProperties({sample: -1}) YIELD nodeType RETURN nodeType
:vary CALL @apoc.meta.relTypeProperties({includeRels: ['R'], maxRels: 10}) YIELD relType, propertyName RETURN relType, propertyName
:vary CALL @apoc.meta.relTypeProperties({excludeRels: ['R']}) YIELD relType, propertyName RETURN relType, propertyName
:try CALL apoc.meta.relTypeProperties({includeLabels: ['B']}) YIELD relType RETURN relType
:try CALL apoc.meta.relTypeProperties({excludeLabels: ['B']}) YIELD relType RETURN relType
:try CALL apoc.meta.relTypeProperties({rels: ['S']}) YIELD relType RETURN relType
:try CALL apoc.meta.relTypeProperties({maxRels: -1}) YIELD relType RETURN relType
:vary CALL @apoc.meta.data({sample: 10, maxRels: 10}) YIELD label WHERE label IN ['A', 'B', 'C'] RETURN DISTINCT label
:try CALL apoc.meta.data({includeLabels: ['A']}) YIELD label WHERE label IN ['A', 'B', 'C'] RETURN DISTINCT label
:try CALL apoc.meta.data({excludeLabels: ['A']}) YIELD label WHERE label IN ['A', 'B', 'C'] RETURN DISTINCT label
:vary CALL @apoc.meta.schema({sample: 10}) YIELD value RETURN apoc.coll.sort(keys(value)) AS v
:vary CALL @apoc.meta.graph({sample: 10}) YIELD nodes, relationships RETURN size(nodes), size(relationships)
:try CALL apoc.meta.graph({includeLabels: ['A']}) YIELD nodes, relationships RETURN size(nodes), size(relationships)
:vary CALL @apoc.meta.subGraph({includeLabels: ['A', 'B'], includeRels: ['R']}) YIELD nodes, relationships RETURN size(nodes), apoc.coll.sort([r IN relationships | type(r)])
:vary CALL @apoc.meta.subGraph({excludeLabels: ['C'], excludeRels: ['R']}) YIELD nodes, relationships RETURN size(nodes), apoc.coll.sort([r IN relationships | type(r)])
:try CALL apoc.meta.subGraph({labels: ['A', 'B'], rels: ['R']}) YIELD nodes, relationships RETURN size(nodes), apoc.coll.sort([r IN relationships | type(r)])
:try CALL apoc.meta.subGraph({excludes: ['C']}) YIELD nodes, relationships RETURN size(nodes), apoc.coll.sort([r IN relationships | type(r)])
:try CALL apoc.meta.subGraph({excludes: ['R']}) YIELD nodes, relationships RETURN size(nodes), apoc.coll.sort([r IN relationships | type(r)])
:vary CALL @apoc.schema.nodes({labels: ['A']}) YIELD label, type WHERE type = 'RANGE' RETURN label
:vary CALL @apoc.schema.nodes({excludeLabels: ['A']}) YIELD label, type WHERE type = 'RANGE' RETURN label
:vary CALL @apoc.schema.relationships({relationships: ['R']}) YIELD relationshipType, type WHERE type = 'RANGE' RETURN relationshipType
:vary CALL @apoc.schema.relationships({excludeRelationships: ['R']}) YIELD relationshipType, type WHERE type = 'RANGE' RETURN relationshipType
CALL apoc.schema.assert(null, null, false) YIELD action RETURN count(*) AS v
CALL apoc.schema.assert({A: []}, {}, false) YIELD action RETURN count(*) AS v

// Linking
CREATE (:A)-[:T]->(:B)
:vary MATCH (a)-->(b) CALL @apoc.nodes.link([a, b], 'T', {avoidDuplicates: true})

// Batches
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: '2'}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 2.0, retries: '1'}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 2, failedParams: 5}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 3, failedParams: 1}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 2, parallel: true, concurrency: 1, planner: 'COST'}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 'many'}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 2, params: 'x'}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 2, batchMode: 1}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: 2, iterateList: 'true'}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', {batchSize: null}) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.iterate('UNWIND [1, 2, 0] AS i RETURN i', 'CREATE (:N {v: 2 / i})', null) YIELD batches, committedOperations, retries, failedParams RETURN batches, committedOperations, retries, failedParams
CALL apoc.periodic.commit('MATCH (n) WITH n LIMIT 100 DELETE n RETURN count(*)', null) YIELD failedBatches RETURN failedBatches
CALL apoc.periodic.commit('MATCH (n) WITH n LIMIT 100 DELETE n RETURN count(*)') YIELD failedBatches RETURN failedBatches

// Several statements in one string
CALL apoc.cypher.runMany('CREATE (:A {k: $k});\nCREATE (:B);\n', {k: 1}, {statistics: false}) YIELD row, result RETURN row, result
CALL apoc.cypher.runMany('UNWIND [1, 2] AS i RETURN i;\nCREATE (:C {s: ";"}) RETURN 3 AS j', {}) YIELD row, result RETURN row, apoc.map.removeKey(result, 'time') AS v
CALL apoc.cypher.runMany('CREATE (:D); CREATE (:E)', {}, {statistics: false}) YIELD row RETURN count(*) AS v
:try RETURN apoc.cypher.runFirstColumnSingle('UNWIND [] AS i RETURN i', {}) AS v
:try RETURN apoc.cypher.runFirstColumnSingle('RETURN 1 AS z, 2 AS a', {}) AS v
:try RETURN apoc.cypher.runFirstColumnMany('UNWIND [1, null] AS z RETURN z, 2 AS a', {}) AS v
:try RETURN apoc.cypher.runFirstColumnMany('CREATE (n) RETURN n', {}) AS v
CALL db.clearQueryCaches() YIELD value RETURN value IS :: STRING AS v
:try UNWIND [1, 2] AS i WITH collect({id: apoc.create.uuid()}) AS maps RETURN size(apoc.coll.toSet(maps)) AS v
:try UNWIND [1, 2] AS i RETURN count(DISTINCT randomUUID()) AS v
