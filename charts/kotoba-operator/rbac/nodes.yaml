# Kubernetes nodes are in no namespace. Of each that runs a member the zone is read, and whether it is there.
# They are watched for the taints that mark a node for removal.
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
# A volume is read only if its pod has no node, must leave it, is on one of Karpenter or is to be restarted on a cordoned one, to
# tell whether the volume is tied to that node.
- apiGroups: [""]
  resources: [persistentvolumes]
  verbs: [get]
# A class is read when an edit removes it from a spec. No member moves if it is the default class.
- apiGroups: [storage.k8s.io]
  resources: [storageclasses]
  verbs: [get]
# The namespace of a cluster that is protected from deletion is read, to tell whether it has the annotation too.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [get]
