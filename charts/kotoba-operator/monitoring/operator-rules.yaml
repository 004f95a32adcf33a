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
        expr: max by (namespace, name) (kotoba_cluster_condition{condition="Stalled"}) == 1 unless on (namespace, name) kotoba_cluster_condition_reason{condition="Stalled", reason=~"Suspended|Paused"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the operator cannot go on with {{ $labels.name }}"
          description: "`kubectl kotoba explain` says what it waits for and what to do."
      - alert: KotobaResourceStalled
        expr: max by (namespace, kind, name, reason) (kotoba_resource_stalled{reason!="WaitingForCluster"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.kind }} {{ $labels.name }} does not become ready: {{ $labels.reason }}"
          description: "Its condition Stalled says what to do."
      - alert: KotobaStorageLimitReached
        expr: max by (namespace, name) (kotoba_cluster_condition_reason{condition="VolumesHealthy", reason="LimitReached"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the volumes of {{ $labels.name }} are filling up, and cannot grow"
          description: "Raise spec.storage.maxSize."
      - alert: KotobaBackupOverdue
        expr: time() > max by (namespace, name) (kotoba_backup_due_seconds) unless on (namespace, name) kotoba_cluster_condition_reason{condition="Available", reason="Suspended"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} has no recent backup"
          description: "Its condition BackupFresh says when the last one was made, and why no other was."
      - alert: KotobaDrillOverdue
        expr: time() > max by (namespace, name) (kotoba_drill_due_seconds) unless on (namespace, name) kotoba_cluster_condition_reason{condition="Available", reason="Suspended"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no backup of {{ $labels.name }} was restored of late"
          description: "Its condition Restorable says when the last drill passed, and why no other did."
      - alert: KotobaClusterUnavailable
        expr: max by (namespace, name) (kotoba_cluster_condition{condition="Available"}) == 0 unless on (namespace, name) kotoba_cluster_condition_reason{condition="Available", reason=~"Suspended|Bootstrapping|Restoring|Migrating"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} does not serve"
          description: "Its condition Available names the cause, and `kubectl kotoba explain` says what to do."
      - alert: KotobaClusterUnreachable
        expr: max by (namespace, name) (kotoba_cluster_condition_reason{condition="Available", reason="Unreachable"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the operator cannot reach {{ $labels.name }}"
          description: "Its pods are ready, but its conditions are unknown. Check the network policies between the operator and port 7600."
      - alert: KotobaWritesRefused
        expr: max by (namespace, name) (kotoba_cluster_condition_reason{condition="Writable", reason="DiskFull"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} refuses writes because its disks are full"
          description: "Raise spec.storage.size."
      - alert: KotobaFollowerStopped
        expr: max by (namespace, name) (kotoba_cluster_condition{condition="Following"}) == 0 unless on (namespace, name) kotoba_cluster_condition_reason{condition="Following", reason=~"Suspended|Pending|Promoted|Promoting"}
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.name }} does not keep up with its source"
          description: "Its condition Following names the cause and the remedy."
      - alert: KotobaArchiveStopped
        expr: max by (namespace, name) (kotoba_cluster_condition{condition="Archiving"}) == 0 unless on (namespace, name) kotoba_cluster_condition_reason{condition="Archiving", reason=~"Suspended|WaitingForCluster|AwaitingBackup"}
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "the changes of {{ $labels.name }} are not archived"
          description: "Its condition Archiving names the cause and the remedy."
      - alert: KotobaBackupFailing
        expr: max by (namespace, name) (kotoba_cluster_condition_reason{condition=~"BackupFresh|Restorable", reason="Failing"})
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "a backup or a drill of {{ $labels.name }} fails"
          description: "Its conditions BackupFresh and Restorable name the cause."
      - alert: KotobaReadReplicasNotReady
        expr: max by (namespace, name) (kotoba_cluster_condition{condition="ReadReplicasReady"}) == 0 unless on (namespace, name) kotoba_cluster_condition_reason{condition="ReadReplicasReady", reason=~"Suspended|Pending|Copying"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "read replicas of {{ $labels.name }} do not serve"
          description: "Its condition ReadReplicasReady names the pods and the cause."
      - alert: KotobaCopiesShareNode
        expr: max by (namespace, name) (kotoba_cluster_condition_reason{condition="QuorumAtRisk", reason="SharedNode"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "the loss of one Kubernetes node would stop {{ $labels.name }}"
          description: "Its condition QuorumAtRisk says which member to move."
      - alert: KotobaOperatorAbsent
        expr: absent(kotoba_operator_leading)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "no operator reports its metrics"
          description: "The alerts on conditions cannot fire. Check the operator's pods, and that monitoring.serviceMonitor is enabled."
