// [APOC: statements in strings]

// READ apoc.cypher.run(statement :: STRING, params :: MAP) :: (value :: MAP)
// Runs a statement that only reads, and returns each row as a map. The entries of `params` are both parameters and
// variables. The statement shares the transaction and the limits of its caller.

// WRITE apoc.cypher.doIt(statement :: STRING, params :: MAP) :: (value :: MAP)
// Works like `apoc.cypher.run`, for a statement that may write.

// WRITE apoc.cypher.runWrite(statement :: STRING, params :: MAP) :: (value :: MAP)
// Is another name for `apoc.cypher.doIt`.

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
