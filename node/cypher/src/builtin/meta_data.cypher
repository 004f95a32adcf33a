CALL db.labels() YIELD label
CALL kotoba.candidates(label, {}, coalesce(config.sample, 1000)) YIELD node
CALL (label, node) {
  UNWIND keys(node) AS property
  RETURN label AS owner, property, apoc.meta.cypher.type(node[property]) AS type, [] AS far, 'node' AS elementType
  UNION ALL
  MATCH (node)-[rel]->(target)
  WITH rel, target LIMIT 1000
  CALL (label, rel, target) {
    RETURN label AS owner, type(rel) AS property, 'RELATIONSHIP' AS type, labels(target) AS far, 'node' AS elementType
    UNION ALL
    UNWIND keys(rel) AS property
    RETURN type(rel) AS owner, property, apoc.meta.cypher.type(rel[property]) AS type, [] AS far, 'relationship' AS elementType
  }
  RETURN owner, property, type, far, elementType
}
WITH owner, property, elementType, type = 'RELATIONSHIP' AS leads, count(*) AS count, min(type) AS first, collect(DISTINCT far) AS lists
RETURN owner AS label, property, count, split(first, ' ')[0] AS type,
  COLLECT { UNWIND lists AS list UNWIND list AS name RETURN DISTINCT name ORDER BY name } AS other, elementType
ORDER BY elementType, label, property
