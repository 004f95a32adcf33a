// A transaction reads its own writes, and a rollback discards them.
:params {"name": "a", "size": 1.0, "tags": [1, 2]}
:begin
CREATE (:T {name: $name, size: $size, tags: $tags})-[:R]->(:U)
MATCH p = (:U)<--(n) RETURN p, n.size
:rollback
MATCH (n) RETURN count(n)
:begin
CREATE (:T {name: $name})
:commit
RETURN $missing

// An error discards the earlier statements of its transaction.
:begin
CREATE (:T)
UNWIND [1, 0] AS i RETURN 1 / i
CREATE (:U)
:commit

// Schema commands have their own type and counters.
CREATE INDEX by_name FOR (n:T) ON (n.name)
CREATE INDEX by_name IF NOT EXISTS FOR (n:T) ON (n.name)
CREATE CONSTRAINT one_key FOR (n:T) REQUIRE n.key IS UNIQUE
DROP INDEX by_name
DROP INDEX by_name IF EXISTS

// The statement that violates a unique constraint fails, and not the commit.
CREATE CONSTRAINT u FOR (n:U) REQUIRE n.k IS UNIQUE
CREATE (:U {k: 1}), (:U {k: 2}), (:Other {k: 1})
:begin
CREATE (:U {k: 1})
:commit
:begin
CREATE (:U {k: 3}), (:U {k: 3})
:commit
:begin
CREATE (:U {k: 3})
CREATE (:U {k: 3})
:commit
:begin
MATCH (n:Other) SET n:U
:commit
:begin
MATCH (n:U {k: 1}) SET n.k = 2
MATCH (n:U {k: 2}) RETURN count(n)
:commit
:begin
MATCH (n:U {k: 1}) DELETE n
CREATE (:U {k: 1, new: true})
MATCH (n:U {k: 2}) SET n.k = 4
CREATE (:U {k: 2})
:commit

// A constraint that the data violates leaves nothing behind.
CREATE (:U {k: 1}), (:U {k: 1})
CREATE CONSTRAINT u FOR (n:U) REQUIRE n.k IS UNIQUE
SHOW CONSTRAINTS YIELD name
SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP'

// Two batches delete the same relationship.
CREATE (:E {i: 1})-[:T]->(:E {i: 2})
MATCH ()-[r]-() CALL (r) { DELETE r } IN TRANSACTIONS OF 1 ROW

// A batch uses a node that an earlier batch has deleted.
CREATE (:E {i: 1}), (:E {i: 2})
MATCH (a:E {i: 1}) UNWIND [1, 2] AS i CALL (a, i) { FOREACH (_ IN CASE i WHEN 1 THEN [1] END | DELETE a) FOREACH (_ IN CASE i WHEN 2 THEN [1] END | SET a.x = 1) } IN TRANSACTIONS OF 1 ROW
CREATE (:E {i: 1})
MATCH (a:E {i: 1}), (b:E {i: 2}) UNWIND [1, 2] AS i CALL (a, b, i) { FOREACH (_ IN CASE i WHEN 1 THEN [1] END | DELETE a) FOREACH (_ IN CASE i WHEN 2 THEN [1] END | SET b.x = coalesce(a.i, 'null')) } IN TRANSACTIONS OF 1 ROW
CREATE (:E {i: 1})
MATCH (a:E {i: 1}) UNWIND [1, 2] AS i CALL (a, i) { FOREACH (_ IN CASE i WHEN 1 THEN [1] END | DELETE a) FOREACH (_ IN CASE i WHEN 2 THEN [1] END | SET a:Other) } IN TRANSACTIONS OF 1 ROW
CREATE (:E {i: 1})
MATCH (a:E {i: 1}), (b:E {i: 2}) UNWIND [1, 2] AS i CALL (a, b, i) { FOREACH (_ IN CASE i WHEN 1 THEN [1] END | DELETE a) FOREACH (_ IN CASE i WHEN 2 THEN [1] END | CREATE (b)-[:R]->(a)) } IN TRANSACTIONS OF 1 ROW
CREATE (:E {i: 1})
MATCH (a:E {i: 1}), (b:E {i: 2}) UNWIND [1, 2, 3] AS i CALL (a, b, i) { FOREACH (_ IN CASE i WHEN 1 THEN [1] END | DELETE a) FOREACH (_ IN CASE i WHEN 2 THEN [1] END | CREATE (b)-[:R]->(a)) } IN TRANSACTIONS OF 1 ROW ON ERROR CONTINUE REPORT STATUS AS s RETURN i, s.committed ORDER BY i
