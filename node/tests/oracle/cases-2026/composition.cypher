// WHEN
CREATE (a:P {k: 1, g: 'x', v: 10}), (b:P {k: 2, g: 'x', v: 20}), (c:P:Q {k: 3, g: 'y', v: 5}), (d:Q {k: 4}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (c)-[:T {w: 3}]->(a), (c)-[:U {w: 4}]->(d), (b)-[:U {w: 5}]->(b), (b)-[:T {w: 6}]->(a)
WHEN false THEN RETURN 1 AS a WHEN true THEN RETURN 2 AS a WHEN true THEN RETURN 3 AS a ELSE RETURN 4 AS a
WHEN null THEN RETURN 1 AS a ELSE RETURN 4 AS a
WHEN false THEN MATCH (n) RETURN count(*) AS a
WHEN true THEN RETURN 1 AS a ELSE RETURN 1 AS b
WHEN true THEN RETURN 1 AS a, 2 AS b ELSE RETURN 3 AS b, 4 AS a
WHEN true THEN RETURN 1 + 1
WHEN 1 THEN RETURN 1 AS a
WHEN true THEN RETURN 1 AS a ELSE CREATE ()
WHEN true THEN { RETURN 1 AS a UNION RETURN 2 AS a } ELSE { RETURN 3 AS a }
WHEN true THEN RETURN 1 AS a UNION RETURN 2 AS a
WHEN true THEN { WHEN false THEN RETURN 1 AS a } ELSE RETURN 2 AS a
{ WHEN true THEN RETURN 1 AS a } UNION { WHEN false THEN RETURN 2 AS a ELSE RETURN 3 AS a }
{ RETURN 1 AS a UNION RETURN 1 AS a } UNION ALL RETURN 1 AS a
{ RETURN 1 AS a }
{ RETURN 1 + 1 }
MATCH (n) CALL (n) { WHEN n.k = 1 THEN RETURN 'one' AS a WHEN n.k < 4 THEN MATCH (n)-->(m) RETURN count(m) AS a } RETURN n.k, a
MATCH (n) OPTIONAL CALL (n) { WHEN n.k = 1 THEN RETURN 'one' AS a } RETURN n.k, a
MATCH (n) CALL { WHEN n.k = 1 THEN RETURN 1 AS a } RETURN a
MATCH (n) CALL { WHEN true THEN WITH n RETURN n.k AS a } RETURN a
MATCH (n) WHERE EXISTS { WHEN n.k < 3 THEN MATCH (n)-[:U]->() RETURN 1 AS a ELSE MATCH (n:P) RETURN 1 AS a } RETURN n.k
MATCH (n) RETURN n.k, COLLECT { WHEN n:Q THEN RETURN 1 AS a } AS a, COUNT { WHEN n:P THEN MATCH (n)-->() RETURN 1 AS a } AS c
FOR x IN [0, 1] CALL (x) { WHEN x = 0 THEN RETURN 0 AS a WHEN 1 / x = 1 THEN RETURN 1 / x AS a } RETURN a

FOR x IN [1, 1, 2, 1] CALL (x) { WHEN EXISTS { (:A {x: x}) } THEN MATCH (a:A {x: x}) SET a.n = a.n + 1 ELSE CREATE (:A {x: x, n: 1}) } RETURN x
WHEN NOT EXISTS { (:B) } THEN CREATE (:B) ELSE CREATE (:C)
WHEN NOT EXISTS { (:B) } THEN CREATE (b:B) RETURN b ELSE CREATE (b:D) RETURN b
FOR x IN [1, 2] CALL (x) { WHEN x = 1 THEN CREATE (:E) } IN TRANSACTIONS RETURN x
WHEN true THEN CALL () { CREATE (:F) } IN TRANSACTIONS

// NEXT
CREATE (a:P {k: 1, g: 'x', v: 10}), (b:P {k: 2, g: 'x', v: 20}), (c:P:Q {k: 3, g: 'y', v: 5}), (d:Q {k: 4}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (c)-[:T {w: 3}]->(a), (c)-[:U {w: 4}]->(d), (b)-[:U {w: 5}]->(b), (b)-[:T {w: 6}]->(a)
MATCH (n:P) RETURN n NEXT MATCH (n)-->(m) RETURN n.k AS k, count(m) AS c NEXT RETURN sum(k * c)
MATCH (n) RETURN n.k NEXT RETURN 1
MATCH (n) RETURN n.k AS k NEXT RETURN n
MATCH (n) NEXT RETURN 1
RETURN 1 AS b, 2 AS a NEXT RETURN *
MATCH (n) RETURN n.k AS k ORDER BY k DESC LIMIT 2 NEXT RETURN collect(k)
MATCH (n) RETURN n NEXT RETURN count(*) AS a UNION ALL RETURN sum(n.k) AS a
MATCH (n:None) RETURN n NEXT RETURN count(*) AS a UNION ALL RETURN n.k AS a
MATCH (n) RETURN n NEXT RETURN n.g AS a UNION RETURN n.k % 2 AS a
MATCH (n) RETURN n NEXT { RETURN n.k AS a ORDER BY a LIMIT 1 } UNION ALL { MATCH (n)-[:U]->(m) RETURN m.k AS a }
MATCH (n) RETURN n NEXT { RETURN count(*) AS a }
RETURN 1 AS a UNION RETURN 2 AS a NEXT RETURN sum(a)
MATCH (n) RETURN n NEXT WHEN n.k < 3 THEN RETURN count(*) AS a ELSE RETURN -n.k AS a
MATCH (n) RETURN n NEXT WHEN n.k < 3 THEN RETURN n, 1 AS a NEXT RETURN n.k, a
MATCH (n) RETURN n NEXT WHEN n.k = 1 THEN WITH 1 AS b RETURN n.k AS a
RETURN 1 AS a NEXT WHEN true THEN RETURN *
RETURN 1 AS a NEXT WHEN true THEN RETURN a + 1 AS a
FOR x IN [1, 2] RETURN x NEXT WHEN true THEN { RETURN 1 AS a UNION RETURN count(*) + 5 AS a }
MATCH (n) FINISH NEXT RETURN count(*)
MATCH (n:None) FINISH NEXT RETURN count(*)
MATCH (n) CALL (n) { MATCH (n)-->(m) RETURN m NEXT RETURN count(m) + n.k AS a UNION ALL RETURN max(m.k) AS a } RETURN n.k, a
MATCH (n) RETURN n.k, COLLECT { MATCH (n)-->(m) RETURN m.k AS k NEXT RETURN sum(k) } AS a
MATCH (n) CALL { WITH n RETURN n.k AS k NEXT RETURN k AS a } RETURN a
{ RETURN 1 AS a NEXT RETURN a + 1 AS a } UNION RETURN 3 AS a

FOR x IN [1, 2] CREATE (:A {x: x}) NEXT MATCH (a:A) RETURN a.x
MATCH (a:None) SET a.y = 1 NEXT CREATE (:B)
MATCH (a:A) RETURN a NEXT SET a.y = 1 RETURN count(*) AS c UNION ALL RETURN sum(a.y) AS c
MATCH (a:A) RETURN a NEXT WHEN a.x = 1 THEN SET a:One ELSE SET a:Other NEXT RETURN count(*)
MATCH (a:A) RETURN a NEXT WHEN NOT EXISTS { (:C) } THEN CREATE (:C)
MATCH (a:A) RETURN a NEXT CALL (a) { SET a.z = 1 } IN TRANSACTIONS NEXT RETURN 1 AS a

// NEXT and DISTINCT pass each row on at once.
UNWIND [1, 2, 3] AS k CREATE (:V {k: k})
:try UNWIND [[1, 2], [2, 3]] AS e MATCH (x:V {k: e[0]}) SET x.has = false RETURN e NEXT MATCH (y:V {k: e[1]}) SET y.has = true
:try UNWIND [[1, 2], [2, 3], [1, 2]] AS e MATCH (x:V {k: e[0]}) SET x.has = false WITH DISTINCT e MATCH (y:V {k: e[1]}) SET y.has = true
