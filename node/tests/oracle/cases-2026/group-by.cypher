CREATE (a:P {k: 1, g: 'x', v: 10}), (b:P {k: 2, g: 'x', v: 20}), (c:P:Q {k: 3, g: 'y', v: 5}), (d:Q {k: 4}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (c)-[:T {w: 3}]->(a), (c)-[:U {w: 4}]->(d), (b)-[:U {w: 5}]->(b), (b)-[:T {w: 6}]->(a)
MATCH (n) RETURN n.g, count(*) GROUP BY n.g
MATCH (n) RETURN n.g AS g, sum(n.v) AS s GROUP BY g ORDER BY s
MATCH (n) RETURN count(*) AS c GROUP BY n.g
MATCH (n) RETURN count(*) AS c GROUP BY n.g ORDER BY n.g DESC
MATCH (n) RETURN DISTINCT count(*) AS c GROUP BY n.g
MATCH (n) RETURN DISTINCT count(*) AS c GROUP BY n.g ORDER BY n.g
MATCH (n) RETURN n.g GROUP BY n.g
MATCH (n) RETURN n.g GROUP BY n.g, n.k
MATCH (n) RETURN n.k, count(*) GROUP BY n.g
MATCH (n) RETURN n.k GROUP BY n.g
MATCH (n)-->() RETURN n.g, count(*) GROUP BY n
MATCH (n)-->() RETURN n.g, count(*) GROUP BY n ORDER BY n.k DESC
MATCH (n)-->() RETURN n {.k}, COUNT { (n)<--() } AS i, count(*) GROUP BY n
MATCH (n) RETURN toUpper(n.g), count(*) GROUP BY n.g
MATCH (n) RETURN n.k % 2 AS odd, count(*) GROUP BY n.k % 2
MATCH (n) RETURN n.k % 2 + count(*) AS a GROUP BY n.k % 2
MATCH (n) RETURN n.k + count(*) AS a GROUP BY n.k
MATCH (n) RETURN 7 AS a, count(*) GROUP BY n.g
MATCH (n) RETURN n.g, count(*) GROUP BY 1
MATCH (n) RETURN count(*) GROUP BY 1
MATCH (n) RETURN count(*) GROUP BY ()
MATCH (n) RETURN 1 AS a GROUP BY ()
MATCH (n:None) RETURN 1 AS a GROUP BY ()
MATCH (n:None) RETURN 1 AS a, count(*) GROUP BY ()
MATCH (n:None) RETURN count(*) GROUP BY n.g
MATCH (n) RETURN n.g, count(*) GROUP BY ()
MATCH (n) RETURN n.g, count(*) GROUP BY ALL
MATCH (n) RETURN n.g GROUP BY ALL
MATCH (n) RETURN count(*) GROUP BY count(*)
MATCH (n) RETURN count(*) AS c GROUP BY c
MATCH (n) RETURN count(*) GROUP BY m
MATCH (n) RETURN n.g AS n, count(*) GROUP BY n
MATCH (n) RETURN n.g AS g, count(*) GROUP BY g, toUpper(g)
MATCH (n) RETURN n.g AS g, count(*) GROUP BY n.g, n.g, g
MATCH (n) WITH n.g AS g, count(*) AS c GROUP BY g WHERE c > 1 RETURN g
MATCH (n) WITH count(*) AS c GROUP BY n.g WHERE n.g = 'y' RETURN c
MATCH (n) WITH count(*) AS c GROUP BY n RETURN n
MATCH (n) WITH n.g AS g GROUP BY g WHERE count(*) > 1 RETURN g
MATCH (n) WITH n.g AS g, sum(n.k) AS s WHERE count(*) > 1 RETURN g
FOR x IN [1, 1, 2] RETURN *, count(*) AS y GROUP BY x
FOR x IN [1, 1, 2] LET y = 1 RETURN *, count(*) GROUP BY x
MATCH (n) CALL (n) { MATCH (n)-[r]->() RETURN n.k AS k, count(*) AS c GROUP BY type(r) } RETURN k, c
MATCH (n:P) RETURN n.g, count(*) ORDER BY min(n.v)
MATCH (n:P) RETURN n.g AS g, count(*) AS c ORDER BY sum(n.v) / c DESC LIMIT 1
MATCH (n:P) RETURN n.g GROUP BY n.g ORDER BY count(*)
MATCH (n:P) RETURN n.g ORDER BY count(*)
MATCH (n:P) RETURN DISTINCT n.g ORDER BY count(*)
MATCH (n:P) RETURN DISTINCT n.g, count(*) ORDER BY min(n.v)
MATCH (n:P) WITH n.g AS g, count(*) AS c ORDER BY max(n.k) DESC RETURN *
MATCH (n:P) RETURN n.g AS g, count(*) AS c ORDER BY max(c)
MATCH (n:P) RETURN n.g AS g, count(*) AS c ORDER BY n.k + max(n.k)

// A subquery sees a listed key, unless it declares that variable itself.
CREATE (:Van {no: 1})-[:TOWS]->(:Van {no: 2})
UNWIND [{k: 1}, {k: 1}, {k: 2}] AS s RETURN COLLECT { WITH {k: 9} AS t RETURN t.k + s.k } AS c, count(*) GROUP BY s.k
UNWIND [{k: 1}, {k: 1}, {k: 2}] AS s RETURN COLLECT { WITH {k: 9} AS s RETURN s.k } AS c, count(*) GROUP BY s.k
UNWIND [{k: 1}, {k: 1}, {k: 2}] AS s RETURN [(v:Van {no: s.k})--(w) | w.no + s.k] AS c, count(*) GROUP BY s.k
UNWIND [{k: 1}, {k: 1}, {k: 2}] AS s RETURN COUNT { (v:Van) WHERE v.no > s.k } AS c, count(*) GROUP BY s.k
UNWIND [{k: 1}, {k: 1}, {k: 2}] AS s RETURN COLLECT { CALL () { RETURN s.k AS x } RETURN x } AS c, count(*) GROUP BY s.k
