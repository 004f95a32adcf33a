// Native projections.
CALL gds.graph.project('directed', '*', 'LINK', {relationshipProperties: 'weight', nodeProperties: ['seed', 'size', 'place', 'tags', 'lat', 'lon']})
CALL gds.graph.project('undirected', 'Item', {LINK: {orientation: 'undirected', properties: 'weight'}}, {nodeProperties: ['seed', 'size']})
CALL gds.graph.project('mixed', {Early: {properties: ['mass', 'rank']}, L: {label: 'Late', properties: {heavy: {property: 'mass', defaultValue: 9.5}}}}, ['LINK', {BACK: {type: 'ODD', orientation: 'REVERSE', properties: {weight: {defaultValue: 1.0}}}}], {nodeProperties: 'size'})
CALL gds.graph.project('merged', '*', {ODD: {properties: {sum: {property: 'weight', aggregation: 'SUM'}, least: {property: 'weight', aggregation: 'MIN'}, most: {property: 'weight', aggregation: 'MAX'}, all: {property: '*', aggregation: 'COUNT'}, some: {property: 'weight', aggregation: 'COUNT'}}}})
CALL gds.graph.project('single', 'Early', {ODD: {aggregation: 'SINGLE', orientation: 'UNDIRECTED'}})
CALL gds.graph.project('all', '*', '*', {nodeProperties: ['rank', 'mass'], readConcurrency: 1})
// The library counts a relationship in the degrees once for each of its properties, so 'merged' is shown without them.
UNWIND ['directed', 'undirected', 'mixed', 'single', 'all'] AS name CALL gds.graph.list(name) YIELD degreeDistribution RETURN name, degreeDistribution
CALL gds.graph.list() YIELD graphName, database, databaseLocation, nodeCount, relationshipCount, configuration, density, schema, schemaWithOrientation
CALL gds.graph.list('single')
CALL gds.graph.list('nothing')
CALL gds.graph.exists('all')
RETURN gds.graph.exists('all') AS a, gds.graph.exists('nothing') AS b
CALL gds.graph.relationships.stream('single')
CALL gds.graph.relationships.stream('mixed', ['BACK'])
CALL gds.graph.relationshipProperty.stream('mixed', 'weight')
CALL gds.graph.relationshipProperties.stream('merged', ['sum', 'least', 'most', 'all', 'some'])
CALL gds.graph.nodeProperties.stream('all', ['rank', 'mass'])
CALL gds.graph.nodeProperties.stream('mixed', ['mass', 'size'], ['Early'], {listNodeLabels: true})
CALL gds.graph.nodeProperty.stream('mixed', 'heavy')
CALL gds.graph.nodeProperties.stream('directed', ['place', 'tags'])
RETURN gds.util.nodeProperty('mixed', $n1, 'mass') AS a, gds.util.nodeProperty('all', $n9, 'mass') AS b, gds.util.nodeProperty('directed', gds.util.asNode($n2), 'place') AS c
CALL gds.graph.project.estimate('Early', {LINK: {orientation: 'UNDIRECTED'}}) YIELD nodeCount
CALL gds.graph.project.estimate('*', '*', {nodeCount: 100, relationshipCount: 1000}) YIELD nodeCount, relationshipCount
CALL gds.graph.project('all', '*', '*') // fails: A graph with name 'all' already exists.
CALL gds.graph.project('new', '*', '*', {nodeProperties: 'nothing'}) // fails: Node properties not found: 'nothing'
CALL gds.graph.project('new', '*', '*', {relationshipProperties: 'nothing'}) // fails: Relationship properties not found: 'nothing'
CALL gds.graph.project('new', 'Late', '*', {nodeProperties: 'name'}) // fails: Loading of values of type String is currently not supported
CALL gds.graph.project('new', 'Early', 'LINK', {validateRelationships: true}) // fails: is not part of the node query or projection
CALL gds.graph.project('new', '*', {LINK: {orientation: 'up'}}) // fails: `UP` is not supported. Must be one of: [NATURAL, REVERSE, UNDIRECTED].
CALL gds.graph.project('new', '*', {LINK: {colour: 'red'}}) // fails: Unexpected configuration key: colour
CALL gds.graph.project('new', '*', {ODD: {properties: {a: {property: 'weight', aggregation: 'SUM'}, b: {property: 'weight'}}}}) // fails: Multiple relationships between the same pair of nodes
CALL gds.graph.project('new', [], '*') // fails: An empty node projection was given
CALL gds.graph.project('new', '*', []) // fails: An empty relationship projection was given
CALL gds.graph.project('', '*', '*') // fails: `graphName` can not be null or blank
CALL gds.graph.project(' new', '*', '*') // fails: must not end or begin with whitespace
CALL gds.graph.nodeProperties.stream('mixed', ['mass', 'heavy']) // fails: Expecting at least one node projection to contain property key(s)
CALL gds.graph.nodeProperty.stream('mixed', 'mass', 'L') // fails: Could not find property key(s) ['mass'] for label L
CALL gds.graph.relationshipProperty.stream('mixed', 'weight', 'LINK') // fails: Could not find property key(s) ['weight'] for label LINK
RETURN gds.util.nodeProperty('mixed', $n1, 'nothing') // fails: No node projection with property 'nothing' exists.

// Projections from rows.
MATCH (a) OPTIONAL MATCH (a)-[r:ODD]->(b) RETURN gds.graph.project('rows', a, b, {sourceNodeLabels: labels(a), targetNodeLabels: labels(b), sourceNodeProperties: a {.size, .place}, targetNodeProperties: b {.size, .place}, relationshipType: type(r), relationshipProperties: r {.weight}}, {undirectedRelationshipTypes: ['*']}) AS made
CALL gds.graph.list('rows') YIELD schemaWithOrientation, degreeDistribution
CALL gds.graph.relationshipProperty.stream('rows', 'weight')
CALL gds.graph.nodeProperty.stream('rows', 'place', ['Late'])
UNWIND [[100, 200], [200, 300]] AS pair WITH gds.alpha.graph.project('numbers', pair[0], pair[1]) AS made RETURN made.nodeCount, made.relationshipCount
CALL gds.degree.stream('numbers')
CALL gds.degree.write('numbers', {writeProperty: 'made'}) // fails: The provided graph does not support `write` execution mode.
MATCH (a)-[r]->(b) WITH type(r) AS type, gds.graph.project('of ' + type(r), a, b) AS made RETURN type, made.graphName, made.nodeCount, made.relationshipCount
MATCH (a)-[r:ODD]->(b) WITH gds.graph.project('unused', a, b) AS made RETURN 1 AS one
CALL gds.graph.drop(['of ODD', 'of LINK', 'numbers', 'unused']) YIELD graphName, nodeCount
MATCH (a) WHERE a.k < 0 RETURN gds.graph.project('none', a, null) AS made
RETURN gds.graph.project('new', -1, null) // fails: GDS expects node ids to be positive
RETURN gds.graph.project('new', 1, 2, {colour: 1}) // fails: Unexpected configuration key: colour
RETURN gds.graph.project('new', 1, 2, {sourceNodeLabels: 'A'}) // fails: The configuration key 'targetNodeLabels' is missing
RETURN gds.graph.project('new', 1, 2, {relationshipType: 'A'}, {undirectedRelationshipTypes: ['B']}) // fails: were not projected in the graph
CALL gds.graph.project.cypher('legacy', 'MATCH (n) WHERE n.k < $end RETURN id(n) AS id, labels(n) AS labels, n.mass AS mass', 'MATCH (a)-[r]->(b) RETURN id(a) AS source, id(b) AS target, type(r) AS type, r.weight AS weight', {parameters: {end: 7}, validateRelationships: false})
CALL gds.graph.list('legacy') YIELD schemaWithOrientation
CALL gds.graph.relationshipProperty.stream('legacy', 'weight')
CALL gds.graph.project.cypher.estimate('MATCH (n) RETURN id(n) AS id', 'MATCH (a)-->(b) RETURN id(a) AS source, id(b) AS target') YIELD nodeCount, relationshipCount
CALL gds.graph.project.cypher('new', 'MATCH (n:Early) RETURN id(n) AS id', 'MATCH (a)-->(b) RETURN id(a) AS source, id(b) AS target') // fails: is not part of the node query or projection
CALL gds.graph.project.cypher('new', 'MATCH (n) RETURN id(n) AS key', 'RETURN 1 AS source, 2 AS target') // fails: required column(s) not found: 'id'
CALL gds.graph.project.cypher('new', 'MATCH (n) WHERE n.k < 0 RETURN id(n) AS id', 'MATCH (n) WHERE n.k < 0 RETURN 1 AS source, 2 AS target') // fails: Node-Query returned no nodes

// Changes of projections.
CALL gds.graph.filter('part', 'mixed', 'n:Early AND NOT n.size <= $least OR n.heavy = 9.5', 'r:BACK AND r.weight > 1.0 OR r:LINK', {parameters: {least: 1}})
CALL gds.graph.relationships.stream('part')
CALL gds.graph.nodeProperty.stream('part', 'size', ['*'], {listNodeLabels: true})
CALL gds.beta.graph.project.subgraph('hubs', 'undirected', "degree('LINK') > 2", '*')
CALL gds.graph.filter('new', 'mixed', 'n.nothing > 1', '*') // fails: Unknown property `nothing`.
CALL gds.graph.filter('new', 'mixed', 'n:Nothing', '*') // fails: Unknown label `Nothing`.
CALL gds.graph.nodeLabel.mutate('part', 'Large', {nodeFilter: 'n.size > 50'})
CALL gds.degree.stream('part', {nodeLabels: ['Large']})
CALL gds.graph.nodeLabel.write('part', 'Small', {nodeFilter: 'n.size < 20'})
MATCH (n:Small) REMOVE n:Small RETURN n
CALL gds.graph.relationships.toUndirected('part', {relationshipType: 'LINK', mutateRelationshipType: 'BOTH'})
CALL gds.triangleCount.stream('part', {relationshipTypes: ['BOTH']})
CALL gds.graph.relationships.toUndirected('legacy', {relationshipType: 'ODD', mutateRelationshipType: 'BOTH', aggregation: 'MAX'})
CALL gds.graph.relationshipProperty.stream('legacy', 'weight', ['BOTH'])
CALL gds.graph.relationships.toUndirected('part', {relationshipType: 'BOTH', mutateRelationshipType: 'NEW'}) // fails: is already undirected
CALL gds.graph.relationships.drop('legacy', 'BOTH')
CALL gds.graph.relationships.drop('directed', 'LINK') // fails: Deleting the last relationship type
CALL gds.graph.nodeProperties.write('all', [{mass: 'other'}])
CALL gds.graph.nodeProperties.write('mixed', [{rank: 'made'}, 'size'], ['Early'])
MATCH (n) WITH n, n.made AS made, n.other AS other REMOVE n.made, n.other RETURN n, made, other
CALL gds.graph.relationshipProperties.write('mixed', 'BACK', ['weight'], {})
CALL gds.graph.relationship.write('mixed', 'BACK') YIELD graphName, relationshipType, relationshipProperty, relationshipsWritten, propertiesWritten
MATCH (a)-[r:BACK]->(b) WITH a, b, r, properties(r) AS made DELETE r RETURN a.k AS a, b.k AS b, made.weight
CALL gds.graph.nodeProperties.drop('part', ['size']) YIELD graphName, nodeProperties
CALL gds.graph.nodeProperties.drop('part', 'size', {failIfMissing: false})
CALL gds.graph.nodeProperties.drop('part', 'size') // fails: Could not find property key(s) ['size']
CALL gds.graph.drop('part') YIELD graphName, database, nodeCount, relationshipCount, density
CALL gds.graph.drop('part', false)
CALL gds.graph.drop('part') // fails: Graph with name `part` does not exist on database `neo4j`. It might exist on another database.

// Centralities.
:modes pageRank stream,stats,mutate,write nodes directed
:modes pageRank stream,mutate,write nodes mixed nodeLabels: ['L'], relationshipTypes: ['LINK']
:modes pageRank stream,stats nodes undirected relationshipWeightProperty: 'weight', dampingFactor: 0.5, maxIterations: 100, tolerance: 0.001, sourceNodes: [$n0, $n9]
:modes pageRank stream nodes mixed SCALER: 'minmax', maxiterations: null
:modes pageRank stream nodes all scaler: {type: 'log', offset: 1}, sourceNodes: $n0
MATCH (n {k: 0}) CALL gds.pageRank.stream('all', {sourceNodes: [n]}) YIELD nodeId, score RETURN gds.util.asNode(nodeId) AS node, score
:modes articleRank stream,stats,mutate,write nodes undirected
:modes eigenvector stream,stats,mutate,write nodes undirected relationshipWeightProperty: 'weight', scaler: 'Max', maxIterations: 4
:modes degree stream,stats,mutate,write nodes directed orientation: 'REVERSE', relationshipWeightProperty: 'weight'
:modes betweenness stream,stats,mutate,write nodes undirected
:modes betweenness stream nodes directed relationshipWeightProperty: 'weight', samplingSize: 100, samplingSeed: 1
:modes closeness stream,stats,mutate,write nodes undirected useWassermanFaust: true
:modes closeness.harmonic stream,stats,mutate,write nodes directed
CALL gds.pageRank.stream.estimate('directed', {}) YIELD nodeCount, relationshipCount
CALL gds.pageRank.write.estimate({nodeProjection: '*', relationshipProjection: '*', nodeCount: 100, relationshipCount: 1000}, {writeProperty: 'made'}) YIELD nodeCount, relationshipCount
CALL gds.pageRank.stream('nothing') // fails: Graph with name `nothing` does not exist
CALL gds.pageRank.stream('all', {maxIteration: 1, colour: 2}) // fails: Unexpected configuration keys: colour, maxIteration (Did you mean [maxIterations]?)
CALL gds.pageRank.stream('all', {maxIterations: 0}) // fails: Value for `maxIterations` was `0`, but must be within the range [1, 2147483647].
CALL gds.pageRank.stream('all', {maxIterations: 'x'}) // fails: The value of `maxIterations` must be of type `Integer` but was `String`.
CALL gds.pageRank.stream('all', {dampingFactor: 1.0}) // fails: Value for `dampingFactor` was `1.0`, but must be within the range [0.00, 1.00).
CALL gds.pageRank.stream('mixed', {nodeLabels: ['Q']}) // fails: Could not find the specified `nodeLabels` of ['Q']. Available labels are ['Early', 'L'].
CALL gds.pageRank.stream('mixed', {relationshipTypes: ['Q']}) // fails: Could not find the specified `relationshipTypes` of ['Q'].
CALL gds.pageRank.stream('mixed', {relationshipWeightProperty: 'weight'}) // fails: Relationship weight property `weight` not found in relationship types ['LINK'].
CALL gds.pageRank.stream('all', {sourceNodes: [77]}) // fails: sourceNodes nodes do not exist in the in-memory graph: [77]
CALL gds.pageRank.mutate('all', {}) // fails: No value specified for the mandatory configuration parameter `mutateProperty`
CALL gds.pageRank.mutate('all', {mutateProperty: 'mass'}) // fails: Node property `mass` already exists in the in-memory graph.

// Communities.
:modes wcc stream,stats,mutate,write nodes merged
:modes wcc stream,write nodes directed relationshipWeightProperty: 'weight', threshold: 2.0, consecutiveIds: true, minComponentSize: 2
:modes wcc stream,stats nodes directed seedProperty: 'seed'
:modes wcc stream nodes directed seedProperty: 'size', relationshipWeightProperty: 'weight', threshold: 2.0
:modes scc stream,stats,mutate,write nodes merged // compares: groups
:modes louvain stream,stats,mutate,write nodes undirected // compares: groups
:modes louvain stream nodes undirected seedProperty: 'seed', relationshipWeightProperty: 'weight', minCommunitySize: 2
:modes louvain stream,mutate nodes undirected seedProperty: 'seed', includeIntermediateCommunities: true
:modes leiden stream,mutate,write nodes undirected randomSeed: 1, gamma: 1.1, theta: 0.02, consecutiveIds: true // compares: groups
:modes labelPropagation stream,stats,mutate,write nodes undirected seedProperty: 'seed', concurrency: 1
:modes labelPropagation stream nodes undirected relationshipWeightProperty: 'weight', nodeWeightProperty: 'size', concurrency: 1 // compares: groups
:modes modularity stream,stats nodes undirected communityProperty: 'seed', relationshipWeightProperty: 'weight'
:modes kcore stream,mutate,write nodes undirected
:modes triangleCount stream,stats,mutate,write nodes undirected maxDegree: 3
:modes localClusteringCoefficient stream,stats,mutate,write nodes undirected
:modes localClusteringCoefficient stream nodes hubs triangleCountProperty: 'seed'
:modes articulationPoints stream,stats,mutate,write nodes undirected
:modes bridges stream nodes undirected
:modes kmeans stream,stats,mutate,write nodes directed nodeProperty: 'place', k: 2, seedCentroids: [[0.0, 1.0], [20.0, 15.0]], computeSilhouette: true
:modes kmeans stream,stats nodes directed nodeProperty: 'place', k: 3, initialSampler: 'kmeans++', numberOfRestarts: 2, randomSeed: 1 // compares: shape
CALL gds.wcc.stream('directed', {seedProperty: 'seed', consecutiveIds: true}) // fails: Seeding and the `consecutiveIds` option cannot be used at the same time.
CALL gds.wcc.stream('directed', {threshold: 1.0}) // fails: Specifying a threshold requires `relationshipWeightProperty` to be set.
CALL gds.wcc.stream('directed', {seedProperty: 'lat'}) // fails: does not comprise exclusively of long values
CALL gds.wcc.stream('directed', {seedProperty: 'nothing'}) // fails: Seed property `nothing` not found in graph with node properties
CALL gds.triangleCount.stream('directed') // fails: TriangleCount requires relationship projections to be UNDIRECTED.
CALL gds.leiden.stream('directed') // fails: works only with undirected graphs
CALL gds.kmeans.stream('directed', {nodeProperty: 'size'}) // fails: Unsupported node property value type

// Similarities.
:modes nodeSimilarity stream,stats,mutate,write pairs undirected
:modes nodeSimilarity stream,stats pairs undirected relationshipWeightProperty: 'weight', similarityMetric: 'cosine', topK: 2, topN: 6, similarityCutoff: 0.1
:modes nodeSimilarity stream pairs undirected relationshipWeightProperty: 'weight', bottomK: 1, bottomN: 3
:modes nodeSimilarity stream,stats pairs undirected degreeCutoff: 4, upperDegreeCutoff: 4, similarityMetric: 'OVERLAP', useComponents: true
:modes nodeSimilarity.filtered stream,stats,mutate,write pairs mixed sourceNodeFilter: 'L', targetNodeFilter: [$n4, $n5, $n8, $n9]
:modes knn stream,stats,mutate,write pairs directed nodeProperties: ['size', {place: 'EUCLIDEAN'}], topK: 12
:modes knn stream pairs directed nodeProperties: {tags: 'OVERLAP', place: 'PEARSON'}, topK: 12, similarityCutoff: 0.71, sampleRate: 1.0, initialSampler: 'randomWalk'
:modes knn.filtered stream,mutate,write pairs directed nodeProperties: ['tags', 'place'], topK: 12, sourceNodeFilter: $n3, targetNodeFilter: [$n0, $n5], seedTargetNodes: true

// Embeddings and scaling.
:modes fastRP stream,stats,mutate,write nodes undirected embeddingDimension: 3, randomSeed: 1, nodeSelfInfluence: 0.5 // compares: shape
:modes fastRP stream nodes directed embeddingDimension: 4, iterationWeights: [1, 0.5], normalizationStrength: -0.5, propertyRatio: 0.5, featureProperties: ['size', 'place'] // compares: shape
:modes node2vec stream,mutate,write nodes undirected embeddingDimension: 3, iterations: 2, walkLength: 5, embeddingInitializer: 'uniform' // compares: shape
:modes randomWalk stream,stats,mutate nodes undirected sourceNodes: [$n0], walksPerNode: 2, walkLength: 4 // compares: shape
:modes scaleProperties stream,stats,mutate,write nodes directed nodeProperties: ['size', 'place'], scaler: 'MinMax'
UNWIND ['mean', 'max', 'center', 'stdscore', 'log', 'none'] AS scaler CALL gds.scaleProperties.stats('all', {nodeProperties: ['mass'], scaler: scaler}) YIELD scalerStatistics RETURN scaler, scalerStatistics
CALL gds.scaleProperties.stream('directed', {nodeProperties: ['tags'], scaler: 'mean'}) // fails: expected array of length
CALL gds.fastRP.stream('all', {embeddingDimension: 2, propertyRatio: 0.5}) // fails: When `propertyRatio` is non-zero, `featureProperties` may not be empty.
CALL gds.fastRP.stream('all', {embeddingDimension: 2, propertyRatio: 0.5, featureProperties: ['mass']}) // fails: has invalid feature property value `NaN`

// Paths.
:modes shortestPath.dijkstra stream,mutate,write relationships undirected sourceNode: $n0, targetNode: $n11, relationshipWeightProperty: 'weight'
:modes shortestPath.dijkstra stream relationships directed sourceNode: $n2, targetNodes: [$n0, $n6, $n3]
:modes shortestPath.dijkstra write relationships directed sourceNode: $n2, targetNode: $n4, writeCosts: true
:modes shortestPath.astar stream,mutate,write relationships directed sourceNode: $n0, targetNode: $n10, relationshipWeightProperty: 'weight', latitudeProperty: 'lat', longitudeProperty: 'lon'
:modes shortestPath.yens stream,mutate,write relationships undirected sourceNode: $n0, targetNode: $n5, k: 4, relationshipWeightProperty: 'weight'
:modes shortestPath.yens write relationships undirected sourceNode: $n0, targetNode: $n1, k: 1, writeNodeIds: true
:modes allShortestPaths.dijkstra stream,mutate,write relationships directed sourceNode: $n4, relationshipWeightProperty: 'weight'
:modes allShortestPaths.delta stats,mutate,write relationships directed sourceNode: $n4, relationshipWeightProperty: 'weight', delta: 3.0
CALL gds.allShortestPaths.dijkstra.stream('undirected', {sourceNode: $n4, relationshipWeightProperty: 'weight'}) YIELD index, sourceNode, targetNode, totalCost
CALL gds.allShortestPaths.delta.stream('directed', {sourceNode: $n4}) YIELD targetNode, nodeIds, costs
:modes allShortestPaths stream relationships merged relationshipWeightProperty: 'all'
:modes allShortestPaths stream relationships merged
:modes bfs stream,stats,mutate relationships directed sourceNode: $n2, maxDepth: 3
:modes dfs stream,mutate relationships directed sourceNode: $n0, targetNodes: [$n9]
:modes spanningTree stream,stats,mutate,write pairs undirected sourceNode: $n5, relationshipWeightProperty: 'weight', objective: 'maximum'
MATCH (a {k: 0}), (b) WHERE b.k IN [5, 12] CALL gds.shortestPath.dijkstra.stream('directed', {sourceNode: a, targetNode: b}) YIELD nodeIds RETURN gds.util.asNodes(nodeIds) AS nodes
CALL gds.shortestPath.dijkstra.stream('directed', {sourceNode: $n0}) // fails: One of `targetNodes` or `targetNode` parameters must be specified
CALL gds.shortestPath.dijkstra.stream('directed', {sourceNode: 99, targetNode: $n0}) // fails: sourceNode nodes do not exist in the in-memory graph: [99]

// The graph 'signed' has negative weights. The type FLOW has no cycle, and TRAP adds two negative cycles.
UNWIND [['FLOW', 0, 1, 2.0], ['FLOW', 0, 1, 3.0], ['FLOW', 0, 2, 5.0], ['FLOW', 1, 2, 1.0], ['FLOW', 2, 3, -2.0], ['FLOW', 1, 3, 4.0], ['FLOW', 3, 4, 1.5], ['FLOW', 5, 4, 9.0], ['FLOW', 4, 6, 1.0], ['TRAP', 3, 2, 1.0], ['TRAP', 6, 6, -0.5]] AS row MATCH (a {k: row[1]}), (b {k: row[2]}) WITH gds.graph.project('signed', a, b, {relationshipType: row[0], relationshipProperties: {weight: row[3]}}) AS made RETURN made.nodeCount, made.relationshipCount
:modes bellmanFord stats,mutate,write relationships signed sourceNode: $n0, relationshipTypes: ['FLOW'], relationshipWeightProperty: 'weight'
:modes bellmanFord write relationships directed sourceNode: $n7, writeCosts: true
:modes bellmanFord stats,mutate,write relationships signed sourceNode: $n0, relationshipWeightProperty: 'weight'
CALL gds.bellmanFord.stream('signed', {sourceNode: $n0, relationshipTypes: ['FLOW'], relationshipWeightProperty: 'weight', concurrency: 1})
CALL gds.bellmanFord.stream('undirected', {sourceNode: $n4, relationshipWeightProperty: 'weight'}) YIELD sourceNode, targetNode, totalCost, isNegativeCycle
// Neither database promises to find every cycle.
CALL gds.bellmanFord.stream('signed', {sourceNode: $n0, relationshipWeightProperty: 'weight'}) YIELD totalCost, route, isNegativeCycle WHERE length(route) > 1 UNWIND nodes(route)[1..] AS node RETURN node.k, totalCost, isNegativeCycle
CALL gds.bellmanFord.write('signed', {sourceNode: $n4, relationshipWeightProperty: 'weight', writeRelationshipType: 'MADE', writeNegativeCycles: true, writeCosts: true})
MATCH (a)-[r:MADE]->(b) WITH a, b, r, properties(r) AS made DELETE r RETURN a.k AS a, b.k AS b, made
:modes bellmanFord mutate relationships signed sourceNode: $n4, relationshipWeightProperty: 'weight', mutateNegativeCycles: true
CALL gds.bellmanFord.stream.estimate('signed', {sourceNode: $n0}) YIELD nodeCount, relationshipCount
CALL gds.bellmanFord.stream('signed') // fails: No value specified for the mandatory configuration parameter `sourceNode`
CALL gds.dag.topologicalSort.stream('directed')
CALL gds.dag.topologicalSort.stream('signed', {relationshipTypes: ['FLOW'], computeMaxDistanceFromSource: true})
CALL gds.dag.topologicalSort.stream('directed') YIELD nodeId WITH gds.util.asNode(nodeId).k AS k WHERE k < 12 RETURN collect(k) AS sorted
CALL gds.dag.topologicalSort.stream('directed', {relationshipWeightProperty: 'weight'}) // fails: Unexpected configuration key: relationshipWeightProperty
CALL gds.dag.longestPath.stream('signed', {relationshipTypes: ['FLOW'], relationshipWeightProperty: 'weight'})
CALL gds.dag.longestPath.stream('directed') YIELD index, sourceNode, targetNode, totalCost

// Trees.
:modes steinerTree stream,stats,mutate,write pairs directed sourceNode: $n1, targetNodes: [$n0, $n3, $n6, $n10], relationshipWeightProperty: 'weight'
:modes steinerTree stream,stats pairs undirected sourceNode: $n5, targetNodes: [$n5, $n0, $n0, $n12], delta: 1.5, applyRerouting: true
:modes steinerTree stats pairs directed sourceNode: $n1
UNWIND [[0, 5, 10.0], [0, 1, 1.0], [0, 4, 7.0], [1, 2, 1.0], [2, 3, 4.0], [2, 4, 6.0], [5, 3, 3.0]] AS row MATCH (a {k: row[0]}), (b {k: row[1]}) WITH gds.graph.project('detour', a, b, {relationshipProperties: {weight: row[2]}}, {inverseIndexedRelationshipTypes: ['*']}) AS made RETURN made.nodeCount
UNWIND [false, true] AS reroutes CALL gds.steinerTree.stats('detour', {sourceNode: $n0, targetNodes: [$n3, $n4, $n5], relationshipWeightProperty: 'weight', applyRerouting: reroutes}) YIELD totalWeight RETURN reroutes, totalWeight
CALL gds.steinerTree.stream('directed', {sourceNode: $n0, targetNodes: [999999]}) // fails: targetNodes nodes do not exist in the in-memory graph: [999999]
CALL gds.graph.project('prizes', 'Early', {LINK: {orientation: 'UNDIRECTED', properties: 'weight'}}, {nodeProperties: ['mass', 'place']}) YIELD nodeCount
CALL gds.prizeSteinerTree.stream('prizes', {prizeProperty: 'mass', relationshipWeightProperty: 'weight'}) YIELD nodeId, parentId, weight RETURN apoc.coll.sort([node IN gds.util.asNodes([nodeId, parentId]) | node.k]) AS ends, weight
CALL gds.prizeSteinerTree.stream.estimate('prizes', {prizeProperty: 'mass'}) YIELD nodeCount, relationshipCount
CALL gds.prizeSteinerTree.stream('prizes', {prizeProperty: 'place'}) // fails: Unsupported node property value type
CALL gds.prizeSteinerTree.stream('prizes', {prizeProperty: 'nothing'}) // fails: not found in
CALL gds.prizeSteinerTree.stream('directed', {prizeProperty: 'lat'}) // fails: requires relationship projections to be UNDIRECTED.
:modes kSpanningTree write nodes undirected sourceNode: $n1, k: 3, relationshipWeightProperty: 'weight' // compares: groups
:modes kSpanningTree write nodes undirected sourceNode: $n9, k: 3, relationshipWeightProperty: 'weight', objective: 'maximum' // compares: groups
:modes kSpanningTree write nodes undirected sourceNode: $n1, k: 100 // compares: groups
CALL gds.kSpanningTree.write('directed', {sourceNode: $n1, k: 2, writeProperty: 'made'}) // fails: works only with undirected graphs

// Hubs and influence. The library adds an inverse index to the graph of `hits`, so that gets a graph of its own.
CALL gds.graph.project('web', '*', ['LINK', 'ODD'], {relationshipProperties: 'weight'}) YIELD nodeCount
CALL gds.hits.stream('web')
CALL gds.hits.stream('web', {hitsIterations: 2, authProperty: 'a', hubProperty: 'h', partitioning: 'degree', relationshipTypes: ['LINK'], relationshipWeightProperty: 'weight'})
CALL gds.hits.stats('web', {hitsIterations: 3})
CALL gds.hits.mutate('web', {hitsIterations: 3})
CALL gds.hits.mutate('web', {hitsIterations: 1, mutateProperty: 'Score'})
// The library stores the authorities in both properties, so the hubs are only compared in the mode `stream`.
CALL gds.graph.nodeProperties.stream('web', ['auth', 'authScore'])
CALL gds.graph.nodeProperties.stream('web', ['hub', 'hubScore']) // compares: shape
CALL gds.hits.mutate('web', {authProperty: 'other'}) // fails: already exists
CALL gds.hits.write('web', {hitsIterations: 3, writeProperty: 'Score'})
MATCH (n) WITH n, n.authScore AS auth, n.hubScore IS NULL AS lacks REMOVE n.authScore, n.hubScore RETURN n, auth, lacks
CALL gds.hits.stream.estimate('web', {}) YIELD nodeCount, relationshipCount
CALL gds.hits.stream('undirected') // fails: This algorithm requires a directed graph
CALL gds.hits.stream('web', {partitioning: 'x'}) // fails: `X`
:modes influenceMaximization.celf stream,stats,mutate,write nodes signed seedSetSize: 2, propagationProbability: 1.0, monteCarloSimulations: 3
:modes influenceMaximization.celf stream,stats nodes signed seedSetSize: 20, randomSeed: 1 // compares: shape
CALL gds.influenceMaximization.celf.stream('directed') // fails: No value specified for the mandatory configuration parameter `seedSetSize`
CALL gds.influenceMaximization.celf.stream('directed', {seedSetSize: 1, propagationProbability: 0}) // fails: must be within the range [0.01, 1.00].

// Other divisions of the nodes.
:modes modularityOptimization stream nodes undirected // compares: groups
:modes modularityOptimization stats,mutate,write nodes undirected relationshipWeightProperty: 'weight', consecutiveIds: true, batchSize: 100 // compares: shape
:modes modularityOptimization stream nodes undirected seedProperty: 'seed', minCommunitySize: 2, tolerance: 0.01, maxIterations: 3
CALL gds.modularityOptimization.stats('undirected', {relationshipWeightProperty: 'weight'}) YIELD nodes, didConverge, modularity, communityCount, communityDistribution
:modes conductance stream nodes undirected communityProperty: 'seed', relationshipWeightProperty: 'weight'
:modes conductance stream nodes directed communityProperty: 'seed'
:modes conductance stream nodes all communityProperty: 'rank'
CALL gds.conductance.stream('directed') // fails: No value specified for the mandatory configuration parameter `communityProperty`
:modes k1coloring stream,stats,mutate,write nodes undirected
:modes k1coloring stream,write nodes undirected minCommunitySize: 4, maxIterations: 5, batchSize: 100
CALL gds.k1coloring.stats('undirected', {minCommunitySize: 2}) // fails: Unexpected configuration key: minCommunitySize
:modes maxkcut stream,mutate nodes undirected k: 3, iterations: 2, vnsMaxNeighborhoodOrder: 2, randomSeed: 1, concurrency: 1 // compares: shape
UNWIND ['directed', 'undirected'] AS name CALL gds.maxkcut.mutate(name, {mutateProperty: 'part', relationshipWeightProperty: 'weight', iterations: 200, vnsMaxNeighborhoodOrder: 5}) YIELD cutCost RETURN name, cutCost
CALL gds.maxkcut.stream('undirected', {k: 100, minCommunitySize: 13})
CALL gds.maxkcut.stream('undirected', {k: 1}) // fails: Value for `k` was `1`, but must be within the range [2, 127].
:modes sllpa stats nodes undirected maxIterations: 30, minAssociationStrength: 0.1
:modes sllpa mutate,write nodes undirected maxIterations: 1 // compares: shape
CALL gds.sllpa.stream('undirected', {maxIterations: 1}) YIELD values RETURN keys(values), size(values.communityIds), count(DISTINCT values.communityIds)
CALL gds.sllpa.stream('undirected', {maxIterations: 20, minAssociationStrength: 1}) YIELD nodeId, values RETURN nodeId, size(values.communityIds)
CALL gds.sllpa.stream('undirected') // fails: No value specified for the mandatory configuration parameter `maxIterations`
UNWIND ['undirected', 'single'] AS name CALL gds.triangles(name) YIELD nodeA, nodeB, nodeC RETURN name, [node IN gds.util.asNodes([nodeA, nodeB, nodeC]) | node.k] AS nodes
CALL gds.triangles('directed') // fails: TriangleCount requires relationship projections to be UNDIRECTED.

// Older names.
CALL gds.alpha.triangles('undirected') YIELD nodeA RETURN count(*)
CALL gds.alpha.conductance.stream('undirected', {communityProperty: 'seed'})
CALL gds.alpha.hits.stats('web') YIELD ranIterations
CALL gds.alpha.sllpa.stats('undirected', {maxIterations: 2}) YIELD ranIterations
CALL gds.alpha.maxkcut.stream('undirected') YIELD communityId RETURN count(DISTINCT communityId)
CALL gds.alpha.kSpanningTree.write('undirected', {sourceNode: $n1, k: 3, writeProperty: 'made'}) YIELD effectiveNodeCount
CALL gds.beta.steinerTree.stats('directed', {sourceNode: $n1, targetNodes: $n5}) YIELD totalWeight
CALL gds.beta.k1coloring.stats('undirected') YIELD colorCount
CALL gds.beta.modularityOptimization.stream('undirected') YIELD communityId RETURN count(DISTINCT communityId)
CALL gds.beta.influenceMaximization.celf.stats.estimate('directed', {seedSetSize: 1}) YIELD nodeCount
CALL gds.alpha.scc.write('merged')
CALL gds.alpha.closeness.harmonic.stream('directed')
CALL gds.alpha.closeness.harmonic.write('directed') YIELD nodes, writeProperty
CALL gds.beta.closeness.write('directed', {writeProperty: 'made'}) YIELD nodePropertiesWritten, writeProperty
CALL gds.beta.closeness.mutate('directed', {mutateProperty: 'made'}) YIELD nodePropertiesWritten, mutateProperty
MATCH (n) RETURN n, n.componentId IS NULL AS lacks, n.centrality, n.made
CALL gds.graph.streamNodeProperty('directed', 'made')
CALL gds.graph.removeNodeProperties('directed', 'made') YIELD nodeProperties
CALL gds.beta.leiden.stats('undirected') YIELD communityCount
CALL gds.beta.listProgress('nothing') // fails: No task with job id `nothing` was found.

// Functions.
RETURN gds.version() AS version, gds.isLicensed() AS isLicensed, gds.util.NaN() AS nan, gds.util.infinity() AS infinity, gds.util.asNode(99) AS missing
UNWIND [1, 1.5, null, 0.0 / 0.0, -1.0 / 0.0] AS value RETURN value, gds.util.isFinite(value) AS isFinite, gds.util.isInfinite(value) AS isInfinite
UNWIND [[[1, 1, 2], [1, 2, 2.0]], [[0, 0], [1, null]], [[1, 2, 4], [2, -1, 0.5]], [[1, 1], [1, 2]]] AS pair WITH pair[0] AS a, pair[1] AS b RETURN a, gds.similarity.cosine(a, b), gds.similarity.euclidean(a, b), gds.similarity.euclideanDistance(a, b), gds.similarity.pearson(a, b), gds.similarity.jaccard(a, b), gds.similarity.overlap(a, b)
RETURN gds.similarity.jaccard([], []) AS a, gds.similarity.jaccard(null, [1]) AS b, gds.similarity.overlap([], [1]) AS c
RETURN gds.similarity.cosine([1], [1, 2]) // fails: Vectors must be non-empty and of the same size
UNWIND [{}, {direction: 'OUTGOING'}, {direction: 'incoming', relationshipQuery: 'ODD'}] AS config MATCH (a), (b) WHERE a.k IN [0, 2] AND b.k IN [0, 1, 2, 4, 12] RETURN config.direction AS direction, a.k, b.k, gds.alpha.linkprediction.adamicAdar(a, b, config), gds.alpha.linkprediction.commonNeighbors(a, b, config), gds.alpha.linkprediction.preferentialAttachment(a, b, config), gds.alpha.linkprediction.resourceAllocation(a, b, config), gds.alpha.linkprediction.totalNeighbors(a, b, config), gds.alpha.linkprediction.sameCommunity(a, b, 'seed')
CALL gds.version()
CALL gds.list('wcc.stats') YIELD name, signature, type
// A label or type that has no members at the moment gives an empty projection.
CREATE (a:Gone)-[:GONE {lost: 1.0}]->(b:Gone) DETACH DELETE a, b
CALL gds.graph.project('nodes', 'Early', {GONE: {properties: 'lost'}}) YIELD nodeCount, relationshipCount
CALL gds.pageRank.stream('nodes', {relationshipWeightProperty: 'lost'})
CALL gds.graph.project('some', ['Early', 'Gone'], {LINK: {}, GONE: {properties: 'lost'}}) YIELD nodeCount, relationshipCount
CALL gds.graph.project('none', 'Gone', 'GONE') YIELD nodeCount, relationshipCount
CALL gds.wcc.stats('none') YIELD componentCount
CALL gds.graph.project.estimate('Gone', 'GONE') YIELD nodeCount, relationshipCount
// With seedTargetNodes, the cutoff does not apply to the chosen targets.
CALL gds.knn.filtered.stream('directed', {nodeProperties: 'size', topK: 2, targetNodeFilter: [$n0, $n5], similarityCutoff: 0.2, seedTargetNodes: true})
CALL gds.knn.filtered.stream('directed', {nodeProperties: 'size', topK: 12, targetNodeFilter: [$n0, $n5], similarityCutoff: 0.2})
CALL gds.knn.filtered.stream('directed', {nodeProperties: 'size', topK: 12, similarityCutoff: 0.2, seedTargetNodes: true})
// The older aggregating function has separate maps for the nodes, the relationship and the configuration.
MATCH (a)-[r:LINK]->(b) WITH gds.alpha.graph.project('older', a, b, {sourceNodeLabels: 'A', targetNodeLabels: 'A'}, {relationshipType: 'R', properties: {w: r.weight}}) AS made RETURN made.nodeCount, made.relationshipCount
CALL gds.graph.relationshipProperty.stream('older', 'w', ['R'])
MATCH (a)-[:LINK]->(b) WITH gds.alpha.graph.project('both', a, b, {}, {}, {undirectedRelationshipTypes: ['*']}) AS made RETURN made.nodeCount, made.relationshipCount
MATCH (a)-[:LINK]->(b) WITH gds.alpha.graph.project('half', a, b, {sourceNodeLabels: 'A'}) AS made RETURN made.nodeCount, made.relationshipCount
