// [APOC: indexes and constraints]

// FUNCTION apoc.schema.node.constraintExists(labelName :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN
// Returns true if there is a constraint on these properties of a label.
EXISTS {
  CALL db.constraints() YIELD entityType, labelsOrTypes, properties
  WHERE entityType = 'NODE' AND labelsOrTypes = [labelName] AND properties = propertyName
  RETURN properties
}

// FUNCTION apoc.schema.node.indexExists(labelName :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN
// Returns true if there is an index on these properties of a label.
EXISTS {
  CALL db.indexes() YIELD entityType, labelsOrTypes, properties
  WHERE entityType = 'NODE' AND labelsOrTypes = [labelName] AND properties = propertyName
  RETURN properties
}

// FUNCTION apoc.schema.relationship.constraintExists(type :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN
// Returns true if there is a constraint on these properties of a relationship type.
EXISTS {
  CALL db.constraints() YIELD entityType, labelsOrTypes, properties
  WHERE entityType = 'RELATIONSHIP' AND labelsOrTypes = [type] AND properties = propertyName
  RETURN properties
}

// FUNCTION apoc.schema.relationship.indexExists(type :: STRING, propertyName :: LIST<STRING>) :: BOOLEAN
// Returns true if there is an index on these properties of a relationship type.
EXISTS {
  CALL db.indexes() YIELD entityType, labelsOrTypes, properties
  WHERE entityType = 'RELATIONSHIP' AND labelsOrTypes = [type] AND properties = propertyName
  RETURN properties
}

// SCHEMA apoc.schema.assert(indexes :: MAP, constraints :: MAP, dropExisting = true :: BOOLEAN) :: (label :: ANY,
//   key :: STRING, keys :: LIST<STRING>, unique :: BOOLEAN, action :: STRING)
// Creates the indexes and unique constraints that two maps list for each label. Unless `dropExisting` is false, it
// drops all others.

// READ apoc.schema.nodes(config = {} :: MAP) :: (name :: STRING, label :: ANY, properties :: LIST<STRING>,
//   status :: STRING, type :: STRING, size :: INTEGER, valuesSelectivity :: FLOAT)
// Lists the indexes on nodes. Size and selectivity are computed from up to 10,000 nodes per index. `config` takes
// `labels` and `excludeLabels`.
CALL db.indexes() YIELD name, state, type, entityType, labelsOrTypes, properties
WHERE entityType = 'NODE' AND kotoba.isIncluded(labelsOrTypes[0], 'Labels', config)
CALL (labelsOrTypes, properties) {
  CALL kotoba.candidates(labelsOrTypes[0], {}, 10000) YIELD node
  WITH [key IN properties | node[key]] AS values WHERE none(value IN values WHERE value IS NULL)
  RETURN count(*) AS size, count(DISTINCT values) AS different
}
RETURN name, labelsOrTypes[0] AS label, properties, state AS status, type, size,
  CASE size WHEN 0 THEN 1.0 ELSE toFloat(different) / size END AS valuesSelectivity

// READ apoc.schema.relationships(config = {} :: MAP) :: (name :: STRING, type :: STRING,
//   properties :: LIST<STRING>, status :: STRING, relationshipType :: ANY)
// Lists the indexes on relationships. `config` takes `relationships` and `excludeRelationships`.
CALL db.indexes() YIELD name, state, type, entityType, labelsOrTypes, properties
WHERE entityType = 'RELATIONSHIP' AND kotoba.isIncluded(labelsOrTypes[0], 'Relationships', config)
RETURN name, type, properties, state AS status, labelsOrTypes[0] AS relationshipType

// READ apoc.schema.properties.distinct(label :: STRING, key :: STRING) :: (value :: LIST<ANY>)
// Returns a list of the distinct values that a property has on the nodes with a label.
CALL kotoba.candidates(label, {}) YIELD node RETURN collect(DISTINCT node[key]) AS value
