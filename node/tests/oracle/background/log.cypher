// This trigger creates a node with the label Log for each element of its parameters.
// An entry names its entity by the property k, if APOC can read that. The name of the trigger is its phase.
CALL () {
  UNWIND [
    ['createdNodes', $createdNodes], ['createdRelationships', $createdRelationships],
    ['deletedNodes', $deletedNodes], ['deletedRelationships', $deletedRelationships]
  ] AS parameter
  UNWIND parameter[1] AS entity
  RETURN entity, {in: parameter[0]} AS entry
UNION ALL
  UNWIND [['assignedLabels', $assignedLabels], ['removedLabels', $removedLabels]] AS parameter
  UNWIND keys(parameter[1]) AS label
  UNWIND parameter[1][label] AS entity
  RETURN entity, {in: parameter[0] + '.' + label} AS entry
UNION ALL
  UNWIND [
    ['assignedNodeProperties', $assignedNodeProperties], ['assignedRelationshipProperties', $assignedRelationshipProperties],
    ['removedNodeProperties', $removedNodeProperties], ['removedRelationshipProperties', $removedRelationshipProperties]
  ] AS parameter
  UNWIND keys(parameter[1]) AS key
  UNWIND parameter[1][key] AS change
  RETURN coalesce(change.node, change.relationship) AS entity, {
    in: parameter[0] + '.' + key, key: change.key, old: change.old, new: change.new, fields: apoc.coll.sort(keys(change))
  } AS entry
}
WITH *, size($deletedNodes + $deletedRelationships) > 0 OR ($trigger = 'afterAsync' AND entry.in STARTS WITH 'removed') AS isUnreadable
CREATE (log:Log)
SET log = entry, log.is = split(valueType(entity), ' ')[0]
SET log.k = CASE WHEN NOT isUnreadable THEN entity.k END
