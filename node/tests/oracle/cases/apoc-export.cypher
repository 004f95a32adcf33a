// Exports with `stream: true`. Ids are replaced by 0, and lines are sorted where their order depends on ids.

CREATE (:P {id: 1, name: 'A "x", <y>&', f: 1.5, b: true, l: [1, 2], d: date('2020-01-02'), pt: point({x: 1, y: 2}), e: ''})-[:K {since: 2001}]->(:`B b` {`a b`: 2})-[:L]->()
UNWIND [{}, {quotes: 'ifNeeded', delim: ';'}, {quotes: 'none'}, {differentiateNulls: true}, {differentiateNulls: true, quotes: 'ifNeeded'}] AS config CALL apoc.export.csv.all(null, config {.*, stream: true}) YIELD data UNWIND split(data, '\n') AS line RETURN config, apoc.text.replace(line, '^("?)\\d+|\\d+("?[,;]"?)\\d+(?="?[,;]"?[KL])', '') AS line
CALL apoc.export.csv.all(null, {stream: true}) YIELD file, source, format, nodes, relationships, properties, rows, batchSize, batches, done RETURN *
CALL apoc.export.csv.all(null, {stream: true, batchSize: 2}) YIELD rows, batches, done RETURN *
CALL apoc.export.csv.query('UNWIND range(1, $n) AS i RETURN i, null AS a, 1e20 AS f, "" AS e, [i] AS l, {x: "y"} AS m', null, {stream: true, params: {n: 5}, batchSize: 2}) YIELD source, rows, batches, done, data RETURN *
CALL apoc.export.csv.query('UNWIND [] AS i RETURN i', null, {stream: true}) YIELD rows, data RETURN *
CALL apoc.export.csv.query('MATCH p = (a)-[r:L]->() RETURN p, a, r', null, {stream: true}) YIELD data RETURN apoc.text.replace(data, '(id|start|end)"":\\d+', '$1"":0') AS data
CALL apoc.export.json.all(null, {stream: true}) YIELD source, format, nodes, relationships, properties, rows, batchSize, done RETURN *
CALL apoc.export.json.all(null, {stream: true}) YIELD data UNWIND split(apoc.text.replace(data, '"id":"\\d+"', '"id":0'), '\n') AS line RETURN apoc.convert.fromJsonMap(line) AS line
MATCH (a)-[r:L]->(b) UNWIND ['JSON_LINES', 'JSON', 'ARRAY_JSON', 'JSON_ID_AS_KEYS'] AS layout UNWIND [[[a, b], [r]], [[a], []], [[], [r]], [[], []]] AS lists CALL apoc.export.json.data(lists[0], lists[1], null, {stream: true, jsonFormat: layout}) YIELD source, data RETURN layout, source, apoc.text.replace(data, '"\\d+"', '"0"') AS data
MATCH (a)-[r:K]->(b) CALL apoc.export.json.data([b], [r], null, {stream: true, writeNodeProperties: false}) YIELD data RETURN apoc.text.replace(data, '"\\d+"', '"0"') AS data
MATCH (a)-[r:K]->(b) CALL apoc.export.json.data([b], [r], null, {stream: true, writeNodeProperties: false, writeRelationshipProperties: true}) YIELD data RETURN apoc.text.replace(data, '"\\d+"', '"0"') AS data
CALL apoc.export.json.query('MATCH p = (a)-[r:L]->() RETURN p, r, [a] AS l, 0.0 / 0 AS nan, point({latitude: 1, longitude: 2}) AS at, duration("P1D") AS d', null, {stream: true}) YIELD source, data RETURN source, apoc.text.replace(data, '"\\d+"', '"0"') AS data
CALL apoc.export.json.query('UNWIND [1, 2] AS i RETURN i', null, {stream: true, jsonFormat: 'ARRAY_JSON'}) YIELD rows, properties, data RETURN *
UNWIND [true, false] AS useTypes CALL apoc.export.graphml.all(null, {stream: true, useTypes: useTypes}) YIELD data UNWIND apoc.text.split(apoc.text.replace(data, '"([ne])\\d+"', '"$1"'), '\n|(?=<data)|(?=</node)|(?=</edge)') AS part RETURN useTypes, part
CALL apoc.export.graphml.query('MATCH p = (a)-[:L]->() RETURN p, {a: [a]} AS m', null, {stream: true}) YIELD source, nodes, relationships, properties, rows RETURN *
CALL apoc.export.cypher.all(null, {stream: true}) YIELD file, batches, source, format, nodes, relationships, properties, rows, batchSize, nodeStatements RETURN *
CALL apoc.export.cypher.query('MATCH ()-[r:L]->() RETURN r', null, {stream: true, nodesOfRelationships: true}) YIELD source RETURN source
:try CALL apoc.export.csv.all(null, {}) YIELD data RETURN data
:try CALL apoc.export.json.all('all.json', {stream: true}) YIELD data RETURN data

CREATE (:A {k: 1})-[:R]->(:B)
:vary CALL @apoc.export.csv.all(null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.csv.query('RETURN 1', null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() CALL @apoc.export.csv.data([a], [r], null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() WITH {nodes: [a], relationships: [r]} AS g CALL @apoc.export.csv.graph(g, null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.json.all(null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.json.query('RETURN 1', null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() CALL @apoc.export.json.data([a], [r], null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() WITH {nodes: [a], relationships: [r]} AS g CALL @apoc.export.json.graph(g, null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.graphml.all(null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.graphml.query('MATCH (n) RETURN n', null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() CALL @apoc.export.graphml.data([a], [r], null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() WITH {nodes: [a], relationships: [r]} AS g CALL @apoc.export.graphml.graph(g, null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.cypher.all(null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.cypher.schema(null, {stream: true}) YIELD rows RETURN rows
:vary CALL @apoc.export.cypher.query('MATCH (n) RETURN n', null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() CALL @apoc.export.cypher.data([a], [r], null, {stream: true}) YIELD rows RETURN rows
:vary MATCH (a)-[r]->() WITH {nodes: [a], relationships: [r]} AS g CALL @apoc.export.cypher.graph(g, null, {stream: true}) YIELD rows RETURN rows
