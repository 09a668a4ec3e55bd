package worker

import (
	"context"
	"runtime"

	"github.com/escapement-go/scheduler/store"
)

// steps is what an attempt has to do with steps. Few attempts have any.
type steps struct {
	flow any // the host's

	// Written on the handler's goroutine, before it ends.
	left     bool          // by Leave
	why      error         // for which it has left; nil: for the end of its context, or for awaits
	awaits   []store.RunID // what it waits for
	follow   store.RunID   // the step whose result is the run's
	followed bool          // that is what the handler returned
}

// Flow returns what the host keeps with the attempt about the steps of its run. begin makes it the first time; without
// begin, Flow returns nil until then.
func (x *Execution) Flow(begin func() any) any {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.steps == nil {
		if begin == nil {
			return nil
		}
		x.steps = &steps{flow: begin()}
	}
	return x.steps.flow
}

// OnOwnGoroutine reports whether the caller is on the goroutine on which the handler was called.
func (x *Execution) OnOwnGoroutine() bool {
	return x.g != nil && x.g.id != 0 && x.g.id == goroutineID()
}

// Leave ends the goroutine of the handler as testing.T.FailNow does: deferred calls run, the code behind the call does not.
// With awaits the attempt ends without a result, and the handler is called again once all these runs have ended. Else
// it ends as if the handler had returned why or, if that is nil, the reason for which its context has ended.
//
// It must be called on that goroutine, and after Flow.
func (x *Execution) Leave(why error, awaits ...store.RunID) {
	x.steps.left, x.steps.why, x.steps.awaits = true, why, awaits
	runtime.Goexit()
}

// Follow leaves the run's result to one of its steps. followed says that the step has succeeded, and that the handler returns
// its result. It must be called on the handler's goroutine, and after Flow.
func (x *Execution) Follow(id store.RunID, followed bool) {
	x.steps.follow, x.steps.followed = id, followed
}

// reportAnyway makes a workflow or step report its end although the scheduler
// has rejected its lease. The run may have been canceled or timed out, in which
// case its cleanup is waiting for that report.
func (x *Execution) reportAnyway() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.steps != nil || x.run.Step != nil || x.run.Steps() != nil {
		x.verdict = ErrCanceled
	}
}

// Ended reports whether the handler's context has ended.
func (x *Execution) Ended() bool { return (*handlerContext)(x).Err() != nil }

// Bounded reports whether ctx, which is the handler's or was derived from it, has a deadline before that of the attempt.
func (x *Execution) Bounded(ctx context.Context) bool {
	at, timed := ctx.Deadline()
	end, ends := (*handlerContext)(x).Deadline()
	return timed && (!ends || at.Before(end))
}

// Host returns [Config.Host] of the attempt's pool.
func (x *Execution) Host() any { return x.pool.cfg.Host }

// Left reports whether the handler has ended by Leave.
func (x *Execution) Left() bool { return x.steps != nil && x.steps.left }

// waits reports whether the attempt has ended because the handler waits, whatever else has ended its context, except
// the loss of the run.
func (s *steps) waits(verdict error) bool {
	return s != nil && s.left && len(s.awaits) > 0 && rank(verdict) < rank(ErrCanceled)
}
