// Numbers that touch, repeated fields, and fields that contradict each other.
:try RETURN apoc.date.parse('1012020', 'ms', 'dMMyyyy') AS v
:try RETURN apoc.date.parse('2020-03-15 10:20', 'ms', 'yyyy-mm-dd HH:mm') AS v
:try RETURN apoc.date.parse('2020-03-02 100', 'd', 'yyyy-MM-dd DDD') AS v
:try RETURN apoc.date.parse('100 2020-03-02', 'd', 'DDD yyyy-MM-dd') AS v
:try RETURN apoc.date.parse('09:30 (9:30 PM)', 'm', 'HH:mm (h:mm a)') AS v
:try RETURN apoc.date.parse('15Mar2020', 'd', 'dMMMyyyy') AS v
:try RETURN apoc.date.parse('2020-03 Fri', 'd', 'yyyy-MM EEE') AS v
:try RETURN apoc.date.parse('2020-07-15 12:00 +0800 (CST)', 's', 'yyyy-MM-dd HH:mm Z (z)') AS v
:try RETURN apoc.date.parse('2020-07-15 12:00 +05:30', 's', 'yyyy-MM-dd HH:mm X') AS v
:try RETURN apoc.date.convertFormat('01/02/20', 'dd/MM/yyyy') AS v
:try RETURN apoc.date.convertFormat('1/2/2020', 'dd/MM/yyyy') AS v
:try RETURN apoc.date.convertFormat('2020-14-01', 'yyyy-MM-dd') AS v
:try RETURN apoc.date.convertFormat('2020-02-31', 'yyyy-MM-dd') AS v
:try RETURN apoc.date.convertFormat('2020-02-31', 'iso_date') AS v
:try RETURN apoc.date.convertFormat('2021-53-4', 'YYYY-ww-e') AS v
:try RETURN apoc.date.parse('1 700000', 'd', 'y D') AS v
:try RETURN apoc.date.parse('12 -05:0', 's', 'HH XXX') AS v
:try RETURN apoc.date.parse(' ') AS v
:try RETURN apoc.date.convertFormat('2020-02-01 x', 'yyyy-MM-dd') AS v
:try RETURN apoc.date.convertFormat('3/4/21', '[M/d/yyyy][M/d/yy]') AS v
:try RETURN apoc.date.convertFormat('2020-02-01', 'yyyy-MM-dd', 'dd.MM.yyyy[ HH:mm]') AS v
:try RETURN apoc.date.convertFormat('2020-07-15T12:00+05:00[Europe/Berlin]', 'iso_zoned_date_time', 'iso_instant') AS v
:try RETURN apoc.date.convertFormat('2020-07-15T12:00+05:00[Europe/Berlin]', 'iso_zoned_date_time', 'iso_zoned_date_time') AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('2020-14-2 10:00 x', 'yyyy-MM-dd HH:mm', 'Europe/Paris')) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('2020-10-25 02:30', 'yyyy-MM-dd HH:mm', 'Europe/Paris')) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('01/02/70', 'dd/MM/yy')) AS v

// The zone of the call decides what an abbreviation means.
:try RETURN [zone IN ['Asia/Shanghai', 'UTC'] | apoc.date.parse('2020-07-15 12 CST', 's', 'yyyy-MM-dd HH z', zone)] AS v
:try RETURN [zone IN ['Asia/Kolkata', 'Asia/Jerusalem'] | apoc.date.parse('2020-01-15 12 IST', 's', 'yyyy-MM-dd HH z', zone)] AS v
:try RETURN [zone IN ['UTC', 'Europe/Moscow'] | apoc.date.parse('2012-07-15 12 MSK', 's', 'yyyy-MM-dd HH z', zone)] AS v
:try RETURN [z IN ['ADT', 'AEDT', 'AEST', 'AKDT', 'AKST', 'AST', 'AWST', 'BST', 'CAT', 'CDT', 'CEST', 'CET', 'CST', 'EAT', 'EDT', 'EEST', 'EET', 'EST', 'GMT', 'HKT', 'HST', 'JST', 'KST', 'MDT', 'MSK', 'MST', 'NZDT', 'NZST', 'PDT', 'PKT', 'PST', 'SAST', 'UTC', 'WAT', 'WEST', 'WET'] | apoc.date.parse('2020-07-15 12 ' + z, 's', 'yyyy-MM-dd HH z')] AS v

// SimpleDateFormat has the Julian calendar before 1582, and no rules of zones before 1900.
:try RETURN [text IN ['1582-10-04', '1582-10-10', '1582-10-15', '1500-02-29', '0020-02-01'] | apoc.date.parse(text, 'd', 'yyyy-MM-dd')] AS v
:try RETURN [day IN [-141427, -141428, -171664, -800000] | apoc.date.format(day, 'd', 'G yyyy-MM-dd DDD')] AS v
:try RETURN [year IN ['1850', '1905'] | apoc.date.parse(year, 's', 'yyyy', 'Europe/Paris')] AS v
:try RETURN apoc.date.format(-40000, 'd', 'yyyy-MM-dd HH:mm:ss Z', 'Europe/Paris') AS v

// Named formats.
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_date_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_iso_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_ordinal_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_ordinal_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_ordinal_date_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_t_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_t_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'basic_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_hour')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_hour_minute')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_hour_minute_second')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_hour_minute_second_fraction')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_hour_minute_second_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'date_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'hour')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'hour_minute')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'hour_minute_second')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'hour_minute_second_fraction')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'hour_minute_second_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_instant')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_local_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_local_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_local_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_offset_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_offset_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_offset_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_ordinal_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_week_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'iso_zoned_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'ordinal_date')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'ordinal_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'ordinal_date_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'rfc_1123_date_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 't_time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 't_time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'time')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'time_no_millis')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'year')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'year_month')] AS v
:try RETURN [d IN [datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), datetime('2021-11-13T14:05Z')] | apoc.temporal.format(d, 'year_month_day')] AS v
:try RETURN [name IN ['iso_date', 'iso_week_date', 'basic_iso_date', 'Ordinal_Date', 'year_month'] | apoc.temporal.format(date('2021-01-03'), name)] AS v
:try RETURN [name IN ['iso_date_time', 'iso_time', 'date_hour'] | apoc.temporal.format(localdatetime('2021-01-03T04:05'), name)] AS v
:try RETURN [name IN ['iso_date', 'iso_date_time', 'ordinal_date', 'year_month', 'hour'] | apoc.temporal.formatDuration(duration('P1Y2M3DT4H5M6.1S'), name)] AS v
:try RETURN [name IN ['basic_date', 'basic_date_time', 'basic_date_time_no_millis', 'basic_iso_date', 'basic_ordinal_date', 'basic_ordinal_date_time', 'basic_ordinal_date_time_no_millis', 'date', 'date_hour', 'date_hour_minute', 'date_hour_minute_second', 'date_hour_minute_second_fraction', 'date_hour_minute_second_millis', 'date_time', 'date_time_no_millis', 'iso_date', 'iso_date_time', 'iso_local_date', 'iso_local_date_time', 'iso_offset_date', 'iso_offset_date_time', 'iso_ordinal_date', 'iso_week_date', 'iso_zoned_date_time', 'ordinal_date', 'ordinal_date_time', 'ordinal_date_time_no_millis', 'rfc_1123_date_time', 'year_month_day'] | apoc.date.convertFormat(apoc.temporal.format(datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), name), name)] AS v
:try RETURN apoc.temporal.format(date('2021-01-03'), 'date_time') AS v
:try RETURN apoc.temporal.format(date('2021-01-03'), 'strict_date') AS v

// Fields that determine no date are written as they were read.
:try RETURN apoc.date.convertFormat('Monday', 'EEEE', 'EEE') AS v
:try RETURN apoc.date.convertFormat('2021-08-09', 'YYYY-MM-DD', 'DD.MM.YYYY') AS v
:try RETURN apoc.date.convertFormat('2021-12-30', 'YYYY-MM-dd', 'dd.MM.YYYY') AS v
:try RETURN apoc.date.convertFormat('2021-08-09', 'YYYY-MM-DD', 'yyyy-MM-dd') AS v
:try RETURN apoc.date.convertFormat('2021-08-09', 'yyyy-mm-dd', 'yyyy-MM-dd') AS v
:try RETURN apoc.date.convertFormat('2021-08-09', 'YYYY-MM-DD', 'iso_instant') AS v
:try RETURN apoc.date.convertFormat('2021-08-09 03:15', 'yyyy-MM-dd hh:mm', 'HH:mm') AS v
:try RETURN apoc.date.convertFormat('15:04', 'HH:mm', 'yyyy HH') AS v
:try RETURN apoc.date.convertFormat('Feb 29', 'MMM d', 'MM-dd') AS v
:try RETURN apoc.date.fields('02-29', 'MM-dd') AS v

// These differ from Neo4j.
:try RETURN apoc.temporal.format(datetime('2021-01-03T04:05:06.0789+01:00[Europe/Paris]'), 'week_date') AS v
:try RETURN apoc.date.convertFormat('2020-03', 'yyyy-MM', 'dd.MM.yyyy HH:mm') AS v
:try RETURN apoc.date.parse('2020-07-15T12:00+02:00', 's', "yyyy-MM-dd'T'HH:mmZ") AS v
:try RETURN apoc.date.parse('2020-07-15 12 UTC+02:00', 's', 'yyyy-MM-dd HH z') AS v
:try RETURN apoc.date.parse('2020-07-15 12 SGT', 's', 'yyyy-MM-dd HH z') AS v
:try RETURN apoc.date.parse('2020-07 2', 'd', 'yyyy-MM W') AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('2020-01-02 10:00', 'uuuu-MM-dd HH:mm')) AS v
:try RETURN toString(apoc.temporal.toZonedTemporal('2020-01-02', 'yyyy-MM-dd[ HH:mm]')) AS v
