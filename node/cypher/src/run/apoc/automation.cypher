// [APOC: jobs]

// WRITE apoc.periodic.repeat(name :: STRING, statement :: STRING, rate :: INTEGER,
//   config = {} :: MAP) :: (name :: STRING, delay :: INTEGER, rate :: INTEGER, done :: BOOLEAN, cancelled :: BOOLEAN)
// Creates a [job](../automation.md#jobs) that runs a statement now, and then every `rate` seconds. It replaces a job with
// the same name. `config` takes `params` and `cancelOnError` (true).

// WRITE apoc.periodic.submit(name :: STRING, statement :: STRING,
//   params = {} :: MAP) :: (name :: STRING, delay :: INTEGER, rate :: INTEGER, done :: BOOLEAN, cancelled :: BOOLEAN)
// Creates a job that runs a statement once. The statement's parameters are given as `{params: {…}}`.

// DEFAULT apoc.periodic.cancel(name :: STRING) :: (name :: STRING, delay :: INTEGER, rate :: INTEGER, done :: BOOLEAN,
//   cancelled :: BOOLEAN)
// Removes a job. None of its transactions commits after this has returned to a client.

// DEFAULT apoc.periodic.list() :: (name :: STRING, delay :: INTEGER, rate :: INTEGER, done :: BOOLEAN,
//   cancelled :: BOOLEAN)
// Lists the jobs of the database that have not ended. `SHOW JOBS` lists all, with their last runs and errors.

// DBMS kotoba.jobs() :: (name :: STRING, type :: STRING, state :: STRING, period :: DURATION, lastRun :: ZONED DATETIME,
//   delay :: DURATION, failures :: INTEGER, error :: STRING, statement :: STRING, owner :: STRING, config :: MAP)
// Lists the [jobs and the indexes with expiry](../automation.md#monitoring) of the database, like `SHOW JOBS`.

// [APOC: triggers]

// DBMS apoc.trigger.install(databaseName :: STRING, name :: STRING, statement :: STRING, selector :: MAP,
//   config = {} :: MAP) :: (name :: STRING, query :: STRING, selector :: MAP, params :: MAP, installed :: BOOLEAN,
//   paused :: BOOLEAN)
// Creates or replaces a [trigger](../automation.md#triggers). `selector` takes `phase`, and `config` takes `params`. It
// needs the role `admin`, as do all procedures under `apoc.trigger`.

// DBMS apoc.trigger.drop(databaseName :: STRING, name :: STRING) :: (name :: STRING, query :: STRING, selector :: MAP,
//   params :: MAP, installed :: BOOLEAN, paused :: BOOLEAN)
// Removes a trigger.

// DBMS apoc.trigger.dropAll(databaseName :: STRING) :: (name :: STRING, query :: STRING, selector :: MAP, params :: MAP,
//   installed :: BOOLEAN, paused :: BOOLEAN)
// Removes all triggers of a database.

// DBMS apoc.trigger.stop(databaseName :: STRING, name :: STRING) :: (name :: STRING, query :: STRING, selector :: MAP,
//   params :: MAP, installed :: BOOLEAN, paused :: BOOLEAN)
// Pauses a trigger.

// DBMS apoc.trigger.start(databaseName :: STRING, name :: STRING) :: (name :: STRING, query :: STRING, selector :: MAP,
//   params :: MAP, installed :: BOOLEAN, paused :: BOOLEAN)
// Resumes a paused trigger.

// DBMS apoc.trigger.show(databaseName :: STRING) :: (name :: STRING, query :: STRING, selector :: MAP, params :: MAP,
//   installed :: BOOLEAN, paused :: BOOLEAN)
// Lists the triggers of a database.

// DBMS apoc.trigger.list() :: (name :: STRING, query :: STRING, selector :: MAP, params :: MAP, installed :: BOOLEAN,
//   paused :: BOOLEAN)
// Lists the triggers of the present database.

// DBMS kotoba.triggers() :: (name :: STRING, phase :: STRING, state :: STRING, lastRun :: ZONED DATETIME,
//   delay :: DURATION, failures :: INTEGER, error :: STRING, lost :: INTEGER, statement :: STRING)
// Lists the [triggers](../automation.md#monitoring) of the database with their last runs, like `SHOW TRIGGERS`.

// FUNCTION apoc.trigger.nodesByLabel(labelEntries :: MAP, label :: STRING) :: LIST<ANY>
// Returns the nodes with a label from a trigger's map of labels or of node properties. A null label stands for all.
COLLECT {
  UNWIND keys(labelEntries) AS key
  UNWIND labelEntries[key] AS entry
  WITH key, entry, CASE WHEN entry IS :: NODE THEN entry ELSE entry.node END AS node
  WHERE label IS NULL OR CASE WHEN entry IS :: NODE THEN key = label ELSE label IN labels(node) END
  RETURN DISTINCT node
}

// FUNCTION apoc.trigger.propertiesByKey(propertyEntries :: MAP, key :: STRING) :: LIST<ANY>
// Returns the changes of one property from a trigger's map of properties, or an empty list.
coalesce(propertyEntries[key], [])
