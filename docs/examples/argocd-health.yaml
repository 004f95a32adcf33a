# These health checks let Argo CD wait for the resources of KotobaDB. Add them to its configuration:
#   kubectl -n argocd patch configmap argocd-cm --type merge --patch-file docs/examples/argocd-health.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.kotoba.dev_KotobaCluster: &check |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready = conditions.Ready
    local stalled = conditions.Stalled
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "the operator has not seen the last change yet"}
    end
    if obj.kind ~= "KotobaUser" and (ready.reason == "Suspended" or ready.reason == "Paused") then
      return {status = "Suspended", message = ready.message}
    end
    if stalled ~= nil and stalled.status == "True" then
      return {status = "Degraded", message = stalled.message}
    end
    if ready.status == "True" then
      return {status = "Healthy", message = ready.message}
    end
    return {status = "Progressing", message = ready.message}
  resource.customizations.health.kotoba.dev_KotobaBackup: *check
  resource.customizations.health.kotoba.dev_KotobaBackupSchedule: *check
  resource.customizations.health.kotoba.dev_KotobaDatabase: *check
  resource.customizations.health.kotoba.dev_KotobaUser: *check
