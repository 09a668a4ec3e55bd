package worker

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/store"
)

type workflowState struct {
	flow any // owned by the host

	discarded atomic.Pointer[discardedReplayError]

	// Written on the handler's goroutine, before it ends.
	left      atomic.Bool // the handler called Leave
	why       error       // passed to Leave
	awaits    []store.RunID
	awaitsAny bool
	follow    store.RunID // the step that provides the run's result
	followed  bool        // the handler returned that result
}

// Flow returns the opaque workflow state attached to the attempt, calling begin to
// create it on first use. It returns nil if there is no state and begin is nil.
func (x *Execution) Flow(begin func() any) any {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.steps == nil {
		if begin == nil {
			return nil
		}
		x.steps = &workflowState{flow: begin()}
	}
	return x.steps.flow
}

// OnOwnGoroutine reports whether the caller is on the goroutine on which the handler was called.
func (x *Execution) OnOwnGoroutine() bool {
	return x.g != nil && x.g.id != 0 && x.g.id == stackdump.CurrentID()
}

func (x *Execution) ownGoroutine() int64 {
	if x.g == nil {
		return 0
	}
	return x.g.id
}

// Leave stops a workflow's handler by calling runtime.Goexit. It must be called on
// the handler's goroutine, after [Execution.Flow] has created the workflow state.
//
// If awaits is not empty, the workflow is suspended until all of those runs finish.
// If it is empty, the attempt ends as if the handler had returned the error why. A nil
// why stands for the cancellation cause of the handler's context.
func (x *Execution) Leave(why error, awaits ...store.RunID) {
	x.steps.why, x.steps.awaits = why, awaits
	x.steps.left.Store(true)
	runtime.Goexit()
}

// LeaveForAny stops a workflow's handler like [Execution.Leave], and suspends the
// workflow until any of the given runs has finished. Passing more than one ID requires
// the cluster's data format to be [store.Level2] or later.
func (x *Execution) LeaveForAny(awaits ...store.RunID) {
	x.steps.awaitsAny = len(awaits) > 1
	x.Leave(nil, awaits...)
}

// Context returns the context that the pool passed to the handler.
func (x *Execution) Context() context.Context { return (*handlerContext)(x) }

// Follow delegates a workflow's result to its step id. If followed is false, the run
// takes the result once the step finishes. Pass true if the step has already
// succeeded and the handler will return its result. Call Follow on the handler's
// goroutine, after [Execution.Flow].
func (x *Execution) Follow(id store.RunID, followed bool) {
	x.steps.follow, x.steps.followed = id, followed
}

// reportAnyway makes an attempt that lost its lease still report when its handler
// returns, if other work may be waiting for the handler to stop. Such work is a
// workflow's cleanup steps, or the next run with the same ordering or debounce key.
func (x *Execution) reportAnyway() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.steps != nil || x.run.Step != nil || x.run.Steps() != nil || x.run.Key != "" || x.run.DebounceState() != nil {
		x.verdict = ErrCanceled
	}
}

// Ended reports whether the handler's context is done.
func (x *Execution) Ended() bool { return (*handlerContext)(x).Err() != nil }

// Bounded reports whether ctx has an earlier deadline than the attempt.
func (x *Execution) Bounded(ctx context.Context) bool {
	at, timed := ctx.Deadline()
	end, ends := (*handlerContext)(x).Deadline()
	return timed && (!ends || at.Before(end))
}

// Host returns [Config.Host] of the attempt's pool.
func (x *Execution) Host() any { return x.pool.cfg.Host }

// Left reports whether [Execution.Leave] stopped the handler's goroutine early.
func (x *Execution) Left() bool { return x.steps != nil && x.steps.left.Load() }

// awaitsReplay implements workerbridge.AwaitsReplay.
func (x *Execution) awaitsReplay() bool {
	cause := context.Cause(x.Context())
	return x.steps.waits(cause) || errors.Is(cause, ErrShutdown) || errors.Is(cause, ErrPreempted) || isMisfit(x.steps.why)
}

// loggedRecords returns the value of [store.Report].Logged.
func (s *workflowState) loggedRecords() uint32 {
	if flow, ok := s.flow.(interface{ LoggedRecords() uint32 }); ok {
		return flow.LoggedRecords()
	}
	return 0
}

// waits reports whether the handler called [Execution.Leave] to suspend its workflow
// until other runs finish. verdict is the cancellation cause of the handler's context.
// If that cause is a canceled run or a lost lease, waits returns false regardless.
func (s *workflowState) waits(verdict error) bool {
	return s != nil && s.left.Load() && len(s.awaits) > 0 && rank(verdict) < rank(ErrCanceled)
}
