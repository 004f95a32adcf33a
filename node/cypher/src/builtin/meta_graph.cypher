CALL () {
  CALL kotoba.labelCounts() YIELD label, count
  RETURN collect({name: label, count: count}) AS nodes
}
CALL () {
  CALL kotoba.relationshipCounts() YIELD type, count
  RETURN collect({type: type, count: count}) AS relationships
}
RETURN nodes, relationships
