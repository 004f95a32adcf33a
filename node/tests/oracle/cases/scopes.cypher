// A shortest path may use the relationships of other patterns.
CREATE (:X {v: 1})-[:R]->(:Y {v: 2})-[:R]->(:Z {v: 3})
MATCH (a:X)-->(:Y), p = shortestPath((a)-[*]->(:Z)) RETURN length(p)
MATCH (a:X), (z:Z), p = shortestPath((a)-[*]->(z)), q = shortestPath((z)-[*]-(a)) RETURN length(p), length(q)
MATCH p = allShortestPaths((a:X)-[*]->(:Z)), (a)-[*1..2]->(b) RETURN length(p), b.v

// A name that a projection defines again means the new variable.
CREATE (:X {v: 1})-[:R]->(:Y {v: 2}), (:X {v: 2})-[:R]->(:Y {v: 1})
MATCH (a:X)-->(b) WITH DISTINCT a.v AS v, b AS a WHERE a.v = 2 RETURN v
MATCH (a:X)-->(b) WITH a.v AS v, b AS a, count(*) AS c WHERE a.v = 2 RETURN v
MATCH (a:X)-->(b) WITH a.v AS v, b AS a WHERE a.v = 2 RETURN v
MATCH (a:X)-->(b) WITH DISTINCT a.v + 1 AS v, b AS a WHERE a.v + 1 = 3 RETURN v
MATCH (a:X)-->(b) RETURN DISTINCT a.v AS v, b AS a ORDER BY a.v
MATCH (a:X)-->(b) RETURN a.v AS v, b AS a ORDER BY a.v
MATCH (a:X)-->(b) RETURN a.v AS v, b AS a, count(*) AS c ORDER BY a.v
MATCH (a:X)-->(b) RETURN DISTINCT a.v AS v, b AS a ORDER BY a.v + 0
MATCH (a:X)-->(b) RETURN a.v AS v, b AS a ORDER BY a.v + 0
MATCH (a:X) RETURN DISTINCT a.v AS a ORDER BY a.v DESC
MATCH (a:X) WITH DISTINCT a.v AS v, a WHERE a.v = 2 RETURN v
UNWIND [1, 2] AS x WITH DISTINCT -x AS x WHERE -x = 2 RETURN x
UNWIND [1, 2] AS x RETURN DISTINCT -x AS x ORDER BY -x
UNWIND [1, 2] AS x WITH x AS y, sum(x) AS x WHERE x = 2 RETURN y

// Only a WITH of plain variables imports.
CREATE (:X {v: 1})-[:R]->(:X {v: 2})
MATCH (n:X) CALL { WITH COUNT { (n:X) } AS c RETURN c } RETURN n.v, c
MATCH (n:X) CALL { WITH 1 AS one MATCH (n:X) RETURN count(*) AS c } RETURN n.v, c
MATCH (n:X) CALL { WITH n RETURN COUNT { (n:X) } AS c } RETURN n.v, c
MATCH (n:X) CALL { WITH n.v AS c RETURN c } RETURN c
MATCH (n:X) WHERE EXISTS { MATCH (n)-->() RETURN * } RETURN n.v
MATCH (n:X) RETURN n.v, COUNT { MATCH (n)-->() RETURN * } AS c
MATCH (n:X) RETURN n.v, COUNT { MATCH (n)-->() WITH *, count(*) AS c RETURN c } AS c
MATCH (n:X) CALL (n) { MATCH (n)-->() WITH *, count(*) AS c RETURN c } RETURN n.v, c
MATCH (n:X) CALL (n) { MATCH (n)-->() WITH count(*) AS c RETURN c } RETURN n.v, c
MATCH (n:X) CALL (n) { MATCH (n)-->(m) RETURN * } RETURN n.v, m.v
MATCH (n:X) CALL (*) { MATCH (n)-->(m) RETURN * } RETURN n.v, m.v
MATCH (n:X) CALL (n) { RETURN * } RETURN n.v
MATCH (n:X) RETURN n.v, size(COLLECT { MATCH (n)-->(m) RETURN * }) AS c
MATCH (n:X) RETURN n.v, EXISTS { MATCH (n)-->(m) WITH count(m) AS c WHERE c < 2 } AS e
UNWIND [1, 2] AS i CALL (i) { UNWIND [1, 2, 3] AS j WITH j % 2 AS k, count(*) AS c WHERE k = i RETURN c } RETURN i, c

// Rows beyond the limit raise no error.
UNWIND [4, 2, 0] AS n RETURN 8 / n ORDER BY n DESC LIMIT 2
UNWIND [4, 2, 0] AS n RETURN 8 / n LIMIT 2
UNWIND [4, 2, 0] AS n RETURN 8 / n AS v SKIP 1 LIMIT 1
UNWIND [4, 2, 0] AS n WITH n, 8 / n AS v ORDER BY n DESC LIMIT 2 RETURN v + 1
UNWIND [4, 2, 0] AS n WITH 8 / n AS v RETURN v + 1 LIMIT 2
UNWIND [4, 2, 0] AS n WITH n WHERE 8 / n > 0 RETURN n LIMIT 2
UNWIND [4, 2, 0] AS n RETURN DISTINCT 8 / n LIMIT 2
UNWIND [4, 2, 0] AS n RETURN 8 / n AS v ORDER BY v LIMIT 2
UNWIND [4, 2, 0] AS n RETURN 8 / n LIMIT 3

// Dynamic labels in label expressions
CREATE (:A {v: 1})-[:R]->(:B {v: 2})-[:S]->(:C {v: 3})
:params {"a": "A", "both": ["A", "B"], "r": "R"}
MATCH (n:$($a)|C) RETURN n.v
MATCH (n:!$($a)) RETURN n.v
MATCH (n:!$any($both)) RETURN n.v
MATCH (n:!$all($both)&!C) RETURN n.v
MATCH (n:(B|$($a))&!$($a)) RETURN n.v
MATCH ()-[r:!$($r)]->() RETURN type(r)
MATCH ()-[r:$($r)|S]->() RETURN type(r)
CREATE (:$($a)|B)
CREATE (:!$($a))

// The metadata belongs to one transaction.
:begin
CALL tx.setMetaData({job: 'import'})
SHOW TRANSACTIONS YIELD metaData WHERE metaData.job IS NOT NULL RETURN metaData
:commit
SHOW TRANSACTIONS YIELD metaData WHERE metaData.job IS NOT NULL RETURN metaData
