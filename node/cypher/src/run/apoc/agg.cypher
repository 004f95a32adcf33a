// [APOC: aggregating functions]

// AGGREGATE apoc.agg.first(value :: ANY) :: ANY
// Returns the first value that is not null.
head([row IN rows WHERE row[0] IS NOT NULL | row[0]])

// AGGREGATE apoc.agg.last(value :: ANY) :: ANY
// Returns the last value that is not null.
last([row IN rows WHERE row[0] IS NOT NULL | row[0]])

// AGGREGATE apoc.agg.maxItems(item :: ANY, value :: ANY, groupLimit = -1 :: INTEGER) :: MAP
// Returns a map with the largest `value` and the `items` that have it, up to `groupLimit` if that is not negative.
head([best IN [apoc.coll.max([row IN rows WHERE row[0] IS NOT NULL | row[1]])] | {
  value: best,
  items: [row IN rows WHERE row[0] IS NOT NULL AND row[1] = best | row[0]][..CASE WHEN rows[0][2] >= 0 THEN rows[0][2] ELSE size(rows) END]
}])

// AGGREGATE apoc.agg.median(value :: ANY) :: FLOAT
// Returns the median of some numbers.
head(COLLECT { UNWIND rows AS row RETURN toFloat(percentileCont(row[0], 0.5)) })

// AGGREGATE apoc.agg.minItems(item :: ANY, value :: ANY, groupLimit = -1 :: INTEGER) :: MAP
// Returns a map with the smallest `value` and the `items` that have it, up to `groupLimit` if that is not negative.
head([best IN [apoc.coll.min([row IN rows WHERE row[0] IS NOT NULL | row[1]])] | {
  value: best,
  items: [row IN rows WHERE row[0] IS NOT NULL AND row[1] = best | row[0]][..CASE WHEN rows[0][2] >= 0 THEN rows[0][2] ELSE size(rows) END]
}])

// AGGREGATE apoc.agg.nth(value :: ANY, offset :: INTEGER) :: ANY
// Returns the value at a position among those that are not null.
[row IN rows WHERE row[0] IS NOT NULL | row[0]][rows[0][1]]

// AGGREGATE apoc.agg.percentiles(value :: INTEGER | FLOAT, percentiles = [0.5, 0.75, 0.9, 0.95,
//   0.99] :: LIST<FLOAT>) :: LIST<ANY>
// Returns percentiles, as `percentileDisc` computes them.
[fraction IN rows[0][1] | head(COLLECT { UNWIND rows AS row RETURN percentileDisc(row[0], fraction) })]

// AGGREGATE apoc.agg.product(value :: INTEGER | FLOAT) :: INTEGER | FLOAT
// Returns the product of the values that are not null.
reduce(product = 1, row IN rows | product * coalesce(row[0], 1))

// AGGREGATE apoc.agg.slice(value :: ANY, from = 0 :: INTEGER, to = -1 :: INTEGER) :: LIST<ANY>
// Returns `to` of the values that are not null, or all if it is negative, from a position on.
coalesce([row IN rows WHERE row[0] IS NOT NULL | row[0]][rows[0][1]..][..CASE WHEN rows[0][2] >= 0 THEN rows[0][2] ELSE size(rows) END], [])

// AGGREGATE apoc.agg.statistics(value :: INTEGER | FLOAT, percentiles = [0.5, 0.75, 0.9, 0.95,
//   0.99] :: LIST<FLOAT>) :: MAP
// Returns a map with `min`, `minNonZero`, `max`, `mean`, `stdev`, the number of values as `total`, and percentiles.
apoc.map.merge(
  head(COLLECT {
    UNWIND [row IN rows | row[0]] AS value
    RETURN {
      min: min(value), minNonZero: toFloat(min(nullIf(value, 0))), max: max(value), mean: avg(value), stdev: stDevP(value),
      total: count(value)
    }
  }),
  apoc.map.fromPairs([
    fraction IN rows[0][1] | [fraction, head(COLLECT { UNWIND rows AS row RETURN percentileDisc(row[0], fraction) })]
  ])
)
