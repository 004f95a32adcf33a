// [APOC: lists]

// FUNCTION apoc.coll.avg(coll :: LIST<ANY>) :: FLOAT
// Returns the mean of a list of numbers, or null if it is empty.
apoc.coll.sum(coll) / size(coll)

// FUNCTION apoc.coll.combinations(coll :: LIST<ANY>, minSelect :: INTEGER, maxSelect = -1 :: INTEGER) :: LIST<ANY>
// Returns all selections of `minSelect` elements, or of `minSelect` to `maxSelect` elements.

// FUNCTION apoc.coll.contains(coll :: LIST<ANY>, value :: ANY) :: BOOLEAN
// Returns true if a list contains a value.
apoc.coll.indexOf(coll, value) >= 0

// FUNCTION apoc.coll.containsAll(coll1 :: LIST<ANY>, coll2 :: LIST<ANY>) :: BOOLEAN
// Returns true if the first list is not empty and contains all values of the second.
coalesce(size(coll1) > 0 AND apoc.coll.removeAll(coll2, coll1) = [], false)

// FUNCTION apoc.coll.containsAllSorted(coll1 :: LIST<ANY>, coll2 :: LIST<ANY>) :: BOOLEAN
// Is another name for `apoc.coll.containsAll`.
apoc.coll.containsAll(coll1, coll2)

// FUNCTION apoc.coll.containsDuplicates(coll :: LIST<ANY>) :: BOOLEAN
// Returns true if a value occurs more than once.
coalesce(size(apoc.coll.toSet(coll)) < size(coll), false)

// FUNCTION apoc.coll.containsSorted(coll :: LIST<ANY>, value :: ANY) :: BOOLEAN
// Is another name for `apoc.coll.contains`.
apoc.coll.contains(coll, value)

// FUNCTION apoc.coll.different(coll :: LIST<ANY>) :: BOOLEAN
// Returns true if no value occurs more than once.
coalesce(size(apoc.coll.toSet(coll)) = size(coll), false)

// FUNCTION apoc.coll.disjunction(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Returns the distinct values that occur in exactly one of two lists.
apoc.coll.subtract(apoc.coll.union(list1, list2), apoc.coll.intersection(list1, list2))

// FUNCTION apoc.coll.dropDuplicateNeighbors(list :: LIST<ANY>) :: LIST<ANY>
// Removes each value that equals the one before it.

// FUNCTION apoc.coll.duplicates(coll :: LIST<ANY>) :: LIST<ANY>
// Returns the values that occur more than once.
[entry IN apoc.coll.frequencies(coll) WHERE entry.count > 1 | entry.item]

// FUNCTION apoc.coll.duplicatesWithCount(coll :: LIST<ANY>) :: LIST<ANY>
// Returns a map of `item` and `count` for each value that occurs more than once.
[entry IN apoc.coll.frequencies(coll) WHERE entry.count > 1]

// FUNCTION apoc.coll.fill(item :: STRING, count :: INTEGER) :: LIST<ANY>
// Returns a list that has one value so many times.
[i IN range(1, count) | item]

// FUNCTION apoc.coll.flatten(coll :: LIST<ANY>, recursive = false :: BOOLEAN) :: LIST<ANY>
// Replaces each inner list by its elements. With `recursive`, it does so at all levels.

// FUNCTION apoc.coll.frequencies(coll :: LIST<ANY>) :: LIST<ANY>
// Returns a map of `item` and `count` for each distinct value.

// FUNCTION apoc.coll.frequenciesAsMap(coll :: LIST<ANY>) :: MAP
// Returns a map from each distinct value to the number of its occurrences.
apoc.map.fromPairs([entry IN apoc.coll.frequencies(coll) | [entry.item, entry.count]])

// FUNCTION apoc.coll.indexOf(coll :: LIST<ANY>, value :: ANY) :: INTEGER
// Returns the position of the first occurrence of a value, or -1.

// FUNCTION apoc.coll.insert(coll :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>
// Inserts a value at a position.
CASE WHEN 0 <= index <= size(coll) AND value IS NOT NULL THEN coll[..index] + [value] + coll[index..] ELSE coll END

// FUNCTION apoc.coll.insertAll(coll :: LIST<ANY>, index :: INTEGER, values :: LIST<ANY>) :: LIST<ANY>
// Inserts several values at a position.
CASE WHEN 0 <= index <= size(coll) AND values IS NOT NULL THEN coll[..index] + values + coll[index..] ELSE coll END

// FUNCTION apoc.coll.intersection(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Returns the distinct values that occur in both lists.
coalesce(apoc.coll.subtract(list1, apoc.coll.removeAll(list1, list2)), [])

// FUNCTION apoc.coll.isEqualCollection(coll :: LIST<ANY>, values :: LIST<ANY>) :: BOOLEAN
// Returns true if two lists have the same elements in any order.
apoc.coll.sort(coll) = apoc.coll.sort(values)

// FUNCTION apoc.coll.max(values :: LIST<ANY>) :: ANY
// Returns the largest value in the order of `ORDER BY`. Nulls are ignored.

// FUNCTION apoc.coll.min(values :: LIST<ANY>) :: ANY
// Returns the smallest value in the order of `ORDER BY`. Nulls are ignored.

// FUNCTION apoc.coll.occurrences(coll :: LIST<ANY>, item :: ANY) :: INTEGER
// Returns how often a value occurs in a list.
coalesce(size([value IN coll WHERE value = item]), 0)

// FUNCTION apoc.coll.pairWithOffset(coll :: LIST<ANY>, offset :: INTEGER) :: LIST<ANY>
// Pairs each element with the one that is `offset` positions later, or with null if there is none.
CASE WHEN coll IS NOT NULL THEN
  [i IN range(0, size(coll) - 1) | [coll[i], CASE WHEN i + offset >= 0 THEN coll[i + offset] END]]
END

// FUNCTION apoc.coll.pairs(list :: LIST<ANY>) :: LIST<ANY>
// Pairs each element with the next one. The last element is paired with null.
apoc.coll.zip(list, tail(list))

// FUNCTION apoc.coll.pairsMin(list :: LIST<ANY>) :: LIST<ANY>
// Pairs each element but the last with the next one.
apoc.coll.zip(list[..-1], tail(list))

// FUNCTION apoc.coll.partition(coll :: LIST<ANY>, batchSize :: INTEGER) :: LIST<ANY>
// Divides a list into lists of a given size.
[start IN range(0, coalesce(size(coll), 0) - 1, batchSize) | coll[start..start + batchSize]]

// FUNCTION apoc.coll.randomItem(coll :: LIST<ANY>) :: ANY
// Returns a random element, or null if the list is empty.
coll[toInteger(rand() * size(coll))]

// FUNCTION apoc.coll.randomItems(coll :: LIST<ANY>, itemCount :: INTEGER, allowRepick = false :: BOOLEAN) :: LIST<ANY>
// Returns random elements. An element is returned more than once only with `allowRepick`.
CASE
  WHEN coalesce(size(coll), 0) = 0 OR itemCount <= 0 THEN []
  WHEN allowRepick THEN [i IN range(1, itemCount) | apoc.coll.randomItem(coll)]
  ELSE apoc.coll.shuffle(coll)[..itemCount]
END

// FUNCTION apoc.coll.remove(coll :: LIST<ANY>, index :: INTEGER, length = 1 :: INTEGER) :: LIST<ANY>
// Removes elements from a position on.
CASE WHEN index >= 0 AND length > 0 THEN coll[..index] + coll[index + length..] ELSE coll END

// FUNCTION apoc.coll.removeAll(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Returns the first list without the values of the second.

// FUNCTION apoc.coll.runningTotal(list :: LIST<ANY>) :: LIST<ANY>
// Returns the sums of the first one, two, three and more numbers of a list.

// FUNCTION apoc.coll.set(coll :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>
// Replaces the element at a position.
CASE WHEN 0 <= index < size(coll) AND value IS NOT NULL THEN coll[..index] + [value] + coll[index + 1..] ELSE coll END

// FUNCTION apoc.coll.shuffle(coll :: LIST<ANY>) :: LIST<ANY>
// Returns the elements in a random order.
[pair IN apoc.coll.sort([value IN coll | [rand(), value]]) | pair[1]]

// FUNCTION apoc.coll.sort(coll :: LIST<ANY>) :: LIST<ANY>
// Sorts a list in the order of `ORDER BY`.

// FUNCTION apoc.coll.sortMaps(list :: LIST<MAP>, prop :: STRING) :: LIST<ANY>
// Sorts maps by a key, in descending order. A key that begins with `^` sorts in ascending order.
apoc.coll.sortMulti(list, [prop])

// FUNCTION apoc.coll.sortMulti(coll :: LIST<MAP>, orderFields = [] :: LIST<STRING>, limit = -1 :: INTEGER,
//   skip = 0 :: INTEGER) :: LIST<ANY>
// Sorts maps by several keys, each as in `apoc.coll.sortMaps`. A missing value counts as the smallest.

// FUNCTION apoc.coll.sortNodes(coll :: LIST<NODE>, prop :: STRING) :: LIST<ANY>
// Sorts nodes by a property, as `apoc.coll.sortMaps` does.
[
  entry IN apoc.coll.sortMaps(
    [node IN coll | {node: node, key: node[ltrim(prop, '^')]}],
    CASE WHEN prop STARTS WITH '^' THEN '^key' ELSE 'key' END
  ) | entry.node
]

// FUNCTION apoc.coll.sortText(coll :: LIST<STRING>, conf = {} :: MAP) :: LIST<ANY>
// Sorts strings by their letters, then by accents, and then by case. `conf.locale` selects the alphabet of a
// language with the Latin or the Cyrillic script. Other scripts have the order of Unicode.

// FUNCTION apoc.coll.stdev(list :: LIST<ANY>, isBiasCorrected = true :: BOOLEAN) :: INTEGER | FLOAT
// Returns the standard deviation of a sample, or of a whole population if `isBiasCorrected` is false. A whole number
// is returned as an integer.

// FUNCTION apoc.coll.subtract(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Returns the distinct values of the first list that the second does not have.
CASE WHEN list2 IS NULL THEN list1 ELSE apoc.coll.toSet(apoc.coll.removeAll(list1, list2)) END

// FUNCTION apoc.coll.sum(coll :: LIST<ANY>) :: FLOAT
// Returns the sum of a list of numbers as a float, or null if it is empty.
CASE WHEN size(coll) > 0 THEN reduce(total = 0.0, value IN coll | total + value) END

// FUNCTION apoc.coll.sumLongs(coll :: LIST<ANY>) :: INTEGER
// Returns the sum of a list of numbers, each without its fraction.
reduce(total = 0, value IN coll | total + toInteger(value))

// FUNCTION apoc.coll.toSet(coll :: LIST<ANY>) :: LIST<ANY>
// Returns the distinct values of a list, in the order of their first occurrence.

// FUNCTION apoc.coll.union(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Returns the distinct values of two lists.
apoc.coll.toSet(apoc.coll.unionAll(list1, list2))

// FUNCTION apoc.coll.unionAll(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Concatenates two lists.
coalesce(list1 + list2, list1, list2)

// FUNCTION apoc.coll.zip(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>
// Pairs each element of the first list with the element at the same position of the second. The result is empty if
// either list is.
CASE WHEN list1 IS NOT NULL AND list2 IS NOT NULL THEN [i IN range(0, size(list1) - 1) WHERE list2 <> [] | [list1[i], list2[i]]] END

// DEFAULT apoc.coll.partition(coll :: LIST<ANY>, batchSize :: INTEGER) :: (value :: LIST<ANY>)
// Returns a row for each part of a list that is divided into lists of a given size.
UNWIND apoc.coll.partition(coll, batchSize) AS value RETURN value

// DEFAULT apoc.coll.split(coll :: LIST<ANY>, value :: ANY) :: (value :: LIST<ANY>)
// Returns a row for each part of a list that lies between the occurrences of a value.
WITH coll, [-1] + [i IN range(0, coalesce(size(coll), 0) - 1) WHERE coll[i] = value] + [size(coll)] AS borders
UNWIND [pair IN apoc.coll.pairsMin(borders) WHERE pair[1] > pair[0] + 1 | coll[pair[0] + 1..pair[1]]] AS part
RETURN part AS value

// DEFAULT apoc.coll.pairWithOffset(coll :: LIST<ANY>, offset :: INTEGER) :: (value :: LIST<ANY>)
// Returns a row for each pair of the function of the same name.
UNWIND apoc.coll.pairWithOffset(coll, offset) AS value RETURN value

// DEFAULT apoc.coll.zipToRows(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: (value :: LIST<ANY>)
// Returns a row for each element of the first list, paired with the element at the same position of the second.
UNWIND range(0, coalesce(size(list1), 0) - 1) AS i RETURN [list1[i], list2[i]] AS value

// DEFAULT apoc.coll.elements(coll :: LIST<ANY>, limit = -1 :: INTEGER, offset = 0 :: INTEGER) :: (_1 :: ANY,
//   _2 :: ANY, _3 :: ANY, _4 :: ANY, _5 :: ANY, _6 :: ANY, _7 :: ANY, _8 :: ANY, _9 :: ANY, _10 :: ANY,
//   _1s :: STRING, _2s :: STRING, _3s :: STRING, _4s :: STRING, _5s :: STRING, _6s :: STRING, _7s :: STRING,
//   _8s :: STRING, _9s :: STRING, _10s :: STRING, _1i :: INTEGER, _2i :: INTEGER, _3i :: INTEGER, _4i :: INTEGER,
//   _5i :: INTEGER, _6i :: INTEGER, _7i :: INTEGER, _8i :: INTEGER, _9i :: INTEGER, _10i :: INTEGER, _1f :: FLOAT,
//   _2f :: FLOAT, _3f :: FLOAT, _4f :: FLOAT, _5f :: FLOAT, _6f :: FLOAT, _7f :: FLOAT, _8f :: FLOAT, _9f :: FLOAT,
//   _10f :: FLOAT, _1b :: BOOLEAN, _2b :: BOOLEAN, _3b :: BOOLEAN, _4b :: BOOLEAN, _5b :: BOOLEAN, _6b :: BOOLEAN,
//   _7b :: BOOLEAN, _8b :: BOOLEAN, _9b :: BOOLEAN, _10b :: BOOLEAN, _1l :: LIST<ANY>, _2l :: LIST<ANY>,
//   _3l :: LIST<ANY>, _4l :: LIST<ANY>, _5l :: LIST<ANY>, _6l :: LIST<ANY>, _7l :: LIST<ANY>, _8l :: LIST<ANY>,
//   _9l :: LIST<ANY>, _10l :: LIST<ANY>, _1m :: MAP, _2m :: MAP, _3m :: MAP, _4m :: MAP, _5m :: MAP, _6m :: MAP,
//   _7m :: MAP, _8m :: MAP, _9m :: MAP, _10m :: MAP, _1n :: NODE, _2n :: NODE, _3n :: NODE, _4n :: NODE,
//   _5n :: NODE, _6n :: NODE, _7n :: NODE, _8n :: NODE, _9n :: NODE, _10n :: NODE, _1r :: RELATIONSHIP,
//   _2r :: RELATIONSHIP, _3r :: RELATIONSHIP, _4r :: RELATIONSHIP, _5r :: RELATIONSHIP, _6r :: RELATIONSHIP,
//   _7r :: RELATIONSHIP, _8r :: RELATIONSHIP, _9r :: RELATIONSHIP, _10r :: RELATIONSHIP, _1p :: PATH, _2p :: PATH,
//   _3p :: PATH, _4p :: PATH, _5p :: PATH, _6p :: PATH, _7p :: PATH, _8p :: PATH, _9p :: PATH, _10p :: PATH,
//   elements :: INTEGER)
// Returns up to ten elements of a list as the columns `_1` to `_10`. A column with a suffix, such as `_1s`, has the
// element only if it is of that type.
