# StatefulSets of clusters: the operator changes and deletes them, and the controllers of Kubernetes where they must.
# The expressions are tested in operator/tests/it/guard.rs; templates/guard.yaml adds who is who, as variables.
matchConstraints:
  objectSelector:
    matchExpressions: [{ key: kotoba.dev/cluster, operator: Exists }]
  resourceRules:
    - apiGroups: [apps]
      apiVersions: [v1]
      operations: [UPDATE, DELETE]
      resources: [statefulsets]
validations:
  - expression: >-
      request.userInfo.username in variables.operators
      || request.userInfo.username in variables.controllers
      || request.userInfo.groups.exists(group, group in variables.breakGlassGroups)
    messageExpression: >-
      'StatefulSet ' + request.name + ' is changed by the KotobaDB operator alone: edit kotobacluster '
      + oldObject.metadata.labels['kotoba.dev/cluster'] + ' instead, or delete that. To restart its pods, run kubectl kotoba restart '
      + oldObject.metadata.labels['kotoba.dev/cluster'] + '. ' + variables.emergency
    reason: Forbidden
