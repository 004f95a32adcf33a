// A call of a deprecated function or procedure gives a warning, also from a cached plan and in a statement that writes.
:status MATCH (n) RETURN id(n)
:status MATCH (n) RETURN id(n)
:status CYPHER 5 MATCH (n) RETURN ID(n)
:status CREATE (n) RETURN id(n)
:status MATCH (n) RETURN elementId(n)

// The procedures that search vectors are deprecated only in Cypher 25.
CREATE VECTOR INDEX points FOR (n:Point) ON n.v OPTIONS {indexConfig: {`vector.dimensions`: 2, `vector.similarity_function`: 'cosine'}}
CALL db.awaitIndexes()
:status CYPHER 25 CALL db.index.vector.queryNodes('points', 1, [1.0, 0.0])
:status CYPHER 5 CALL db.index.vector.queryNodes('points', 1, [1.0, 0.0])
CYPHER 25 SHOW PROCEDURES YIELD name, isDeprecated, deprecatedBy, option WHERE name STARTS WITH 'db.index.vector.query'
CYPHER 5 SHOW PROCEDURES YIELD name, isDeprecated, deprecatedBy, option WHERE name STARTS WITH 'db.index.vector.query'
SHOW FUNCTIONS YIELD name, isDeprecated, deprecatedBy WHERE name IN ['id', 'elementId'] RETURN DISTINCT name, isDeprecated, deprecatedBy
