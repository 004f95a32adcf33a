CALL () {
  CALL db.labels() YIELD label
  CALL kotoba.candidates(label, {}) YIELD node
  WITH label, count(*) AS count
  RETURN collect({name: label, count: count}) AS nodes
}
CALL () {
  CALL kotoba.relationshipCounts() YIELD type, count
  RETURN collect({type: type, count: count}) AS relationships
}
RETURN nodes, relationships
