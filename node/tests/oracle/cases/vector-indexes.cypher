// Cosine
UNWIND [[1, [1.0, 0.1]], [2, [0.5, 0.5]], [3, [-1.0, 0.2]], [4, [3, 4]], [5, [0.0, 0.0]], [6, [1.0, 2.0, 3.0]], [7, 'text'], [8, ['a', 'b']], [9, [1.0, 0.0 / 0.0]], [10, null]] AS row CREATE (:Doc {id: row[0], e: row[1]})
CREATE VECTOR INDEX docs FOR (n:Doc) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: 2, `vector.quantization.enabled`: false}}
CALL db.awaitIndexes()
CALL db.index.vector.queryNodes('docs', 2, [1, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 100, [0.3, 0.9]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1000000, [1, 1]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 3, [1, 0]) YIELD node RETURN collect(node.id) AS ids
CALL db.index.vector.queryNodes('docs', 0, [1, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', -1, [1, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', null, [1, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, null) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, []) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, [1]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, [1, 2, 3]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, [0, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, [1, null]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, [1, 0.0 / 0.0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, [1e39, 1]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 1, ['a', 'b']) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('missing', 1, [1, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryRelationships('docs', 1, [1, 0])
CALL db.index.fulltext.queryNodes('docs', 'a')
MATCH (n {id: 1}) SET n.e = [-5, -5]
MATCH (n {id: 2}) DELETE n
CALL db.index.vector.queryNodes('docs', 2, [1, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id

// Euclidean distance
UNWIND [[1, [1.0, 0.1]], [2, [0.5, 0.5]], [3, [-1.0, 0.2]], [4, [3, 4]], [5, [0.0, 0.0]], [6, [1.0, 2.0, 3.0]], [7, 'text'], [8, ['a', 'b']], [9, [1.0, 0.0 / 0.0]], [10, null]] AS row CREATE (:Doc {id: row[0], e: row[1]})
CREATE VECTOR INDEX docs FOR (n:Doc) ON (n.e) OPTIONS {indexConfig: {`vector.dimensions`: 2, `vector.similarity_function`: 'EUCLIDEAN', `vector.quantization.enabled`: false}}
CALL db.awaitIndexes()
CALL db.index.vector.queryNodes('docs', 3, [0, 0]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id
CALL db.index.vector.queryNodes('docs', 100, [3, 3]) YIELD node, score RETURN node.id AS id, round(score, 5) AS score ORDER BY id

// Relationships
CREATE VECTOR INDEX links FOR ()-[r:R]-() ON r.e OPTIONS {indexConfig: {`vector.dimensions`: 2, `vector.quantization.enabled`: false}}
CALL db.awaitIndexes()
CREATE (a)-[:R {id: 1, e: [1, 0]}]->(b), (b)-[:R {id: 2, e: [1, 1]}]->(a), (a)-[:S {id: 3, e: [1, 0]}]->(b)
CALL db.index.vector.queryRelationships('links', 5, [1, 0]) YIELD relationship, score RETURN relationship.id AS id, round(score, 5) AS score ORDER BY id

// Definitions
:params {"name": "third", "dimensions": 1536.0, "function": "cosine"}
CREATE VECTOR INDEX first FOR (n:A) ON n.e
CREATE VECTOR INDEX second FOR ()-[r:R]-() ON r.e OPTIONS {indexConfig: {`vector.dimensions`: 3, `vector.similarity_function`: 'euclidean', `vector.hnsw.m`: 32, `vector.hnsw.ef_construction`: 200, `vector.quantization.enabled`: false}}
CREATE VECTOR INDEX $name IF NOT EXISTS FOR (n:C) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: toInteger($dimensions), `vector.similarity_function`: $function}}
CREATE VECTOR INDEX first FOR (n:A) ON n.e
CREATE VECTOR INDEX other FOR (n:C) ON n.e
CREATE VECTOR INDEX other IF NOT EXISTS FOR (n:A) ON n.e
CREATE INDEX plain FOR (n:A) ON (n.e)
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: 0}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: 4097}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: '3'}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: null}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.similarity_function`: 'dot'}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.other`: 1}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.hnsw.m`: true}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}
CREATE VECTOR INDEX bad FOR (n:D) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: $missing}}
CALL db.awaitIndexes()
SHOW VECTOR INDEXES YIELD name, state, type, entityType, labelsOrTypes, properties, indexProvider, options, createStatement RETURN * ORDER BY name

// The older way to create an index
CALL db.index.vector.createNodeIndex('docs', 'Doc', 'e', 2, 'cosine')
CALL db.awaitIndexes()
SHOW VECTOR INDEXES YIELD name, labelsOrTypes, properties, options RETURN name, labelsOrTypes, properties, options.indexConfig.`vector.dimensions` AS dimensions
