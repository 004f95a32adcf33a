// The null stands for a sample of all nodes, which finds nodes without a label.
UNWIND COLLECT { CALL db.labels() YIELD label RETURN label } + [null] AS label
CALL kotoba.candidates(label, {}, 1000) YIELD node
CALL (node) { MATCH (node)-[rel]->() RETURN rel LIMIT 100 }
WITH type(rel) AS relType, collect(DISTINCT rel) AS rels
CALL (rels) {
  UNWIND rels AS rel
  UNWIND keys(rel) AS key
  WITH key, count(*) AS count, collect(DISTINCT kotoba.propertyType(rel[key])) AS types
  RETURN collect({key: key, count: count, types: COLLECT { UNWIND types AS type RETURN type ORDER BY type }}) AS properties
}
UNWIND CASE properties WHEN [] THEN [{count: 0}] ELSE properties END AS property
RETURN ':`' + relType + '`' AS relType, property.key AS propertyName, property.types AS propertyTypes,
  property.count = size(rels) AS mandatory
