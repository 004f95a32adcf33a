// Every unit, for every type.
RETURN toString(date.truncate('millennium', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('century', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('decade', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('year', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('weekYear', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('quarter', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('month', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('week', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('day', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('hour', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('minute', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('second', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(date.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('millennium', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('century', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('decade', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('year', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('weekYear', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('quarter', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('month', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('week', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('day', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('hour', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('minute', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('second', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localtime.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('millennium', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('century', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('decade', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('year', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('weekYear', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('quarter', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('month', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('week', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('day', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('hour', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('minute', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('second', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(time.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('millennium', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('century', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('decade', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('year', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('weekYear', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('quarter', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('month', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('week', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('day', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('hour', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('minute', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('second', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(localdatetime.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('millennium', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('century', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('decade', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('year', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('weekYear', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('quarter', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('month', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('week', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('day', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('hour', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('minute', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('second', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'))) AS v

// Every type from every type.
RETURN toString(date.truncate('day', date('2020-07-01'))) AS v
RETURN toString(date.truncate('hour', date('2020-07-01'))) AS v
RETURN toString(date.truncate('day', localtime('10:00'))) AS v
RETURN toString(date.truncate('hour', localtime('10:00'))) AS v
RETURN toString(date.truncate('day', time('10:00+01:00'))) AS v
RETURN toString(date.truncate('hour', time('10:00+01:00'))) AS v
RETURN toString(date.truncate('day', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(date.truncate('hour', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(localtime.truncate('day', date('2020-07-01'))) AS v
RETURN toString(localtime.truncate('hour', date('2020-07-01'))) AS v
RETURN toString(localtime.truncate('day', localtime('10:00'))) AS v
RETURN toString(localtime.truncate('hour', localtime('10:00'))) AS v
RETURN toString(localtime.truncate('day', time('10:00+01:00'))) AS v
RETURN toString(localtime.truncate('hour', time('10:00+01:00'))) AS v
RETURN toString(localtime.truncate('day', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(localtime.truncate('hour', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(time.truncate('hour', date('2020-07-01'))) AS v
RETURN toString(time.truncate('day', localtime('10:00'))) AS v
RETURN toString(time.truncate('hour', localtime('10:00'))) AS v
RETURN toString(time.truncate('day', time('10:00+01:00'))) AS v
RETURN toString(time.truncate('hour', time('10:00+01:00'))) AS v
RETURN toString(time.truncate('day', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(time.truncate('hour', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(localdatetime.truncate('day', date('2020-07-01'))) AS v
RETURN toString(localdatetime.truncate('hour', date('2020-07-01'))) AS v
RETURN toString(localdatetime.truncate('day', localtime('10:00'))) AS v
RETURN toString(localdatetime.truncate('hour', localtime('10:00'))) AS v
RETURN toString(localdatetime.truncate('day', time('10:00+01:00'))) AS v
RETURN toString(localdatetime.truncate('hour', time('10:00+01:00'))) AS v
RETURN toString(localdatetime.truncate('day', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(localdatetime.truncate('hour', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(datetime.truncate('day', date('2020-07-01'))) AS v
RETURN toString(datetime.truncate('hour', date('2020-07-01'))) AS v
RETURN toString(datetime.truncate('day', localtime('10:00'))) AS v
RETURN toString(datetime.truncate('hour', localtime('10:00'))) AS v
RETURN toString(datetime.truncate('day', time('10:00+01:00'))) AS v
RETURN toString(datetime.truncate('hour', time('10:00+01:00'))) AS v
RETURN toString(datetime.truncate('day', localdatetime('2020-07-01T10:00'))) AS v
RETURN toString(datetime.truncate('hour', localdatetime('2020-07-01T10:00'))) AS v

// Negative years, zones, and fields that replace those of the result.
RETURN toString(date.truncate('millennium', date('-1984-10-11'))) AS v
RETURN toString(date.truncate('YEAR', date('2020-05-05'))) AS v
RETURN toString(date.truncate('years', date('2020-05-05'))) AS v
RETURN toString(date.truncate('year', null)) AS v
RETURN toString(date.truncate('year', date('2020-05-05'), null)) AS v
RETURN toString(date.truncate('month', date('2020-05-05'), {day: 31})) AS v
RETURN toString(date.truncate('month', date('2020-04-05'), {day: 31})) AS v
RETURN toString(date.truncate('month', date('2020-05-05'), {year: 2000})) AS v
RETURN toString(date.truncate('month', date('2020-05-05'), {month: 1})) AS v
RETURN toString(date.truncate('year', date('2020-05-05'), {week: 2})) AS v
RETURN toString(date.truncate('week', date('2020-05-05'), {dayOfWeek: 5})) AS v
RETURN toString(date.truncate('month', date('2020-05-05'), {hour: 1})) AS v
RETURN toString(date.truncate('month', date('2020-05-05'), {timezone: 'Z'})) AS v
RETURN toString(date.truncate('month', date('2020-05-05'), {date: date('2000-01-01')})) AS v
RETURN toString(datetime.truncate('hour', datetime('2024-10-27T02:30+01:00[Europe/Berlin]'))) AS v
RETURN toString(datetime.truncate('day', datetime('2024-10-27T02:30+01:00[Europe/Berlin]'))) AS v
RETURN toString(datetime.truncate('minute', datetime('2024-10-27T02:30+01:00[Europe/Berlin]'), {second: 5})) AS v
RETURN toString(datetime.truncate('hour', datetime('2024-10-27T02:30+01:00[Europe/Berlin]'), {timezone: 'Europe/Paris'})) AS v
RETURN toString(datetime.truncate('hour', localdatetime('2024-10-27T02:30'), {timezone: 'Europe/Paris'})) AS v
RETURN toString(datetime.truncate('year', datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(datetime.truncate('day', datetime('2020-07-01T10:00[Europe/Paris]'), {timezone: 'Asia/Tokyo'})) AS v
RETURN toString(datetime.truncate('day', datetime('2018-11-04T12:00[America/Sao_Paulo]'))) AS v
RETURN toString(datetime.truncate('day', datetime('2020-07-01T10:00[Europe/Paris]'), {minute: 5})) AS v
RETURN toString(datetime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {nanosecond: 2})) AS v
RETURN toString(datetime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {microsecond: 2})) AS v
RETURN toString(datetime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {millisecond: 2})) AS v
RETURN toString(datetime.truncate('millisecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {nanosecond: 2000000})) AS v
RETURN toString(datetime.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {nanosecond: 2})) AS v
RETURN toString(datetime.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {microsecond: 2})) AS v
RETURN toString(datetime.truncate('microsecond', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {nanosecond: 2000})) AS v
RETURN toString(datetime.truncate('second', datetime('2021-01-03T23:59:59.123456789[Europe/Paris]'), {millisecond: 2, nanosecond: 2})) AS v
RETURN toString(localdatetime.truncate('day', datetime('2020-07-01T10:00[Europe/Paris]'), {timezone: 'Z'})) AS v
RETURN toString(time.truncate('hour', datetime('2020-07-01T10:00[Europe/Paris]'))) AS v
RETURN toString(time.truncate('hour', time('10:30+01:00'), {timezone: '+05:00'})) AS v
RETURN toString(time.truncate('hour', time('10:30+01:00'), {timezone: 'Asia/Tokyo'})) AS v
