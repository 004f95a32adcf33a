# What promtool runs on operator-rules.yaml.
rule_files: [operator-rules.yaml]
evaluation_interval: 1m
tests:
  - name: an operator that fails, then loses its lease
    interval: 1m
    input_series:
      - {series: 'kotoba_operator_passes_total{namespace="o", result="Done"}', values: '0+2x60'}
      - {series: 'kotoba_operator_passes_total{namespace="o", result="Error"}', values: '0 1x19 2+6x40'}
      - {series: 'kotoba_operator_leading{namespace="o", pod="a"}', values: '1x50 0x10'}
      - {series: 'kotoba_operator_leading{namespace="o", pod="b"}', values: '0x60'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="c", condition="Stalled"}', values: '0x20 1x40'}
    alert_rule_test:
      - {eval_time: 19m, alertname: KotobaOperatorPassesFail, exp_alerts: []}
      - {eval_time: 19m, alertname: KotobaClusterStalled, exp_alerts: []}
      - {eval_time: 45m, alertname: KotobaOperatorNotLeading, exp_alerts: []}
      - eval_time: 45m
        alertname: KotobaOperatorPassesFail
        exp_alerts:
          - exp_labels: {severity: warning, namespace: o}
            exp_annotations:
              summary: "passes of the operator in o keep failing"
              description: "Its log names the cluster and the cause; `kubectl get kotobaclusters -A` shows which is not ready."
      - eval_time: 45m
        alertname: KotobaClusterStalled
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: c}
            exp_annotations:
              summary: "the operator cannot go on with c"
              description: "`kubectl kotoba explain` says what it waits for and what to do."
      - eval_time: 59m
        alertname: KotobaOperatorNotLeading
        exp_alerts:
          - exp_labels: {severity: warning, namespace: o}
            exp_annotations:
              summary: "no operator in o holds the lease"
              description: "Clusters serve on, but are neither scaled nor healed. The operator's log says why it does not get the lease."
  - name: a backup that comes in time once, and a drill that never does
    interval: 1m
    input_series:
      - {series: 'kotoba_backup_due_seconds{namespace="n", name="c"}', values: '1200x15 3000x44'}
      - {series: 'kotoba_drill_due_seconds{namespace="n", name="c"}', values: '1200x60'}
    alert_rule_test:
      - {eval_time: 19m, alertname: KotobaDrillOverdue, exp_alerts: []}
      - {eval_time: 49m, alertname: KotobaBackupOverdue, exp_alerts: []}
      - eval_time: 58m
        alertname: KotobaBackupOverdue
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, name: c}
            exp_annotations:
              summary: "c has no recent backup"
              description: "Its condition BackupFresh says when the last one was made, and why no other was."
      - eval_time: 30m
        alertname: KotobaDrillOverdue
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: c}
            exp_annotations:
              summary: "no backup of c was restored of late"
              description: "Its condition Restorable says when the last drill passed, and why no other did."
