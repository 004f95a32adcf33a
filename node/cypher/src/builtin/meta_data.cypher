CALL () {
  CALL db.indexes() YIELD entityType, labelsOrTypes, properties
  RETURN collect({on: [toLower(entityType), labelsOrTypes[0]], properties: properties}) AS indexes
}
CALL () {
  CALL db.constraints() YIELD type, entityType, labelsOrTypes, properties
  RETURN collect({on: [toLower(entityType), labelsOrTypes[0]], properties: properties, type: type}) AS constraints
}
CALL (config) {
  CALL db.labels() YIELD label
  CALL kotoba.candidates(label, {}, coalesce(config.sample, 1000)) YIELD node
  CALL (label, node) {
    UNWIND keys(node) AS property
    RETURN label AS owner, property, apoc.meta.cypher.type(node[property]) AS type, [] AS far, 'node' AS elementType,
      0 AS outgoing, 0 AS incoming
    UNION ALL
    MATCH (node)-[rel]->(target)
    WITH rel, target LIMIT 1000
    WITH type(rel) AS relType, count(*) AS outgoing, collect(DISTINCT labels(target)) AS far
    RETURN label AS owner, relType AS property, 'RELATIONSHIP' AS type, far, 'node' AS elementType, outgoing,
      COUNT { MATCH (node)<-[back]-() WITH back LIMIT 1000 WHERE type(back) = relType RETURN back } AS incoming
    UNION ALL
    MATCH (node)-[rel]->()
    WITH rel LIMIT 1000
    UNWIND keys(rel) AS property
    RETURN type(rel) AS owner, property, apoc.meta.cypher.type(rel[property]) AS type, [] AS far, 'relationship' AS elementType,
      0 AS outgoing, 0 AS incoming
  }
  WITH owner, property, elementType, type = 'RELATIONSHIP' AS leads, count(*) AS found, min(type) AS first,
    collect(DISTINCT far) AS lists, sum(outgoing) AS allOutgoing, max(outgoing) AS mostOutgoing, sum(incoming) AS allIncoming
  RETURN owner, property, elementType, leads, found, split(first, ' ')[0] AS type, lists, allOutgoing, mostOutgoing, allIncoming
}
WITH *, [rule IN constraints WHERE NOT leads AND rule.on = [elementType, owner] AND property IN rule.properties | rule.type] AS rules
RETURN owner AS label, property, CASE WHEN leads THEN allOutgoing ELSE found END AS count,
  any(rule IN rules WHERE rule ENDS WITH 'UNIQUENESS' OR rule ENDS WITH 'KEY') AS unique,
  NOT leads AND any(index IN indexes WHERE index.on = [elementType, owner] AND property IN index.properties) AS index,
  any(rule IN rules WHERE rule ENDS WITH 'EXISTENCE' OR rule ENDS WITH 'KEY') AS existence,
  type, type = 'LIST' OR mostOutgoing > 1 AS array, null AS sample, allOutgoing / found AS left, allIncoming / found AS right,
  COLLECT { UNWIND lists AS ofNode UNWIND ofNode AS list UNWIND list AS name RETURN DISTINCT name ORDER BY name } AS other,
  [] AS otherLabels, elementType
ORDER BY elementType, label, property
