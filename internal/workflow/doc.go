// Package workflow implements the handler side of durable workflows. It runs
// on nodes and on remote workers, and reaches the cluster through a [StepLog].
//
// A handler is replayed from the start after a crash, a long wait or a retry.
// Three rules keep that safe:
//
//   - An outcome that a handler acted on never changes. Every outcome is a
//     step record. outcomes.go tracks which failures the handler moved past,
//     and package retryplan selects the steps that a retry repeats. An error that is
//     not an outcome ends the attempt instead, see [StepTracker.Check].
//   - A signal reaches exactly one wait. The state machine delivers it to one
//     step, and signal_waits.go withdraws those that the handler does not read.
//   - A declared step exists before any call that blocks or refers to it, see
//     barrier.go.
//
// A handler may start branches, which take turns in a recorded order (branch_set.go).
//
// Instead, it may start goroutines. It is suspended only while all of them wait for
// steps (goroutines.go, block.go), and every attempt returns their waits in the same
// order (release_order.go, release_log.go). A replay that would repeat a step under
// another name (input_guard.go) starts over (start_over.go), until it is clear whether
// the handler is deterministic (replay_comparison.go).
package workflow
