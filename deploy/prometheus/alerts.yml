# Scrape every node, ready or not, in a job named "lockstep". See ../README.md.
groups:
  - name: lockstep
    rules:
      - alert: LockstepNodeDown
        expr: up{job="lockstep"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}
          description: Run lockstep status, then restart the node. Replace it only if all groups serve without it.

      # A pending pod has no address, so Prometheus has no target for it. Only the other nodes notice.
      - alert: LockstepMemberUnreachable
        expr: |
          max by (job, namespace) (lockstep_findings{check="nodes", severity="warning"}) > 0
          unless on (job, namespace) up{job="lockstep"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The nodes cannot reach one of their members
          description: Run lockstep status to find it. Look for a pending pod, a lost machine or a broken link.

      - alert: LockstepNoNodes
        expr: absent(up{job="lockstep"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus can scrape no node of the job lockstep
          description: Check the nodes and the scrape configuration.

      - alert: LockstepNoLeader
        expr: max by (job, namespace, group) (lockstep_group_leads) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Group {{ $labels.group }} has no leader
          description: Run lockstep status, and start a majority of the voters.

      - alert: LockstepNotReady
        expr: lockstep_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} is not ready"
          description: The node's /ready lists the reasons.

      - alert: LockstepNotLive
        expr: lockstep_live == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} is blocked or has stopped"
          description: Keep its log and restart the process.

      - alert: LockstepReplicaStopped
        expr: lockstep_groups_stopped > 0
        labels: {severity: critical}
        annotations:
          summary: A replica on {{ $labels.node }} has stopped
          description: Run lockstep status for the fault and its remedy.

      - alert: LockstepDiskNotWritable
        expr: lockstep_disk_writable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The disk of {{ $labels.node }} is full or has failed
          description: Free space or repair the disk. Do not restart a node whose disk is full.

      - alert: LockstepDiskSpaceLow
        expr: lockstep_findings{check="disk", severity="warning"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A volume of {{ $labels.node }} has little free space
          description: Run lockstep doctor for the volume, and enlarge it or remove other files from it.

      - alert: LockstepGroupAtLogLimit
        expr: lockstep_groups_at_log_limit > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A group on {{ $labels.node }} has used its share of the log
          description: Run lockstep status for the group and the remedy.

      - alert: LockstepDiskSlow
        expr: lockstep_findings{check="sync", severity="warning"} > 0
        for: 15m # one slow sync is reported for ten minutes
        labels: {severity: warning}
        annotations:
          summary: Log syncs on {{ $labels.node }} are slow for its election timeout
          description: Run lockstep drain for the node, and check its disk.

      - alert: LockstepDiskStalled
        expr: lockstep_log_unsynced_seconds > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Writes on {{ $labels.node }} wait more than 1 s for the disk
          description: Run lockstep drain for the node, and check its disk.

      - alert: LockstepFollowerLagging
        expr: lockstep_group_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A follower of group {{ $labels.group }} is more than 10,000 entries behind
          description: Run lockstep status to find it, and check its disk and network.

      - alert: LockstepFrequentElections
        expr: sum without (here) (increase(lockstep_leaderships_total{group!=""}[15m])) > 6
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} keeps seeing new leaders of group {{ $labels.group }}"
          description: Look for packet loss, slow syncs and garbage collection pauses.

      - alert: LockstepOverloaded
        expr: rate(lockstep_proposals_refused_total{reason="OVERLOADED"}[2m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} keeps refusing proposals"
          description: Reduce the load, or find the slow stage in the latency metrics.

      - alert: LockstepQuotaNearlyFull
        expr: lockstep_quota_fullest_ratio > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Replicated state on {{ $labels.node }} uses more than 80% of a quota
          description: Run lockstep status to find the group. Delete data, or raise the heap of all members.

      - alert: LockstepTimersOverdue
        expr: lockstep_timers_overdue_seconds > 15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Timers are overdue in a group that {{ $labels.node }} leads
          description: Run lockstep doctor for the group and the cause.

      - alert: LockstepSnapshotFailed
        expr: increase(lockstep_snapshots_total{event="failed"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: A snapshot failed on {{ $labels.node }}
          description: The log grows until one succeeds. Check free space and the node's errors.

      - alert: LockstepClockOffset
        expr: lockstep_clock_offset_seconds > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.node }} is more than 5 s from log time
          description: Check time synchronization on this node and the leader.

      - alert: LockstepCertificateExpiring
        expr: sum without (check, severity) (lockstep_findings{check="certificates", severity!="not_checked"}) > 0
        labels: {severity: warning}
        annotations:
          summary: A certificate of {{ $labels.instance }} expires soon or is not valid
          description: Run lockstep doctor for the port, and replace the files.

      # The age is infinite without a good set, and NaN without a schedule.
      - alert: LockstepBackupOverdue
        expr: lockstep_backup_age_seconds > 2 * lockstep_backup_interval_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} has no recent backup"
          description: Check its backup volume, and GET /v1/backups for the last failure.

      - alert: LockstepBackupFailing
        expr: lockstep_backup_failing == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Scheduled backups of {{ $labels.node }} fail
          description: GET /v1/backups gives the reason.

      # Every host reports the moves of the whole set.
      - alert: LockstepShardMoveBlocked
        expr: max by (job, namespace, set, reason) (lockstep_shards_moves{blocked="true"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Moves of the shard set {{ $labels.set }} are blocked by {{ $labels.reason }}
          description: Run lockstep shards status for the groups and the remedy.

      # These two cover the remaining findings. A critical one may also have an alert above.
      - alert: LockstepCriticalFinding
        expr: lockstep_findings{severity="critical", check!="certificates"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The check {{ $labels.check }} of {{ $labels.node }} has a critical finding
          description: Run lockstep doctor for the finding and its remedy.

      - alert: LockstepWarningFinding
        expr: lockstep_findings{severity="warning", check!~"sync|disk|quota|certificates|backup|timers"} > 0
        for: 30m # longer than a rolling upgrade
        labels: {severity: warning}
        annotations:
          summary: The check {{ $labels.check }} of {{ $labels.node }} has a warning
          description: Run lockstep doctor for the finding and its remedy.

      # These counters can first appear with the value 1, which increase() alone would miss.
      - alert: LockstepFault
        expr: |
          increase(lockstep_faults_total[10m]) > 0
          or (lockstep_faults_total > 0 unless last_over_time(lockstep_faults_total[1h] offset 10m))
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} reported {{ $labels.code }}"
          description: Look up the code in the troubleshooting guide.

      - alert: LockstepPeerRefused
        expr: |
          increase(lockstep_peers_refused_total[10m]) > 0
          or (lockstep_peers_refused_total > 0 unless last_over_time(lockstep_peers_refused_total[1h] offset 10m))
        labels: {severity: warning}
        annotations:
          summary: A connection of {{ $labels.node }} was refused with {{ $labels.code }}
          description: Look up the code in the troubleshooting guide.

      - alert: LockstepLoopStalled
        expr: |
          increase(lockstep_loop_stalls_total[10m]) > 0
          or (lockstep_loop_stalls_total > 0 unless last_over_time(lockstep_loop_stalls_total[1h] offset 10m))
        labels: {severity: warning}
        annotations:
          summary: The {{ $labels.loop }} loop of {{ $labels.node }} stalled
          description: The node's log has the stack.

      - alert: LockstepLeaseLost
        expr: |
          increase(lockstep_leases_lost_total[10m]) > 0
          or (lockstep_leases_lost_total > 0 unless last_over_time(lockstep_leases_lost_total[1h] offset 10m))
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} lost a lease, with its locks and keys"
          description: Look for an outage, a long pause of the process or a revocation.
