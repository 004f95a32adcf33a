// Times always have their seconds, and a fraction has no trailing zeros.
RETURN toString(datetime('2020-01-01T10:00:00Z')) AS v
RETURN toString(datetime('2020-01-01T10:00:00.100+01:00')) AS v
RETURN toString(datetime('2020-01-01T10:00:00.000010[Europe/Paris]')) AS v
RETURN toString(datetime('1880-01-01T00:00[Europe/Paris]')) AS v
RETURN toString(datetime('2020-01-01T10:00[UTC]')) AS v
RETURN toString(datetime({year: 2020, timezone: 'UTC'})) AS v
RETURN toString(datetime({year: 2020, timezone: 'GMT'})) AS v
RETURN toString(datetime({year: 2020, timezone: '+01:02:03'})) AS v
RETURN toString(datetime({year: -1})) AS v
RETURN toString(datetime({year: 10000})) AS v
RETURN toString(localdatetime('2020-01-01T00:00')) AS v
RETURN toString(localdatetime('2020-01-01T00:00:00.120')) AS v
RETURN toString(localtime('10:00')) AS v
RETURN toString(localtime('10:00:00.000000001')) AS v
RETURN toString(time('10:00-00:30')) AS v
RETURN toString(time('10:00:00.50Z')) AS v
RETURN toString(date({year: 0})) AS v
RETURN toString(date({year: -999999999})) AS v
RETURN toString(date({year: 999999999, month: 12, day: 31})) AS v
RETURN toString(duration({seconds: -0.5})) AS v
RETURN toString(duration({seconds: -60, nanoseconds: 1})) AS v
RETURN toString(duration({seconds: -61, nanoseconds: 1})) AS v
RETURN toString(duration({seconds: -3600, nanoseconds: 500000000})) AS v
RETURN toString(duration({months: -14, days: 3, seconds: -3661})) AS v
RETURN toString(duration({days: 0})) AS v
RETURN toString(duration({seconds: 9223372036854775807})) AS v
RETURN toString(duration({seconds: -9223372036854775807})) AS v

// Concatenation and the other conversions write the same text.
RETURN 'at ' + datetime('2020-01-01T10:00Z') AS v
RETURN [x IN [1, datetime('2020-01-01T10:00Z'), time('10:00:00.100Z'), localdatetime('2020-01-01T10:00')] | 'at ' + x] AS v
RETURN [x IN [1, localtime('10:00'), date('2020-01-01'), duration('PT90M')] | x + '!'] AS v
RETURN toStringOrNull(localtime('10:00')) AS v
RETURN toStringList([localtime('10:00'), duration('P1W')]) AS v
