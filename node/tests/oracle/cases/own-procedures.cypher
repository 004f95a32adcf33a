// Neo4j's own procedures for metadata, names and statistics.

:try CALL tx.getMetaData() YIELD metadata RETURN metadata
:try CALL tx.setMetaData({app: 'shop', depth: {a: [1, 2.5]}}) CALL tx.getMetaData() YIELD metadata RETURN metadata
:try CALL tx.setMetaData({a: 1}) CALL tx.setMetaData({b: 2}) CALL tx.getMetaData() YIELD metadata RETURN metadata
:try CALL dbms.listCapabilities() YIELD name RETURN name

CALL db.createLabel('Unused')
CALL db.createRelationshipType('UNUSED')
CALL db.createProperty('unused')
CALL db.labels() YIELD label RETURN label
CALL db.createLabel('')
CALL db.createRelationshipType(null)
CALL db.createProperty('')
:vary CALL @db.createLabel('Unused')
:vary CALL @db.createRelationshipType('UNUSED')
:vary CALL @db.createProperty('unused')

CREATE INDEX byKey FOR (n:P) ON (n.k)
CALL db.awaitIndexes()
CALL db.resampleIndex('byKey')
CALL db.resampleIndex('absent')
:vary CALL @db.resampleIndex('byKey')
CALL db.prepareForReplanning()
:vary CALL @db.prepareForReplanning(10)

CREATE CONSTRAINT once FOR (p:P) REQUIRE p.k IS UNIQUE
CREATE INDEX weights FOR ()-[r:R]-() ON (r.w)
CREATE (a:P {k: 1})-[:R {w: 1}]->(b:P:Q {k: 2}), (b)-[:R]->(c), (c)-[:S]->(a)
CALL db.awaitIndexes()
CALL db.stats.retrieve('GRAPH COUNTS') YIELD section, data RETURN section, apoc.coll.sort(keys(data)) AS kinds
CALL db.stats.retrieve('graph counts') YIELD data UNWIND data.nodes AS entry WITH entry WHERE entry.count > 0 RETURN entry
CALL db.stats.retrieve('GRAPH COUNTS') YIELD data UNWIND data.relationships AS entry WITH entry WHERE entry.count > 0 RETURN entry
CALL db.stats.retrieve('GRAPH COUNTS') YIELD data UNWIND data.constraints AS entry RETURN entry
CALL db.stats.retrieve('GRAPH COUNTS') YIELD data UNWIND data.indexes AS entry WITH entry WHERE entry.indexType <> 'LOOKUP' RETURN apoc.coll.sort(keys(entry)) AS keys, entry{.labels, .relationshipTypes, .properties, .indexType, .indexProvider} AS entry
CALL db.stats.retrieve('TOKENS') YIELD section, data RETURN section, 'Q' IN data.labels AS label, 'S' IN data.relationshipTypes AS type, 'w' IN data.propertyKeys AS key
CALL db.stats.retrieve('META') YIELD section, data RETURN section, apoc.coll.sort(keys(data)) AS keys, data.labelCount >= 2 AS counts
CALL db.stats.retrieve('other')
CALL db.stats.retrieveAllAnonymized('token') YIELD section, data WHERE section = 'META' RETURN data.graphToken AS token
CALL db.stats.retrieveAllAnonymized('token') YIELD section, data WHERE section = 'GRAPH COUNTS' UNWIND data.relationships + data.constraints AS entry WITH entry WHERE coalesce(entry.count, 1) > 0 RETURN entry.count AS count, [name IN [entry.relationshipType, entry.startLabel, entry.endLabel, entry.label, entry.properties[0]] | name =~ '[LRp][0-9]+'] AS anonymized
:vary CALL @db.stats.retrieve('QUERIES', {maxInvocations: 5}) YIELD section RETURN count(*) >= 0 AS answers
:vary CALL @db.stats.retrieveAllAnonymized('token') YIELD section RETURN count(*) >= 2 AS answers

CALL db.stats.status()
CALL db.stats.collect('QUERIES')
CALL db.stats.collect('TOKENS')
CALL db.stats.stop('GRAPH COUNTS')
CALL db.stats.clear('other')
:vary CALL @db.stats.collect('QUERIES', {durationSeconds: -1}) YIELD success RETURN success
:vary CALL @db.stats.stop('QUERIES') YIELD section RETURN section
CALL db.stats.clear('QUERIES')
:vary CALL @db.stats.clear('QUERIES') YIELD section RETURN section
CALL db.stats.collect('QUERIES') YIELD success RETURN success
