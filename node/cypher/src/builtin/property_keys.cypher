// The null stands for a sample of all nodes, which finds nodes without a label.
UNWIND COLLECT { CALL db.labels() YIELD label RETURN label } + [null] AS label
CALL kotoba.candidates(label, {}, 1000) YIELD node
CALL (node) {
  RETURN node AS entity
  UNION ALL
  MATCH (node)-[rel]->()
  RETURN rel AS entity LIMIT 1000
}
UNWIND keys(entity) AS propertyKey
RETURN DISTINCT propertyKey ORDER BY propertyKey
