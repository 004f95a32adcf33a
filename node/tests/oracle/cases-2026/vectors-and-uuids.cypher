RETURN vector([1, 2], 2, INTEGER8), vector([1], 1, INT16), vector([1], 1, INT32), vector([1], 1, INTEGER), vector([1], 1, SIGNED INTEGER), vector([0.1], 1, FLOAT32), vector([1], 1, FLOAT), vector([1], 1, FLOAT64), vector([1], 1, INT64)
RETURN vector([1.9, -1.9], 2, INT8), vector(' [1, 2.5e0 ] ', 2, FLOAT32), vector(null, 1, INT), vector([1], null, INT)
RETURN vector([128], 1, INT8)
RETURN vector([300.5], 1, INT8)
RETURN vector([1e40], 1, FLOAT32)
RETURN vector([0.0 / 0.0], 1, FLOAT)
RETURN vector([1, null], 2, INT)
RETURN vector([1, 2], 3, INT)
RETURN vector([], 0, INT)
RETURN size(vector(range(1, 4097), 4097, INT))
RETURN vector('[a]', 1, INT)
RETURN vector('[1.5]', 1, INT)
RETURN vector(vector([1], 1, INT), 1, FLOAT)
RETURN vector([1], 1, STRING)
LET v = vector([1.5, 0.1], 2, FLOAT32) RETURN size(v), vector_dimension_count(v), toFloatList(v), toIntegerList(v), toStringOrNull(v), valueType(v), valueType([v, vector([1], 1, INT), 1, [1], {}, point({x: 1, y: 1}), 'a'])
RETURN s'{vector([1], 1, INT)} {vector([1e10], 1, FLOAT)} {vector([1e-10], 1, FLOAT32)}'
LET v = vector([1, 2], 2, INT8) RETURN v IS :: VECTOR, v IS :: VECTOR<INT8>, v IS :: VECTOR(2), v IS :: VECTOR<INT8 NOT NULL>(3), v IS :: VECTOR(2, INT8), v IS :: VECTOR<INT16>, v IS :: LIST<ANY>, v IS :: PROPERTY VALUE, 1 IS :: INT64, 1.0 IS :: FLOAT64
LET v = vector([1, 2], 2, INT8) RETURN v = v, v = [1, 2], v = vector([1, 2], 2, INT16), v < vector([1, 3], 2, INT8), v <= v, vector([0.0], 1, FLOAT) = vector([-0.0], 1, FLOAT), [1] + v
RETURN vector([1], 1, INT)[0]
RETURN vector([1], 1, INT) + 1
RETURN 'a' + vector([1], 1, INT)
FOR x IN vector([1], 1, INT) RETURN x
FOR x IN [vector([2], 1, FLOAT), vector([2], 1, FLOAT32), vector([1, 1], 2, INT8), vector([2], 1, INT8), vector([-2], 1, INT8), vector([0], 1, INT), [1], 'a', true, 1, point({x: 1, y: 1}), date('2020'), duration('P1D'), uuid(1, 1), uuid(-1, 1), uuid(1, -1), {}] RETURN x ORDER BY x
FOR x IN [vector([1], 1, INT), vector([1], 1, INT), vector([1], 1, INT8), [1], uuid(1, 1), uuid(1, 1)] RETURN count(DISTINCT x)
LET a = vector([1, 2, 3], 3, INT8), b = vector([0.1, 2, -4], 3, FLOAT) RETURN vector_distance(a, b, EUCLIDEAN), vector_distance(a, b, EUCLIDEAN_SQUARED), vector_distance(a, b, MANHATTAN), vector_distance(a, b, COSINE), vector_distance(a, b, DOT), vector_distance(a, b, HAMMING), vector_norm(b, EUCLIDEAN), vector_norm(b, MANHATTAN)
RETURN vector_distance(vector([0], 1, INT), vector([1], 1, INT), COSINE)
RETURN vector_distance(vector([0], 1, INT), vector([1, 2], 2, INT), DOT)
RETURN vector_distance([0], [1], DOT)
RETURN vector_norm(vector([0], 1, INT), DOT)
RETURN vector.similarity.cosine(vector([1, 0], 2, INT8), [0, 1]), vector.similarity.euclidean([1, 0], vector([1, 1], 2, FLOAT32))
LET u = uuid('550E8400-e29b-41d4-a716-446655440000') RETURN u, toString(u), valueType(u), u IS :: UUID, u IS :: STRING, u = toString(u), uuid.mostSignificantBits(u), uuid.leastSignificantBits(u), s"{u}"
RETURN uuid(1, -1), uuid(1, 1) < uuid(1, 2), uuid(-1, 1) < uuid(1, 2), uuid() = uuid(), substring(toString(uuid()), 14, 1), uuid(null), uuid(1, null)
RETURN uuid('550e8400e29b41d4a716446655440000')
RETURN uuid('1-2-3-4-5')
RETURN uuid(1)
RETURN uuid('a', 1)
RETURN 'a' + uuid(1, 1)
FOR x IN [1, 2] RETURN count(DISTINCT uuid(x, 1))

CREATE VECTOR INDEX v FOR (n:A) ON n.e OPTIONS {indexConfig: {`vector.dimensions`: 2, `vector.quantization.type`: 'none', `vector.default_search_expansion_factor`: 2.0}}
CREATE VECTOR INDEX w FOR (n:B) ON n.e OPTIONS {indexConfig: {`vector.quantization.type`: 'other'}}
CREATE VECTOR INDEX w FOR (n:B) ON n.e OPTIONS {indexConfig: {`vector.default_search_expansion_factor`: 0.5}}
CREATE VECTOR INDEX w FOR (n:B) ON n.e OPTIONS {indexConfig: {`vector.quantization.type`: 'BINARY', `vector.default_search_expansion_factor`: 3}}
CREATE (:A {k: 1, e: [1.0, 0.0]}), (:A {k: 2, e: [0.0, 1.0]})
CALL db.awaitIndexes()
MATCH (n:A) SEARCH n IN (VECTOR INDEX v FOR vector([0, 3], 2, INT8) LIMIT 1) RETURN n.k
CALL db.index.vector.queryNodes('v', 1, vector([3, 0], 2, FLOAT32)) YIELD node RETURN node.k

// An aggregating function takes uuid(), although it refuses other random functions.
UNWIND [1, 2] AS i WITH collect({id: uuid()}) AS maps RETURN size(maps) AS size, maps[0] <> maps[1] AS differ
UNWIND [1, 2] AS i RETURN size(collect(randomUUID())) AS size
