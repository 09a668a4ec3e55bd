// Package dispatch decides, on the leader, when and where runs execute.
//
// Its queues and timers are derived: they are built from the replicated state at the
// start of a leader term, updated from applied entries, and discarded when the term ends.
// Its measurements are not, so a new leader starts without them. They include worker
// losses ([lossTracker]), failure rates ([failureTracker]), heartbeats and tenants' usage.
// Start reading at [Dispatcher], then prepare.go and applied.go.
//
// A schedule's armed tick is the next one to fire, [store.Schedule.Next]. Its
// pending starts are the ticks and runs queued in [store.Schedule.Waiting].
//
// The timers of ticks hold only schedule numbers ([tickQueue]), and are divided into
// lanes by priority ([tickLanes]). When more are due than fit in a log entry, a [tickBurst]
// paces them to the speed of the disk. Parsed cron expressions and their latest results
// are shared through [Config].Compile; each decision uses its own schedule's state.
//
// The [readyQueue] keeps due runs in the regular order: by tenant, aged priority and due
// time. Only the [overtakingRule] and preemption (claims.go) depart from it.
//
// # Invariants
//
//   - The regular order keeps three quarters of a tenant's slots, and all of fewer than four.
//   - The dispatcher is rebuilt after a panic or a failed audit (repair.go, audit.go).
//     Only a fault that recurs at once halts the node. Tests fail on the first fault.
//   - No read or periodic check keeps the lock for a time that grows with the backlog. A read
//     is a [scan]. A check in Prepare samples, or resumes in the next entry ([idleSweeper]).
//   - A pending run has no goroutine or runtime timer.
//   - A tick of high or critical priority, or of a declared schedule, waits only behind
//     the ticks in its own lane.
//   - A blocked run reserves no permit, rate limit token or worker that another run
//     could use, except for a limited time, as with a [preemptionClaim].
//   - A worker is penalized for failures only relative to others on the same task, and
//     never loses runs that only it can execute.
//   - A run is blamed for a lost process only on evidence or after controlled trials
//     (crash_verdict.go). Only [trialPlanner] decides where suspects execute, and it
//     delays no other run that could survive a crash.
//
// # Lock order
//
// Prepare, Applied and Lead are called under the state lock and then take the
// dispatcher's lock, never the reverse. Workers and the logger are called under both.
package dispatch
