// The reads of queries.md, and the updates, whose fields are the texts $f.
// IS1
MATCH (p:Person {id: $personId})-[:isLocatedIn]->(c)
RETURN p.firstName, p.lastName, p.birthday, p.locationIP, p.browserUsed, c.id, p.gender, p.creationDate
// IS2
MATCH (:Person {id: $personId})<-[:hasCreator]-(m) WITH m ORDER BY m.creationDate DESC, m.id DESC LIMIT 10
MATCH (m)-[:replyOf*0..]->(root:post)-[:hasCreator]->(a)
RETURN m.id, coalesce(m.imageFile, m.content), m.creationDate, root.id, a.id, a.firstName, a.lastName ORDER BY m.creationDate DESC, m.id DESC
// IS3
MATCH (:Person {id: $personId})-[k:knows]-(f) RETURN f.id, f.firstName, f.lastName, k.creationDate ORDER BY k.creationDate DESC, f.id
// IS4
MATCH (m:Message {id: $messageId}) RETURN coalesce(m.imageFile, m.content), m.creationDate
// IS5
MATCH (:Message {id: $messageId})-[:hasCreator]->(p) RETURN p.id, p.firstName, p.lastName
// IS6
MATCH (:Message {id: $messageId})-[:replyOf*0..]->(:post)<-[:containerOf]-(f)-[:hasModerator]->(p) RETURN f.id, f.title, p.id, p.firstName, p.lastName
// IS7
MATCH (a)<-[:hasCreator]-(:Message {id: $messageId})<-[:replyOf]-(c)-[:hasCreator]->(p)
RETURN c.id, c.content, c.creationDate, p.id, p.firstName, p.lastName, EXISTS { (p)-[:knows]-(a) } ORDER BY c.creationDate DESC, p.id
// IC1
MATCH path = (p:Person {id: $personId})-[:knows*1..3]-(f {firstName: $firstName}) WHERE f <> p
WITH f, min(length(path)) AS distance MATCH (f)-[:isLocatedIn]->(city)
RETURN f.id, f.lastName, distance, f.birthday, f.creationDate, f.gender, f.browserUsed, f.locationIP,
  coalesce(split(f.email, ';'), []), coalesce(split(f.language, ';'), []), city.name,
  [(f)-[s:studyAt]->(o)-[:isLocatedIn]->(l) | [o.name, s.classYear, l.name]], [(f)-[w:workAt]->(o)-[:isLocatedIn]->(l) | [o.name, w.workFrom, l.name]]
ORDER BY distance, f.lastName, f.id LIMIT 20
// IC2
MATCH (:Person {id: $personId})-[:knows]-(f)<-[:hasCreator]-(m) WHERE m.creationDate <= $maxDate
RETURN f.id, f.firstName, f.lastName, m.id, coalesce(m.imageFile, m.content), m.creationDate ORDER BY m.creationDate DESC, m.id LIMIT 20
// IC3
MATCH (p:Person {id: $personId})-[:knows*1..2]-(f) WHERE f <> p WITH DISTINCT f
MATCH (f)-[:isLocatedIn]->()-[:isPartOf]->(home) WHERE NOT home.name IN [$countryXName, $countryYName]
MATCH (f)<-[:hasCreator]-(m)-[:isLocatedIn]->(c) WHERE $startDate <= m.creationDate < $startDate + $durationDays * 86400000
WITH f, count(CASE c.name WHEN $countryXName THEN 1 END) AS x, count(CASE c.name WHEN $countryYName THEN 1 END) AS y WHERE x > 0 AND y > 0
RETURN f.id, f.firstName, f.lastName, x, y, x + y AS both ORDER BY both DESC, f.id LIMIT 20
// IC4
MATCH (:Person {id: $personId})-[:knows]-()<-[:hasCreator]-(m:post)-[:hasTag]->(t) WHERE m.creationDate < $startDate + $durationDays * 86400000
WITH t, count(m) AS posts, min(m.creationDate) AS first WHERE first >= $startDate RETURN t.name, posts ORDER BY posts DESC, t.name LIMIT 10
// IC5
MATCH (p:Person {id: $personId})-[:knows*1..2]-(f) WHERE f <> p WITH DISTINCT f
MATCH (f)<-[j:hasMember]-(forum) WHERE j.joinDate >= $minDate WITH forum, collect(f) AS members
WITH forum, COUNT { (forum)-[:containerOf]->()-[:hasCreator]->(a) WHERE a IN members } AS posts
RETURN forum.title, posts ORDER BY posts DESC, forum.id LIMIT 20
// IC6
MATCH (p:Person {id: $personId})-[:knows*1..2]-(f) WHERE f <> p WITH DISTINCT f
MATCH (f)<-[:hasCreator]-(m:post)-[:hasTag]->({name: $tagName}), (m)-[:hasTag]->(t)
RETURN t.name, count(m) AS posts ORDER BY posts DESC, t.name LIMIT 10
// IC7
MATCH (p:Person {id: $personId})<-[:hasCreator]-(m)<-[l:likes]-(f) WITH p, f, m, l ORDER BY l.creationDate DESC, m.id
WITH p, f, head(collect(m)) AS m, max(l.creationDate) AS date
RETURN f.id, f.firstName, f.lastName, date, m.id, coalesce(m.imageFile, m.content), (date - m.creationDate) / 60000, NOT EXISTS { (p)-[:knows]-(f) }
ORDER BY date DESC, f.id LIMIT 20
// IC8
MATCH (:Person {id: $personId})<-[:hasCreator]-()<-[:replyOf]-(c)-[:hasCreator]->(a)
RETURN a.id, a.firstName, a.lastName, c.creationDate, c.id, c.content ORDER BY c.creationDate DESC, c.id LIMIT 20
// IC9
MATCH (p:Person {id: $personId})-[:knows*1..2]-(f) WHERE f <> p WITH DISTINCT f
MATCH (f)<-[:hasCreator]-(m) WHERE m.creationDate < $maxDate
RETURN f.id, f.firstName, f.lastName, m.id, coalesce(m.imageFile, m.content), m.creationDate ORDER BY m.creationDate DESC, m.id LIMIT 20
// IC10
MATCH (p:Person {id: $personId})-[:knows*2]-(f) WITH DISTINCT p, f WHERE f <> p AND NOT (p)-[:knows]-(f)
WITH p, f, datetime({epochMillis: f.birthday}) AS born WHERE born.month = $month AND born.day >= 21 OR born.month = $month % 12 + 1 AND born.day <= 21
MATCH (f)-[:isLocatedIn]->(city)
RETURN f.id, f.firstName, f.lastName,
  2 * COUNT { (f)<-[:hasCreator]-(m:post) WHERE (m)-[:hasTag]->()<-[:hasInterest]-(p) } - COUNT { (f)<-[:hasCreator]-(:post) } AS score, f.gender, city.name
ORDER BY score DESC, f.id LIMIT 10
// IC11
MATCH (p:Person {id: $personId})-[:knows*1..2]-(f) WHERE f <> p WITH DISTINCT f
MATCH (f)-[w:workAt]->(o)-[:isLocatedIn]->({name: $countryName}) WHERE w.workFrom < $workFromYear
RETURN f.id, f.firstName, f.lastName, o.name, w.workFrom ORDER BY w.workFrom, f.id, o.name DESC LIMIT 10
// IC12
MATCH (:Person {id: $personId})-[:knows]-(f)<-[:hasCreator]-(c)-[:replyOf]->(:post)-[:hasTag]->(t)-[:hasType]->()-[:isSubclassOf*0..]->({name: $tagClassName})
RETURN f.id, f.firstName, f.lastName, collect(DISTINCT t.name), count(DISTINCT c) AS replies ORDER BY replies DESC, f.id LIMIT 20
// IC13
MATCH (a:Person {id: $person1Id}), (b:Person {id: $person2Id}) RETURN coalesce(length(shortestPath((a)-[:knows*0..]-(b))), -1)
// IC14
MATCH path = allShortestPaths((:Person {id: $person1Id})-[:knows*]-(:Person {id: $person2Id}))
UNWIND relationships(path) AS k WITH [n IN nodes(path) | n.id] AS ids, startNode(k) AS a, endNode(k) AS b
OPTIONAL MATCH (a)<-[:hasCreator]-(m)-[r:replyOf]-()-[:hasCreator]->(b)
RETURN ids, sum(CASE WHEN r IS NULL THEN 0.0 WHEN endNode(r):post THEN 1.0 ELSE 0.5 END) AS weight ORDER BY weight DESC, ids
// U1
MATCH (city:Place {id: toInteger($f[8])})
CREATE (n:Person:person {id: toInteger($f[0]), firstName: $f[1], lastName: $f[2], gender: $f[3], birthday: toInteger($f[4]),
  creationDate: toInteger($f[5]), locationIP: $f[6], browserUsed: $f[7], language: $f[9], email: $f[10]})-[:isLocatedIn]->(city)
FOREACH (id IN coalesce(split($f[11], ';'), []) | MERGE (t:Tag {id: toInteger(id)}) CREATE (n)-[:hasInterest]->(t))
FOREACH (pair IN [text IN split($f[12], ';') | toIntegerList(split(text, ','))] | MERGE (o:Organisation {id: pair[0]}) CREATE (n)-[:studyAt {classYear: pair[1]}]->(o))
FOREACH (pair IN [text IN split($f[13], ';') | toIntegerList(split(text, ','))] | MERGE (o:Organisation {id: pair[0]}) CREATE (n)-[:workAt {workFrom: pair[1]}]->(o))
// U2
MATCH (p:Person {id: toInteger($f[0])}), (m:Message {id: toInteger($f[1])}) CREATE (p)-[:likes {creationDate: toInteger($f[2])}]->(m)
// U4
MATCH (p:Person {id: toInteger($f[3])})
CREATE (n:Forum:forum {id: toInteger($f[0]), title: $f[1], creationDate: toInteger($f[2])})-[:hasModerator]->(p)
FOREACH (id IN coalesce(split($f[4], ';'), []) | MERGE (t:Tag {id: toInteger(id)}) CREATE (n)-[:hasTag]->(t))
// U5
MATCH (f:Forum {id: toInteger($f[0])}), (p:Person {id: toInteger($f[1])}) CREATE (f)-[:hasMember {joinDate: toInteger($f[2])}]->(p)
// U6
MATCH (p:Person {id: toInteger($f[8])}), (f:Forum {id: toInteger($f[9])}), (c:Place {id: toInteger($f[10])})
CREATE (f)-[:containerOf]->(n:Message:post {id: toInteger($f[0]), imageFile: $f[1], creationDate: toInteger($f[2]), content: $f[6]})-[:hasCreator]->(p),
  (n)-[:isLocatedIn]->(c)
FOREACH (id IN coalesce(split($f[11], ';'), []) | MERGE (t:Tag {id: toInteger(id)}) CREATE (n)-[:hasTag]->(t))
// U7
MATCH (p:Person {id: toInteger($f[6])}), (c:Place {id: toInteger($f[7])}), (m:Message {id: toInteger($f[8]) + toInteger($f[9]) + 1})
CREATE (m)<-[:replyOf]-(n:Message:comment {id: toInteger($f[0]), creationDate: toInteger($f[1]), content: $f[4]})-[:hasCreator]->(p),
  (n)-[:isLocatedIn]->(c)
FOREACH (id IN coalesce(split($f[10], ';'), []) | MERGE (t:Tag {id: toInteger(id)}) CREATE (n)-[:hasTag]->(t))
// U8
MATCH (a:Person {id: toInteger($f[0])}), (b:Person {id: toInteger($f[1])}) CREATE (a)-[:knows {creationDate: toInteger($f[2])}]->(b)
