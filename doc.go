// Package scheduler is an embedded, durable job scheduler. It runs cron
// schedules, background jobs and workflows that survive crashes, with no
// external database or broker.
//
// Declare tasks, register their handlers and run the scheduler:
//
//	var SendEmail = scheduler.NewTask[Email, string]("email.send", scheduler.Timeout(time.Minute))
//
//	s, err := scheduler.New(
//		scheduler.WithEdition(2027),
//		scheduler.WithDataDir("data"),
//		scheduler.WithHandler(SendEmail, send),
//		scheduler.WithCron("clean-up", "0 3 * * *", cleanUp),
//	)
//	…
//	err = s.Run(ctx)
//
// Then enqueue runs from anywhere in the program:
//
//	run, err := SendEmail.Enqueue(ctx, s, Email{To: "a@example.com"})
//	result, err := run.Wait(ctx)
//
// # Concepts
//
//	Schedule ── Tick ──┐
//	                   ├──▶ Run ── waits in a Queue ──▶ Attempt ──▶ Handler
//	Task.Enqueue ──────┘     ▲                             │
//	                         └──── retry, lost worker ─────┘
//
// A [Task] is a kind of work, and a [Run] is one execution of it, made up of one
// or more attempts. A schedule creates a run at each tick of its [Trigger] and
// records every tick's outcome; see [Scheduler.Ticks].
//
// # API overview
//
// To define and run work:
//
//   - Start and stop: [New], [WithEdition], [WithDataDir], [Scheduler.Run], or [Scheduler.Start]
//     and [Scheduler.Shutdown]
//   - Tasks: [NewTask] and [WithHandler], [NewJob] and [WithFunc], [WithBatch],
//     [WithMiddleware], and [Scheduler.Add] to register them after New
//   - Enqueueing: [Task.Enqueue], [Scheduler.EnqueueMany], [Future.Wait], [In],
//     [Unique], [Debounce], [Scheduler.Reschedule]
//   - Failures: [Retry], [Timeout], [HeartbeatTimeout], [Permanent], [NewError],
//     [AtMostOnce], [WithOnFailed]
//   - Inside a handler: [Current], [Execution.IdempotencyKey], [Execution.Progress],
//     [Execution.Checkpoint], [Execution.Logger]
//   - Schedules: [WithCron], [WithSchedule], [WithScheduleFile], [Cron], [Every],
//     [Except], [Overlap], [CatchUp], [Scheduler.Schedule], [Scheduler.Backfill]
//   - A schedule per customer: [SchedulesOf] sets and deletes them from any client;
//     [Scheduler.FindSchedules] and [Scheduler.PauseSchedules] take a filter
//   - Billing: [OncePerMonth] with [CatchUpAll] gives each month one run, even if the
//     customer changes zone; see [docs/customers.md]
//   - Reminders: [At] and [Unique], then [Task.Find] and [Future.Reschedule]
//   - Workflows: [Task.Step], [Step], [Sleep], [WaitAll], [WaitAny], [Go],
//     [WaitUntil], [NewSignal],
//     [Undo], [Finally], [StrictRetry], [PauseOnFailure], [Version], [WithGraph]
//   - Output while a run executes: [NewStream], [Stream.Append], [Stream.Read]
//   - Requests to a workflow: [NewUpdate], [Update.Call], [Request.Reply]
//   - Replay: [Now], [Signal.Step], [WorkflowLogger]
//
// To control where and when it runs:
//
//   - Limits: [WithConcurrency], [WithQueue], [Queue], [InQueue], [Key], [Priority],
//     [WithTenant], [ForTenant], [WithoutOvertaking], [Scheduler.PauseQueue], [Scheduler.Lock]
//   - Placement: [Requires], [WithLabel], [Uses], [WithResource], [Broadcast]
//   - Autoscaling: [Scheduler.Demand], [Scheduler.DemandAhead]
//
// To operate the scheduler:
//
//   - Queries: [Scheduler.Get], [Task.Find], [Watch], [Scheduler.Runs], [Scheduler.Count],
//     [Scheduler.Ticks], [Scheduler.Logs], [Scheduler.Events]
//   - Diagnostics: [Scheduler.Explain], [Scheduler.ExplainTick], [Scheduler.Health],
//     [Scheduler.Lint], [Scheduler.CompareWithLastSuccess], [WithMeterProvider],
//     [WithTracerProvider], [SharedTrace]
//   - Before a deploy: [Check] finds the stored work that a build would break, and with
//     [WithWorkflowCheck] replays its workflows; see also [Scheduler.Check],
//     [WithAcceptedFindings] and [docs/changing.md]
//   - Crash reports: [WithCrashReports] identifies the run that crashed the process
//   - Intervening: [Scheduler.Cancel], [Scheduler.RetryNow], [Scheduler.RetryMany],
//     [Scheduler.PlanRetry], [Scheduler.RetrySteps], [Scheduler.Resolve], [Scheduler.ChangeRuns]
//   - Stored data: [WithRetention], [Retain], [Scheduler.DeleteMany], [WithCodec]
//   - Erasing a customer: [Scheduler.PreviewErasure], [Scheduler.EraseTenant], and then
//     [Scheduler.Purge] to clear the files at once; see [docs/retention.md]
//   - Clustering: [WithCluster], [WithApp], [Scheduler.Nodes], [Linearizable],
//     [Relaxed]
//   - Backups: [WithBackups], [WithSelfContainedBackups], [Scheduler.Backup], [Restore], [RestoreAt],
//     [WithAutoRestore]
//
// # Other packages
//
// Package [github.com/escapement-go/scheduler/service] is a complete main function: give
// it your handlers, and it runs a node or worker with flags, the console, metrics, health
// checks and graceful shutdown.
//
// Package [github.com/escapement-go/scheduler/worker/remote] connects stateless workers
// and clients over gRPC. It also attaches sites: clusters with their own data, such as
// regions or shops, that take runs from a hub and keep working while offline. See its
// WithHub and AcceptSites, and [Scheduler.RemoveSite].
//
// Others add a web console and HTTP API (console), programs, HTTP requests and containers
// as tasks (worker/exec), enqueueing in a SQL transaction (outbox), backups to object
// storage (offsite) and tests in virtual time (schedulertest).
//
// # Names that are easy to confuse
//
//   - [In] delays a run, and [At] gives it a due time. [After] is a trigger that
//     repeats, and [Scheduler.At] opens a view of the past.
//   - [Retry] sets a run's automatic retries. [Scheduler.RetryNow] resumes a failed
//     run, [Scheduler.RunAgain] enqueues a copy of a run, and [Scheduler.RunNow]
//     starts a schedule's task.
//   - [WithHandler] and [WithFunc] register ordinary workflows too. [WithGraph], also
//     named [WithWorkflow], is only for a static graph of steps.
//   - [WithLogger] sets the logger, and [WithLog] the Raft log store.
//   - [WithID] is a run option. The other With functions configure the scheduler.
//   - [By] names the author of a change for the audit log, and [Note] is the lowest
//     severity of [Scheduler.Lint].
//   - [Key] groups runs for limits and ordering. [Unique] rejects duplicates, and
//     [Execution.IdempotencyKey] is for the services that a handler calls.
//   - [Scheduler.Run] runs the scheduler, and [Scheduler.Runs] lists runs.
//   - [Canary] tries a new version of a schedule or, with [Scheduler.SetCanary], of
//     a task's workers.
//   - [ErrParked] means that the node has halted.
//
// # Guarantees
//
// With [WithDataDir], acknowledged writes are durable. Each tick has exactly one
// recorded outcome. A run has at most one valid lease at a time and one accepted
// result.
//
// Execution is at least once: a crash or network partition can cause a handler
// to run again. See [Execution.IdempotencyKey] and [Execution.Fence].
//
// # Handler errors
//
// Errors and panics are retried according to the task's [Backoff], which
// [Permanent], [RetryAfter] and [Snooze] override. When a handler's context is
// canceled, the cause is [ErrTimeout], [ErrCanceled], [ErrLeaseLost],
// [ErrPreempted] or [ErrShutdown].
//
// # Common write errors
//
// Any method that changes state can return [ErrClosed], [ErrNoLeader],
// [ErrOverloaded], [ErrStorage], [ErrParked] or the context's error. If the
// write may nevertheless have been committed, the error is [ErrOutcomeUnknown].
//
// # Graceful shutdown
//
// [Scheduler.Shutdown], which [Scheduler.Run] calls before returning:
//
//  1. Stops starting runs and releases prefetched ones.
//  2. Waits for handlers until its context is done, then cancels them with
//     [ErrShutdown]. Interrupted runs execute again without using a retry.
//  3. Persists results, stops [WithBackground] functions and closes the data
//     directory.
//
// Handlers can call the scheduler until they return. Later calls return
// [ErrClosed].
//
// # Compatibility
//
// Programs written against a release keep working: names are deprecated, never
// removed or changed. Data stored by a release opens in every later one. See
// [docs/compatibility.md] for the details, and [docs/upgrading.md] for the steps.
//
// A feature that requires a format level returns [ErrFormatLevel] until every
// node of the cluster has been upgraded to support it.
//
// [docs/customers.md]: https://github.com/escapement-go/scheduler/blob/main/docs/customers.md
// [docs/changing.md]: https://github.com/escapement-go/scheduler/blob/main/docs/changing.md
// [docs/retention.md]: https://github.com/escapement-go/scheduler/blob/main/docs/retention.md
// [docs/compatibility.md]: https://github.com/escapement-go/scheduler/blob/main/docs/compatibility.md
// [docs/upgrading.md]: https://github.com/escapement-go/scheduler/blob/main/docs/upgrading.md
package scheduler
