# OpenShift lets an account change the owners of an object only if it may delete that object. The operator changes the owners of
# its Secrets, and of objects that it adopts. It never deletes objects of these kinds.
- apiGroups: [""]
  resources: [secrets, configmaps, serviceaccounts]
  verbs: [delete]
