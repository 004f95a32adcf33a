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
