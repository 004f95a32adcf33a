// [APOC: maps]

// FUNCTION apoc.map.clean(map :: MAP, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP
// Returns a map without the given keys, the given values, and nulls.
apoc.map.fromPairs([
  key IN apoc.coll.removeAll(keys(map), keys) WHERE map[key] IS NOT NULL AND NOT apoc.coll.contains(values, map[key])
  | [key, map[key]]
])

// FUNCTION apoc.map.flatten(map :: MAP, delimiter = '.' :: STRING) :: MAP
// Replaces inner maps by their entries, whose keys are joined with the delimiter.

// FUNCTION apoc.map.fromLists(keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP
// Makes a map of a list of keys and a list of values.

// FUNCTION apoc.map.fromNodes(label :: STRING, prop :: STRING) :: MAP
// Makes a map from the values of a property to the nodes of a label that have them.
apoc.map.groupBy(COLLECT { CALL kotoba.candidates(label, {}) YIELD node WHERE label IS NOT NULL RETURN node }, prop)

// FUNCTION apoc.map.fromPairs(pairs :: LIST<LIST<ANY>>) :: MAP
// Makes a map of a list of pairs of a key and a value.

// FUNCTION apoc.map.fromValues(values :: LIST<ANY>) :: MAP
// Makes a map of a list in which keys and values alternate.
apoc.map.fromPairs(apoc.coll.partition(coalesce(values, []), 2))

// FUNCTION apoc.map.get(map :: MAP, key :: STRING, value = null :: ANY, fail = true :: BOOLEAN) :: ANY
// Returns the value of a key, or else `value`. If that is null too, the statement fails unless `fail` is false.

// FUNCTION apoc.map.groupBy(values :: LIST<ANY>, key :: STRING) :: MAP
// Makes a map from the values of a key to the last of the maps, nodes or relationships that has each value.
apoc.map.fromPairs([value IN values WHERE value[key] IS NOT NULL | [value[key], value]])

// FUNCTION apoc.map.groupByMulti(values :: LIST<ANY>, key :: STRING) :: MAP
// Makes a map from the values of a key to the lists of the maps, nodes or relationships that have each value.
apoc.map.fromPairs(COLLECT {
  UNWIND values AS value
  WITH value WHERE value[key] IS NOT NULL
  WITH apoc.text.join([value[key]], '') AS name, collect(value) AS members
  RETURN [name, members]
})

// FUNCTION apoc.map.merge(map1 :: MAP, map2 :: MAP) :: MAP
// Returns the entries of two maps. The second one takes precedence.

// FUNCTION apoc.map.mergeList(maps :: LIST<MAP>) :: MAP
// Returns the entries of several maps. Later ones take precedence.
apoc.map.fromPairs(apoc.coll.flatten([map IN maps | [key IN coalesce(keys(map), []) | [key, map[key]]]]))

// FUNCTION apoc.map.mget(map :: MAP, keys :: LIST<STRING>, values = [] :: LIST<ANY>, fail = true :: BOOLEAN) :: LIST<ANY>
// Returns the values of some keys. A missing key is treated as in `apoc.map.get`, with its default from `values`.
CASE WHEN map IS NOT NULL AND keys IS NOT NULL THEN
  [i IN range(0, size(keys) - 1) | apoc.map.get(map, keys[i], values[i], fail)]
END

// FUNCTION apoc.map.removeKey(map :: MAP, key :: STRING, config = {} :: MAP) :: MAP
// Returns a map without a key, as `apoc.map.removeKeys` does.
apoc.map.removeKeys(map, [key], config)

// FUNCTION apoc.map.removeKeys(map :: MAP, keys :: LIST<STRING>, config = {} :: MAP) :: MAP
// Returns a map without some keys. With `recursive: true` in `config`, it also removes them from inner maps, and
// removes the inner maps that are empty afterwards.

// FUNCTION apoc.map.setEntry(map :: MAP, key :: STRING, value :: ANY) :: MAP
// Is another name for `apoc.map.setKey`.
apoc.map.setKey(map, key, value)

// FUNCTION apoc.map.setKey(map :: MAP, key :: STRING, value :: ANY) :: MAP
// Returns a map in which a key has a value.
apoc.map.merge(map, CASE WHEN key IS NOT NULL THEN apoc.map.fromPairs([[key, value]]) END)

// FUNCTION apoc.map.setLists(map :: MAP, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP
// Returns a map in which the keys of one list have the values of another.
apoc.map.merge(map, apoc.map.fromLists(keys, values))

// FUNCTION apoc.map.setPairs(map :: MAP, pairs :: LIST<LIST<ANY>>) :: MAP
// Returns a map with further pairs of a key and a value.
apoc.map.merge(map, apoc.map.fromPairs(pairs))

// FUNCTION apoc.map.setValues(map :: MAP, pairs :: LIST<ANY>) :: MAP
// Returns a map with further entries from a list in which keys and values alternate.
apoc.map.merge(map, apoc.map.fromValues(pairs))

// FUNCTION apoc.map.sortedProperties(map :: MAP, ignoreCase = true :: BOOLEAN) :: LIST<ANY>
// Returns the pairs of a key and a value, sorted by key.
[key IN CASE WHEN ignoreCase THEN apoc.coll.sortText(keys(map)) ELSE apoc.coll.sort(keys(map)) END | [key, map[key]]]

// FUNCTION apoc.map.submap(map :: MAP, keys :: LIST<STRING>, values = [] :: LIST<ANY>, fail = true :: BOOLEAN) :: MAP
// Returns the entries with some keys. A missing key is treated as in `apoc.map.get`, with its default from `values`.
CASE WHEN map IS NOT NULL AND keys IS NOT NULL THEN
  apoc.map.fromPairs([i IN range(0, size(keys) - 1) | [keys[i], apoc.map.get(map, keys[i], values[i], fail)]])
END

// FUNCTION apoc.map.unflatten(map :: MAP, delimiter = '.' :: STRING) :: MAP
// Divides the keys at a delimiter, and makes inner maps of their parts. This reverses `apoc.map.flatten`.

// FUNCTION apoc.map.updateTree(tree :: MAP, key :: STRING, data :: LIST<LIST<ANY>>) :: MAP
// Adds entries to the maps of a tree. `data` has pairs of a value and a map, which is added where `key` has that value.

// FUNCTION apoc.map.values(map :: MAP, keys = [] :: LIST<STRING>, addNullsForMissing = false :: BOOLEAN) :: LIST<ANY>
// Returns the values of some keys.
[key IN coalesce(keys, []) WHERE addNullsForMissing OR key IN keys(map) | map[key]]
