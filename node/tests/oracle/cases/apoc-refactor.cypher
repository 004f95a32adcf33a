// Merging nodes: their properties
CREATE (:P {i: 1, same: 1, one: 'a', list: [1, 2], single: [7]}), (:P:Q {i: 2, same: 1, other: 'b', list: [2, 3], single: [7]})
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'discard'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'overwrite'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine', singleElementAsArray: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'COMBINE'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'other'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: {i: 'discard', `.*`: 'combine'}}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: {list: 'combine'}}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: {`l.*`: 'discard'}}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 1}) YIELD node RETURN node
:try CALL apoc.refactor.mergeNodes([]) YIELD node RETURN node
:try MATCH (n:Q) CALL apoc.refactor.mergeNodes([n, n]) YIELD node RETURN node

// Merging nodes: parallel relationships
CREATE (a:P {i: 1})-[:R {x: 1, z: 1}]->(c:C), (b:P {i: 2})-[:R {y: 2, z: 2}]->(c), (c)-[:R {x: 3}]->(b), (b)-[:S]->(c)
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: 'true'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: 'no'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine', mergeRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'discard', mergeRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'overwrite', mergeRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: {z: 'discard'}, mergeRels: true}) YIELD node RETURN node

// Merging nodes: parallel relationships of the first node
CREATE (a:P {i: 1})-[:R {x: 1}]->(c:C), (a)-[:R {y: 2}]->(c), (:P {i: 2})
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true}) YIELD node RETURN node
:try MATCH (n:P {i: 1}) CALL apoc.refactor.mergeNodes([n], {mergeRels: true}) YIELD node RETURN node

// Merging nodes: relationships between them, and loops
CREATE (a:P {i: 1})-[:BETWEEN {x: 1}]->(b:P {i: 2}), (b)-[:BETWEEN {y: 2}]->(a), (a)-[:FIRST]->(a), (b)-[:SECOND]->(b)
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: false, produceSelfRel: false, preserveExistingSelfRels: false}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: false, produceSelfRel: false, preserveExistingSelfRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: false, produceSelfRel: true, preserveExistingSelfRels: false}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: false, produceSelfRel: true, preserveExistingSelfRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true, produceSelfRel: false, preserveExistingSelfRels: false}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true, produceSelfRel: false, preserveExistingSelfRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true, produceSelfRel: true, preserveExistingSelfRels: false}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true, produceSelfRel: true, preserveExistingSelfRels: true}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {mergeRels: true}) YIELD node RETURN node

// Merging three nodes
CREATE (a:P {i: 1})-[:R {w: 1}]->(b:P {i: 2})-[:R {w: 2}]->(c:P {i: 3})-[:T {w: 3}]->(d:D), (a)-[:T {w: 3}]->(d)
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine'}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine', produceSelfRel: false}) YIELD node RETURN node
:try MATCH (n:P) WITH n ORDER BY n.i WITH collect(n) AS nodes CALL apoc.refactor.mergeNodes(nodes, {properties: 'combine', mergeRels: true, produceSelfRel: false}) YIELD node RETURN node

// Merging relationships
CREATE (a:A)-[:R {i: 1, same: 1, one: 'a'}]->(b:B), (a)-[:R {i: 2, same: 1, other: 'b'}]->(b)
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels) YIELD rel RETURN rel
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {}) YIELD rel RETURN rel
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {properties: 'combine'}) YIELD rel RETURN rel
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {properties: 'discard'}) YIELD rel RETURN rel
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {properties: 'overwrite'}) YIELD rel RETURN rel
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {properties: 'combine', singleElementAsArray: true}) YIELD rel RETURN rel
:try MATCH ()-[r]->() WITH r ORDER BY r.i WITH collect(r) AS rels CALL apoc.refactor.mergeRelationships(rels, {properties: {one: 'discard'}}) YIELD rel RETURN rel

// Merging without a key
CREATE (a:P {name: 'a'})-[:R {k: 1}]->(:P {name: 'b'})
:try CALL apoc.merge.node(['P'], {}, {}, {name: 'new'})
:try CALL apoc.merge.node(['P'], {name: null})
:try CALL apoc.merge.node([], {name: 'a'}, {}, {seen: true})
:try MATCH (a)-->(b) CALL apoc.merge.relationship(a, 'R', {k: null}, {}, b) YIELD rel RETURN rel
:try MATCH (a)-->(b) CALL apoc.merge.relationship(a, 'R', {k: 0.0 / 0.0}, {}, b) YIELD rel RETURN rel
:try MATCH (a)-->(b) CALL apoc.merge.relationship(a, 'R', {}, {}, b, {seen: true}) YIELD rel RETURN rel

// Copying a node with a loop
CREATE (a:A)-[:LOOP]->(a), (a)-[:R]->(:B)
:try MATCH (a:A) CALL apoc.refactor.cloneNodes([a], true) YIELD output RETURN output

// These procedures commit by themselves.
CREATE (:A {k: 1})-[:R]->(:A {k: 2}), (:D)-[:S]->(:D), (:E)
CALL apoc.refactor.rename.label('A', 'B', []) YIELD total RETURN total
CALL apoc.refactor.rename.nodeProperty('k', 'j', [], {batchSize: '1', retries: 1, parallel: false, concurrency: 1}) YIELD total, batches RETURN total, batches
CALL apoc.refactor.rename.type('R', 'T', [], {batchSize: 1.0}) YIELD total, batches RETURN total, batches
MATCH (n:D) WITH collect(n) AS nodes CALL apoc.nodes.delete(nodes, {v: 1.0}.v) YIELD value RETURN value
MATCH (n:E) CALL apoc.nodes.delete(id(n), 10) YIELD value RETURN value
CALL apoc.nodes.delete([], 10)
MATCH ()-[r:T]->() WITH r LIMIT 1 CALL apoc.refactor.extractNode([r], null, 'OUT', 'IN') YIELD output RETURN output
CALL apoc.refactor.extractNode([], ['N'], 'OUT', 'IN') YIELD output RETURN output
CREATE CONSTRAINT FOR (n:Kind) REQUIRE n.name IS UNIQUE
CALL apoc.refactor.categorize('j', 'IS', true, 'Kind', 'name', [], {v: 1.0}.v)
