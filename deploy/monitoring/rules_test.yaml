# Unless a test has a name, its alert must be inactive at 10 minutes and firing at 30.
rule_files: [rules.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'escapement_leader{instance="a"}', values: 1x10 stale}
      - {series: 'escapement_leader{instance="b"}', values: 0x30}
    alert_rule_test:
      - {alertname: NoLeader, eval_time: 10m}
      - alertname: NoLeader
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "The cluster has no leader; no runs can start"}

  - interval: 1m
    input_series:
      - {series: 'escapement_node_ready{instance="a"}', values: 1x7 0 0 0 1 0x20}
    alert_rule_test:
      - {alertname: NodeNotReady, eval_time: 10m}
      - alertname: NodeNotReady
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a is not ready"}

  - interval: 1m
    input_series:
      - {series: 'escapement_node_contact_age_seconds{node="b"}', values: 0x10 60+60x20}
    alert_rule_test:
      - {alertname: NodeUnreachable, eval_time: 10m}
      - alertname: NodeUnreachable
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, node: b}
            exp_annotations: {summary: "Node b is unreachable"}

  - interval: 1m
    input_series:
      - {series: 'escapement_node_clock_offset_seconds{node="b"}', values: 0.01x10 -2592000x20}
    alert_rule_test:
      - {alertname: ClockSkew, eval_time: 10m}
      - alertname: ClockSkew
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, node: b}
            exp_annotations: {summary: "The clock of node b differs from the leader's"}

  - interval: 1m
    input_series:
      - {series: 'escapement_commit_duration_seconds_bucket{le="0.1"}', values: 0+60x10 600x30}
      - {series: 'escapement_commit_duration_seconds_bucket{le="1"}', values: 0+60x40}
      - {series: 'escapement_commit_duration_seconds_bucket{le="+Inf"}', values: 0+60x40}
    alert_rule_test:
      - {alertname: SlowCommits, eval_time: 10m}
      - alertname: SlowCommits
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "p99 commit latency is above 100 ms"}

  - interval: 1m
    input_series:
      - {series: 'escapement_dispatcher_rebuilds_total{instance="a"}', values: 0x10 1x100}
    alert_rule_test:
      - {alertname: DispatcherRebuilt, eval_time: 10m}
      - alertname: DispatcherRebuilt
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a recovered from an internal error; see its log"}
      - {alertname: DispatcherRebuilt, eval_time: 90m}

  - interval: 1m
    input_series:
      - {series: 'escapement_flush_errors_total{instance="a"}', values: 0x10 1+1x20}
    alert_rule_test:
      - {alertname: DiskWriteErrors, eval_time: 10m}
      - alertname: DiskWriteErrors
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a cannot write to its data directory"}

  - interval: 1m
    input_series:
      - {series: 'escapement_disk_free_bytes{instance="a"}', values: 5000000000x10 1000000x20}
    alert_rule_test:
      - {alertname: DiskSpaceLow, eval_time: 10m}
      - alertname: DiskSpaceLow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: "a has less than 1 GiB of free disk space"}

  - interval: 1m
    input_series:
      - {series: 'escapement_disk_free_bytes{instance="a"}', values: 9000000000-100000000x30}
      - {series: 'escapement_disk_free_bytes{instance="b"}', values: 9000000000-1000x30}
    alert_rule_test:
      - {alertname: DiskFillingUp, eval_time: 10m}
      - alertname: DiskFillingUp
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: "a will run out of disk space within four hours"}

  - interval: 1m
    input_series:
      - {series: 'escapement_certificate_remaining_seconds{instance="a",listener="grpc"}', values: 3600-60x60}
      - {series: 'escapement_certificate_lifetime_seconds{instance="a",listener="grpc"}', values: 3600x60}
    alert_rule_test:
      - {alertname: CertificateExpiring, eval_time: 50m}
      - alertname: CertificateExpiring
        eval_time: 54m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, listener: grpc}
            exp_annotations: {summary: "The grpc certificate of a needs renewal"}

  - interval: 1m
    input_series:
      - {series: 'escapement_backup_failing{instance="a",destination="local"}', values: 0x9 1 0 1x20}
    alert_rule_test:
      - {alertname: BackupFailing, eval_time: 10m}
      - alertname: BackupFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, destination: local}
            exp_annotations: {summary: "local backups of a are failing"}

  - interval: 1m
    input_series:
      - {series: 'escapement_backup_age_seconds{destination="local"}', values: 93000+60x30}
    alert_rule_test:
      - {alertname: BackupStale, eval_time: 10m}
      - alertname: BackupStale
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, destination: local}
            exp_annotations: {summary: "The latest local backup is more than 26 hours old"}

  - interval: 1m
    input_series:
      - {series: 'escapement_backup_age_seconds{destination="local"}', values: 3000x30}
      - {series: 'escapement_backup_age_seconds{destination="offsite"}', values: 1x15 30+30x15}
    alert_rule_test:
      - {alertname: OffsiteBackupLagging, eval_time: 10m}
      - alertname: OffsiteBackupLagging
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "The off-site backup is more than a minute behind"}

  - interval: 1m
    input_series:
      - {series: 'escapement_runs_finished_total{task="mail",state="failed"}', values: _x25 1x5}
      - {series: 'escapement_runs_finished_total{task="sync",state="succeeded"}', values: 0+5x30}
    alert_rule_test:
      - {alertname: RunsFailing, eval_time: 10m}
      - alertname: RunsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, task: mail}
            exp_annotations: {summary: "Runs of mail failed permanently"}

  - interval: 1m
    input_series:
      - {series: 'escapement_attempts_failed_total{task="mail"}', values: 0x10 5+5x20}
      - {series: 'escapement_attempts_finished_total{task="mail",outcome="failed"}', values: _x11 5+5x20}
      - {series: 'escapement_attempts_failed_total{task="sync"}', values: 0+1x30}
      - {series: 'escapement_attempts_finished_total{task="sync",outcome="failed"}', values: 0+1x30}
      - {series: 'escapement_attempts_finished_total{task="sync",outcome="succeeded"}', values: 0+9x30}
    alert_rule_test:
      - {alertname: AttemptsFailing, eval_time: 10m}
      - alertname: AttemptsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, task: mail}
            exp_annotations: {summary: "Most attempts of mail are failing"}

  - interval: 1m
    input_series:
      - {series: 'escapement_schedule_failures{schedule="payroll",instance="a"}', values: 0x10 1x10 stale}
      - {series: 'escapement_schedule_failures{schedule="payroll",instance="b"}', values: _x22 1x10}
    alert_rule_test:
      - {alertname: ScheduleFailing, eval_time: 10m}
      - alertname: ScheduleFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, schedule: payroll}
            exp_annotations: {summary: "The latest run of schedule payroll failed"}

  - interval: 1m
    input_series:
      - {series: 'escapement_schedule_skips{schedule="payroll"}', values: 0x8 1 2 0 1+1x20}
    alert_rule_test:
      - {alertname: ScheduleSkipping, eval_time: 10m}
      - alertname: ScheduleSkipping
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, schedule: payroll}
            exp_annotations: {summary: "Schedule payroll is skipping ticks because an earlier run has not finished"}

  - interval: 1m
    input_series:
      - {series: 'escapement_schedule_success_age_seconds{schedule="heartbeat"}', values: 6000+60x30}
    alert_rule_test:
      - {alertname: ScheduleStale, eval_time: 10m}
      - alertname: ScheduleStale
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, schedule: heartbeat}
            exp_annotations: {summary: "Schedule heartbeat has not succeeded for two hours"}

  - interval: 1m
    input_series:
      - {series: 'escapement_queue_oldest_age_seconds{queue="mail"}', values: 5x10 60+60x20}
    alert_rule_test:
      - {alertname: QueueBacklog, eval_time: 10m}
      - alertname: QueueBacklog
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, queue: mail}
            exp_annotations: {summary: "A run of queue mail has been ready for more than five minutes"}

  - interval: 1m
    input_series:
      - {series: 'escapement_queue_held{queue="partner"}', values: 1x30}
      - {series: 'escapement_queue_overdue_holds{queue="partner"}', values: 0x20 1x10}
    alert_rule_test:
      - {alertname: HoldOverdue, eval_time: 15m}
      - alertname: HoldOverdue
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, queue: partner}
            exp_annotations: {summary: "Queue partner or one of its keys is on hold for longer than announced"}

  - interval: 1m
    input_series:
      - {series: 'escapement_run_start_lateness_seconds_bucket{le="1"}', values: 0+60x10 600x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{le="5"}', values: 0+60x40}
      - {series: 'escapement_run_start_lateness_seconds_bucket{le="+Inf"}', values: 0+60x40}
    alert_rule_test:
      - {alertname: HighStartLatency, eval_time: 10m}
      - alertname: HighStartLatency
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "p99 start lateness is above one second"}

  - interval: 1m
    input_series:
      - {series: 'escapement_sites{state="disconnected"}', values: 1x9 0x20}
      - {series: 'escapement_sites{state="silent"}', values: 0x9 1x20}
    alert_rule_test:
      - {alertname: SitesUnavailable, eval_time: 9m}
      - alertname: SitesUnavailable
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, state: silent}
            exp_annotations: {summary: "Some sites are silent; escapement status names them"}

  - name: an objective pages once, through a change of leader
    interval: 1m
    input_series:
      - {series: 'escapement_objective_missed{task="mail",instance="a"}', values: 0x10 1x9 stale}
      - {series: 'escapement_objective_missed{task="mail",instance="b"}', values: _x22 1x10 0x10}
      # A restart, after which the catch-up succeeds.
      - {series: 'escapement_objective_missed{task="report",instance="a"}', values: 0x8 1 0x10 stale}
    alert_rule_test:
      - {alertname: ObjectiveMissed, eval_time: 9m}
      - {alertname: ObjectiveMissed, eval_time: 10m}
      - &mailMisses
        alertname: ObjectiveMissed
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: critical, task: mail}
            exp_annotations: {summary: "Task mail misses its objective; escapement status names the cause"}
      - {<<: *mailMisses, eval_time: 21m}
      - {<<: *mailMisses, eval_time: 22m}
      - {alertname: ObjectiveMissed, eval_time: 33m}

  - name: guesses skip a task with an objective, also without a leader
    interval: 1m
    input_series:
      - {series: 'escapement_objective_missed{task="hook",instance="a"}', values: 0x25 stale}
      - {series: 'escapement_runs_finished_total{task="hook",state="failed"}', values: 0+5x30}
      - {series: 'escapement_runs_finished_total{task="refund",state="failed"}', values: _x25 1x5}
      - {series: 'escapement_attempts_failed_total{task="hook"}', values: 0+5x30}
      - {series: 'escapement_attempts_finished_total{task="hook",outcome="failed"}', values: 0+5x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="hook",le="1"}', values: 0x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="hook",le="5"}', values: 0+60x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="hook",le="+Inf"}', values: 0+60x30}
    alert_rule_test:
      - {alertname: AttemptsFailing, eval_time: 30m}
      - {alertname: HighStartLatency, eval_time: 30m}
      - alertname: RunsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, task: refund}
            exp_annotations: {summary: "Runs of refund failed permanently"}

  - name: guesses that name no task are info beside an objective
    interval: 1m
    input_series:
      - {series: 'escapement_objective_missed{task="sync"}', values: 0x30}
      - {series: 'escapement_schedule_failures{schedule="sync-acme"}', values: 1x30}
      - {series: 'escapement_schedule_skips{schedule="sync-acme"}', values: 1x30}
      - {series: 'escapement_queue_oldest_age_seconds{queue="bulk"}', values: 0+60x30}
    alert_rule_test:
      - alertname: ScheduleFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: info, schedule: sync-acme}
            exp_annotations: {summary: "The latest run of schedule sync-acme failed"}
      - alertname: ScheduleSkipping
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: info, schedule: sync-acme}
            exp_annotations: {summary: "Schedule sync-acme is skipping ticks because an earlier run has not finished"}
      - alertname: QueueBacklog
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: info, queue: bulk}
            exp_annotations: {summary: "A run of queue bulk has been ready for more than five minutes"}

  - name: lasting failures that retries hide
    interval: 1m
    input_series:
      - {series: 'escapement_objective_missed{task="mail"}', values: 0x60}
      - {series: 'escapement_attempts_failed_total{task="mail"}', values: 0+3x60}
      - {series: 'escapement_attempts_finished_total{task="mail"}', values: 0+10x60}
      - {series: 'escapement_attempts_failed_total{task="sync"}', values: 0+1x60}
      - {series: 'escapement_attempts_finished_total{task="sync"}', values: 0+10x60}
      - {series: 'escapement_attempts_failed_total{task="rare"}', values: 0+0.1x60}
      - {series: 'escapement_attempts_finished_total{task="rare"}', values: 0+0.2x60}
    alert_rule_test:
      - {alertname: ManyFailedAttempts, eval_time: 10m}
      - alertname: ManyFailedAttempts
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: info, task: mail}
            exp_annotations: {summary: "Over a fifth of the attempts of mail fail, which retries may hide"}

  - name: rejected enqueues, other than duplicates
    interval: 1m
    input_series:
      - {series: 'escapement_enqueues_rejected_total{task="mail",reason="overloaded"}', values: _x25 1x30}
      - {series: 'escapement_enqueues_rejected_total{task="sync",reason="conflict"}', values: 0+5x55}
    alert_rule_test:
      - {alertname: EnqueuesRejected, eval_time: 10m}
      - alertname: EnqueuesRejected
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: info, task: mail, reason: overloaded}
            exp_annotations: {summary: "Calls to enqueue mail were rejected: overloaded"}
      - {alertname: EnqueuesRejected, eval_time: 50m}

  - name: a hold raises no warning
    interval: 1m
    input_series:
      - {series: 'escapement_queue_held_keys{queue="crm"}', values: 1x30}
      - {series: 'escapement_attempts_failed_total{task="push"}', values: 0+5x30}
      - {series: 'escapement_attempts_finished_total{task="push",outcome="retry_after"}', values: 0+5x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="1"}', values: 0x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="5"}', values: 0+60x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="+Inf"}', values: 0+60x30}
    alert_rule_test:
      - {alertname: AttemptsFailing, eval_time: 30m}
      - {alertname: HighStartLatency, eval_time: 30m}

  - name: refusals without a hold are reported
    interval: 1m
    input_series:
      - {series: 'escapement_queue_held_keys{queue="crm"}', values: 0x30}
      - {series: 'escapement_attempts_failed_total{task="push"}', values: 0+5x30}
      - {series: 'escapement_attempts_finished_total{task="push",outcome="retry_after"}', values: 0+5x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="1"}', values: 0x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="5"}', values: 0+60x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="+Inf"}', values: 0+60x30}
    alert_rule_test:
      - alertname: AttemptsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, task: push}
            exp_annotations: {summary: "Most attempts of push are failing"}
      - alertname: HighStartLatency
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "p99 start lateness is above one second"}

  - name: a hold hides no other failures
    interval: 1m
    input_series:
      - {series: 'escapement_queue_held_keys{queue="crm"}', values: 1x30}
      - {series: 'escapement_attempts_failed_total{task="push"}', values: 0+5x30}
      - {series: 'escapement_attempts_finished_total{task="push",outcome="failed"}', values: 0+5x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="1"}', values: 0x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="5"}', values: 0+60x30}
      - {series: 'escapement_run_start_lateness_seconds_bucket{task="push",le="+Inf"}', values: 0+60x30}
    alert_rule_test:
      - alertname: AttemptsFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, task: push}
            exp_annotations: {summary: "Most attempts of push are failing"}
      - alertname: HighStartLatency
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations: {summary: "p99 start lateness is above one second"}
