// The samples and the generated graphs are random, so only what their options determine is compared.
CALL gds.graph.project('directed', '*', 'LINK', {relationshipProperties: 'weight', nodeProperties: ['seed', 'place']}) YIELD nodeCount
CALL gds.graph.project('undirected', 'Item', {LINK: {orientation: 'UNDIRECTED', properties: 'weight'}}) YIELD nodeCount
CALL gds.graph.project('mixed', {Early: {properties: 'mass'}, Late: {}}, ['LINK', {ODD: {properties: {weight: {defaultValue: 1.0}}}, BACK: {type: 'LINK', orientation: 'REVERSE'}}]) YIELD nodeCount

// Samples.
CALL gds.graph.sample.rwr('sample', 'directed') // compares: shape
CALL gds.graph.list('sample') YIELD nodeCount, configuration, databaseLocation
CALL gds.graph.sample.rwr('end', 'directed', {startNodes: [$n8], samplingRatio: 0.3, restartProbability: 0.5, randomSeed: 1, concurrency: 1, relationshipWeightProperty: 'weight'})
CALL gds.graph.nodeProperties.stream('end', ['seed', 'place'])
CALL gds.graph.relationshipProperty.stream('end', 'weight')
CALL gds.graph.list('end') YIELD schemaWithOrientation
CALL gds.degree.write('end', {writeProperty: 'made'}) YIELD nodePropertiesWritten
MATCH (n) WITH n, n.made AS made REMOVE n.made RETURN n.k, made
MATCH (n {k: 10}) CALL gds.graph.sample.cnarw('aware', 'directed', {startNodes: [n], concurrency: 1}) YIELD graphName, fromGraphName, nodeCount, relationshipCount, startNodeCount RETURN graphName, fromGraphName, nodeCount, relationshipCount, startNodeCount
CALL gds.graph.relationships.stream('aware')
CALL gds.alpha.graph.sample.rwr('older', 'directed', {startNodes: $n10, concurrency: 1})
CALL gds.graph.sample.rwr('whole', 'undirected', {samplingRatio: 1, concurrency: 1}) YIELD nodeCount, relationshipCount
CALL gds.graph.list('whole') YIELD schemaWithOrientation, degreeDistribution
CALL gds.graph.sample.rwr('part', 'mixed', {nodeLabels: ['Early'], relationshipTypes: ['ODD'], samplingRatio: 1.0, concurrency: 1}) YIELD nodeCount, relationshipCount
CALL gds.graph.list('part') YIELD schemaWithOrientation
CALL gds.graph.relationshipProperty.stream('part', 'weight')
CALL gds.graph.sample.rwr('alone', 'mixed', {startNodes: [$n12], samplingRatio: 0.08, concurrency: 1})
CALL gds.graph.list('alone') YIELD schemaWithOrientation
UNWIND [0.04, 0.1, 0.2, 0.5, 0.62, 0.99] AS ratio CALL gds.graph.sample.rwr('of ' + ratio, 'undirected', {samplingRatio: ratio, concurrency: 1}) YIELD nodeCount RETURN ratio, nodeCount
UNWIND [0.2, 0.3, 0.5, 0.62] AS ratio CALL gds.graph.sample.rwr('strata of ' + ratio, 'mixed', {samplingRatio: ratio, nodeLabelStratification: true, concurrency: 1}) YIELD graphName CALL gds.degree.stream(graphName) YIELD nodeId WITH ratio, gds.util.asNode(nodeId) AS n RETURN ratio, n:Early, n:Late, count(*)
CALL gds.graph.sample.cnarw.estimate('directed') YIELD nodeCount, relationshipCount
CALL gds.graph.sample.cnarw.estimate('mixed', {nodeLabels: ['Early'], samplingRatio: 0.5}) YIELD nodeCount
CALL gds.graph.sample.rwr('new', 'directed', {samplingRatio: 0}) // fails: Value for `samplingRatio` was `0.0`, but must be within the range (0.00, 1.00].
CALL gds.graph.sample.cnarw('new', 'directed', {restartProbability: 1}) // fails: Value for `restartProbability` was `1.0`, but must be within the range (0.00, 1.00).
CALL gds.graph.sample.rwr('new', 'directed', {relationshipWeightProperty: 'nothing'}) // fails: Property 'nothing' does not exist for relationships with type
CALL gds.graph.sample.rwr('new', 'directed', {relationshipTypes: ['NOTHING']}) // fails: NOTHING
CALL gds.graph.sample.rwr('directed', 'directed') // fails: A graph with name 'directed' already exists.
CALL gds.graph.sample.rwr('new', 'nothing') // fails: Graph with name `nothing` does not exist
CALL gds.graph.sample.cnarw.estimate('nothing') // fails: Graph with name `nothing` does not exist

// Collapsed paths.
:modes collapsePath mutate relationships mixed pathTemplates: [['LINK', 'LINK']]
:modes collapsePath mutate relationships mixed pathTemplates: [['LINK', 'BACK']]
:modes collapsePath mutate relationships mixed pathTemplates: [['LINK', 'BACK']], allowSelfLoops: true
:modes collapsePath mutate relationships mixed pathTemplates: [['ODD', 'BACK', 'LINK'], ['BACK', 'ODD', 'LINK']]
:modes collapsePath mutate relationships mixed pathTemplates: [['LINK'], ['LINK'], ['ODD']]
:modes collapsePath mutate relationships mixed pathTemplates: [['ODD'], ['ODD', 'ODD'], ['ODD', 'ODD', 'ODD']], allowSelfLoops: true
:modes collapsePath mutate relationships mixed pathTemplates: [['ODD', 'ODD']], nodeLabels: ['Early'], relationshipTypes: ['ODD']
:modes beta.collapsePath mutate relationships undirected pathTemplates: [['LINK', 'LINK', 'LINK']]
:modes collapsePath mutate relationships undirected pathTemplates: [['LINK', 'LINK', 'LINK']], allowSelfLoops: true
CALL gds.collapsePath.mutate('undirected', {pathTemplates: [['LINK', 'LINK']], mutateRelationshipType: 'FAR'}) YIELD relationshipsWritten
CALL gds.graph.list('undirected') YIELD schemaWithOrientation
CALL gds.collapsePath.mutate('mixed', {mutateRelationshipType: 'NEW'}) // fails: No value specified for the mandatory configuration parameter `pathTemplates`
CALL gds.collapsePath.mutate('mixed', {pathTemplates: [['LINK']]}) // fails: No value specified for the mandatory configuration parameter `mutateRelationshipType`
CALL gds.collapsePath.mutate('mixed', {pathTemplates: [['LINK']], mutateRelationshipType: 'ODD'}) // fails: Relationship type `ODD` already exists in the in-memory graph.
CALL gds.collapsePath.mutate('mixed', {pathTemplates: [['NOTHING']], mutateRelationshipType: 'NEW'}) // fails: NOTHING
CALL gds.collapsePath.mutate('mixed', {pathTemplates: [['*']], mutateRelationshipType: 'NEW'}) // fails: `*`
CALL gds.collapsePath.mutate('mixed', {pathTemplates: [['LINK']], mutateRelationshipType: 'NEW', colour: 1}) // fails: Unexpected configuration key: colour

// Estimates.
CALL gds.kmeans.stats.estimate('directed', {nodeProperty: 'place'}) YIELD nodeCount, relationshipCount
CALL gds.graph.relationships.toUndirected.estimate('directed', {relationshipType: 'LINK', mutateRelationshipType: 'BOTH'}) YIELD nodeCount, relationshipCount
CALL gds.graph.list('directed') YIELD relationshipCount

// Generated graphs.
CALL gds.graph.generate('random', 10, 3)
CALL gds.graph.list('random') YIELD degreeDistribution, density, schemaWithOrientation, configuration RETURN degreeDistribution, density, schemaWithOrientation, configuration {.orientation, .aggregation, .allowSelfLoops, .relationshipDistribution, .relationshipProperty} AS options
CALL gds.graph.relationships.stream('random') YIELD sourceNodeId AS a, targetNodeId AS b, relationshipType RETURN a, relationshipType, count(*), any(end IN collect(b) WHERE end = a OR end > 9) AS odd
CALL gds.degree.write('random', {writeProperty: 'made'}) // fails: The provided graph does not support `write` execution mode.
CALL gds.beta.graph.generate('pair', 2, 3, {orientation: 'UNDIRECTED', aggregation: 'SUM', relationshipSeed: 4, relationshipProperty: {name: 'w', type: 'FIXED', value: 2}})
CALL gds.graph.list('pair') YIELD schemaWithOrientation
CALL gds.graph.relationshipProperty.stream('pair', 'w') YIELD sourceNodeId AS a, targetNodeId AS b, propertyValue RETURN a, b, propertyValue
CALL gds.shortestPath.dijkstra.stream('pair', {sourceNode: 0, targetNode: 1}) YIELD nodeIds AS steps, path RETURN steps, path
CALL gds.graph.generate('loop', 1, 2, {allowSelfLoops: true, aggregation: 'SINGLE'})
CALL gds.graph.generate('reversed', 50, 2, {orientation: 'REVERSE', relationshipProperty: {name: 'w', type: 'random', min: 5.0, max: 6.0}})
CALL gds.graph.relationshipProperty.stream('reversed', 'w') YIELD propertyValue AS w RETURN floor(min(w)), ceil(max(w)), count(DISTINCT w)
UNWIND ['random', 'power_law'] AS kind CALL gds.graph.generate('by ' + kind, 2000, 4, {relationshipDistribution: kind, relationshipSeed: 1}) YIELD name, relationships, relationshipDistribution CALL gds.degree.stats(name) YIELD centralityDistribution AS outgoing CALL gds.degree.stats(name, {orientation: 'REVERSE'}) YIELD centralityDistribution AS incoming RETURN relationshipDistribution, round(relationships / 1000.0), outgoing.max > 100, incoming.max > 100, round(incoming.p50)
CALL gds.graph.sample.rwr('of random', 'random', {samplingRatio: 0.5, concurrency: 1}) YIELD nodeCount
CALL gds.graph.generate('random', 10, 3) // fails: A graph with name 'random' already exists.
CALL gds.graph.generate('new', 0, 3) // fails: Must provide positive nodeCount
CALL gds.graph.generate('new', 3, -1) // fails: Must provide positive averageDegree
CALL gds.graph.generate('new', 3, 1, {concurrency: 2}) // fails: Unexpected configuration key: concurrency
CALL gds.graph.generate('new', 3, 1, {relationshipDistribution: 'EVEN'}) // fails: `EVEN` is not supported
CALL gds.graph.generate('new', 3, 1, {relationshipProperty: {name: 'w', type: 'EVEN'}}) // fails: Unknown Relationship property generator: EVEN
CALL gds.graph.generate('new', 3, 1, {relationshipProperty: {name: 'w', type: 'FIXED'}}) // fails: No value specified for the mandatory configuration parameter `value`
CALL gds.graph.generate('new', 3, 1, {relationshipProperty: {type: 'RANDOM'}}) // fails: No value specified for the mandatory configuration parameter `name`
CALL gds.graph.generate('new', 3, 1, {relationshipProperty: {name: 'w', type: 'RANDOM', min: 1.0}}) // fails: Max value must be greater than min value

// There are no pipelines and no models.
CALL gds.pipeline.list()
CALL gds.pipeline.list('nothing')
CALL gds.pipeline.list(' ') // fails: `pipelineName` can not be null or blank
CALL gds.pipeline.exists('nothing')
CALL gds.pipeline.exists(null) // fails: `pipelineName` can not be null or blank
CALL gds.pipeline.drop('nothing', false)
CALL gds.pipeline.drop('100%s') // fails: Pipeline with name `100%s` does not exist
CALL gds.beta.pipeline.list()
CALL gds.beta.pipeline.exists('nothing')
CALL gds.beta.pipeline.drop('nothing', false)
CALL gds.model.list()
CALL gds.model.list(null)
CALL gds.model.list() YIELD modelName, modelInfo CALL gds.model.drop(modelName) YIELD loaded RETURN count(modelInfo.modelType)
CALL gds.model.exists('nothing')
CALL gds.model.exists('') // fails: `modelName` can not be null or blank
CALL gds.model.drop('nothing', false)
CALL gds.model.drop('nothing') // fails: Model with name `nothing` does not exist.
CALL gds.beta.model.list()
CALL gds.beta.model.exists('nothing')
CALL gds.beta.model.drop('nothing', false)
CALL gds.beta.model.drop('nothing') // fails: Model with name `nothing` does not exist.
