// LET, FILTER, FOR and ALL
CREATE (a:P {k: 1, g: 'x', v: 10}), (b:P {k: 2, g: 'x', v: 20}), (c:P:Q {k: 3, g: 'y', v: 5}), (d:Q {k: 4}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (c)-[:T {w: 3}]->(a), (c)-[:U {w: 4}]->(d), (b)-[:U {w: 5}]->(b), (b)-[:T {w: 6}]->(a)
LET a = 1, b = 'x' RETURN *
LET a = 1 LET b = a + 1 RETURN a, b
LET a = 1, b = a RETURN b
LET a = 1 LET a = 2 RETURN a
LET a = 1, a = 2 RETURN a
LET a = 1 = 1 RETURN a
LET a = 1
MATCH (n) LET c = count(n) RETURN c
MATCH (n:P) LET m = n, c = COUNT { (n)-->() } RETURN m.k, c
WITH 1 AS a CALL (a) { LET a = 2 RETURN 3 AS b } RETURN b
WITH 1 AS a CALL { LET b = a RETURN b } RETURN b
MATCH (n) FILTER n.k > 2 RETURN n.k
MATCH (n) FILTER WHERE (n)-[:U]->() RETURN n.k
MATCH (n) OPTIONAL MATCH (n)-[:U]->(m) FILTER m.k = 4 RETURN n.k
MATCH (n) FILTER n.k > 2
MATCH (n) FILTER count(n) > 2 RETURN n
FILTER false RETURN count(*)
FILTER 1 RETURN 1
MATCH (n:P) FILTER n.k = 1 SET n.f = true FILTER n.f RETURN n.k
MATCH (n) WHERE EXISTS { FILTER n.k = 2 } RETURN n.k
FOR x IN [1, 2] FOR y IN [x, 5] RETURN x, y
FOR x IN null RETURN x
FOR x IN [1, 1] WITH ALL x RETURN ALL x
FOR x IN [1, 1] RETURN ALL *
FOR x IN [1, 1] RETURN ALL x + 1 AS y, 'a' AS z
FOR x IN [1, 1] RETURN ALL (x + 1) AS y
RETURN all(x IN [1] WHERE x = 1) AS a
WITH 1 AS all RETURN all
WITH 1 AS all WITH all WHERE all = 1 RETURN all AS a
WITH 1 AS all WITH all RETURN all ORDER BY all
WITH 1 AS next, 2 AS filter, 3 AS let, 4 AS group, 5 AS for, 6 AS when RETURN next, filter, let, group, for, when
WITH 1 AS next RETURN next NEXT RETURN next

// Labels in expressions
CREATE (a:P {k: 1, g: 'x', v: 10}), (b:P {k: 2, g: 'x', v: 20}), (c:P:Q {k: 3, g: 'y', v: 5}), (d:Q {k: 4}), (a)-[:T {w: 1}]->(b), (b)-[:T {w: 2}]->(c), (c)-[:T {w: 3}]->(a), (c)-[:U {w: 4}]->(d), (b)-[:U {w: 5}]->(b), (b)-[:T {w: 6}]->(a)
:params {"label": "Q", "labels": ["P", "Q"], "none": []}
MATCH (n) WHERE n:$($label) RETURN n.k
MATCH (n) RETURN n.k, n:$($labels) AS a, n:$any($labels) AS b, n:P&!$($label) AS c, n:$($none) AS d, n:$any($none) AS e
MATCH ()-[r]->() WHERE r:$('U') RETURN r.w
MATCH (n {k: 3})-[r:U]->() UNWIND [n, r, null] AS e RETURN e:$any(['U', 'X']) AS a, e IS $('Q') AS b
MATCH (n {k: 3}) RETURN [n][0]:P&$($label) AS a
MATCH (n {k: 3}) RETURN n:$(n.missing) AS a
MATCH (n {k: 3}) RETURN n:$(1) AS a
MATCH (n) RETURN n.k, n IS LABELED Q AS a, n IS NOT LABELED P&Q AS b, n IS LABELED !P AS c, n IS NOT Q AS d
MATCH (n) WHERE n IS LABELED RETURN n.k
MATCH (n) RETURN n.k, property_exists(n, g) AS a
MATCH (n) RETURN n.k, property_exists(n, 'g') AS a
OPTIONAL MATCH (n:None) RETURN property_exists(n, g) AS a
WITH {g: 1} AS m RETURN property_exists(m, g) AS a

// Versions
CYPHER 25 RETURN 1 AS a
CYPHER 5 RETURN 1 AS a
CYPHER 7 RETURN 1 AS a
CYPHER 4.4 RETURN 1 AS a
CYPHER 25 runtime=slotted RETURN 1 AS a
CYPHER runtime=slotted CYPHER 25 RETURN 1 AS a
CYPHER 5 CYPHER 25 RETURN 1 AS a
CALL dbms.components() YIELD name, versions, edition WHERE name = 'Cypher' RETURN *
CREATE CONSTRAINT a FOR (n:A) REQUIRE n.k IS UNIQUE
CREATE CONSTRAINT b FOR ()-[r:A]-() REQUIRE r.k IS UNIQUE
CYPHER 5 SHOW CONSTRAINTS YIELD name, type
CYPHER 25 SHOW CONSTRAINTS YIELD name, type
SHOW NODE PROPERTY UNIQUENESS CONSTRAINTS YIELD name
CREATE (:A {a: 1, b: 1.5, c: 'x', d: [1], e: true, f: date('2020'), g: point({x: 1, y: 1}), h: [], i: ['a'], j: time('10:00Z'), l: duration('P1D'), m: localdatetime('2020')})-[:A {a: [1.5], b: datetime('2020')}]->(:B)
CYPHER 5 CALL db.schema.nodeTypeProperties() YIELD propertyName, propertyTypes RETURN *
CYPHER 25 CALL db.schema.nodeTypeProperties() YIELD propertyName, propertyTypes RETURN *
CYPHER 25 CALL db.schema.relTypeProperties()

// SHOW among other clauses
CREATE INDEX i FOR (n:A) ON (n.k)
CREATE CONSTRAINT c FOR (n:B) REQUIRE n.k IS UNIQUE
CREATE (:A), (:A), (:B)
SHOW RANGE INDEXES YIELD name, labelsOrTypes MATCH (n:$(labelsOrTypes)) RETURN name, count(n)
SHOW RANGE INDEXES YIELD name WITH collect(name) AS names RETURN size(names)
SHOW RANGE INDEXES YIELD name AS a SHOW CONSTRAINTS YIELD name AS b RETURN a, b
FOR x IN ['i', 'j'] SHOW INDEXES YIELD name WHERE name = x RETURN x, name
FOR x IN [1, 2] SHOW RANGE INDEXES YIELD name ORDER BY name LIMIT 1 RETURN name
WITH 1 AS type SHOW RANGE INDEXES YIELD name RETURN type, name
WITH 1 AS name SHOW RANGE INDEXES YIELD name RETURN name
SHOW RANGE INDEXES YIELD name RETURN name UNION ALL SHOW CONSTRAINTS YIELD name RETURN name
CALL () { SHOW CONSTRAINTS YIELD name RETURN name } RETURN name
SHOW CONSTRAINTS YIELD name RETURN name NEXT RETURN toUpper(name) AS a
SHOW FUNCTIONS YIELD name FILTER name = 'abs' RETURN DISTINCT name
SHOW TRANSACTIONS YIELD transactionId WITH count(*) AS c RETURN c > 0
SHOW CONSTRAINTS MATCH (n) RETURN n
WITH 1 AS a SHOW CONSTRAINTS YIELD name

// Batches
UNWIND [1, 2] AS x CALL (x) { CREATE (:A {x: x}) } IN TRANSACTIONS OF 1 ROW ON ERROR RETRY
UNWIND [1, 0, 2] AS x CALL (x) { CREATE (:B {x: 2 / x}) } IN TRANSACTIONS OF 1 ROW ON ERROR RETRY FOR 2.5 SECONDS THEN CONTINUE REPORT STATUS AS s RETURN x, s.committed
UNWIND [1, 0, 2] AS x CALL (x) { CREATE (:C {x: 2 / x}) } IN TRANSACTIONS OF 1 ROW ON ERROR RETRY 1 SEC THEN BREAK
UNWIND [1, 0, 2] AS x CALL (x) { CREATE (:D {x: 2 / x}) } IN TRANSACTIONS OF 1 ROW ON ERROR RETRY THEN FAIL
UNWIND [1] AS x CALL (x) { CREATE () } IN TRANSACTIONS ON ERROR RETRY FOR -1 SECONDS
UNWIND [1] AS x CALL (x) { CREATE () } IN TRANSACTIONS ON ERROR RETRY FOR x SECONDS
UNWIND [1] AS x CALL (x) { CREATE () } IN TRANSACTIONS ON ERROR RETRY REPORT STATUS AS s RETURN s
UNWIND [1, 2, 1] AS x CALL (x) { CREATE (:E {x: x}) } IN 2 CONCURRENT TRANSACTIONS OF 1 ROW DISJOINT BY (x, x + 1)
UNWIND [1] AS x CALL (x) { CREATE (:F) } IN CONCURRENT TRANSACTIONS DISJOINT BY AUTO
UNWIND [1] AS x CALL (x) { CREATE (:G) } IN CONCURRENT TRANSACTIONS DISJOINT BY NONE
UNWIND [1] AS x CALL (x) { CREATE (:H) } IN TRANSACTIONS DISJOINT BY (x)
UNWIND [1] AS x CALL (x) { CREATE (:I) } IN CONCURRENT TRANSACTIONS DISJOINT BY (y)
UNWIND [1] AS x CALL (x) { CREATE (:J) } IN CONCURRENT TRANSACTIONS DISJOINT BY (rand())

// The start times of transactions are strings only in Cypher 5.
CYPHER 25 SHOW TRANSACTIONS YIELD startTime, currentQueryStartTime RETURN DISTINCT valueType(startTime) AS a, valueType(currentQueryStartTime) AS b
CYPHER 25 SHOW TRANSACTIONS YIELD startTime WHERE startTime > datetime() - duration('PT5M') RETURN count(*) > 0 AS found
CYPHER 5 SHOW TRANSACTIONS YIELD startTime, currentQueryStartTime RETURN DISTINCT valueType(startTime) AS a, valueType(currentQueryStartTime) AS b
