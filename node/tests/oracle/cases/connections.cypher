// The procedures about connections. Their ids and addresses differ, so only the shapes of the rows are compared.
:try CALL dbms.listConnections() YIELD connectionId, connectTime, connector, username, userAgent, serverAddress, clientAddress WITH * WHERE connector = 'bolt' AND userAgent STARTS WITH 'neo4j-python' RETURN DISTINCT connectionId =~ 'bolt-[0-9]+' AS id, datetime(connectTime) > datetime('2020-01-01') AS time, username, serverAddress =~ '.+:[0-9]+' AS server, clientAddress =~ '.+:[0-9]+' AS client
:try CALL dbms.killConnections(['a', 'b', 'a'])
CALL dbms.killConnection(null)
CALL dbms.killConnections(['a', null])

:try CALL dbms.routing.getRoutingTable({}, 'system') YIELD ttl, servers UNWIND servers AS server RETURN ttl > 0 AS lives, server.role AS role, size(server.addresses) > 0 AS named
CALL dbms.routing.getRoutingTable({}, 'absent')
WITH 'abs' + 'ent' AS name CALL dbms.routing.getRoutingTable({}, name) YIELD ttl RETURN ttl

:vary CALL @dbms.listConnections() YIELD connector RETURN count(*) > 0 AS some
:vary CALL @dbms.killConnection('bolt-0')
:vary CALL @dbms.killConnections(['bolt-0'])
:vary CALL @dbms.routing.getRoutingTable({}, 'neo4j') YIELD servers RETURN size(servers) AS roles
:vary CALL @dbms.cluster.routing.getRoutingTable({}, 'neo4j') YIELD servers RETURN size(servers) AS roles
