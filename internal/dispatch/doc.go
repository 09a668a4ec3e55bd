// Package dispatch decides, on the leader, when and where runs execute.
//
// Its data is derived: it is built from the replicated state at the start of a
// leader term, updated from applied entries, and discarded when the term ends.
// Only [lossTracker] and [failureTracker] hold observations that a new leader lacks.
// Start reading at [Dispatcher], then prepare.go and applied.go.
//
// A schedule's armed tick is the next one to fire, [store.Schedule.Next]. Its
// pending starts are the ticks and runs queued in [store.Schedule.Waiting].
//
// # Lock order
//
// Prepare, Applied and Lead are called under the state lock and then take the
// dispatcher's lock, never the reverse. Workers and the logger are called under both.
package dispatch
