CALL (labels, identProps) {
  CALL kotoba.candidates(labels[0], identProps) YIELD node
  WHERE all(label IN labels WHERE label IN labels(node)) AND all(key IN keys(identProps) WHERE node[key] = identProps[key])
  RETURN collect(node) AS found
}
CALL (*) {
  UNWIND found AS node
  SET node += coalesce(onMatchProps, {})
  RETURN node
  UNION ALL
  WITH found WHERE found = []
  CREATE (node) SET node:$(labels), node += identProps, node += coalesce(onCreateProps, {})
  RETURN node
}
RETURN node
