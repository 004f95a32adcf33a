// [APOC: creating and changing]

// FUNCTION apoc.create.uuid() :: STRING
// Is another name for `randomUUID`.
randomUUID()

// FUNCTION apoc.create.vNode(labels :: LIST<STRING>, props = {} :: MAP) :: NODE
// Returns a virtual node. It has a negative id, is not stored, and cannot be changed.
head(COLLECT { CALL apoc.create.vNode(labels, props) YIELD node RETURN node })

// FUNCTION apoc.create.vRelationship(from :: NODE, relType :: STRING, props :: MAP, to :: NODE) :: RELATIONSHIP
// Returns a virtual relationship between two nodes, which can be stored or virtual.
head(COLLECT { CALL apoc.create.vRelationship(from, relType, props, to) YIELD rel RETURN rel })

// DEFAULT apoc.create.vNode(labels :: LIST<STRING>, props :: MAP) :: (node :: NODE)
// Returns a virtual node. It has a negative id, is not stored, and cannot be changed.

// DEFAULT apoc.create.vRelationship(from :: NODE, relType :: STRING, props :: MAP,
//   to :: NODE) :: (rel :: RELATIONSHIP)
// Returns a virtual relationship between two nodes, which can be stored or virtual.

// FUNCTION kotoba.names(names :: LIST<STRING>) :: LIST<STRING>
// Returns a list of labels or keys without its nulls. For null, it returns an empty list.
[name IN coalesce(names, []) WHERE name IS NOT NULL]

// WRITE apoc.create.node(labels :: LIST<STRING>, props :: MAP) :: (node :: NODE)
// Creates a node with the given labels and properties.
CREATE (node:$(kotoba.names(labels))) SET node += coalesce(props, {}) RETURN node

// WRITE apoc.create.nodes(labels :: LIST<STRING>, props :: LIST<MAP>) :: (node :: NODE)
// Creates a node with the given labels for each map of properties.
UNWIND props AS properties CREATE (node:$(kotoba.names(labels))) SET node += coalesce(properties, {}) RETURN node

// WRITE apoc.create.relationship(from :: NODE, relType :: STRING, props :: MAP,
//   to :: NODE) :: (rel :: RELATIONSHIP)
// Creates a relationship with the given type and properties.

// WRITE apoc.create.addLabels(nodes :: ANY, labels :: LIST<STRING>) :: (node :: NODE)
// Adds labels to nodes, which are given as in `apoc.nodes.get`.
CALL apoc.nodes.get(nodes) YIELD node
SET node:$(kotoba.names(labels))
RETURN node

// WRITE apoc.create.removeLabels(nodes :: ANY, labels :: LIST<STRING>) :: (node :: NODE)
// Removes labels from nodes.
CALL apoc.nodes.get(nodes) YIELD node
REMOVE node:$(kotoba.names(labels))
RETURN node

// WRITE apoc.create.setLabels(nodes :: ANY, labels :: LIST<STRING>) :: (node :: NODE)
// Replaces the labels of nodes.
CALL apoc.nodes.get(nodes) YIELD node
REMOVE node:$(apoc.coll.removeAll(labels(node), labels))
SET node:$(apoc.coll.removeAll(labels, [null]))
RETURN node

// WRITE apoc.create.setProperty(nodes :: ANY, key :: STRING, value :: ANY) :: (node :: NODE)
// Sets a property of nodes.
CALL apoc.nodes.get(nodes) YIELD node
SET node[key] = value
RETURN node

// WRITE apoc.create.setProperties(nodes :: ANY, keys :: LIST<STRING>, values :: LIST<ANY>) :: (node :: NODE)
// Sets several properties of nodes.
CALL apoc.nodes.get(nodes) YIELD node
SET node += apoc.map.fromLists(keys, values)
RETURN node

// WRITE apoc.create.removeProperties(nodes :: ANY, keys :: LIST<STRING>) :: (node :: NODE)
// Removes properties from nodes.
CALL apoc.nodes.get(nodes) YIELD node
SET node += apoc.map.fromPairs([key IN kotoba.names(keys) | [key, null]])
RETURN node

// WRITE apoc.create.setRelProperty(rels :: ANY, key :: STRING, value :: ANY) :: (rel :: RELATIONSHIP)
// Sets a property of relationships.
CALL apoc.nodes.rels(rels) YIELD rel
SET rel[key] = value
RETURN rel

// WRITE apoc.create.setRelProperties(rels :: ANY, keys :: LIST<STRING>,
//   values :: LIST<ANY>) :: (rel :: RELATIONSHIP)
// Sets several properties of relationships.
CALL apoc.nodes.rels(rels) YIELD rel
SET rel += apoc.map.fromLists(keys, values)
RETURN rel

// WRITE apoc.create.removeRelProperties(rels :: ANY, keys :: LIST<STRING>) :: (rel :: RELATIONSHIP)
// Removes properties from relationships.
CALL apoc.nodes.rels(rels) YIELD rel
SET rel += apoc.map.fromPairs([key IN kotoba.names(keys) | [key, null]])
RETURN rel

// WRITE apoc.merge.node(labels :: LIST<STRING>, identProps :: MAP, onCreateProps = {} :: MAP,
//   onMatchProps = {} :: MAP) :: (node :: NODE)
// Finds the nodes that have the labels and `identProps`, and sets `onMatchProps` on them. If there are none, it
// creates a node and also sets `onCreateProps`.
CALL apoc.util.validate(
  coalesce(keys(identProps), []) = [] OR any(key IN keys(identProps) WHERE identProps[key] <> identProps[key]),
  'a node can be merged only by at least one property, and none of them can be NaN'
)
CALL (labels, identProps) {
  CALL kotoba.candidates(labels[0], identProps) YIELD node
  WHERE all(label IN coalesce(labels, []) WHERE label IN labels(node)) AND all(key IN keys(identProps) WHERE node[key] = identProps[key])
  RETURN collect(node) AS found
}
CALL (*) {
  UNWIND found AS node
  SET node += coalesce(onMatchProps, {})
  RETURN node
  UNION ALL
  WITH found WHERE found = []
  CREATE (node) SET node:$(coalesce(labels, [])), node += identProps, node += coalesce(onCreateProps, {})
  RETURN node
}
RETURN node

// WRITE apoc.merge.relationship(startNode :: NODE, relType :: STRING, identProps :: MAP, onCreateProps :: MAP,
//   endNode :: NODE, onMatchProps = {} :: MAP) :: (rel :: RELATIONSHIP)
// Finds the relationships between two nodes that have the type and `identProps`, and sets `onMatchProps` on them. If
// there are none, it creates a relationship and also sets `onCreateProps`.
CALL apoc.util.validate(
  any(key IN coalesce(keys(identProps), []) WHERE NOT coalesce(identProps[key] = identProps[key], false)),
  'a relationship cannot be merged by a property that is null or NaN'
)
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

// WRITE apoc.merge.node.eager(labels :: LIST<STRING>, identProps :: MAP, onCreateProps = {} :: MAP,
//   onMatchProps = {} :: MAP) :: (node :: NODE)
// Is another name for `apoc.merge.node`.
CALL apoc.merge.node(labels, identProps, onCreateProps, onMatchProps) YIELD node RETURN node

// WRITE apoc.merge.relationship.eager(startNode :: NODE, relType :: STRING, identProps :: MAP, onCreateProps :: MAP,
//   endNode :: NODE, onMatchProps = {} :: MAP) :: (rel :: RELATIONSHIP)
// Is another name for `apoc.merge.relationship`.
CALL apoc.merge.relationship(startNode, relType, identProps, onCreateProps, endNode, onMatchProps) YIELD rel RETURN rel

// FUNCTION kotoba.mergeCounters(counters :: MAP) :: MAP
// Completes the counters of a merge with zeros.
apoc.map.merge({
  nodesCreated: 0, nodesDeleted: 0, relationshipsCreated: 0, relationshipsDeleted: 0, propertiesSet: 0, labelsAdded: 0,
  labelsRemoved: 0, indexesAdded: 0, indexesRemoved: 0, constraintsAdded: 0, constraintsRemoved: 0
}, counters)

// WRITE apoc.merge.nodeWithStats(labels :: LIST<STRING>, identProps :: MAP, onCreateProps = {} :: MAP,
//   onMatchProps = {} :: MAP) :: (stats :: MAP, node :: NODE)
// Works like `apoc.merge.node`, and also returns the counters of its changes.
CALL (labels, identProps) {
  CALL kotoba.candidates(labels[0], coalesce(identProps, {})) YIELD node
  WHERE all(label IN coalesce(labels, []) WHERE label IN labels(node)) AND all(key IN keys(identProps) WHERE node[key] = identProps[key])
  RETURN count(node) AS found
}
CALL apoc.merge.node(labels, identProps, onCreateProps, onMatchProps) YIELD node
RETURN kotoba.mergeCounters(CASE found
  WHEN 0 THEN {
    nodesCreated: 1, labelsAdded: size(labels(node)), propertiesSet: size(keys(identProps) + coalesce(keys(onCreateProps), []))
  }
  ELSE {propertiesSet: found * size(coalesce(keys(onMatchProps), []))}
END) AS stats, node

// WRITE apoc.merge.relationshipWithStats(startNode :: NODE, relType :: STRING, identProps :: MAP, onCreateProps :: MAP,
//   endNode :: NODE, onMatchProps = {} :: MAP) :: (stats :: MAP, rel :: RELATIONSHIP)
// Works like `apoc.merge.relationship`, and also returns the counters of its changes.
CALL (startNode, relType, identProps, endNode) {
  MATCH (startNode)-[rel]->(endNode)
  WHERE type(rel) = relType AND all(key IN coalesce(keys(identProps), []) WHERE rel[key] = identProps[key])
  RETURN count(rel) AS found
}
CALL apoc.merge.relationship(startNode, relType, identProps, onCreateProps, endNode, onMatchProps) YIELD rel
RETURN kotoba.mergeCounters(CASE found
  WHEN 0 THEN {relationshipsCreated: 1, propertiesSet: size(coalesce(keys(identProps), []) + coalesce(keys(onCreateProps), []))}
  ELSE {propertiesSet: found * size(coalesce(keys(onMatchProps), []))}
END) AS stats, rel

// WRITE apoc.merge.nodeWithStats.eager(labels :: LIST<STRING>, identProps :: MAP, onCreateProps = {} :: MAP,
//   onMatchProps = {} :: MAP) :: (stats :: MAP, node :: NODE)
// Is another name for `apoc.merge.nodeWithStats`.
CALL apoc.merge.nodeWithStats(labels, identProps, onCreateProps, onMatchProps) YIELD stats, node RETURN stats, node

// WRITE apoc.merge.relationshipWithStats.eager(startNode :: NODE, relType :: STRING, identProps :: MAP,
//   onCreateProps :: MAP, endNode :: NODE, onMatchProps = {} :: MAP) :: (stats :: MAP, rel :: RELATIONSHIP)
// Is another name for `apoc.merge.relationshipWithStats`.
CALL apoc.merge.relationshipWithStats(startNode, relType, identProps, onCreateProps, endNode, onMatchProps) YIELD stats, rel
RETURN stats, rel
