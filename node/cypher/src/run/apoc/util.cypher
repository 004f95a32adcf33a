// [APOC: checks, hashes and numbers]

// FUNCTION apoc.util.md5(values :: LIST<ANY>) :: STRING
// Returns the MD5 hash of the concatenated values, in hexadecimal digits.

// FUNCTION apoc.util.sha1(values :: LIST<ANY>) :: STRING
// Returns the SHA-1 hash of the concatenated values, in hexadecimal digits.

// FUNCTION apoc.util.sha256(values :: LIST<ANY>) :: STRING
// Returns the SHA-256 hash of the concatenated values, in hexadecimal digits.

// FUNCTION apoc.util.sha512(values :: LIST<ANY>) :: STRING
// Returns the SHA-512 hash of the concatenated values, in hexadecimal digits.

// FUNCTION apoc.util.validatePredicate(predicate :: BOOLEAN, message :: STRING, params :: LIST<ANY>) :: BOOLEAN
// Fails the statement as `apoc.util.validate` does if the predicate is true. Otherwise it returns true.

// FUNCTION apoc.number.format(number :: ANY, pattern = '' :: STRING, language = '' :: STRING) :: STRING
// Formats a number by a pattern of Java's `DecimalFormat`, such as `#,##0.00` or `0.0%`. Only English is supported.

// FUNCTION apoc.version() :: STRING
// Returns the version of APOC that KotobaDB follows.
'5.26.0'

// DEFAULT apoc.util.sleep(duration :: INTEGER)
// Waits for some milliseconds. The time counts toward the limit of the statement.

// DEFAULT apoc.util.validate(predicate :: BOOLEAN, message :: STRING, params = null :: LIST<ANY>)
// Fails the statement with the message if the predicate is true. The message is formatted with `params` as in Java,
// with the conversions `%s`, `%d`, `%f`, `%e`, `%g`, `%x`, `%o`, `%b`, `%n` and `%%`.

// FUNCTION kotoba.option(config :: MAP, name :: STRING, default :: ANY) :: ANY
// Returns an option of an APOC procedure, or the default if it is absent. It converts the option to the type of the
// default as APOC does, and fails if that is not possible.

// READ apoc.warmup.run(loadProperties = false :: BOOLEAN, loadDynamicProperties = false :: BOOLEAN,
//   loadIndexes = false :: BOOLEAN) :: (nodesTotal :: INTEGER, relsTotal :: INTEGER)
// Reads all nodes and their outgoing relationships, which fills the cache as far as it has room. The arguments are
// ignored.
MATCH (node)
RETURN count(labels(node)) AS nodesTotal, sum(COUNT { (node)-->() }) AS relsTotal

// DBMS apoc.help(proc :: STRING) :: (type :: STRING, name :: STRING, text :: STRING, signature :: STRING,
//   writes :: BOOLEAN)
// Lists the procedures and functions of APOC whose names contain a string.
CALL () {
  CALL dbms.procedures() YIELD name, description, signature, mode
  RETURN 'procedure' AS type, name, description, signature, mode IN ['WRITE', 'SCHEMA'] AS writes
  UNION ALL
  CALL dbms.functions() YIELD name, description, signature
  RETURN 'function' AS type, name, description, signature, null AS writes
}
WITH * WHERE name STARTS WITH 'apoc.' AND toLower(name) CONTAINS toLower(coalesce(proc, ''))
RETURN type, name, description AS text, signature, writes
