// apoc.atomic changes one property.
CREATE (:A {i: 1, f: 1.5, s: 'a', l: [1, 2, 3]})-[:T {i: 5}]->()
MATCH (n:A)-[r]->() CALL apoc.atomic.add(n, 'i', 2) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(n, 'i', 2.7) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(n, 'f', 2, 5) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(n, 'x', 2) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(n, 's', 2) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(null, 'i', 1) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(n, 'i', null) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.add(r, 'i', 1) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.subtract(n, 'i', 2.7) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.subtract(n, 'f', 1) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.concat(n, 's', 'b') YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.insert(n, 'l', 1, 9) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.insert(n, 'l', 7, 9) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.insert(n, 'l', -1, 9) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.remove(n, 'l', 1) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.remove(n, 'l', 4) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.remove(n, 'i', 0) YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.update(n, 'i', 'n.i * 3 + 1') YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.update(n, 'x', '1') YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.update(n, 'i', '1 +') YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.concat(n, 'i', 'b') YIELD property, oldValue, newValue RETURN property, oldValue, newValue
MATCH (n:A)-[r]->() CALL apoc.atomic.insert(n, 'f', 0, 9.5) YIELD property, oldValue, newValue RETURN property, oldValue, newValue

// Locks change nothing.
CREATE (:A)-[:T]->()
MATCH (n:A) SET n._lock = true REMOVE n._lock RETURN n
MATCH (n:A) CALL apoc.lock.nodes([n]) RETURN n
MATCH (n:A)-[r]->() CALL apoc.lock.rels([r]) CALL apoc.lock.all([n], [r]) RETURN r
CALL apoc.lock.nodes([null])
CALL apoc.lock.nodes(null)

// A statement sees its own transaction.
SHOW TRANSACTIONS YIELD database, username, currentQuery, status, metaData, currentQueryStatus
SHOW TRANSACTIONS WHERE status = 'none'
SHOW TRANSACTION 'neo4j-transaction-99999999'
TERMINATE TRANSACTIONS 'neo4j-transaction-99999999', 'neo4j-transaction-99999998'
TERMINATE TRANSACTIONS []
TERMINATE TRANSACTIONS
SHOW TRANSACTIONS YIELD transactionId AS id WHERE false TERMINATE TRANSACTIONS id YIELD message RETURN id, message
