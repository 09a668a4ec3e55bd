// Package telemetry defines the scheduler's OpenTelemetry metrics and traces, and
// delivers its logs. It never uses the global providers.
//
// # Metrics
//
// Counters are cumulative since [New]. Histograms lag by up to 100 ms.
//
//	name                                kind       unit       attributes      meaning
//	escapement.runs.enqueued            counter    {run}      task            runs added, by a call or by a schedule
//	escapement.enqueues.rejected        counter    {call}     task, reason    calls to enqueue that this process rejected
//	escapement.runs.started             counter    {run}      task            attempts whose handler was started
//	escapement.runs.finished            counter    {run}      task, state     runs that reached a final state
//	escapement.run.wait                 histogram  s          task            from a run's due time to its lease; from the leader
//	escapement.run.start_lateness       histogram  s          task            from a run's due time to its start
//	escapement.attempts.finished        counter    {attempt}  task, outcome   attempts that ended
//	escapement.attempt.duration         histogram  s          task, outcome   from start to end of an attempt
//	escapement.report.delay             histogram  s                          from the end of an attempt until that is on disk
//	escapement.leases.ended             counter    {lease}    outcome         leases that ended, by outcome
//	escapement.ticks                    counter    {tick}     outcome         entries added to the history of schedule ticks
//	escapement.commit.duration          histogram  s                          from a batch's encoding to its responses
//	escapement.commit.batch_size        histogram  {command}                  commands in a batch
//	escapement.commit.entry_size        histogram  By                         encoded size of a batch
//	escapement.flush.duration           histogram  s                          writing a flush to disk
//	escapement.flush.rows               histogram  {row}                      rows written by a flush
//	escapement.flush.errors             counter    {error}                    flushes that failed
//	escapement.outbox.duplicates        counter    {row}      task            outbox rows dropped as duplicates
//	escapement.leader                   updown     {leader}                   1 while this process leads, else 0
//	escapement.dispatcher.rebuilds      counter    {rebuild}                  times an internal error made this process rebuild its dispatcher
//	escapement.leader.changes           counter    {change}                   times this process won or lost leadership
//	escapement.queue.depth              updown     {run}      queue, state    unfinished runs of a queue; from the leader
//	escapement.queue.oldest_age         gauge      s          queue           wait of a queue's oldest ready run; from the leader
//	escapement.queue.oldest_due_age     gauge      s          queue           the same, including runs behind an ordered key; from the leader
//	escapement.queue.upcoming_runs      gauge      {run}      queue           runs due within five minutes; from the leader
//	escapement.queue.upcoming_peak      gauge      {slot}     queue           additional slots to start them on time; from the leader
//	escapement.queue.upcoming_work      gauge      s          queue           their estimated total duration; from the leader
//	escapement.queue.held               gauge      {queue}    queue           1 while RetryAfter holds the queue; from the leader
//	escapement.queue.held_keys          gauge      {key}      queue           keys that RetryAfter holds; from the leader
//	escapement.queue.overdue_holds      gauge      {hold}     queue           holds that last longer than announced; from the leader
//	escapement.worker.slots             updown     {slot}     state           handler concurrency of this process, used and free
//	escapement.worker.unreported        updown     {attempt}                  finished attempts not yet committed
//	escapement.worker.contact_age       gauge      s                          since a remote worker disconnected, or 0
//	escapement.node.contact_age         gauge      s          node            since another node's last heartbeat; from the leader
//	escapement.node.clock_offset        gauge      s          node            another node's wall clock minus the leader's; from the leader
//	escapement.node.clock_drift         gauge      s/s        node            rate of change of the offset; from the leader
//	escapement.attempts.failed          counter    {attempt}  task            failed attempts, whether or not they are retried
//	escapement.node.ready               gauge      {node}                     1 while this node is ready, otherwise 0
//	escapement.disk.free                gauge      By                         space available in the data directory
//	escapement.certificate.remaining    gauge      s          listener        time until the certificate expires; negative afterward
//	escapement.certificate.lifetime     gauge      s          listener        length of the certificate's validity period
//	escapement.backup.age               gauge      s          destination     time since the latest backup, or since startup if there is none
//	escapement.backup.failing           gauge      {backup}   destination     1 if the latest backup attempt failed, otherwise 0
//	escapement.sites                    gauge      {site}     state           a hub's sites: connected, disconnected, silent or refused
//	escapement.schedule.success_age     gauge      s          schedule        time since the last successful tick, or since creation; from the leader
//	escapement.schedule.failures        gauge      {run}      schedule        failed runs since the last success; from the leader
//	escapement.schedule.skips           gauge      {tick}     schedule        consecutive ticks skipped for an unfinished run; from the leader
//	escapement.schedule_files.rejected  updown     {node}                     1 while this node rejects its schedule files or sources, else 0
//
// Run IDs are never metric attributes. Tasks, queues and schedules beyond the first
// 1,000 are reported as [Other]. With more than a few hundred tasks, also raise the SDK's limit
// of 2,000 attribute sets using WithCardinalityLimit. Additive values are counters,
// so schedulers that share a provider report their sum.
//
// # Traces
//
//	span             kind       parent         attributes
//	enqueue <task>   producer   the caller's   escapement.task, escapement.enqueue.runs
//	run <task>       consumer   none           escapement.task, escapement.run.id, escapement.attempt, escapement.outcome
//	step <name>      internal   the handler's  escapement.step
//
// An attempt may start days later, so it begins a new trace linked to the enqueue
// span. With [store.Spec].SharedTrace it is instead a child of the span that enqueued or
// declared the run, and only then do inline steps have spans. See also [ContinuingProvider].
//
// Failed spans have the Error status, the error's message and error.type.
package telemetry
