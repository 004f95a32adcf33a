// Users
CREATE USER oracle SET PASSWORD 'long enough' CHANGE NOT REQUIRED
CREATE USER oracle SET PASSWORD 'long enough' CHANGE NOT REQUIRED
CREATE USER oracle IF NOT EXISTS SET PASSWORD 'long enough' CHANGE NOT REQUIRED
ALTER USER oracle SET PASSWORD 'another one'
DROP USER oracle
DROP USER oracle IF EXISTS

// What tools call for their own purposes
CALL dbms.queryJmx('neo4j.metrics:name=absent') YIELD name RETURN count(*) AS count
CREATE ()-[:R {w: 1}]->()
MATCH ()-[r]->() CALL apoc.nodes.rels([id(r)]) YIELD rel RETURN rel
CALL apoc.warmup.run() YIELD totalTime RETURN totalTime >= 0 AS ran
