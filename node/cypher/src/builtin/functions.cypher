// [Aggregating functions]

// AGGREGATE avg(value :: NUMBER | DURATION) :: FLOAT | DURATION
// Returns the mean of the values that are not null, or null if there are none.

// AGGREGATE collect(value :: ANY) :: LIST
// Returns a list of the values that are not null.

// AGGREGATE count(value :: ANY) :: INTEGER
// Returns the number of values that are not null. `count(*)` returns the number of rows.

// AGGREGATE max(value :: ANY) :: ANY
// Returns the largest value in the order of `ORDER BY`. Nulls are ignored.

// AGGREGATE min(value :: ANY) :: ANY
// Returns the smallest value in the order of `ORDER BY`. Nulls are ignored.

// AGGREGATE percentileCont(value :: NUMBER, fraction :: NUMBER) :: NUMBER
// Returns the percentile for a fraction from 0.0 to 1.0, interpolated between the two nearest values. A percentile
// that falls on a value keeps the type of that value. Null values are ignored.

// AGGREGATE percentileDisc(value :: NUMBER, fraction :: NUMBER) :: NUMBER
// Returns the percentile for a fraction from 0.0 to 1.0. The result is one of the values. Null values are ignored.

// AGGREGATE stDev(value :: NUMBER) :: FLOAT
// Returns the sample standard deviation of the values that are not null. It is 0.0 for one value, and null for none.

// AGGREGATE stDevP(value :: NUMBER) :: FLOAT
// Returns the population standard deviation of the values that are not null, or null if there are none.

// AGGREGATE sum(value :: NUMBER | DURATION) :: NUMBER | DURATION
// Returns the sum of the values that are not null, or 0 if there are none. A sum of integers becomes a float if it
// overflows.

// [Nodes, relationships and paths]

// FUNCTION cid(entity :: NODE | RELATIONSHIP) :: STRING
// Returns the [content id](../concepts.md) of a node or relationship.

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

// FUNCTION properties(value :: NODE | RELATIONSHIP | MAP) :: MAP
// Returns the properties of a node or relationship as a map. A map is returned unchanged.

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

// FUNCTION head(list :: LIST) :: ANY
// Returns the first element of a list, or null if the list is empty.

// FUNCTION isEmpty(value :: LIST | MAP | STRING) :: BOOLEAN
// Returns true if a list, map or string is empty.

// FUNCTION last(list :: LIST) :: ANY
// Returns the last element of a list, or null if the list is empty.

// FUNCTION range(start :: INTEGER, end :: INTEGER, step? :: INTEGER) :: LIST
// Returns the integers from `start` up to and including `end`. The default step is 1. The step can be negative, but
// not 0.

// FUNCTION reverse(value :: LIST | STRING) :: LIST | STRING
// Returns the elements of a list, or the characters of a string, in reverse order.

// FUNCTION size(value :: LIST | STRING) :: INTEGER
// Returns the number of elements in a list, or the number of Unicode code points in a string.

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

// FUNCTION randomUUID() :: STRING
// Returns a random UUID of version 4.

// FUNCTION replace(text :: STRING, search :: STRING, replacement :: STRING) :: STRING
// Replaces every occurrence of `search` in a string.

// FUNCTION right(text :: STRING, length :: INTEGER) :: STRING
// Returns the last `length` characters of a string.

// FUNCTION rtrim(input :: STRING, characters? :: STRING) :: STRING
// Removes the given characters, or whitespace by default, from the end of a string.

// FUNCTION split(text :: STRING, delimiter :: STRING | LIST) :: LIST
// Splits a string at every occurrence of the delimiter, or of any delimiter in a list of up to 256. An empty delimiter
// splits the string into its characters.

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

// FUNCTION normalize(input :: STRING, form? :: STRING) :: STRING
// Converts a string to a normal form of Unicode. The form is `NFC`, `NFD`, `NFKC` or `NFKD`, and is written without
// quotes. The default is `NFC`.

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

// FUNCTION cos(angle :: NUMBER) :: FLOAT
// Returns the cosine of an angle in radians.

// FUNCTION cot(angle :: NUMBER) :: FLOAT
// Returns the cotangent of an angle in radians.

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

// FUNCTION sqrt(x :: NUMBER) :: FLOAT
// Returns the square root of `x`.

// FUNCTION tan(angle :: NUMBER) :: FLOAT
// Returns the tangent of an angle in radians.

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

// FUNCTION toFloatList(list :: LIST) :: LIST
// Applies `toFloatOrNull` to every element of a list.

// FUNCTION toFloatOrNull(value :: ANY) :: FLOAT
// Works like `toFloat`, but returns null for a type that cannot be converted.

// FUNCTION toIntegerList(list :: LIST) :: LIST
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

// FUNCTION date(source? :: STRING | MAP | TEMPORAL) :: DATE
// Creates a date from an ISO 8601 string, a map of fields or another temporal value. Without an argument, it works
// like `date.statement()`.

// FUNCTION date.realtime(timezone? :: STRING | MAP) :: DATE
// Works like `date.statement`, because a statement reads the clock only once.

// FUNCTION date.statement(timezone? :: STRING | MAP) :: DATE
// Returns the start of the statement as a date. The clock is read in UTC by default.

// FUNCTION date.transaction(timezone? :: STRING | MAP) :: DATE
// Returns the start of the transaction as a date. The clock is read in UTC by default.

// FUNCTION date.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: DATE
// Truncates a value to a unit such as `'month'`, and then sets the given fields.

// FUNCTION datetime(source? :: STRING | MAP | TEMPORAL) :: DATETIME
// Creates a date and time with a time zone from an ISO 8601 string, a map of fields or another temporal value. Without
// an argument, it works like `datetime.statement()`.

// FUNCTION datetime.realtime(timezone? :: STRING | MAP) :: DATETIME
// Works like `datetime.statement`, because a statement reads the clock only once.

// FUNCTION datetime.statement(timezone? :: STRING | MAP) :: DATETIME
// Returns the start of the statement as a date and time with a time zone. The clock is read in UTC by default.

// FUNCTION datetime.transaction(timezone? :: STRING | MAP) :: DATETIME
// Returns the start of the transaction as a date and time with a time zone. The clock is read in UTC by default.

// FUNCTION datetime.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: DATETIME
// Truncates a value to a unit such as `'month'`, and then sets the given fields.

// FUNCTION localdatetime(source? :: STRING | MAP | TEMPORAL) :: LOCAL DATETIME
// Creates a date and time without a time zone from an ISO 8601 string, a map of fields or another temporal value.
// Without an argument, it works like `localdatetime.statement()`.

// FUNCTION localdatetime.realtime(timezone? :: STRING | MAP) :: LOCAL DATETIME
// Works like `localdatetime.statement`, because a statement reads the clock only once.

// FUNCTION localdatetime.statement(timezone? :: STRING | MAP) :: LOCAL DATETIME
// Returns the start of the statement as a date and time without a time zone. The clock is read in UTC by default.

// FUNCTION localdatetime.transaction(timezone? :: STRING | MAP) :: LOCAL DATETIME
// Returns the start of the transaction as a date and time without a time zone. The clock is read in UTC by default.

// FUNCTION localdatetime.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: LOCAL DATETIME
// Truncates a value to a unit such as `'month'`, and then sets the given fields.

// FUNCTION localtime(source? :: STRING | MAP | TEMPORAL) :: LOCAL TIME
// Creates a time of day without a time zone from an ISO 8601 string, a map of fields or another temporal value.
// Without an argument, it works like `localtime.statement()`.

// FUNCTION localtime.realtime(timezone? :: STRING | MAP) :: LOCAL TIME
// Works like `localtime.statement`, because a statement reads the clock only once.

// FUNCTION localtime.statement(timezone? :: STRING | MAP) :: LOCAL TIME
// Returns the start of the statement as a time of day without a time zone. The clock is read in UTC by default.

// FUNCTION localtime.transaction(timezone? :: STRING | MAP) :: LOCAL TIME
// Returns the start of the transaction as a time of day without a time zone. The clock is read in UTC by default.

// FUNCTION localtime.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: LOCAL TIME
// Truncates a value to a unit such as `'hour'`, and then sets the given fields.

// FUNCTION time(source? :: STRING | MAP | TEMPORAL) :: TIME
// Creates a time of day with a UTC offset from an ISO 8601 string, a map of fields or another temporal value. Without
// an argument, it works like `time.statement()`.

// FUNCTION time.realtime(timezone? :: STRING | MAP) :: TIME
// Works like `time.statement`, because a statement reads the clock only once.

// FUNCTION time.statement(timezone? :: STRING | MAP) :: TIME
// Returns the start of the statement as a time of day with a UTC offset. The clock is read in UTC by default.

// FUNCTION time.transaction(timezone? :: STRING | MAP) :: TIME
// Returns the start of the transaction as a time of day with a UTC offset. The clock is read in UTC by default.

// FUNCTION time.truncate(unit :: STRING, value :: TEMPORAL, fields? :: MAP) :: TIME
// Truncates a value to a unit such as `'hour'`, and then sets the given fields.

// FUNCTION datetime.fromEpoch(seconds :: INTEGER, nanoseconds :: INTEGER) :: DATETIME
// Creates a date and time in UTC from the seconds and nanoseconds since 1970-01-01T00:00Z.

// FUNCTION datetime.fromEpochMillis(milliseconds :: INTEGER) :: DATETIME
// Creates a date and time in UTC from the milliseconds since 1970-01-01T00:00Z.

// FUNCTION timestamp() :: INTEGER
// Returns the start of the statement in milliseconds since 1970-01-01T00:00Z.

// [Durations]

// FUNCTION duration(source :: STRING | MAP | DURATION) :: DURATION
// Creates a duration from an ISO 8601 string such as `'P1DT2H'`, or from a map such as `{days: 1, hours: 2}`.

// FUNCTION duration.between(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in months, days and seconds.

// FUNCTION duration.inDays(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in whole days.

// FUNCTION duration.inMonths(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in whole months.

// FUNCTION duration.inSeconds(from :: TEMPORAL, to :: TEMPORAL) :: DURATION
// Returns the time between two values in seconds, including fractions of a second.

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

// FUNCTION vector.similarity.cosine(a :: LIST<FLOAT>, b :: LIST<FLOAT>) :: FLOAT
// Returns (1 + cos) / 2 for the angle between two vectors. The vectors are lists of numbers of the same length, which
// are rounded to 32 bits. A vector of zeros is an error.

// FUNCTION vector.similarity.euclidean(a :: LIST<FLOAT>, b :: LIST<FLOAT>) :: FLOAT
// Returns 1 / (1 + d²) for the distance d between two vectors. The vectors are lists of numbers of the same length,
// which are rounded to 32 bits.

// [LOAD CSV]

// FUNCTION file() :: STRING
// Returns the name of the file that `LOAD CSV` is reading, or null without such a clause.

// FUNCTION linenumber() :: INTEGER
// Returns the number of the row that `LOAD CSV` is reading, or null without such a clause. The header is row 1, and
// empty lines are not counted.
