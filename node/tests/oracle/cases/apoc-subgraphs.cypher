// Trees, cycles and graphs as values.
CREATE (a:A {k: 1, x: 1})-[:R {w: 1}]->(b:A:B {k: 2})-[:S {w: 2}]->(c:A {k: 3})-[:R {w: 3}]->(a), (a)-[:R {w: 4}]->(b), (a)-[:L {w: 5}]->(a), (c)-[:T {w: 6}]->({k: 4}), (b)-[:R {w: 7}]->(a)
MATCH p = ({k: 1})-[{w: 1}]->()-[:S]->()-[:R]->() CALL apoc.paths.toJsonTree([p]) YIELD value RETURN apoc.convert.fromJsonMap(apoc.text.replace(apoc.convert.toJson(value), '(_id|_elementId)":("[^"]*"|-?\\d+)', '$1":0')) AS tree
MATCH p = ({k: 4})<--()<--() CALL apoc.paths.toJsonTree([p], false, {nodes: {A: ['-k']}, rels: {S: ['none']}}) YIELD value RETURN apoc.convert.fromJsonMap(apoc.text.replace(apoc.convert.toJson(value), '(_id|_elementId)":("[^"]*"|-?\\d+)', '$1":0')) AS tree
MATCH p = ({k: 1})-[:R|S*0..2]->() WITH p ORDER BY [r IN relationships(p) | r.w] WITH collect(p) AS paths UNWIND [true, false] AS sorts CALL apoc.paths.toJsonTree(paths, true, {sortPaths: sorts}) YIELD value RETURN sorts, apoc.convert.fromJsonMap(apoc.text.replace(apoc.convert.toJson(value), '(_id|_elementId)":("[^"]*"|-?\\d+)', '$1":0')) AS tree
MATCH p = ()-[r:S|T|L]->() WITH p ORDER BY r.w WITH collect(p) AS paths CALL apoc.paths.toJsonTree(paths) YIELD value WITH value ORDER BY value.k RETURN apoc.convert.fromJsonMap(apoc.text.replace(apoc.convert.toJson(value), '(_id|_elementId)":("[^"]*"|-?\\d+)', '$1":0')) AS tree
MATCH p = ({k: 4}) CALL apoc.paths.toJsonTree([p, p]) YIELD value RETURN apoc.convert.fromJsonMap(apoc.text.replace(apoc.convert.toJson(value), '(_id|_elementId)":("[^"]*"|-?\\d+)', '$1":0')) AS tree
:vary MATCH p = ()-[:S]->() WITH collect(p) AS paths CALL @apoc.paths.toJsonTree(paths, true, {sortPaths: true}) YIELD value RETURN size(keys(value)) AS v
WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL apoc.nodes.cycles(ns) YIELD path RETURN [n IN nodes(path) | n.k] AS nodes
MATCH (n {k: 3}) UNWIND [-1, 0, 1, 2] AS depth CALL apoc.nodes.cycles([n], {maxDepth: depth}) YIELD path RETURN [n IN nodes(path) | n.k] AS nodes, depth
WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL apoc.nodes.cycles(ns, {relTypes: ['R', 'T']}) YIELD path RETURN [n IN nodes(path) | n.k] AS nodes
:vary WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL @apoc.nodes.cycles(ns, {relTypes: ['R', 'S'], maxDepth: 1}) YIELD path RETURN [n IN nodes(path) | n.k] AS nodes
MATCH (n) WHERE n.k < 3 WITH collect(n) AS ns UNWIND [ns, [n IN ns | id(n)], [n IN ns | elementId(n)], ns + ns] AS given CALL apoc.algo.cover(given) YIELD rel RETURN rel.w AS w, count(*) AS count
:vary MATCH (n {k: 1}) CALL @apoc.algo.cover([n]) YIELD rel RETURN rel.w AS w
MATCH p = ()-[:S]->(), ()-[r:T]->() CALL apoc.graph.from([p, {inner: [r, 1]}], 'g', {a: 1}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
MATCH p = ()-[:S|T]->() WITH collect(p) AS paths CALL apoc.graph.fromPaths(paths, 'g', {}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
CALL apoc.graph.fromCypher('MATCH (n {k: k})-[r:S]->() WHERE n.k = $k RETURN [1, n] AS mixed, r, n.k AS v, [] AS none', {k: 2}, 'g', {a: 1}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
:try CALL apoc.graph.fromCypher('CREATE (n) RETURN n', {}, 'g', {})
:vary MATCH (n {k: 1}) CALL @apoc.graph.from(n, 'g', {a: 1}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
:vary MATCH (n)-[r:S]->() CALL @apoc.graph.fromData([n, n], [r], 'g', {}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
:vary MATCH p = ()-[:S]->() CALL @apoc.graph.fromPath(p, 'g', {}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
:vary MATCH p = ()-[:S]->() CALL @apoc.graph.fromPaths([p], 'g', {}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
:vary CALL @apoc.graph.fromDB('g', {}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels
:vary CALL @apoc.graph.fromCypher('MATCH (n:B) RETURN n', {}, 'g', {}) YIELD graph RETURN graph.name AS name, graph.properties AS properties, apoc.coll.sort([n IN graph.nodes | n.k]) AS nodes, apoc.coll.sort([r IN graph.relationships | r.w]) AS rels

// A*. The way through node 3 leads away from the goal, so the search misses it if its weights are far below its metres.
UNWIND [[1, 0.0, 0.0], [2, 0.0, 0.01], [3, 0.05, 0.0], [4, 0.0, 0.02], [5, 1.0, 1.0]] AS row CREATE (:C {k: row[0], latitude: row[1], longitude: row[2], at: point({latitude: row[1], longitude: row[2]})})
UNWIND [[1, 2, 1200, 50], [2, 4, 1300.5, 50], [1, 3, 5600, 1], [3, 4, 6000, 1], [1, 4, 2600, 200]] AS row MATCH (a {k: row[0]}), (b {k: row[1]}) CREATE (a)-[:WAY {distance: row[2], minutes: row[3]}]->(b)
MATCH (a {k: 1}), (b) UNWIND ['distance', 'minutes'] AS key CALL apoc.algo.aStar(a, b, 'WAY>', key, 'latitude', 'longitude') YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight, key
MATCH (a {k: 4}), (b {k: 1}) UNWIND ['WAY>', '<WAY', 'WAY', 'OTHER'] AS filter CALL apoc.algo.aStarConfig(a, b, filter, {}) YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight, filter
MATCH (a {k: 1}), (b {k: 4}) UNWIND [{pointPropName: 'at'}, {pointPropName: 'at', weight: 'minutes'}, {weight: 'none', default: 7}] AS config CALL apoc.algo.aStarConfig(a, b, 'WAY', config) YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight, config
MATCH (a {k: 1}), (b {k: 4}) CALL apoc.algo.aStar(a, b, 'WAY', 'none', 'latitude', 'longitude') YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight
MATCH (a {k: 1}), (b {k: 4}) CALL apoc.algo.aStarConfig(a, b, 'WAY', {pointPropName: 'k'}) YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight
:vary MATCH (a {k: 1}), (b {k: 4}) CALL @apoc.algo.aStar(a, b, 'WAY', 'distance', 'latitude', 'longitude') YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight
:vary MATCH (a {k: 1}), (b {k: 4}) CALL @apoc.algo.aStarConfig(a, b, 'WAY', {weight: 'distance', default: 1, y: 'latitude'}) YIELD path, weight RETURN [n IN nodes(path) | n.k] AS nodes, weight

// Copying.
CREATE (:A {k: 1})-[:R]->(:A:B {k: 2, secret: 1})-[:S]->(:A {k: 3})-[:T]->(:A {k: 4})<-[:U]-(e:E {k: 5})-[:L]->(e)
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL apoc.refactor.cloneSubgraph(ns[1..]) YIELD output, error RETURN output.k AS k, error
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH ()-[r:S|T]->() WITH ns, collect(r) AS rels CALL apoc.refactor.cloneSubgraph(ns[..3], rels) YIELD input, output RETURN input IN [n IN ns | id(n)] AS original, output IN ns AS same
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL apoc.refactor.cloneSubgraph(ns[..3], [], {standinNodes: [[ns[0], ns[4]]], skipProperties: ['secret']}) YIELD output, error RETURN output.k AS k, error
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL apoc.refactor.cloneSubgraph(ns[..3], [], {standinNodes: [[ns[0]]]}) YIELD output, error RETURN output.k AS k, error
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*]->() WITH ns, collect(p) AS paths CALL apoc.refactor.cloneSubgraphFromPaths(paths, {standinNodes: [[ns[0], ns[4]]]}) YIELD output, error RETURN output.k AS k, error
:vary MATCH (a)-[r:R]->(b) CALL @apoc.refactor.cloneSubgraph([a, b], [r], {skipProperties: ['secret']}) YIELD output, error RETURN output.k AS k, error
:vary MATCH p = ()-[:R]->() CALL @apoc.refactor.cloneSubgraphFromPaths([p], {skipProperties: ['secret']}) YIELD output, error RETURN output.k AS k, error

CREATE (:A)-[:R {w: 1, secret: 1}]->(:B)
:try MATCH p = ()-->() CALL apoc.refactor.cloneSubgraphFromPaths([p], {skipProperties: ['secret']}) YIELD error RETURN error

// Collapsing and reconnecting.
CREATE (:A {k: 1})-[:R {w: 1, r: 1, secret: 1}]->(:A:B {k: 2, secret: 1})-[:S {w: 2, s: 2, k: 0}]->(c:A {k: 3})-[:T {w: 3}]->(:A {k: 4})<-[:U]-(e:E {k: 5})-[:L]->(e)
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns CALL apoc.refactor.collapseNode(ns, 'VIA') YIELD input, output, error RETURN input IN [n IN ns | id(n)] AS original, output IS NULL AS stays, error IS NULL AS worked
:try MATCH (n:B) CALL apoc.refactor.collapseNode(id(n), 'VIA') YIELD output RETURN properties(output) AS v
:vary MATCH (n:B) CALL @apoc.refactor.collapseNode([n], 'VIA') YIELD output RETURN type(output) AS v
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[1]]) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[2], ns[1]]) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[0], ns[3]]) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[0], ns[1]]) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[4]]) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, ns[1..3], {relationshipSelectionStrategy: 'outgoing'}) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, ns[1..3], {relationshipSelectionStrategy: 'merge'}) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, ns[1..3], {relationshipSelectionStrategy: 'MERGE', properties: 'combine'}) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[1]], {relationshipSelectionStrategy: 'merge', properties: 'discard'}) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 1})-[*3]->() CALL apoc.refactor.deleteAndReconnect(p, [ns[1]], {relationshipSelectionStrategy: 'other'}) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:try WITH COLLECT { MATCH (n) RETURN n ORDER BY n.k } AS ns MATCH p = ({k: 4})<-[*3]-() CALL apoc.refactor.deleteAndReconnect(p, [ns[2]]) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
:vary MATCH p = ()-[:R]->(n)-->() CALL @apoc.refactor.deleteAndReconnect(p, [n], {relationshipSelectionStrategy: 'outgoing'}) YIELD nodes, relationships RETURN [n IN nodes | n.k] AS nodes, apoc.coll.sort([r IN relationships | type(r)]) AS types
CALL apoc.refactor.rename.typeProperty('w', 'weight') YIELD total, committedOperations RETURN *
MATCH ()-[r:S]->() CALL apoc.refactor.rename.typeProperty('weight', 'w', [r]) YIELD total RETURN total

CREATE ()-[:R {w: 1}]->()
:vary-run CALL @apoc.refactor.rename.typeProperty('w', 'v', [], {}) YIELD total RETURN total

// Documents.
:try CALL apoc.graph.fromDocument({id: 1, type: 'music artist', name: 'G', years: [1, 2], albumsOf: [{type: 'album', id: 1}, {type: 'album', id: 1, title: 't'}], `made in`: {id: 2, type: 'fooBar_x'}}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
:try CALL apoc.graph.fromDocument("[{'key': 1, 'kind': 'a', 'b': {'key': 2, 'kind': 'a', 'v': 1.5}}, {'key': 2, 'kind': 'a'}]", {idField: 'key', labelField: 'kind'}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
:try CALL apoc.graph.fromDocument({n: 'x', z: 1, y: 2, s: {a: 1, b: {c: 2}}, books: [{title: 't', u: 1}]}, {mappings: {`$`: 'Person:reader{!n,@s,books,z}', `$.books`: 'Book{!title,*}'}, relMapping: {books: 'reads'}}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
:try CALL apoc.graph.fromDocument([{type: 'a'}, {type: 'a'}]) YIELD graph RETURN [n IN graph.nodes | size(apoc.any.property(n, 'id'))] AS v
:try CALL apoc.graph.fromDocument([{v: 1}, {w: 2}], {generateId: false, skipValidation: true}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
:try CALL apoc.graph.fromDocument([{id: 1}, {id: 1}, {type: 'a'}, {type: 'a'}], {generateId: false, skipValidation: true}) YIELD graph RETURN size(graph.nodes) AS v
:try CALL apoc.graph.fromDocument({id: 1}, {defaultLabel: 'Thing'}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
CALL apoc.graph.fromDocument({id: 1})
CALL apoc.graph.fromDocument({type: 'a'}, {generateId: false})
CALL apoc.graph.fromDocument({type: 'a', b: {type: 'b'}})
CALL apoc.graph.fromDocument({type: 'a'}, {mappings: {`$`: 'Person'}})
:vary WITH {id: 1, type: 'a'} AS document CALL @apoc.graph.fromDocument(document, {write: true}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
CREATE (:Album:Old {id: 1, year: 1969})
CALL apoc.graph.fromDocument({id: 1, type: 'music artist', name: 'G', years: [1, 2], albumsOf: [{type: 'album', id: 1}, {type: 'album', id: 1, title: 't'}], `made in`: {id: 2, type: 'fooBar_x'}}, {write: true}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels
CALL apoc.graph.fromDocument({id: 1, type: 'music artist', name: 'G', years: [1, 2], albumsOf: [{type: 'album', id: 1}, {type: 'album', id: 1, title: 't'}], `made in`: {id: 2, type: 'fooBar_x'}}, {write: true}) YIELD graph RETURN graph.name AS name, apoc.coll.sort([n IN graph.nodes | apoc.text.join(apoc.coll.sort(apoc.node.labels(n)), ':') + apoc.convert.toSortedJsonMap(apoc.any.properties(n))]) AS nodes, apoc.coll.sort([r IN graph.relationships | apoc.rel.type(r)]) AS rels

// Truncating.
CREATE CONSTRAINT one FOR (n:A) REQUIRE n.k IS UNIQUE
CREATE INDEX `odd``name` FOR ()-[r:R]-() ON r.w
CREATE FULLTEXT INDEX words FOR (n:A) ON EACH [n.text]
UNWIND range(1, 5) AS k CREATE (:A {k: k})-[:R]->()
CALL apoc.periodic.truncate({batchSize: 2})
MATCH (n) RETURN count(n) AS nodes
SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP' RETURN name
CREATE (:A {k: 1})-[:R]->()
CALL apoc.periodic.truncate({dropSchema: true})
SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP' RETURN name
SHOW CONSTRAINTS YIELD name
// APOC has also dropped the lookup indexes, which later cases need.
CREATE LOOKUP INDEX IF NOT EXISTS FOR (n) ON EACH labels(n)
CREATE LOOKUP INDEX IF NOT EXISTS FOR ()-[r]-() ON EACH type(r)

CREATE (:A)-[:R]->()
:vary-run CALL @apoc.periodic.truncate({dropSchema: false})
