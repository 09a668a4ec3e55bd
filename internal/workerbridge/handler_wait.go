package workerbridge

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// A HandlerWait describes a handler that cannot continue until another run finishes.
type HandlerWait struct {
	Attempts []BlockedAttempt // several for a batch; none if the wait cannot deadlock
	WaitTraits
}

// A BlockedAttempt identifies an attempt whose handler waits.
type BlockedAttempt struct {
	Run   store.RunID
	Fence uint64
}

// WaitTraits determine which deadlocks fail a wait. Nodes exchange them as JSON. The zero
// value describes a wait that a release before 0.11.0 reports.
type WaitTraits struct {
	// Lenient marks a wait in a batch or under a cancelable context. Unless it is Strict,
	// its deadlock only causes a warning.
	Lenient bool `json:"lenient,omitempty"`

	// KeepsPermit marks a handler that still counts toward its concurrency limits. Unless
	// its wait is Strict, a deadlock on those limits only causes a warning.
	KeepsPermit bool `json:"keeps_permit,omitempty"`

	// Strict is set if the handler's process has edition.DetectedDeadlocks.
	Strict bool `json:"strict,omitempty"`
}

// DescribeWait describes a wait with ctx on the calling goroutine. The result has no attempts
// if that is not the goroutine of a handler or batch function, or if ctx adds a deadline.
func DescribeWait(ctx context.Context) HandlerWait { return describeWait(ctx) }

// YieldBatchSlot releases the worker slot of the calling batch function, if there is one and its
// process has edition.DetectedDeadlocks. The batch's runs keep their concurrency permits. Call
// resume once, to wait for a slot. It returns the cause of its context if that is done first.
func YieldBatchSlot(ctx context.Context) (resume func(context.Context) error) {
	return yieldBatchSlot(ctx)
}
