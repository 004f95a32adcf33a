// [APOC: expiry]

// WRITE apoc.ttl.expire(node :: NODE, time :: INTEGER, timeUnit :: STRING)
// Gives a node the label `TTL`, and sets its property `ttl` to a time since 1970. It fails unless an index on `:TTL(ttl)`
// has the option [`expireAfter`](../automation.md#expiry). A time before March 1973 is stored as the earliest one that expires.
CALL db.indexes() YIELD labelsOrTypes, properties, entityType, options
WHERE entityType = 'NODE' AND labelsOrTypes = ['TTL'] AND properties = ['ttl'] AND options.expireAfter IS NOT NULL
WITH count(*) AS indexes
CALL apoc.util.validate(indexes = 0,
  'nothing would delete the node: first run CREATE INDEX FOR (n:TTL) ON (n.ttl) OPTIONS {expireAfter: "PT0S"}', [])
WITH apoc.date.convert(time, timeUnit, 'ms') AS milliseconds
SET node:TTL, node.ttl = CASE WHEN milliseconds < 100000000000 THEN 100000000000 ELSE milliseconds END

// WRITE apoc.ttl.expireIn(node :: NODE, timeDelta :: INTEGER, timeUnit :: STRING)
// Does the same as `apoc.ttl.expire` for a time that is relative to the present.
CALL apoc.ttl.expire(node, timestamp() + apoc.date.convert(timeDelta, timeUnit, 'ms'), 'ms')
