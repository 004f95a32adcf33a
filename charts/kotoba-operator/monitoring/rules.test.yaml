# What promtool runs on rules.yaml: each alert in the case that it is for, and quiet in the one beside it.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a cluster that is well alerts nobody
    interval: 1m
    input_series:
      - {series: 'kotoba_failed_nodes{namespace="n", cluster="c", pod="c-0"}', values: '0x120'}
      - {series: 'kotoba_total_nodes{namespace="n", cluster="c", pod="c-0"}', values: '1x120'}
      - {series: 'kotoba_build_info{namespace="n", cluster="c", pod="c-0", version="1"}', values: '1x120'}
      - {series: 'kotoba_ready{namespace="n", cluster="c", pod="c-0"}', values: '1x120'}
      - {series: 'kotoba_quorum_critical_partitions{namespace="n", cluster="c", pod="c-0"}', values: '0x120'}
      - {series: 'kotoba_leaderless_partitions{namespace="n", cluster="c", pod="c-0"}', values: '0x120'}
      - {series: 'kotoba_raft_leading{namespace="n", cluster="c", pod="c-0", group="meta"}', values: '1x120'}
      - {series: 'kotoba_raft_follower_lag_entries{namespace="n", cluster="c", pod="c-0", group="meta"}', values: '3x120'}
      - {series: 'kotoba_moves_open{namespace="n", cluster="c", pod="c-0"}', values: '0x120'}
      - {series: 'kotoba_disk_free_bytes{namespace="n", cluster="c", pod="c-0"}', values: '50x120'}
      - {series: 'kotoba_disk_size_bytes{namespace="n", cluster="c", pod="c-0"}', values: '100x120'}
      - {series: 'kotoba_transactions_total{namespace="n", cluster="c", pod="c-0", outcome="one_phase"}', values: '0+90x120'}
      - {series: 'kotoba_transactions_total{namespace="n", cluster="c", pod="c-0", outcome="conflict"}', values: '0+10x120'}
      - {series: 'kotoba_transactions_total{namespace="n", cluster="c", pod="c-0", outcome="unknown"}', values: '0x120'}
      - {series: 'kotoba_replica_stopped{namespace="n", cluster="c", pod="c-0", group="partition 1"}', values: '0x120'}
      - {series: 'kotoba_raft_log_fsync_seconds_bucket{namespace="n", cluster="c", pod="c-0", le="0.01"}', values: '0+100x120'}
      - {series: 'kotoba_raft_log_fsync_seconds_bucket{namespace="n", cluster="c", pod="c-0", le="+Inf"}', values: '0+100x120'}
    alert_rule_test:
      - {eval_time: 2h, alertname: KotobaMemberFailed, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaMemberMissing, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaMemberNotReady, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaQuorumAtRisk, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaPartitionWithoutLeader, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaMetaGroupWithoutLeader, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaReplicationLag, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaMovesStuck, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaDiskNearlyFull, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaDiskFull, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaConflictsHigh, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaOutcomesUnknown, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaReplicaStopped, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaLogSyncSlow, exp_alerts: []}
      - {eval_time: 2h, alertname: KotobaVersionsDiffer, exp_alerts: []}

  - name: a member of three is lost
    interval: 1m
    input_series:
      # The lost one is scraped no more; what the others say of it counts.
      - {series: 'kotoba_failed_nodes{namespace="n", cluster="c", pod="c-0"}', values: '0x5 1x60'}
      - {series: 'kotoba_failed_nodes{namespace="n", cluster="c", pod="c-1"}', values: '0x5 1x60'}
      - {series: 'kotoba_total_nodes{namespace="n", cluster="c", pod="c-0"}', values: '3x65'}
      - {series: 'kotoba_build_info{namespace="n", cluster="c", pod="c-0", version="1"}', values: '1x65'}
      - {series: 'kotoba_build_info{namespace="n", cluster="c", pod="c-1", version="1"}', values: '1x65'}
      - {series: 'kotoba_build_info{namespace="n", cluster="c", pod="c-2", version="1"}', values: '1x5 stale'}
      - {series: 'kotoba_quorum_critical_partitions{namespace="n", cluster="c", pod="c-1"}', values: '0x5 16x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: KotobaMemberFailed, exp_alerts: []}
      - eval_time: 30m
        alertname: KotobaMemberFailed
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "1 members of c have failed"
              description: "They have been silent for longer than membership.failure_timeout_ms. `kotoba health` names them: are their processes running, and is the network between them up?"
      - eval_time: 30m
        alertname: KotobaMemberMissing
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "fewer members of c are scraped than belong to it"
              description: "3 members belong to the cluster. A pod is not running, or Prometheus does not reach its port 7680."
      - eval_time: 30m
        alertname: KotobaQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c}
            exp_annotations:
              summary: "one more loss stops 16 partitions of c"
              description: "Bring the missing members back before anything else; restart none of those that are left."

  - name: a majority is lost
    interval: 1m
    input_series:
      - {series: 'kotoba_raft_leading{namespace="n", cluster="c", pod="c-0", group="meta"}', values: '0x30'}
      - {series: 'kotoba_raft_leading{namespace="n", cluster="c", pod="c-0", group="partition 1"}', values: '1x30'}
      - {series: 'kotoba_leaderless_partitions{namespace="n", cluster="c", pod="c-0"}', values: '0x5 2x25'}
      - {series: 'kotoba_ready{namespace="n", cluster="c", pod="c-0"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: KotobaMetaGroupWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c}
            exp_annotations:
              summary: "the meta group of c has no leader"
              description: "No timestamps are given, so nothing is written and no Strong read answered. A majority of the members with a meta vote must run."
      - eval_time: 20m
        alertname: KotobaPartitionWithoutLeader
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c}
            exp_annotations:
              summary: "2 partitions of c have no leader"
              description: "What lies there is neither read nor written. An election takes about a second: a majority of their replicas is down. `kotoba status` shows where they are."
      - eval_time: 20m
        alertname: KotobaMemberNotReady
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, pod: c-0}
            exp_annotations:
              summary: "c-0 of c does not serve clients"
              description: "Its /readyz says what is missing."

  - name: a replica lags, and another has stopped
    interval: 1m
    input_series:
      - {series: 'kotoba_raft_follower_lag_entries{namespace="n", cluster="c", pod="c-0", group="partition 3"}', values: '20000x30'}
      - {series: 'kotoba_replica_stopped{namespace="n", cluster="c", pod="c-1", group="partition 4"}', values: '1x30'}
      - {series: 'kotoba_diverged_replicas{namespace="n", cluster="c", pod="c-1"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: KotobaReplicationLag
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, group: partition 3}
            exp_annotations:
              summary: "a replica of partition 3 of c is 20000 entries behind"
              description: "Its member is down, its disk is slow, or its link is. Until it has caught up the group has one replica less."
      - eval_time: 20m
        alertname: KotobaReplicaStopped
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c, pod: c-1, group: partition 4}
            exp_annotations:
              summary: "the replica of partition 4 on c-1 has stopped"
              description: "Its disk failed, or it was told to stop. The log of c-1 says which, and what to do."
      - eval_time: 20m
        alertname: KotobaReplicaDiverged
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "1 replicas of c have diverged or are damaged"
              description: "Each is rebuilt from its leader by itself where a majority of the others is sound; `kotoba health` says which are not. A disk on which it happens again is to be replaced."

  - name: moves get on in one cluster, and not in another
    interval: 1m
    input_series:
      - {series: 'kotoba_moves_open{namespace="n", cluster="stuck", pod="s-0"}', values: '4x120'}
      - {series: 'kotoba_moves_finished_total{namespace="n", cluster="stuck", pod="s-0"}', values: '7x120'}
      - {series: 'kotoba_snapshot_sent_bytes_total{namespace="n", cluster="stuck", pod="s-0"}', values: '1000x120'}
      - {series: 'kotoba_moves_open{namespace="n", cluster="slow", pod="l-0"}', values: '4x120'}
      - {series: 'kotoba_moves_finished_total{namespace="n", cluster="slow", pod="l-0"}', values: '7x120'}
      - {series: 'kotoba_snapshot_sent_bytes_total{namespace="n", cluster="slow", pod="l-1"}', values: '0+1000x120'}
    alert_rule_test:
      - eval_time: 110m
        alertname: KotobaMovesStuck
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: stuck}
            exp_annotations:
              summary: "4 moves of replicas of stuck are open and none gets on"
              description: "`kotoba status` says what they wait for."

  - name: a disk is full, and slow
    interval: 1m
    input_series:
      - {series: 'kotoba_disk_free_bytes{namespace="n", cluster="c", pod="c-0"}', values: '4x60'}
      - {series: 'kotoba_disk_size_bytes{namespace="n", cluster="c", pod="c-0"}', values: '100x60'}
      - {series: 'kotoba_raft_log_fsync_seconds_bucket{namespace="n", cluster="c", pod="c-0", le="0.2"}', values: '0x60'}
      - {series: 'kotoba_raft_log_fsync_seconds_bucket{namespace="n", cluster="c", pod="c-0", le="0.4"}', values: '0+100x60'}
      - {series: 'kotoba_raft_log_fsync_seconds_bucket{namespace="n", cluster="c", pod="c-0", le="+Inf"}', values: '0+100x60'}
    alert_rule_test:
      - eval_time: 50m
        alertname: KotobaDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, pod: c-0}
            exp_annotations:
              summary: "the disk of c-0 has 4% left"
              description: "Give it a larger volume, or the cluster more members."
      - eval_time: 50m
        alertname: KotobaDiskFull
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c, pod: c-0}
            exp_annotations:
              summary: "the disk of c-0 has 4% left"
              description: "Writes stop when it is full."
      - eval_time: 50m
        alertname: KotobaLogSyncSlow
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, pod: c-0}
            exp_annotations:
              summary: "one in a hundred syncs of the log of c-0 takes more than 398ms"
              description: "Each write waits for two of three such syncs. The volume is slow, or shared with too many others."

  - name: clients write the same things, and some outcomes are not learnt
    interval: 1m
    input_series:
      - {series: 'kotoba_transactions_total{namespace="n", cluster="c", pod="c-0", outcome="one_phase"}', values: '0+60x60'}
      - {series: 'kotoba_transactions_total{namespace="n", cluster="c", pod="c-1", outcome="conflict"}', values: '0+40x60'}
      - {series: 'kotoba_transactions_total{namespace="n", cluster="c", pod="c-1", outcome="unknown"}', values: '0x45 0+1x15'}
      - {series: 'kotoba_build_info{namespace="n", cluster="c", pod="c-0", version="1"}', values: '1x120'}
      - {series: 'kotoba_build_info{namespace="n", cluster="c", pod="c-1", version="2"}', values: '1x120'}
    alert_rule_test:
      - eval_time: 40m
        alertname: KotobaConflictsHigh
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "40% of the transactions of c conflict with others"
              description: "Many clients write the same entities at once. Conflicts are tried again, which costs time; spread the writes, or send them in fewer requests."
      - {eval_time: 40m, alertname: KotobaOutcomesUnknown, exp_alerts: []}
      - eval_time: 55m
        alertname: KotobaOutcomesUnknown
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "clients of c were not told whether their writes were applied"
              description: "A partition did not answer within ten seconds after the commit was sent. Look for elections and slow disks at that time."
      - eval_time: 100m
        alertname: KotobaVersionsDiffer
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "members of c run 2 versions"
              description: "An upgrade has stopped halfway: `kubectl get kotobaclusters` says what it waits for."
  - name: a job keeps failing, expiry is behind, and a trigger is too slow
    interval: 1m
    input_series:
      - {series: 'kotoba_automation_failures{namespace="n", cluster="c", database="d", kind="job", name="totals"}', values: '1x30'}
      - {series: 'kotoba_automation_failures{namespace="n", cluster="c", database="d", kind="trigger", name="check"}', values: '2x30'}
      - {series: 'kotoba_automation_delay_seconds{namespace="n", cluster="c", database="d", kind="expiry", name="old"}', values: '3600x30'}
      - {series: 'kotoba_automation_delay_seconds{namespace="n", cluster="c", database="d", kind="expiry", name="new"}', values: '2x30'}
      - {series: 'kotoba_trigger_runs_lost_total{namespace="n", cluster="c", database="d", name="slow"}', values: '0x15 4x15'}
    alert_rule_test:
      - {eval_time: 10m, alertname: KotobaAutomationFailing, exp_alerts: []}
      - {eval_time: 10m, alertname: KotobaTriggerRunsLost, exp_alerts: []}
      - eval_time: 20m
        alertname: KotobaAutomationFailing
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, database: d, kind: job, name: totals}
            exp_annotations:
              summary: "the job totals in the database d of c keeps failing"
              description: "SHOW JOBS or SHOW TRIGGERS in that database gives the error."
      - eval_time: 20m
        alertname: KotobaExpiryBehind
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, database: d, name: old}
            exp_annotations:
              summary: "the expiry of the index old in the database d of c is 1h 0m 0s behind"
              description: "Data are created faster than they can be deleted, or the clock of a member is behind. The log of the meta leader reports such a clock."
      - eval_time: 20m
        alertname: KotobaTriggerRunsLost
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, database: d, name: slow}
            exp_annotations:
              summary: "the trigger slow in the database d of c has missed transactions"
              description: "It has failed after their commit, or it is too slow for their rate. SHOW TRIGGERS in that database gives the error."
  - name: a certificate ends
    interval: 1m
    input_series:
      - {series: 'kotoba_certificate_expiry_timestamp_seconds{namespace="n", cluster="c", pod="c-0"}', values: '86400x30'}
      - {series: 'kotoba_certificate_expiry_timestamp_seconds{namespace="n", cluster="new", pod="new-0"}', values: '8640000x30'}
      - {series: 'kotoba_certificate_expiry_timestamp_seconds{namespace="n", cluster="plain", pod="plain-0"}', values: '0x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: KotobaCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c}
            exp_annotations:
              summary: "the certificate that clients of c see expires within two weeks, or has expired"
              description: "The operator renews its own four months before, unless the cluster is paused; one of spec.tls.clients.secretName is renewed by its owner. Members reach each other all the same."
  - name: a follower and an archive stop
    interval: 1m
    input_series:
      - {series: 'kotoba_follower_lag_seconds{namespace="n", cluster="c", pod="c-0"}', values: '0+60x60'}
      - {series: 'kotoba_source_retention_seconds{namespace="n", cluster="c", pod="c-0"}', values: '3600x60'}
      - {series: 'kotoba_archive_lag_seconds{namespace="n", cluster="c", pod="c-0"}', values: '0+60x60'}
      - {series: 'kotoba_change_retention_seconds{namespace="n", cluster="c", pod="c-0"}', values: '3600x60'}
    alert_rule_test:
      - {eval_time: 29m, alertname: KotobaFollowerLags, exp_alerts: []}
      - {eval_time: 29m, alertname: KotobaArchiveLags, exp_alerts: []}
      - eval_time: 40m
        alertname: KotobaFollowerLags
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c}
            exp_annotations:
              summary: "the follower c is 40m 0s behind its source"
              description: "That is more than half of the source's retention. Beyond the retention, the follower has to begin again from a backup. Its condition Following says why it lags."
      - eval_time: 40m
        alertname: KotobaArchiveLags
        exp_alerts:
          - exp_labels: {severity: critical, namespace: n, cluster: c}
            exp_annotations:
              summary: "the archive of c is 40m 0s behind"
              description: "That is more than half of the retention of changes. Beyond the retention, the archive has a gap until the next backup. The condition Archiving of the schedule says why it lags."
  - name: a member that cannot work is named with its cause
    interval: 1m
    input_series:
      - {series: 'kotoba_impaired{namespace="n", cluster="c", pod="c-0", cause="isolated"}', values: '0 1 0 0'}
      - {series: 'kotoba_impaired{namespace="n", cluster="c", pod="c-1", cause="stalled_disk"}', values: '0 0 1 0'}
      - {series: 'kotoba_impaired{namespace="n", cluster="c", pod="c-2", cause="copied_disk"}', values: '0 0 0 1'}
    alert_rule_test:
      - {eval_time: 1m, alertname: KotobaDiskStalled, exp_alerts: []}
      - {eval_time: 2m, alertname: KotobaDiskCopied, exp_alerts: []}
      - {eval_time: 3m, alertname: KotobaMemberIsolated, exp_alerts: []}
      - eval_time: 1m
        alertname: KotobaMemberIsolated
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, pod: c-0}
            exp_annotations:
              summary: "c-0 of c cannot reach the other members in time"
              description: "Check its network and its processors, and whether the others run. It resumes by itself."
      - eval_time: 2m
        alertname: KotobaDiskStalled
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, pod: c-1}
            exp_annotations:
              summary: "the disk of c-1 of c hangs or has failed"
              description: "Check its volume, and stop no other member meanwhile. Its /readyz says whether it needs a restart."
      - eval_time: 3m
        alertname: KotobaDiskCopied
        exp_alerts:
          - exp_labels: {severity: warning, namespace: n, cluster: c, pod: c-2}
            exp_annotations:
              summary: "the disk of c-2 of c does not belong with the others"
              description: "A single older disk is repaired by itself. Otherwise `kotoba health` names the rescue."
