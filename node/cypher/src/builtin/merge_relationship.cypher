CALL (startNode, relType, identProps, endNode) {
  MATCH (startNode)-[rel]->(endNode)
  WHERE type(rel) = relType AND all(key IN coalesce(keys(identProps), []) WHERE rel[key] = identProps[key])
  RETURN collect(rel) AS found
}
CALL (*) {
  UNWIND found AS rel
  SET rel += coalesce(onMatchProps, {})
  RETURN rel
  UNION ALL
  WITH found WHERE found = []
  CALL apoc.create.relationship(startNode, relType, identProps, endNode) YIELD rel
  SET rel += coalesce(onCreateProps, {})
  RETURN rel
}
RETURN rel
