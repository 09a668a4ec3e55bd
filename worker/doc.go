// Package worker executes attempts.
//
// Applications need no name from this package. The root package registers handlers,
// and has its own Permanent, RetryAfter and Snooze. Package worker/remote runs
// handlers in other processes, and worker/exec runs programs as tasks. The names here
// are exported for the scheduler's own packages.
//
// A [Pool] accepts leased runs, starts each when it is due, and retries its report
// until that is committed.
//
// # Lifecycle of an attempt
//
//	Assign ─▶ delayed ── due ──▶ ready ── slot free ──▶ running ── returns ──▶ reported
//	             │                 │                       ▲  │
//	             │                 │                resume │  ▼ Yield
//	             │                 │                     (no slot)
//	             └─ Cancel, Drain ─┴─ no slot in time ──▶ released or canceled
//
// # Slots
//
// At most Config.Slots handlers run concurrently. With four or more slots, an extra
// eighth (at least one) is reserved for [store.Critical] runs. A handler that waits
// for another run yields its slot and concurrency permit ([Execution.Yield]), so
// parents cannot block their children.
//
// Ready attempts start in priority order, except that one that has waited 50 ms
// precedes all newer ones.
//
// While handlers are fast the pool prefetches runs to hide commit latency
// ([Pool.Capacity]). If they slow down, runs that have waited over 100 ms are
// released to the scheduler, except for as many as started in the last 100 ms.
//
// # Outcomes
//
// A nil error is success, and any other is a failure unless modified by
// [Permanent], [RetryAfter] or [Snooze]. A panic or runtime.Goexit is also a
// failure; a panic in a goroutine that the handler started still crashes the
// process. If the handler's context was canceled, the cause takes precedence, in
// this order:
//
//	ErrLeaseLost   nothing is reported, except with Config.ReportLost
//	ErrCanceled    canceled, regardless of the result
//	ErrPreempted   interrupted, unless it succeeded, failed permanently, snoozed or panicked
//	ErrShutdown    same as ErrPreempted
//	ErrTimeout     failed with ErrTimeout, with the same exceptions
//
// # Shutdown
//
// [Pool.Drain] releases attempts that have not started, including those that wait
// for a [Batch] to fill, and lets handlers run until its context is done.
// It then cancels them with [ErrShutdown], and allows Config.Grace for them to
// return and again for their reports. It is idempotent and may be called before
// or after [Pool.Run].
//
// # Compatibility
//
// Programs written against a release of this package keep working, and data
// stored by a release opens in every later one. See [docs/compatibility.md].
//
// [docs/compatibility.md]: https://github.com/escapement-go/scheduler/blob/main/docs/compatibility.md
package worker
