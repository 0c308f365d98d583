# For "promtool test rules". The series of n1 must raise no alert.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{instance="n1", job="lockstep"}', values: 1x20}
      - {series: 'up{instance="n2", job="lockstep"}', values: 1x9 0x10}
    alert_rule_test:
      - alertname: LockstepNodeDown
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n2, job: lockstep}
            exp_annotations:
              summary: Prometheus cannot scrape n2
              description: Run lockstep status, then restart the node. Replace it only if all groups serve without it.

  # A member is pending, is reported by NodeDown, or is absent for four minutes at a time.
  - interval: 1m
    input_series:
      - {series: 'lockstep_findings{job="lockstep", namespace="pending", check="nodes", severity="warning"}', values: 0x9 1x10}
      - {series: 'up{job="lockstep", namespace="pending"}', values: 1x20}
      - {series: 'lockstep_findings{job="lockstep", namespace="down", check="nodes", severity="warning"}', values: 1x20}
      - {series: 'up{job="lockstep", namespace="down"}', values: 0x20}
      - {series: 'lockstep_findings{job="lockstep", namespace="brief", check="nodes", severity="warning"}', values: 1x3 0 1x3 0 1x3 0 1x3 0}
    alert_rule_test:
      - {alertname: LockstepMemberUnreachable, eval_time: 13m}
      - alertname: LockstepMemberUnreachable
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: warning, job: lockstep, namespace: pending}
            exp_annotations:
              summary: The nodes cannot reach one of their members
              description: Run lockstep status to find it. Look for a pending pod, a lost machine or a broken link.

  - interval: 1m
    input_series:
      - {series: 'up{job="lockstep", instance="n2"}', values: 1x9 0x10}
    alert_rule_test:
      - {alertname: LockstepNoNodes, eval_time: 9m}
      - alertname: LockstepNoNodes
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Prometheus can scrape no node of the job lockstep
              description: Check the nodes and the scrape configuration.

  - interval: 1m
    input_series:
      - {series: 'lockstep_group_leads{node="n1", group="other"}', values: 1x20}
      - {series: 'lockstep_group_leads{node="n2", group="other"}', values: 0x20}
      - {series: 'lockstep_group_leads{node="n2", group="kv"}', values: 1x9 0x10}
    alert_rule_test:
      - alertname: LockstepNoLeader
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical, group: kv}
            exp_annotations:
              summary: Group kv has no leader
              description: Run lockstep status, and start a majority of the voters.

  - interval: 1m
    input_series:
      - {series: 'lockstep_ready{node="n1"}', values: 1x14 0x5}
      - {series: 'lockstep_ready{node="n2"}', values: 1x9 0x10}
    alert_rule_test:
      - alertname: LockstepNotReady
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: n2 is not ready
              description: The node's /ready lists the reasons.

  - interval: 1m
    input_series:
      - {series: 'lockstep_live{node="n1"}', values: 1x20}
      - {series: 'lockstep_live{node="n2"}', values: 1x9 0x10}
    alert_rule_test:
      - alertname: LockstepNotLive
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical, node: n2}
            exp_annotations:
              summary: n2 is blocked or has stopped
              description: Keep its log and restart the process.

  - interval: 1m
    input_series:
      - {series: 'lockstep_groups_stopped{node="n1"}', values: 0x20}
      - {series: 'lockstep_groups_stopped{node="n2"}', values: 0x9 1x10}
    alert_rule_test:
      - alertname: LockstepReplicaStopped
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical, node: n2}
            exp_annotations:
              summary: A replica on n2 has stopped
              description: Run lockstep status for the fault and its remedy.

  - interval: 1m
    input_series:
      - {series: 'lockstep_quota_fullest_ratio{node="n1"}', values: 0.5x20}
      - {series: 'lockstep_quota_fullest_ratio{node="n2"}', values: 0.9x20}
    alert_rule_test:
      - alertname: LockstepQuotaNearlyFull
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: Replicated state on n2 uses more than 80% of a quota
              description: Run lockstep status to find the group. Delete data, or raise the heap of all members.

  - interval: 1m
    input_series:
      - {series: 'lockstep_disk_writable{node="n1"}', values: 1x20}
      - {series: 'lockstep_disk_writable{node="n2"}', values: 1x9 0x10}
    alert_rule_test:
      - alertname: LockstepDiskNotWritable
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical, node: n2}
            exp_annotations:
              summary: The disk of n2 is full or has failed
              description: Free space or repair the disk. Do not restart a node whose disk is full.

  - interval: 1m
    input_series:
      - {series: 'lockstep_groups_at_log_limit{node="n1"}', values: 0x20}
      - {series: 'lockstep_groups_at_log_limit{node="n2"}', values: 0x9 1x10}
    alert_rule_test:
      - alertname: LockstepGroupAtLogLimit
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical, node: n2}
            exp_annotations:
              summary: A group on n2 has used its share of the log
              description: Run lockstep status for the group and the remedy.

  - interval: 1m
    input_series:
      - {series: 'lockstep_timers_overdue_seconds{node="n1"}', values: 0x16 30+60x3}
      - {series: 'lockstep_timers_overdue_seconds{node="n2"}', values: 0x9 30+60x10}
    alert_rule_test:
      - alertname: LockstepTimersOverdue
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: Timers are overdue in a group that n2 leads
              description: Run lockstep doctor for the group and the cause.

  - interval: 1m
    input_series:
      - {series: 'lockstep_findings{node="n1", check="sync", severity="warning"}', values: 0x8 1x10 0}
      - {series: 'lockstep_findings{node="n2", check="sync", severity="warning"}', values: 1x20}
    alert_rule_test:
      - alertname: LockstepDiskSlow
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, check: sync}
            exp_annotations:
              summary: Log syncs on n2 are slow for its election timeout
              description: Run lockstep drain for the node, and check its disk.

  - interval: 1m
    input_series:
      - {series: 'lockstep_findings{node="n1", check="disk", severity="warning"}', values: 0x20}
      - {series: 'lockstep_findings{node="n2", check="disk", severity="warning"}', values: 0x9 1x10}
    alert_rule_test:
      - alertname: LockstepDiskSpaceLow
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, check: disk}
            exp_annotations:
              summary: A volume of n2 has little free space
              description: Run lockstep doctor for the volume, and enlarge it or remove other files from it.

  - interval: 1m
    input_series:
      - {series: 'lockstep_findings{node="n1", check="faults", severity="not_checked"}', values: 1x20}
      - {series: 'lockstep_findings{node="n2", check="faults", severity="critical"}', values: 1x20}
    alert_rule_test:
      - alertname: LockstepCriticalFinding
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: critical, node: n2, check: faults}
            exp_annotations:
              summary: The check faults of n2 has a critical finding
              description: Run lockstep doctor for the finding and its remedy.

  - interval: 1m
    input_series:
      - {series: 'lockstep_findings{node="n1", check="versions", severity="warning"}', values: 0x20 1x20}
      - {series: 'lockstep_findings{node="n2", check="zones", severity="warning"}', values: 1x40}
    alert_rule_test:
      - alertname: LockstepWarningFinding
        eval_time: 39m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, check: zones}
            exp_annotations:
              summary: The check zones of n2 has a warning
              description: Run lockstep doctor for the finding and its remedy.

  - interval: 1m
    input_series:
      - {series: 'lockstep_log_unsynced_seconds{node="n1"}', values: 0.01x20}
      - {series: 'lockstep_log_unsynced_seconds{node="n2"}', values: 0x9 5+60x10}
    alert_rule_test:
      - alertname: LockstepDiskStalled
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: Writes on n2 wait more than 1 s for the disk
              description: Run lockstep drain for the node, and check its disk.

  - interval: 1m
    input_series:
      - {series: 'lockstep_group_lag{node="n1", group="kv"}', values: 50x20}
      - {series: 'lockstep_group_lag{node="n2", group="kv"}', values: 0+2000x20}
    alert_rule_test:
      - alertname: LockstepFollowerLagging
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, group: kv}
            exp_annotations:
              summary: A follower of group kv is more than 10,000 entries behind
              description: Run lockstep status to find it, and check its disk and network.

  - interval: 1m
    input_series:
      - {series: 'lockstep_leaderships_total{node="n1", group="kv", here="false"}', values: 1x9 4x10}
      - {series: 'lockstep_leaderships_total{node="n2", group="kv", here="false"}', values: 0+1x20}
    alert_rule_test:
      - alertname: LockstepFrequentElections
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, group: kv}
            exp_annotations:
              summary: n2 keeps seeing new leaders of group kv
              description: Look for packet loss, slow syncs and garbage collection pauses.

  - interval: 1m
    input_series:
      - {series: 'lockstep_proposals_refused_total{node="n1", reason="OVERLOADED"}', values: 7x20}
      - {series: 'lockstep_proposals_refused_total{node="n2", reason="OVERLOADED"}', values: 0+60x20}
    alert_rule_test:
      - alertname: LockstepOverloaded
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, reason: OVERLOADED}
            exp_annotations:
              summary: n2 keeps refusing proposals
              description: Reduce the load, or find the slow stage in the latency metrics.

  - interval: 1m
    input_series:
      - {series: 'lockstep_snapshots_total{node="n1", event="failed"}', values: 0x20}
      - {series: 'lockstep_snapshots_total{node="n2", event="failed"}', values: 0x9 1x10}
    alert_rule_test:
      - alertname: LockstepSnapshotFailed
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, event: failed}
            exp_annotations:
              summary: A snapshot failed on n2
              description: The log grows until one succeeds. Check free space and the node's errors.

  - interval: 1m
    input_series:
      - {series: 'lockstep_clock_offset_seconds{node="n1"}', values: 0.1x20}
      - {series: 'lockstep_clock_offset_seconds{node="n2"}', values: 0x9 60x10}
    alert_rule_test:
      - alertname: LockstepClockOffset
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: The clock of n2 is more than 5 s from log time
              description: Check time synchronization on this node and the leader.

  - interval: 1m
    input_series:
      - {series: 'lockstep_findings{instance="n1", check="certificates", severity="warning"}', values: 0x20}
      - {series: 'lockstep_findings{instance="n2", check="certificates", severity="warning"}', values: 1x20}
    alert_rule_test:
      - alertname: LockstepCertificateExpiring
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, instance: n2}
            exp_annotations:
              summary: A certificate of n2 expires soon or is not valid
              description: Run lockstep doctor for the port, and replace the files.

  - interval: 1m
    input_series:
      - {series: 'lockstep_faults_total{node="n1", code="AMNESIA"}', values: 1x20}
      - {series: 'lockstep_faults_total{node="n2", code="AMNESIA"}', values: _x15 1x5}
    alert_rule_test:
      - alertname: LockstepFault
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, code: AMNESIA}
            exp_annotations:
              summary: n2 reported AMNESIA
              description: Look up the code in the troubleshooting guide.

  - interval: 1m
    input_series:
      - {series: 'lockstep_peers_refused_total{node="n1", code="WRONG_PEER"}', values: 1x20}
      - {series: 'lockstep_peers_refused_total{node="n2", code="WRONG_PEER"}', values: 1+1x20}
    alert_rule_test:
      - alertname: LockstepPeerRefused
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, code: WRONG_PEER}
            exp_annotations:
              summary: A connection of n2 was refused with WRONG_PEER
              description: Look up the code in the troubleshooting guide.

  - interval: 1m
    input_series:
      - {series: 'lockstep_backup_age_seconds{node="n1"}', values: 3000+60x20}
      - {series: 'lockstep_backup_age_seconds{node="n2"}', values: 7200+60x20}
      - {series: 'lockstep_backup_age_seconds{node="n3"}', values: Inf+0x20}
      - {series: 'lockstep_backup_age_seconds{node="n4"}', values: NaN+0x20}
      - {series: 'lockstep_backup_interval_seconds{node="n1"}', values: 3600x20}
      - {series: 'lockstep_backup_interval_seconds{node="n2"}', values: 3600x20}
      - {series: 'lockstep_backup_interval_seconds{node="n3"}', values: 3600x20}
      - {series: 'lockstep_backup_interval_seconds{node="n4"}', values: NaN+0x20}
      - {series: 'lockstep_backup_failing{node="n1"}', values: 0x60 1x10}
      - {series: 'lockstep_backup_failing{node="n2"}', values: 1x70}
    alert_rule_test:
      - alertname: LockstepBackupOverdue
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: n2 has no recent backup
              description: Check its backup volume, and GET /v1/backups for the last failure.
          - exp_labels: {severity: warning, node: n3}
            exp_annotations:
              summary: n3 has no recent backup
              description: Check its backup volume, and GET /v1/backups for the last failure.
      - alertname: LockstepBackupFailing
        eval_time: 69m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: Scheduled backups of n2 fail
              description: GET /v1/backups gives the reason.

  - interval: 1m
    input_series:
      - {series: 'lockstep_loop_stalls_total{node="n1", loop="core"}', values: 1x20}
      - {series: 'lockstep_loop_stalls_total{node="n2", loop="core"}', values: _x15 1x5}
    alert_rule_test:
      - alertname: LockstepLoopStalled
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2, loop: core}
            exp_annotations:
              summary: The core loop of n2 stalled
              description: The node's log has the stack.

  - interval: 1m
    input_series:
      - {series: 'lockstep_leases_lost_total{node="n1", group="new"}', values: _x15 0x5}
      - {series: 'lockstep_leases_lost_total{node="n1"}', values: 1x20}
      - {series: 'lockstep_leases_lost_total{node="n2"}', values: _x15 1x5}
    alert_rule_test:
      - alertname: LockstepLeaseLost
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, node: n2}
            exp_annotations:
              summary: n2 lost a lease, with its locks and keys
              description: Look for an outage, a long pause of the process or a revocation.

  - interval: 1m
    input_series:
      - {series: 'lockstep_shards_moves{node="n1", set="a", reason="QUEUED", blocked="false"}', values: 9x20}
      - {series: 'lockstep_shards_moves{node="n1", set="a", reason="NO_LEADER", blocked="true"}', values: 0x15 1x5}
      - {series: 'lockstep_shards_moves{node="n2", set="b", reason="HOST_DOWN", blocked="true"}', values: 2x20}
      - {series: 'lockstep_shards_moves{node="n3", set="b", reason="HOST_DOWN", blocked="true"}', values: 2x20}
    alert_rule_test:
      - alertname: LockstepShardMoveBlocked
        eval_time: 19m
        exp_alerts:
          - exp_labels: {severity: warning, set: b, reason: HOST_DOWN}
            exp_annotations:
              summary: Moves of the shard set b are blocked by HOST_DOWN
              description: Run lockstep shards status for the groups and the remedy.
