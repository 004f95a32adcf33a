// [APOC: neighbours]

// READ apoc.neighbors.athop(node :: NODE, relTypes = '' :: STRING, distance = 1 :: INTEGER) :: (node :: NODE)
// Returns the nodes whose shortest path from a node has a given length. `relTypes` is a filter such as `KNOWS>|LIKES`.
// An empty filter gives no rows; use `>|<` for all relationships.

// READ apoc.neighbors.athop.count(node :: NODE, relTypes = '' :: STRING, distance = 1 :: INTEGER) :: (value :: INTEGER)
// Counts the nodes of `apoc.neighbors.athop`.

// READ apoc.neighbors.byhop(node :: NODE, relTypes = '' :: STRING, distance = 1 :: INTEGER) :: (nodes :: LIST<NODE>)
// Returns a row with the nodes of `apoc.neighbors.athop` for each distance up to the given one.

// READ apoc.neighbors.byhop.count(node :: NODE, relTypes = '' :: STRING,
//   distance = 1 :: INTEGER) :: (value :: LIST<ANY>)
// Returns a list with the number of nodes at each distance up to the given one.

// READ apoc.neighbors.tohop(node :: NODE, relTypes = '' :: STRING, distance = 1 :: INTEGER) :: (node :: NODE)
// Returns the other nodes that are at most a given number of relationships away from a node.

// READ apoc.neighbors.tohop.count(node :: NODE, relTypes = '' :: STRING, distance = 1 :: INTEGER) :: (value :: INTEGER)
// Counts the nodes of `apoc.neighbors.tohop`.
