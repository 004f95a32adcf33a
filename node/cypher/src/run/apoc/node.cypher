// [APOC: nodes and relationships]

// FUNCTION apoc.any.properties(object :: ANY, keys = null :: LIST<STRING>) :: MAP
// Returns some or all properties of a node, a relationship or a map, and null for any other value.
CASE WHEN object IS :: NODE NOT NULL | RELATIONSHIP NOT NULL | MAP NOT NULL THEN
  apoc.map.fromPairs([key IN keys(object) WHERE keys IS NULL OR key IN keys | [key, object[key]]])
END

// FUNCTION apoc.any.property(object :: ANY, key :: STRING) :: ANY
// Returns a property by its key, like `object[key]`.
object[key]

// FUNCTION apoc.diff.nodes(leftNode :: NODE, rightNode :: NODE) :: MAP
// Compares the properties of two nodes. The result has the maps `leftOnly`, `rightOnly`, `inCommon` and `different`.
{
  leftOnly: apoc.map.removeKeys(leftNode, keys(rightNode)),
  rightOnly: apoc.map.removeKeys(rightNode, keys(leftNode)),
  inCommon: apoc.map.fromPairs([key IN keys(leftNode) WHERE leftNode[key] = rightNode[key] | [key, leftNode[key]]]),
  different: apoc.map.fromPairs([
    key IN keys(leftNode) WHERE leftNode[key] <> rightNode[key] | [key, {left: leftNode[key], right: rightNode[key]}]
  ])
}

// FUNCTION apoc.label.exists(node :: ANY, label :: STRING) :: BOOLEAN
// Returns true if a node has a label, or a relationship has that type.
CASE node WHEN IS NULL THEN false WHEN IS TYPED NODE THEN label IN labels(node) ELSE type(node) = label END

// FUNCTION apoc.node.degree(node :: NODE, relTypes = '' :: STRING) :: INTEGER
// Returns the number of a node's relationships. `relTypes` is a filter such as `KNOWS>|<LIKES|NEAR`, and is empty for
// all.
COUNT { CALL kotoba.relationships(node, relTypes) YIELD rel RETURN rel }

// FUNCTION apoc.node.degree.in(node :: NODE, relTypes = '' :: STRING) :: INTEGER
// Returns the number of a node's incoming relationships of a type.
apoc.node.degree(node, '<' + replace(coalesce(relTypes, ''), '|', '|<'))

// FUNCTION apoc.node.degree.out(node :: NODE, relTypes = '' :: STRING) :: INTEGER
// Returns the number of a node's outgoing relationships of a type.
apoc.node.degree(node, '>' + replace(coalesce(relTypes, ''), '|', '|>'))

// FUNCTION apoc.node.id(node :: NODE) :: INTEGER
// Is the same as `id`.
id(node)

// FUNCTION apoc.node.labels(node :: NODE) :: LIST<ANY>
// Is the same as `labels`.
labels(node)

// FUNCTION apoc.node.relationship.exists(node :: NODE, relTypes = '' :: STRING) :: BOOLEAN
// Returns true if a node has a relationship that passes a filter.
EXISTS { CALL kotoba.relationships(node, relTypes) YIELD rel RETURN rel }

// FUNCTION apoc.node.relationship.types(node :: NODE, relTypes = '' :: STRING) :: LIST<ANY>
// Returns the types of a node's relationships that pass a filter.
CASE WHEN node IS NOT NULL THEN COLLECT { CALL kotoba.relationships(node, relTypes) YIELD rel RETURN DISTINCT type(rel) } END

// FUNCTION apoc.nodes.connected(startNode :: NODE, endNode :: NODE, types = '' :: STRING) :: BOOLEAN
// Returns true if a relationship that passes a filter connects two nodes.
EXISTS {
  CALL kotoba.relationships(startNode, types) YIELD other WHERE other = endNode
  RETURN other
}

// FUNCTION apoc.rel.id(rel :: RELATIONSHIP) :: INTEGER
// Is the same as `id`.
id(rel)

// FUNCTION apoc.rel.type(rel :: RELATIONSHIP) :: STRING
// Is the same as `type`.
type(rel)

// READ apoc.nodes.get(nodes :: ANY) :: (node :: NODE)
// Returns the nodes that are given as a node, an id, an element id, or a list of these.
UNWIND nodes AS given
CALL (given) {
  WITH given WHERE NOT given IS :: INTEGER | STRING
  RETURN given AS node
  UNION ALL
  WITH given WHERE given IS :: INTEGER NOT NULL | STRING NOT NULL
  MATCH (node) WHERE elementId(node) = toString(given)
  RETURN node
}
RETURN node

// READ apoc.nodes.rels(rels :: ANY) :: (rel :: RELATIONSHIP)
// Returns the relationships that are given as a relationship, an id, an element id, or a list of these.
UNWIND rels AS given
CALL (given) {
  WITH given WHERE NOT given IS :: INTEGER | STRING
  RETURN given AS rel
  UNION ALL
  WITH given WHERE given IS :: INTEGER NOT NULL | STRING NOT NULL
  MATCH ()-[rel]->() WHERE elementId(rel) = toString(given)
  RETURN rel
}
RETURN rel

// WRITE apoc.nodes.delete(nodes :: ANY, batchSize :: INTEGER) :: (value :: INTEGER)
// Deletes nodes with their relationships, and returns their number. It runs in the caller's transaction, so
// `batchSize` has no effect.
CALL apoc.nodes.get(nodes) YIELD node
DETACH DELETE node
RETURN count(node) AS value

// WRITE apoc.nodes.link(nodes :: LIST<NODE>, type :: STRING, config = {} :: MAP)
// Connects each node of a list to the next one. With `avoidDuplicates: true` in `config`, it skips those that are
// connected already.
UNWIND apoc.coll.pairsMin(nodes) AS pair
WITH pair[0] AS source, pair[1] AS target
WHERE NOT (kotoba.option(config, 'avoidDuplicates', false) AND apoc.nodes.connected(source, target, type + '>'))
CREATE (source)-[:$(type)]->(target)

// READ kotoba.relationships(node :: NODE, filter :: STRING) :: (rel :: RELATIONSHIP, other :: NODE)
// Returns the relationships of a node that pass a filter as in `apoc.node.degree`, each with the node at its other
// end.

// READ kotoba.someRelationships(node :: NODE, filter :: STRING, limit :: INTEGER) :: (rel :: RELATIONSHIP, other :: NODE)
// Works like `kotoba.relationships`, but returns at most `limit` rows unless that is negative.
