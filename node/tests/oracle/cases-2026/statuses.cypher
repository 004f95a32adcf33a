:status RETURN x
:status RETURN 1 +
:status RETURN nothing(1)
:status RETURN size(1, 2)
:status RETURN 1 AS a, 2 AS a
:status WITH 1 AS a UNWIND [] AS a RETURN a
:status WITH 1 + 1 RETURN 1
:status MATCH (n)
:status MATCH (n) WHERE count(n) > 1 RETURN n
:status MATCH (n) RETURN n.a + count(n)
:status RETURN 1 AS a UNION RETURN 1 AS b
:status RETURN 1 AS a UNION RETURN 1 AS a UNION ALL RETURN 1 AS a
:status RETURN *
:status RETURN NOT 1
:status RETURN toUpper(1)
:status MATCH (n)-[n]->() RETURN n
:status RETURN 1 LIMIT -1
:status MATCH (n) RETURN 1 LIMIT n.a
:status CREATE ()-[:T]-()
:status CREATE ()-->()
:status RETURN 99999999999999999999
:status RETURN $missing
:status CALL no.such()
:status UNWIND [0] AS x RETURN 1 / x
:status UNWIND [2] AS x RETURN 9223372036854775807 * x
:status UNWIND [1, 'a'] AS x RETURN x * 2
:status UNWIND [1, 'a'] AS x RETURN toUpper(x)
:status RETURN date('x')
:status RETURN 'a' =~ '('
:status RETURN range(1, 2, 0)
:status MERGE (:A {k: null})
:status CREATE (n {a: 1}) DELETE n RETURN n.a
:status CYPHER 7 RETURN 1
:status USE nowhere RETURN 1
:status CALL db.index.fulltext.queryNodes('none', 'a')
:status CREATE CONSTRAINT c FOR (n:A) REQUIRE n.k IS UNIQUE
:status CREATE CONSTRAINT c FOR (n:A) REQUIRE n.k IS UNIQUE
:status CREATE CONSTRAINT d FOR (n:A) REQUIRE n.k IS UNIQUE
:status CREATE CONSTRAINT c FOR (n:B) REQUIRE n.k IS UNIQUE
:status CREATE CONSTRAINT c IF NOT EXISTS FOR (n:A) REQUIRE n.k IS UNIQUE
:status CREATE (:A {k: 1})-[:T]->(:B {k: 1}), (:B {k: 1})
:status CREATE (:A {k: 1})
:status MATCH (n:A) DELETE n
:status CREATE CONSTRAINT e FOR (n:B) REQUIRE n.k IS UNIQUE
:status CREATE INDEX i IF NOT EXISTS FOR (n:C) ON n.k
:status CREATE INDEX i IF NOT EXISTS FOR (n:C) ON n.k
:status CREATE INDEX i FOR (n:C) ON n.k
:status CREATE INDEX j FOR (n:C) ON n.k
:status CREATE INDEX i FOR (n:D) ON n.k
:status DROP INDEX i IF EXISTS
:status DROP INDEX i IF EXISTS
:status DROP INDEX i
:status DROP CONSTRAINT e IF EXISTS
:status DROP CONSTRAINT e
