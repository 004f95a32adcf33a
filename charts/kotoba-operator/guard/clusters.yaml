# Deletion protection, by annotation: of a cluster or a database; of a whole namespace, since with that the disks would go as well;
# and of the CRD, with which all clusters would go (the chart annotates it).
# The controller that empties a namespace may: its deletion was let through, and must not hang.
matchConstraints:
  resourceRules:
    - apiGroups: [kotoba.dev]
      apiVersions: ["*"]
      operations: [DELETE]
      resources: [kotobaclusters, kotobadatabases]
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [namespaces]
    - apiGroups: [apiextensions.k8s.io]
      apiVersions: [v1]
      operations: [DELETE]
      resources: [customresourcedefinitions]
validations:
  - expression: >-
      request.userInfo.username in variables.controllers
      || !has(oldObject.metadata.annotations)
      || !('kotoba.dev/deletion-protection' in oldObject.metadata.annotations)
      || oldObject.metadata.annotations['kotoba.dev/deletion-protection'] != 'true'
    messageExpression: >-
      request.name + ' is protected from deletion. If it shall go: kubectl annotate '
      + request.resource.resource + '/' + request.name + ' kotoba.dev/deletion-protection-, then delete it.'
    reason: Forbidden
