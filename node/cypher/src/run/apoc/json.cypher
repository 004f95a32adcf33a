// [APOC: conversion and JSON]

// FUNCTION apoc.convert.fromJsonList(list :: STRING, path = '' :: STRING,
//   pathOptions = null :: LIST<STRING>) :: LIST<ANY>
// Parses a JSON array. `path` is a [JSONPath](../apoc.md#json), such as `$.items[*].name`. `pathOptions` can have
// `ALWAYS_RETURN_LIST`, `REQUIRE_PROPERTIES`, `DEFAULT_PATH_LEAF_TO_NULL` and `SUPPRESS_EXCEPTIONS`; the default is
// the last two. The text may have comments, single quotes, and keys without quotes.

// FUNCTION apoc.convert.fromJsonMap(map :: STRING, path = '' :: STRING, pathOptions = null :: LIST<STRING>) :: MAP
// Parses a JSON object. `path` is as in `apoc.convert.fromJsonList`.

// FUNCTION apoc.json.path(json :: STRING, path = '$' :: STRING, pathOptions = null :: LIST<STRING>) :: ANY
// Parses any JSON value. `path` is as in `apoc.convert.fromJsonList`.

// FUNCTION apoc.convert.getJsonProperty(node :: NODE, key :: STRING, path = '' :: STRING,
//   pathOptions = null :: LIST<STRING>) :: ANY
// Parses the JSON in a property. `path` is as in `apoc.convert.fromJsonList`.
apoc.json.path(node[key], path, pathOptions)

// FUNCTION apoc.convert.getJsonPropertyMap(node :: NODE, key :: STRING, path = '' :: STRING,
//   pathOptions = null :: LIST<STRING>) :: MAP
// Parses the JSON object in a property. `path` is as in `apoc.convert.fromJsonList`.
apoc.convert.fromJsonMap(node[key], path, pathOptions)

// FUNCTION apoc.convert.toJson(value :: ANY) :: STRING
// Writes a value as JSON. The keys of maps have [nearly the order of Neo4j](../apoc.md#json).
head(COLLECT { CALL kotoba.toJson(value) YIELD json RETURN json })

// FUNCTION apoc.convert.toList(value :: ANY) :: LIST<ANY>
// Returns a list unchanged, and null for any other value.
CASE WHEN value IS :: LIST<ANY> THEN value END

// FUNCTION apoc.convert.toMap(map :: ANY) :: MAP
// Returns the properties of a node, a relationship or a map, and null for any other value.
apoc.any.properties(map)

// FUNCTION apoc.convert.toNode(node :: ANY) :: NODE
// Returns a node unchanged, and null for any other value.
CASE WHEN node IS :: NODE THEN node END

// FUNCTION apoc.convert.toNodeList(list :: ANY) :: LIST<ANY>
// Replaces the elements of a list that are not nodes by null.
[element IN apoc.convert.toList(list) | apoc.convert.toNode(element)]

// FUNCTION apoc.convert.toRelationship(rel :: ANY) :: RELATIONSHIP
// Returns a relationship unchanged, and null for any other value.
CASE WHEN rel IS :: RELATIONSHIP THEN rel END

// FUNCTION apoc.convert.toRelationshipList(relList :: ANY) :: LIST<ANY>
// Replaces the elements of a list that are not relationships by null.
[element IN apoc.convert.toList(relList) | apoc.convert.toRelationship(element)]

// FUNCTION apoc.convert.toSet(list :: ANY) :: LIST<ANY>
// Returns the distinct values of a list, and null for any other value.
apoc.coll.toSet(apoc.convert.toList(list))

// FUNCTION apoc.convert.toSortedJsonMap(value :: ANY, ignoreCase = true :: BOOLEAN) :: STRING
// Writes the properties of a node, a relationship or a map as JSON. The keys are sorted.
CASE WHEN value IS NULL THEN 'null' ELSE
  '{' + apoc.text.join([
    pair IN apoc.map.sortedProperties(properties(value), ignoreCase) |
    apoc.convert.toJson(pair[0]) + ':' + head(COLLECT { CALL kotoba.toJsonInFittedOrder(pair[1]) YIELD json RETURN json })
  ], ',') + '}'
END

// READ apoc.convert.toTree(paths :: LIST<PATH>, lowerCaseRels = true :: BOOLEAN, config = {} :: MAP) :: (value :: MAP)
// Returns nested maps for each node at which paths begin. In `config`, `nodes` and `rels` list the keys to keep for a
// label or a type, or the keys to leave out, as in `['-age']`. Longer paths come first, unless `sortPaths` is false.

// READ apoc.paths.toJsonTree(paths :: LIST<PATH>, lowerCaseRels = true :: BOOLEAN,
//   config = {} :: MAP) :: (value :: MAP)
// Works like `apoc.convert.toTree`, but follows each relationship once, from its start to its end. A node that appears
// several times has its children only in the first place.

// DEFAULT apoc.load.json(url :: STRING, path = '' :: STRING, config = {} :: MAP) :: (value :: MAP)
// Returns a row for each object of a JSON file or of its outermost array. It reads only [the places that `LOAD CSV`
// may read](../load-csv.md#allowing-files-and-urls). `path` is as in `apoc.convert.fromJsonList`, and `config`
// takes `pathOptions`. A file that cannot be read is an error, also with `failOnError: false`.
CALL apoc.load.jsonParams(url, {}, null, path, config) YIELD value RETURN value

// DEFAULT apoc.load.jsonArray(url :: STRING, path = '' :: STRING, config = {} :: MAP) :: (value :: ANY)
// Returns a row for each object of a JSON array in a file. Any other array is returned as one row.

// DEFAULT apoc.load.jsonParams(url :: STRING, headers :: MAP, payload :: STRING, path = '' :: STRING,
//   config = {} :: MAP) :: (value :: MAP)
// Works like `apoc.load.json`, and sends HTTP headers. A payload is sent with `POST`, unless the entry `method` of the
// headers names another method.

// READ kotoba.toJson(value :: ANY) :: (json :: STRING)
// Does the work of `apoc.convert.toJson`.

// READ kotoba.toJsonInFittedOrder(value :: ANY) :: (json :: STRING)
// Writes JSON for `apoc.convert.setJsonProperty` and `apoc.convert.toSortedJsonMap`, which order keys in another way.

// WRITE apoc.convert.setJsonProperty(node :: NODE, key :: STRING, value :: ANY)
// Stores a value in a property, as JSON.
SET node[key] = head(COLLECT { CALL kotoba.toJsonInFittedOrder(value) YIELD json RETURN json })
