# A scale to one or two members deletes copies, unless the replication factor is that low already. This policy only warns.
matchConstraints:
  resourceRules:
    - apiGroups: [kotoba.dev]
      apiVersions: ["*"]
      operations: [UPDATE]
      resources: [kotobaclusters, kotobaclusters/scale]
validations:
  # The scale subresource omits a number of 0.
  - expression: >-
      !has(object.spec.replicas) || object.spec.replicas < 1 || object.spec.replicas >= 3
      || (has(oldObject.spec.replicas) && oldObject.spec.replicas > 0 && oldObject.spec.replicas <= object.spec.replicas)
    messageExpression: >-
      'With fewer than three members, ' + request.name + ' has fewer than three copies, and does not survive the loss of a member. '
      + 'To stop it and keep all copies, set replicas to 0.'
    reason: Invalid
