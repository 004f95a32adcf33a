# Alerts on clusters of KotobaDB, as Prometheus reads them; the chart wraps them where monitoring.rules.enabled is set.
# `cluster` is the label that the chart's PodMonitor gives: the name of the KotobaCluster. Checked by scripts/check-chart.sh.
groups:
  - name: kotoba
    rules:
      - alert: KotobaMemberFailed
        expr: max by (namespace, cluster) (kotoba_failed_nodes) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} members of {{ $labels.cluster }} have failed"
          description: "They have been silent for longer than membership.failure_timeout_ms. `kotoba health` names them: are their processes running, and is the network between them up?"
      - alert: KotobaMemberMissing
        expr: |
          max by (namespace, cluster) ((kotoba_total_nodes + kotoba_read_replicas) or kotoba_total_nodes)
          > count by (namespace, cluster) (kotoba_build_info)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "fewer members of {{ $labels.cluster }} are scraped than belong to it"
          description: "{{ $value }} members belong to the cluster. A pod is not running, or Prometheus does not reach its port 7680."
      - alert: KotobaMemberNotReady
        expr: min by (namespace, cluster, pod) (kotoba_ready) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.cluster }} does not serve clients"
          description: "Its /readyz says what is missing."
      - alert: KotobaQuorumAtRisk
        expr: max by (namespace, cluster) (kotoba_quorum_critical_partitions) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "one more loss stops {{ $value }} partitions of {{ $labels.cluster }}"
          description: "Bring the missing members back before anything else; restart none of those that are left."
      - alert: KotobaPartitionWithoutLeader
        expr: max by (namespace, cluster) (kotoba_leaderless_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.cluster }} have no leader"
          description: "What lies there is neither read nor written. An election takes about a second: a majority of their replicas is down. `kotoba status` shows where they are."
      - alert: KotobaMetaGroupWithoutLeader
        expr: max by (namespace, cluster) (kotoba_raft_leading{group="meta"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the meta group of {{ $labels.cluster }} has no leader"
          description: "No timestamps are given, so nothing is written and no Strong read answered. A majority of the members with a meta vote must run."
      - alert: KotobaReplicationLag
        expr: max by (namespace, cluster, group) (kotoba_raft_follower_lag_entries) > 10000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "a replica of {{ $labels.group }} of {{ $labels.cluster }} is {{ $value }} entries behind"
          description: "Its member is down, its disk is slow, or its link is. Until it has caught up the group has one replica less."
      - alert: KotobaMovesStuck
        expr: |
          max by (namespace, cluster) (kotoba_moves_open) > 0
          unless (
            max by (namespace, cluster) (increase(kotoba_moves_finished_total[30m])) > 0
            or sum by (namespace, cluster) (increase(kotoba_snapshot_sent_bytes_total[30m])) > 0
          )
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} moves of replicas of {{ $labels.cluster }} are open and none gets on"
          description: "`kotoba status` says what they wait for."
      - alert: KotobaDiskNearlyFull
        expr: kotoba_disk_free_bytes / kotoba_disk_size_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.pod }} has {{ $value | humanizePercentage }} left"
          description: "Give it a larger volume, or the cluster more members."
      - alert: KotobaDiskFull
        expr: kotoba_disk_free_bytes / kotoba_disk_size_bytes < 0.05
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "the disk of {{ $labels.pod }} has {{ $value | humanizePercentage }} left"
          description: "Writes stop when it is full."
      - alert: KotobaConflictsHigh
        expr: |
          sum by (namespace, cluster) (rate(kotoba_transactions_total{outcome="conflict"}[10m]))
          / sum by (namespace, cluster) (rate(kotoba_transactions_total[10m])) > 0.2
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the transactions of {{ $labels.cluster }} conflict with others"
          description: "Many clients write the same entities at once. Conflicts are tried again, which costs time; spread the writes, or send them in fewer requests."
      - alert: KotobaOutcomesUnknown
        expr: sum by (namespace, cluster) (increase(kotoba_transactions_total{outcome="unknown"}[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "clients of {{ $labels.cluster }} were not told whether their writes were applied"
          description: "A partition did not answer within ten seconds after the commit was sent. Look for elections and slow disks at that time."
      - alert: KotobaReplicaStopped
        expr: max by (namespace, cluster, pod, group) (kotoba_replica_stopped) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the replica of {{ $labels.group }} on {{ $labels.pod }} has stopped"
          description: "Its disk failed, or it was told to stop. The log of {{ $labels.pod }} says which, and what to do."
      - alert: KotobaReplicaDiverged
        expr: max by (namespace, cluster) (kotoba_diverged_replicas) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} replicas of {{ $labels.cluster }} have diverged or are damaged"
          description: "Each is rebuilt from its leader by itself where a majority of the others is sound; `kotoba health` says which are not. A disk on which it happens again is to be replaced."
      - alert: KotobaLogSyncSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, cluster, pod, le) (rate(kotoba_raft_log_fsync_seconds_bucket[10m]))) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "one in a hundred syncs of the log of {{ $labels.pod }} takes more than {{ $value | humanizeDuration }}"
          description: "Each write waits for two of three such syncs. The volume is slow, or shared with too many others."
      - alert: KotobaFollowerLags
        expr: max by (namespace, cluster) (kotoba_follower_lag_seconds > (kotoba_source_retention_seconds > 0) / 2)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the follower {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind its source"
          description: "That is more than half of the source's retention. Beyond the retention, the follower has to begin again from a backup. Its condition Following says why it lags."
      - alert: KotobaArchiveLags
        expr: max by (namespace, cluster) (kotoba_archive_lag_seconds > (kotoba_change_retention_seconds > 0) / 2)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the archive of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "That is more than half of the retention of changes. Beyond the retention, the archive has a gap until the next backup. The condition Archiving of the schedule says why it lags."
      # A trigger may refuse single transactions on purpose.
      - alert: KotobaAutomationFailing
        expr: >-
          max by (namespace, cluster, database, kind, name)
          (kotoba_automation_failures{kind!="trigger"} > 0 or kotoba_automation_failures{kind="trigger"} >= 10)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the {{ $labels.kind }} {{ $labels.name }} in the database {{ $labels.database }} of {{ $labels.cluster }} keeps failing"
          description: "SHOW JOBS or SHOW TRIGGERS in that database gives the error."
      - alert: KotobaExpiryBehind
        expr: max by (namespace, cluster, database, name) (kotoba_automation_delay_seconds{kind="expiry"}) > 900
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the expiry of the index {{ $labels.name }} in the database {{ $labels.database }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "Data are created faster than they can be deleted, or the clock of a member is behind. The log of the meta leader reports such a clock."
      - alert: KotobaTriggerRunsLost
        expr: sum by (namespace, cluster, database, name) (increase(kotoba_trigger_runs_lost_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "the trigger {{ $labels.name }} in the database {{ $labels.database }} of {{ $labels.cluster }} has missed transactions"
          description: "It has failed after their commit, or it is too slow for their rate. SHOW TRIGGERS in that database gives the error."
      - alert: KotobaVersionsDiffer
        expr: count by (namespace, cluster) (count by (namespace, cluster, version) (kotoba_build_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "members of {{ $labels.cluster }} run {{ $value }} versions"
          description: "An upgrade has stopped halfway: `kubectl get kotobaclusters` says what it waits for."
      - alert: KotobaCertificateExpiring
        expr: min by (namespace, cluster) (kotoba_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the certificate that clients of {{ $labels.cluster }} see expires within two weeks, or has expired"
          description: "The operator renews its own four months before, unless the cluster is paused; one of spec.tls.clients.secretName is renewed by its owner. Members reach each other all the same."
  # A member judges itself only after a fault has lasted for some seconds, so these alerts need no further delay.
  - name: kotoba-impairments
    interval: 10s
    rules:
      - alert: KotobaMemberIsolated
        expr: max by (namespace, cluster, pod) (kotoba_impaired{cause=~"isolated|slow"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.pod }} of {{ $labels.cluster }} cannot reach the other members in time"
          description: "Check its network and its processors, and whether the others run. It resumes by itself."
      - alert: KotobaDiskStalled
        expr: max by (namespace, cluster, pod) (kotoba_impaired{cause=~"stalled_disk|stopped_catalogue"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.pod }} of {{ $labels.cluster }} hangs or has failed"
          description: "Check its volume, and stop no other member meanwhile. Its /readyz says whether it needs a restart."
      - alert: KotobaDiskCopied
        expr: max by (namespace, cluster, pod) (kotoba_impaired{cause="copied_disk"}) == 1
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.pod }} of {{ $labels.cluster }} does not belong with the others"
          description: "A single older disk is repaired by itself. Otherwise `kotoba health` names the rescue."
