CALL db.indexes() YIELD name, state, type, entityType, labelsOrTypes, properties WHERE entityType = 'NODE'
CALL (labelsOrTypes, properties) {
  CALL kotoba.candidates(labelsOrTypes[0], {}, 10000) YIELD node
  WITH [key IN properties | node[key]] AS values WHERE none(value IN values WHERE value IS NULL)
  RETURN count(*) AS size, count(DISTINCT values) AS different
}
RETURN name, labelsOrTypes[0] AS label, properties, state AS status, type, size,
  CASE size WHEN 0 THEN 1.0 ELSE toFloat(different) / size END AS valuesSelectivity
