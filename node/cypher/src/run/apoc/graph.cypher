// [APOC: graphs as values]

// READ apoc.graph.from(data :: ANY, name :: STRING, props :: MAP) :: (graph :: MAP)
// Returns a map with the keys `name`, `properties`, `nodes` and `relationships`. The last two list the distinct nodes
// and relationships in a value, also inside lists, maps and paths. The ends of a relationship are not added.

// READ apoc.graph.fromData(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>, name :: STRING,
//   props :: MAP) :: (graph :: MAP)
// Works like `apoc.graph.from`, for a list of nodes and a list of relationships.
CALL apoc.graph.from([nodes, rels], name, props) YIELD graph RETURN graph

// READ apoc.graph.fromPath(path :: PATH, name :: STRING, props :: MAP) :: (graph :: MAP)
// Works like `apoc.graph.from`, for a path.
CALL apoc.graph.from(path, name, props) YIELD graph RETURN graph

// READ apoc.graph.fromPaths(paths :: LIST<PATH>, name :: STRING, props :: MAP) :: (graph :: MAP)
// Works like `apoc.graph.from`, for a list of paths.
CALL apoc.graph.from(paths, name, props) YIELD graph RETURN graph

// READ apoc.graph.fromDB(name :: STRING, props :: MAP) :: (graph :: MAP)
// Works like `apoc.graph.from`, for the whole database.
RETURN {
  name: name, properties: props, nodes: COLLECT { MATCH (node) RETURN node },
  relationships: COLLECT { MATCH ()-[rel]->() RETURN rel }
} AS graph

// READ apoc.graph.fromCypher(statement :: STRING, params :: MAP, name :: STRING, props :: MAP) :: (graph :: MAP)
// Works like `apoc.graph.from`, for the rows of a statement that `apoc.cypher.run` could run. The last value of each
// column that has no node or relationship is added to `properties`.

// WRITE apoc.graph.fromDocument(json :: ANY, config = {} :: MAP) :: (graph :: MAP)
// Makes [a graph of a document](../apoc.md#graphs-from-documents), which is a map, a list of maps, or their JSON. The
// result is as in `apoc.graph.from`. `config` takes `write`, `labelField`, `idField`, `generateId`, `defaultLabel`,
// `skipValidation`, `mappings` and `relMapping`.
WITH kotoba.option(config, 'write', false) AS writes,
  CASE WHEN json IS :: STRING THEN apoc.json.path(toStringOrNull(json)) ELSE json END AS document
CALL kotoba.documentParts(document, config) YIELD objects, links
CALL (objects, writes) {
  UNWIND objects AS object
  WITH object, CASE
    WHEN object.generated IS NULL THEN object.properties
    ELSE apoc.map.setKey(object.properties, object.generated, randomUUID())
  END AS properties
  CALL (object, properties, writes) {
    WITH properties WHERE NOT writes
    RETURN apoc.create.vNode(object.labels, properties) AS node
    UNION ALL
    WITH properties WHERE writes
    CALL (object) {
      UNWIND CASE WHEN object.generated IS NULL THEN object.labels END AS label
      CALL kotoba.candidates(label, object.identity) YIELD node
      WHERE all(key IN keys(object.identity) WHERE node[key] = object.identity[key])
      RETURN head(collect(node)) AS found
    }
    CALL (object, found) {
      WITH found WHERE found IS NULL
      CREATE (created:$(object.labels))
      RETURN head(collect(created)) AS created
    }
    WITH coalesce(found, created) AS node, properties
    SET node += properties
    RETURN node
  }
  RETURN collect(node) AS nodes
}
CALL (nodes, links, writes) {
  UNWIND links AS link
  WITH nodes[link.source] AS source, link.type AS type, nodes[link.target] AS target
  CALL (source, type, target, writes) {
    WITH type WHERE NOT writes
    RETURN apoc.create.vRelationship(source, type, {}, target) AS rel
    UNION ALL
    WITH type WHERE writes
    CALL apoc.merge.relationship(source, type, {}, {}, target) YIELD rel
    RETURN rel
  }
  RETURN collect(rel) AS rels
}
CALL apoc.graph.from([nodes, rels], 'Graph', {}) YIELD graph
RETURN graph

// DEFAULT kotoba.documentParts(document :: ANY, config :: MAP) :: (objects :: LIST<MAP>, links :: LIST<MAP>)
// Describes the nodes and relationships that `apoc.graph.fromDocument` makes, without making them.
