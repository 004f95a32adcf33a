// [Graph algorithms: older procedures]

// AGGREGATE gds.alpha.graph.project(graphName :: STRING, sourceNode :: ANY, targetNode = null :: ANY,
//   nodesConfig = null :: ANY, relationshipConfig = null :: ANY, configuration = null :: ANY) :: MAP
// Does the same as the function `gds.graph.project`, with separate maps for the nodes and for the relationship.

// WRITE gds.alpha.scc.write(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, writeMillis :: INTEGER, postProcessingMillis :: INTEGER, nodes :: INTEGER,
//   communityCount :: INTEGER, setCount :: INTEGER, minSetSize :: INTEGER, maxSetSize :: INTEGER, p1 :: INTEGER,
//   p5 :: INTEGER, p10 :: INTEGER, p25 :: INTEGER, p50 :: INTEGER, p75 :: INTEGER, p90 :: INTEGER, p95 :: INTEGER,
//   p99 :: INTEGER, p100 :: INTEGER, writeProperty :: STRING)
// Does the same as `gds.scc.write`, with the outputs of an older version.
WITH graphName, apoc.map.merge({writeProperty: 'componentId'}, configuration) AS options
CALL gds.scc.write(graphName, options)
YIELD preProcessingMillis, computeMillis, writeMillis, postProcessingMillis, nodePropertiesWritten, componentCount,
  componentDistribution AS sizes
RETURN preProcessingMillis, computeMillis, writeMillis, postProcessingMillis, nodePropertiesWritten AS nodes,
  componentCount AS communityCount, componentCount AS setCount, sizes.min AS minSetSize, sizes.max AS maxSetSize,
  sizes.p1 AS p1, sizes.p5 AS p5, sizes.p10 AS p10, sizes.p25 AS p25, sizes.p50 AS p50, sizes.p75 AS p75,
  sizes.p90 AS p90, sizes.p95 AS p95, sizes.p99 AS p99, sizes.max AS p100, options.writeProperty AS writeProperty

// READ gds.alpha.closeness.harmonic.stream(graphName :: STRING, configuration = {} :: MAP) :: (nodeId :: INTEGER,
//   centrality :: FLOAT)
// Does the same as `gds.closeness.harmonic.stream`, with the outputs of an older version.
CALL gds.closeness.harmonic.stream(graphName, configuration) YIELD nodeId, score
RETURN nodeId, score AS centrality

// WRITE gds.alpha.closeness.harmonic.write(graphName :: STRING, configuration = {} :: MAP) :: (nodes :: INTEGER,
//   writeProperty :: STRING, writeMillis :: INTEGER, computeMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   centralityDistribution :: MAP)
// Does the same as `gds.closeness.harmonic.write`, with the outputs of an older version.
WITH graphName, apoc.map.merge({writeProperty: 'centrality'}, configuration) AS options
CALL gds.closeness.harmonic.write(graphName, options)
YIELD nodePropertiesWritten, writeMillis, computeMillis, preProcessingMillis, centralityDistribution
RETURN nodePropertiesWritten AS nodes, options.writeProperty AS writeProperty, writeMillis, computeMillis,
  preProcessingMillis, centralityDistribution

// READ gds.beta.closeness.mutate(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   mutateProperty :: STRING, centralityDistribution :: MAP, mutateMillis :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Does the same as `gds.closeness.mutate`, with the outputs of an older version.
CALL gds.closeness.mutate(graphName, configuration)
YIELD nodePropertiesWritten, centralityDistribution, mutateMillis, postProcessingMillis, preProcessingMillis,
  computeMillis, configuration AS used
RETURN nodePropertiesWritten, used.mutateProperty AS mutateProperty, centralityDistribution, mutateMillis,
  postProcessingMillis, preProcessingMillis, computeMillis, used AS configuration

// WRITE gds.beta.closeness.write(graphName :: STRING, configuration = {} :: MAP) :: (nodePropertiesWritten :: INTEGER,
//   writeProperty :: STRING, centralityDistribution :: MAP, writeMillis :: INTEGER, postProcessingMillis :: INTEGER,
//   preProcessingMillis :: INTEGER, computeMillis :: INTEGER, configuration :: MAP)
// Does the same as `gds.closeness.write`, with the outputs of an older version.
CALL gds.closeness.write(graphName, configuration)
YIELD nodePropertiesWritten, centralityDistribution, writeMillis, postProcessingMillis, preProcessingMillis,
  computeMillis, configuration AS used
RETURN nodePropertiesWritten, used.writeProperty AS writeProperty, centralityDistribution, writeMillis,
  postProcessingMillis, preProcessingMillis, computeMillis, used AS configuration
