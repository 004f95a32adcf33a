// Consecutive writes run row by row.
:try UNWIND [false, true] AS on MERGE (a:A {id: 1}) FOREACH (_ IN CASE WHEN on THEN [1] ELSE [] END | SET a.state = 'on') FOREACH (_ IN CASE WHEN NOT on THEN [1] ELSE [] END | SET a.state = 'off')
:try UNWIND [false, true] AS on MERGE (a:A {id: 1}) WITH a, on CALL (a, on) { WITH a WHERE on SET a.state = 'on' } CALL (a, on) { WITH a WHERE NOT on SET a.state = 'off' }
:try UNWIND [[1, 2], [2, 3]] AS pair MERGE (a:A {id: pair[0]}) MERGE (b:A {id: pair[1]}) SET a.role = 'source' SET b.role = 'target'
:try UNWIND [[1, 2], [2, 3]] AS pair MERGE (a:A {id: pair[0]}) MERGE (b:A {id: pair[1]}) SET a.role = 'source' SET b += {role: 'target'}
:try UNWIND [{v: 'patch'}, {}] AS patch MERGE (a:A {id: 1}) SET a.v = 'default' SET a += patch
:try UNWIND [true, false] AS flag MERGE (a:A {id: 1}) SET a.v = 'all' WITH a, flag WHERE flag SET a.v = 'flagged'
:try UNWIND [false, true] AS open MERGE (a:A {id: 1}) FOREACH (_ IN CASE WHEN open THEN [1] ELSE [] END | SET a:Open REMOVE a:Closed) FOREACH (_ IN CASE WHEN NOT open THEN [1] ELSE [] END | SET a:Closed REMOVE a:Open)
:try UNWIND [[1, 2], [2, 3]] AS pair MERGE (a:A {id: pair[0]}) MERGE (b:A {id: pair[1]}) SET a:Open SET b:Closed REMOVE a:Closed REMOVE b:Open
:try UNWIND [1, 2] AS i MERGE (a:A {id: 1}) ON MATCH SET a.v = 'matched' SET a.v = i
:try UNWIND [1, 2] AS i MERGE (a:A {id: 1}) ON MATCH SET a.v = 'matched' WITH a, i WHERE i = 1 SET a.v = i
:try UNWIND [[1, 2], [2, 1]] AS pair MERGE (a:A {id: pair[0]}) ON CREATE SET a.first = 'a' MERGE (b:A {id: pair[1]}) ON CREATE SET b.first = 'b'

// A clause that reads what another one writes sees the writes of all rows.
CREATE (:A {id: 1, n: 0})
:try UNWIND [1, 2] AS i MATCH (a:A) SET a.n = i SET a.copy = a.n CREATE (:B {n: a.n})
:try UNWIND [1, 2] AS i MATCH (a:A) CREATE (:B {n: a.n}) SET a.n = i
:try UNWIND [1, 2] AS i MATCH (a:A) SET a.n = a.n + 1 SET a.n = a.n * 10
:try UNWIND [1, 2] AS i MATCH (a:A) SET a.n = i WITH a, i WHERE a.n = 1 SET a.seen = i
:try UNWIND [1, 2] AS i MATCH (a:A) SET a.n = i SET a.other = i RETURN a.n AS n
:try UNWIND [1, 2] AS i CREATE (:B) MERGE (b:B) RETURN count(*) AS rows

// A subquery in CASE sees the writes of earlier rows.
:try CREATE (h:H) WITH h UNWIND [1, 2, 3] AS i FOREACH (_ IN CASE WHEN NOT (h)-->(:I) THEN [1] ELSE [] END | CREATE (h)-[:R]->(:I))
:try CREATE (h:H) WITH h UNWIND [1, 2, 3] AS i FOREACH (_ IN CASE WHEN NOT EXISTS { (h)-->(:I) } THEN [1] ELSE [] END | CREATE (h)-[:R]->(:I))
:try UNWIND [1, 2, 3] AS i FOREACH (_ IN CASE WHEN COUNT { (:I) } < 2 THEN [1] ELSE [] END | CREATE (:I))
:try UNWIND [1, 2, 3] AS i FOREACH (_ IN range(COUNT { (:I) }, 0) | CREATE (:I))
:try UNWIND [1, 2, 3] AS i CREATE (:I {n: COUNT { (:I) }})
:try UNWIND [1, 2, 3] AS i CREATE (:I {n: CASE WHEN i > 0 THEN COUNT { (:I) } END})
:try UNWIND [1, 2, 3] AS i CREATE (:I {n: coalesce(COUNT { (:I) }, 9)})
:try UNWIND [1, 2, 3] AS i CREATE (:I {n: [j IN [1] | COUNT { (:I) }]})

// Deleted nodes and relationships
CREATE (:A {k: 1})-[:R {w: 1}]->(:A {k: 2})-[:R {w: 2}]->(:B {k: 3})
:try MATCH (a:A)-->(b) DETACH DELETE a SET b.orphan = true
:try MATCH (a:A)-->(b) DETACH DELETE a SET b:Orphan
:try MATCH (a:A)-->(b) DETACH DELETE a SET b += {orphan: true}
:try MATCH (a:A)-->(b) DETACH DELETE a REMOVE b.k
:try MATCH (a:A)-->(b) DETACH DELETE a REMOVE b:B
:try MATCH (a:A)-[r]->() DELETE r SET r.w = 3
:try MATCH (a:B) DETACH DELETE a RETURN properties(a) AS v
:try MATCH (a:B) DETACH DELETE a RETURN keys(a) AS v
:try MATCH (a:B) DETACH DELETE a RETURN a {.*} AS v
:try MATCH (a:B) DETACH DELETE a RETURN a.k AS v
:try MATCH (a:B) DETACH DELETE a RETURN labels(a) AS v
:try MATCH ()-[r]->(:B) DELETE r RETURN properties(r) AS v
:begin
MATCH (b:B) DELETE b
MATCH ()-[r {w: 2}]->() DELETE r
:commit
:begin
MATCH (a:A {k: 2}) DELETE a
:commit

// Labels and types of the own transaction
CREATE (:Old)-[:OLD]->(:Kept)
:begin
CREATE (:New)-[:NEW]->()
CALL db.labels()
CALL db.relationshipTypes()
MATCH (n:Old) DETACH DELETE n
CALL db.labels()
CALL db.relationshipTypes()
CALL apoc.meta.stats() YIELD labels, relTypesCount RETURN labels, relTypesCount
:rollback

// A procedure passes each row on at once, unless it is eager.
CREATE (:Account {balance: 0})
:try UNWIND [5, 7] AS d MATCH (a:Account) CALL apoc.atomic.add(a, 'balance', d) YIELD newValue CREATE (:Entry {after: a.balance})
:try UNWIND [5, 7] AS d MATCH (a:Account) CALL apoc.atomic.add(a, 'balance', d) YIELD newValue RETURN d, a.balance
:try UNWIND [5, 7] AS d MATCH (a:Account) WITH a, a.balance + d AS sum CALL apoc.create.setProperty(a, 'balance', sum) YIELD node RETURN sum
:try UNWIND [5, 7] AS d MATCH (a:Account) SET a.last = 'set' WITH a, d CALL apoc.do.when(d = 5, 'SET a.last = "when" RETURN 1', '', {a: a}) YIELD value RETURN count(*)
:try UNWIND [5, 7] AS d MATCH (a:Account) SET a.last = 'set' WITH a, d CALL apoc.do.when(d = 5, 'SET a.last = "when" RETURN 1', '', {a: a}) YIELD value RETURN a
:try UNWIND [5, 7] AS d MATCH (a:Account) OPTIONAL CALL apoc.atomic.add(a, 'balance', d) YIELD newValue CREATE (:Entry {after: a.balance})
:try UNWIND [['a', 'b', 1], ['b', 'c', 2]] AS r CALL apoc.merge.node(['U'], {id: r[0]}, {seen: r[2]}, {seen: r[2]}) YIELD node AS x CALL apoc.merge.node(['U'], {id: r[1]}, {seen: r[2]}, {seen: r[2]}) YIELD node AS y CREATE (x)-[:R]->(y)
:try UNWIND [['a', 'b', 1], ['b', 'c', 2]] AS r CALL apoc.merge.node.eager(['U'], {id: r[0]}, {seen: r[2]}, {seen: r[2]}) YIELD node AS x CALL apoc.merge.node.eager(['U'], {id: r[1]}, {seen: r[2]}, {seen: r[2]}) YIELD node AS y CREATE (x)-[:R]->(y)

// A pattern before a procedure sees what the procedure has written for earlier rows. A function sees the rows so far.
CREATE (:Account {balance: 0})
:try UNWIND ['a', 'a', 'b'] AS id OPTIONAL MATCH (u:U {id: id}) CALL apoc.do.when(u IS NULL, 'CREATE (:U {id: id}) RETURN 1', '', {id: id}) YIELD value RETURN count(*) > 0 AS v
:try UNWIND [1, 2] AS i MATCH (a:Account) CREATE (a)-[:R]->(b:B) SET b.degree = apoc.node.degree(a)

// Reading clauses between two writes keep the order of the rows.
UNWIND [1, 2, 3] AS k CREATE (:V {k: k})
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH e MATCH (y:V {k: e[1]}) SET y.has = true
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) REMOVE x:Has WITH e OPTIONAL MATCH (y:V {k: e[1]}) SET y:Has
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH e CALL (e) { MATCH (y:V {k: e[1]}) RETURN y } SET y.has = true
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH e LIMIT 5 MATCH (y:V {k: e[1]}) SET y.has = true
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH e UNWIND e[1..] AS k MATCH (y:V {k: k}) SET y.has = true
:try UNWIND [[1, 2], [2, 3], [3, 1]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH e LIMIT 2 MATCH (y:V {k: e[1]}) SET y.has = true
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH e ORDER BY e[0] MATCH (y:V {k: e[1]}) SET y.has = true

// A key of a map counts as a property that is read.
UNWIND [1, 2, 3] AS k CREATE (:V {k: k})
:try UNWIND [{k: 1, props: {state: 'given'}}, {k: 1, props: {}}] AS r MATCH (x:V {k: r.k}) SET x.state = 'new' SET x += r.props
:try UNWIND [{a: 1, b: 2, p: 1}, {a: 2, b: 3, p: 2}] AS r MATCH (x:V {k: r.a}), (y:V {k: r.b}) SET x.p = r.p SET y.p = -r.p

// An aggregation and the arguments of a procedure read each row when it arrives. A projection waits for its sort.
CREATE (:P {id: 1, c: 0})
:try UNWIND [1, 2, 3] AS i MATCH (n:P {id: 1}) CREATE (n)-[:R]->(:X) WITH collect(apoc.node.degree(n)) AS l CREATE (:L {l: l})
:try UNWIND [1, 2, 3] AS i MATCH (n:P {id: 1}) CALL apoc.atomic.add(n, 'c', 1) YIELD newValue WITH n.c AS c, collect(i) AS l CREATE (:L {c: c, l: l})
:try UNWIND [1, 2, 3] AS i MATCH (n:P {id: 1}) CALL apoc.atomic.add(n, 'c', 1) YIELD newValue CALL apoc.create.node(['L'], n) YIELD node FINISH
:try MATCH (n:P {id: 1}) UNWIND [1, 2, 3] AS i CALL apoc.atomic.add(n, 'c', 1) YIELD newValue WITH i, n.c AS c ORDER BY i CREATE (:L {i: i, c: c})

// The rows beyond a limit are not computed.
CREATE (:P {id: 1, c: 0})
:try UNWIND [1, 2, 0] AS i MATCH (n:P {id: 1}) SET n.c = 0 WITH n, 10 / i AS x LIMIT 2 SET n.c = 0 RETURN x
