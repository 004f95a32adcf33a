// [APOC: refactoring]

// WRITE apoc.refactor.mergeNodes(nodes :: LIST<NODE>, config = {} :: MAP) :: (node :: NODE)
// Moves the labels, properties and relationships of all nodes to the first node, and deletes the other nodes.
// `properties` in `config` says what happens to a property that several nodes have, as in `kotoba.mergeProperties`.
// `mergeRels: true` merges the relationships that then have the same type and ends, as
// `apoc.refactor.mergeRelationships` does. `produceSelfRel: false` drops the loops of the other nodes. Together with
// `mergeRels`, it also drops the relationships between the nodes, and, if `preserveExistingSelfRels` is false, the
// loops of the first node.
WITH nodes[0] AS node, kotoba.option(config, 'mergeRels', false) AS merges,
  kotoba.option(config, 'produceSelfRel', true) AS makesLoops,
  kotoba.option(config, 'preserveExistingSelfRels', true) AS keepsLoops
WHERE node IS NOT NULL
CALL (*) {
  UNWIND nodes AS other
  WITH DISTINCT other WHERE other <> node
  CALL (*) {
    WITH kotoba.mergeProperties(
      node, other, coalesce(config.properties, 'overwrite'), kotoba.option(config, 'singleElementAsArray', false)
    ) AS merged
    SET node:$(labels(other)), node += merged
    CALL (*) {
      WITH node WHERE merges AND NOT makesLoops AND NOT keepsLoops
      MATCH (node)-[loop]->(node)
      DELETE loop
    }
    WITH CASE WHEN merges THEN COLLECT { MATCH (node)-[own]-(far) WHERE far <> other RETURN own } END AS kept
    CALL (*) {
      MATCH (other)-[old]-(far)
      WHERE makesLoops OR far <> other AND NOT (merges AND far = node)
      WITH old, [one IN [startNode(old), endNode(old)] | CASE one WHEN other THEN node ELSE one END] AS ends
      CALL apoc.create.relationship(ends[0], type(old), properties(old), ends[1]) YIELD rel
      RETURN collect(rel) AS moved
    }
    DETACH DELETE other
    // As in APOC, a moved relationship counts as the first.
    WITH moved + kept AS candidates
    UNWIND candidates AS candidate
    WITH type(candidate) AS type, startNode(candidate) AS source, endNode(candidate) AS target, collect(candidate) AS parallel
    WHERE size(parallel) > 1
    CALL apoc.refactor.mergeRelationships(parallel, config) YIELD rel
    FINISH
  }
}
RETURN node

// WRITE apoc.refactor.mergeRelationships(rels :: LIST<RELATIONSHIP>, config = {} :: MAP) :: (rel :: RELATIONSHIP)
// Moves the properties of relationships with the same ends to the first one, and deletes the others. `properties` in
// `config` is as in `apoc.refactor.mergeNodes`, but its default is `combine`.
WITH rels[0] AS rel WHERE rel IS NOT NULL
CALL (rels, rel, config) {
  UNWIND rels AS other
  WITH DISTINCT other WHERE other <> rel
  CALL apoc.util.validate(
    startNode(other) <> startNode(rel) OR endNode(other) <> endNode(rel),
    'only relationships with the same start and end nodes can be merged'
  )
  SET rel += kotoba.mergeProperties(
    rel, other, coalesce(config.properties, 'combine'), kotoba.option(config, 'singleElementAsArray', false)
  )
  DELETE other
}
RETURN rel

// FUNCTION kotoba.mergeProperties(first :: MAP, second :: MAP, way :: STRING | MAP,
//   singleElementAsArray = false :: BOOLEAN) :: MAP
// Merges two maps. For a key of both, `overwrite` keeps the second value, `discard` keeps the first, and `combine`
// makes a list of the distinct values. `way` can also be a map from keys or regular expressions to these words.
// `combine` gives a single value instead of a list of one, unless `singleElementAsArray` is true.

// WRITE apoc.refactor.setType(rel :: RELATIONSHIP, newType :: STRING) :: (input :: INTEGER, output :: RELATIONSHIP,
//   error :: STRING)
// Replaces a relationship by one of another type.
WITH * WHERE rel IS NOT NULL
CALL apoc.create.relationship(startNode(rel), newType, properties(rel), endNode(rel)) YIELD rel AS output
DELETE rel
RETURN id(rel) AS input, output, null AS error

// WRITE apoc.refactor.to(rel :: RELATIONSHIP, endNode :: NODE) :: (input :: INTEGER, output :: RELATIONSHIP,
//   error :: STRING)
// Replaces a relationship by one with another end node.
WITH * WHERE rel IS NOT NULL AND endNode IS NOT NULL
CALL apoc.create.relationship(startNode(rel), type(rel), properties(rel), endNode) YIELD rel AS output
DELETE rel
RETURN id(rel) AS input, output, null AS error

// WRITE apoc.refactor.from(rel :: RELATIONSHIP, newNode :: NODE) :: (input :: INTEGER, output :: RELATIONSHIP,
//   error :: STRING)
// Replaces a relationship by one with another start node.
WITH * WHERE rel IS NOT NULL AND newNode IS NOT NULL
CALL apoc.create.relationship(newNode, type(rel), properties(rel), endNode(rel)) YIELD rel AS output
DELETE rel
RETURN id(rel) AS input, output, null AS error

// WRITE apoc.refactor.invert(rel :: RELATIONSHIP) :: (input :: INTEGER, output :: RELATIONSHIP, error :: STRING)
// Replaces a relationship by one in the other direction.
WITH * WHERE rel IS NOT NULL
CALL apoc.create.relationship(endNode(rel), type(rel), properties(rel), startNode(rel)) YIELD rel AS output
DELETE rel
RETURN id(rel) AS input, output, null AS error

// WRITE apoc.refactor.cloneNodes(nodes :: LIST<NODE>, withRelationships = false :: BOOLEAN,
//   skipProperties = [] :: LIST<STRING>) :: (input :: INTEGER, output :: NODE, error :: STRING)
// Copies nodes, optionally with their relationships and without some properties.
UNWIND nodes AS node
WITH * WHERE node IS NOT NULL
CALL apoc.create.node(labels(node), apoc.map.removeKeys(node, kotoba.names(skipProperties))) YIELD node AS output
CALL (node, output, withRelationships) {
  MATCH (node)-[rel]-() WHERE withRelationships
  WITH rel, [one IN [startNode(rel), endNode(rel)] | CASE one WHEN node THEN output ELSE one END] AS ends
  CALL apoc.create.relationship(ends[0], type(rel), properties(rel), ends[1]) YIELD rel AS copy
  FINISH
}
RETURN id(node) AS input, output, null AS error

// WRITE apoc.refactor.cloneSubgraph(nodes :: LIST<NODE>, rels = [] :: LIST<RELATIONSHIP>,
//   config = {} :: MAP) :: (input :: INTEGER, output :: NODE, error :: STRING)
// Copies nodes, and the given relationships between them, or all if none is given. In `config`, `skipProperties` lists
// the properties to leave out. `standinNodes` lists pairs of a node that is not copied and the node that takes its place.
WITH kotoba.names(kotoba.option(config, 'skipProperties', [])) AS skipped,
  [pair IN kotoba.option(config, 'standinNodes', []) WHERE pair IS NOT NULL] AS standins
WHERE size(nodes) > 0
CALL apoc.util.validate(
  any(pair IN standins WHERE NOT pair IS :: LIST<NODE NOT NULL> OR size(pair) <> 2),
  'standinNodes must be a list of pairs of nodes'
)
WITH skipped, apoc.map.fromPairs([pair IN standins | [elementId(pair[0]), pair[1]]]) AS replacements,
  CASE WHEN size(rels) > 0 THEN rels ELSE COLLECT { CALL apoc.algo.cover(nodes) YIELD rel RETURN rel } END AS originals
CALL (nodes, skipped, replacements) {
  UNWIND nodes AS node
  WITH node WHERE node IS NOT NULL AND replacements[elementId(node)] IS NULL
  CALL apoc.create.node(labels(node), apoc.map.removeKeys(node, skipped)) YIELD node AS copy
  RETURN collect([node, copy]) AS copies
}
CALL (originals, skipped, replacements, copies) {
  WITH apoc.map.merge(replacements, apoc.map.fromPairs([pair IN copies | [elementId(pair[0]), pair[1]]])) AS newNodes
  UNWIND originals AS rel
  WITH rel, newNodes WHERE rel IS NOT NULL
  WITH rel, newNodes[elementId(startNode(rel))] AS source, newNodes[elementId(endNode(rel))] AS target
  WHERE source IS NOT NULL AND target IS NOT NULL
  CALL apoc.create.relationship(source, type(rel), apoc.map.removeKeys(rel, skipped), target) YIELD rel AS copy
  FINISH
}
UNWIND copies AS pair
RETURN id(pair[0]) AS input, pair[1] AS output, null AS error

// WRITE apoc.refactor.cloneSubgraphFromPaths(paths :: LIST<PATH>, config = {} :: MAP) :: (input :: INTEGER,
//   output :: NODE, error :: STRING)
// Works like `apoc.refactor.cloneSubgraph`, for the nodes and relationships of some paths.
CALL apoc.graph.from(paths, null, null) YIELD graph
CALL apoc.refactor.cloneSubgraph(graph.nodes, graph.relationships, config) YIELD input, output, error
RETURN input, output, error

// WRITE apoc.refactor.collapseNode(nodes :: ANY, relType :: STRING) :: (input :: INTEGER, output :: RELATIONSHIP,
//   error :: STRING)
// Replaces each node that has one incoming and one outgoing relationship by a relationship with the properties of all
// three. Any other node stays, and its row has an error.
CALL apoc.nodes.get(nodes) YIELD node
CALL (node, relType) {
  WITH COLLECT { MATCH (node)<-[rel]-() RETURN rel LIMIT 2 } AS incoming,
    COLLECT { MATCH (node)-[rel]->() RETURN rel LIMIT 2 } AS outgoing
  WHERE size(incoming) = 1 AND size(outgoing) = 1 AND incoming <> outgoing
  CALL apoc.create.relationship(
    startNode(incoming[0]), relType,
    apoc.map.mergeList([properties(outgoing[0]), properties(incoming[0]), properties(node)]), endNode(outgoing[0])
  ) YIELD rel
  DETACH DELETE node
  RETURN head(collect(rel)) AS output
}
RETURN id(node) AS input, output,
  CASE WHEN output IS NULL THEN 'the node must have exactly one incoming and one outgoing relationship' END AS error

// WRITE apoc.refactor.deleteAndReconnect(path :: PATH, nodes :: LIST<NODE>,
//   config = {} :: MAP) :: (nodes :: LIST<NODE>, relationships :: LIST<RELATIONSHIP>)
// Deletes some nodes of a path, and returns the rest of it. If the path has a relationship into a deleted node and one
// out of it, a new relationship joins their other ends. `relationshipSelectionStrategy` in `config` says whose type and
// properties it gets: `incoming`, which is the default, `outgoing` or `merge`. `properties` is as in
// `apoc.refactor.mergeRelationships`.
WITH toLower(kotoba.option(config, 'relationshipSelectionStrategy', 'incoming')) AS strategy
CALL apoc.util.validate(
  NOT strategy IN ['incoming', 'outgoing', 'merge'], 'relationshipSelectionStrategy must be incoming, outgoing or merge'
)
WITH strategy WHERE path IS NOT NULL AND all(node IN nodes WHERE node IN nodes(path))
WITH reduce(
  links = [rel IN relationships(path) |
    {rel: rel, source: startNode(rel), target: endNode(rel), type: type(rel), properties: properties(rel)}
  ],
  node IN nodes |
  [link IN links WHERE link.source <> node AND link.target <> node] + [
    pair IN [{
      into: head([link IN links WHERE link.target = node AND link.source <> node]),
      from: head([link IN links WHERE link.source = node AND link.target <> node])
    }] WHERE pair.into IS NOT NULL AND pair.from IS NOT NULL | {
      source: pair.into.source,
      target: pair.from.target,
      type: CASE strategy
        WHEN 'incoming' THEN pair.into.type
        WHEN 'outgoing' THEN pair.from.type
        ELSE pair.into.type + '_' + pair.from.type
      END,
      properties: CASE strategy
        WHEN 'incoming' THEN pair.into.properties
        WHEN 'outgoing' THEN pair.from.properties
        ELSE kotoba.mergeProperties(
          pair.into.properties, pair.from.properties, coalesce(config.properties, 'combine'),
          kotoba.option(config, 'singleElementAsArray', false)
        )
      END
    }
  ]
) AS links, [node IN nodes(path) WHERE NOT node IN nodes] AS remaining
FOREACH (node IN nodes | DETACH DELETE node)
CALL (links) {
  UNWIND links AS link
  WITH link WHERE link.rel IS NULL
  CALL apoc.create.relationship(link.source, link.type, link.properties, link.target) YIELD rel
  RETURN collect(rel) AS created
}
RETURN remaining AS nodes, [link IN links WHERE link.rel IS NOT NULL | link.rel] + created AS relationships

// WRITE apoc.refactor.extractNode(rels :: ANY, labels :: LIST<STRING>, outType :: STRING,
//   inType :: STRING) :: (input :: INTEGER, output :: NODE, error :: STRING)
// Replaces each relationship by a node with its properties, and by two relationships.
CALL apoc.nodes.rels(rels) YIELD rel
CALL apoc.create.node(labels, properties(rel)) YIELD node AS output
WITH rel, output, startNode(rel) AS source, endNode(rel) AS target
CREATE (source)-[:$(inType)]->(output)-[:$(outType)]->(target)
DELETE rel
RETURN id(rel) AS input, output, null AS error

// WRITE apoc.refactor.normalizeAsBoolean(entity :: ANY, propertyKey :: STRING, trueValues :: LIST<ANY>,
//   falseValues :: LIST<ANY>)
// Sets a property to true or false if it has one of the given values, and otherwise removes it.
SET entity[propertyKey] = CASE WHEN entity[propertyKey] IN trueValues THEN true WHEN entity[propertyKey] IN falseValues THEN false END

// WRITE apoc.refactor.categorize(sourceKey :: STRING, type :: STRING, outgoing :: BOOLEAN, label :: STRING,
//   targetKey :: STRING, copiedKeys :: LIST<STRING>, batchSize :: INTEGER)
// Replaces a property of all nodes by a relationship to a node for each of its values. It runs in the caller's
// transaction, so `batchSize` is ignored.
CALL apoc.util.validate(
  sourceKey IS NULL OR outgoing IS NULL OR targetKey IS NULL OR copiedKeys IS NULL,
  'sourceKey, outgoing, targetKey and copiedKeys must not be null', []
)
MATCH (node) WHERE node[sourceKey] IS NOT NULL
CALL apoc.merge.node([label], apoc.map.fromPairs([[targetKey, node[sourceKey]]])) YIELD node AS category
SET category += apoc.map.merge(apoc.any.properties(node, copiedKeys), category)
SET node += apoc.map.fromPairs([key IN copiedKeys + sourceKey | [key, null]])
WITH CASE WHEN outgoing THEN node ELSE category END AS source, CASE WHEN outgoing THEN category ELSE node END AS target
CREATE (source)-[:$(type)]->(target)

// WRITE apoc.refactor.rename.label(oldLabel :: STRING, newLabel :: STRING,
//   nodes = [] :: LIST<NODE>) :: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER,
//   committedOperations :: INTEGER, failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER,
//   errorMessages :: MAP, batch :: MAP, operations :: MAP)
// Renames a label of the given nodes, or of all. It commits in batches, like `apoc.periodic.iterate`.
CALL apoc.util.validate(nodes IS NULL, 'the list must not be null: to rename everywhere, leave it out', [])
CALL apoc.periodic.iterate(
  CASE WHEN size(nodes) > 0
    THEN 'UNWIND $given AS node WITH node WHERE $old IN labels(node) RETURN node'
    ELSE 'CALL kotoba.candidates($old, {}) YIELD node RETURN node'
  END,
  'REMOVE node:$($old) SET node:$($new)',
  {params: {given: nodes, old: oldLabel, new: newLabel}}
) YIELD batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations
RETURN batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations

// WRITE apoc.refactor.rename.nodeProperty(oldName :: STRING, newName :: STRING, nodes = [] :: LIST<NODE>,
//   config = {} :: MAP) :: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: INTEGER,
//   failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, errorMessages :: MAP, batch :: MAP,
//   operations :: MAP)
// Renames a property of the given nodes, or of all. It commits in batches, like `apoc.periodic.iterate`.
CALL apoc.util.validate(nodes IS NULL, 'the list must not be null: to rename everywhere, leave it out', [])
CALL apoc.periodic.iterate(
  CASE WHEN size(nodes) > 0
    THEN 'UNWIND $given AS node WITH node WHERE node[$old] IS NOT NULL RETURN node'
    ELSE 'MATCH (node) WHERE node[$old] IS NOT NULL RETURN node'
  END,
  'WITH node, node[$old] AS value REMOVE node[$old] SET node[$new] = value',
  {params: {given: nodes, old: oldName, new: newName}, batchSize: config.batchSize, retries: config.retries}
) YIELD batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations
RETURN batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations

// WRITE apoc.refactor.rename.type(oldType :: STRING, newType :: STRING, rels = [] :: LIST<RELATIONSHIP>,
//   config = {} :: MAP) :: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: INTEGER,
//   failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, errorMessages :: MAP, batch :: MAP,
//   operations :: MAP)
// Changes the type of the given relationships, or of all. It commits in batches, like `apoc.periodic.iterate`.
CALL apoc.util.validate(rels IS NULL, 'the list must not be null: to rename everywhere, leave it out', [])
CALL apoc.periodic.iterate(
  CASE WHEN size(rels) > 0
    THEN 'UNWIND $given AS rel WITH rel WHERE type(rel) = $old RETURN rel'
    ELSE 'MATCH ()-[rel:$($old)]->() RETURN rel'
  END,
  'CALL apoc.refactor.setType(rel, $new) YIELD output FINISH',
  {params: {given: rels, old: oldType, new: newType}, batchSize: config.batchSize, retries: config.retries}
) YIELD batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations
RETURN batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations

// WRITE apoc.refactor.rename.typeProperty(oldName :: STRING, newName :: STRING, rels = [] :: LIST<RELATIONSHIP>,
//   config = {} :: MAP) :: (batches :: INTEGER, total :: INTEGER, timeTaken :: INTEGER, committedOperations :: INTEGER,
//   failedOperations :: INTEGER, failedBatches :: INTEGER, retries :: INTEGER, errorMessages :: MAP, batch :: MAP,
//   operations :: MAP)
// Renames a property of the given relationships, or of all. It commits in batches, like `apoc.periodic.iterate`.
CALL apoc.util.validate(rels IS NULL, 'the list must not be null: to rename everywhere, leave it out', [])
CALL apoc.periodic.iterate(
  CASE WHEN size(rels) > 0
    THEN 'UNWIND $given AS rel WITH rel WHERE rel[$old] IS NOT NULL RETURN rel'
    ELSE 'MATCH ()-[rel]->() WHERE rel[$old] IS NOT NULL RETURN rel'
  END,
  'WITH rel, rel[$old] AS value REMOVE rel[$old] SET rel[$new] = value',
  {params: {given: rels, old: oldName, new: newName}, batchSize: config.batchSize, retries: config.retries}
) YIELD batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations
RETURN batches, total, timeTaken, committedOperations, failedOperations, failedBatches, retries, errorMessages, batch, operations
