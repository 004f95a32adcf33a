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
      - alert: KotobaBackupOverdue
        expr: time() > max by (namespace, name) (kotoba_backup_due_seconds)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} has no recent backup"
          description: "Its condition BackupFresh says when the last one was made, and why no other was."
      - alert: KotobaDrillOverdue
        expr: time() > max by (namespace, name) (kotoba_drill_due_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no backup of {{ $labels.name }} was restored of late"
          description: "Its condition Restorable says when the last drill passed, and why no other did."
