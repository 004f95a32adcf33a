# Alerts by the operator's own metrics, which the chart's ServiceMonitor scrapes; installed and checked with rules.yaml.
groups:
  - name: kotoba-operator
    rules:
      - alert: KotobaOperatorPassesFail
        expr: sum by (namespace) (increase(kotoba_operator_passes_total{result=~"Error|StepFailed"}[5m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "passes of the operator in {{ $labels.namespace }} keep failing"
          description: "Its log names the cluster and the cause; `kubectl get kotobaclusters -A` shows which is not ready."
      - alert: KotobaOperatorNotLeading
        expr: max by (namespace) (kotoba_operator_leading) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no operator in {{ $labels.namespace }} holds the lease"
          description: "Clusters serve on, but are neither scaled nor healed. The operator's log says why it does not get the lease."
      - alert: KotobaClusterStalled
        expr: max by (namespace, name) (kotoba_cluster_condition{condition="Stalled"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the operator cannot go on with {{ $labels.name }}"
          description: "`kubectl kotoba explain` says what it waits for and what to do."
