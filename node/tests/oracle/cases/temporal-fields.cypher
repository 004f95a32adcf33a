// Dates from maps.
RETURN toString(date({})) AS v
RETURN toString(date({year: 1984})) AS v
RETURN toString(date({YEAR: 1984, Month: 2})) AS v
RETURN toString(date({year: 1984, day: 3})) AS v
RETURN toString(date({month: 3})) AS v
RETURN toString(date({year: 1984, week: 10, dayOfWeek: 3})) AS v
RETURN toString(date({year: 1984, dayOfWeek: 3})) AS v
RETURN toString(date({year: 1984, week: 53})) AS v
RETURN toString(date({year: 1984, quarter: 3, dayOfQuarter: 45})) AS v
RETURN toString(date({year: 1984, quarter: 1, dayOfQuarter: 92})) AS v
RETURN toString(date({year: 1984, ordinalDay: 366})) AS v
RETURN toString(date({year: 1985, ordinalDay: 366})) AS v
RETURN toString(date({year: 1984, month: 2, week: 3})) AS v
RETURN toString(date({year: 1984, month: 2, day: 30})) AS v
RETURN toString(date({year: 1984, month: 13})) AS v
RETURN toString(date({year: '1984'})) AS v
RETURN toString(date({year: 1984, month: null})) AS v
RETURN toString(date({year: 1984, hour: 1})) AS v
RETURN toString(date({year: 1984, foo: 1})) AS v
RETURN toString(date({years: 1984})) AS v
RETURN toString(date({year: 1984, timezone: 'Asia/Tokyo'})) AS v
RETURN toString(date({year: 1000000000})) AS v
RETURN toString(date({weekYear: 1984, week: 1})) AS v
RETURN toString(date({epochSeconds: 0})) AS v
RETURN toString(date({epochMillis: 0})) AS v
RETURN toString(date({date: date('2020-01-31'), month: 2})) AS v
RETURN toString(date({date: date('2020-02-29'), year: 2021})) AS v
RETURN toString(date({date: date('2020-02-29'), year: 2021, month: 3})) AS v
RETURN toString(date({date: date('2020-01-31'), day: 32})) AS v
RETURN toString(date({date: date('2020-05-31'), quarter: 1})) AS v
RETURN toString(date({date: date('2020-12-31'), quarter: 1})) AS v
RETURN toString(date({date: date('2020-03-31'), quarter: 3})) AS v
RETURN toString(date({date: date('2020-02-29'), year: 2021, day: 29, month: 3})) AS v
RETURN toString(date({date: date('2020-01-31'), month: 2, day: 5})) AS v
RETURN toString(date({date: date('2020-05-31'), year: 2021, quarter: 4})) AS v
RETURN toString(date({date: date('2020-05-31'), quarter: 5})) AS v
RETURN toString(date({date: date('2020-05-31'), dayOfQuarter: 2})) AS v
RETURN toString(date({date: date('2021-01-01'), week: 2})) AS v
RETURN toString(date({date: date('2021-01-01'), dayOfWeek: 1})) AS v
RETURN toString(date({date: date('2021-01-01'), year: 2019, week: 2})) AS v
RETURN toString(date({date: date('2020-05-31'), ordinalDay: 2})) AS v
RETURN toString(date({date: date('2020-05-31'), month: 1, week: 2})) AS v
RETURN toString(date({date: datetime('2020-05-31T23:00-05:00')})) AS v
RETURN toString(date({date: datetime('2020-05-31T23:00-05:00'), timezone: 'Z'})) AS v
RETURN toString(date({datetime: datetime('2020-05-31T23:00Z')})) AS v
RETURN toString(date({date: localtime('10:00')})) AS v
RETURN toString(date({date: '2020-01-01'})) AS v
RETURN toString(date({date: null})) AS v

// Times from maps.
RETURN toString(localtime({})) AS v
RETURN toString(localtime({hour: 1})) AS v
RETURN toString(localtime({minute: 1})) AS v
RETURN toString(localtime({hour: 1, second: 1})) AS v
RETURN toString(localtime({hour: 24})) AS v
RETURN toString(localtime({hour: -1})) AS v
RETURN toString(localtime({hour: 1, minute: 2, millisecond: 3})) AS v
RETURN toString(localtime({hour: 1, minute: 2, second: 3, nanosecond: 999999999})) AS v
RETURN toString(localtime({hour: 1, minute: 2, second: 3, millisecond: 1, nanosecond: 999999})) AS v
RETURN toString(localtime({hour: 1, minute: 2, second: 3, millisecond: 1, nanosecond: 1000000})) AS v
RETURN toString(localtime({hour: 1, minute: 2, second: 3, millisecond: 1, microsecond: 1000})) AS v
RETURN toString(localtime({hour: 1, minute: 2, second: 3, microsecond: 999999, nanosecond: 999})) AS v
RETURN toString(localtime({hour: 1, minute: 2, second: 3, millisecond: 1000})) AS v
RETURN toString(localtime({hour: 1, timezone: '+01:00'})) AS v
RETURN toString(localtime({hour: 1, year: 2020})) AS v
RETURN toString(localtime({time: localtime('10:11:12.123456789'), millisecond: 5})) AS v
RETURN toString(localtime({time: localtime('10:11:12.123456789'), microsecond: 5})) AS v
RETURN toString(localtime({time: localtime('10:11:12.123456789'), nanosecond: 5})) AS v
RETURN toString(localtime({time: time('10:00+01:00'), timezone: '+05:00'})) AS v
RETURN toString(localtime({time: date('2020-01-01')})) AS v
RETURN toString(time({hour: 1})) AS v
RETURN toString(time({hour: 1, timezone: '+01'})) AS v
RETURN toString(time({hour: 1, timezone: 'Asia/Tokyo'})) AS v
RETURN toString(time({hour: 1, timezone: 'x'})) AS v
RETURN toString(time({hour: 1, timezone: ''})) AS v
RETURN toString(time({time: time('23:00+01:00'), timezone: '+05:00'})) AS v
RETURN toString(time({time: time('23:00+01:00'), hour: 3, timezone: '+05:00'})) AS v
RETURN toString(time({time: localtime('23:00'), timezone: '+05:00'})) AS v
RETURN toString(time({time: datetime('2020-07-01T10:00[Europe/Paris]')})) AS v
RETURN toString(time({time: datetime('2020-07-01T10:00[Europe/Paris]'), timezone: 'Z'})) AS v

// Dates with times from maps.
RETURN toString(datetime({})) AS v
RETURN toString(datetime({year: 2020, hour: 1})) AS v
RETURN toString(datetime({year: 2020, month: 1, day: 1, minute: 1})) AS v
RETURN toString(datetime({year: 2020, ordinalDay: 5, hour: 1})) AS v
RETURN toString(datetime({hour: 1})) AS v
RETURN toString(datetime({year: 2020, timezone: 'GMT+02:00'})) AS v
RETURN toString(datetime({year: 2020, timezone: 'utc'})) AS v
RETURN toString(datetime({year: 2020, timezone: 'EST'})) AS v
RETURN toString(datetime({year: 2020, timezone: '[Europe/Paris]'})) AS v
RETURN toString(datetime({year: 2020, timezone: '+01:00[Europe/Paris]'})) AS v
RETURN toString(datetime({year: 2024, month: 3, day: 31, hour: 2, minute: 30, timezone: 'Europe/Berlin'})) AS v
RETURN toString(datetime({epochSeconds: 1})) AS v
RETURN toString(datetime({epochSeconds: -1, nanosecond: 5})) AS v
RETURN toString(datetime({epochMillis: -1})) AS v
RETURN toString(datetime({epochMillis: 1001, nanosecond: 5})) AS v
RETURN toString(datetime({epochMillis: 1001, millisecond: 5})) AS v
RETURN toString(datetime({epochSeconds: 1, epochMillis: 5})) AS v
RETURN toString(datetime({epochSeconds: 0, timezone: 'Asia/Tokyo'})) AS v
RETURN toString(datetime({epochSeconds: 0, hour: 5, timezone: 'Asia/Tokyo'})) AS v
RETURN toString(datetime({epochSeconds: 1729992600, timezone: 'Europe/Berlin'})) AS v
RETURN toString(datetime({epochSeconds: 0, year: 2000})) AS v
RETURN toString(datetime({epochSeconds: 1.5})) AS v
RETURN toString(datetime({epochSeconds: '1'})) AS v
RETURN toString(datetime({epochSeconds: null})) AS v
RETURN toString(datetime({epochSeconds: 9223372036854775807})) AS v
RETURN toString(datetime({epochMillis: 9223372036854775807})) AS v
RETURN toString(datetime({epochSeconds: 0, date: date('2020-01-01')})) AS v
RETURN toString(datetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]'), month: 1})) AS v
RETURN toString(datetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]'), timezone: 'Asia/Tokyo'})) AS v
RETURN toString(datetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]'), hour: 1, timezone: 'Asia/Tokyo'})) AS v
RETURN toString(datetime({datetime: datetime('2024-10-27T02:30+01:00[Europe/Berlin]')})) AS v
RETURN toString(datetime({datetime: datetime('2024-10-27T02:30+01:00[Europe/Berlin]'), minute: 5})) AS v
RETURN toString(datetime({datetime: datetime('2024-10-27T02:30+01:00[Europe/Berlin]'), timezone: 'Europe/Paris'})) AS v
RETURN toString(datetime({date: datetime('2024-10-27T02:30+01:00[Europe/Berlin]'), time: datetime('2024-10-27T02:30+01:00[Europe/Berlin]')})) AS v
RETURN toString(datetime({datetime: localdatetime('2020-01-01T10:00'), timezone: 'Asia/Tokyo'})) AS v
RETURN toString(datetime({datetime: date('2020-01-01')})) AS v
RETURN toString(datetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]'), date: date('2020-01-01')})) AS v
RETURN toString(datetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]'), time: localtime('01:00')})) AS v
RETURN toString(datetime({date: datetime('2020-07-01T10:00[Europe/Paris]')})) AS v
RETURN toString(datetime({date: datetime('2020-07-01T10:00[Europe/Paris]'), hour: 5})) AS v
RETURN toString(datetime({date: datetime('2020-07-01T10:00[Europe/Paris]'), minute: 5})) AS v
RETURN toString(datetime({date: date('2020-01-01'), time: datetime('2020-07-01T10:00[Europe/Paris]')})) AS v
RETURN toString(datetime({date: date('2020-01-01'), time: datetime('2020-07-01T10:00[Europe/Paris]'), timezone: 'Z'})) AS v
RETURN toString(datetime({date: date('2020-01-01'), time: time('10:00+01:00'), timezone: 'Z'})) AS v
RETURN toString(datetime({time: datetime('2020-07-01T10:00[Europe/Paris]')})) AS v
RETURN toString(datetime({year: 2020, month: 1, day: 1, time: localtime('10:00')})) AS v
RETURN toString(localdatetime({year: 2020})) AS v
RETURN toString(localdatetime({year: 2020, timezone: 'Z'})) AS v
RETURN toString(localdatetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]')})) AS v
RETURN toString(localdatetime({datetime: datetime('2020-07-01T10:00[Europe/Paris]'), timezone: 'Z'})) AS v
RETURN toString(localdatetime({epochSeconds: 0})) AS v
RETURN toString(localdatetime({epochMillis: 0})) AS v
RETURN toString(localdatetime({date: date('2020-01-01')})) AS v

// One type from another.
RETURN toString(date(date('2020-07-01'))) AS v
RETURN toString(date(localtime('10:00'))) AS v
RETURN toString(date(time('10:00+01:00'))) AS v
RETURN toString(date(localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(date(datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(date(null)) AS v
RETURN toString(localtime(date('2020-07-01'))) AS v
RETURN toString(localtime(localtime('10:00'))) AS v
RETURN toString(localtime(time('10:00+01:00'))) AS v
RETURN toString(localtime(localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(localtime(datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(localtime(null)) AS v
RETURN toString(time(date('2020-07-01'))) AS v
RETURN toString(time(localtime('10:00'))) AS v
RETURN toString(time(time('10:00+01:00'))) AS v
RETURN toString(time(localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(time(datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(time(null)) AS v
RETURN toString(localdatetime(date('2020-07-01'))) AS v
RETURN toString(localdatetime(localtime('10:00'))) AS v
RETURN toString(localdatetime(time('10:00+01:00'))) AS v
RETURN toString(localdatetime(localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(localdatetime(datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(localdatetime(null)) AS v
RETURN toString(datetime(date('2020-07-01'))) AS v
RETURN toString(datetime(localtime('10:00'))) AS v
RETURN toString(datetime(time('10:00+01:00'))) AS v
RETURN toString(datetime(localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(datetime(datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(datetime(null)) AS v
RETURN toString(datetime(datetime('2024-10-27T02:30+01:00[Europe/Berlin]'))) AS v
RETURN toString(date(1)) AS v
RETURN toString(duration(duration('P1D'))) AS v
RETURN toString(duration(null)) AS v
RETURN toString(date.statement(null)) AS v
RETURN toString(date.realtime('x')) AS v
RETURN toString(date.statement({year: 2020})) AS v
RETURN toString(datetime.fromEpoch(1, 5)) AS v
RETURN toString(datetime.fromEpoch(1, -5)) AS v
RETURN toString(datetime.fromEpoch(null, 1)) AS v
RETURN toString(datetime.fromEpochMillis(-1)) AS v

// Durations from maps.
RETURN toString(duration({})) AS v
RETURN toString(duration({years: 1.5})) AS v
RETURN toString(duration({years: 0.1})) AS v
RETURN toString(duration({quarters: 1})) AS v
RETURN toString(duration({months: 0.75})) AS v
RETURN toString(duration({months: -0.75})) AS v
RETURN toString(duration({weeks: 2.5})) AS v
RETURN toString(duration({days: 1.5, hours: -1})) AS v
RETURN toString(duration({days: 0.1})) AS v
RETURN toString(duration({hours: 1.1})) AS v
RETURN toString(duration({minutes: 1.5, seconds: 1})) AS v
RETURN toString(duration({seconds: 0.1})) AS v
RETURN toString(duration({seconds: 1.000000001})) AS v
RETURN toString(duration({seconds: 0.3})) AS v
RETURN toString(duration({seconds: 2.3})) AS v
RETURN toString(duration({milliseconds: 1.5})) AS v
RETURN toString(duration({microseconds: 1.5})) AS v
RETURN toString(duration({nanoseconds: 1.5})) AS v
RETURN toString(duration({nanoseconds: 0.9})) AS v
RETURN toString(duration({nanoseconds: -1.9})) AS v
RETURN toString(duration({months: 1, days: -0.5})) AS v
RETURN toString(duration({days: 1, hours: -0.5})) AS v
RETURN toString(duration({years: 1, months: -0.5})) AS v
RETURN toString(duration({hours: 36.0})) AS v
RETURN toString(duration({hours: 36.5})) AS v
RETURN toString(duration({DAYS: 1})) AS v
RETURN toString(duration({day: 1})) AS v
RETURN toString(duration({days: 0.0 / 0.0})) AS v
RETURN toString(duration({days: 1.0 / 0.0})) AS v
RETURN toString(duration({seconds: 1e30})) AS v
RETURN toString(duration({nanoseconds: 9223372036854775807})) AS v
RETURN toString(duration({milliseconds: 9223372036854775807})) AS v
RETURN toString(duration({years: 9223372036854775807})) AS v
RETURN toString(duration({months: 9223372036854775807})) AS v
