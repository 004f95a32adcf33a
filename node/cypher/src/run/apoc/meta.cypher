// [APOC: the shape of the graph]

// FUNCTION apoc.meta.cypher.isType(value :: ANY, type :: STRING) :: BOOLEAN
// Returns true if `apoc.meta.cypher.type` returns a given name.
apoc.meta.cypher.type(value) = toUpper(type)

// FUNCTION apoc.meta.cypher.type(value :: ANY) :: STRING
// Returns the name of a value's type, for example `INTEGER` or `LIST OF STRING`. For null, it returns the string
// `NULL`.

// FUNCTION apoc.meta.cypher.types(props :: ANY) :: MAP
// Returns a map with the same keys, in which each value is replaced by the name of its type.
apoc.map.fromPairs([key IN keys(apoc.any.properties(props)) | [key, apoc.meta.cypher.type(props[key])]])

// FUNCTION kotoba.propertyType(value :: ANY) :: STRING
// Returns the name that `db.schema.nodeTypeProperties` uses for the type of a value, for example `Long` or
// `StringArray`, in Cypher 5.

// FUNCTION kotoba.schemaType(value :: ANY) :: STRING
// Does the same as `kotoba.propertyType` in Cypher 5, and the same as `valueType` in Cypher 25.

// READ apoc.meta.data(config = {} :: MAP) :: (label :: STRING, property :: STRING, count :: INTEGER,
//   unique :: BOOLEAN, index :: BOOLEAN, existence :: BOOLEAN, type :: STRING, array :: BOOLEAN, sample :: LIST<ANY>,
//   left :: INTEGER, right :: INTEGER, other :: LIST<STRING>, otherLabels :: LIST<STRING>, elementType :: STRING)
// Describes the properties and outgoing relationships of each label, from a sample of its nodes. `config.sample` is
// the number of nodes per label, and is 1,000 by default. `left` and `right` are the mean numbers of outgoing and
// incoming relationships of a type, over the nodes that have an outgoing one.
CALL kotoba.describe(null, config)
YIELD label, property, count, unique, index, existence, type, array, sample, left, right, other, otherLabels, elementType
RETURN label, property, count, unique, index, existence, type, array, sample, left, right, other, otherLabels, elementType

// READ apoc.meta.data.of(graph :: ANY, config = {} :: MAP) :: (label :: STRING, property :: STRING,
//   count :: INTEGER, unique :: BOOLEAN, index :: BOOLEAN, existence :: BOOLEAN, type :: STRING, array :: BOOLEAN,
//   sample :: LIST<ANY>, left :: INTEGER, right :: INTEGER, other :: LIST<STRING>, otherLabels :: LIST<STRING>,
//   elementType :: STRING)
// Works like `apoc.meta.data`, for all nodes and relationships that a statement returns, or that a map has in its lists
// `nodes` and `relationships`.
CALL kotoba.subgraph(graph) YIELD nodes, relationships
CALL kotoba.describe({nodes: nodes, relationships: relationships}, config)
YIELD label, property, count, unique, index, existence, type, array, sample, left, right, other, otherLabels, elementType
RETURN label, property, count, unique, index, existence, type, array, sample, left, right, other, otherLabels, elementType

// READ kotoba.subgraph(graph :: ANY) :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)
// Returns the distinct nodes and relationships of the first argument of `apoc.meta.data.of`.

// READ kotoba.describe(part :: MAP, config :: MAP) :: (label :: STRING, property :: STRING, count :: INTEGER,
//   unique :: BOOLEAN, index :: BOOLEAN, existence :: BOOLEAN, type :: STRING, array :: BOOLEAN,
//   sample :: LIST<ANY>, left :: INTEGER, right :: INTEGER, other :: LIST<STRING>, otherLabels :: LIST<STRING>,
//   elementType :: STRING)
// Does the work of `apoc.meta.data` if `part` is null, and otherwise that of `apoc.meta.data.of`.
CALL () {
  CALL db.indexes() YIELD entityType, labelsOrTypes, properties
  RETURN collect({on: [toLower(entityType), labelsOrTypes[0]], properties: properties}) AS indexes
}
CALL () {
  CALL db.constraints() YIELD type, entityType, labelsOrTypes, properties
  RETURN collect({on: [toLower(entityType), labelsOrTypes[0]], properties: properties, type: type}) AS constraints
}
CALL (part, config) {
  CALL (part, config) {
    WITH config WHERE part IS NULL
    CALL db.labels() YIELD label
    CALL kotoba.candidates(label, {}, kotoba.option(config, 'sample', 1000)) YIELD node
    RETURN label, node
    UNION ALL
    UNWIND part.nodes AS node
    UNWIND labels(node) AS label
    RETURN label, node
  }
  CALL (part, label, node) {
    UNWIND keys(node) AS property
    RETURN label AS owner, property, apoc.meta.cypher.type(node[property]) AS type, [] AS far, 'node' AS elementType,
      0 AS outgoing, 0 AS incoming
    UNION ALL
    MATCH (node)-[rel]->(target) WHERE part IS NULL OR rel IN part.relationships
    WITH rel, target LIMIT 1000
    WITH type(rel) AS relType, count(*) AS outgoing, collect(DISTINCT labels(target)) AS far
    RETURN label AS owner, relType AS property, 'RELATIONSHIP' AS type, far, 'node' AS elementType, outgoing,
      COUNT { MATCH (node)<-[back]-() WITH back LIMIT 1000 WHERE type(back) = relType RETURN back } AS incoming
    UNION ALL
    MATCH (node)-[rel]->() WHERE part IS NULL OR rel IN part.relationships
    WITH rel LIMIT 1000
    UNWIND keys(rel) AS property
    RETURN type(rel) AS owner, property, apoc.meta.cypher.type(rel[property]) AS type, [] AS far, 'relationship' AS elementType,
      0 AS outgoing, 0 AS incoming
  }
  WITH owner, property, elementType, type = 'RELATIONSHIP' AS leads, count(*) AS found, min(type) AS first,
    collect(DISTINCT far) AS lists, sum(outgoing) AS allOutgoing, max(outgoing) AS mostOutgoing, sum(incoming) AS allIncoming
  RETURN owner, property, elementType, leads, found, split(first, ' ')[0] AS type, lists, allOutgoing, mostOutgoing, allIncoming
}
WITH *, [rule IN constraints WHERE NOT leads AND rule.on = [elementType, owner] AND property IN rule.properties | rule.type] AS rules
RETURN owner AS label, property, CASE WHEN leads THEN allOutgoing ELSE found END AS count,
  any(rule IN rules WHERE rule ENDS WITH 'UNIQUENESS' OR rule ENDS WITH 'KEY') AS unique,
  NOT leads AND any(index IN indexes WHERE index.on = [elementType, owner] AND property IN index.properties) AS index,
  any(rule IN rules WHERE rule ENDS WITH 'EXISTENCE' OR rule ENDS WITH 'KEY') AS existence,
  type, type = 'LIST' OR mostOutgoing > 1 AS array, null AS sample, allOutgoing / found AS left, allIncoming / found AS right,
  COLLECT { UNWIND lists AS ofNode UNWIND ofNode AS list UNWIND list AS name RETURN DISTINCT name ORDER BY name } AS other,
  [] AS otherLabels, elementType
ORDER BY elementType, label, property

// READ apoc.meta.graph(config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)
// Returns a virtual node for each label, and a virtual relationship for each type that connects two labels in a
// sample. `count` is the total for the label or the type. `config.sample` is the number of nodes per label, and is
// 1,000 by default.
CALL () {
  CALL kotoba.labelCounts() YIELD label, count
  CALL apoc.create.vNode([label], {name: label, count: count}) YIELD node
  RETURN collect(node) AS nodes
}
CALL (nodes, config) {
  CALL () {
    CALL kotoba.relationshipCounts() YIELD type, count
    RETURN collect({type: type, count: count}) AS types
  }
  CALL (nodes, config) {
    UNWIND nodes AS source
    CALL kotoba.candidates(source.name, {}, kotoba.option(config, 'sample', 1000)) YIELD node
    CALL (node) {
      MATCH (node)-[rel]->(far)
      RETURN type(rel) AS type, labels(far) AS farLabels LIMIT 1000
    }
    UNWIND farLabels AS farLabel
    RETURN DISTINCT source, type, farLabel
  }
  WITH nodes, types, source, type, farLabel ORDER BY type, source.name, farLabel
  UNWIND [node IN nodes WHERE node.name = farLabel] AS target
  CALL apoc.create.vRelationship(source, type, head([one IN types WHERE one.type = type]), target) YIELD rel
  RETURN collect(rel) AS relationships
}
RETURN nodes, relationships

// READ apoc.meta.graph.of(graph = {} :: ANY, config = {} :: MAP) :: (nodes :: LIST<NODE>,
//   relationships :: LIST<RELATIONSHIP>)
// Works like `apoc.meta.subGraph`, for the part of the graph that `apoc.meta.data.of` would describe.
CALL kotoba.subgraph(graph) YIELD nodes AS members, relationships AS links
CALL (members, config) {
  UNWIND members AS member
  UNWIND labels(member) AS label
  WITH label, count(*) AS count ORDER BY label WHERE kotoba.isIncluded(label, 'Labels', config)
  CALL apoc.create.vNode([label], {name: label, count: count}) YIELD node
  RETURN collect(node) AS nodes
}
CALL (nodes, links, config) {
  UNWIND links AS link
  WITH type(link) AS type, collect(link) AS ofType ORDER BY type WHERE kotoba.isIncluded(type, 'Rels', config)
  CALL (nodes, ofType) {
    UNWIND ofType AS link
    WITH DISTINCT labels(startNode(link)) AS sources, labels(endNode(link)) AS targets
    UNWIND [node IN nodes WHERE node.name IN sources] AS source
    UNWIND [node IN nodes WHERE node.name IN targets] AS target
    RETURN DISTINCT source, target
  }
  CALL apoc.create.vRelationship(source, type, {type: type, count: size(ofType)}, target) YIELD rel
  RETURN collect(rel) AS relationships
}
RETURN nodes, relationships

// READ apoc.meta.graphSample(config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)
// Is another name for `apoc.meta.graph`.
CALL apoc.meta.graph(config) YIELD nodes, relationships RETURN nodes, relationships

// FUNCTION apoc.meta.nodes.count(nodes = [] :: LIST<STRING>, config = {} :: MAP) :: INTEGER
// Adds up the numbers of nodes with some labels, or with each label. With `includeRels` in `config`, as in
// `['KNOWS>']`, it counts only the nodes that have such a relationship.
apoc.coll.sumLongs(COLLECT {
  WITH kotoba.option(config, 'includeRels', []) AS filters
  CALL kotoba.labelCounts() YIELD label, count
  WHERE coalesce(nodes, []) = [] OR label IN nodes
  RETURN CASE WHEN filters = [] THEN count ELSE COUNT {
    CALL kotoba.candidates(label, {}) YIELD node
    WHERE apoc.node.relationship.exists(node, apoc.text.join(filters, '|'))
    RETURN node
  } END
})

// READ apoc.meta.subGraph(config :: MAP) :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)
// Returns a part of `apoc.meta.graph`. `config` also takes `includeLabels`, `excludeLabels`, `includeRels` and
// `excludeRels`.
CALL apoc.meta.graph(config) YIELD nodes AS labels, relationships AS types
WITH types, [node IN labels WHERE kotoba.isIncluded(node.name, 'Labels', config)] AS nodes
RETURN nodes, [
  rel IN types WHERE startNode(rel) IN nodes AND endNode(rel) IN nodes AND kotoba.isIncluded(type(rel), 'Rels', config)
] AS relationships

// FUNCTION kotoba.isIncluded(name :: STRING, kind :: STRING, config :: MAP) :: BOOLEAN
// Returns true if the options of a procedure select a label or a type. `kind` is the end of their names, such
// as `Labels` for `includeLabels`, `excludeLabels` and the older `labels`.
(
  all(included IN [kotoba.option(config, 'include' + kind, kotoba.option(config, toLower(kind), []))]
    WHERE included = [] OR apoc.coll.contains(included, name))
  AND NOT apoc.coll.contains(kotoba.option(config, 'exclude' + kind, kotoba.option(config, 'excludes', [])), name)
)

// READ apoc.meta.schema(config = {} :: MAP) :: (value :: MAP)
// Returns a map that describes each label and each relationship type, from the sample of `apoc.meta.data`. The `count`
// of a label's relationships is that of their type.
CALL (config) {
  CALL apoc.meta.data(config) YIELD label, property, unique, index, existence, type, array, other, elementType
  WITH {label: label, property: property, type: type, other: other, ofNode: elementType = 'node', facts: CASE elementType
    WHEN 'node' THEN {type: type, indexed: index, unique: unique, existence: existence}
    ELSE {type: type, indexed: index, array: array, existence: existence}
  END} AS entry
  RETURN collect(entry) AS entries
}
CALL (entries) {
  CALL kotoba.relationshipCounts() YIELD type, count
  RETURN apoc.map.fromPairs(collect([type, {type: 'relationship', count: count, properties: apoc.map.fromPairs([
    entry IN entries WHERE NOT entry.ofNode AND entry.label = type | [entry.property, entry.facts]
  ])}])) AS types
}
CALL (entries, types) {
  CALL kotoba.labelCounts() YIELD label, count
  CALL (entries, types, label) {
    UNWIND [entry IN entries WHERE entry.type = 'RELATIONSHIP'] AS entry
    UNWIND [
      side IN [['in', label IN entry.other, [entry.label]], ['out', label = entry.label, entry.other]] WHERE side[1]
    ] AS side
    WITH entry.property AS type, side[0] AS direction, apoc.coll.toSet(apoc.coll.flatten(collect(side[2]))) AS labels
    // A type that occurs in both directions is described as outgoing, because the later pair stays.
    ORDER BY direction
    RETURN collect([
      type, {direction: direction, labels: labels, count: types[type].count, properties: types[type].properties}
    ]) AS relationships
  }
  RETURN apoc.map.fromPairs(collect([label, {
    type: 'node', count: count, labels: [], relationships: apoc.map.fromPairs(relationships),
    properties: apoc.map.fromPairs([
      entry IN entries WHERE entry.ofNode AND entry.label = label AND entry.type <> 'RELATIONSHIP' | [entry.property, entry.facts]
    ])
  }])) AS labels
}
RETURN apoc.map.merge(
  apoc.map.fromPairs([type IN keys(types) | [type + CASE WHEN type IN keys(labels) THEN ' (RELATIONSHIP)' ELSE '' END, types[type]]]),
  labels
) AS value

// READ apoc.meta.stats() :: (labelCount :: INTEGER, relTypeCount :: INTEGER, propertyKeyCount :: INTEGER,
//   nodeCount :: INTEGER, relCount :: INTEGER, labels :: MAP, relTypes :: MAP, relTypesCount :: MAP, stats :: MAP)
// Counts the nodes of each label and the relationships of each type. It reads all relationships, in order to count
// them by the labels of their ends.
CALL () { CALL kotoba.labelCounts() YIELD label, count RETURN apoc.map.fromPairs(collect([label, count])) AS labels }
CALL () {
  CALL kotoba.relationshipCounts() YIELD type, count
  RETURN apoc.map.fromPairs(collect([type, count])) AS relTypesCount, sum(count) AS relCount
}
CALL () { MATCH (node) RETURN count(node) AS nodeCount }
CALL () {
  MATCH (source)-[rel]->(target)
  WITH labels(source) AS sources, '-[:' + type(rel) + ']->' AS arrow, labels(target) AS targets, count(*) AS count
  UNWIND ['()' + arrow + '()'] + [label IN sources | '(:' + label + ')' + arrow + '()']
    + [label IN targets | '()' + arrow + '(:' + label + ')'] AS pattern
  WITH pattern, sum(count) AS count
  RETURN apoc.map.fromPairs(collect([pattern, count])) AS relTypes
}
WITH *, size(keys(labels)) AS labelCount, size(keys(relTypesCount)) AS relTypeCount,
  COUNT { CALL db.propertyKeys() YIELD propertyKey RETURN propertyKey } AS propertyKeyCount
RETURN labelCount, relTypeCount, propertyKeyCount, nodeCount, relCount, labels, relTypes, relTypesCount, {
  labelCount: labelCount, relTypeCount: relTypeCount, propertyKeyCount: propertyKeyCount, nodeCount: nodeCount,
  relCount: relCount, labels: labels, relTypes: relTypes
} AS stats

// READ apoc.meta.nodeTypeProperties(config = {} :: MAP) :: (nodeType :: STRING, nodeLabels :: LIST<STRING>,
//   propertyName :: STRING, propertyTypes :: LIST<STRING>, mandatory :: BOOLEAN, propertyObservations :: INTEGER,
//   totalObservations :: INTEGER)
// Lists the properties for each combination of labels, with the number of sampled nodes that have them. `mandatory` is
// true if a constraint requires the property. `config` takes `sample`, `includeLabels` and `excludeLabels`.
// `includeRels` selects the nodes that have a relationship of such a type, and `excludeRels` leaves them out.
CALL db.labels() YIELD label WHERE kotoba.isIncluded(label, 'Labels', config)
CALL kotoba.candidates(label, {}, kotoba.option(config, 'sample', 1000)) YIELD node
WITH node, kotoba.option(config, 'includeRels', []) AS wanted, kotoba.option(config, 'excludeRels', []) AS unwanted
WHERE (wanted = [] OR any(type IN wanted WHERE apoc.node.relationship.exists(node, type)))
  AND none(type IN unwanted WHERE apoc.node.relationship.exists(node, type))
WITH labels(node) AS nodeLabels, collect(DISTINCT node) AS nodes
UNWIND nodes AS node
UNWIND keys(node) AS key
WITH nodeLabels, size(nodes) AS total, key, count(*) AS count, collect(DISTINCT kotoba.propertyType(node[key])) AS types
RETURN ':`' + apoc.text.join(nodeLabels, '`:`') + '`' AS nodeType, nodeLabels, key AS propertyName, types AS propertyTypes,
  EXISTS {
    CALL db.constraints() YIELD type, labelsOrTypes, properties
    WHERE type IN ['NODE_KEY', 'NODE_PROPERTY_EXISTENCE'] AND labelsOrTypes[0] IN nodeLabels AND key IN properties
    RETURN type
  } AS mandatory, count AS propertyObservations, total AS totalObservations

// READ apoc.meta.relTypeProperties(config = {} :: MAP) :: (relType :: STRING, sourceNodeLabels :: LIST<STRING>,
//   targetNodeLabels :: LIST<STRING>, propertyName :: STRING, propertyTypes :: LIST<STRING>, mandatory :: BOOLEAN,
//   propertyObservations :: INTEGER, totalObservations :: INTEGER)
// Works like `apoc.meta.nodeTypeProperties`, for each relationship type and the labels of its ends. `config` takes
// `sample`, `includeRels` and `excludeRels`, and `includeLabels` and `excludeLabels` for the start nodes. It examines
// up to `maxRels` relationships of each node, which is 100 by default.
CALL db.labels() YIELD label WHERE kotoba.isIncluded(label, 'Labels', config)
CALL kotoba.candidates(label, {}, kotoba.option(config, 'sample', 1000)) YIELD node
CALL kotoba.someRelationships(node, '>', kotoba.option(config, 'maxRels', 100)) YIELD rel, other AS target
WITH type(rel) AS name, labels(node) AS sources, labels(target) AS targets, collect(DISTINCT rel) AS rels
WHERE kotoba.isIncluded(name, 'Rels', config)
UNWIND coalesce(nullIf(apoc.coll.toSet(apoc.coll.flatten([rel IN rels | keys(rel)])), []), [null]) AS key
WITH name, sources, targets, size(rels) AS total, key, [rel IN rels WHERE key IN keys(rel) | kotoba.propertyType(rel[key])] AS types
RETURN ':`' + name + '`' AS relType, sources AS sourceNodeLabels, targets AS targetNodeLabels, key AS propertyName,
  nullIf(apoc.coll.toSet(types), []) AS propertyTypes,
  EXISTS {
    CALL db.constraints() YIELD type, labelsOrTypes, properties
    WHERE type IN ['RELATIONSHIP_KEY', 'RELATIONSHIP_PROPERTY_EXISTENCE'] AND labelsOrTypes = [name] AND key IN properties
    RETURN type
  } AS mandatory, size(types) AS propertyObservations, total AS totalObservations
