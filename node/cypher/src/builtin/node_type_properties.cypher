// The null stands for a sample of all nodes, which finds nodes without a label.
UNWIND COLLECT { CALL db.labels() YIELD label RETURN label } + [null] AS label
CALL kotoba.candidates(label, {}, 1000) YIELD node
WITH labels(node) AS nodeLabels, collect(DISTINCT node) AS nodes
CALL (nodes) {
  UNWIND nodes AS node
  UNWIND keys(node) AS key
  WITH key, count(*) AS count, collect(DISTINCT kotoba.propertyType(node[key])) AS types
  RETURN collect({key: key, count: count, types: COLLECT { UNWIND types AS type RETURN type ORDER BY type }}) AS properties
}
UNWIND CASE properties WHEN [] THEN [{count: 0}] ELSE properties END AS property
RETURN reduce(text = '', label IN nodeLabels | text + ':`' + label + '`') AS nodeType, nodeLabels, property.key AS propertyName,
  property.types AS propertyTypes, property.count = size(nodes) AS mandatory
