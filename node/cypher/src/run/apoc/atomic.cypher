// [APOC: locks]

// WRITE apoc.atomic.add(container :: ANY, propertyName :: STRING, number :: INTEGER | FLOAT,
//   retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: ANY, newValue :: ANY)
// Locks a node or a relationship, and adds a number to one of its properties. The property keeps its type.

// WRITE apoc.atomic.concat(container :: ANY, propertyName :: STRING, string :: STRING,
//   retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: ANY, newValue :: ANY)
// Locks a node or a relationship, and appends a string to one of its properties.

// WRITE apoc.atomic.insert(container :: ANY, propertyName :: STRING, position :: INTEGER, value :: ANY,
//   retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: ANY, newValue :: ANY)
// Locks a node or a relationship, and inserts a value into a list property.

// WRITE apoc.atomic.remove(container :: ANY, propertyName :: STRING, position :: INTEGER,
//   retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: ANY, newValue :: ANY)
// Locks a node or a relationship, and removes an element from a list property.

// WRITE apoc.atomic.subtract(container :: ANY, propertyName :: STRING, number :: INTEGER | FLOAT,
//   retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: ANY, newValue :: ANY)
// Locks a node or a relationship, and subtracts a number from one of its properties. The property keeps its type.

// WRITE apoc.atomic.update(container :: ANY, propertyName :: STRING, operation :: STRING,
//   retryAttempts = 5 :: INTEGER) :: (container :: ANY, property :: STRING, oldValue :: ANY, newValue :: ANY)
// Locks a node or a relationship, and sets a property to the value of a Cypher expression in which `n` is that entity.

// WRITE apoc.lock.all(nodes :: LIST<NODE>, rels :: LIST<RELATIONSHIP>)
// Locks nodes and relationships until the transaction ends.

// WRITE apoc.lock.nodes(nodes :: LIST<NODE>)
// Locks nodes until the transaction ends.

// WRITE apoc.lock.rels(rels :: LIST<RELATIONSHIP>)
// Locks relationships until the transaction ends.
