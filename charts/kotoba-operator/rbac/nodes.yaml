# Kubernetes nodes are in no namespace. Of each that runs a member the zone is read, and whether it is there.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get]
# The namespace of a cluster that is protected from deletion is read, to tell whether it has the annotation too.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
