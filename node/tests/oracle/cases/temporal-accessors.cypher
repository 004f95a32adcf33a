// The fields of dates and times.
RETURN [x IN [datetime('2021-01-03T23:59:59.123456789-03:30')] | [x.year, x.quarter, x.month, x.week, x.weekYear, x.day, x.ordinalDay, x.dayOfWeek, x.weekDay, x.dayOfQuarter, x.quarterDay, x.hour, x.minute, x.second, x.millisecond, x.microsecond, x.nanosecond, x.timezone, x.offset, x.offsetMinutes, x.offsetSeconds, x.epochSeconds, x.epochMillis]] AS v
RETURN [x IN [datetime('1969-12-31T23:59:59.9995Z')] | [x.year, x.quarter, x.month, x.week, x.weekYear, x.day, x.ordinalDay, x.dayOfWeek, x.weekDay, x.dayOfQuarter, x.quarterDay, x.hour, x.minute, x.second, x.millisecond, x.microsecond, x.nanosecond, x.timezone, x.offset, x.offsetMinutes, x.offsetSeconds, x.epochSeconds, x.epochMillis]] AS v
RETURN [x IN [datetime('1880-01-01T00:00[America/New_York]')] | [x.year, x.quarter, x.month, x.week, x.weekYear, x.day, x.ordinalDay, x.dayOfWeek, x.weekDay, x.dayOfQuarter, x.quarterDay, x.hour, x.minute, x.second, x.millisecond, x.microsecond, x.nanosecond, x.timezone, x.offset, x.offsetMinutes, x.offsetSeconds, x.epochSeconds, x.epochMillis]] AS v
RETURN [x IN [datetime('-0001-12-31T00:00[UTC]')] | [x.year, x.quarter, x.month, x.week, x.weekYear, x.day, x.ordinalDay, x.dayOfWeek, x.weekDay, x.dayOfQuarter, x.quarterDay, x.hour, x.minute, x.second, x.millisecond, x.microsecond, x.nanosecond, x.timezone, x.offset, x.offsetMinutes, x.offsetSeconds, x.epochSeconds, x.epochMillis]] AS v
RETURN [x IN [time('10:00-00:30')] | [x.hour, x.minute, x.second, x.millisecond, x.microsecond, x.nanosecond, x.timezone, x.offset, x.offsetMinutes, x.offsetSeconds]] AS v
RETURN date('2020-07-01').year AS v
RETURN date('2020-07-01').hour AS v
RETURN date('2020-07-01').offset AS v
RETURN date('2020-07-01').timezone AS v
RETURN date('2020-07-01').epochMillis AS v
RETURN date('2020-07-01').foo AS v
RETURN localtime('10:00').year AS v
RETURN localtime('10:00').hour AS v
RETURN localtime('10:00').offset AS v
RETURN localtime('10:00').timezone AS v
RETURN localtime('10:00').epochMillis AS v
RETURN localtime('10:00').foo AS v
RETURN time('10:00+01:00').year AS v
RETURN time('10:00+01:00').hour AS v
RETURN time('10:00+01:00').offset AS v
RETURN time('10:00+01:00').timezone AS v
RETURN time('10:00+01:00').epochMillis AS v
RETURN time('10:00+01:00').foo AS v
RETURN localdatetime('2020-07-01T10:00').year AS v
RETURN localdatetime('2020-07-01T10:00').hour AS v
RETURN localdatetime('2020-07-01T10:00').offset AS v
RETURN localdatetime('2020-07-01T10:00').timezone AS v
RETURN localdatetime('2020-07-01T10:00').epochMillis AS v
RETURN localdatetime('2020-07-01T10:00').foo AS v
RETURN datetime('2020-07-01T10:00[Europe/Paris]').year AS v
RETURN datetime('2020-07-01T10:00[Europe/Paris]').hour AS v
RETURN datetime('2020-07-01T10:00[Europe/Paris]').offset AS v
RETURN datetime('2020-07-01T10:00[Europe/Paris]').timezone AS v
RETURN datetime('2020-07-01T10:00[Europe/Paris]').epochMillis AS v
RETURN datetime('2020-07-01T10:00[Europe/Paris]').foo AS v
RETURN date('2020-01-01').YEAR AS v
RETURN date('2020-01-01')['year'] AS v
RETURN date('2020-01-01').dayOfYear AS v
RETURN date('2020-01-01').dayOfMonth AS v
RETURN date('2020-01-01').years AS v
RETURN datetime({year: 999999999}).epochSeconds AS v

// The fields of durations.
RETURN [x IN [duration('P1Y5M17DT25H61M61.123456789S')] | [x.years, x.quarters, x.months, x.weeks, x.days, x.hours, x.minutes, x.seconds, x.milliseconds, x.microseconds, x.nanoseconds, x.quartersOfYear, x.monthsOfQuarter, x.monthsOfYear, x.daysOfWeek, x.minutesOfHour, x.secondsOfMinute, x.millisecondsOfSecond, x.microsecondsOfSecond, x.nanosecondsOfSecond]] AS v
RETURN [x IN [duration('-P1Y5M17DT25H61M61.123456789S')] | [x.years, x.quarters, x.months, x.weeks, x.days, x.hours, x.minutes, x.seconds, x.milliseconds, x.microseconds, x.nanoseconds, x.quartersOfYear, x.monthsOfQuarter, x.monthsOfYear, x.daysOfWeek, x.minutesOfHour, x.secondsOfMinute, x.millisecondsOfSecond, x.microsecondsOfSecond, x.nanosecondsOfSecond]] AS v
RETURN [x IN [duration('PT-0.5S')] | [x.years, x.quarters, x.months, x.weeks, x.days, x.hours, x.minutes, x.seconds, x.milliseconds, x.microseconds, x.nanoseconds, x.quartersOfYear, x.monthsOfQuarter, x.monthsOfYear, x.daysOfWeek, x.minutesOfHour, x.secondsOfMinute, x.millisecondsOfSecond, x.microsecondsOfSecond, x.nanosecondsOfSecond]] AS v
RETURN [x IN [duration('PT-59.5S')] | [x.years, x.quarters, x.months, x.weeks, x.days, x.hours, x.minutes, x.seconds, x.milliseconds, x.microseconds, x.nanoseconds, x.quartersOfYear, x.monthsOfQuarter, x.monthsOfYear, x.daysOfWeek, x.minutesOfHour, x.secondsOfMinute, x.millisecondsOfSecond, x.microsecondsOfSecond, x.nanosecondsOfSecond]] AS v
RETURN [x IN [duration('PT-3599.5S')] | [x.years, x.quarters, x.months, x.weeks, x.days, x.hours, x.minutes, x.seconds, x.milliseconds, x.microseconds, x.nanoseconds, x.quartersOfYear, x.monthsOfQuarter, x.monthsOfYear, x.daysOfWeek, x.minutesOfHour, x.secondsOfMinute, x.millisecondsOfSecond, x.microsecondsOfSecond, x.nanosecondsOfSecond]] AS v
RETURN duration('P1D').day AS v
RETURN duration('P1D').DAYS AS v
RETURN duration('P1D').hoursOfDay AS v
RETURN duration({seconds: 9223372036854775807}).nanoseconds AS v
