// [APOC: statements in strings]

// READ apoc.cypher.run(statement :: STRING, params :: MAP) :: (value :: MAP)
// Runs a statement that only reads, and returns each row as a map. The entries of `params` are both parameters and
// variables. The statement shares the transaction and the limits of its caller.

// WRITE apoc.cypher.doIt(statement :: STRING, params :: MAP) :: (value :: MAP)
// Works like `apoc.cypher.run`, for a statement that may write.

// WRITE apoc.cypher.runWrite(statement :: STRING, params :: MAP) :: (value :: MAP)
// Is another name for `apoc.cypher.doIt`.

// WRITE apoc.cypher.runMany(statement :: STRING, params :: MAP, config = {} :: MAP) :: (row :: INTEGER, result :: MAP)
// Runs statements that end with a semicolon and a line break, all in the caller's transaction. The entries of `params`
// are parameters. The rows of each statement are followed by a row -1 with its counters, unless `statistics` in
// `config` is false.

// READ apoc.cypher.runManyReadOnly(statement :: STRING, params :: MAP,
//   config = {} :: MAP) :: (row :: INTEGER, result :: MAP)
// Works like `apoc.cypher.runMany`, for statements that only read.

// SCHEMA apoc.cypher.runSchema(statement :: STRING, params :: MAP) :: (value :: MAP)
// Runs a command that creates or drops an index or a constraint, or a statement that only reads. A command cannot have
// parameters.

// READ apoc.cypher.runTimeboxed(statement :: STRING, params :: MAP, timeout :: INTEGER) :: (value :: MAP)
// Works like `apoc.cypher.run`, but ends without an error after `timeout` milliseconds. It returns the rows that are
// complete by then. A wait for a file or in `apoc.util.sleep` is not interrupted.

// FUNCTION apoc.cypher.runFirstColumnMany(statement :: STRING, params :: MAP) :: LIST<ANY>
// Runs a statement as `apoc.cypher.run` does, and returns the values of its first column.
COLLECT { CALL kotoba.firstColumn(statement, params) YIELD value RETURN value }

// FUNCTION apoc.cypher.runFirstColumnSingle(statement :: STRING, params :: MAP) :: ANY
// Runs a statement as `apoc.cypher.run` does, and returns the first value of its first column.
head(COLLECT { CALL kotoba.firstColumn(statement, params) YIELD value RETURN value LIMIT 1 })

// READ kotoba.firstColumn(statement :: STRING, params :: MAP) :: (value :: ANY)
// Does the work of `apoc.cypher.runFirstColumnMany`.

// READ apoc.when(condition :: BOOLEAN, ifQuery :: STRING, elseQuery = '' :: STRING,
//   params = {} :: MAP) :: (value :: MAP)
// Runs one of two statements, as `apoc.cypher.run` does. An empty statement returns one empty map.

// WRITE apoc.do.when(condition :: BOOLEAN, ifQuery :: STRING, elseQuery = '' :: STRING,
//   params = {} :: MAP) :: (value :: MAP)
// Works like `apoc.when`, for statements that may write.

// READ apoc.case(conditionals :: LIST<ANY>, elseQuery = '' :: STRING, params = {} :: MAP) :: (value :: MAP)
// Runs the statement after the first true condition of a list in which conditions and statements alternate.

// WRITE apoc.do.case(conditionals :: LIST<ANY>, elseQuery = '' :: STRING, params = {} :: MAP) :: (value :: MAP)
// Works like `apoc.case`, for statements that may write.
