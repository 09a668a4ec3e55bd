# These rules assume one cluster. For several, add your cluster label to each
# aggregation.
#
# Page on the severity critical, and file a ticket for warning and info.
groups:
  - name: escapement
    rules:
      # The tasks that have an objective. Only the leader reports them, so the
      # range outlasts a change of leader.
      - record: escapement:objective:declared
        expr: group by (task) (last_over_time(escapement_objective_missed[15m]))

      # The tasks that were refused (RetryAfter) around a hold. The ranges cover
      # an hour's hold and its backlog. The first refusal creates the series.
      - record: escapement:hold:refused
        expr: |
          group by (task) (
            increase(escapement_attempts_finished_total{outcome="retry_after"}[2h]) > 0
            or (escapement_attempts_finished_total{outcome="retry_after"} unless escapement_attempts_finished_total offset 2h) > 0
          )
          and on () (max_over_time(escapement_queue_held[1h]) > 0 or max_over_time(escapement_queue_held_keys[1h]) > 0)

      - alert: ObjectiveMissed
        # The range keeps the alert firing during a change of leader.
        expr: max by (task) (last_over_time(escapement_objective_missed[2m])) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Task {{ $labels.task }} misses its objective; escapement status names the cause"}

      - alert: NoLeader
        expr: sum(escapement_leader) < 1 or absent(escapement_leader)
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The cluster has no leader; no runs can start"}

      - alert: NodeNotReady
        expr: escapement_node_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is not ready"}

      - alert: NodeUnreachable
        # The remaining nodes still report that they are ready.
        expr: max by (node) (escapement_node_contact_age_seconds) > 60
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} is unreachable"}

      - alert: ClockSkew
        # Use your MaxClockSkew if it is not the default.
        expr: max by (node) (abs(escapement_node_clock_offset_seconds)) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The clock of node {{ $labels.node }} differs from the leader's"}

      - alert: SlowCommits
        expr: histogram_quantile(0.99, sum by (le) (rate(escapement_commit_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "p99 commit latency is above 100 ms"}

      - alert: DiskWriteErrors
        expr: increase(escapement_flush_errors_total[5m]) > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot write to its data directory"}

      - alert: DispatcherRebuilt
        expr: increase(escapement_dispatcher_rebuilds_total[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} recovered from an internal error; see its log"}

      - alert: DiskSpaceLow
        expr: escapement_disk_free_bytes < 2^30
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has less than 1 GiB of free disk space"}

      - alert: DiskFillingUp
        expr: predict_linear(escapement_disk_free_bytes[1h], 4 * 3600) < 0
        for: 20m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} will run out of disk space within four hours"}

      - alert: CertificateExpiring
        expr: escapement_certificate_remaining_seconds < escapement_certificate_lifetime_seconds / 8
        labels: {severity: warning}
        annotations: {summary: "The {{ $labels.listener }} certificate of {{ $labels.instance }} needs renewal"}

      - alert: BackupFailing
        expr: escapement_backup_failing == 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.destination }} backups of {{ $labels.instance }} are failing"}

      - alert: BackupStale
        # Allows for daily backups. Lower it to about twice your interval.
        expr: min by (destination) (escapement_backup_age_seconds) > 26 * 3600
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The latest {{ $labels.destination }} backup is more than 26 hours old"}

      - alert: OffsiteBackupLagging
        # A slow store falls behind without failing any request.
        expr: max(escapement_backup_age_seconds{destination="offsite"}) > 60
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The off-site backup is more than a minute behind"}

      - alert: RunsFailing
        # increase() misses a task's first failure, which creates the series.
        expr: |
          (
            sum by (task) (increase(escapement_runs_finished_total{state="failed"}[15m])) > 0
            or sum by (task) (escapement_runs_finished_total{state="failed"} unless escapement_runs_finished_total offset 15m) > 0
          ) unless escapement:objective:declared
        labels: {severity: warning}
        annotations: {summary: "Runs of {{ $labels.task }} failed permanently"}

      - alert: AttemptsFailing
        # Fires hours before the runs exhaust their retries.
        expr: |
          sum by (task) (rate(escapement_attempts_failed_total[10m]))
          / sum by (task) (rate(escapement_attempts_finished_total[10m])) > 0.5
          and sum by (task) (increase(escapement_attempts_failed_total[10m])) >= 3
          unless escapement:objective:declared
          unless (
            sum by (task) (rate(escapement_attempts_finished_total{outcome="retry_after"}[10m]))
            / sum by (task) (rate(escapement_attempts_failed_total[10m])) > 0.5
            and escapement:hold:refused
          )
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "Most attempts of {{ $labels.task }} are failing"}

      - alert: ManyFailedAttempts
        # An objective ignores these failures as long as a retry succeeds in time.
        expr: |
          sum by (task) (rate(escapement_attempts_failed_total[30m]))
          / sum by (task) (rate(escapement_attempts_finished_total[30m])) > 0.2
          and sum by (task) (increase(escapement_attempts_failed_total[30m])) >= 10
        for: 30m
        labels: {severity: info}
        annotations: {summary: "Over a fifth of the attempts of {{ $labels.task }} fail, which retries may hide"}

      - alert: EnqueuesRejected
        # A conflict is usually an intended duplicate. The first rejection creates the series.
        expr: |
          sum by (task, reason) (increase(escapement_enqueues_rejected_total{reason!="conflict"}[15m])) > 0
          or sum by (task, reason) (escapement_enqueues_rejected_total{reason!="conflict"} unless escapement_enqueues_rejected_total offset 15m) > 0
        labels: {severity: info}
        annotations: {summary: "Calls to enqueue {{ $labels.task }} were rejected: {{ $labels.reason }}"}

      - alert: ScheduleFailing
        expr: max by (schedule) (escapement_schedule_failures) > 0
        # The series of schedules and queues name no task, so their rules cannot
        # skip those with an objective. They become info once any task has one.
        labels: &infoWithObjectives
          severity: '{{ if query "escapement:objective:declared" }}info{{ else }}warning{{ end }}'
        annotations: {summary: "The latest run of schedule {{ $labels.schedule }} failed"}

      - alert: ScheduleSkipping
        expr: max by (schedule) (escapement_schedule_skips) > 0
        for: 5m
        labels: *infoWithObjectives
        annotations: {summary: "Schedule {{ $labels.schedule }} is skipping ticks because an earlier run has not finished"}

      - alert: ScheduleStale
        # Copy this rule for each important schedule, with a limit above its period.
        expr: max by (schedule) (escapement_schedule_success_age_seconds{schedule="heartbeat"}) > 2 * 3600
        labels: {severity: warning}
        annotations: {summary: "Schedule {{ $labels.schedule }} has not succeeded for two hours"}

      - alert: QueueBacklog
        # Adjust this to your latency target.
        expr: max by (queue) (escapement_queue_oldest_age_seconds) > 300
        labels: *infoWithObjectives
        annotations: {summary: "A run of queue {{ $labels.queue }} has been ready for more than five minutes"}

      - alert: HoldOverdue
        expr: max by (queue) (escapement_queue_overdue_holds) > 0
        labels: {severity: warning}
        annotations: {summary: "Queue {{ $labels.queue }} or one of its keys is on hold for longer than announced"}

      # Python workers export no metrics, so their runs do not count here.
      - alert: HighStartLatency
        expr: |
          histogram_quantile(0.99, sum by (le) (
            rate(escapement_run_start_lateness_seconds_bucket[5m])
            unless on (task) (escapement:objective:declared or escapement:hold:refused)
          )) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "p99 start lateness is above one second"}

      - alert: SitesUnavailable
        expr: max by (state) (escapement_sites{state=~"silent|refused"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "Some sites are {{ $labels.state }}; escapement status names them"}
