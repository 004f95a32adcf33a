// The procedures have APOC's signatures
SHOW PROCEDURES YIELD name, signature WHERE name IN ['apoc.trigger.install', 'apoc.trigger.drop', 'apoc.trigger.dropAll', 'apoc.trigger.stop', 'apoc.trigger.start', 'apoc.trigger.show', 'apoc.trigger.list'] RETURN signature
SHOW PROCEDURES YIELD name, signature WHERE name IN ['apoc.periodic.repeat', 'apoc.periodic.submit', 'apoc.periodic.cancel', 'apoc.periodic.list'] RETURN signature
SHOW PROCEDURES YIELD name WHERE name =~ 'apoc.(trigger.(add|remove|removeAll|pause|resume)|periodic.countdown)' RETURN count(*) AS others

// Triggers are installed, listed, replaced and dropped
:system CALL apoc.trigger.install('neo4j', 'a', 'RETURN 1', {phase: 'before'})
:system CALL apoc.trigger.install('neo4j', 'b', 'RETURN $x', {phase: 'afterAsync'}, {params: {x: 1, y: [1.0, 'two', {z: null}]}})
:system CALL apoc.trigger.install('neo4j', 'c', 'RETURN 3', {})
:system CALL apoc.trigger.show('neo4j')
:system CALL apoc.trigger.stop('neo4j', 'a')
:system CALL apoc.trigger.install('neo4j', 'a', 'RETURN 2', {phase: 'after'})
:system CALL apoc.trigger.stop('neo4j', 'b')
CALL apoc.trigger.list()
:system CALL apoc.trigger.drop('neo4j', 'b')
:system CALL apoc.trigger.dropAll('neo4j')
:system CALL apoc.trigger.dropAll('neo4j')
CALL apoc.trigger.list()

// An unknown trigger gives no rows
:system CALL apoc.trigger.stop('neo4j', 'absent')
:system CALL apoc.trigger.start('neo4j', 'absent')
:system CALL apoc.trigger.drop('neo4j', 'absent')

// Wrong arguments install nothing
:system CALL apoc.trigger.install('absent', 'a', 'RETURN 1', {}) // says: absent
:system CALL apoc.trigger.install('system', 'a', 'RETURN 1', {})
:system CALL apoc.trigger.install(null, 'a', 'RETURN 1', {})
:system CALL apoc.trigger.install('neo4j', null, 'RETURN 1', {})
:system CALL apoc.trigger.install('neo4j', 'a', null, {})
:system CALL apoc.trigger.install('neo4j', 'a', 'RETURN 1', {}, {params: 1})
:system CALL apoc.trigger.install('neo4j', 'a', 'RETURN 1')
CALL apoc.trigger.list()

// APOC checks neither the statement nor the options of a trigger
:system CALL apoc.trigger.install('neo4j', 'a', 'RETURN 1', {phase: 'rollback'}) YIELD installed RETURN installed
:system CALL apoc.trigger.install('neo4j', 'b', 'RETURN 1', {phase: 'never'}) YIELD installed RETURN installed
:system CALL apoc.trigger.install('neo4j', 'c', 'RETURN 1', {phase: 'before', unknown: 1}) YIELD installed RETURN installed
:system CALL apoc.trigger.install('neo4j', 'd', 'RETURN 1', {phase: 'before'}, {unknown: 1}) YIELD installed RETURN installed
:system CALL apoc.trigger.install('neo4j', 'e', 'NOT CYPHER', {phase: 'before'}) YIELD installed RETURN installed
:system CALL apoc.trigger.install('neo4j', 'f', 'RETURN $missing', {phase: 'before'}) YIELD installed RETURN installed
:system CALL apoc.trigger.install('neo4j', 'g', 'RETURN 1', {}, {params: {createdNodes: 1}}) YIELD installed RETURN installed

// APOC manages triggers only in the database system
CALL apoc.trigger.install('neo4j', 'a', 'RETURN 1', {}) YIELD name RETURN name
CALL apoc.trigger.show('neo4j') YIELD name RETURN name

// Only an installed trigger that is not stopped runs, and its default phase is before
:system CALL apoc.trigger.install('neo4j', 'a', 'UNWIND $createdNodes AS n SET n.at = $commitTime', {})
CREATE ({k: 'installed'})
:system CALL apoc.trigger.stop('neo4j', 'a')
:system CALL apoc.trigger.stop('neo4j', 'a')
CREATE ({k: 'stopped'})
:system CALL apoc.trigger.start('neo4j', 'a')
CREATE ({k: 'started'})
:system CALL apoc.trigger.drop('neo4j', 'a')
CREATE ({k: 'dropped'})
MATCH (n) RETURN n.k, n.at

// The parameters describe the changes of a transaction
:phases before after afterAsync
:trigger PHASE PHASE log.cypher
CREATE (:A:B {k: 1, v: 1})-[:R {k: 2, w: 1}]->({k: 3})
:log
MATCH (n:A)-[r]->() SET n.x = 'new', r.x = [1, 2], n:C
:log
MATCH (n:A)-[r]->() SET n.v = 2, r.w = 1.0
:log
// The same value and a label that the node has are not changes.
MATCH (n:A)-[r]->(m) SET n.v = 2, r.w = 1.0, n:B, m.v = 1
:log
MATCH (n:A) REMOVE n.v, n:B SET n.v = 3, n:B
:log
MATCH (n:A)-[r]->() REMOVE n.x, r.x, n:C, n.absent, n:Absent
:log
MATCH ({k: 1})-->(m) SET m = {k: 3, y: true}
:log
// What is created and deleted in one transaction does not appear.
CREATE (n:Gone {k: 4})-[r:GONE {k: 5}]->(m {k: 6}) DELETE r, n
:log
// A deleted entity loses its stored labels and properties.
MATCH (n:A) SET n.v = 9, n.z = 1, n:Z DETACH DELETE n
:log
MATCH (n {k: 3}), (m {k: 6}) WHERE NOT n:Log AND NOT m:Log CREATE (n)-[:S {k: 7}]->(m)
:log
MATCH ()-[r:S]->() DELETE r
:log

// A trigger gets its name, its own parameters and the facts of the transaction
:phases before after afterAsync
:system CALL apoc.trigger.install('neo4j', 'facts', 'CREATE (:Log {name: $trigger, x: $x, user: $metaData.user, id: sign($transactionId), time: sign($commitTime), isRecent: abs(timestamp() - $commitTime) < 600000, empty: [$deletedNodes = [], $assignedLabels = {}, $removedNodeProperties = {}]})', {phase: 'PHASE'}, {params: {x: 7}}) YIELD name RETURN name
CREATE ()
:log
:begin {"user": "ada"}
CREATE ()
:commit
:log

// A trigger can identify what was deleted
:phases before after
CREATE (:A {k: 1})-[:R]->({k: 2})
:trigger a PHASE UNWIND $deletedRelationships AS r UNWIND $removedNodeProperties.k AS change CREATE (:Log {type: type(r), end: endNode(r).k, start: change.old, isSame: [startNode(r) = change.node, change.node IN $deletedNodes, $removedLabels.A = $deletedNodes]})
MATCH (n:A) DETACH DELETE n
:log

// A trigger runs once for a transaction that commits changes
:trigger a before CREATE (:Run {created: size($createdNodes)})
MATCH (n) RETURN count(n)
MATCH (n:Absent) SET n.v = 1
:begin
CREATE ()
:rollback
:begin
CREATE ()
CREATE (), ()
MATCH (run:Run) RETURN count(run)
:commit
MATCH (run:Run) RETURN run.created

// A trigger runs once for each batch
:phases before after
:trigger a PHASE CREATE (:Run {created: size($createdNodes)})
UNWIND range(1, 5) AS i CALL (i) { CREATE (:N) } IN TRANSACTIONS OF 2 ROWS
:until RETURN COUNT { (:Run) } >= 3
CALL apoc.periodic.iterate('UNWIND range(1, 7) AS i RETURN i', 'CREATE (:N)', {batchSize: 4}) YIELD total RETURN total
:until RETURN COUNT { (:Run) } >= 5
MATCH (run:Run) RETURN run.created

// The writes of a trigger are neither in the rows nor in the counters of the statement
:phases before after
:trigger a PHASE CREATE (:Added {v: 1})-[:R]->(:Added {v: 2})
CREATE (:A) RETURN COUNT { (:Added) } AS added
// They are visible as soon as the commit has returned.
MATCH (n) RETURN labels(n), n.v

// A trigger sees the writes of an earlier one in the graph, but not in its parameters
:trigger a before CREATE (:Run {earlier: COUNT { (:Run) }, created: size($createdNodes), labels: keys($assignedLabels)})
:trigger b before CREATE (:Run {earlier: COUNT { (:Run) }, created: size($createdNodes), labels: keys($assignedLabels)})
CREATE (:A)
MATCH (run:Run) RETURN run.earlier, run.created, run.labels

// In APOC, the phase after cannot change what its transaction has written
:trigger a after UNWIND $createdNodes AS n SET n.v = 1
CREATE (:A)
MATCH (n:A) RETURN n.v

// The phase afterAsync can change the nodes of its parameters
:trigger a afterAsync UNWIND $createdNodes AS n SET n.v = 1
CREATE (:A)
:until MATCH (n:A) RETURN n.v = 1

// In APOC, the phase afterAsync cannot read a node that has lost a label or a property
CREATE (:A {k: 1, v: 1})
:trigger a afterAsync CREATE (:Log {ofLabel: $removedLabels.A[0].k, ofProperty: $removedNodeProperties.v[0].node.k})
MATCH (n:A) REMOVE n:A, n.v
:log

// APOC runs triggers in an arbitrary order
:trigger mid before CREATE (:Run {name: $trigger, earlier: COUNT { (:Run) }})
:trigger zeta before CREATE (:Run {name: $trigger, earlier: COUNT { (:Run) }})
CREATE ()
MATCH (run:Run {earlier: 0}) RETURN run.name

// A later phase gets the nodes that the phase before has created
:phases after afterAsync
:trigger a before UNWIND $createdNodes AS n WITH n WHERE n:A CREATE (:Added)
:trigger b PHASE CREATE (:Log {created: size($createdNodes)})
CREATE (:A)
:log

// In APOC, the writes of the phase after fire the phase before
:trigger a before UNWIND $createdNodes AS n SET n.isStamped = true
:trigger b after CREATE (:Log {name: $trigger})
CREATE ()
:log

// An error in the phase before fails the transaction
:trigger a before CREATE (:Added)
:trigger guard before UNWIND $createdNodes AS n CALL apoc.util.validate(n.v < 0, 'v is %d', [n.v]) SET n.inverse = 1 / n.v
CREATE ({v: -1}) // says: v is -1
CREATE ({v: 0}) // says: guard
:begin
CREATE ({v: 1})
CREATE ({v: 0})
:commit
MATCH (n) RETURN count(n)
CREATE ({v: 1})
MATCH (n) RETURN labels(n), n.inverse

// Constraints apply to the writes of a trigger
CREATE CONSTRAINT one FOR (n:A) REQUIRE n.v IS UNIQUE
:trigger a before UNWIND $createdNodes AS n SET n.v = 1
CREATE (:A {k: 1})
CREATE (:A {k: 2})
MATCH (n:A) RETURN n.k, n.v

// An error in a later phase leaves the transaction committed
:phases after afterAsync
:trigger a PHASE UNWIND $assignedNodeProperties.v AS change CREATE (log:Log {v: change.new}) SET log.inverse = 1 / change.new
CREATE (:A {v: 0})
CREATE (:A {v: 1})
:log
MATCH (n:A) RETURN n.v

// A job runs at once, and is listed, replaced and cancelled
CALL apoc.periodic.repeat('a', 'CREATE (:Log {v: 1})', 3600)
:log
CALL apoc.periodic.repeat('b', 'RETURN 1', 60, {cancelOnError: true})
CALL apoc.periodic.repeat('a', 'CREATE (:Log {v: $v})', 1800, {params: {v: 2}})
:log
CALL apoc.periodic.list()
CALL apoc.periodic.cancel('a')
CALL apoc.periodic.cancel('a')
CALL apoc.periodic.list()

// A job is repeated
CREATE (:Counter {runs: 0})
CALL apoc.periodic.repeat('a', 'MATCH (c:Counter) SET c.runs = c.runs + 1', 1)
:until MATCH (c:Counter) RETURN c.runs >= 2

// A submitted job runs once, can commit in batches, and fires triggers
:trigger a before UNWIND $createdNodes AS n SET n.batch = size($createdNodes)
CALL apoc.periodic.submit('a', 'UNWIND $values AS v CALL (v) { CREATE (:A {v: v}) } IN TRANSACTIONS OF 2 ROWS', {params: {values: [1, 2, 3]}})
:until CALL apoc.periodic.list() YIELD done WHERE NOT done RETURN count(*) = 0
MATCH (n:A) RETURN n.v, n.batch

// A job that cancels itself keeps its last run
UNWIND range(1, 5) AS i CREATE (:Todo)
CALL apoc.periodic.repeat('a', "MATCH (t:Todo) WITH t LIMIT 2 DELETE t WITH count(*) AS n WHERE n < 2 CALL apoc.periodic.cancel('a') YIELD name RETURN name", 1)
:until CALL apoc.periodic.list() YIELD name RETURN count(*) = 0
:until MATCH (t:Todo) RETURN count(t) = 0

// A trigger submits a job
:phases before after afterAsync
:trigger a PHASE UNWIND $createdNodes AS n WITH n WHERE n:A CALL apoc.periodic.submit('a', 'CREATE (:B {v: $v})', {params: {v: n.v}}) YIELD name RETURN name
CREATE (:A {v: 1})
:until MATCH (n:B {v: 1}) RETURN count(n) = 1

// A job that fails changes nothing, and ends if it is cancelled on errors
CALL apoc.periodic.repeat('a', 'UNWIND [1, 0] AS v CREATE ({v: 1 / v})', 1, {cancelOnError: true})
CALL apoc.periodic.submit('b', 'UNWIND [1, 0] AS v CREATE ({v: 1 / v})')
:until CALL apoc.periodic.list() YIELD done WHERE NOT done RETURN count(*) = 0
MATCH (n) RETURN count(n)

// Wrong arguments start no job
CALL apoc.periodic.repeat('a', 'NOT CYPHER', 60)
CALL apoc.periodic.submit('a', 'NOT CYPHER')
CALL apoc.periodic.repeat('a', 'CREATE INDEX FOR (n:A) ON (n.v)', 60)
CALL apoc.periodic.submit('a', 'CREATE INDEX FOR (n:A) ON (n.v)')
CALL apoc.periodic.repeat('a', 'RETURN 1', 0)
CALL apoc.periodic.repeat('a', 'RETURN 1', -1)
CALL apoc.periodic.repeat('a', 'RETURN 1', null)
CALL apoc.periodic.repeat('a', null, 60)
CALL apoc.periodic.repeat(null, 'RETURN 1', 60)
CALL apoc.periodic.submit('a', null)
CALL apoc.periodic.cancel(null)
CALL apoc.periodic.list()

// APOC checks neither the parameters nor the options of a job
CALL apoc.periodic.repeat('c', 'RETURN $missing', 60) YIELD name RETURN name
CALL apoc.periodic.repeat('a', 'RETURN 1', 60, {unknown: 1}) YIELD name RETURN name
CALL apoc.periodic.submit('b', 'RETURN 1', {unknown: 1}) YIELD name RETURN name
