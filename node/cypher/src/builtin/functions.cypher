// [Aggregating functions]

// AGGREGATE avg(value :: NUMBER | DURATION) :: FLOAT | DURATION
// Returns the mean of the values that are not null, or null if there are none.

// AGGREGATE collect(value :: ANY) :: LIST
// Returns a list of the values that are not null.

// AGGREGATE collect_list(value :: ANY) :: LIST
// Does the same as `collect`.

// AGGREGATE count(value :: ANY) :: INTEGER
// Returns the number of values that are not null. `count(*)` returns the number of rows.

// AGGREGATE max(value :: ANY) :: ANY
// Returns the largest value in the order of `ORDER BY`. Nulls are ignored.

// AGGREGATE min(value :: ANY) :: ANY
// Returns the smallest value in the order of `ORDER BY`. Nulls are ignored.

// AGGREGATE percentile_cont(value :: NUMBER, fraction :: NUMBER) :: NUMBER
// Does the same as `percentileCont`.

// AGGREGATE percentile_disc(value :: NUMBER, fraction :: NUMBER) :: NUMBER
// Does the same as `percentileDisc`.

// AGGREGATE percentileCont(value :: NUMBER, fraction :: NUMBER) :: NUMBER
// Returns the percentile for a fraction from 0.0 to 1.0, interpolated between the two nearest values. A percentile
// that falls on a value keeps the type of that value. Null values are ignored.

// AGGREGATE percentileDisc(value :: NUMBER, fraction :: NUMBER) :: NUMBER
// Returns the percentile for a fraction from 0.0 to 1.0. The result is one of the values. Null values are ignored.

// AGGREGATE stDev(value :: NUMBER) :: FLOAT
// Returns the sample standard deviation of the values that are not null. It is 0.0 for one value, and null for none.

// AGGREGATE stdev_pop(value :: NUMBER) :: FLOAT
// Does the same as `stDevP`.

// AGGREGATE stdev_samp(value :: NUMBER) :: FLOAT
// Does the same as `stDev`.

// AGGREGATE stDevP(value :: NUMBER) :: FLOAT
// Returns the population standard deviation of the values that are not null, or null if there are none.

// AGGREGATE sum(value :: NUMBER | DURATION) :: NUMBER | DURATION
// Returns the sum of the values that are not null, or 0 if there are none. A sum of integers becomes a float if it
// overflows.

// [Nodes, relationships and paths]

// FUNCTION cid(entity :: NODE | RELATIONSHIP) :: STRING
// Returns the [content id](../ids.md#content-ids) of a node or relationship.

// FUNCTION elementId(entity :: NODE | RELATIONSHIP) :: STRING
// Returns the [id](../ids.md) of a node or relationship as a string. In `elementId(x) = …` and `elementId(x) IN …`, it
// also equals the number with the same digits.

// FUNCTION endNode(relationship :: RELATIONSHIP) :: NODE
// Returns the node that a relationship points to.

// FUNCTION id(entity :: NODE | RELATIONSHIP) :: INTEGER
// Returns the [id](../ids.md) of a node or relationship.

// FUNCTION keys(value :: NODE | RELATIONSHIP | MAP) :: LIST
// Returns the property keys of a node or relationship, or the keys of a map.

// FUNCTION labels(node :: NODE) :: LIST
// Returns the labels of a node, sorted by name.

// FUNCTION length(path :: PATH) :: INTEGER
// Returns the number of relationships in a path.

// FUNCTION nodes(path :: PATH) :: LIST
// Returns the nodes of a path, in order.

// FUNCTION path_length(path :: PATH) :: INTEGER
// Does the same as `length`.

// FUNCTION properties(value :: NODE | RELATIONSHIP | MAP) :: MAP
// Returns the properties of a node or relationship as a map. A map is returned unchanged.

// FUNCTION property_exists(entity :: NODE | RELATIONSHIP, key :: STRING) :: BOOLEAN
// Returns whether a node or relationship has a property. The key has no quotes, as in `property_exists(n, name)`.
CASE WHEN entity IS NOT NULL THEN entity[key] IS NOT NULL END

// FUNCTION relationships(path :: PATH) :: LIST
// Returns the relationships of a path, in order.

// FUNCTION startNode(relationship :: RELATIONSHIP) :: NODE
// Returns the node that a relationship starts at.

// FUNCTION type(relationship :: RELATIONSHIP) :: STRING
// Returns the type of a relationship.

// [Null values]

// FUNCTION coalesce(value :: ANY, ...) :: ANY
// Returns the first argument that is not null, or null if all arguments are null.

// FUNCTION exists(expression :: ANY) :: BOOLEAN
// Returns true if a pattern has a match, or if a property such as `n.name` is not null.

// FUNCTION nullIf(value :: ANY, other :: ANY) :: ANY
// Returns null if the two arguments are equal. Otherwise it returns `value`, even if `other` is null.

// [Lists]

// FUNCTION all(variable :: VARIABLE, list :: LIST, condition :: BOOLEAN) :: BOOLEAN
// Returns whether a condition holds for every element, as in `all(x IN list WHERE x > 0)`.

// FUNCTION allReduce(total :: VARIABLE, initial :: ANY, variable :: VARIABLE, list :: LIST, step :: ANY,
//   condition :: BOOLEAN) :: BOOLEAN
// Returns whether a condition holds after every step of `reduce`, as in `allReduce(sum = 0, x IN list | sum + x, sum <
// 10)`.

// FUNCTION any(variable :: VARIABLE, list :: LIST, condition :: BOOLEAN) :: BOOLEAN
// Returns whether a condition holds for at least one element, as in `any(x IN list WHERE x > 0)`.

// FUNCTION cardinality(value :: LIST | MAP | PATH) :: INTEGER
// Returns the number of elements in a list, of keys in a map, or of nodes and relationships in a path.

// FUNCTION coll.distinct(list :: LIST) :: LIST
// Returns the first occurrence of each value.

// FUNCTION coll.flatten(list :: LIST, depth? :: INTEGER) :: LIST
// Replaces the lists in a list by their elements, down to a depth that is 1 by default.

// FUNCTION coll.indexOf(list :: LIST, value :: ANY) :: INTEGER
// Returns the position of the first element that equals a value, or -1.

// FUNCTION coll.insert(list :: LIST, position :: INTEGER, value :: ANY) :: LIST
// Inserts a value at a position from 0 to the size of the list.

// FUNCTION coll.max(list :: LIST) :: ANY
// Returns the largest element in the order of `ORDER BY`, in which null is the largest value.

// FUNCTION coll.min(list :: LIST) :: ANY
// Returns the smallest element in the order of `ORDER BY`.

// FUNCTION coll.remove(list :: LIST, position :: INTEGER) :: LIST
// Removes the element at a position, which must exist.

// FUNCTION coll.sort(list :: LIST) :: LIST
// Sorts a list in the order of `ORDER BY`.

// FUNCTION head(list :: LIST) :: ANY
// Returns the first element of a list, or null if the list is empty.

// FUNCTION isEmpty(value :: LIST | MAP | STRING) :: BOOLEAN
// Returns true if a list, map or string is empty.

// FUNCTION last(list :: LIST) :: ANY
// Returns the last element of a list, or null if the list is empty.

// FUNCTION none(variable :: VARIABLE, list :: LIST, condition :: BOOLEAN) :: BOOLEAN
// Returns whether a condition holds for no element, as in `none(x IN list WHERE x > 0)`.

// FUNCTION range(start :: INTEGER, end :: INTEGER, step? :: INTEGER) :: LIST
// Returns the integers from `start` up to and including `end`. The default step is 1. The step can be negative, but
// not 0.

// FUNCTION reduce(total :: VARIABLE, initial :: ANY, variable :: VARIABLE, list :: LIST, step :: ANY) :: ANY
// Combines the elements of a list from left to right, as in `reduce(sum = 0, x IN list | sum + x)`.

// FUNCTION reverse(value :: LIST | STRING) :: LIST | STRING
// Returns the elements of a list, or the characters of a string, in reverse order.

// FUNCTION single(variable :: VARIABLE, list :: LIST, condition :: BOOLEAN) :: BOOLEAN
// Returns whether a condition holds for exactly one element, as in `single(x IN list WHERE x > 0)`.

// FUNCTION size(value :: LIST | STRING | VECTOR) :: INTEGER
// Returns the number of elements in a list or a vector, or the number of Unicode code points in a string.

// FUNCTION tail(list :: LIST) :: LIST
// Returns a list without its first element.

// [Strings]

// FUNCTION btrim(input :: STRING, characters? :: STRING) :: STRING
// Removes the given characters, or whitespace by default, from both ends of a string.

// FUNCTION char_length(input :: STRING) :: INTEGER
// Returns the number of Unicode code points in a string.

// FUNCTION character_length(input :: STRING) :: INTEGER
// Is another name for `char_length`.

// FUNCTION left(text :: STRING, length :: INTEGER) :: STRING
// Returns the first `length` characters of a string.

// FUNCTION lower(input :: STRING) :: STRING
// Is another name for `toLower`.

// FUNCTION ltrim(input :: STRING, characters? :: STRING) :: STRING
// Removes the given characters, or whitespace by default, from the start of a string.

// FUNCTION normalize(input :: STRING, form? :: STRING) :: STRING
// Converts a string to a normal form of Unicode. The form is `NFC`, `NFD`, `NFKC` or `NFKD`, and is written without
// quotes. The default is `NFC`.

// FUNCTION randomUUID() :: STRING
// Returns a random UUID of version 4.

// FUNCTION replace(text :: STRING, search :: STRING, replacement :: STRING, limit? :: INTEGER) :: STRING
// Replaces every occurrence of `search` in a string, or only the first `limit` occurrences.

// FUNCTION right(text :: STRING, length :: INTEGER) :: STRING
// Returns the last `length` characters of a string.

// FUNCTION rtrim(input :: STRING, characters? :: STRING) :: STRING
// Removes the given characters, or whitespace by default, from the end of a string.

// FUNCTION split(text :: STRING, delimiter :: STRING | LIST) :: LIST
// Splits a string at every occurrence of the delimiter, or of any delimiter in a list of up to 256. An empty delimiter
// splits the string into its characters.

// FUNCTION string.indexOf(text :: STRING, search :: STRING) :: INTEGER
// Returns the position of the first occurrence of `search`, or -1.

// FUNCTION string.join(texts :: LIST<STRING>, delimiter :: STRING) :: STRING
// Joins strings with a delimiter between them. Nulls are skipped.

// FUNCTION string.regexReplace(text :: STRING, regex :: STRING, replacement :: STRING) :: STRING
// Replaces every match of a regular expression. `$1` in the replacement stands for the first group.

// FUNCTION substring(text :: STRING, start :: INTEGER, length? :: INTEGER) :: STRING
// Returns `length` characters from the position `start`, which counts from 0. Without a length, it returns the rest of
// the string.

// FUNCTION toLower(input :: STRING) :: STRING
// Converts a string to lower case.

// FUNCTION toUpper(input :: STRING) :: STRING
// Converts a string to upper case.

// FUNCTION trim(input :: STRING) :: STRING
// Removes whitespace from both ends of a string. No-break spaces do not count as whitespace. The form `trim(LEADING
// 'x' FROM text)` removes other characters, and also takes `TRAILING` and `BOTH`.

// FUNCTION upper(input :: STRING) :: STRING
// Is another name for `toUpper`.

// [Mathematics]

// FUNCTION abs(x :: NUMBER) :: NUMBER
// Returns the absolute value of `x`.

// FUNCTION acos(x :: NUMBER) :: FLOAT
// Returns the arccosine of `x`, in radians.

// FUNCTION asin(x :: NUMBER) :: FLOAT
// Returns the arcsine of `x`, in radians.

// FUNCTION atan(x :: NUMBER) :: FLOAT
// Returns the arctangent of `x`, in radians.

// FUNCTION atan2(y :: NUMBER, x :: NUMBER) :: FLOAT
// Returns the angle between the positive x axis and the point (`x`, `y`), in radians.

// FUNCTION ceil(x :: NUMBER) :: FLOAT
// Rounds `x` up to a whole number.

// FUNCTION ceiling(x :: NUMBER) :: FLOAT
// Does the same as `ceil`.

// FUNCTION cos(angle :: NUMBER) :: FLOAT
// Returns the cosine of an angle in radians.

// FUNCTION cosh(number :: NUMBER) :: FLOAT
// Returns the hyperbolic cosine.

// FUNCTION cot(angle :: NUMBER) :: FLOAT
// Returns the cotangent of an angle in radians.

// FUNCTION coth(number :: NUMBER) :: FLOAT
// Returns the hyperbolic cotangent, which is NaN for 0.

// FUNCTION degrees(angle :: NUMBER) :: FLOAT
// Converts radians to degrees.

// FUNCTION e() :: FLOAT
// Returns e, the base of the natural logarithm.

// FUNCTION exp(x :: NUMBER) :: FLOAT
// Returns e raised to the power of `x`.

// FUNCTION floor(x :: NUMBER) :: FLOAT
// Rounds `x` down to a whole number.

// FUNCTION haversin(angle :: NUMBER) :: FLOAT
// Returns `(1 - cos(angle)) / 2` for an angle in radians.

// FUNCTION isNaN(x :: NUMBER) :: BOOLEAN
// Returns true if `x` is the floating-point value NaN.

// FUNCTION ln(x :: NUMBER) :: FLOAT
// Does the same as `log`.

// FUNCTION log(x :: NUMBER) :: FLOAT
// Returns the natural logarithm of `x`.

// FUNCTION log10(x :: NUMBER) :: FLOAT
// Returns the logarithm of `x` to base 10.

// FUNCTION pi() :: FLOAT
// Returns the constant π.

// FUNCTION radians(angle :: NUMBER) :: FLOAT
// Converts degrees to radians.

// FUNCTION rand() :: FLOAT
// Returns a random number that is at least 0 and less than 1.

// FUNCTION round(x :: NUMBER, digits? :: INTEGER, mode? :: STRING) :: FLOAT
// Rounds `x` to a number of decimal places, which is 0 by default. The mode is `UP`, `DOWN`, `CEILING`, `FLOOR`,
// `HALF_UP`, `HALF_DOWN` or `HALF_EVEN`. Without a mode, a tie is rounded towards positive infinity if `digits` is 0,
// and away from zero otherwise.

// FUNCTION sign(x :: NUMBER) :: INTEGER
// Returns -1 if `x` is negative, 0 if it is zero, and 1 if it is positive.

// FUNCTION sin(angle :: NUMBER) :: FLOAT
// Returns the sine of an angle in radians.

// FUNCTION sinh(number :: NUMBER) :: FLOAT
// Returns the hyperbolic sine.

// FUNCTION sqrt(x :: NUMBER) :: FLOAT
// Returns the square root of `x`.

// FUNCTION tan(angle :: NUMBER) :: FLOAT
// Returns the tangent of an angle in radians.

// FUNCTION tanh(number :: NUMBER) :: FLOAT
// Returns the hyperbolic tangent.

// [Type conversion]

// FUNCTION toBoolean(value :: BOOLEAN | INTEGER | STRING) :: BOOLEAN
// Converts a value to a boolean. Every integer except 0 is true. A string other than `true` or `false`, in upper or
// lower case, gives null.

// FUNCTION toFloat(value :: NUMBER | STRING) :: FLOAT
// Converts a value to a float. A string that is not a number gives null.

// FUNCTION toInteger(value :: BOOLEAN | NUMBER | STRING) :: INTEGER
// Converts a value to an integer, and drops any fraction. A string that is not a number gives null, as does a string
// with spaces around the number. A string that is out of range causes an error. A float that is out of range gives
// null.

// FUNCTION toString(value :: ANY) :: STRING
// Converts a value to a string. A list, map, node, relationship or path causes an error.

// FUNCTION toBooleanList(list :: LIST) :: LIST
// Applies `toBooleanOrNull` to every element of a list.

// FUNCTION toBooleanOrNull(value :: ANY) :: BOOLEAN
// Works like `toBoolean`, but returns null for a type that cannot be converted.

// FUNCTION toFloatList(list :: LIST | VECTOR) :: LIST
// Applies `toFloatOrNull` to every element of a list.

// FUNCTION toFloatOrNull(value :: ANY) :: FLOAT
// Works like `toFloat`, but returns null for a type that cannot be converted.

// FUNCTION toIntegerList(list :: LIST | VECTOR) :: LIST
// Applies `toIntegerOrNull` to every element of a list.

// FUNCTION toIntegerOrNull(value :: ANY) :: INTEGER
// Works like `toInteger`, but returns null for a type that cannot be converted.

// FUNCTION toStringList(list :: LIST) :: LIST
// Applies `toStringOrNull` to every element of a list.

// FUNCTION toStringOrNull(value :: ANY) :: STRING
// Works like `toString`, but returns null for a type that cannot be converted.

// FUNCTION valueType(value :: ANY) :: STRING
// Returns the name of a value's type, for example `INTEGER NOT NULL`. For null, it returns the string `NULL`.

// [Dates and times]

// FUNCTION date(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: DATE
// Creates a date from an ISO 8601 string, a map of fields or another temporal value. Without an argument, it works
// like `date.statement()`.
// With a [pattern](../cypher-25.md#patterns-of-dates-and-durations), it reads a string of that format.

// FUNCTION date.realtime(timezone? :: STRING | MAP) :: DATE
// Works like `date.statement`, because a statement reads the clock only once.

// FUNCTION date.statement(timezone? :: STRING | MAP) :: DATE
// Returns the start of the statement as a date. The clock is read in UTC by default.

// FUNCTION date.transaction(timezone? :: STRING | MAP) :: DATE
// Returns the start of the transaction as a date. The clock is read in UTC by default.

// FUNCTION date.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: DATE
// Truncates a value to a unit such as `'month'`, and then sets the given fields.

// FUNCTION datetime(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: DATETIME
// Creates a date and time with a time zone from an ISO 8601 string, a map of fields or another temporal value. Without
// an argument, it works like `datetime.statement()`.
// With a [pattern](../cypher-25.md#patterns-of-dates-and-durations), it reads a string of that format.

// FUNCTION datetime.fromEpoch(seconds :: INTEGER, nanoseconds :: INTEGER) :: DATETIME
// Creates a date and time in UTC from the seconds and nanoseconds since 1970-01-01T00:00Z.

// FUNCTION datetime.fromEpochMillis(milliseconds :: INTEGER) :: DATETIME
// Creates a date and time in UTC from the milliseconds since 1970-01-01T00:00Z.

// FUNCTION datetime.realtime(timezone? :: STRING | MAP) :: DATETIME
// Works like `datetime.statement`, because a statement reads the clock only once.

// FUNCTION datetime.statement(timezone? :: STRING | MAP) :: DATETIME
// Returns the start of the statement as a date and time with a time zone. The clock is read in UTC by default.

// FUNCTION datetime.transaction(timezone? :: STRING | MAP) :: DATETIME
// Returns the start of the transaction as a date and time with a time zone. The clock is read in UTC by default.

// FUNCTION datetime.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: DATETIME
// Truncates a value to a unit such as `'month'`, and then sets the given fields.

// FUNCTION format(value :: TEMPORAL | DURATION, pattern? :: STRING) :: STRING
// Writes a value by a [pattern](../cypher-25.md#patterns-of-dates-and-durations), or else in ISO 8601.

// FUNCTION local_datetime(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: LOCAL DATETIME
// Does the same as `localdatetime`.

// FUNCTION local_time(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: LOCAL TIME
// Does the same as `localtime`.

// FUNCTION localdatetime(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: LOCAL DATETIME
// Creates a date and time without a time zone from an ISO 8601 string, a map of fields or another temporal value.
// Without an argument, it works like `localdatetime.statement()`.
// With a [pattern](../cypher-25.md#patterns-of-dates-and-durations), it reads a string of that format.

// FUNCTION localdatetime.realtime(timezone? :: STRING | MAP) :: LOCAL DATETIME
// Works like `localdatetime.statement`, because a statement reads the clock only once.

// FUNCTION localdatetime.statement(timezone? :: STRING | MAP) :: LOCAL DATETIME
// Returns the start of the statement as a date and time without a time zone. The clock is read in UTC by default.

// FUNCTION localdatetime.transaction(timezone? :: STRING | MAP) :: LOCAL DATETIME
// Returns the start of the transaction as a date and time without a time zone. The clock is read in UTC by default.

// FUNCTION localdatetime.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: LOCAL DATETIME
// Truncates a value to a unit such as `'month'`, and then sets the given fields.

// FUNCTION localtime(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: LOCAL TIME
// Creates a time of day without a time zone from an ISO 8601 string, a map of fields or another temporal value.
// Without an argument, it works like `localtime.statement()`.
// With a [pattern](../cypher-25.md#patterns-of-dates-and-durations), it reads a string of that format.

// FUNCTION localtime.realtime(timezone? :: STRING | MAP) :: LOCAL TIME
// Works like `localtime.statement`, because a statement reads the clock only once.

// FUNCTION localtime.statement(timezone? :: STRING | MAP) :: LOCAL TIME
// Returns the start of the statement as a time of day without a time zone. The clock is read in UTC by default.

// FUNCTION localtime.transaction(timezone? :: STRING | MAP) :: LOCAL TIME
// Returns the start of the transaction as a time of day without a time zone. The clock is read in UTC by default.

// FUNCTION localtime.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: LOCAL TIME
// Truncates a value to a unit such as `'hour'`, and then sets the given fields.

// FUNCTION time(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: TIME
// Creates a time of day with a UTC offset from an ISO 8601 string, a map of fields or another temporal value. Without
// an argument, it works like `time.statement()`.
// With a [pattern](../cypher-25.md#patterns-of-dates-and-durations), it reads a string of that format.

// FUNCTION time.realtime(timezone? :: STRING | MAP) :: TIME
// Works like `time.statement`, because a statement reads the clock only once.

// FUNCTION time.statement(timezone? :: STRING | MAP) :: TIME
// Returns the start of the statement as a time of day with a UTC offset. The clock is read in UTC by default.

// FUNCTION time.transaction(timezone? :: STRING | MAP) :: TIME
// Returns the start of the transaction as a time of day with a UTC offset. The clock is read in UTC by default.

// FUNCTION time.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: TIME
// Truncates a value to a unit such as `'hour'`, and then sets the given fields.

// FUNCTION timestamp() :: INTEGER
// Returns the start of the statement in milliseconds since 1970-01-01T00:00Z.

// FUNCTION zoned_datetime(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: DATETIME
// Does the same as `datetime`.

// FUNCTION zoned_time(source? :: STRING | MAP | TEMPORAL, pattern? :: STRING) :: TIME
// Does the same as `time`.

// [Durations]

// FUNCTION duration(source :: STRING | MAP | DURATION, pattern? :: STRING) :: DURATION
// Creates a duration from an ISO 8601 string such as `'P1DT2H'`, or from a map such as `{days: 1, hours: 2}`.
// With a [pattern](../cypher-25.md#patterns-of-dates-and-durations), it reads a string of that format.

// FUNCTION duration.between(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in months, days and seconds.

// FUNCTION duration.inDays(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in whole days.

// FUNCTION duration.inMonths(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in whole months.

// FUNCTION duration.inSeconds(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in seconds, including fractions of a second.

// FUNCTION duration_between(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Does the same as `duration.between`.

// [Points]

// FUNCTION distance(from :: POINT, to :: POINT) :: FLOAT
// Is an older name for `point.distance`.

// FUNCTION point(coordinates :: NODE | RELATIONSHIP | MAP) :: POINT
// Creates a Cartesian point from the keys `x`, `y` and optionally `z`, or a WGS 84 point from `longitude`, `latitude`
// and optionally `height`. The key `crs` or `srid` selects the coordinate system explicitly. Coordinates must be
// finite. A longitude is wrapped into the range from -180 to 180.

// FUNCTION point.distance(from :: POINT, to :: POINT) :: FLOAT
// Returns the distance between two points. For WGS 84 points, this is the great-circle distance in metres. Points of
// different coordinate systems give null.

// FUNCTION point.withinBBox(point :: POINT, lowerLeft :: POINT, upperRight :: POINT) :: BOOLEAN
// Returns true if a point lies inside a bounding box or on its border. Points of different coordinate systems give
// null.

// [Vectors]

// FUNCTION vector(coordinates :: LIST | STRING, dimensions :: INTEGER, type :: KEYWORD) :: VECTOR
// Creates a [vector](../vectors-and-uuids.md), as in `vector([1, 2], 2, FLOAT32)`. In a type of integers, floats lose
// their fractions.

// FUNCTION vector.similarity.cosine(a :: VECTOR | LIST<FLOAT>, b :: VECTOR | LIST<FLOAT>) :: FLOAT
// Returns (1 + cos) / 2 for the angle between two vectors. Both must have the same number of coordinates, which
// are rounded to 32 bits. A vector of zeros is an error.

// FUNCTION vector.similarity.euclidean(a :: VECTOR | LIST<FLOAT>, b :: VECTOR | LIST<FLOAT>) :: FLOAT
// Returns 1 / (1 + d²) for the distance d between two vectors. Both must have the same number of coordinates,
// which are rounded to 32 bits.

// FUNCTION vector_dimension_count(vector :: VECTOR) :: INTEGER
// Returns the number of coordinates.

// FUNCTION vector_distance(a :: VECTOR, b :: VECTOR, metric :: KEYWORD) :: FLOAT
// Returns a distance, which is computed in 32 bits. The metric is `EUCLIDEAN`, `EUCLIDEAN_SQUARED`, `MANHATTAN`,
// `COSINE` (1 − cos), `DOT` (the negated product) or `HAMMING` (the number of different coordinates).

// FUNCTION vector_norm(vector :: VECTOR, metric :: KEYWORD) :: FLOAT
// Returns the `EUCLIDEAN` or `MANHATTAN` distance from the origin.

// [UUIDs]

// FUNCTION uuid(source? :: STRING | INTEGER, leastSignificantBits? :: INTEGER) :: UUID
// Creates a [UUID](../vectors-and-uuids.md) from a string, or from its upper and lower 64 bits. Without an argument, it
// creates a new UUID of version 7, which begins with the time of the statement.

// FUNCTION uuid.leastSignificantBits(uuid :: UUID) :: INTEGER
// Returns the lower 64 bits.

// FUNCTION uuid.mostSignificantBits(uuid :: UUID) :: INTEGER
// Returns the upper 64 bits.

// [LOAD CSV]

// FUNCTION file() :: STRING
// Returns the name of the file that `LOAD CSV` is reading, or null without such a clause.

// FUNCTION linenumber() :: INTEGER
// Returns the number of the row that `LOAD CSV` is reading, or null without such a clause. The header is row 1, and
// empty lines are not counted.
