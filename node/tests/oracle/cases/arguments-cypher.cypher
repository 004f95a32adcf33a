// Each function of the language with unusual arguments.

:vary UNWIND [3, 1, 2] AS x RETURN @avg(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @collect(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @count(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @max(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @min(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @percentileCont(x, 0.5) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @percentileDisc(x, 0.5) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @stDev(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @stDevP(x) AS v
:vary UNWIND [3, 1, 2] AS x RETURN @sum(x) AS v

CREATE (:A {k: 1, s: 'x', l: [1, 2], f: 1.5})-[:R {w: 1}]->(:B {k: 2})-[:S {w: 2}]->(:C {k: 3})
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @endNode(r) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @keys(b) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @labels(a) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @length(p) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @nodes(p) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @properties(a) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @relationships(p) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @startNode(r) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @type(r) AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @elementId(a) IS NULL AS v
:vary MATCH p = (a:A)-[r]->(b)-[s]->(c) RETURN @id(a) IS NULL AS v

:vary RETURN @coalesce(1, 2) AS v
:vary RETURN @nullIf(1, 1) AS v
:vary RETURN @head([1, 2]) AS v
:vary RETURN @isEmpty([1]) AS v
:vary RETURN @last([1, 2]) AS v
:vary RETURN @range(1, 6, 2) AS v
:vary RETURN @reverse([1, 2]) AS v
:vary RETURN @size([1, 2]) AS v
:vary RETURN @tail([1, 2]) AS v
:vary RETURN @btrim('xax', 'x') AS v
:vary RETURN @char_length('ab') AS v
:vary RETURN @character_length('ab') AS v
:vary RETURN @left('abc', 2) AS v
:vary RETURN @lower('Ab') AS v
:vary RETURN @ltrim('xax', 'x') AS v
:vary RETURN @replace('aba', 'a', 'c') AS v
:vary RETURN @right('abc', 2) AS v
:vary RETURN @rtrim('xax', 'x') AS v
:vary RETURN @split('a,b', ',') AS v
:vary RETURN @substring('abcd', 1, 2) AS v
:vary RETURN @toLower('Ab') AS v
:vary RETURN @toUpper('Ab') AS v
:vary RETURN @trim(' a ') AS v
:vary RETURN @upper('Ab') AS v
:vary RETURN @normalize('a') AS v

:vary RETURN round(@acos(0.5), 9) AS v
:vary RETURN round(@asin(0.5), 9) AS v
:vary RETURN round(@atan(0.5), 9) AS v
:vary RETURN round(@cos(0.5), 9) AS v
:vary RETURN round(@cot(0.5), 9) AS v
:vary RETURN round(@degrees(0.5), 9) AS v
:vary RETURN round(@exp(0.5), 9) AS v
:vary RETURN round(@haversin(0.5), 9) AS v
:vary RETURN round(@log(0.5), 9) AS v
:vary RETURN round(@log10(0.5), 9) AS v
:vary RETURN round(@radians(0.5), 9) AS v
:vary RETURN round(@sin(0.5), 9) AS v
:vary RETURN round(@sqrt(0.5), 9) AS v
:vary RETURN round(@tan(0.5), 9) AS v
:vary RETURN round(@atan2(0.5, 2.0), 9) AS v
:vary RETURN @abs(-2) AS v
:vary RETURN @ceil(1.5) AS v
:vary RETURN @floor(1.5) AS v
:vary RETURN @isNaN(1.5) AS v
:vary RETURN @round(1.255, 2, 'HALF_UP') AS v
:vary RETURN @sign(-2) AS v

:vary RETURN @toBoolean(1) AS v
:vary RETURN @toBooleanOrNull(1) AS v
:vary RETURN @toBooleanList([1]) AS v
:vary RETURN @toFloat(1) AS v
:vary RETURN @toFloatOrNull(1) AS v
:vary RETURN @toFloatList([1]) AS v
:vary RETURN @toInteger(1) AS v
:vary RETURN @toIntegerOrNull(1) AS v
:vary RETURN @toIntegerList([1]) AS v
:vary RETURN @toString(1) AS v
:vary RETURN @toStringOrNull(1) AS v
:vary RETURN @toStringList([1]) AS v
:vary RETURN @valueType(1) AS v

:vary RETURN toString(@date('2020-05-06')) AS v
:vary RETURN toString(@date({year: 2020, month: 5})) AS v
:vary RETURN toString(@datetime('2020-05-06T07:08Z')) AS v
:vary RETURN toString(@datetime({epochMillis: 1000})) AS v
:vary RETURN toString(@localdatetime('2020-05-06T07:08')) AS v
:vary RETURN toString(@localtime('07:08')) AS v
:vary RETURN toString(@time('07:08Z')) AS v
:vary RETURN toString(@date.truncate('month', date('2020-05-06'), {day: 2})) AS v
:vary RETURN toString(@datetime.truncate('day', datetime('2020-05-06T07:08:09Z'), {hour: 2})) AS v
:vary RETURN toString(@localdatetime.truncate('day', datetime('2020-05-06T07:08:09Z'), {hour: 2})) AS v
:vary RETURN toString(@localtime.truncate('hour', datetime('2020-05-06T07:08:09Z'), {minute: 2})) AS v
:vary RETURN toString(@time.truncate('hour', datetime('2020-05-06T07:08:09Z'), {minute: 2})) AS v
:vary RETURN toString(@datetime.fromEpoch(1, 2)) AS v
:vary RETURN toString(@datetime.fromEpochMillis(1)) AS v
:vary RETURN toString(@duration('P1D')) AS v
:vary RETURN toString(@duration({days: 1})) AS v
:vary RETURN toString(@duration.between(date('2020-05-06'), datetime('2020-05-06T07:08:09Z'))) AS v
:vary RETURN toString(@duration.inDays(date('2020-05-06'), datetime('2020-05-06T07:08:09Z'))) AS v
:vary RETURN toString(@duration.inMonths(date('2020-05-06'), datetime('2020-05-06T07:08:09Z'))) AS v
:vary RETURN toString(@duration.inSeconds(date('2020-05-06'), datetime('2020-05-06T07:08:09Z'))) AS v
:vary RETURN @date.realtime('Europe/Paris') IS NULL AS v
:vary RETURN @date.statement('Europe/Paris') IS NULL AS v
:vary RETURN @date.transaction('Europe/Paris') IS NULL AS v
:vary RETURN @datetime.realtime('Europe/Paris') IS NULL AS v
:vary RETURN @datetime.statement('Europe/Paris') IS NULL AS v
:vary RETURN @datetime.transaction('Europe/Paris') IS NULL AS v
:vary RETURN @localdatetime.realtime('Europe/Paris') IS NULL AS v
:vary RETURN @localdatetime.statement('Europe/Paris') IS NULL AS v
:vary RETURN @localdatetime.transaction('Europe/Paris') IS NULL AS v
:vary RETURN @localtime.realtime('Europe/Paris') IS NULL AS v
:vary RETURN @localtime.statement('Europe/Paris') IS NULL AS v
:vary RETURN @localtime.transaction('Europe/Paris') IS NULL AS v
:vary RETURN @time.realtime('Europe/Paris') IS NULL AS v
:vary RETURN @time.statement('Europe/Paris') IS NULL AS v
:vary RETURN @time.transaction('Europe/Paris') IS NULL AS v

:vary RETURN @point({x: 1, y: 2}) AS v
:vary RETURN @point.distance(point({x: 0, y: 0}), point({x: 3, y: 4})) AS v
:vary RETURN @point.withinBBox(point({x: 1, y: 1}), point({x: 0, y: 0}), point({x: 3, y: 4})) AS v
:vary RETURN @vector.similarity.cosine([1, 0], [0, 1]) AS v
:vary RETURN @vector.similarity.euclidean([1, 0], [0, 1]) AS v
