# This change set has its own log, because the extension cannot return to transactions after it, also on Neo4j.
databaseChangeLog:
  - changeSet:
      id: batches
      author: kotoba
      runInTransaction: false
      changes:
        - renameLabel: { from: City, to: Place, enableBatchImport: true, batchSize: 1 }
        - renameType: { from: LIVES_IN, to: LIVED_IN, enableBatchImport: true, batchSize: 2 }
        - renameProperty: { from: born, to: birthYear, entityType: NODE, enableBatchImport: true, batchSize: 2 }
