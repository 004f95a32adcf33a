// Three groups of four nodes are connected within themselves, and by two bridges. Node 12 has no relationship.
// The nodes are numbered in the order of their ids, because a database may use the ids of deleted nodes again.
UNWIND range(0, 12) AS k
CREATE (n:Item)
WITH n ORDER BY id(n)
WITH collect(n) AS created
UNWIND range(0, 12) AS k
CALL (created, k) {
  WITH created[k] AS n
  SET n = {
    k: k, seed: 10 + k / 4, size: k * k + 1, place: [k / 4 * 10.0 + k % 3, 1.0 + k * k / 7.0],
    tags: range(k, 2 * k + 3), lat: 50.0 + k / 1000.0, lon: 8.0 + k % 4 / 1000.0
  }
  FOREACH (_ IN CASE WHEN k < 8 THEN [1] ELSE [] END | SET n:Early, n.mass = 0.5 + k, n.rank = 20 - k)
  FOREACH (_ IN CASE WHEN k >= 6 THEN [1] ELSE [] END | SET n:Late, n.name = 'late')
  RETURN n
}
WITH collect(n) AS nodes
CALL (nodes) {
  UNWIND nodes AS a
  UNWIND nodes AS b
  WITH a, b WHERE a.k < b.k AND (a.k / 4 = b.k / 4 OR [a.k, b.k] IN [[3, 4], [7, 8]])
  CREATE (a)-[:LINK {weight: 1.0 + sqrt(a.k * 13 + b.k * b.k) / 9}]->(b)
}
// This type has a loop, a cycle, parallel relationships and a missing weight.
UNWIND [[0, 1, 2.0], [0, 1, 5.0], [1, 2, 1.5], [2, 0, 3.0], [2, 2, 4.0], [2, 9, null], [9, 5, 7.0]] AS row
WITH nodes[row[0]] AS a, nodes[row[1]] AS b, row[2] AS weight
CREATE (a)-[:ODD {weight: weight}]->(b)
