// An imported variable beside an aggregating function is a grouping key.
CREATE (:Van {no: 1})-[:TOWS]->(:Van {no: 2})
MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) RETURN v {.no, towed: collect(w.no)} AS c } RETURN c
CYPHER 5 MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) RETURN v.no / count(w) AS c } RETURN c
MATCH (v:Van) CALL (*) { MATCH (v)-[:TOWS]->(w) RETURN v.no + count(w) AS c GROUP BY () } RETURN c
MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) RETURN count(w) + COUNT { (v)--() } AS c } RETURN c
MATCH (v:Van) RETURN COLLECT { MATCH (v)-[:TOWS]->(w) RETURN v.no + count(w) AS c } AS c
MATCH (v:Van) RETURN v NEXT WHEN v.no > 0 THEN MATCH (v)-[:TOWS]->(w) RETURN v.no + count(w) AS c
:try MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) RETURN v.no + count(w) AS c } SET v.c = c

// Inside the function, or after the aggregation, it is no key.
CREATE (:Van {no: 1})-[:TOWS]->(:Van {no: 2})
MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) RETURN sum(v.no + w.no) AS c } RETURN c
MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) RETURN count(w) AS c ORDER BY v.no + count(w) } RETURN c
MATCH (v:Van) CALL (v) { MATCH (v)-[:TOWS]->(w) WITH count(w) AS c WHERE c < v.no RETURN c } RETURN c
