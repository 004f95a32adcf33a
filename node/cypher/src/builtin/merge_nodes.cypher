WITH nodes[0] AS node, coalesce(config.properties, 'overwrite') AS way, coalesce(config.mergeRels, false) AS merges
CALL apoc.util.validate(NOT way IN ['discard', 'overwrite', 'override'], "mergeNodes takes properties: 'discard' or 'overwrite'")
CALL (nodes, node, way, merges) {
  UNWIND nodes AS other
  WITH DISTINCT other WHERE other <> node
  CALL (node, other, way, merges) {
    WITH CASE way WHEN 'discard' THEN properties(node) ELSE {} END AS kept
    SET node:$(labels(other)), node += properties(other), node += kept
    MATCH (other)-[old]-()
    WITH old, [one IN [startNode(old), endNode(old)] | CASE one WHEN other THEN node ELSE one END] AS ends
    CALL (*) {
      WITH old WHERE merges
      CALL apoc.merge.relationship(ends[0], type(old), {}, properties(old), ends[1]) YIELD rel
      FINISH
    }
    CALL (*) {
      WITH old WHERE NOT merges
      CALL apoc.create.relationship(ends[0], type(old), properties(old), ends[1]) YIELD rel
      FINISH
    }
    DELETE old
  }
  DELETE other
}
RETURN node
