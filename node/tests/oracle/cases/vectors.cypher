// Similarity
RETURN vector.similarity.cosine([1, 0], [1, 0]) AS same, vector.similarity.cosine([1, 0], [0, 1]) AS square, vector.similarity.cosine([1, 0], [-1, 0]) AS opposite
RETURN vector.similarity.cosine([1, 2, 3], [4.5, -5, 6]) AS a, vector.similarity.cosine([0.1, 0.2], [0.3, 0.1]) AS b, vector.similarity.cosine([3], [7]) AS c
RETURN vector.similarity.euclidean([1, 2, 3], [4.5, -5, 6]) AS a, vector.similarity.euclidean([0.1, 0.2], [0.3, 0.1]) AS b, vector.similarity.euclidean([0, 0], [0, 0]) AS c
RETURN round(vector.similarity.cosine([i IN range(1, 384) | sin(i)], [i IN range(1, 384) | sin(i + 0.5)]), 5) AS a, round(vector.similarity.euclidean([i IN range(1, 384) | sin(i)], [i IN range(1, 384) | sin(i + 0.1)]), 5) AS b
RETURN vector.similarity.cosine(null, [1]) AS a, vector.similarity.cosine([1], null) AS b, vector.similarity.euclidean(null, null) AS c
RETURN vector.similarity.cosine([1e30, 1e30], [1e30, 0]) AS large, vector.similarity.cosine([1e-30, 1e-30], [1e-30, 0]) AS small
RETURN vector.similarity.euclidean([1e30], [-1e30]) AS far
RETURN vector.similarity.cosine([1, 2], [1])
RETURN vector.similarity.euclidean([1, 2], [1])
RETURN vector.similarity.cosine([0, 0], [1, 1])
RETURN vector.similarity.cosine([], [])
RETURN vector.similarity.euclidean([], [])
RETURN vector.similarity.cosine([1, null], [1, 1])
RETURN vector.similarity.cosine([1, 'a'], [1, 1])
RETURN vector.similarity.euclidean([0.0 / 0.0], [1])
RETURN vector.similarity.euclidean([1e39], [1])
RETURN vector.similarity.cosine('a', [1])
UNWIND [1, [1]] AS value RETURN vector.similarity.cosine(value, [1])

// A search without an index
UNWIND [['a', [1.0, 0.1]], ['b', [0.5, 0.5]], ['c', [-1.0, 0.2]], ['d', null]] AS row CREATE (:Memory {name: row[0], embedding: row[1]})
MATCH (n:Memory) WITH n, vector.similarity.cosine(n.embedding, [1, 0]) AS score WHERE score > 0.6 RETURN n.name AS name, round(score, 5) AS score ORDER BY score DESC LIMIT 5

// The setters
CREATE (:A)-[:R]->(:B)
MATCH (n:A) CALL db.create.setNodeVectorProperty(n, 'v', [0.1, 2, -3.5]) RETURN n.v AS v
MATCH ()-[r]->() CALL db.create.setRelationshipVectorProperty(r, 'v', [0.1, 0]) RETURN r.v AS v
MATCH (n:A) CALL db.create.setNodeVectorProperty(n, 'v', null) RETURN n.v AS v
MATCH (n:A) CALL db.create.setNodeVectorProperty(n, 'v', []) RETURN n.v AS v
MATCH (n:A) CALL db.create.setNodeVectorProperty(n, 'v', [1e39]) RETURN n.v AS v
MATCH (n:A) CALL db.create.setNodeVectorProperty(n, 'v', [0.0 / 0.0]) RETURN n.v AS v
MATCH (n:A) CALL db.create.setNodeVectorProperty(n, 'v', [1, null]) RETURN n.v AS v
MATCH (n:B) CALL db.create.setNodeVectorProperty(n, 'v', [0, 0]) RETURN n.v AS v
