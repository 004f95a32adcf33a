CALL () {
  CALL kotoba.labelCounts() YIELD label, count
  CALL apoc.create.vNode([label], {name: label, count: count}) YIELD node
  RETURN collect(node) AS nodes
}
CALL (nodes, config) {
  CALL () {
    CALL kotoba.relationshipCounts() YIELD type, count
    RETURN collect({type: type, count: count}) AS types
  }
  CALL (nodes, config) {
    UNWIND nodes AS source
    CALL kotoba.candidates(source.name, {}, coalesce(config.sample, 1000)) YIELD node
    CALL (node) {
      MATCH (node)-[rel]->(far)
      RETURN type(rel) AS type, labels(far) AS farLabels LIMIT 1000
    }
    UNWIND farLabels AS farLabel
    RETURN DISTINCT source, type, farLabel
  }
  WITH nodes, types, source, type, farLabel ORDER BY type, source.name, farLabel
  UNWIND [node IN nodes WHERE node.name = farLabel] AS target
  CALL apoc.create.vRelationship(source, type, head([one IN types WHERE one.type = type]), target) YIELD rel
  RETURN collect(rel) AS relationships
}
RETURN nodes, relationships
