CALL db.labels() YIELD label
CALL kotoba.candidates(label, {}, 1000) YIELD node
CALL (node) { MATCH (node)-[rel]->() RETURN rel LIMIT 100 }
WITH type(rel) AS type, collect(DISTINCT rel) AS rels
UNWIND rels AS rel
UNWIND keys(rel) AS propertyName
WITH type, size(rels) AS sampled, propertyName, count(*) AS count,
  collect(DISTINCT apoc.meta.cypher.type(rel[propertyName])) AS propertyTypes
RETURN ':`' + type + '`' AS relType, propertyName, propertyTypes, count = sampled AS mandatory
