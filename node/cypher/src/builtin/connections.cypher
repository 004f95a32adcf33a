// [Connections]

// DBMS dbms.listConnections() :: (connectionId :: STRING, connectTime :: STRING, connector :: STRING, username :: STRING,
//   userAgent :: STRING, serverAddress :: STRING, clientAddress :: STRING)
// Lists the user's [connections](../drivers.md#listing-and-closing-connections) to all members. An admin sees those of all users.

// DBMS dbms.killConnections(ids :: LIST<STRING>) :: (connectionId :: STRING, username :: STRING, message :: STRING)
// Closes connections that `dbms.listConnections` shows, and rolls back their transactions.

// DBMS dbms.killConnection(id :: STRING) :: (connectionId :: STRING, username :: STRING, message :: STRING)
// Closes one connection that `dbms.listConnections` shows, and rolls back its transaction.
CALL dbms.killConnections([id]) YIELD connectionId, username, message RETURN connectionId, username, message

// DBMS dbms.routing.getRoutingTable(context :: MAP, database = null :: STRING) :: (ttl :: INTEGER, servers :: LIST<MAP>)
// Returns the [routing table](../drivers.md#routing) of a database, by default that of the user's home database.

// DBMS dbms.cluster.routing.getRoutingTable(context :: MAP, database = null :: STRING) :: (ttl :: INTEGER,
//   servers :: LIST<MAP>)
// This is an older name of `dbms.routing.getRoutingTable`.
CALL dbms.routing.getRoutingTable(context, database) YIELD ttl, servers RETURN ttl, servers
