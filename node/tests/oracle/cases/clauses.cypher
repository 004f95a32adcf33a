// A map projection is named after its variable.
WITH {a: 1, b: 2} AS m RETURN m {.a}
WITH {a: 1, b: 2} AS m WITH m {.a} RETURN m
WITH {a: 1, b: 2} AS m RETURN m {.a}, m {.b}
WITH {a: 1, b: 2} AS m RETURN m, m {.b}
WITH {a: 1, b: 2} AS m RETURN m {.a}.a, (m {.b})
WITH {a: 1, b: 2} AS m CALL (m) { WITH m AS n RETURN n {.a} } RETURN n
UNWIND [{a: 1, b: 2}, {a: 2, b: 1}] AS m RETURN m {.a} ORDER BY m.a DESC
UNWIND [{a: 1, b: 2}, {a: 2, b: 1}] AS m RETURN m {a: m.b} ORDER BY -m.a
UNWIND [{a: 1, b: 2}, {a: 2, b: 1}] AS m RETURN m {.b} ORDER BY m
UNWIND [{a: 1, b: 2}, {a: 2, b: 1}] AS m RETURN DISTINCT m {.b} ORDER BY m.b
UNWIND [{a: 1, b: 2}, {a: 2, b: 1}] AS m RETURN m {.a} ORDER BY m.b, m.a
UNWIND [{a: 1, b: 2}, {a: 2, b: 1}] AS m WITH m {.a} WHERE m.b IS NULL RETURN m
UNWIND [{a: 1}, {a: 1}] AS m RETURN m {.a, n: count(*)}
WITH {a: 1} AS m RETURN m {.a} UNION RETURN 1 AS m
WITH {a: 1, b: 2} AS m, 3 AS c RETURN m {.*, b: 5, c, .d} AS x, m {b: 5, .*} AS y
WITH null AS m RETURN m {.a}

// The names of other columns.
WITH 1 AS a, 2 AS `b c` RETURN (a), `b c`, a  +  1, a+/* c */1, 'x', "y"
WITH 1 AS b, 2 AS a, 3 AS B RETURN *
WITH 1 AS b RETURN *, 2 AS a
WITH {a: 1} AS m RETURN m.`a`, m . a, COUNT( * )
RETURN 1 AS a, 2 AS a
WITH 1 + 1 RETURN 1
RETURN 1 AS a, 2 AS b UNION RETURN 3 AS b, 4 AS a
RETURN 1 AS a UNION RETURN 1 AS b

// Labels are sorted by name.
// Neo4j returns stored labels in the order in which their names were first used. Before the commit, their order is arbitrary.
CREATE (:Zeta)
CREATE (:Zeta:Alpha)
MATCH (n:Alpha) RETURN labels(n)[0] AS first

// A condition that can fail is tested only after the whole pattern has matched.
CREATE (:V {v: 1})-[:L]->()
MATCH (a:V)-[:L]->(:Z) WHERE 1 / (a.v - 1) > 0 RETURN a

// Patterns.
CREATE (a:A {i: 1})-[:R {w: 1}]->(b:B {i: 2})-[:S {w: 2}]->(c:A:B {i: 3})-[:R {w: 3}]->(a), (c)-[:S {w: 4}]->(c), ({i: 4})
MATCH (a)-[r]-(b) RETURN a.i, r.w, b.i
MATCH (a)<-[r]->(b) RETURN count(*)
MATCH (a)-[r]-(a) RETURN r.w
MATCH ()-[r]->(), ()-[s]->() RETURN count(*)
MATCH ()-[r]->(), ()-[r]->() RETURN count(*)
MATCH (n:A&!B) RETURN n.i
MATCH (n:!%) RETURN n.i
MATCH (n:(A|B)&%) RETURN n.i
MATCH ()-[r:!R]->() RETURN r.w
MATCH ()-[r:R&S]->() RETURN r.w
MATCH ()-[r]->() WHERE r:R RETURN r.w
MATCH (n {i: null}) RETURN n
MATCH (n WHERE n.i > 1)-[r WHERE r.w > 2]->() RETURN r.w
MATCH p = ({i: 1})-[*0..]->(b) RETURN p
MATCH (b)<-[r*2]-({i: 1}) RETURN [x IN r | x.w]
MATCH ({i: 1})-[r*2..1]->() RETURN r
MATCH ({i: 3})-[r* {w: 4}]-(b) RETURN r
MATCH ({i: 1})-[r*2]->() MATCH (a)-[r*]->(b) RETURN a.i, b.i
MATCH p = shortestPath(({i: 1})-[*]->({i: 3})) RETURN p
MATCH p = allShortestPaths(({i: 1})-[*]-({i: 3})) RETURN p
MATCH (a {i: 1}) MATCH p = shortestPath((a)-[*0..]->(a)) RETURN p
MATCH (a {i: 1}) MATCH p = shortestPath((a)-[*]->(a)) RETURN p
MATCH p = shortestPath(({i: 1})-[*]-({i: 3})) WHERE length(p) > 1 RETURN length(p) AS steps
MATCH (n) OPTIONAL MATCH (n)-[r:R]->(m) WHERE m.i > 1 RETURN n.i, r.w, m.i
OPTIONAL MATCH (n:Absent) MATCH (n)-->(m) RETURN m
OPTIONAL MATCH (n:Absent) RETURN n:A, n.i, [(n)-->(m) | m] AS list, COUNT { (n)-->() } AS count, EXISTS { (n)-->() } AS found
OPTIONAL MATCH (n:Absent) WITH n WHERE NOT (n)-->() RETURN n
MATCH (n) WHERE (n)-[:R]->() XOR n:B RETURN n.i
MATCH (n) RETURN n.i, COUNT { (n)--() } AS degree, COUNT { (n)-->() } AS outgoing
MATCH (n) RETURN n.i, COLLECT { MATCH (n)-[r]->() RETURN r.w ORDER BY r.w DESC } AS weights
MATCH (n) RETURN n.i, COUNT { MATCH (n)-->(m) RETURN m UNION MATCH (n)<--(m) RETURN m } AS neighbours
MATCH (n) CALL (n) { MATCH (n)-[r]->() RETURN sum(r.w) AS total } RETURN n.i, total
MATCH (n) OPTIONAL CALL (n) { MATCH (n)-[r:R]->() RETURN r.w AS w } RETURN n.i, w
MATCH (n) CALL { WITH n MATCH (n)-[r]->() RETURN r.w AS w ORDER BY w LIMIT 1 } RETURN n.i, w
MATCH (n:Absent) RETURN count(*), collect(n), max(n.i)
MATCH (n:Absent) RETURN n.i, count(*)
MATCH (n:A) RETURN n.i + count(*)
UNWIND [1, 'a'] AS n MATCH (n)-->() RETURN n

// UNWIND, and access to lists and maps.
UNWIND null AS x RETURN x
UNWIND 1 AS x RETURN x
UNWIND [[1, 2], [], 3, null] AS x UNWIND x AS y RETURN y
WITH [1, 2, 3] AS l RETURN l[-1], l[3], l[-4], l[null], l[1..], l[..-1], l[2..1], l[null..], l[-9..9]
UNWIND [1.0, 'a'] AS i RETURN [1, 2][i]
UNWIND [1, 'a'] AS key RETURN {a: 1}[key]
UNWIND [1, {}] AS m RETURN m.a
RETURN [x IN null | x] AS a, [x IN [1, null, 2] WHERE x > 1] AS b, reduce(s = 0, x IN null | s + x) AS c
WITH 1 AS x RETURN [x IN [2] | x] AS list, x

// EXPLAIN reports the type of its statement, and does nothing.
CREATE (:T {k: 1})
CREATE INDEX kept FOR (n:T) ON (n.k)
EXPLAIN MATCH (n) RETURN n
EXPLAIN CREATE (n)
EXPLAIN CREATE (n) RETURN n
EXPLAIN MATCH (n) DELETE n
EXPLAIN MATCH (n) SET n.k = $absent RETURN n.k
EXPLAIN MERGE (n:U)
EXPLAIN MATCH (n) CALL (n) { DETACH DELETE n } IN TRANSACTIONS
EXPLAIN FOREACH (i IN [1] | CREATE ())
EXPLAIN CALL apoc.create.node(['U'], {})
EXPLAIN CALL db.labels()
EXPLAIN CALL db.awaitIndexes()
EXPLAIN CREATE INDEX other FOR (n:U) ON (n.k)
EXPLAIN CREATE CONSTRAINT other FOR (n:U) REQUIRE n.k IS UNIQUE
EXPLAIN DROP INDEX kept
EXPLAIN DROP CONSTRAINT absent
EXPLAIN SHOW INDEXES YIELD name
SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP'
:begin
CREATE (:V)
EXPLAIN MATCH (n) DELETE n
:commit
PROFILE CREATE (:W)
PROFILE DROP INDEX kept

// Administration commands that KotobaDB and the Community edition both lack have a code of their own.
CREATE COMPOSITE DATABASE other
ALTER DATABASE other SET ACCESS READ ONLY
START DATABASE other
STOP DATABASE other
CREATE ALIAS other FOR DATABASE neo4j
DROP ALIAS other FOR DATABASE
RENAME ROLE other TO another
ENABLE SERVER 'other'
CREATE database = (:A)-[:R]->(:B) RETURN length(database)
CREATE role = (:A) RETURN length(role)
