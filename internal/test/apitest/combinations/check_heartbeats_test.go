package combinations_test

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
)

// checkHeartbeat checks that x was canceled after a silence of its heartbeat timeout, and
// no earlier. Handlers report progress only as they begin.
func (w *world) checkHeartbeat(x *execution) {
	timeout, end := x.call.opts.duration("heartbeat_timeout"), min(x.to, x.stopAt)
	missed := errors.Is(x.cause, scheduler.ErrHeartbeatTimeout)
	switch silence := end - x.busy[len(x.busy)-1].from; {
	case x.killed():
	case missed && (timeout == 0 || end-x.from < timeout-slack):
		w.violateLocked("contexts", "%v was canceled after %v with a heartbeat timeout of %v", x, end-x.from, timeout)
	case missed && silence < timeout-slack:
		w.violateLocked("contexts", "%v missed a heartbeat while it was waiting", x)
	case timeout > 0 && x.call.task == workTask.Name() && x.call.child == nil && !w.disturbed(x.span) && silence > timeout+grace:
		w.violateLocked("contexts", "%v was silent for %v with a heartbeat timeout of %v", x, silence, timeout)
	}
}

// gaveUp is the type of a permanent scripted failure. Its payload is the number of the call.
var gaveUp = scheduler.NewError[int]("gave up")

// checkTypedError checks that a step which gave up passes its payload to its workflow.
func (w *world) checkTypedError(ctx context.Context, x *execution, s step, f scheduler.Future[result], err error) {
	if failed, ok := errors.AsType[*scheduler.RunError](err); !ok || failed.Run != f.ID() || s.call.task != workTask.Name() || s.call.opts.has("broadcast") {
		return
	}
	run, getErr := scheduler.Current(ctx).Client().Get(context.WithoutCancel(ctx), f.ID())
	if getErr != nil || run.State != scheduler.Failed || run.Error != scriptedFailure(s.call).Error() {
		return
	}
	if n, ok := gaveUp.Match(err); !ok || n != s.call.n {
		w.violate("workflows", "%v got the typed error %d, %t from step #%d", x, n, ok, s.call.n)
	}
}

func scriptedFailure(c *call) error { return fmt.Errorf("%w: %w", errScripted, gaveUp.With(c.n)) }
