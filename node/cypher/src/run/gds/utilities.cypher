// [Graph algorithms: utilities]

// FUNCTION gds.version() :: STRING
// Returns the version of the Graph Data Science library that KotobaDB follows.
'2.13.9'

// DBMS gds.version() :: (gdsVersion :: STRING)
// Returns the version of the Graph Data Science library that KotobaDB follows.
RETURN gds.version() AS gdsVersion

// FUNCTION gds.isLicensed() :: BOOLEAN
// Returns false. KotobaDB needs no licence key.
false

// DBMS gds.license.state() :: (isLicensed :: BOOLEAN, details :: STRING)
// Tells that there is no licence key.
RETURN false AS isLicensed, 'KotobaDB needs no licence key.' AS details

// DBMS gds.debug.sysInfo() :: (key :: STRING, value :: ANY)
// Returns the version and the edition, for which the Python client asks.
UNWIND [['gdsVersion', gds.version()], ['gdsEdition', 'OpenGDS']] AS entry
RETURN entry[0] AS key, entry[1] AS value

// DBMS gds.debug.arrow() :: (running :: BOOLEAN, enabled :: BOOLEAN, listenAddress :: STRING,
//   versions :: LIST<STRING>)
// Tells the Python client that there is no Arrow server, so that it uses Bolt.
RETURN false AS running, false AS enabled, '' AS listenAddress, [] AS versions

// DBMS gds.list(part = '' :: STRING) :: (name :: STRING, description :: STRING, signature :: STRING, type :: STRING)
// Lists the procedures and functions under `gds` whose names contain a text.
CALL () {
  CALL dbms.procedures() YIELD name, description, signature RETURN name, description, signature, 'procedure' AS type
  UNION ALL
  CALL dbms.functions() YIELD name, description, signature RETURN name, description, signature, 'function' AS type
}
WITH * WHERE name STARTS WITH 'gds.' AND name CONTAINS part
RETURN name, description, signature, type

// FUNCTION gds.util.asNode(nodeId :: INTEGER | FLOAT) :: NODE
// Returns the node that has an id, or null if there is none.
COLLECT { MATCH (node) WHERE id(node) = toInteger(nodeId) RETURN node }[0]

// FUNCTION gds.util.asNodes(nodeIds :: LIST<INTEGER | FLOAT>) :: LIST<ANY>
// Returns the nodes that have some ids, and skips those that do not exist.
COLLECT { UNWIND nodeIds AS nodeId MATCH (node) WHERE id(node) = toInteger(nodeId) RETURN node }

// FUNCTION gds.util.NaN() :: FLOAT
// Returns NaN.
0.0 / 0.0

// FUNCTION gds.util.infinity() :: FLOAT
// Returns positive infinity.
1.0 / 0.0

// FUNCTION gds.util.isFinite(value :: INTEGER | FLOAT) :: BOOLEAN
// Tells whether a value is a number that is neither infinite nor NaN.
coalesce(abs(toFloat(value)) < 1.0 / 0.0, false)

// FUNCTION gds.util.isInfinite(value :: INTEGER | FLOAT) :: BOOLEAN
// Tells whether a value is infinite, NaN or null.
NOT gds.util.isFinite(value)

// FUNCTION gds.similarity.cosine(vector1 :: LIST<INTEGER | FLOAT>, vector2 :: LIST<INTEGER | FLOAT>) :: FLOAT
// Returns the cosine of the angle between two vectors. A null element counts as 0.

// FUNCTION gds.similarity.euclidean(vector1 :: LIST<INTEGER | FLOAT>, vector2 :: LIST<INTEGER | FLOAT>) :: FLOAT
// Returns 1 / (1 + d), where d is the Euclidean distance between two vectors.

// FUNCTION gds.similarity.euclideanDistance(vector1 :: LIST<INTEGER | FLOAT>,
//   vector2 :: LIST<INTEGER | FLOAT>) :: FLOAT
// Returns the Euclidean distance between two vectors.

// FUNCTION gds.similarity.pearson(vector1 :: LIST<INTEGER | FLOAT>, vector2 :: LIST<INTEGER | FLOAT>) :: FLOAT
// Returns Pearson's correlation of two vectors.

// FUNCTION gds.similarity.jaccard(vector1 :: LIST<INTEGER | FLOAT>, vector2 :: LIST<INTEGER | FLOAT>) :: FLOAT
// Returns the number of elements that two lists share, divided by the number of elements in either.

// FUNCTION gds.similarity.overlap(vector1 :: LIST<INTEGER | FLOAT>, vector2 :: LIST<INTEGER | FLOAT>) :: FLOAT
// Returns the number of elements that two lists share, divided by the size of the shorter list.

// FUNCTION kotoba.neighbours(node :: NODE, config :: MAP) :: LIST<NODE>
// Returns the other end of each relationship of a node. The map may name a type as `relationshipQuery`, and a
// `direction`, which is `'OUTGOING'`, `'INCOMING'` or `'BOTH'`.
COLLECT {
  MATCH (node)-[rel]-(other)
  WHERE coalesce(type(rel) = config.relationshipQuery, true) AND CASE toUpper(config.direction)
    WHEN 'OUTGOING', 'OUT', 'O' THEN startNode(rel) = node
    WHEN 'INCOMING', 'IN', 'I' THEN endNode(rel) = node
    ELSE true
  END
  RETURN other
}

// FUNCTION kotoba.commonNeighbours(node1 :: NODE, node2 :: NODE, config :: MAP) :: LIST<NODE>
// Returns each node once that `kotoba.neighbours` gives for both of two different nodes.
COLLECT {
  WITH node1, node2, config, kotoba.neighbours(node2, config) AS others WHERE node1 <> node2
  UNWIND kotoba.neighbours(node1, config) AS other
  WITH other WHERE other <> node1 AND other IN others
  RETURN DISTINCT other
}

// FUNCTION gds.alpha.linkprediction.commonNeighbors(node1 :: NODE, node2 :: NODE, config = {} :: MAP) :: FLOAT
// Returns the number of neighbours that two nodes share. The map is that of `kotoba.neighbours`.
toFloat(size(kotoba.commonNeighbours(node1, node2, config)))

// FUNCTION gds.alpha.linkprediction.adamicAdar(node1 :: NODE, node2 :: NODE, config = {} :: MAP) :: FLOAT
// Returns the sum of 1 / log(degree) over the neighbours that two nodes share.
reduce(sum = 0.0, other IN kotoba.commonNeighbours(node1, node2, config) |
  sum + 1.0 / log(size(kotoba.neighbours(other, config))))

// FUNCTION gds.alpha.linkprediction.resourceAllocation(node1 :: NODE, node2 :: NODE, config = {} :: MAP) :: FLOAT
// Returns the sum of 1 / degree over the neighbours that two nodes share.
reduce(sum = 0.0, other IN kotoba.commonNeighbours(node1, node2, config) |
  sum + 1.0 / toFloat(size(kotoba.neighbours(other, config))))

// FUNCTION gds.alpha.linkprediction.preferentialAttachment(node1 :: NODE, node2 :: NODE, config = {} :: MAP) :: FLOAT
// Returns the product of the degrees of two nodes.
toFloat(size(kotoba.neighbours(node1, config))) * size(kotoba.neighbours(node2, config))

// FUNCTION gds.alpha.linkprediction.totalNeighbors(node1 :: NODE, node2 :: NODE, config = {} :: MAP) :: FLOAT
// Returns the number of nodes that are neighbours of either of two nodes.
toFloat(COUNT {
  UNWIND [node1, node2] AS node
  UNWIND kotoba.neighbours(node, config) AS other
  WITH other WHERE other <> node
  RETURN DISTINCT other
})

// FUNCTION gds.alpha.linkprediction.sameCommunity(node1 :: NODE, node2 :: NODE,
//   communityProperty = 'community' :: STRING) :: FLOAT
// Returns 1 if two nodes have the same value for a property, and 0 otherwise.
CASE WHEN node1[communityProperty] = node2[communityProperty] THEN 1.0 ELSE 0.0 END
