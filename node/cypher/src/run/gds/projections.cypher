// [Graph algorithms: projections]

// READ gds.graph.project(graphName :: STRING, nodeProjection :: ANY, relationshipProjection :: ANY,
//   configuration = {} :: MAP) :: (nodeProjection :: MAP, relationshipProjection :: MAP, graphName :: STRING,
//   nodeCount :: INTEGER, relationshipCount :: INTEGER, projectMillis :: INTEGER)
// Copies the nodes of some labels and the relationships of some types into a named projection.

// READ gds.graph.project.estimate(nodeProjection :: ANY, relationshipProjection :: ANY,
//   configuration = {} :: MAP) :: (requiredMemory :: STRING, treeView :: STRING, mapView :: MAP, bytesMin :: INTEGER,
//   bytesMax :: INTEGER, nodeCount :: INTEGER, relationshipCount :: INTEGER, heapPercentageMin :: FLOAT,
//   heapPercentageMax :: FLOAT)
// Returns the memory that `gds.graph.project` would need.

// READ gds.graph.project.cypher(graphName :: STRING, nodeQuery :: STRING, relationshipQuery :: STRING,
//   configuration = {} :: MAP) :: (nodeQuery :: STRING, relationshipQuery :: STRING, graphName :: STRING,
//   nodeCount :: INTEGER, relationshipCount :: INTEGER, projectMillis :: INTEGER)
// Makes a projection of the rows of two statements. The first returns `id`, and the second `source` and `target`. They
// may also return `labels` and `type`. Other columns become properties.

// READ gds.graph.project.cypher.estimate(nodeQuery :: STRING, relationshipQuery :: STRING,
//   configuration = {} :: MAP) :: (requiredMemory :: STRING, treeView :: STRING, mapView :: MAP, bytesMin :: INTEGER,
//   bytesMax :: INTEGER, nodeCount :: INTEGER, relationshipCount :: INTEGER, heapPercentageMin :: FLOAT,
//   heapPercentageMax :: FLOAT)
// Runs the two statements, and returns the memory that `gds.graph.project.cypher` would need.

// READ gds.graph.filter(graphName :: STRING, fromGraphName :: STRING, nodeFilter :: STRING,
//   relationshipFilter :: STRING, configuration = {} :: MAP) :: (fromGraphName :: STRING, nodeFilter :: STRING,
//   relationshipFilter :: STRING, graphName :: STRING, nodeCount :: INTEGER, relationshipCount :: INTEGER,
//   projectMillis :: INTEGER)
// Makes a projection of the nodes `n` and the relationships `r` of another one that pass two conditions. The condition
// `'*'` is always true.

// READ gds.graph.sample.rwr(graphName :: STRING, fromGraphName :: STRING,
//   configuration = {} :: MAP) :: (fromGraphName :: STRING, startNodeCount :: INTEGER, graphName :: STRING,
//   nodeCount :: INTEGER, relationshipCount :: INTEGER, projectMillis :: INTEGER)
// Makes a projection of the nodes of another one that random walks with restarts visit, and of their relationships.

// READ gds.graph.sample.cnarw(graphName :: STRING, fromGraphName :: STRING,
//   configuration = {} :: MAP) :: (fromGraphName :: STRING, startNodeCount :: INTEGER, graphName :: STRING,
//   nodeCount :: INTEGER, relationshipCount :: INTEGER, projectMillis :: INTEGER)
// Does the same as `gds.graph.sample.rwr`, with walks that prefer steps between nodes with few common neighbours.

// READ gds.graph.sample.cnarw.estimate(fromGraphName :: STRING, configuration = {} :: MAP) :: (requiredMemory :: STRING,
//   treeView :: STRING, mapView :: MAP, bytesMin :: INTEGER, bytesMax :: INTEGER, nodeCount :: INTEGER,
//   relationshipCount :: INTEGER, heapPercentageMin :: FLOAT, heapPercentageMax :: FLOAT)
// Returns the memory that `gds.graph.sample.cnarw` would reserve.

// READ gds.graph.generate(graphName :: STRING, nodeCount :: INTEGER, averageDegree :: INTEGER,
//   configuration = {} :: MAP) :: (name :: STRING, nodes :: INTEGER, relationships :: INTEGER,
//   generateMillis :: INTEGER, relationshipSeed :: INTEGER, averageDegree :: FLOAT, relationshipDistribution :: ANY,
//   relationshipProperty :: ANY)
// Makes a projection of a random graph. Its nodes have the ids from 0 on, and are not in the database.

// READ gds.graph.exists(graphName :: STRING) :: (graphName :: STRING, exists :: BOOLEAN)
// Tells whether the user has a projection of this name.

// READ gds.graph.list(graphName = '' :: STRING) :: (degreeDistribution :: MAP, graphName :: STRING,
//   database :: STRING, databaseLocation :: STRING, memoryUsage :: STRING, sizeInBytes :: INTEGER,
//   nodeCount :: INTEGER, relationshipCount :: INTEGER, configuration :: MAP, density :: FLOAT,
//   creationTime :: ZONED DATETIME, modificationTime :: ZONED DATETIME, schema :: MAP, schemaWithOrientation :: MAP)
// Describes one projection, or all that the user may see in this database.

// READ gds.graph.drop(graphName :: ANY, failIfMissing = true :: BOOLEAN, dbName = '' :: STRING,
//   username = '' :: STRING) :: (graphName :: STRING, database :: STRING, databaseLocation :: STRING,
//   memoryUsage :: STRING, sizeInBytes :: INTEGER, nodeCount :: INTEGER, relationshipCount :: INTEGER,
//   configuration :: MAP, density :: FLOAT, creationTime :: ZONED DATETIME, modificationTime :: ZONED DATETIME,
//   schema :: MAP, schemaWithOrientation :: MAP)
// Drops one projection or a list of them, and frees their memory.

// READ gds.graph.nodeProperty.stream(graphName :: STRING, nodeProperties :: STRING, nodeLabels = ['*'] :: ANY,
//   configuration = {} :: MAP) :: (nodeId :: INTEGER, propertyValue :: ANY, nodeLabels :: LIST<STRING>)
// Returns one property of the nodes of a projection.

// READ gds.graph.nodeProperties.stream(graphName :: STRING, nodeProperties :: ANY, nodeLabels = ['*'] :: ANY,
//   configuration = {} :: MAP) :: (nodeId :: INTEGER, nodeProperty :: STRING, propertyValue :: ANY,
//   nodeLabels :: LIST<STRING>)
// Returns several properties of the nodes of a projection.

// WRITE gds.graph.nodeProperties.write(graphName :: STRING, nodeProperties :: ANY, nodeLabels = ['*'] :: ANY,
//   configuration = {} :: MAP) :: (writeMillis :: INTEGER, graphName :: STRING, nodeProperties :: LIST<STRING>,
//   propertiesWritten :: INTEGER, configuration :: MAP)
// Writes properties of the nodes of a projection to the database. A map in the list gives a property another key.

// READ gds.graph.nodeProperties.drop(graphName :: STRING, nodeProperties :: ANY,
//   configuration = {} :: MAP) :: (graphName :: STRING, nodeProperties :: LIST<STRING>, propertiesRemoved :: INTEGER)
// Removes properties from the nodes of a projection.

// READ gds.graph.nodeLabel.mutate(graphName :: STRING, nodeLabel :: STRING,
//   configuration :: MAP) :: (mutateMillis :: INTEGER, graphName :: STRING, nodeLabel :: STRING,
//   nodeLabelsWritten :: INTEGER, nodeCount :: INTEGER, configuration :: MAP)
// Gives a label to those nodes of a projection that pass the option `nodeFilter`.

// WRITE gds.graph.nodeLabel.write(graphName :: STRING, nodeLabel :: STRING,
//   configuration :: MAP) :: (writeMillis :: INTEGER, graphName :: STRING, nodeLabel :: STRING, nodeCount :: INTEGER,
//   nodeLabelsWritten :: INTEGER, configuration :: MAP)
// Gives a label in the database to those nodes of a projection that pass the option `nodeFilter`.

// READ gds.graph.relationships.stream(graphName :: STRING, relationshipTypes = ['*'] :: ANY,
//   configuration = {} :: MAP) :: (sourceNodeId :: INTEGER, targetNodeId :: INTEGER, relationshipType :: STRING)
// Returns the relationships of a projection.

// READ gds.graph.relationshipProperty.stream(graphName :: STRING, relationshipProperty :: STRING,
//   relationshipTypes = ['*'] :: ANY, configuration = {} :: MAP) :: (sourceNodeId :: INTEGER, targetNodeId :: INTEGER,
//   relationshipType :: STRING, propertyValue :: INTEGER | FLOAT)
// Returns the relationships of a projection with one of their properties.

// READ gds.graph.relationshipProperties.stream(graphName :: STRING, relationshipProperties :: LIST<STRING>,
//   relationshipTypes = ['*'] :: ANY, configuration = {} :: MAP) :: (sourceNodeId :: INTEGER, targetNodeId :: INTEGER,
//   relationshipType :: STRING, relationshipProperty :: STRING, propertyValue :: INTEGER | FLOAT)
// Returns the relationships of a projection with several of their properties.

// WRITE gds.graph.relationship.write(graphName :: STRING, relationshipType :: STRING,
//   relationshipProperty = '' :: STRING, configuration = {} :: MAP) :: (writeMillis :: INTEGER, graphName :: STRING,
//   relationshipType :: STRING, relationshipProperty :: STRING, relationshipsWritten :: INTEGER,
//   propertiesWritten :: INTEGER, configuration :: MAP)
// Creates the relationships of one projected type in the database, with at most one property.

// WRITE gds.graph.relationshipProperties.write(graphName :: STRING, relationshipType :: STRING,
//   relationshipProperties :: LIST<STRING>, configuration :: MAP) :: (writeMillis :: INTEGER, graphName :: STRING,
//   relationshipType :: STRING, relationshipProperties :: LIST<STRING>, relationshipsWritten :: INTEGER,
//   propertiesWritten :: INTEGER, configuration :: MAP)
// Creates the relationships of one projected type in the database, with several properties.

// READ gds.graph.relationships.drop(graphName :: STRING, relationshipType :: STRING) :: (graphName :: STRING,
//   relationshipType :: STRING, deletedRelationships :: INTEGER, deletedProperties :: MAP)
// Removes a type of relationships from a projection.

// READ gds.graph.relationships.toUndirected(graphName :: STRING,
//   configuration = {} :: MAP) :: (inputRelationships :: INTEGER, relationshipsWritten :: INTEGER,
//   mutateMillis :: INTEGER, postProcessingMillis :: INTEGER, preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, configuration :: MAP)
// Adds an undirected copy of a type of relationships to a projection.

// READ gds.graph.relationships.toUndirected.estimate(graphNameOrConfiguration :: ANY,
//   algoConfiguration :: MAP) :: (requiredMemory :: STRING, treeView :: STRING, mapView :: MAP, bytesMin :: INTEGER,
//   bytesMax :: INTEGER, nodeCount :: INTEGER, relationshipCount :: INTEGER, heapPercentageMin :: FLOAT,
//   heapPercentageMax :: FLOAT)
// Returns the memory that `gds.graph.relationships.toUndirected` would need on a projection that exists.

// READ gds.collapsePath.mutate(graphName :: STRING, configuration = {} :: MAP) :: (preProcessingMillis :: INTEGER,
//   computeMillis :: INTEGER, mutateMillis :: INTEGER, relationshipsWritten :: INTEGER, configuration :: MAP)
// Adds a relationship between the ends of the paths whose types are one of the lists in the option `pathTemplates`.

// DBMS gds.listProgress(jobId = '' :: STRING) :: (username :: STRING, jobId :: STRING, taskName :: STRING,
//   progress :: STRING, progressBar :: STRING, status :: STRING, timeStarted :: LOCAL TIME, elapsedTime :: STRING)
// Lists the running jobs that the user may see in this database, with their progress.

// AGGREGATE gds.graph.project(graphName :: STRING, sourceNode :: ANY, targetNode = null :: ANY,
//   dataConfig = null :: ANY, configuration = null :: ANY) :: MAP
// Makes a projection of the rows of a statement. Each row adds a node, or two nodes and a relationship.

// FUNCTION gds.graph.exists(graphName :: STRING) :: BOOLEAN
// Tells whether the user has a projection of this name.
COLLECT { CALL gds.graph.exists(graphName) YIELD exists RETURN exists }[0]

// FUNCTION gds.util.nodeProperty(graphName :: STRING, nodeId :: ANY, propertyKey :: STRING,
//   nodeLabel = '*' :: STRING) :: ANY
// Returns a property that a node has in a projection. For many nodes, `gds.graph.nodeProperty.stream` is much faster.
COLLECT { CALL kotoba.projectedProperty(graphName, nodeId, propertyKey, nodeLabel) YIELD value RETURN value }[0]

// READ kotoba.projections() :: (database :: STRING, user :: STRING, graphName :: STRING, sizeInBytes :: INTEGER)
// Lists the projections of all databases. A user who is no admin sees only their own.

// READ kotoba.projectedProperty(graphName :: STRING, nodeId :: ANY, propertyKey :: STRING,
//   nodeLabel :: STRING) :: (value :: ANY)
// Does the work of the function `gds.util.nodeProperty`.
