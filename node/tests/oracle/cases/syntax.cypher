// Type predicates
UNWIND [1, 1.5, 'a', null, [1], [1, null], [], {a: 1}, true] AS x RETURN x, x IS :: INTEGER AS a, x IS NOT :: INTEGER NOT NULL AS b, x :: INTEGER | FLOAT AS c, x IS TYPED LIST<INTEGER NOT NULL> AS d, x IS :: INT LIST AS e, x IS :: PROPERTY VALUE AS f, x IS :: ANY NOT NULL AS g, x IS :: NOTHING AS h, x IS :: NULL AS i, x IS :: ANY<BOOL | VARCHAR> AS j, x IS :: MAP! AS k
UNWIND [date('2020-01-01'), localtime('10:00'), time('10:00Z'), localdatetime('2020-01-01T00:00'), datetime('2020-01-01T00:00Z'), duration('P1D'), point({x: 1, y: 2})] AS x RETURN valueType(x) AS t, x IS :: DATE AS a, x IS :: LOCAL TIME AS b, x IS :: TIME WITH TIME ZONE AS c, x IS :: TIMESTAMP WITHOUT TIMEZONE AS d, x IS :: ZONED DATETIME AS e, x IS :: DURATION AS f, x IS :: POINT AS g
CREATE p = (n)-[r:R]->() RETURN n IS :: NODE AS a, r IS :: ANY EDGE AS b, p IS :: PATH AS c, n IS :: MAP AS d, valueType(n) AS e, valueType(r) AS f, valueType(p) AS g
UNWIND [null, 1, [], [null], [1, 'a', 1.5], [1, null], [[1], ['a']], [[1], [1, null]], [[], [1]], {a: 1}] AS x RETURN x, valueType(x) AS t
RETURN [x IN [1, 'a'] WHERE x IS :: INTEGER | x + 1] AS a, [x IN [1, 'a', 1.5] WHERE x IS :: INTEGER | STRING | x] AS b
RETURN 1 IS :: NUMBER
RETURN 1 IS :: INTEGER NOT NULL | FLOAT

// Normal forms
RETURN normalize('A\u030a') = '\u00c5' AS a, size(normalize('\u00c5', NFD)) AS b, normalize('\ufb01', NFKC) AS c, normalize(null) AS d, 'A\u030a' IS NORMALIZED AS e, 'A\u030a' IS NFD NORMALIZED AS f, '\ufb01' IS NOT NFKD NORMALIZED AS g, 1 IS NORMALIZED AS h

// CASE with several values and with comparisons
UNWIND [1, 2, 3, 9, null, 'ab'] AS x RETURN x, CASE x WHEN 1, 2 THEN 'low' WHEN IS NULL THEN 'null' WHEN IS TYPED STRING THEN 'text' WHEN > 5, = 4 THEN 'high' ELSE 'other' END AS kind
UNWIND ['ab', 'cd', 'x'] AS x RETURN x, CASE x WHEN STARTS WITH 'a' THEN 1 WHEN =~ 'c.' THEN 2 END AS kind
UNWIND [1, 2] AS x RETURN CASE count(x) WHEN > 1 THEN sum(x) ELSE 0 END AS a

// Literals and functions
RETURN NaN AS a, Inf AS b, -Infinity AS c, isNaN(nan) AS d
RETURN trim(BOTH 'x' FROM 'xaxx') AS a, trim(LEADING 'x' FROM 'xax') AS b, trim(TRAILING FROM ' a ') AS c, trim('x' FROM 'xax') AS d, trim(FROM ' a ') AS e, trim(BOTH null FROM 'a') AS f
UNWIND [1, 1] AS x RETURN count(ALL x) AS a, collect(ALL x) AS b, count(all(y IN [x] WHERE y = 1)) AS c

// Clauses
INSERT (a:A&B {v: 2})-[:R]->(:X {v: 1}), (a)-[:R]->(:Y {v: 3}), (:Z {v: 4})
MATCH (n) ORDER BY n.v DESC SKIP 1 LIMIT 2 RETURN collect(n.v) AS values
MATCH (n) LIMIT 1 RETURN count(*) AS count
MATCH (n) WITH n ORDER BY n.v OFFSET 1 ORDER BY n.v DESC LIMIT 1 RETURN n.v
WITH 1 AS x, 2 AS y WITH *, x + 1 AS x RETURN x, y
WITH 1 AS x, 2 AS y RETURN *, x + 1 AS x
MATCH (n IS A)-[IS R]->(m) WHERE m IS X|Z RETURN m.v
MATCH (n:Z) SET n IS New REMOVE n IS Z RETURN n
MATCH (a:A) RETURN size([(a)-->(b) WHERE b:X|Y | 1]) AS a, [(a)-->(b) WHERE b:X | b.v] AS b
USE neo4j MATCH (n:A) RETURN n.v AS v UNION USE neo4j RETURN 7 AS v
CALL { USE neo4j RETURN 1 AS x } RETURN x
USE other RETURN 1
USE system MATCH (n) RETURN n
UNWIND range(1, 5) AS i CALL (i) { CREATE (:C {i: i}) } IN 2 CONCURRENT TRANSACTIONS OF 2 ROWS
UNWIND [1, 0, 2] AS i CALL (i) { CREATE (d:D {i: 2 / i}) RETURN d.i AS v } IN CONCURRENT TRANSACTIONS OF 1 ROW ON ERROR CONTINUE REPORT STATUS AS s RETURN i, v, s.committed
UNWIND [1] AS i CALL (i) { CREATE () } IN 0 CONCURRENT TRANSACTIONS

// Dynamic labels and types
:params {"label": "A", "labels": ["A", "B"], "type": "R"}
CREATE (a:$($label) {v: 1})-[:$($type)]->(b:$($labels):C {v: 2})
MATCH (n:$($label)) RETURN n.v
MATCH (n:$all($labels)) RETURN n.v
MATCH (n:$any(['C', 'None'])) RETURN n.v
MATCH (n:C&$($label)) RETURN n.v
MATCH (n:$([])) RETURN n.v
MATCH (a)-[:$($type)]->(b) RETURN a.v, b.v
MATCH (a)-[:$any(['R', 'S'])*1..2]-(b) RETURN a.v, b.v
UNWIND ['A', 'D'] AS label MERGE (n:$(label) {v: 1}) RETURN labels(n)
MATCH (a {v: 2}), (d:D) UNWIND ['S', 'S'] AS type MERGE (a)-[r:$(type)]->(d) RETURN type(r)
WITH null AS label CREATE (:$(label))
CREATE ()-[:$($labels)]->()
MATCH (n) WHERE n:$($label) RETURN n

// Parameters as names
:params {"index": "by v", "constraint": "one k", "number": 1}
CREATE INDEX $index FOR (n:A) ON (n.v)
CREATE CONSTRAINT $constraint IF NOT EXISTS FOR (n:A) REQUIRE n.k IS UNIQUE
CALL db.awaitIndex($index, 60)
SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP'
DROP INDEX $index IF EXISTS
DROP CONSTRAINT $constraint
DROP INDEX $number
DROP INDEX $missing
CREATE LOOKUP INDEX labels IF NOT EXISTS FOR (n) ON EACH labels(n)
CREATE LOOKUP INDEX IF NOT EXISTS FOR ()-[r]-() ON EACH type(r)

// What tools ask
SHOW DATABASES YIELD name, type, access, role, writer, requestedStatus, currentStatus, statusMessage, default, home, constituents
SHOW DATABASE system YIELD name, address RETURN name, address IS NOT NULL AS hasAddress
SHOW DEFAULT DATABASE YIELD name
SHOW DATABASE other YIELD name
SHOW PROCEDURES EXECUTABLE YIELD name, description, mode, signature WHERE name = 'db.labels' RETURN name, size(description) > 0 AS isDescribed, mode, signature
SHOW PROCEDURES YIELD name, argumentDescription, returnDescription WHERE name = 'apoc.when' RETURN [a IN argumentDescription | [a.name, a.type, a.default IS NULL]] AS inputs, [r IN returnDescription | [r.name, r.type]] AS outputs
SHOW BUILT IN FUNCTIONS EXECUTABLE BY CURRENT USER YIELD name, aggregating, isBuiltIn, returnDescription WHERE name IN ['toUpper', 'count', 'apoc.version']
SHOW USER DEFINED FUNCTIONS YIELD name, aggregating WHERE name IN ['toUpper', 'apoc.agg.first']
SHOW SETTINGS 'dbms.security.auth_enabled' YIELD name, value
CALL dbms.listConfig('auth_enabled') YIELD name, value
CALL dbms.clientConfig() YIELD name, value WHERE name = 'dbms.security.auth_enabled' RETURN value
CREATE ALIAS other FOR DATABASE neo4j

// Unicode escapes in names
RETURN keys({`a\u0041b`: 1}) AS v
RETURN keys({`a\\u0041b`: 1}) AS v
RETURN keys({`a\\\u0041b`: 1}) AS v
RETURN keys({`a\u005Cu0041b`: 1}) AS v
RETURN keys({`a\u005C\u005Cu0041b`: 1}) AS v
RETURN keys({`a\u0060\u0060b`: 1}) AS v
RETURN keys({`a\u000Ab\uD83D\uDE00`: 1}) AS v
RETURN keys({`C:\Users\n\U00000041`: 1}) AS v
RETURN keys({`a\u0060: 1}) AS v // `
RETURN keys({`C:\users`: 1}) AS v
CREATE (n:`\u00C4`)-[r:`\u00D6`]->() RETURN labels(n) AS `\u00DC`, type(r) AS t
