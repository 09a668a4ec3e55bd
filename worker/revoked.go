package worker

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/store"
)

// With [edition.CanceledHandlersCount], the handler of a canceled or timed-out run counts toward
// its limits until the scheduler gets a report. The pool therefore acknowledges every cancellation
// with one, and releases the permit of a canceled handler that waits for another run.

// awaitsReport reports whether the scheduler, having canceled an attempt with the given cause,
// counts it until it is reported.
func (p *Pool) awaitsReport(cause error) bool {
	return p.edition.Has(edition.CanceledHandlersCount) && unstarted(cause) == store.OutcomeCanceled
}

// delaysRetry reports whether a retry of run, which was canceled with the given cause, waits until
// its attempt is reported. That does not depend on the edition.
func delaysRetry(run *store.Run, cause error) bool {
	return run.Spec.Exclusive && run.Spec.Task != store.Locks && unstarted(cause) == store.OutcomeCanceled
}

// stoppedReport returns a report that only confirms that no handler executes the attempt.
func stoppedReport(run store.RunID, fence uint64, now clockReading) store.Report {
	return store.Report{Run: run, Fence: fence, Outcome: store.OutcomeCanceled, Finished: now.wall}
}

// canceledWait is the time for which a canceled handler must wait for another run before it
// releases its permit. The release is delayed because it is irreversible, and most such waits
// return immediately when their context is canceled.
const canceledWait = time.Second

// yieldCanceled releases the permit of x if its run was canceled and its wait continues, since
// the awaited run may need that permit. back is closed when the wait is over.
func (p *Pool) yieldCanceled(x *Execution, back <-chan struct{}) {
	timer := p.testClock.NewTimer(canceledWait)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-back:
		return
	case <-p.writes.Done():
		return
	}

	p.mu.Lock()
	counted := p.counted[x]
	p.mu.Unlock()
	if counted {
		ctx, cancel := context.WithTimeout(p.writes, store.StopTimeout)
		defer cancel()
		_ = p.cfg.Yield(ctx, x.run, back) // always fails, because the lease was revoked
	}
}
