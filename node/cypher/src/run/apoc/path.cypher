// [APOC: paths]

// FUNCTION apoc.path.combine(path1 :: PATH, path2 :: PATH) :: PATH
// Joins two paths, of which the second begins where the first ends.
coalesce(apoc.path.create(nodes(path1)[0], relationships(path1) + relationships(path2)), path1, path2)

// FUNCTION apoc.path.create(startNode :: NODE, rels = [] :: LIST<RELATIONSHIP>) :: PATH
// Makes a path of a node and the relationships that follow it.

// FUNCTION apoc.path.elements(path :: PATH) :: LIST<ANY>
// Returns the nodes and relationships of a path, in turns.
nodes(path)[..1] + apoc.coll.flatten(apoc.coll.zip(relationships(path), tail(nodes(path))))

// FUNCTION apoc.path.slice(path :: PATH, offset = 0 :: INTEGER, length = -1 :: INTEGER) :: PATH
// Returns the part of a path that begins after `offset` relationships and has `length` of them, or all if that is
// negative.
apoc.path.create(nodes(path)[offset], relationships(path)[offset..][..CASE WHEN length < 0 THEN length(path) ELSE length END])

// READ apoc.path.expandConfig(startNode :: ANY, config :: MAP) :: (path :: PATH)
// Returns the paths from some nodes. `config` takes `minLevel`, `maxLevel`, `relationshipFilter`, `labelFilter`,
// `sequence`, `beginSequenceAtStart`, `uniqueness`, `bfs`, `filterStartNode`, `limit`, `optional`, `endNodes`,
// `terminatorNodes`, `allowlistNodes` and `denylistNodes`.

// READ apoc.path.expand(startNode :: ANY, relFilter :: STRING, labelFilter :: STRING, minDepth :: INTEGER,
//   maxDepth :: INTEGER) :: (path :: PATH)
// Returns the paths from some nodes, as `apoc.path.expandConfig` does.
CALL apoc.path.expandConfig(
  startNode, {relationshipFilter: relFilter, labelFilter: labelFilter, minLevel: minDepth, maxLevel: maxDepth}
) YIELD path
RETURN path

// READ apoc.path.spanningTree(startNode :: ANY, config :: MAP) :: (path :: PATH)
// Returns one path to each node that `apoc.path.expandConfig` can reach.

// READ apoc.path.subgraphNodes(startNode :: ANY, config :: MAP) :: (node :: NODE)
// Returns each node that `apoc.path.expandConfig` can reach.

// READ apoc.path.subgraphAll(startNode :: ANY, config :: MAP) :: (nodes :: LIST<NODE>,
//   relationships :: LIST<RELATIONSHIP>)
// Returns the nodes of `apoc.path.subgraphNodes`, and all relationships between them.

// READ apoc.algo.dijkstra(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING,
//   weightPropertyName :: STRING, defaultWeight = NaN :: FLOAT, numberOfWantedPaths = 1 :: INTEGER) :: (path :: PATH,
//   weight :: FLOAT)
// Returns the paths between two nodes that have the smallest sum of a property. Weights must not be negative.

// READ apoc.algo.allSimplePaths(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING,
//   maxNodes :: INTEGER) :: (path :: PATH)
// Returns the paths between two nodes that visit no node twice, and have at most `maxNodes` relationships.
WITH * WHERE endNode IS NOT NULL
CALL apoc.path.expandConfig(startNode, {
  relationshipFilter: relTypesAndDirections, maxLevel: maxNodes, uniqueness: 'NODE_PATH', terminatorNodes: [endNode],
  filterStartNode: true, bfs: false
}) YIELD path
RETURN path

// READ apoc.algo.aStar(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING,
//   weightPropertyName :: STRING, latPropertyName :: STRING, lonPropertyName :: STRING) :: (path :: PATH,
//   weight :: FLOAT)
// Returns a path between two nodes by the A* search, which uses their latitudes and longitudes. The path has the
// smallest sum of weights if no weight is less than the distance between its nodes in metres.

// READ apoc.algo.aStarConfig(startNode :: NODE, endNode :: NODE, relTypesAndDirections :: STRING,
//   config :: MAP) :: (path :: PATH, weight :: FLOAT)
// Works like `apoc.algo.aStar`. `config` names the properties in `weight` (`distance`), `y` (`latitude`) and `x`
// (`longitude`), or a point in `pointPropName`. `default` is the weight of a relationship that has none.

// READ apoc.algo.cover(nodes :: ANY) :: (rel :: RELATIONSHIP)
// Returns the relationships between some nodes, which are given as in `apoc.nodes.get`.
CALL apoc.nodes.get(nodes) YIELD node
WITH collect(DISTINCT node) AS members
WITH members, apoc.map.fromPairs([member IN members | [elementId(member), true]]) AS isMember
UNWIND members AS member
MATCH (member)-[rel]->(other) WHERE isMember[elementId(other)]
RETURN rel

// READ apoc.nodes.cycles(nodes :: LIST<NODE>, config = {} :: MAP) :: (path :: PATH)
// Returns one shortest cycle through each given node and each of its successors. It follows outgoing relationships.
// `config` takes `relTypes`, and `maxDepth`, which limits the length of the way back from the successor.
