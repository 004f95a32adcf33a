# What the operator may do where clusters are: in every namespace, or in those it is told to watch. The operator's tests run it
# with these rights and no others, and find those that it never uses (operator/tests/it/rights.rs).
- apiGroups: [kotoba.dev]
  resources: [kotobaclusters, kotobabackups, kotobabackupschedules]
  verbs: [get, list, watch]
- apiGroups: [kotoba.dev]
  resources: [kotobadatabases, kotobausers]
  verbs: [list, watch]
# Only as a dry run, which tells whether the namespace or the CRD is being deleted. No database is dropped then.
- apiGroups: [kotoba.dev]
  resources: [kotobadatabases]
  verbs: [create]
- apiGroups: [kotoba.dev]
  resources: [kotobaclusters/status, kotobabackups/status, kotobabackupschedules/status, kotobadatabases/status, kotobausers/status]
  verbs: [patch]
# Owner references that block deletion may only be set by who may update the owner's finalizers.
- apiGroups: [kotoba.dev]
  resources: [kotobaclusters/finalizers, kotobabackups/finalizers, kotobabackupschedules/finalizers]
  verbs: [update]
# Deleted only to be made anew with another claim template, and its pods left alone meanwhile.
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [configmaps, serviceaccounts]
  verbs: [get, list, watch, create, patch]
# Certificates and passwords of clusters, each by its name. None is listed, watched or deleted.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch]
# The service of spec.expose, the budget and the policy are deleted when the spec no longer wants them.
- apiGroups: [""]
  resources: [services]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
# Deleted to be made anew from a newer template, one at a time. Created only as a dry run, before a pod is stopped.
# Patched only with the annotation that keeps Karpenter from removing the node of a local volume.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, create, patch, delete]
# A member that serves is evicted instead, so that an update and the drain of a node never stop two members at once.
- apiGroups: [""]
  resources: [pods/eviction]
  verbs: [create]
# Given other CPU and memory where they run.
- apiGroups: [""]
  resources: [pods/resize]
  verbs: [patch]
# They grow; and one is deleted when its member was removed, if the resource says so or its name is needed again.
# One is created and deleted for the job that copies a Neo4j.
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, create, patch, delete]
# Backups, drills and restores. Their pods get the Secret of a store; the operator never reads it.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [list, watch, create, delete]
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get, create, patch, delete]
# Where a pod is refused, by a quota or a policy, only an event of its StatefulSet says why. The same holds for a claim.
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
