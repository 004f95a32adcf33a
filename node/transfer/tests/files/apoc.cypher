:begin
CREATE CONSTRAINT person_id FOR (node:Person) REQUIRE (node.id) IS UNIQUE;
CREATE CONSTRAINT UNIQUE_IMPORT_NAME FOR (node:`UNIQUE IMPORT LABEL`) REQUIRE (node.`UNIQUE IMPORT ID`) IS UNIQUE;
:commit
CALL db.awaitIndexes(300);
:begin
UNWIND [{id:1, properties:{born:date('1815-12-10'), name:"Ada \"A\" <&>\n}L", vector:[0.5, 1.0], height:1.0, home:point({x: -0.1, y: 51.5, crs: 'wgs-84'}), tags:["a;b"]}}] AS row
CREATE (n:Person{id: row.id}) SET n += row.properties SET n:Writer;
UNWIND [{id:2, properties:{name:""}}] AS row
CREATE (n:Person{id: row.id}) SET n += row.properties;
UNWIND [{_id:5, properties:{id:3}}] AS row
CREATE (n:`UNIQUE IMPORT LABEL`{`UNIQUE IMPORT ID`: row._id}) SET n += row.properties;
:commit
:begin
UNWIND [{start: {id:1}, end: {id:2}, properties:{since:1833}}] AS row
MATCH (start:Person{id: row.start.id})
MATCH (end:Person{id: row.end.id})
CREATE (start)-[r:KNOWS]->(end) SET r += row.properties;
:commit
:begin
MATCH (n:`UNIQUE IMPORT LABEL`)  WITH n LIMIT 20000 REMOVE n:`UNIQUE IMPORT LABEL` REMOVE n.`UNIQUE IMPORT ID`;
:commit
:begin
DROP CONSTRAINT UNIQUE_IMPORT_NAME;
:commit
