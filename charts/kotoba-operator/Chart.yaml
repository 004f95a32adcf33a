apiVersion: v2
name: kotoba-operator
description: The Kubernetes operator of KotobaDB, a distributed property-graph database.
type: application
version: 0.6.0
appVersion: 0.6.0
keywords: [kotoba, database, graph, operator]
