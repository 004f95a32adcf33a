// The names of property types
CREATE (:A:B {s: 'x', i: 1, f: 1.5, b: true, d: date('2020-01-01'), dt: datetime('2020-01-01T00:00Z'), ldt: localdatetime('2020-01-01T00:00'), t: time('10:00Z'), lt: localtime('10:00'), du: duration('P1D'), p: point({x: 1, y: 2})})
CREATE (:L {s: ['a'], i: [1], f: [1.5], b: [true], empty: [], d: [date('2020-01-01')], p: [point({x: 1, y: 2})], du: [duration('P1D')]})
CALL db.schema.nodeTypeProperties()

// Nodes without labels or properties, and properties of several types
CREATE (a:A)-[:R {w: 1}]->(c:C {k: 1}), (a)-[:R {w: 'x', v: [1]}]->(:C {k: 'a', j: 2}), (c)-[:S]->(:E), ({u: 1})-[:U {z: 1}]->()
CALL db.schema.nodeTypeProperties()
CALL db.schema.relTypeProperties()
CALL db.propertyKeys() YIELD propertyKey WHERE propertyKey IN ['u', 'z', 'w'] RETURN propertyKey

// Indexes and constraints
CREATE CONSTRAINT key FOR (n:C) REQUIRE n.k IS UNIQUE
CREATE INDEX pair FOR (n:A) ON (n.s, n.f)
CREATE TEXT INDEX text FOR (n:A) ON (n.t)
CREATE INDEX weight FOR ()-[r:R]-() ON (r.w)
CALL db.awaitIndexes()
SHOW INDEXES YIELD name, state, type, entityType, labelsOrTypes, properties, indexProvider, owningConstraint, options, failureMessage, createStatement WHERE type <> 'LOOKUP'
SHOW INDEXES YIELD type, trackedSince WHERE type <> 'LOOKUP' RETURN count(*)
SHOW CONSTRAINTS YIELD name, type, entityType, labelsOrTypes, properties, ownedIndex, propertyType, options, createStatement
CREATE (a:A {s: 'x', l: [1]})-[:R {w: 1}]->(c:C {k: 1}), (a)-[:R {w: 2}]->(:C {k: 2}), (c)-[:S]->(c)
CALL apoc.meta.data() YIELD label, property, unique, index, existence, type, array, sample, left, right, other, otherLabels, elementType WHERE elementType = 'node' OR type <> 'RELATIONSHIP' RETURN *
CALL apoc.meta.graph() YIELD nodes UNWIND nodes AS node RETURN labels(node), id(node) < 0, apoc.any.property(node, 'name'), apoc.any.property(node, 'count')
CALL apoc.meta.graph() YIELD relationships UNWIND relationships AS rel RETURN type(rel), id(rel) < 0, id(startNode(rel)) < 0, apoc.any.property(rel, 'type'), apoc.any.property(rel, 'count')

// An option that would have no effect is refused.
CREATE INDEX FOR (t:T) ON (t.a) OPTIONS {retention: 1}
CREATE CONSTRAINT FOR (t:T) REQUIRE t.a IS UNIQUE OPTIONS {retention: 1}
CREATE LOOKUP INDEX IF NOT EXISTS FOR (t) ON EACH labels(t) OPTIONS {retention: 1}
CREATE INDEX FOR (t:T) ON (t.a) OPTIONS {indexConfig: {retention: 1}}
CREATE INDEX FOR (t:T) ON (t.a) OPTIONS {indexConfig: 1}
CREATE INDEX FOR (t:T) ON (t.a) OPTIONS {indexProvider: 'text-2.0'}
CREATE TEXT INDEX FOR (t:T) ON (t.a) OPTIONS {indexConfig: {a: 1}}
CREATE POINT INDEX FOR (t:T) ON (t.a) OPTIONS {indexConfig: {a: 1}}
CREATE CONSTRAINT FOR (t:T) REQUIRE t.a IS UNIQUE OPTIONS {indexConfig: {a: 1}}
CREATE INDEX FOR (t:T) ON (t.b) OPTIONS {}
CREATE INDEX FOR (t:T) ON (t.c) OPTIONS {indexProvider: 'range-1.0', indexConfig: {}}
CREATE TEXT INDEX FOR (t:T) ON (t.d) OPTIONS {indexProvider: 'text-1.0'}
CREATE POINT INDEX FOR (t:T) ON (t.e) OPTIONS {indexConfig: {`spatial.wgs-84.min`: [-100.0, -80.0], `spatial.wgs-84.max`: [100.0, 80.0]}}
CREATE CONSTRAINT FOR (t:T) REQUIRE t.f IS UNIQUE OPTIONS {indexProvider: 'range-1.0'}
SHOW INDEXES YIELD type, properties WHERE type <> 'LOOKUP'

// apoc.schema.assert keeps an index of any kind.
CREATE TEXT INDEX FOR (n:A) ON (n.s)
CREATE POINT INDEX FOR (n:A) ON (n.p)
CREATE INDEX FOR ()-[r:R]-() ON (r.w)
CREATE CONSTRAINT FOR ()-[r:R]-() REQUIRE r.u IS UNIQUE
CALL apoc.schema.assert({A: ['s', 'p'], R: ['w']}, {R: ['u']})
SHOW INDEXES YIELD type, entityType, properties WHERE type <> 'LOOKUP'
