// [Graph algorithms]

// READ gds.allShortestPaths.stream(graphName :: STRING, configuration = {} :: MAP) :: (sourceNodeId :: INTEGER,
//   targetNodeId :: INTEGER, distance :: FLOAT)
// Computes the distance between every two connected nodes, and returns the result.

// READ gds.allShortestPaths.delta.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   path :: PATH)
// Computes the cheapest path from one node to each other, and returns the result.

// READ gds.allShortestPaths.delta.stats(graphName :: STRING,
//   configuration = {} :: MAP) :: (postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, and returns a summary.

// READ gds.allShortestPaths.delta.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, and adds the result to the projection.

// WRITE gds.allShortestPaths.delta.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, and writes the result to the database.

// READ gds.allShortestPaths.dijkstra.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   path :: PATH)
// Computes the cheapest path from one node to each other, and returns the result.

// READ gds.allShortestPaths.dijkstra.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, and adds the result to the projection.

// WRITE gds.allShortestPaths.dijkstra.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, and writes the result to the database.

// READ gds.articleRank.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, score :: FLOAT)
// Computes the ArticleRank of each node, and returns the result.

// READ gds.articleRank.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the ArticleRank of each node, and returns a summary.

// READ gds.articleRank.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the ArticleRank of each node, and adds the result to the projection.

// WRITE gds.articleRank.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the ArticleRank of each node, and writes the result to the database.

// READ gds.articulationPoints.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER)
// Computes the nodes whose removal would split their component, and returns the result.

// READ gds.articulationPoints.stats(graphName :: STRING,
//   configuration = {} :: MAP) :: (articulationPointCount :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the nodes whose removal would split their component, and returns a summary.

// READ gds.articulationPoints.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (articulationPointCount :: INTEGER, nodePropertiesWritten :: INTEGER,
//   mutateMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the nodes whose removal would split their component, and adds the result to the projection.

// WRITE gds.articulationPoints.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (articulationPointCount :: INTEGER, nodePropertiesWritten :: INTEGER,
//   writeMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the nodes whose removal would split their component, and writes the result to the database.

// READ gds.bellmanFord.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   route :: PATH, isNegativeCycle :: BOOLEAN)
// Computes the cheapest path from one node to each other, or the negative cycles, and returns the result.

// READ gds.bellmanFord.stats(graphName :: STRING, configuration = {} :: MAP) :: (containsNegativeCycle :: BOOLEAN,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, or the negative cycles, and returns a summary.

// READ gds.bellmanFord.mutate(graphName :: STRING, configuration = {} :: MAP) :: (containsNegativeCycle :: BOOLEAN,
//   relationshipsWritten :: INTEGER, mutateMillis :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, or the negative cycles, and adds the result to the projection.

// WRITE gds.bellmanFord.write(graphName :: STRING, configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER,
//   containsNegativeCycle :: BOOLEAN, writeMillis :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path from one node to each other, or the negative cycles, and writes the result to the database.

// READ gds.betweenness.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, score :: FLOAT)
// Computes how many shortest paths pass through each node, and returns the result.

// READ gds.betweenness.stats(graphName :: STRING, configuration = {} :: MAP) :: (centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes how many shortest paths pass through each node, and returns a summary.

// READ gds.betweenness.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   mutateMillis :: INTEGER, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes how many shortest paths pass through each node, and adds the result to the projection.

// WRITE gds.betweenness.write(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   writeMillis :: INTEGER, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes how many shortest paths pass through each node, and writes the result to the database.

// READ gds.bfs.stream(graphName :: STRING, configuration = {} :: MAP) :: (sourceNode :: INTEGER,
//   nodeIds :: LIST<INTEGER>, path :: PATH)
// Computes the order of a breadth-first search, and returns the result.

// READ gds.bfs.stats(graphName :: STRING, configuration = {} :: MAP) :: (postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the order of a breadth-first search, and returns a summary.

// READ gds.bfs.mutate(graphName :: STRING, configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER,
//   mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the order of a breadth-first search, and adds the result to the projection.

// READ gds.bridges.stream(graphName :: STRING, configuration = {} :: MAP) :: (from :: INTEGER, to :: INTEGER)
// Computes the relationships whose removal would split their component, and returns the result.

// READ gds.closeness.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, score :: FLOAT)
// Computes the closeness of each node to all others, and returns the result.

// READ gds.closeness.stats(graphName :: STRING, configuration = {} :: MAP) :: (centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the closeness of each node to all others, and returns a summary.

// READ gds.closeness.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   mutateMillis :: INTEGER, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the closeness of each node to all others, and adds the result to the projection.

// WRITE gds.closeness.write(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   writeMillis :: INTEGER, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the closeness of each node to all others, and writes the result to the database.

// READ gds.closeness.harmonic.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   score :: FLOAT)
// Computes the harmonic closeness of each node, and returns the result.

// READ gds.closeness.harmonic.stats(graphName :: STRING, configuration = {} :: MAP) :: (centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the harmonic closeness of each node, and returns a summary.

// READ gds.closeness.harmonic.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER, mutateMillis :: INTEGER,
//   centralityDistribution :: MAP, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the harmonic closeness of each node, and adds the result to the projection.

// WRITE gds.closeness.harmonic.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER, writeMillis :: INTEGER,
//   centralityDistribution :: MAP, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the harmonic closeness of each node, and writes the result to the database.

// READ gds.conductance.stream(graphName :: STRING, configuration = {} :: MAP) :: (community :: INTEGER,
//   conductance :: FLOAT)
// Computes the conductance of given communities, and returns the result.

// READ gds.dag.longestPath.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   path :: PATH)
// Computes the longest path to each node of a graph without cycles, and returns the result.

// READ gds.dag.topologicalSort.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   maxDistanceFromSource :: FLOAT)
// Computes a topological order of the nodes, and returns the result.

// READ gds.degree.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, score :: FLOAT)
// Computes the number or the weight of each node's relationships, and returns the result.

// READ gds.degree.stats(graphName :: STRING, configuration = {} :: MAP) :: (centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the number or the weight of each node's relationships, and returns a summary.

// READ gds.degree.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   mutateMillis :: INTEGER, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the number or the weight of each node's relationships, and adds the result to the projection.

// WRITE gds.degree.write(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   writeMillis :: INTEGER, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the number or the weight of each node's relationships, and writes the result to the database.

// READ gds.dfs.stream(graphName :: STRING, configuration = {} :: MAP) :: (sourceNode :: INTEGER,
//   nodeIds :: LIST<INTEGER>, path :: PATH)
// Computes the order of a depth-first search, and returns the result.

// READ gds.dfs.stats(graphName :: STRING, configuration = {} :: MAP) :: (postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the order of a depth-first search, and returns a summary.

// READ gds.dfs.mutate(graphName :: STRING, configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER,
//   mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the order of a depth-first search, and adds the result to the projection.

// READ gds.eigenvector.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, score :: FLOAT)
// Computes the eigenvector centrality of each node, and returns the result.

// READ gds.eigenvector.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the eigenvector centrality of each node, and returns a summary.

// READ gds.eigenvector.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the eigenvector centrality of each node, and adds the result to the projection.

// WRITE gds.eigenvector.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the eigenvector centrality of each node, and writes the result to the database.

// READ gds.fastRP.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   embedding :: LIST<FLOAT>)
// Computes an embedding of each node by random projection, and returns the result.

// READ gds.fastRP.stats(graphName :: STRING, configuration = {} :: MAP) :: (nodeCount :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes an embedding of each node by random projection, and returns a summary.

// READ gds.fastRP.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   mutateMillis :: INTEGER, nodeCount :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   configuration :: MAP)
// Computes an embedding of each node by random projection, and adds the result to the projection.

// WRITE gds.fastRP.write(graphName :: STRING, configuration = {} :: MAP) :: (nodeCount :: INTEGER,
//   nodePropertiesWritten :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   writeMillis :: INTEGER, configuration :: MAP)
// Computes an embedding of each node by random projection, and writes the result to the database.

// READ gds.hits.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, values :: MAP)
// Computes the scores of each node as a hub and as an authority, and returns the result.

// READ gds.hits.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the scores of each node as a hub and as an authority, and returns a summary.

// READ gds.hits.mutate(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, configuration :: MAP)
// Computes the scores of each node as a hub and as an authority, and adds the result to the projection.

// WRITE gds.hits.write(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, configuration :: MAP)
// Computes the scores of each node as a hub and as an authority, and writes the result to the database.

// READ gds.influenceMaximization.celf.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   spread :: FLOAT)
// Computes the nodes from which a cascade spreads the furthest, and returns the result.

// READ gds.influenceMaximization.celf.stats(graphName :: STRING,
//   configuration = {} :: MAP) :: (computeMillis :: INTEGER, totalSpread :: FLOAT, nodeCount :: INTEGER,
//   configuration :: MAP)
// Computes the nodes from which a cascade spreads the furthest, and returns a summary.

// READ gds.influenceMaximization.celf.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (mutateMillis :: INTEGER, nodePropertiesWritten :: INTEGER,
//   computeMillis :: INTEGER, totalSpread :: FLOAT, nodeCount :: INTEGER, configuration :: MAP)
// Computes the nodes from which a cascade spreads the furthest, and adds the result to the projection.

// WRITE gds.influenceMaximization.celf.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (writeMillis :: INTEGER, nodePropertiesWritten :: INTEGER,
//   computeMillis :: INTEGER, totalSpread :: FLOAT, nodeCount :: INTEGER, configuration :: MAP)
// Computes the nodes from which a cascade spreads the furthest, and writes the result to the database.

// READ gds.k1coloring.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, color :: INTEGER)
// Computes colours that differ between neighbours, and returns the result.

// READ gds.k1coloring.stats(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, nodeCount :: INTEGER, colorCount :: INTEGER, ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, configuration :: MAP)
// Computes colours that differ between neighbours, and returns a summary.

// READ gds.k1coloring.mutate(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, mutateMillis :: INTEGER, nodeCount :: INTEGER, colorCount :: INTEGER,
//   ranIterations :: INTEGER, didConverge :: BOOLEAN, configuration :: MAP)
// Computes colours that differ between neighbours, and adds the result to the projection.

// WRITE gds.k1coloring.write(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, writeMillis :: INTEGER, nodeCount :: INTEGER, colorCount :: INTEGER,
//   ranIterations :: INTEGER, didConverge :: BOOLEAN, configuration :: MAP)
// Computes colours that differ between neighbours, and writes the result to the database.

// READ gds.kcore.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, coreValue :: INTEGER)
// Computes the core number of each node, and returns the result.

// READ gds.kcore.stats(graphName :: STRING, configuration = {} :: MAP) :: (degeneracy :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the core number of each node, and returns a summary.

// READ gds.kcore.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   degeneracy :: INTEGER, mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the core number of each node, and adds the result to the projection.

// WRITE gds.kcore.write(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   degeneracy :: INTEGER, writeMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the core number of each node, and writes the result to the database.

// READ gds.kmeans.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   communityId :: INTEGER, distanceFromCentroid :: FLOAT, silhouette :: FLOAT)
// Computes clusters of the vectors of the nodes, and returns the result.

// READ gds.kmeans.stats(graphName :: STRING, configuration = {} :: MAP) :: (communityDistribution :: MAP,
//   centroids :: LIST<LIST<FLOAT>>, averageDistanceToCentroid :: FLOAT, averageSilhouette :: FLOAT,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes clusters of the vectors of the nodes, and returns a summary.

// READ gds.kmeans.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, communityDistribution :: MAP, centroids :: LIST<LIST<FLOAT>>,
//   averageDistanceToCentroid :: FLOAT, averageSilhouette :: FLOAT, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes clusters of the vectors of the nodes, and adds the result to the projection.

// WRITE gds.kmeans.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, communityDistribution :: MAP, centroids :: LIST<LIST<FLOAT>>,
//   averageDistanceToCentroid :: FLOAT, averageSilhouette :: FLOAT, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes clusters of the vectors of the nodes, and writes the result to the database.

// READ gds.knn.stream(graphName :: STRING, configuration = {} :: MAP) :: (node1 :: INTEGER, node2 :: INTEGER,
//   similarity :: FLOAT)
// Computes the nearest neighbours of each node by its properties, and returns the result.

// READ gds.knn.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, nodePairsConsidered :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodesCompared :: INTEGER, similarityPairs :: INTEGER,
//   similarityDistribution :: MAP, configuration :: MAP)
// Computes the nearest neighbours of each node by its properties, and returns a summary.

// READ gds.knn.mutate(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   nodePairsConsidered :: INTEGER, didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER,
//   relationshipsWritten :: INTEGER, similarityDistribution :: MAP, configuration :: MAP)
// Computes the nearest neighbours of each node by its properties, and adds the result to the projection.

// WRITE gds.knn.write(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, nodePairsConsidered :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   writeMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER,
//   relationshipsWritten :: INTEGER, similarityDistribution :: MAP, configuration :: MAP)
// Computes the nearest neighbours of each node by its properties, and writes the result to the database.

// READ gds.knn.filtered.stream(graphName :: STRING, configuration = {} :: MAP) :: (node1 :: INTEGER, node2 :: INTEGER,
//   similarity :: FLOAT)
// Computes the nearest neighbours of some nodes among some others, and returns the result.

// READ gds.knn.filtered.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, nodePairsConsidered :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodesCompared :: INTEGER, similarityPairs :: INTEGER,
//   similarityDistribution :: MAP, configuration :: MAP)
// Computes the nearest neighbours of some nodes among some others, and returns a summary.

// READ gds.knn.filtered.mutate(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   nodePairsConsidered :: INTEGER, didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER,
//   relationshipsWritten :: INTEGER, similarityDistribution :: MAP, configuration :: MAP)
// Computes the nearest neighbours of some nodes among some others, and adds the result to the projection.

// WRITE gds.knn.filtered.write(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, nodePairsConsidered :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   writeMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER,
//   relationshipsWritten :: INTEGER, similarityDistribution :: MAP, configuration :: MAP)
// Computes the nearest neighbours of some nodes among some others, and writes the result to the database.

// WRITE gds.kSpanningTree.write(graphName :: STRING, configuration = {} :: MAP) :: (effectiveNodeCount :: INTEGER,
//   writeMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes a light or heavy tree of k nodes around one node, and writes the result to the database.

// READ gds.labelPropagation.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   communityId :: INTEGER)
// Computes communities by label propagation, and returns the result.

// READ gds.labelPropagation.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, communityCount :: INTEGER, communityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by label propagation, and returns a summary.

// READ gds.labelPropagation.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, communityCount :: INTEGER,
//   communityDistribution :: MAP, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by label propagation, and adds the result to the projection.

// WRITE gds.labelPropagation.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, communityCount :: INTEGER,
//   communityDistribution :: MAP, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by label propagation, and writes the result to the database.

// READ gds.leiden.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   communityId :: INTEGER, intermediateCommunityIds :: LIST<INTEGER>)
// Computes communities by the Leiden method, and returns the result.

// READ gds.leiden.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranLevels :: INTEGER,
//   didConverge :: BOOLEAN, nodeCount :: INTEGER, communityCount :: INTEGER, communityDistribution :: MAP,
//   modularity :: FLOAT, modularities :: LIST<FLOAT>, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by the Leiden method, and returns a summary.

// READ gds.leiden.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranLevels :: INTEGER, didConverge :: BOOLEAN, nodeCount :: INTEGER,
//   communityCount :: INTEGER, communityDistribution :: MAP, modularity :: FLOAT, modularities :: LIST<FLOAT>,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by the Leiden method, and adds the result to the projection.

// WRITE gds.leiden.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranLevels :: INTEGER, didConverge :: BOOLEAN, nodeCount :: INTEGER,
//   communityCount :: INTEGER, communityDistribution :: MAP, modularity :: FLOAT, modularities :: LIST<FLOAT>,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by the Leiden method, and writes the result to the database.

// READ gds.localClusteringCoefficient.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   localClusteringCoefficient :: FLOAT)
// Computes how densely each node's neighbours are connected, and returns the result.

// READ gds.localClusteringCoefficient.stats(graphName :: STRING,
//   configuration = {} :: MAP) :: (averageClusteringCoefficient :: FLOAT, nodeCount :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes how densely each node's neighbours are connected, and returns a summary.

// READ gds.localClusteringCoefficient.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (mutateMillis :: INTEGER, nodePropertiesWritten :: INTEGER,
//   averageClusteringCoefficient :: FLOAT, nodeCount :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes how densely each node's neighbours are connected, and adds the result to the projection.

// WRITE gds.localClusteringCoefficient.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (writeMillis :: INTEGER, nodePropertiesWritten :: INTEGER,
//   averageClusteringCoefficient :: FLOAT, nodeCount :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes how densely each node's neighbours are connected, and writes the result to the database.

// READ gds.louvain.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   communityId :: INTEGER, intermediateCommunityIds :: LIST<INTEGER>)
// Computes communities by the Louvain method, and returns the result.

// READ gds.louvain.stats(graphName :: STRING, configuration = {} :: MAP) :: (modularity :: FLOAT,
//   modularities :: LIST<FLOAT>, ranLevels :: INTEGER, communityCount :: INTEGER, communityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by the Louvain method, and returns a summary.

// READ gds.louvain.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, modularity :: FLOAT, modularities :: LIST<FLOAT>, ranLevels :: INTEGER,
//   communityCount :: INTEGER, communityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by the Louvain method, and adds the result to the projection.

// WRITE gds.louvain.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, modularity :: FLOAT, modularities :: LIST<FLOAT>, ranLevels :: INTEGER,
//   communityCount :: INTEGER, communityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities by the Louvain method, and writes the result to the database.

// READ gds.maxkcut.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   communityId :: INTEGER)
// Computes a division of the nodes with much weight between its parts, and returns the result.

// READ gds.maxkcut.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   cutCost :: FLOAT, mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes a division of the nodes with much weight between its parts, and adds the result to the projection.

// READ gds.modularity.stream(graphName :: STRING, configuration = {} :: MAP) :: (communityId :: INTEGER,
//   modularity :: FLOAT)
// Computes the modularity of given communities, and returns the result.

// READ gds.modularity.stats(graphName :: STRING, configuration = {} :: MAP) :: (nodeCount :: INTEGER,
//   relationshipCount :: INTEGER, communityCount :: INTEGER, modularity :: FLOAT, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the modularity of given communities, and returns a summary.

// READ gds.modularityOptimization.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   communityId :: INTEGER)
// Computes communities of high modularity by moving single nodes, and returns the result.

// READ gds.modularityOptimization.stats(graphName :: STRING,
//   configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodes :: INTEGER, didConverge :: BOOLEAN, ranIterations :: INTEGER,
//   modularity :: FLOAT, communityCount :: INTEGER, communityDistribution :: MAP, configuration :: MAP)
// Computes communities of high modularity by moving single nodes, and returns a summary.

// READ gds.modularityOptimization.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER, computeMillis :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodes :: INTEGER, didConverge :: BOOLEAN, ranIterations :: INTEGER,
//   modularity :: FLOAT, communityCount :: INTEGER, communityDistribution :: MAP, configuration :: MAP)
// Computes communities of high modularity by moving single nodes, and adds the result to the projection.

// WRITE gds.modularityOptimization.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER, computeMillis :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodes :: INTEGER, didConverge :: BOOLEAN, ranIterations :: INTEGER,
//   modularity :: FLOAT, communityCount :: INTEGER, communityDistribution :: MAP, configuration :: MAP)
// Computes communities of high modularity by moving single nodes, and writes the result to the database.

// READ gds.node2vec.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   embedding :: LIST<FLOAT>)
// Computes an embedding of each node from random walks, and returns the result.

// READ gds.node2vec.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodeCount :: INTEGER,
//   nodePropertiesWritten :: INTEGER, lossPerIteration :: LIST<FLOAT>, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes an embedding of each node from random walks, and adds the result to the projection.

// WRITE gds.node2vec.write(graphName :: STRING, configuration = {} :: MAP) :: (nodeCount :: INTEGER,
//   nodePropertiesWritten :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   writeMillis :: INTEGER, configuration :: MAP, lossPerIteration :: LIST<FLOAT>)
// Computes an embedding of each node from random walks, and writes the result to the database.

// READ gds.nodeSimilarity.stream(graphName :: STRING, configuration = {} :: MAP) :: (node1 :: INTEGER,
//   node2 :: INTEGER, similarity :: FLOAT)
// Computes the nodes that share the most neighbours, and returns the result.

// READ gds.nodeSimilarity.stats(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER, similarityPairs :: INTEGER,
//   similarityDistribution :: MAP, configuration :: MAP)
// Computes the nodes that share the most neighbours, and returns a summary.

// READ gds.nodeSimilarity.mutate(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER,
//   relationshipsWritten :: INTEGER, similarityDistribution :: MAP, configuration :: MAP)
// Computes the nodes that share the most neighbours, and adds the result to the projection.

// WRITE gds.nodeSimilarity.write(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, writeMillis :: INTEGER, postProcessingMillis :: INTEGER, nodesCompared :: INTEGER,
//   relationshipsWritten :: INTEGER, similarityDistribution :: MAP, configuration :: MAP)
// Computes the nodes that share the most neighbours, and writes the result to the database.

// READ gds.nodeSimilarity.filtered.stream(graphName :: STRING, configuration = {} :: MAP) :: (node1 :: INTEGER,
//   node2 :: INTEGER, similarity :: FLOAT)
// Computes the similarity of some nodes to some others by their neighbours, and returns the result.

// READ gds.nodeSimilarity.filtered.stats(graphName :: STRING,
//   configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodesCompared :: INTEGER, similarityPairs :: INTEGER,
//   similarityDistribution :: MAP, configuration :: MAP)
// Computes the similarity of some nodes to some others by their neighbours, and returns a summary.

// READ gds.nodeSimilarity.filtered.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER, computeMillis :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodesCompared :: INTEGER, relationshipsWritten :: INTEGER,
//   similarityDistribution :: MAP, configuration :: MAP)
// Computes the similarity of some nodes to some others by their neighbours, and adds the result to the projection.

// WRITE gds.nodeSimilarity.filtered.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER, computeMillis :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, nodesCompared :: INTEGER, relationshipsWritten :: INTEGER,
//   similarityDistribution :: MAP, configuration :: MAP)
// Computes the similarity of some nodes to some others by their neighbours, and writes the result to the database.

// READ gds.pageRank.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, score :: FLOAT)
// Computes the PageRank of each node, and returns the result.

// READ gds.pageRank.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, centralityDistribution :: MAP, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the PageRank of each node, and returns a summary.

// READ gds.pageRank.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the PageRank of each node, and adds the result to the projection.

// WRITE gds.pageRank.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, ranIterations :: INTEGER, didConverge :: BOOLEAN, centralityDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the PageRank of each node, and writes the result to the database.

// READ gds.prizeSteinerTree.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   parentId :: INTEGER, weight :: FLOAT)
// Computes a tree whose prizes exceed its weight by much, and returns the result.

// READ gds.randomWalk.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeIds :: LIST<INTEGER>,
//   path :: PATH)
// Computes random walks, and returns the result.

// READ gds.randomWalk.stats(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes random walks, and returns a summary.

// READ gds.randomWalk.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes random walks, and adds the result to the projection.

// READ gds.scaleProperties.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   scaledProperty :: LIST<FLOAT>)
// Computes scaled values of node properties, and returns the result.

// READ gds.scaleProperties.stats(graphName :: STRING, configuration = {} :: MAP) :: (scalerStatistics :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes scaled values of node properties, and returns a summary.

// READ gds.scaleProperties.mutate(graphName :: STRING, configuration = {} :: MAP) :: (scalerStatistics :: MAP,
//   nodePropertiesWritten :: INTEGER, mutateMillis :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes scaled values of node properties, and adds the result to the projection.

// WRITE gds.scaleProperties.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER, scalerStatistics :: MAP, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes scaled values of node properties, and writes the result to the database.

// READ gds.scc.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, componentId :: INTEGER)
// Computes the strongly connected components, and returns the result.

// READ gds.scc.stats(graphName :: STRING, configuration = {} :: MAP) :: (componentCount :: INTEGER,
//   componentDistribution :: MAP, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the strongly connected components, and returns a summary.

// READ gds.scc.mutate(graphName :: STRING, configuration = {} :: MAP) :: (componentCount :: INTEGER,
//   componentDistribution :: MAP, nodePropertiesWritten :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the strongly connected components, and adds the result to the projection.

// WRITE gds.scc.write(graphName :: STRING, configuration = {} :: MAP) :: (componentCount :: INTEGER,
//   componentDistribution :: MAP, nodePropertiesWritten :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the strongly connected components, and writes the result to the database.

// READ gds.shortestPath.astar.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   path :: PATH)
// Computes the cheapest path between two places on the earth, and returns the result.

// READ gds.shortestPath.astar.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path between two places on the earth, and adds the result to the projection.

// WRITE gds.shortestPath.astar.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest path between two places on the earth, and writes the result to the database.

// READ gds.shortestPath.dijkstra.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   path :: PATH)
// Computes the cheapest paths from one node to some others, and returns the result.

// READ gds.shortestPath.dijkstra.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest paths from one node to some others, and adds the result to the projection.

// WRITE gds.shortestPath.dijkstra.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the cheapest paths from one node to some others, and writes the result to the database.

// READ gds.shortestPath.yens.stream(graphName :: STRING, configuration = {} :: MAP) :: (index :: INTEGER,
//   sourceNode :: INTEGER, targetNode :: INTEGER, totalCost :: FLOAT, nodeIds :: LIST<INTEGER>, costs :: LIST<FLOAT>,
//   path :: PATH)
// Computes the k cheapest paths between two nodes, and returns the result.

// READ gds.shortestPath.yens.mutate(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, mutateMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the k cheapest paths between two nodes, and adds the result to the projection.

// WRITE gds.shortestPath.yens.write(graphName :: STRING,
//   configuration = {} :: MAP) :: (relationshipsWritten :: INTEGER, writeMillis :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the k cheapest paths between two nodes, and writes the result to the database.

// READ gds.sllpa.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, values :: MAP)
// Computes communities that may overlap, and returns the result.

// READ gds.sllpa.stats(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes communities that may overlap, and returns a summary.

// READ gds.sllpa.mutate(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, configuration :: MAP)
// Computes communities that may overlap, and adds the result to the projection.

// WRITE gds.sllpa.write(graphName :: STRING, configuration = {} :: MAP) :: (ranIterations :: INTEGER,
//   didConverge :: BOOLEAN, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, configuration :: MAP)
// Computes communities that may overlap, and writes the result to the database.

// READ gds.spanningTree.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   parentId :: INTEGER, weight :: FLOAT)
// Computes the lightest or the heaviest tree that spans a component, and returns the result.

// READ gds.spanningTree.stats(graphName :: STRING, configuration = {} :: MAP) :: (effectiveNodeCount :: INTEGER,
//   totalWeight :: FLOAT, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the lightest or the heaviest tree that spans a component, and returns a summary.

// READ gds.spanningTree.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   relationshipsWritten :: INTEGER, effectiveNodeCount :: INTEGER, totalWeight :: FLOAT,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the lightest or the heaviest tree that spans a component, and adds the result to the projection.

// WRITE gds.spanningTree.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   relationshipsWritten :: INTEGER, effectiveNodeCount :: INTEGER, totalWeight :: FLOAT,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the lightest or the heaviest tree that spans a component, and writes the result to the database.

// READ gds.steinerTree.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   parentId :: INTEGER, weight :: FLOAT)
// Computes a light tree of paths from one node to some others, and returns the result.

// READ gds.steinerTree.stats(graphName :: STRING, configuration = {} :: MAP) :: (effectiveNodeCount :: INTEGER,
//   effectiveTargetNodesCount :: INTEGER, totalWeight :: FLOAT, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes a light tree of paths from one node to some others, and returns a summary.

// READ gds.steinerTree.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   relationshipsWritten :: INTEGER, effectiveNodeCount :: INTEGER, effectiveTargetNodesCount :: INTEGER,
//   totalWeight :: FLOAT, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes a light tree of paths from one node to some others, and adds the result to the projection.

// WRITE gds.steinerTree.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   relationshipsWritten :: INTEGER, effectiveNodeCount :: INTEGER, effectiveTargetNodesCount :: INTEGER,
//   totalWeight :: FLOAT, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes a light tree of paths from one node to some others, and writes the result to the database.

// READ gds.triangleCount.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   triangleCount :: INTEGER)
// Computes the number of triangles of each node, and returns the result.

// READ gds.triangleCount.stats(graphName :: STRING, configuration = {} :: MAP) :: (globalTriangleCount :: INTEGER,
//   nodeCount :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER,
//   configuration :: MAP)
// Computes the number of triangles of each node, and returns a summary.

// READ gds.triangleCount.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, globalTriangleCount :: INTEGER, nodeCount :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the number of triangles of each node, and adds the result to the projection.

// WRITE gds.triangleCount.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, globalTriangleCount :: INTEGER, nodeCount :: INTEGER,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the number of triangles of each node, and writes the result to the database.

// READ gds.triangles(graphName :: STRING, configuration = {} :: MAP) :: (nodeA :: INTEGER, nodeB :: INTEGER,
//   nodeC :: INTEGER)
// Computes the nodes of every triangle, and returns the result.

// READ gds.wcc.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER, componentId :: INTEGER)
// Computes the weakly connected components, and returns the result.

// READ gds.wcc.stats(graphName :: STRING, configuration = {} :: MAP) :: (componentCount :: INTEGER,
//   componentDistribution :: MAP, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Computes the weakly connected components, and returns a summary.

// READ gds.wcc.mutate(graphName :: STRING, configuration = {} :: MAP) :: (mutateMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, componentCount :: INTEGER, componentDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the weakly connected components, and adds the result to the projection.

// WRITE gds.wcc.write(graphName :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER,
//   nodePropertiesWritten :: INTEGER, componentCount :: INTEGER, componentDistribution :: MAP,
//   postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Computes the weakly connected components, and writes the result to the database.
