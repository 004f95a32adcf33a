// Widths, optional sections, numbers that touch, repeated fields and contradictions.
:try RETURN toString(date('01/02/20', 'dd/MM/yyyy')) AS v
:try RETURN toString(date('3/4/21', '[M/d/yyyy][M/d/yy]')) AS v
:try RETURN toString(date('02-01-2020', '[yyyy-MM-dd][dd-MM-yyyy]')) AS v
:try RETURN toString(date('1012020', 'dMMyyyy')) AS v
:try RETURN toString(localtime('130', 'Hmm')) AS v
:try RETURN toString(localtime('01:30 PM', 'HH:mm a')) AS v
:try RETURN toString(localtime('09:30 (9:30 AM)', 'HH:mm (h:mm a)')) AS v
:try RETURN toString(date('2020-03-02 062', 'yyyy-MM-dd DDD')) AS v
:try RETURN toString(date('2020-03-02 063', 'yyyy-MM-dd DDD')) AS v
:try RETURN toString(localdatetime('2020-03-15 10:20', 'yyyy-mm-dd HH:mm')) AS v
:try RETURN toString(localdatetime('20200315102030123', 'yyyyMMddHHmmssSSS')) AS v
:try RETURN toString(localdatetime('2020-12-31 24:00', 'yyyy-MM-dd HH:mm')) AS v
:try RETURN toString(localdatetime('2020-12-31', 'yyyy-MM-dd[ HH:mm')) AS v
:try RETURN toString(localtime('10:20:30.5', 'HH:mm:ss.SSS')) AS v
:try RETURN toString(localtime('10:20:30.5', 'HH:mm:ss.n')) AS v
:try RETURN toString(date('2020-05-06', 'YYYY-MM-dd')) AS v
:try RETURN toString(date('2020-19-4', 'YYYY-ww-e')) AS v
:try RETURN toString(date('2021-53-4', 'YYYY-ww-e')) AS v
:try RETURN toString(date('44-03-15 BC', 'y-MM-dd G')) AS v
:try RETURN toString(date('+12020-03-15', 'yyyy-MM-dd')) AS v
:try RETURN toString(date('2020-sep-02', 'yyyy-MMM-dd')) AS v
:try RETURN toString(date('2020-01-02 10', 'yyyy-MM-dd hh')) AS v
:try RETURN date('2020-01-02', 'yyyy-MM-dd]') AS v
:try RETURN date('2020-01-02', 'yyyy-MM-ddd') AS v
:status RETURN date('2020-01-02 b', 'yyyy-MM-dd b')

// An offset decides the instant.
:try RETURN toString(datetime('2020-07-15 12:00 +0800 (CST)', 'yyyy-MM-dd HH:mm Z (z)')) AS v
:try RETURN toString(datetime('2020-07-15T12:00+05:00[Europe/Berlin]', "yyyy-MM-dd'T'HH:mmXXX'['VV']'")) AS v
:try RETURN toString(localdatetime('2020-07-15 12:00 +05:00 Europe/Berlin', 'yyyy-MM-dd HH:mm XXX VV')) AS v
:try RETURN toString(time('12:00 +05:00 Europe/Berlin', 'HH:mm XXX VV')) AS v
:try RETURN toString(datetime('2020-07-15 12:00 +19:00', 'yyyy-MM-dd HH:mm XXX')) AS v
:try RETURN [z IN ['CET', 'CEST'] | toString(datetime('2020-10-25 02:30 ' + z, 'yyyy-MM-dd HH:mm z'))] AS v
:try RETURN [z IN ['ADT', 'AEDT', 'AEST', 'AKDT', 'AKST', 'AST', 'AWST', 'CAT', 'CDT', 'CEST', 'CET', 'CST', 'EAT', 'EDT', 'EST', 'GMT', 'HKT', 'HST', 'JST', 'KST', 'MDT', 'MST', 'NZDT', 'NZST', 'PDT', 'PKT', 'PST', 'SAST', 'UTC', 'WAT', 'WEST', 'WET'] | toString(datetime('2020-07-15 12 ' + z, 'yyyy-MM-dd HH z'))] AS v

// A zone without an abbreviation is written as its offset.
:try RETURN [zone IN ['Asia/Singapore', 'America/Sao_Paulo', 'Asia/Kathmandu', 'Etc/GMT+3', 'Atlantic/Azores', 'Europe/London', 'UTC', '+02:00'] | format(datetime({year: 2020, month: 7, timezone: zone}), 'z')] AS v
:try RETURN [year IN [-44, 0, 12020] | format(date({year: year}), 'G y yy yyyy u uu uuuu')] AS v
:try RETURN format(datetime('2020-07-15T12:00Z'), 'f') AS v

// These differ from Neo4j.
:try RETURN toString(datetime('2020-01-02 Asia/Tokyo', 'yyyy-MM-dd VV')) AS v
:try RETURN toString(time('10:00 PST', 'HH:mm z')) AS v
:try RETURN [z IN ['BST', 'EET', 'MSK'] | toString(datetime('2020-07-15 12 ' + z, 'yyyy-MM-dd HH z'))] AS v
:try RETURN toString(time('10:00 Asia/Tokyo', 'HH:mm VV')) AS v
:try RETURN toString(datetime('2020-01-02 PM', 'yyyy-MM-dd a')) AS v
:try RETURN toString(datetime('2020-07-01 10 Pacific Standard Time', 'yyyy-MM-dd HH zzzz')) AS v
:try RETURN toString(date('2020-01-02 1', 'yyyy-MM-dd Q')) AS v
:try RETURN format(datetime('2020-07-15T12:00[Europe/London]'), 'v') AS v
