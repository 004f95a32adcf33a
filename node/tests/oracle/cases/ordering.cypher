// The order of types.
CREATE (:A)-[:R]->(:B)
MATCH p = (a)-[r]->() UNWIND [null, 1, 0.0 / 0.0, true, 'a', duration('P1D'), localtime('10:00'), time('10:00Z'), date('2020-01-01'), localdatetime('2020-01-01T10:00'), datetime('2020-01-01T10:00Z'), point({x: 1, y: 1}), p, [1], r, a, {a: 1}] AS v RETURN v ORDER BY v
MATCH p = (a)-[r]->() UNWIND [1, null, 'a', p, [1], r, a, {a: 1}] AS v RETURN v ORDER BY v DESC

// The order within a type.
UNWIND [1.0 / 0, 0.0 / 0.0, -1.0 / 0, 1, 0.5, -1, 9223372036854775807, 1e19] AS v RETURN v ORDER BY v
UNWIND ['b', 'B', '', 'ab', 'é', '\uFFFF', '\uD83D\uDE00', ' '] AS v RETURN v ORDER BY v
UNWIND [[2], [1, 2], [], [null], [1], ['a'], [[1]], [1, null], [true]] AS v RETURN v ORDER BY v
UNWIND [{b: 1}, {a: 2}, {a: 1, b: 1}, {}, {a: null}, {a: 'x'}, {a: 1}] AS v RETURN v ORDER BY v
UNWIND [duration('P1M'), duration('P30D'), duration('P31D'), duration('PT24H'), duration('P1D'), duration('-P1D')] AS v RETURN v ORDER BY v
UNWIND [point({x: 2, y: 1}), point({x: 1, y: 2}), point({x: 1, y: 1, z: 1}), point({longitude: 5, latitude: 5})] AS v RETURN v ORDER BY v
UNWIND [datetime('2020-01-01T11:00+01:00'), datetime('2020-01-01T10:00Z'), datetime('2020-01-01T10:30+01:00')] AS v RETURN v ORDER BY v

// DISTINCT, grouping and UNION treat equal values as one.
UNWIND [1, 1.0, null, null, [1], [1.0], {a: null}, {a: null}, [null], [null]] AS v RETURN DISTINCT v
UNWIND [1.0, 1, 2] AS v RETURN v, count(*)
UNWIND [0.0, -0.0, 0] AS v RETURN count(DISTINCT v)
UNWIND [0.0 / 0.0, 0.0 / 0.0] AS v RETURN DISTINCT v
UNWIND [0.0, -0.0, 0.0] AS v RETURN v ORDER BY v
RETURN 1 AS v UNION RETURN 1.0 AS v UNION RETURN null AS v UNION RETURN null AS v
UNWIND [1, 'a', [1], null, true] AS v RETURN min(v), max(v)

// Sort keys, SKIP and LIMIT.
UNWIND [[1, 'b'], [2, 'a'], [1, 'a'], [null, 'c']] AS v RETURN v[0] AS a, v[1] AS b ORDER BY a DESC, b
UNWIND [1, 2, 3] AS v RETURN -v AS v ORDER BY v
UNWIND [1, 2, 3] AS v RETURN -v AS v ORDER BY -v
UNWIND [1, 2, 3] AS v RETURN v % 2 AS w ORDER BY v DESC
UNWIND [1, 2, 3] AS v RETURN DISTINCT v % 2 AS w ORDER BY v
UNWIND [1, 2, 3] AS v RETURN v % 2 AS w, count(*) ORDER BY count(*) DESC
UNWIND [1, 2, 3] AS v RETURN v % 2 AS w, sum(v) ORDER BY v % 2
UNWIND [1, 2, 3] AS v WITH v ORDER BY v DESC RETURN collect(v)
UNWIND [1, 2, 3] AS v WITH v ORDER BY v DESC LIMIT 2 WHERE v < 3 RETURN v
UNWIND [1, 2, 3] AS v WITH v AS w WHERE v > 1 RETURN w
UNWIND [1, 2, 3] AS v RETURN v ORDER BY v SKIP 1 LIMIT 9223372036854775807
UNWIND [1, 2, 3] AS v RETURN v ORDER BY v SKIP 5
UNWIND [1, 2, 3] AS v RETURN v ORDER BY v LIMIT 1 + 1
UNWIND [1, 2, 3] AS v RETURN v LIMIT -1
UNWIND [1, 2, 3] AS v RETURN v LIMIT 1.0
UNWIND [1, 2, 3] AS v RETURN v LIMIT null
UNWIND [1, 2, 3] AS v RETURN v LIMIT v
:params {"negative": -1, "float": 1.5, "none": null}
UNWIND [1, 2, 3] AS v RETURN v LIMIT $negative
UNWIND [1, 2, 3] AS v RETURN v SKIP $float
UNWIND [1, 2, 3] AS v RETURN v LIMIT $none
