// Scalars.
WITH 1 AS a, 1.0 AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 0.0 AS a, -0.0 AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 0.0 / 0.0 AS a, 0.0 / 0.0 AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 0.0 / 0.0 AS a, 1 AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 0.0 / 0.0 AS a, 'a' AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 1 AS a, '1' AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH false AS a, true AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH true AS a, 1 AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH null AS a, null AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 'a' AS a, 'B' AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH '' AS a, 'a' AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH '\uFFFF' AS a, '\uD83D\uDE00' AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH 9007199254740993 AS a, 9007199254740992.0 AS b RETURN a = b, a < b, a <= b, a > b, a >= b

// Lists.
WITH [1] AS a, [1, 2] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1, 2] AS a, [1.0, 2.0] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [] AS a, [] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [] AS a, [null] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [null] AS a, [null] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1, null] AS a, [2, null] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1, null] AS a, [1, 2] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1] AS a, [1, null] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [null, 1] AS a, [null, 2] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1] AS a, ['a'] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1, 'a'] AS a, [2, 1] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [0.0 / 0.0] AS a, [0.0 / 0.0] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [0.0 / 0.0] AS a, [1] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [[1]] AS a, [[2]] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [1] AS a, 1 AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [{a: 1}] AS a, [{a: 2}] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [{a: 1}, 1] AS a, [{a: 1}, 2] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [duration('P1D'), 1] AS a, [duration('P1D'), 2] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [duration('P1D')] AS a, [duration('P1D')] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [duration('P1D')] AS a, [duration('P2D')] AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH [point({x: 1, y: 2})] AS a, [point({x: 1, y: 2})] AS b RETURN a = b, a < b, a <= b, a > b, a >= b

// Maps.
WITH {a: 1} AS a, {a: 2} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 1} AS a, {a: 1.0} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {} AS a, {} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {} AS a, {a: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 2} AS a, {b: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {b: 1} AS a, {a: 1, b: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 1, b: 2} AS a, {a: 2, b: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 1} AS a, {a: 'x'} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: null} AS a, {a: null} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: null} AS a, {a: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: null} AS a, {b: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 1, b: null} AS a, {a: 2, b: null} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: null, b: 1} AS a, {a: null, b: 2} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 0.0 / 0.0} AS a, {a: 1} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 0.0 / 0.0} AS a, {a: 0.0 / 0.0} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: [1]} AS a, {a: [2]} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: duration('P1D')} AS a, {a: duration('P1D')} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: duration('P1D'), b: 1} AS a, {a: duration('P1D'), b: 2} AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH {a: 1} AS a, [1] AS b RETURN a = b, a < b, a <= b, a > b, a >= b

// Durations and points are equal or not, but have no order.
WITH duration('P1D') AS a, duration('P1D') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH duration('P1D') AS a, duration('P2D') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH duration('P1D') AS a, duration('PT24H') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH point({x: 1, y: 2}) AS a, point({x: 1, y: 2}) AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH point({x: 1, y: 2}) AS a, point({x: 2, y: 3}) AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH point({x: 1, y: 2}) AS a, point({longitude: 1, latitude: 2}) AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH duration('P1D') AS a, 1 AS b RETURN a = b, a < b, a <= b, a > b, a >= b

// Dates and times.
WITH date('2020-01-01') AS a, date('2020-01-02') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH date('2020-01-01') AS a, localdatetime('2020-01-01T00:00') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH datetime('2020-01-01T10:00Z') AS a, datetime('2020-01-01T11:00+01:00') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH time('10:00Z') AS a, time('11:00+01:00') AS b RETURN a = b, a < b, a <= b, a > b, a >= b
WITH datetime('2020-01-01T11:00[Europe/Paris]') AS a, datetime('2020-01-01T11:00+01:00') AS b RETURN a = b, a < b, a <= b, a > b, a >= b

// Nodes, relationships and paths are ordered by their ids.
CREATE (a:P)-[:R]->(b:P)-[:R]->(c:P), (a)-[:R]->(c)
MATCH (a:P), (b:P) WHERE a < b RETURN count(*)
MATCH (a:P), (b:P) WHERE a >= b RETURN count(*)
MATCH (a:P), (b:P) RETURN DISTINCT (a < b) = (id(a) < id(b)) AS agrees
MATCH (a:P), (b:P) WHERE [a] < [b] RETURN count(*)
MATCH (a:P), (b:P) WHERE {n: a} < {n: b} RETURN count(*)
MATCH ()-[r]->() MATCH ()-[s]->() RETURN DISTINCT (r < s) = (id(r) < id(s)) AS agrees
MATCH p = ()-[*0..2]->() MATCH q = ()-[*0..2]->() RETURN p < q AS less, p <= q AS most, count(*)
MATCH p = (a)-[r]->() UNWIND [r, p, {}, 1] AS other RETURN DISTINCT a < other, a = other
MATCH p = (a)-[r]->(b) WITH p, [a, r, b] AS list UNWIND [list, 1] AS other RETURN DISTINCT p = other, p <= other

// An index finds what a scan finds.
UNWIND [duration('P1D'), duration('P2D'), point({x: 1, y: 2}), point({x: 2, y: 3}), [duration('P1D')], [1, 2], 1] AS v CREATE (:Scanned {v: v}), (:Indexed {v: v})
CREATE INDEX by_value FOR (n:Indexed) ON (n.v)
CALL db.awaitIndexes()
MATCH (n:Scanned) WHERE n.v <= duration('P1D') RETURN n.v
MATCH (n:Scanned) WHERE n.v >= duration('P1D') RETURN n.v
MATCH (n:Scanned) WHERE n.v < duration('P2D') RETURN n.v
MATCH (n:Scanned) WHERE n.v >= point({x: 1, y: 2}) RETURN n.v
MATCH (n:Scanned) WHERE n.v <= [duration('P1D')] RETURN n.v
MATCH (n:Scanned) WHERE n.v >= [1] RETURN n.v
MATCH (n:Indexed) WHERE n.v <= duration('P1D') RETURN n.v
MATCH (n:Indexed) WHERE n.v >= duration('P1D') RETURN n.v
MATCH (n:Indexed) WHERE n.v < duration('P2D') RETURN n.v
MATCH (n:Indexed) WHERE n.v >= point({x: 1, y: 2}) RETURN n.v
MATCH (n:Indexed) WHERE n.v <= [duration('P1D')] RETURN n.v
MATCH (n:Indexed) WHERE n.v >= [1] RETURN n.v

// Chains, IN, CASE and logic with null.
RETURN 1 < 2 < 3, 1 < 2 > 3, 1 < null < 0, 2 < 1 < null, 1 = 1 = true, 1 <> 2 <> 1
RETURN 1 IN [1.0], null IN [], null IN [1], 1 IN [null, 1], 1 IN [null], [1] IN [[1, null]], [1, 2] IN [[1, null]], 1 IN null
UNWIND [1, [1]] AS list RETURN 1 IN list
WITH 0.0 / 0.0 AS nan RETURN nan IN [nan], nan <> nan, NOT nan < 1, NOT nan >= 1
RETURN CASE null WHEN null THEN 1 ELSE 2 END AS a, CASE 1 WHEN 1.0 THEN 1 END AS b, CASE WHEN null THEN 1 END AS c
RETURN null AND false, null OR true, null XOR true, NOT null, null AND true
UNWIND [1, 'a'] AS x RETURN x STARTS WITH 'a', x CONTAINS '', 'a' ENDS WITH x
UNWIND [1, 'a'] AS x WITH x WHERE x RETURN x
UNWIND [[], [1], true] AS x WITH x WHERE x RETURN x
UNWIND [1, true] AS x RETURN NOT x
RETURN all(x IN [null, true] WHERE x) AS a, any(x IN [null, false] WHERE x) AS b, none(x IN [null] WHERE x) AS c, single(x IN [true, null] WHERE x) AS d, single(x IN [true, true, null] WHERE x) AS e
