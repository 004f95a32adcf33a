CALL db.labels() YIELD label
CALL kotoba.candidates(label, {}, 1000) YIELD node
WITH labels(node) AS nodeLabels, collect(DISTINCT node) AS nodes
UNWIND nodes AS node
UNWIND keys(node) AS propertyName
WITH nodeLabels, size(nodes) AS sampled, propertyName, count(*) AS count,
  collect(DISTINCT apoc.meta.cypher.type(node[propertyName])) AS propertyTypes
RETURN reduce(text = '', label IN nodeLabels | text + ':`' + label + '`') AS nodeType, nodeLabels, propertyName, propertyTypes,
  count = sampled AS mandatory
