# What promtool runs on operator-rules.yaml.
rule_files: [operator-rules.yaml]
evaluation_interval: 1m
tests:
  - name: a migration and a suspension raise no alert, but a dropped database and a reached limit do
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition{namespace="n", name="new", condition="Available"}', values: '0x20'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="new", condition="Available", reason="Migrating"}', values: '1x20'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="idle", condition="Stalled"}', values: '1x20'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="idle", condition="Stalled", reason="Suspended"}', values: '1x20'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="big", condition="VolumesHealthy", reason="LimitReached"}', values: '1x20'}
      - {series: 'kotoba_resource_stalled{namespace="n", name="shop", kind="KotobaDatabase", reason="Dropped"}', values: '1x20'}
      - {series: 'kotoba_resource_stalled{namespace="n", name="app", kind="KotobaUser", reason="WaitingForCluster"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 15m, alertname: KotobaClusterUnavailable, exp_alerts: []}
      - {eval_time: 15m, alertname: KotobaClusterStalled, exp_alerts: []}
      - eval_time: 15m
        alertname: KotobaResourceStalled
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, kind: KotobaDatabase, name: shop, reason: Dropped}
            exp_annotations:
              summary: "the KotobaDatabase shop does not become ready: Dropped"
              description: "Its condition Stalled says what to do."
      - eval_time: 15m
        alertname: KotobaStorageLimitReached
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: big}
            exp_annotations:
              summary: "the volumes of big are filling up, and cannot grow"
              description: "Raise spec.storage.maxSize."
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
      - {series: 'kotoba_backup_due_seconds{namespace="n", name="suspended"}', values: '1200x60'}
      - {series: 'kotoba_drill_due_seconds{namespace="n", name="suspended"}', values: '1200x60'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="suspended", condition="Available", reason="Suspended"}', values: '1x60'}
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
  - name: the reason WaitingForQuorum of Available raises an alert, and Suspended does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition{namespace="n", name="c", condition="Available"}', values: '0x1'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="Available", reason="WaitingForQuorum"}', values: '1x1'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="d", condition="Available"}', values: '0x1'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="Available", reason="Suspended"}', values: '1x1'}
    alert_rule_test:
      - {eval_time: 0m, alertname: KotobaClusterUnavailable, exp_alerts: []}
      - eval_time: 1m
        alertname: KotobaClusterUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, name: c}
            exp_annotations:
              summary: "c does not serve"
              description: "Its condition Available names the cause, and `kubectl kotoba explain` says what to do."
  - name: the reason Unreachable of Available raises an alert, and QuorumHealthy does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="Available", reason="Unreachable"}', values: '1x5'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="Available", reason="QuorumHealthy"}', values: '1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: KotobaClusterUnreachable, exp_alerts: []}
      - eval_time: 5m
        alertname: KotobaClusterUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: c}
            exp_annotations:
              summary: "the operator cannot reach c"
              description: "Its pods are ready, but its conditions are unknown. Check the network policies between the operator and port 7600."
  - name: the reason DiskFull of Writable raises an alert, and ReadOnly does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="Writable", reason="DiskFull"}', values: '1x1'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="Writable", reason="ReadOnly"}', values: '1x1'}
    alert_rule_test:
      - {eval_time: 0m, alertname: KotobaWritesRefused, exp_alerts: []}
      - eval_time: 1m
        alertname: KotobaWritesRefused
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, name: c}
            exp_annotations:
              summary: "c refuses writes because its disks are full"
              description: "Raise spec.storage.size."
  - name: the reason Failing of Following raises an alert, and Promoted does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition{namespace="n", name="c", condition="Following"}', values: '0x3'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="Following", reason="Failing"}', values: '1x3'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="d", condition="Following"}', values: '0x3'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="Following", reason="Promoted"}', values: '1x3'}
    alert_rule_test:
      - {eval_time: 2m, alertname: KotobaFollowerStopped, exp_alerts: []}
      - eval_time: 3m
        alertname: KotobaFollowerStopped
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, name: c}
            exp_annotations:
              summary: "c does not keep up with its source"
              description: "Its condition Following names the cause and the remedy."
  - name: the reason Starting of Archiving raises an alert, and Suspended and AwaitingBackup do not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition{namespace="n", name="c", condition="Archiving"}', values: '0x3'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="Archiving", reason="Starting"}', values: '1x3'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="d", condition="Archiving"}', values: '0x3'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="Archiving", reason="Suspended"}', values: '1x3'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="e", condition="Archiving"}', values: '0x3'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="e", condition="Archiving", reason="AwaitingBackup"}', values: '1x3'}
    alert_rule_test:
      - {eval_time: 2m, alertname: KotobaArchiveStopped, exp_alerts: []}
      - eval_time: 3m
        alertname: KotobaArchiveStopped
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, name: c}
            exp_annotations:
              summary: "the changes of c are not archived"
              description: "Its condition Archiving names the cause and the remedy."
  - name: the reason Failing of BackupFresh raises an alert, and NotConfigured does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="BackupFresh", reason="Failing"}', values: '1x3'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="BackupFresh", reason="NotConfigured"}', values: '1x3'}
    alert_rule_test:
      - {eval_time: 2m, alertname: KotobaBackupFailing, exp_alerts: []}
      - eval_time: 3m
        alertname: KotobaBackupFailing
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: c}
            exp_annotations:
              summary: "a backup or a drill of c fails"
              description: "Its conditions BackupFresh and Restorable name the cause."
  - name: the reason Down of ReadReplicasReady raises an alert, and Copying does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition{namespace="n", name="c", condition="ReadReplicasReady"}', values: '0x5'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="ReadReplicasReady", reason="Down"}', values: '1x5'}
      - {series: 'kotoba_cluster_condition{namespace="n", name="d", condition="ReadReplicasReady"}', values: '0x5'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="ReadReplicasReady", reason="Copying"}', values: '1x5'}
    alert_rule_test:
      - {eval_time: 4m, alertname: KotobaReadReplicasNotReady, exp_alerts: []}
      - eval_time: 5m
        alertname: KotobaReadReplicasNotReady
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: c}
            exp_annotations:
              summary: "read replicas of c do not serve"
              description: "Its condition ReadReplicasReady names the pods and the cause."
  - name: the reason SharedNode of QuorumAtRisk raises an alert, and Safe does not
    interval: 1m
    input_series:
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="c", condition="QuorumAtRisk", reason="SharedNode"}', values: '1x30'}
      - {series: 'kotoba_cluster_condition_reason{namespace="n", name="d", condition="QuorumAtRisk", reason="Safe"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 29m, alertname: KotobaCopiesShareNode, exp_alerts: []}
      - eval_time: 30m
        alertname: KotobaCopiesShareNode
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, name: c}
            exp_annotations:
              summary: "the loss of one Kubernetes node would stop c"
              description: "Its condition QuorumAtRisk says which member to move."
  - name: the operator disappears
    interval: 1m
    input_series:
      - {series: 'kotoba_operator_leading{namespace="o", pod="a"}', values: '1x4 stale'}
    alert_rule_test:
      - {eval_time: 7m, alertname: KotobaOperatorAbsent, exp_alerts: []}
      - eval_time: 8m
        alertname: KotobaOperatorAbsent
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "no operator reports its metrics"
              description: "The alerts on conditions cannot fire. Check the operator's pods, and that monitoring.serviceMonitor is enabled."
