// Package store defines the scheduler's data model, the commands that change it,
// and the deterministic state machine that applies them.
//
// Applications rarely need this package: the root package has its own types for runs
// and schedules. The exceptions are [FormatLevel] and the limits, such as [MaxSteps].
// The other names are exported for the scheduler's own packages.
//
// [State.Apply] reads no clock, randomness, disk or environment. The proposer
// writes times, jitter, next ticks and IDs into the commands. States that have
// applied the same batches have the same [State.Digest].
//
// # Terms
//
//   - A run is live until it finishes. It then moves to the history, which only the
//     storage backend holds.
//   - A fence is the fencing token of a lease, which assigns a run to a worker.
//   - A tick is one scheduled firing of a schedule, at its nominal time. The next
//     tick is armed; a processed one is decided. The ledger stores their outcomes.
//   - A step is a run that belongs to a workflow. Its needs are its dependencies.
//   - A flush is a batch of changes for the backend. The journal stores the events.
//   - A level is a version of the log and storage formats.
//
// # Immutable records
//
// A [Run] or [Schedule] reachable from a State is never modified. A change copies
// the record, edits the unpublished copy, and publishes it by replacing the
// pointer. Readers may therefore retain records, and flushes and events share them
// without copying. By convention, the copy is named n.
//
// Idle schedules and pending runs may be packed once they are on disk: they are
// kept encoded and decoded on demand.
//
// # Scheduling invariants
//
//   - Ticks, catch-up ticks, backfills, manual runs and retries all pass through
//     Schedule.checkOverlap. Pending ticks are stored as spans, so a long outage takes
//     constant space.
//   - Only table_task_defaults.go selects a task's defaults. A node applies them before it
//     proposes a run, so the log holds complete options. The exception is AtMostOnce,
//     which a lease adds if the session's handler declares it.
//   - A tenant is stored as a queue, a lock is a run, and a broadcast is a workflow whose
//     steps are pinned to worker sessions.
//   - Only [Outcome.FailsCanary] decides whether an outcome counts against a canary, of a
//     worker release or of a schedule. A lost attempt also needs evidence.
//   - Ordered and MaxActive admit a run once, and never block it or its steps again.
//   - A debounce key has one current run and at most one blocked follow-up. A lease
//     freezes the input.
//   - A canceled run keeps its ordered or debounce key until its handlers return or are
//     lost; see State.BlocksKey.
//
// # Clocks
//
// The elapsed clock is monotonic and measures delays, backoff, leases, intervals,
// expiry and retention. The wall clock is the proposer's time of day, is used for
// cron expressions and absolute times, and may step either way. Both are int64
// nanoseconds since the Unix epoch, written "ns elapsed" and "ns wall". The elapsed
// clock starts at the wall time of the first entry. After a full restart, the downtime
// expires nothing until the wall clock is confirmed; see [Leap].
//
// # Encoding
//
// The structs are their own wire and disk format: MessagePack maps with short,
// stable keys. See [FormatLevel] for how the format evolves.
//
// # Compatibility
//
// Programs written against a release keep working: names are deprecated, never
// removed or changed. Data stored by a release opens in every later one. See
// [docs/compatibility.md].
//
// [docs/compatibility.md]: https://github.com/escapement-go/scheduler/blob/main/docs/compatibility.md
package store
