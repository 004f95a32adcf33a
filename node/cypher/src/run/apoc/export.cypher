// [APOC: exports]

// READ apoc.export.csv.all(file :: STRING, config :: MAP) :: (file :: STRING, source :: STRING, format :: STRING,
//   nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER, rows :: INTEGER,
//   batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Returns the graph as CSV, with `batchSize` lines in each row. The file must be null, and `config` must have `stream:
// true`. It also takes `delim`, `quotes`, `differentiateNulls` and `useTypes`.

// READ apoc.export.csv.data(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, file :: STRING,
//   config :: MAP) :: (file :: STRING, source :: STRING, format :: STRING, nodes :: INTEGER,
//   relationships :: INTEGER, properties :: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER,
//   batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.csv.all`, for some nodes and relationships.

// READ apoc.export.csv.graph(graph :: MAP, file :: STRING, config :: MAP) :: (file :: STRING, source :: STRING,
//   format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER,
//   rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.csv.all`, for the lists `nodes` and `relationships` of a map.

// READ apoc.export.csv.query(query :: STRING, file :: STRING, config :: MAP) :: (file :: STRING, source :: STRING,
//   format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER,
//   rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.csv.all`, for the rows of a statement. `config.params` has its parameters.

// READ apoc.export.cypher.all(file = '' :: STRING, config = {} :: MAP) :: (file :: STRING, batches :: INTEGER,
//   source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER,
//   time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, cypherStatements :: ANY, nodeStatements :: ANY,
//   relationshipStatements :: ANY, schemaStatements :: ANY, cleanupStatements :: ANY)
// Returns a script that creates the graph and its schema, with `batchSize` nodes and relationships in each row. The
// file must be null, and `config` must have `stream: true`. It also takes `format`, `cypherFormat` (`create` or
// `updateAll`), `useOptimizations`, `separateFiles`, `ifNotExists`, `saveIndexNames`, `saveConstraintNames`,
// `awaitForIndexes` and `multipleRelationshipsWithType`. Without the last, `updateAll` merges parallel relationships.

// READ apoc.export.cypher.data(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, file = '' :: STRING,
//   config = {} :: MAP) :: (file :: STRING, batches :: INTEGER, source :: STRING, format :: STRING,
//   nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER, rows :: INTEGER,
//   batchSize :: INTEGER, cypherStatements :: ANY, nodeStatements :: ANY, relationshipStatements :: ANY,
//   schemaStatements :: ANY, cleanupStatements :: ANY)
// Works like `apoc.export.cypher.all`, for some nodes and relationships.

// READ apoc.export.cypher.graph(graph :: MAP, file :: STRING, config = {} :: MAP) :: (file :: STRING,
//   batches :: INTEGER, source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER,
//   properties :: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, cypherStatements :: ANY,
//   nodeStatements :: ANY, relationshipStatements :: ANY, schemaStatements :: ANY, cleanupStatements :: ANY)
// Works like `apoc.export.cypher.all`, for the lists `nodes` and `relationships` of a map.

// READ apoc.export.cypher.query(statement :: STRING, file = '' :: STRING, config = {} :: MAP) :: (file :: STRING,
//   batches :: INTEGER, source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER,
//   properties :: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, cypherStatements :: ANY,
//   nodeStatements :: ANY, relationshipStatements :: ANY, schemaStatements :: ANY, cleanupStatements :: ANY)
// Works like `apoc.export.cypher.all`, for the nodes and relationships that a statement returns. `config` also takes
// `params` and `nodesOfRelationships`.

// READ apoc.export.cypher.schema(file = '' :: STRING, config = {} :: MAP) :: (file :: STRING, batches :: INTEGER,
//   source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER,
//   time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, cypherStatements :: ANY, nodeStatements :: ANY,
//   relationshipStatements :: ANY, schemaStatements :: ANY, cleanupStatements :: ANY)
// Works like `apoc.export.cypher.all`, for the indexes and constraints alone.

// READ apoc.export.graphml.all(file :: STRING, config :: MAP) :: (file :: STRING, source :: STRING,
//   format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER,
//   rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Returns the graph as GraphML in one row. The file must be null, and `config` must have `stream: true`. It also takes
// `useTypes`.

// READ apoc.export.graphml.data(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, file :: STRING,
//   config :: MAP) :: (file :: STRING, source :: STRING, format :: STRING, nodes :: INTEGER,
//   relationships :: INTEGER, properties :: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER,
//   batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.graphml.all`, for some nodes and relationships.

// READ apoc.export.graphml.graph(graph :: MAP, file :: STRING, config :: MAP) :: (file :: STRING, source :: STRING,
//   format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER,
//   rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.graphml.all`, for the lists `nodes` and `relationships` of a map.

// READ apoc.export.graphml.query(statement :: STRING, file :: STRING, config :: MAP) :: (file :: STRING,
//   source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER,
//   time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.graphml.all`, for the nodes and relationships that a statement returns. `config` also takes
// `params` and `nodesOfRelationships`.

// READ apoc.export.json.all(file :: STRING, config = {} :: MAP) :: (file :: STRING, source :: STRING,
//   format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER, time :: INTEGER,
//   rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Returns the graph as JSON in one row. The file must be null, and `config` must have `stream: true`. It also takes
// `jsonFormat`, `writeNodeProperties` and `writeRelationshipProperties`.

// READ apoc.export.json.data(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, file :: STRING,
//   config = {} :: MAP) :: (file :: STRING, source :: STRING, format :: STRING, nodes :: INTEGER,
//   relationships :: INTEGER, properties :: INTEGER, time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER,
//   batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.json.all`, for some nodes and relationships.

// READ apoc.export.json.graph(graph :: MAP, file :: STRING, config = {} :: MAP) :: (file :: STRING,
//   source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER,
//   time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.json.all`, for the lists `nodes` and `relationships` of a map.

// READ apoc.export.json.query(statement :: STRING, file :: STRING, config = {} :: MAP) :: (file :: STRING,
//   source :: STRING, format :: STRING, nodes :: INTEGER, relationships :: INTEGER, properties :: INTEGER,
//   time :: INTEGER, rows :: INTEGER, batchSize :: INTEGER, batches :: INTEGER, done :: BOOLEAN, data :: ANY)
// Works like `apoc.export.json.all`, for the rows of a statement. `config.params` has its parameters.
