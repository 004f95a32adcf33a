// These procedures commit by themselves in Neo4j.
CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run MATCH (n {k: 1}) CALL @apoc.nodes.delete([n], 2) YIELD value RETURN value

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run CALL @apoc.periodic.commit('MATCH (n:A) WITH n LIMIT 1 REMOVE n:A SET n.v = $v RETURN count(*)', {v: 'a'}) YIELD updates RETURN updates

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run CALL @apoc.periodic.iterate('MATCH (n) RETURN n', 'SET n.v = 1', {batchSize: 1, parallel: false, retries: 1, batchMode: 'BATCH', failedParams: 1}) YIELD batches, committedOperations RETURN *

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
CREATE CONSTRAINT FOR (n:Kind) REQUIRE n.name IS UNIQUE
:vary-run CALL @apoc.refactor.categorize('c', 'IS', true, 'Kind', 'name', ['k'], 10)

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run MATCH ()-[r]->() CALL @apoc.refactor.extractNode([r], ['M'], 'OUT', 'IN') YIELD output RETURN output

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run MATCH (n {k: 1}) CALL @apoc.refactor.rename.label('A', 'B', [n]) YIELD committedOperations RETURN committedOperations

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run MATCH (n {k: 1}) CALL @apoc.refactor.rename.nodeProperty('c', 'd', [n], {batchSize: 1}) YIELD committedOperations RETURN committedOperations

CREATE (:A {k: 1, c: 'x'})-[:R {w: 1}]->(:A {k: 2, c: 'y'})
:vary-run MATCH ()-[r]->() CALL @apoc.refactor.rename.type('R', 'S', [r], {batchSize: 1}) YIELD committedOperations RETURN committedOperations

CREATE INDEX FOR (n:Old) ON (n.k)
:vary-run CALL @apoc.schema.assert({A: ['k']}, {B: ['u']}, true) YIELD label, keys, action RETURN *

:vary-run CALL @db.index.vector.createNodeIndex('docs', 'Doc', 'e', 2, 'cosine')
