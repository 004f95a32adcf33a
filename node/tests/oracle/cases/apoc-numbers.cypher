// Reading numbers.
UNWIND ['1,234', '1,234.56', '-12.9', '12abc', 'abc', '', ' 12', '+12', '1E3', '1e3', '1E-2', '.5', '.', '1,,2', '1,', '9007199254740993', '9007199254740993.00', '9223372036854775808', '-0', 'NaN', '∞', '-∞', '1.2.3', '1.2,3', '1E400', '1E+2', ',1', '-', '0.1E', '.0'] AS s RETURN s, apoc.number.parseInt(s) AS i, toString(apoc.number.parseFloat(s)) AS f
UNWIND [['12.345,67', '#,##0.00;(#,##0.00)', 'it'], ['(12.345,67)', '#,##0.00;(#,##0.00)', 'it'], ['-1', '#;(#)', ''], ['12%', '#%', ''], ['12', '#%', ''], ['250.5%', '#%', ''], ['$1,200.5', '$#,##0.00', ''], ['-$1', '$#', ''], ['1,200', '#', ''], ['1.5', '#', ''], ['5‰', '#‰', ''], ['#5', "'#'#", ''], ["5'", "#''", ''], ['5 kg', '# kg', ''], ['1E3', '0.0E0', ''], ['-5', '#;#', ''], ['5-', '#;#-', ''], ['5', '#;#-', ''], ['a5', 'a', ''], ['1,x', '#,###x', ''], ['1 234,5', '', 'fr']] AS s RETURN s, apoc.number.parseInt(s[0], s[1], s[2]) AS i, apoc.number.parseFloat(s[0], s[1], s[2]) AS f
UNWIND ['bg', 'ca', 'cs', 'da', 'de', 'el', 'en', 'es', 'fi', 'fr', 'hi', 'hu', 'id', 'it', 'ja', 'ko', 'nb', 'nl', 'no', 'pl', 'pt', 'ro', 'ru', 'sk', 'sv', 'th', 'tr', 'uk', 'vi', 'zh'] AS l RETURN l, [s IN ['1.234,5', '1,234.5', '1\u00a0234', '1\u202f234', '-1', '\u22121', '1E2', '1e2', '1×10^2', '1\u04152'] | apoc.number.parseFloat(s, '', l)] AS v
RETURN apoc.number.parseInt('1', '', 'xx')
RETURN apoc.number.parseInt('1', '#.#.#')
RETURN apoc.number.parseInt('1', "'#")
:vary RETURN @apoc.number.parseInt('1.234,5', '#,##0.0', 'de') AS v
:vary RETURN @apoc.number.parseFloat('1.234,5', '#,##0.0', 'de') AS v

// Exact numbers.
UNWIND [['1.50', '2.5'], ['1E3', '1'], ['1E3', '1E3'], ['0.00', '0'], ['1e-10', '1e-10'], ['.5', '5.'], ['+1', '-1.0'], ['0E3', '0E2'], ['9.99', '1.00'], ['-123456789012345678901234567890.1', '0.01']] AS p RETURN p, apoc.number.exact.add(p[0], p[1]) AS sum, apoc.number.exact.sub(p[0], p[1]) AS difference, apoc.number.exact.mul(p[0], p[1]) AS product, apoc.number.exact.mul(p[0], p[1], 2) AS rounded
UNWIND [['1.50', '2.5'], ['100', '4'], ['1E3', '1'], ['1.000', '2'], ['0.00', '3'], ['1', '8'], ['100', '0.1'], ['6.0', '2.00'], ['1000.00', '1'], ['1', '-8192']] AS p RETURN p, apoc.number.exact.div(p[0], p[1]) AS exact, apoc.number.exact.div(p[0], p[1], 2) AS two, apoc.number.exact.div(p[0], p[1], 5) AS five
UNWIND ['UP', 'DOWN', 'CEILING', 'FLOOR', 'HALF_UP', 'HALF_DOWN', 'HALF_EVEN'] AS mode RETURN mode, [p IN [['2', '3'], ['-2', '3'], ['1', '8'], ['-27', '200'], ['9999', '1001'], ['1250001', '10000000'], ['1', '999']] | apoc.number.exact.div(p[0], p[1], 2, mode)] AS v, apoc.number.exact.toFloat('-12.75', 3, mode) AS f
RETURN apoc.number.exact.toInteger('12.7') AS a, apoc.number.exact.toInteger('-1275.5', 2, 'UP') AS b, apoc.number.exact.toInteger('1E3') AS c, toString(apoc.number.exact.toFloat('1e400')) AS d, apoc.number.exact.div('1', '4', 2, 'UNNECESSARY') AS e
RETURN apoc.number.exact.div('1', '3')
RETURN apoc.number.exact.div('1', '0', 2)
RETURN apoc.number.exact.div('1', '3', 2, 'half_up')
RETURN apoc.number.exact.div('1', '3', 2, 'UNNECESSARY')
RETURN apoc.number.exact.div('1', '3', -2)
RETURN apoc.number.exact.add('1_0', '3')
RETURN apoc.number.exact.toInteger('1e19') AS v
RETURN size(apoc.number.exact.add('1e5000', '1')) AS v
RETURN size(apoc.number.exact.div('1', '3', 5000)) AS v
:vary RETURN @apoc.number.exact.add('1.5', '2') AS v
:vary RETURN @apoc.number.exact.sub('1.5', '2') AS v
:vary RETURN @apoc.number.exact.mul('1.55', '3', 2, 'DOWN') AS v
:vary RETURN @apoc.number.exact.div('1.55', '2', 2, 'DOWN') AS v
:vary RETURN @apoc.number.exact.toFloat('1.55', 2, 'DOWN') AS v
:vary RETURN @apoc.number.exact.toInteger('155.5', 2, 'DOWN') AS v
:vary RETURN @apoc.number.exact.toExact(5) AS v

// Bits.
UNWIND ['&', '|', '^', '~', '<<', '>>', '>>>', 'AND', 'or', 'XOR', 'NOT', 'LEFT SHIFT', 'RIGHT SHIFT', 'RIGHT SHIFT UNSIGNED'] AS o RETURN o, [b IN [13, 66, -1, null] | apoc.bitwise.op(-60, o, b)] AS v
RETURN apoc.bitwise.op(1, 'x', 1)
:vary RETURN @apoc.bitwise.op(60, '&', 13) AS v

// The fields of dates.
RETURN [u IN ['ms', 'milli', 'millis', 'milliseconds', 's', 'second', 'seconds', 'm', 'minute', 'minutes', 'h', 'hour', 'hours', 'd', 'day', 'days', 'w', 'weekday', 'weekdays', 'month', 'months', 'year', 'Years'] | apoc.date.field(1700000000123, u)] AS v
RETURN apoc.date.field(12345) AS day, apoc.date.field(1700000000123, 'h', '+05:00') AS offset, apoc.date.field(1700000000123, 'h', 'Asia/Tokyo') AS zone, apoc.date.field(-99999999999999, 'year') AS early
RETURN apoc.date.field(1, 'x')
// The body of apoc.date.field has a CASE with commas in a comprehension.
WITH 1 AS y RETURN [x IN [1, 4] | CASE x WHEN 1, 2 THEN 3 END] AS a, [x IN [1, 4] WHERE CASE x WHEN 1, 2 THEN true END] AS b, [y IN [1], CASE y WHEN 1, 2 THEN 3 END] AS c
:try RETURN apoc.date.field(1, 'h', 'Nowhere')
UNWIND [['2015-01-02 03:04:05', 'yyyy-MM-dd HH:mm:ss'], ['2015-01-02', 'yyyy-MM-dd'], ['2015', 'yyyy'], ['03', 'HH'], ['2015-03', 'uuuu-MM'], ['2015-01-02 03:04 +0200', 'yyyy-MM-dd HH:mm Z'], ['03:04:05.678', 'HH:mm:ss.SSS'], ['02 Jan', 'dd MMM'], ['Mon', 'EEE'], ['04:05', 'mm:ss'], ['3:04 PM', 'h:mm a'], ['3:04', 'h:mm'], ['2015-02-30', 'yyyy-MM-dd'], ['15 032', 'yy DDD'], ['2015-01-02 24:00', 'yyyy-MM-dd HH:mm'], ['2015 UTC', 'yyyy z']] AS p RETURN p, apoc.date.fields(p[0], p[1]) AS v
RETURN apoc.date.fields('2015 America/New_York', 'yyyy VV') AS v
RETURN apoc.date.fields('2015-13-01', 'yyyy-MM-dd')
:vary RETURN @apoc.date.field(1700000000123, 'h', 'Asia/Tokyo') AS v
:vary RETURN @apoc.date.fields('2015-01-02', 'yyyy-MM-dd') AS v

// Regression.
CREATE (:A {x: 1, y: 2}), (:A {x: 2, y: 5.5}), (:A {x: 4, y: 6}), (:A {x: 7}), (:One {x: 1, y: 1}), (:Zero {x: 0, y: 1}), (:Zero {x: 0, y: 2}), (:Text {x: 'a', y: 1})
UNWIND ['A', 'One', 'Zero', 'None'] AS label CALL apoc.math.regr(label, 'y', 'x') YIELD r2, avgX, avgY, slope RETURN label, [v IN [r2, avgX, avgY, slope] | CASE WHEN isNaN(v) THEN 'NaN' ELSE round(v, 9) END] AS v
:try CALL apoc.math.regr('Text', 'y', 'x')
:vary CALL @apoc.math.regr('A', 'y', 'x') YIELD avgY RETURN toString(avgY) AS v

// Fingerprints.
CREATE (a:Person:Author {name: 'Ädä', born: 1815, tags: ['x', 'y'], weights: [0.5, 1e10], at: date('2020-01-02')})-[:KNOWS {since: 1833, note: 'n'}]->(b:Person {name: 'Charles', ok: true}), (a)-[:LIKES]->(b), (a)-[:LIKES]->(a), (b)-[:AT]->({place: point({x: 1, y: 2})})
UNWIND [null, 1, 1.5, 1e-7, 'a', true, [], [1, [2, null]], {}, {b: 1, a: {c: [1]}, n: null}, {`😀`: 1, `\uff5e`: 2}, datetime('2020-01-02T03:04:00+01:00'), localtime('03:04:05.5'), duration('P1DT2H'), point({latitude: 1, longitude: 2})] AS v RETURN apoc.hashing.fingerprint(v) AS v
MATCH (n) RETURN apoc.hashing.fingerprint(n) AS whole, apoc.hashing.fingerprint(n, ['name', 'at']) AS part
MATCH p = ()-[r]->() RETURN apoc.hashing.fingerprint(r) AS whole, apoc.hashing.fingerprint(r, ['name', 'since']) AS part, apoc.hashing.fingerprint(p) AS path, apoc.hashing.fingerprint({r: [r]}) AS nested
MATCH (n:Author)-[r:KNOWS]->() UNWIND [{}, {strategy: 'EAGER'}, {digestAlgorithm: 'SHA-1'}, {digestAlgorithm: 'SHA-256', strategy: 'EAGER'}, {nodeAllowMap: {Author: ['name']}}, {nodeDisallowMap: {Person: ['name']}}, {nodeAllowMap: {Author: ['name', 'born']}, nodeDisallowMap: {Person: ['name']}}, {relAllowMap: {KNOWS: ['since']}}, {relDisallowMap: {KNOWS: ['since']}, allNodesAllowList: ['born']}, {allNodesDisallowList: ['born']}, {allRelsAllowList: ['note']}, {allRelsDisallowList: ['note'], strategy: 'EAGER'}, {mapAllowList: ['name'], strategy: 'EAGER'}, {mapDisallowList: ['name']}, {nodeAllowMap: {Author: []}}] AS config RETURN config, [v IN [n, r, {name: 1, other: 2}] | apoc.hashing.fingerprinting(v, config)] AS v
RETURN apoc.hashing.fingerprinting(1, {nodeAllowMap: {A: ['a']}, nodeDisallowMap: {A: ['b']}}) AS v
RETURN apoc.hashing.fingerprinting(1, {mapAllowList: ['a'], mapDisallowList: ['a']}) AS v
RETURN apoc.hashing.fingerprinting({a: 1, b: 2, c: 3}, {mapAllowList: ['a'], mapDisallowList: ['b']}) AS v
RETURN apoc.hashing.fingerprinting(1, {digestAlgorithm: 'none'}) AS v
RETURN apoc.hashing.fingerprintGraph() AS v
:vary RETURN @apoc.hashing.fingerprintGraph(['born']) AS v
:vary MATCH (n:Author) RETURN @apoc.hashing.fingerprint(n, ['born']) AS v
:vary MATCH (n:Author) RETURN @apoc.hashing.fingerprinting(n, {strategy: 'EAGER', allNodesDisallowList: ['born']}) AS v

RETURN apoc.hashing.fingerprintGraph() AS v
