// [APOC: dates and times]

// FUNCTION apoc.date.add(time :: INTEGER, unit :: STRING, addValue :: INTEGER, addUnit :: STRING) :: INTEGER
// Adds two times with units. The units are `ms`, `s`, `m`, `h` and `d`.
time + apoc.date.convert(addValue, addUnit, unit)

// FUNCTION apoc.date.convert(time :: INTEGER, unit :: STRING, toUnit :: STRING) :: INTEGER
// Converts a time to another unit.

// FUNCTION apoc.date.convertFormat(temporal :: STRING, currentFormat :: STRING,
//   convertTo = 'yyyy-MM-dd' :: STRING) :: STRING
// Parses a date or time in one format, and writes it in another. The formats are as in `apoc.temporal.format`.

// FUNCTION apoc.date.currentTimestamp() :: INTEGER
// Returns the time of the statement in milliseconds since 1970.
datetime.statement().epochMillis

// FUNCTION apoc.date.field(time :: INTEGER, unit = 'd' :: STRING, timezone = 'UTC' :: STRING) :: INTEGER
// Returns one field of a time in milliseconds since 1970. The units are `ms`, `s`, `m`, `h`, `d`, `weekday`, `month`
// and `year`. Monday is the weekday 1.
CASE WHEN time IS NOT NULL THEN head([moment IN [datetime({epochMillis: time, timezone: timezone})] |
  CASE toLower(unit)
    WHEN 'ms', 'milli', 'millis', 'milliseconds' THEN moment.millisecond
    WHEN 's', 'second', 'seconds' THEN moment.second
    WHEN 'm', 'minute', 'minutes' THEN moment.minute
    WHEN 'h', 'hour', 'hours' THEN moment.hour
    WHEN 'd', 'day', 'days' THEN moment.day
    WHEN 'w', 'weekday', 'weekdays' THEN moment.dayOfWeek
    WHEN 'month', 'months' THEN moment.month
    WHEN 'year', 'years' THEN moment.year
    ELSE apoc.util.validatePredicate(true, '%s is not a unit: use ms, s, m, h, d, weekday, month or year', [unit])
  END
]) END

// FUNCTION apoc.date.fields(date :: STRING, pattern = 'yyyy-MM-dd HH:mm:ss' :: STRING) :: MAP
// Returns those of `years`, `months`, `days`, `weekdays`, `hours`, `minutes` and `seconds` that a text determines, and
// its zone as `zoneid`. The pattern is as in `apoc.temporal.format`.

// FUNCTION apoc.date.format(time :: INTEGER, unit = 'ms' :: STRING, format = 'yyyy-MM-dd HH:mm:ss' :: STRING,
//   timezone = '' :: STRING) :: STRING
// Writes a time since 1970 in a format. A format is a pattern of Java's `SimpleDateFormat`, or a name such as
// `iso_date`. Names are in English, and weeks begin on Sunday. The default zone is UTC.

// FUNCTION apoc.date.fromISO8601(time :: STRING) :: INTEGER
// Parses a time of ISO 8601 into milliseconds since 1970.
datetime(time).epochMillis

// FUNCTION apoc.date.parse(time :: STRING, unit = 'ms' :: STRING, format = 'yyyy-MM-dd HH:mm:ss' :: STRING,
//   timezone = '' :: STRING) :: INTEGER
// Parses a text into a time since 1970. The format is as in `apoc.date.format`.

// FUNCTION apoc.date.toISO8601(time :: INTEGER, unit = 'ms' :: STRING) :: STRING
// Writes a time since 1970 as in ISO 8601.
apoc.date.format(time, unit, "yyyy-MM-dd'T'HH:mm:ss.SSSXXX")

// FUNCTION apoc.temporal.format(temporal :: ANY, format = 'yyyy-MM-dd' :: STRING) :: STRING
// Writes a date, a time or a duration in a format. A format is a pattern of Java's `DateTimeFormatter`, or a name such
// as `iso_date`.

// FUNCTION apoc.temporal.formatDuration(input :: ANY, format :: STRING) :: STRING
// Writes the years, months, days, hours, minutes and seconds of a duration in a format such as `HH:mm:ss`.
apoc.temporal.format(input, format)

// FUNCTION apoc.temporal.toZonedTemporal(time :: STRING, format = 'yyyy-MM-dd HH:mm:ss' :: STRING,
//   timezone = 'UTC' :: STRING) :: ZONED DATETIME
// Parses a text into a date and time. The format is as in `apoc.date.format`.
