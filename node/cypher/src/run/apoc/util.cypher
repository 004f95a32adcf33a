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

// FUNCTION apoc.number.parseFloat(text :: STRING, pattern = '' :: STRING, language = '' :: STRING) :: FLOAT
// Reads [the number at the beginning of a text](../apoc.md#numbers), by a pattern of Java's `DecimalFormat`. It returns
// null if the text does not fit.

// FUNCTION apoc.number.parseInt(text :: STRING, pattern = '' :: STRING, language = '' :: STRING) :: INTEGER
// Works like `apoc.number.parseFloat`, and drops the fraction.

// FUNCTION apoc.number.exact.add(stringA :: STRING, stringB :: STRING) :: STRING
// Adds two [decimal numbers](../apoc.md#numbers) exactly.

// FUNCTION apoc.number.exact.sub(stringA :: STRING, stringB :: STRING) :: STRING
// Subtracts the second decimal number from the first exactly.

// FUNCTION apoc.number.exact.mul(stringA :: STRING, stringB :: STRING, precision = 0 :: INTEGER,
//   roundingMode = 'HALF_UP' :: STRING) :: STRING
// Multiplies two decimal numbers. Unless `precision` is 0, it rounds the result to so many significant digits.

// FUNCTION apoc.number.exact.div(stringA :: STRING, stringB :: STRING, precision = 0 :: INTEGER,
//   roundingMode = 'HALF_UP' :: STRING) :: STRING
// Divides the first decimal number by the second, and rounds as `apoc.number.exact.mul` does. A quotient without a last
// digit needs a precision.

// FUNCTION apoc.number.exact.toFloat(string :: STRING, precision = 0 :: INTEGER,
//   roundingMode = 'HALF_UP' :: STRING) :: FLOAT
// Rounds a decimal number as `apoc.number.exact.mul` does, and converts it to a float.

// FUNCTION apoc.number.exact.toInteger(string :: STRING, precision = 0 :: INTEGER,
//   roundingMode = 'HALF_UP' :: STRING) :: INTEGER
// Returns a decimal number without its fraction. As in APOC, the precision and the mode do not change the result.

// FUNCTION apoc.number.exact.toExact(number :: INTEGER) :: INTEGER
// Returns its argument, because an integer is exact.
toInteger(number)

// FUNCTION apoc.bitwise.op(a :: INTEGER, operator :: STRING, b :: INTEGER) :: INTEGER
// Applies one of the operators `&`, `|`, `^`, `~`, `<<`, `>>` and `>>>` to the bits of two integers. `~` ignores `b`.

// READ apoc.math.regr(label :: STRING, propertyY :: STRING, propertyX :: STRING) :: (r2 :: FLOAT, avgX :: FLOAT,
//   avgY :: FLOAT, slope :: FLOAT)
// Fits a line through the origin to the nodes with a label that have both properties. It returns the coefficient of
// determination, the two means and the slope. A value that too few nodes leave undefined is NaN.
MATCH (node:$(label)) WHERE node[propertyX] IS NOT NULL AND node[propertyY] IS NOT NULL
WITH 1.0 * node[propertyX] AS x, 1.0 * node[propertyY] AS y
WITH 1.0 * count(*) AS count, sum(x) AS sumX, sum(y) AS sumY, sum(x * x) AS xx, sum(x * y) AS xy, sum(y * y) AS yy
WITH *, CASE WHEN count < 2 THEN NaN ELSE yy - xy * xy / xx END AS residue
RETURN (yy - CASE WHEN residue < 0 THEN 0.0 ELSE residue END) / yy AS r2, sumX / count AS avgX, sumY / count AS avgY,
  CASE WHEN count < 2 THEN NaN ELSE xy / xx END AS slope

// FUNCTION apoc.hashing.fingerprint(object :: ANY, excludedPropertyKeys = [] :: LIST<STRING>) :: STRING
// Returns an MD5 [fingerprint](../apoc.md#fingerprints) of a node, a relationship or any other value, without some keys.
apoc.hashing.fingerprinting(object, {strategy: 'EAGER', mapDisallowList: excludedPropertyKeys})

// FUNCTION apoc.hashing.fingerprinting(object :: ANY, config = {} :: MAP) :: STRING
// Returns a [fingerprint](../apoc.md#fingerprints) of the labels, types and keys that `config` selects.
head(COLLECT { CALL kotoba.fingerprint(object, config) YIELD value RETURN value })

// FUNCTION apoc.hashing.fingerprintGraph(propertyExcludes = [] :: LIST<STRING>) :: STRING
// Returns an MD5 [fingerprint](../apoc.md#fingerprints) of all nodes and relationships, without some properties.
toUpper(apoc.util.md5(COLLECT {
  MATCH (node)
  WITH apoc.hashing.fingerprint(node, propertyExcludes) + apoc.text.join(COLLECT {
    MATCH (node)-[rel]->(other)
    RETURN apoc.hashing.fingerprint(other, propertyExcludes) + apoc.hashing.fingerprint(rel, propertyExcludes) AS link
    ORDER BY link
  }, '') AS text
  RETURN text ORDER BY text
}))

// READ kotoba.fingerprint(object :: ANY, config :: MAP) :: (value :: STRING)
// Does the work of `apoc.hashing.fingerprinting`.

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
