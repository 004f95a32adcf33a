// [The database]

// READ db.labels() :: (label :: STRING)
// Lists the labels that are in use.
CALL kotoba.labelCounts() YIELD label RETURN label

// READ db.relationshipTypes() :: (relationshipType :: STRING)
// Lists the relationship types that are in use.
CALL kotoba.relationshipCounts() YIELD type RETURN type AS relationshipType

// READ db.propertyKeys() :: (propertyKey :: STRING)
// Lists the property keys in a sample of nodes and their outgoing relationships. A rare key can be missing. The sample
// has up to 1,000 nodes per label, and fewer if there are more than 20 labels.
WITH COLLECT { CALL db.labels() YIELD label RETURN label } AS labels
// The null stands for a sample of all nodes, which finds nodes without a label.
UNWIND labels + [null] AS label
CALL kotoba.candidates(label, {}, kotoba.sampleSize(size(labels))) YIELD node
CALL (node) {
  RETURN node AS entity
  UNION ALL
  MATCH (node)-[rel]->()
  RETURN rel AS entity LIMIT 1000
}
UNWIND keys(entity) AS propertyKey
RETURN DISTINCT propertyKey ORDER BY propertyKey

// READ db.schema.nodeTypeProperties() :: (nodeType :: STRING, nodeLabels :: LIST<STRING>, propertyName :: STRING,
//   propertyTypes :: LIST<STRING>, mandatory :: BOOLEAN)
// Lists the properties and their types for each combination of labels. It samples like `db.propertyKeys`.
// `mandatory` is true if every sampled node has the property. Nodes without properties have one row, whose
// `propertyName` is null.
WITH COLLECT { CALL db.labels() YIELD label RETURN label } AS labels
// The null stands for a sample of all nodes, which finds nodes without a label.
UNWIND labels + [null] AS label
CALL kotoba.candidates(label, {}, kotoba.sampleSize(size(labels))) YIELD node
WITH labels(node) AS nodeLabels, collect(DISTINCT node) AS nodes
CALL (nodes) {
  UNWIND nodes AS node
  UNWIND keys(node) AS key
  WITH key, count(*) AS count, collect(DISTINCT kotoba.schemaType(node[key])) AS types
  RETURN collect({key: key, count: count, types: COLLECT { UNWIND types AS type RETURN type ORDER BY type }}) AS properties
}
UNWIND CASE properties WHEN [] THEN [{count: 0}] ELSE properties END AS property
RETURN reduce(text = '', label IN nodeLabels | text + ':`' + label + '`') AS nodeType, nodeLabels, property.key AS propertyName,
  property.types AS propertyTypes, property.count = size(nodes) AS mandatory

// READ db.schema.relTypeProperties() :: (relType :: STRING, propertyName :: STRING, propertyTypes :: LIST<STRING>,
//   mandatory :: BOOLEAN)
// Lists the properties and their types for each relationship type. It samples nodes like `db.propertyKeys`, and up to
// 100 outgoing relationships per node.
WITH COLLECT { CALL db.labels() YIELD label RETURN label } AS labels
// The null stands for a sample of all nodes, which finds nodes without a label.
UNWIND labels + [null] AS label
CALL kotoba.candidates(label, {}, kotoba.sampleSize(size(labels))) YIELD node
CALL (node) { MATCH (node)-[rel]->() RETURN rel LIMIT 100 }
WITH type(rel) AS relType, collect(DISTINCT rel) AS rels
CALL (rels) {
  UNWIND rels AS rel
  UNWIND keys(rel) AS key
  WITH key, count(*) AS count, collect(DISTINCT kotoba.schemaType(rel[key])) AS types
  RETURN collect({key: key, count: count, types: COLLECT { UNWIND types AS type RETURN type ORDER BY type }}) AS properties
}
UNWIND CASE properties WHEN [] THEN [{count: 0}] ELSE properties END AS property
RETURN ':`' + relType + '`' AS relType, property.key AS propertyName, property.types AS propertyTypes,
  property.count = size(rels) AS mandatory

// READ db.schema.visualization() :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)
// Returns a virtual node for each label, with its indexes and constraints, and a virtual relationship for each type
// that connects two labels. It samples like `db.propertyKeys`.
CALL apoc.meta.graph({sample: kotoba.sampleSize(COUNT { CALL db.labels() YIELD label RETURN label })}) YIELD nodes AS labels, relationships AS types
CALL (labels) {
  UNWIND [label IN labels | label.name] AS name
  CALL apoc.create.vNode([name], {
    name: name,
    indexes: COLLECT {
      CALL db.indexes() YIELD entityType, labelsOrTypes, properties, owningConstraint
      WHERE entityType = 'NODE' AND labelsOrTypes = [name] AND owningConstraint IS NULL
      RETURN apoc.text.join(properties, ',')
    },
    constraints: COLLECT {
      CALL db.constraints() YIELD entityType, labelsOrTypes, createStatement
      WHERE entityType = 'NODE' AND labelsOrTypes = [name]
      RETURN createStatement
    }
  }) YIELD node
  RETURN collect(node) AS nodes
}
WITH nodes, types, apoc.map.groupBy(nodes, 'name') AS byName
RETURN nodes, [
  rel IN types | apoc.create.vRelationship(byName[startNode(rel).name], type(rel), {name: type(rel)}, byName[endNode(rel).name])
] AS relationships

// DEFAULT db.indexes() :: (id :: INTEGER, name :: STRING, state :: STRING, populationPercent :: FLOAT, type :: STRING,
//   entityType :: STRING, labelsOrTypes :: LIST<STRING>, properties :: LIST<STRING>, indexProvider :: STRING,
//   owningConstraint :: STRING, lastRead :: ANY, readCount :: INTEGER, trackedSince :: ANY, options :: MAP,
//   failureMessage :: STRING, createStatement :: STRING)
// Lists the [indexes](../indexes.md), like `SHOW INDEXES`.

// DEFAULT db.constraints() :: (id :: INTEGER, name :: STRING, type :: STRING, entityType :: STRING,
//   labelsOrTypes :: LIST<STRING>, properties :: LIST<STRING>, ownedIndex :: STRING, propertyType :: STRING,
//   options :: MAP, createStatement :: STRING)
// Lists the [constraints](../indexes.md), like `SHOW CONSTRAINTS`.

// DEFAULT db.awaitIndex(indexName :: STRING, timeOutSeconds = 300 :: INTEGER)
// Waits until an index is online.

// DEFAULT db.awaitIndexes(timeOutSeconds = 300 :: INTEGER)
// Waits until all indexes are online.

// DEFAULT db.info() :: (id :: STRING, name :: STRING, creationDate :: STRING)
// Returns the name of the database. The other columns are null.

// DEFAULT db.ping() :: (success :: BOOLEAN)
// Returns true. Clients use it to test a connection.
RETURN true AS success

// DBMS db.clearQueryCaches() :: (value :: STRING)
// Drops the plans that the member which runs it has cached for the database.

// READ db.resampleOutdatedIndexes()
// Does nothing, because the planner renews its statistics by itself.
FINISH

// READ db.resampleIndex(indexName :: STRING)
// Checks that the index exists, and does nothing else for the same reason.

// READ db.prepareForReplanning(timeOutSeconds = 300 :: INTEGER)
// Does the same as `db.clearQueryCaches`. It has nothing to wait for.
CALL apoc.util.validate(timeOutSeconds IS NULL, 'timeOutSeconds must not be null', [])
CALL db.clearQueryCaches() YIELD value FINISH

// WRITE db.createLabel(newLabel :: STRING)
// Checks the name of a label. A label exists as long as a node has it, so nothing is created.

// WRITE db.createRelationshipType(newRelationshipType :: STRING)
// Does the same for a relationship type.

// WRITE db.createProperty(newProperty :: STRING)
// Does the same for a property key.

// DBMS dbms.info() :: (id :: STRING, name :: STRING, creationDate :: STRING)
// Returns the name of the system database. The other columns are null.
RETURN null AS id, 'system' AS name, null AS creationDate

// DBMS tx.getMetaData() :: (metadata :: MAP)
// Returns the metadata of the current transaction.

// DBMS tx.setMetaData(data :: MAP)
// Replaces the [metadata](../changes.md#users-and-metadata) of the current transaction.

// [Statistics]

// READ db.stats.retrieve(section :: STRING, config = {} :: MAP) :: (section :: STRING, data :: MAP)
// Returns a section of the statistics. `GRAPH COUNTS` reads all relationships, and has null for the sizes of indexes. `TOKENS`
// and `META` list and count the names in use. `QUERIES` needs the role `admin`, and has a row for each text in this database's
// [statistics of statements](../transactions.md#statement-statistics), without plans and single invocations.
CALL kotoba.statisticsSection(section, false) YIELD name
CALL (name, config) {
  WITH config WHERE name = 'QUERIES'
  CALL apoc.util.validate(config IS NULL, 'config must not be null', [])
  WITH config.maxInvocations AS most WHERE 'maxInvocations' IN keys(config)
  CALL apoc.util.validate(NOT (most IS :: INTEGER NOT NULL AND most >= 0), 'maxInvocations must be an integer that is not negative', [])
}
CALL (name) {
  WITH name WHERE name = 'GRAPH COUNTS'
  CALL kotoba.graphCounts() YIELD data
  RETURN data
  UNION ALL
  WITH name WHERE name IN ['TOKENS', 'META']
  WITH name,
    COLLECT { CALL db.labels() YIELD label RETURN label } AS labels,
    COLLECT { CALL db.relationshipTypes() YIELD relationshipType RETURN relationshipType } AS types,
    COLLECT { CALL db.propertyKeys() YIELD propertyKey RETURN propertyKey } AS propertyKeys
  RETURN CASE name
    WHEN 'TOKENS' THEN {labels: labels, relationshipTypes: types, propertyKeys: propertyKeys}
    ELSE {
      graphToken: null, retrieveTime: datetime.realtime(), labelCount: size(labels), relationshipTypeCount: size(types),
      propertyKeyCount: size(propertyKeys), internal: {}, system: {}
    }
  END AS data
  UNION ALL
  WITH name WHERE name = 'QUERIES'
  CALL db.info() YIELD name AS ownDatabase
  CALL kotoba.statementStatistics(false, true) YIELD statement, calls, totalMs, longestMs, database
  WHERE database = ownDatabase AND calls > 0
  RETURN {
    query: statement, queryExecutionPlan: {}, estimatedRows: [], invocations: [],
    invocationSummary: {
      invocationCount: calls,
      compileTimeInUs: {min: null, avg: null, max: null},
      executionTimeInUs: {min: null, avg: toInteger(totalMs * 1000 / calls), max: toInteger(longestMs * 1000)}
    }
  } AS data
}
RETURN name AS section, data

// READ db.stats.retrieveAllAnonymized(graphToken :: STRING, config = {} :: MAP) :: (section :: STRING, data :: MAP)
// Returns the sections `META` and `GRAPH COUNTS`, with numbers in the place of labels, types and property keys. It leaves out
// `QUERIES`, whose texts have such names.
CALL apoc.util.validate(coalesce(graphToken, '') = '', 'graphToken must not be empty', [])
CALL db.stats.retrieve('META') YIELD section, data
RETURN section, data{.*, graphToken: graphToken} AS data
UNION ALL
CALL kotoba.graphCounts() YIELD data
WITH data, data.nodes + data.relationships + data.indexes + data.constraints AS entries
WITH data,
  COLLECT {
    UNWIND entries AS entry UNWIND coalesce(entry.labels, entry.label) AS name RETURN DISTINCT name
  } AS labels,
  COLLECT {
    UNWIND entries AS entry UNWIND coalesce(entry.relationshipTypes, entry.relationshipType) AS name RETURN DISTINCT name
  } AS types,
  COLLECT { UNWIND entries AS entry UNWIND entry.properties AS name RETURN DISTINCT name } AS propertyKeys
UNWIND keys(data) AS kind
WITH kind, [entry IN data[kind] | apoc.map.fromPairs([key IN keys(entry) | [key, CASE key
  WHEN 'label', 'startLabel', 'endLabel' THEN 'L' + apoc.coll.indexOf(labels, entry[key])
  WHEN 'labels' THEN [name IN entry[key] | 'L' + apoc.coll.indexOf(labels, name)]
  WHEN 'relationshipType' THEN 'R' + apoc.coll.indexOf(types, entry[key])
  WHEN 'relationshipTypes' THEN [name IN entry[key] | 'R' + apoc.coll.indexOf(types, name)]
  WHEN 'properties' THEN [name IN entry[key] | 'p' + apoc.coll.indexOf(propertyKeys, name)]
  ELSE entry[key]
END]])] AS anonymized
RETURN 'GRAPH COUNTS' AS section, apoc.map.fromPairs(collect([kind, anonymized])) AS data

// READ db.stats.status() :: (section :: STRING, status :: STRING, data :: MAP)
// Says that the section `QUERIES` is being collected, which is always true.
RETURN 'QUERIES' AS section, 'collecting' AS status, {} AS data

// READ db.stats.collect(section :: STRING, config = {} :: MAP) :: (section :: STRING, success :: BOOLEAN, message :: STRING)
// Confirms that the section `QUERIES` is being collected. A `durationSeconds` that would end the collection is refused.
CALL kotoba.statisticsSection(section, true) YIELD name
CALL apoc.util.validate(coalesce(toFloatOrNull(config.durationSeconds), 0) > 0,
  'durationSeconds cannot be used, because the statistics of statements are always collected', [])
RETURN name AS section, true AS success, 'Collection is already ongoing.' AS message

// READ db.stats.stop(section :: STRING) :: (section :: STRING, success :: BOOLEAN, message :: STRING)
// Reports that the collection of the section `QUERIES` cannot be stopped.
CALL kotoba.statisticsSection(section, true) YIELD name
RETURN name AS section, false AS success, 'The statistics of statements are always collected.' AS message

// READ db.stats.clear(section :: STRING) :: (section :: STRING, success :: BOOLEAN, message :: STRING)
// Resets the statistics of statements, which are the section `QUERIES`, in all databases. It needs the role `admin`.
CALL kotoba.statisticsSection(section, true) YIELD name
CALL (name) { CALL kotoba.statementStatistics(true) YIELD calls RETURN count(*) AS cleared }
RETURN name AS section, cleared >= 0 AS success, 'Data cleared.' AS message

// [Search]

// WRITE db.create.setNodeVectorProperty(node :: NODE, key :: STRING, vector :: VECTOR | LIST<FLOAT>)
// Sets a property of a node to a vector, whose elements are rounded to 32 bits.

// WRITE db.create.setRelationshipVectorProperty(relationship :: RELATIONSHIP, key :: STRING, vector :: VECTOR | LIST<FLOAT>)
// Sets a property of a relationship to a vector, whose elements are rounded to 32 bits.

// WRITE db.create.setVectorProperty(node :: NODE, key :: STRING, vector :: VECTOR | LIST<FLOAT>) :: (node :: NODE)
// Does the same as `db.create.setNodeVectorProperty`, and returns the node. Older programs call it.
CALL db.create.setNodeVectorProperty(node, key, vector) RETURN node

// READ db.index.vector.queryNodes(indexName :: STRING, numberOfNearestNeighbours :: INTEGER, query :: ANY) ::
//   (node :: NODE, score :: FLOAT)
// Returns the nodes of a [vector index](../search.md#vector-search) that are nearest to a vector, the nearest first.

// READ db.index.vector.queryRelationships(indexName :: STRING, numberOfNearestNeighbours :: INTEGER, query :: ANY) ::
//   (relationship :: RELATIONSHIP, score :: FLOAT)
// Does the same for an index of relationships.

// SCHEMA db.index.vector.createNodeIndex(indexName :: STRING, label :: STRING, propertyKey :: STRING,
//   vectorDimension :: INTEGER, vectorSimilarityFunction :: STRING)
// Creates an index, like `CREATE VECTOR INDEX`. Older programs call it.

// READ db.index.fulltext.queryNodes(indexName :: STRING, queryString :: STRING, options = {} :: MAP) ::
//   (node :: NODE, score :: FLOAT)
// Returns the nodes of a [full-text index](../search.md#full-text-search) that match a query, the best first. The options
// are `skip`, `limit` and `analyzer`.

// READ db.index.fulltext.queryRelationships(indexName :: STRING, queryString :: STRING, options = {} :: MAP) ::
//   (relationship :: RELATIONSHIP, score :: FLOAT)
// Does the same for an index of relationships.

// READ db.index.fulltext.listAvailableAnalyzers() :: (analyzer :: STRING, description :: STRING,
//   stopwords :: LIST<STRING>)
// Lists the analyzers of full-text indexes.

// READ db.index.fulltext.awaitEventuallyConsistentIndexRefresh()
// Returns at once, because every index is always up to date.

// [The change stream]

// READ db.cdc.current() :: (id :: STRING, txCommitTime :: ZONED DATETIME)
// Returns the position in the [change stream](../changes.md) that follows every change that the transaction sees. Only
// Cypher 25 has the column `txCommitTime`, which is the time of that position.

// READ db.cdc.earliest() :: (id :: STRING)
// Returns the oldest position within the retention.

// READ db.cdc.query(from = '' :: STRING, selectors = [] :: LIST<MAP>) :: (id :: STRING, txId :: INTEGER, seq :: INTEGER,
//   metadata :: MAP, event :: MAP)
// Returns the changes after a position, in commit order. An empty position is the current one.

// [The server]

// DBMS dbms.components() :: (name :: STRING, versions :: LIST<STRING>, edition :: STRING)
// Returns the Neo4j version that KotobaDB reports to tools, which choose their statements by that version. Unless
// that is 5.26, a second row lists the versions of Cypher.

// DBMS dbms.databases() :: (name :: STRING, type :: STRING, aliases :: LIST<STRING>, access :: STRING,
//   currentStatus :: STRING, default :: BOOLEAN, home :: BOOLEAN, address :: STRING, role :: STRING, writer :: BOOLEAN,
//   requestedStatus :: STRING, statusMessage :: STRING, constituents :: LIST<STRING>, databaseID :: STRING,
//   serverID :: STRING, currentPrimariesCount :: INTEGER, currentSecondariesCount :: INTEGER,
//   requestedPrimariesCount :: INTEGER, requestedSecondariesCount :: INTEGER, creationTime :: ZONED DATETIME,
//   lastStartTime :: ZONED DATETIME, lastStopTime :: ZONED DATETIME, store :: STRING, lastCommittedTxn :: INTEGER,
//   replicationLag :: INTEGER, options :: MAP, defaultLanguage :: STRING)
// Describes the databases that the user may access, and `system`, like `SHOW DATABASES`. `lastCommittedTxn` is the result of
// `kotoba.lastChange`. The other columns from `databaseID` to `replicationLag` are null.
CALL kotoba.settings(['server.bolt.advertised_address']) YIELD value AS address
CALL kotoba.lastChange() YIELD txId
CALL kotoba.databases() YIELD name, status, home, access, options
WITH name, status, home, access, options, address, txId, name = 'neo4j' AS isDefault
RETURN name, CASE name WHEN 'system' THEN 'system' ELSE 'standard' END AS type, [alias IN ['kotoba'] WHERE isDefault] AS aliases,
  access, status AS currentStatus, isDefault AS default, home, address, 'primary' AS role,
  true AS writer, 'online' AS requestedStatus, '' AS statusMessage, [] AS constituents, null AS databaseID, null AS serverID,
  null AS currentPrimariesCount, null AS currentSecondariesCount, null AS requestedPrimariesCount,
  null AS requestedSecondariesCount, null AS creationTime, null AS lastStartTime, null AS lastStopTime, null AS store,
  txId AS lastCommittedTxn, null AS replicationLag, options,
  COLLECT { CALL kotoba.settings(['db.query.default_language']) YIELD value RETURN replace(value, '_', ' ') }[0] AS defaultLanguage

// DBMS dbms.showCurrentUser() :: (username :: STRING, roles :: LIST<STRING>, flags :: LIST<STRING>, user :: STRING)
// Returns the name and the roles of the current user. `flags` is always empty, and `user` is the same as `username`.
CALL kotoba.currentUser() YIELD user, roles RETURN user AS username, roles, [] AS flags, user

// DBMS dbms.procedures() :: (name :: STRING, signature :: STRING, description :: STRING, mode :: STRING,
//   worksOnSystem :: BOOLEAN, argumentDescription :: LIST<MAP>, returnDescription :: LIST<MAP>, admin :: BOOLEAN,
//   rolesExecution :: ANY, rolesBoostedExecution :: ANY, isDeprecated :: BOOLEAN, deprecatedBy :: STRING,
//   option :: MAP, category :: STRING)
// Lists the procedures, like `SHOW PROCEDURES`.

// DBMS dbms.functions() :: (name :: STRING, category :: STRING, description :: STRING, signature :: STRING,
//   isBuiltIn :: BOOLEAN, argumentDescription :: LIST<MAP>, returnDescription :: STRING, aggregating :: BOOLEAN,
//   rolesExecution :: ANY, rolesBoostedExecution :: ANY, isDeprecated :: BOOLEAN, deprecatedBy :: STRING)
// Lists the functions, like `SHOW FUNCTIONS`.

// DBMS dbms.listConfig(searchString = '' :: STRING) :: (name :: STRING, description :: STRING, value :: STRING,
//   dynamic :: BOOLEAN, defaultValue :: STRING, startupValue :: STRING, explicitlySet :: BOOLEAN,
//   validValues :: STRING)
// Lists the settings whose names contain a string, like `SHOW SETTINGS`.
CALL kotoba.settings()
YIELD name, description, value, isDynamic, defaultValue, startupValue, isExplicitlySet, validValues
WHERE toLower(name) CONTAINS toLower(searchString)
RETURN name, description, value, isDynamic AS dynamic, defaultValue, startupValue, isExplicitlySet AS explicitlySet, validValues

// DBMS dbms.clientConfig() :: (name :: STRING, description :: STRING, value :: STRING, dynamic :: BOOLEAN,
//   defaultValue :: STRING, startupValue :: STRING, explicitlySet :: BOOLEAN, validValues :: STRING)
// Lists the settings that tools for Neo4j ask for, under their names in Neo4j.
CALL dbms.listConfig() YIELD name, description, value, dynamic, defaultValue, startupValue, explicitlySet, validValues
WHERE split(name, '.')[0] IN ['client', 'dbms', 'server']
RETURN name, description, value, dynamic, defaultValue, startupValue, explicitlySet, validValues

// DBMS dbms.listCapabilities() :: (name :: STRING, description :: STRING, value :: ANY)
// Returns no rows, like Neo4j's Community edition.
UNWIND [] AS name RETURN name, null AS description, null AS value

// DBMS dbms.queryJmx(query :: STRING) :: (name :: STRING, description :: STRING, attributes :: MAP)
// Returns no rows, because there is no Java runtime. `cypher-shell` calls it for `:sysinfo`.
UNWIND [] AS name RETURN name, null AS description, null AS attributes

// [KotobaDB procedures]

// READ kotoba.candidates(label :: STRING, properties :: MAP, limit = null :: INTEGER) :: (node :: NODE)
// Returns the nodes with a label that may have the given properties, and uses an index if one fits. The result can
// contain nodes with other values, so the caller must still test the properties.

// FUNCTION kotoba.sampleSize(labels :: INTEGER) :: INTEGER
// Returns how many nodes of each label the schema procedures read in a graph with so many labels.
CASE WHEN labels <= 20 THEN 1000 WHEN labels <= 1000 THEN 20000 / labels ELSE 20 END

// READ kotoba.checkConstraints() :: (name :: STRING, violations :: INTEGER, example :: STRING)
// Counts the nodes or relationships that break each constraint, and describes one of them.

// READ kotoba.checkIndexes() :: (name :: STRING, entries :: INTEGER, missing :: INTEGER, surplus :: INTEGER)
// Compares each index with the graph. It returns the number of entries, of missing entries and of surplus entries.

// DBMS kotoba.currentUser() :: (user :: STRING, roles :: LIST<STRING>, passwordChangeRequired :: BOOLEAN,
//   suspended :: BOOLEAN, home :: STRING)
// Returns the name and the roles of the current user, like `SHOW CURRENT USER`.

// DBMS kotoba.users() :: (user :: STRING, roles :: LIST<STRING>, passwordChangeRequired :: BOOLEAN,
//   suspended :: BOOLEAN, home :: STRING, reads :: LIST<STRING>, writes :: LIST<STRING>)
// Lists the users, like `SHOW USERS`. `reads` and `writes` name the databases that a user may read and write, and `*` stands
// for all. It needs the role `admin`.

// DBMS kotoba.databases() :: (name :: STRING, status :: STRING, home :: BOOLEAN, access :: STRING, options :: MAP)
// Lists the [databases](../databases.md) that the user may access, and `system`.

// DBMS kotoba.roles(withUsers = false :: BOOLEAN, populated = false :: BOOLEAN) :: (role :: STRING, member :: STRING,
//   immutable :: BOOLEAN)
// Lists the [roles](../roles.md), like `SHOW ROLES`. It needs the role `admin`.

// DBMS kotoba.privileges(ofUsers = false :: BOOLEAN, names = [] :: LIST<STRING>, commands = '' :: STRING) ::
//   (access :: STRING, action :: STRING, resource :: STRING, graph :: STRING, segment :: STRING, role :: STRING,
//   user :: STRING, immutable :: BOOLEAN, command :: STRING)
// Lists the privileges of roles or users, like `SHOW PRIVILEGES`. `commands` is `grant`, `revoke` or empty. Only a user's
// own privileges need no role `admin`.

// READ kotoba.searchVectors(index :: STRING, limit :: INTEGER, vector :: ANY, filters :: LIST<ANY>,
//   ofRelationships :: BOOLEAN) :: (entity :: ANY, score :: FLOAT)
// Runs a [`SEARCH`](../search.md#filters) clause. A filter is a list such as `['year', '>=', 2020]`.

// DBMS kotoba.settings(names = null :: STRING | LIST<STRING>) :: (name :: STRING, value :: STRING,
//   isDynamic :: BOOLEAN, defaultValue :: STRING, description :: STRING, startupValue :: STRING,
//   isExplicitlySet :: BOOLEAN, validValues :: STRING, isDeprecated :: BOOLEAN)
// Lists the [settings](../settings.md) of the member, like `SHOW SETTINGS`. Only an admin sees more than those of
// `dbms.clientConfig`.

// DEFAULT kotoba.readCsv(url :: STRING, hasHeaders = false :: BOOLEAN, delimiter = ',' :: STRING) :: (row :: ANY,
//   line :: INTEGER, file :: STRING)
// Returns the rows of a CSV file, like [`LOAD CSV`](../load-csv.md).

// READ kotoba.relationshipCounts() :: (type :: STRING, count :: INTEGER)
// Returns the number of relationships for each type.

// READ kotoba.labelCounts() :: (label :: STRING, count :: INTEGER)
// Returns the number of nodes for each label.

// READ kotoba.graphCounts() :: (data :: MAP)
// Returns the section `GRAPH COUNTS` of `db.stats.retrieve`.
CALL () { MATCH (node) RETURN count(node) AS nodeCount }
CALL () { CALL kotoba.labelCounts() YIELD label, count RETURN collect({label: label, count: count}) AS byLabel }
CALL () {
  MATCH (source)-[rel]->(target)
  WITH labels(source) AS sources, type(rel) AS type, labels(target) AS targets, count(*) AS count
  UNWIND [{}] + [label IN sources | {startLabel: label}] + [label IN targets | {endLabel: label}] AS ends
  WITH type, ends, sum(count) AS count
  ORDER BY type, ends <> {}, coalesce(ends.startLabel, ends.endLabel), ends.startLabel
  RETURN sum(CASE ends WHEN {} THEN count ELSE 0 END) AS relCount,
    collect(ends{.*, relationshipType: type, count: count}) AS byType
}
RETURN {
  nodes: [{count: nodeCount}] + byLabel,
  relationships: [{count: relCount}] + byType,
  indexes: COLLECT {
    CALL db.indexes() YIELD type, entityType, labelsOrTypes, properties, indexProvider
    WITH CASE entityType WHEN 'NODE' THEN {labels: labelsOrTypes} ELSE {relationshipTypes: labelsOrTypes} END AS subject,
      type, properties, indexProvider
    RETURN subject{
      .*, properties: properties, indexType: type, indexProvider: indexProvider, totalSize: null, estimatedUniqueSize: null,
      updatesSinceEstimation: null
    }
  },
  constraints: COLLECT {
    CALL db.constraints() YIELD type, entityType, labelsOrTypes, properties
    WITH CASE entityType WHEN 'NODE' THEN {label: labelsOrTypes[0]} ELSE {relationshipType: labelsOrTypes[0]} END AS subject,
      type, properties
    RETURN subject{.*, properties: properties, type: CASE
      WHEN type ENDS WITH 'UNIQUENESS' THEN 'Uniqueness constraint'
      WHEN type ENDS WITH 'EXISTENCE' THEN 'Existence constraint'
      WHEN type ENDS WITH 'KEY' THEN 'Node Key'
      ELSE 'Property type constraint'
    END}
  }
} AS data

// DEFAULT kotoba.statisticsSection(section :: STRING, mustBeCollected :: BOOLEAN) :: (name :: STRING)
// Returns the name of a section of `db.stats` in upper case, and fails if there is no such section.

// DBMS kotoba.lastChange() :: (txId :: INTEGER)
// Returns the `txId` of the last [change](../changes.md) in any database, or null if changes are not recorded.

// DBMS kotoba.statementStatistics(reset = false :: BOOLEAN, byDatabase = false :: BOOLEAN) :: (statement :: STRING,
//   calls :: INTEGER, totalMs :: FLOAT, longestMs :: FLOAT, rows :: INTEGER, reads :: INTEGER, retries :: INTEGER,
//   isComplete :: BOOLEAN, database :: STRING)
// Returns the [statistics of statements](../transactions.md#statement-statistics), summed over all members. It needs the
// role `admin`.

// DBMS kotoba.status() :: (clusterId :: ANY, memberId :: ANY, leaderId :: ANY, isHealthy :: BOOLEAN,
//   findings :: LIST<ANY>, members :: LIST<MAP>, partitions :: LIST<MAP>, moves :: LIST<MAP>)
// Returns the state of the cluster: its health, members, partitions and moves.

// DBMS kotoba.terminateTransactions(ids :: STRING | LIST<STRING>) :: (transactionId :: STRING, username :: STRING,
//   message :: STRING)
// Ends transactions, as `TERMINATE TRANSACTIONS` does.

// DBMS kotoba.transactions(ids = null :: STRING | LIST<STRING>) :: (database :: STRING, transactionId :: STRING,
//   currentQueryId :: STRING, connectionId :: STRING, clientAddress :: STRING, username :: STRING,
//   currentQuery :: STRING, startTime :: STRING | ZONED DATETIME, status :: STRING, elapsedTime :: DURATION,
//   metaData :: MAP,
//   currentQueryStatus :: STRING, currentQueryElapsedTime :: DURATION, waitTime :: DURATION, idleTime :: DURATION,
//   memberId :: ANY, outerTransactionId :: STRING, parameters :: MAP, planner :: STRING, runtime :: STRING,
//   indexes :: LIST<MAP>, currentQueryStartTime :: STRING | ZONED DATETIME, protocol :: STRING, requestUri :: STRING,
//   statusDetails :: STRING, resourceInformation :: MAP, activeLockCount :: INTEGER,
//   currentQueryActiveLockCount :: INTEGER, cpuTime :: DURATION, currentQueryCpuTime :: DURATION,
//   currentQueryWaitTime :: DURATION, currentQueryIdleTime :: DURATION, currentQueryAllocatedBytes :: INTEGER,
//   allocatedDirectBytes :: INTEGER, estimatedUsedHeapMemory :: INTEGER, pageHits :: INTEGER, pageFaults :: INTEGER,
//   currentQueryPageHits :: INTEGER, currentQueryPageFaults :: INTEGER, initializationStackTrace :: STRING)
// Returns the open transactions of the cluster, as `SHOW TRANSACTIONS` does. The two start times are strings in
// Cypher 5. The other columns after `memberId` are null.
