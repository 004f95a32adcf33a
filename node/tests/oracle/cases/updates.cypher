// Consecutive property items of one variable compute all their values before they store any.
CREATE (:T {a: 1, b: 2})-[:R {a: 1, b: 2}]->(:U {a: 10, b: 20})
MATCH (n:T) SET n.a = n.b, n.b = n.a RETURN n.a, n.b
MATCH ()-[r]->() SET r.a = r.b, r.b = r.a RETURN r.a, r.b
MATCH (n:T) SET n.a = 5, n.b = n.a, n.c = n.b RETURN n
MATCH (n:T) SET n.a = 6, n.a = n.a + 1 RETURN n
MATCH (n:T) SET n.a = null, n.b = n.a RETURN n
MATCH (n:T) SET n.a = 1, n.a = null, n.z = null, n.z = 1 RETURN n
MERGE (n:T) ON MATCH SET n.b = n.c, n.c = n.b RETURN n
MERGE (n:V {a: 1, b: 2}) ON CREATE SET n.a = n.b, n.b = n.a RETURN n
MATCH (n:V) FOREACH (i IN [1] | SET n.a = n.b, n.b = n.a) RETURN n
MATCH (n:V) CALL (n) { SET n.a = n.b, n.b = n.a } RETURN n
CREATE (n:W {a: 1, b: 2}) SET n.a = n.b, n.b = n.a RETURN n
MATCH (n:W) UNWIND [1, 2, 3] AS i SET n.a = n.b, n.b = n.a + n.b

// Any other item, and a new clause, sees what was stored before it.
CREATE (:T {a: 1, b: 2})-[:R]->(:U {a: 10, b: 20})
MATCH (n:T), (m:U) SET n.a = m.a, m.a = n.a RETURN n.a, m.a
MATCH (n:T), (m:U) SET n.a = 3, m.a = 4, n.b = n.a RETURN n
MATCH (n:T), (m:U) SET m.a = 0, n.a = 7, n.b = n.a, m.b = n.b RETURN n, m
MATCH (n:T) SET n.a = 8, n:L, n.b = n.a RETURN n
MATCH (n:T) SET n:M, n.a = 9, n.b = n.a RETURN n
MATCH (n:T) SET n.a = 11 SET n.b = n.a RETURN n
MATCH (n:T) SET n.a = 12, n.c = 1 SET n.b = n.a, n.d = n.c RETURN n
MATCH (n:T) SET n += {a: 13}, n.b = n.a RETURN n
MATCH (n:T) SET n.a = 14, n += {b: n.a} RETURN n
MATCH (n:T) SET n += {a: n.c, c: n.a} RETURN n
MATCH (n:T) SET n['a'] = 15, n['b'] = n.a RETURN n
MATCH (n:T) SET n['a'] = 16, n.b = n.a RETURN n
MATCH (n:T) SET n.a = 17, n['b'] = n.a RETURN n
MATCH (n:T) WITH n, 'a' AS key SET n[key] = 18, n.b = n.a RETURN n
MATCH (n:T) WITH n, n AS m SET n.a = 19, m.b = m.a RETURN n
MATCH (n:T) WITH n, [n] AS l SET (l[0]).a = 20, (l[0]).b = n.a RETURN n
MATCH (n:T)-[r]->() SET startNode(r).a = 21, startNode(r).b = n.a RETURN n
MATCH (n:T) SET (n).a = 22, n.b = n.a RETURN n
MERGE (n:T) ON MATCH SET n.a = 23 ON MATCH SET n.b = n.a RETURN n
MATCH (n:T) SET n.a = 24, n.b = COUNT { (:T {a: 24}) } RETURN n
MATCH (n:T) SET n.a = 25, n.b = properties(n).a RETURN n
MATCH (n:T) SET n.e = 'a', n.f = 1 REMOVE n.e, n.f, n.g RETURN n

// A null in the place of a map is an error, and erases nothing.
CREATE (:T {a: 1})-[:R {a: 1}]->()
MATCH (n:T) WITH n, {}.props AS m SET n = m
MATCH (n:T) WITH n, {}.props AS m SET n += m
MATCH ()-[r]->() WITH r, {}.props AS m SET r = m
MATCH ()-[r]->() WITH r, {}.props AS m SET r += m
MATCH (n:T) SET n = null
MATCH (n:T) SET n += null
MATCH (n:T) OPTIONAL MATCH (m:Absent) SET n = m
MATCH (n:T) OPTIONAL MATCH (m:Absent) SET n = properties(m)
MERGE (n:T) ON MATCH SET n = {}.props
OPTIONAL MATCH (m:Absent) SET m = {}.props
OPTIONAL MATCH (m:Absent) SET m = {a: 1}, m += {a: 1}, m.a = 1, m:L REMOVE m.a, m:L
:params {"none": null, "number": 1, "map": {"a": 2, "b": null}, "list": [{"a": 1}]}
MATCH (n:T) SET n = $none
MATCH (n:T) SET n += $none
CREATE (n:C $none)
CREATE (:C)-[:R $none]->()
CREATE (n:C $map)
CREATE (n:C $list)
MATCH (n:T) UNWIND [1, {}] AS m SET n = m
MATCH (n:T) UNWIND [date('2020-01-01'), {}] AS m SET n = m
MATCH (n:T) UNWIND [point({x: 1, y: 2}), {}] AS m SET n += m

// The counter of properties, where values are null, absent or unchanged. Neo4j counts a null only if it knows the key.
CREATE (:Keys {a: 1, b: 1, c: 1, d: 1})
CREATE (:T {a: 1, b: null})
CREATE ()-[:R {a: 1, b: null}]->()
WITH {}.x AS absent CREATE (:U {a: absent})
MATCH (n:T) SET n.a = 1
MATCH (n:T) SET n.b = null
MATCH (n:T) SET n.neverUsed = null
MATCH (n:T) REMOVE n.b
MATCH (n:T) REMOVE n.neverUsedEither
MATCH (n:T) SET n.a = null
MATCH (n:T) SET n.a = 1, n.b = null
MATCH (n:T) SET n.a = null, n.b = null
MATCH (n:T) SET n.a = 1, n.b = 2
MATCH (n:T) SET n.a = 1, n.b = 2
MATCH (n:T) SET n.a = 3, n.a = 4
MATCH (n:T) REMOVE n.a, n.b, n.c
MATCH (n:T) SET n += {a: 1, b: null}
MATCH (n:T) SET n += {a: null, b: 2}
MATCH (n:T) SET n += {}
MATCH (n:T) SET n += {neverUsed: null}
MATCH (n:T) SET n = {a: 1, c: null}
MATCH (n:T) SET n = {a: 1}
MATCH (n:T) SET n = {a: null, b: 1}
MATCH (n:T) SET n = n
MATCH (n:T) SET n = {}
MATCH (n:T) SET n['a'] = 1
MATCH (n:T) SET n['b'] = null
MATCH (n:T) REMOVE n['a']
MATCH ()-[r]->() SET r.b = null
MATCH ()-[r]->() SET r.b = null, r.c = 1
MATCH ()-[r]->() SET r += {d: null}
MATCH ()-[r]->() SET r = {a: null}
MERGE (n:M {a: 1}) ON CREATE SET n.b = null, n.a = 2

// The counters of labels.
CREATE (:A:A:B)
MATCH (n) SET n:A:C:C
MATCH (n) REMOVE n:C:C:D
MATCH (n) SET n:E REMOVE n:E
MATCH (n) SET n:$(['F', 'G', 'A'])
MATCH (n) REMOVE n:$('F')
MATCH (n) SET n:$([])
MATCH (n) SET n:$({}.x)
MATCH (n) UNWIND [1, 'a'] AS label SET n:$(label)
MATCH (n) SET n:$('')
MATCH (n) SET n[''] = 1
MATCH (n) SET n[{}.x] = 1
MERGE (n:H:H)

// A subquery in a clause that writes does not see what the clause wrote for earlier rows.
UNWIND [1, 2] AS i CREATE (:A {c: COUNT { (:A) }})
UNWIND [1, 2] AS i CREATE (:B {c: EXISTS { (:B) }})
UNWIND [1, 2] AS i CREATE (:C {c: COLLECT { MATCH (n:C) RETURN 1 }})
CREATE (:D), (:D {c: COUNT { (:D) }})
CREATE (n:E) WITH n UNWIND [1, 2] AS i CREATE (n)-[:R {c: COUNT { (n)-->() }}]->(:F)
CREATE (n:G) WITH n UNWIND [1, 2] AS i CREATE (n)-[:R {c: size([(n)-->(m) | m])}]->(:H)
UNWIND [1, 2] AS i CREATE (:I {c: i + COUNT { (m:I) WHERE m.c <= i }})
FOREACH (i IN [1, 2] | CREATE (:J {c: COUNT { (:J) }}))
UNWIND [1, 2] AS i CALL () { CREATE (:K {c: COUNT { (:K) }}) }
UNWIND [1, 2] AS i FOREACH (j IN [1] | CREATE (:N {c: COUNT { (:N) }}))

CREATE (:A), (:A)
MATCH (n:A) SET n.c = COUNT { (m:A) WHERE m.c IS NOT NULL }
MATCH (n:A) SET n += {d: COUNT { (m:A) WHERE m.d IS NOT NULL }}
MATCH (n:A) SET n.e = 1, n.f = COUNT { (m:A) WHERE m.e IS NOT NULL }
UNWIND [1, 2] AS i FOREACH (j IN range(0, COUNT { (:D) }) | CREATE (:D))

// Rows see the properties that earlier rows have set.
CREATE (:T {n: 0})
MATCH (t:T) UNWIND [1, 2, 3] AS i SET t.n = t.n + i RETURN t.n
MATCH (t:T) UNWIND [1, 2] AS i CREATE (:U {n: t.n}) SET t.n = i
UNWIND [1, 1, 2] AS i MERGE (m:M {i: i}) ON CREATE SET m.n = 0 ON MATCH SET m.n = m.n + 1 RETURN m.i, m.n
MATCH (t:T) WITH t, t.n AS old SET t.n = 100 RETURN old, t.n
CREATE (a:V {x: 1}), (b:V {x: a.x + 1}) RETURN b.x
MATCH (v:V) CREATE (:V) RETURN count(*)
MATCH (v:V) SET v.y = 1 RETURN v.y LIMIT 1
MATCH (v:V) SET v.z = 1 RETURN v.z LIMIT 0

// MERGE.
MERGE (a:A {k: 1})-[:R]->(b:A {k: 2}) RETURN a, b
MERGE (a:A {k: 1})-[:R]->(b:A {k: 3}) RETURN a, b
MATCH (a:A {k: 2}), (b:A {k: 3}) MERGE (a)-[r:S]-(b) RETURN startNode(r).k
MATCH (a:A {k: 2}), (b:A {k: 3}) MERGE p = (b)-[r:S]-(a) RETURN p
MERGE (a:A {k: 2.0}) RETURN a
MERGE (a:A {k: null})
MERGE (a:A {k: {}.x})
MERGE (a:A {k: 0.0 / 0.0})
MATCH (a:A {k: 2}) MERGE (a)-[:R {k: 0.0 / 0.0}]->(a)
MATCH (a:A {k: 2}) MERGE (a)-[:R {k: {}.x}]->(a)
OPTIONAL MATCH (a:Absent) MERGE (a)-[:R]->(:B)
OPTIONAL MATCH (a:Absent) CREATE (a)-[:R]->(:B)
MERGE (a:L {k: [1, 2]}) MERGE (b:L {k: [1.0, 2.0]}) RETURN a = b
MERGE (a:S)-[:R]->(a) RETURN a

// DELETE.
CREATE (a:A {k: 1})-[:R {k: 2}]->(b:B), (a)-[:R]->(a), (:C)-[:S]->(:C), (:D {k: 1}), (:E {k: 1}), (:F {k: 1})
MATCH (a:A) DELETE a
MATCH (a:A)-[r]-() DELETE a, r
MATCH p = (:C)-->() DELETE p
MATCH (d:D) UNWIND [1, 2] AS i DELETE d
MATCH (e:E) DELETE e RETURN e.k
MATCH (f:F) DELETE f RETURN f
OPTIONAL MATCH (n:Absent) DETACH DELETE n
CREATE (a:G)-[r:R]->(b:G) DELETE r
CREATE (a:H)-[r:R {k: 1}]->(b:H) DETACH DELETE a, b
MATCH (g:G) WITH collect(g) AS all DELETE all
MATCH (g:G) WITH collect(g) AS all FOREACH (g IN all | DELETE g)
UNWIND [1, 'a'] AS x DELETE x

// What a property can hold.
CREATE (n {a: [], b: [1.0, 2.5], c: ['a'], d: [true]}) RETURN n
CREATE (n {a: [1, null]})
CREATE (n {a: [[1]]})
CREATE (n {a: {b: 1}})
CREATE (n) SET n.a = n
CREATE (n {a: -0.0, b: 1.0 / 0, c: 9223372036854775807}) RETURN n
CREATE (n {a: 1}) SET n.a = 1.0 RETURN n
CREATE (n {a: 1, a: 2}) RETURN n

// A list of mixed types, and a deleted entity.
:begin
CREATE (n {a: [1, 2.5]}) RETURN n.a
CREATE (n {a: [1, 'a']})
:rollback
:begin
CREATE ()-[r:R]->() DELETE r RETURN type(r)
:rollback

// FOREACH and subqueries that write.
FOREACH (i IN null | CREATE (:A))
FOREACH (i IN [] | CREATE (:A))
UNWIND [1, [2, 3]] AS list FOREACH (i IN list | CREATE (:A {i: i}))
FOREACH (i IN [1, 2] | FOREACH (j IN [1, 2] | MERGE (:B {k: i + j})))
UNWIND [1, 2] AS i CALL (i) { MATCH (n:C) WITH count(n) AS c CREATE (:C {c: c}) } RETURN i
UNWIND [1, 2, 3] AS i CALL (i) { CREATE (:D {i: i}) } IN TRANSACTIONS OF 2 ROWS
UNWIND [1, 0, 2] AS i CALL (i) { CREATE (:E {i: 2 / i}) } IN TRANSACTIONS OF 1 ROW ON ERROR CONTINUE
UNWIND [1, 0, 2] AS i CALL (i) { CREATE (:F {i: 2 / i}) } IN TRANSACTIONS OF 1 ROW ON ERROR BREAK REPORT STATUS AS s RETURN i, s.started, s.committed
UNWIND [1, 0, 2] AS i CALL (i) { CREATE (:G {i: 2 / i}) } IN TRANSACTIONS OF 1 ROW
CREATE (:H) RETURN 1 AS x UNION CREATE (:H) RETURN 1 AS x
CREATE (:I) FINISH
MATCH (n:Absent) SET n.a = 1
MATCH (n:Absent) SET n.a = 1 RETURN n

// A subquery in MERGE, and writes to a node that the statement has deleted.
UNWIND [1, 2] AS i MERGE (:A {c: COUNT { (:A) }})
CREATE (n:B {a: 1}) DELETE n SET n.a = 2
CREATE (n:B {a: 1}) DELETE n REMOVE n.a
CREATE (n:B {a: 1}) DELETE n SET n:C
