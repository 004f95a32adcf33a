// [APOC: batches]

// WRITE apoc.periodic.iterate(cypherIterate :: STRING, cypherAction :: STRING,
//   config :: MAP) :: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: INTEGER,
//   failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, errorMessages :: MAP, batch :: MAP,
//   operations :: MAP, wasTerminated :: BOOLEAN, failedParams :: MAP, updateStatistics :: MAP)
// Runs an action for the rows of a statement, and commits after each batch. A batch that fails is counted, and the
// next one runs. `config` takes `batchSize` (10,000), `params`, `batchMode`, `retries` and `failedParams`. The
// batches run one after the other, also with `parallel: true`. The caller's transaction must not have written.

// WRITE apoc.periodic.commit(statement :: STRING, params = {} :: MAP) :: (updates :: INTEGER, executions :: INTEGER,
//   runtime :: INTEGER, batches :: INTEGER, failedBatches :: INTEGER, batchErrors :: MAP, failedCommits :: INTEGER,
//   commitErrors :: MAP, wasTerminated :: BOOLEAN)
// Runs and commits a statement again and again, until it returns 0 or fails. The statement must have a `LIMIT`.

// SCHEMA apoc.periodic.truncate(config = {} :: MAP)
// Deletes all relationships and nodes in batches. With `dropSchema: true` in `config`, it first drops all indexes and
// constraints. The other options are those of `apoc.periodic.iterate`.
CALL (config) {
  // A user who may not drop the schema is refused before any data is deleted.
  WITH config WHERE kotoba.option(config, 'dropSchema', false)
  CALL kotoba.dropSchema()
}
CALL apoc.periodic.iterate('MATCH ()-[rel]->() RETURN rel', 'DELETE rel', config) YIELD total
CALL apoc.periodic.iterate('MATCH (node) RETURN node', 'DETACH DELETE node', config) YIELD errorMessages
CALL apoc.util.validate(errorMessages <> {}, 'some nodes could not be deleted: %s', [head(keys(errorMessages))])

// SCHEMA kotoba.dropSchema()
// Drops all indexes and constraints of the database.
