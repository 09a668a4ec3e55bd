package worker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// handlerContext implements the [context.Context] passed to an Execution's handler.
// Most handlers never use the Done channel, so the underlying standard context and
// its timer are created lazily.
type handlerContext Execution

type cancelableContext struct {
	ctx    context.Context //nolint:containedctx // implements a context
	cancel context.CancelCauseFunc
	stop   context.CancelFunc // stops the timeout; nil if there is none
}

func (c *handlerContext) Deadline() (time.Time, bool) {
	if c.deadline == 0 {
		return time.Time{}, false
	}
	return c.pool.epoch.Add(time.Duration(c.deadline)), true
}

func (c *handlerContext) Done() <-chan struct{} { return c.std().Done() }

func (c *handlerContext) Err() error {
	if c.inner.Load() == nil && !c.over.Load() && (c.deadline == 0 || int64(time.Since(c.pool.epoch)) < c.deadline) {
		return nil
	}

	err := c.std().Err()
	usesTimer := c.batch.Load() != nil || c.pool.testClock != nil // instead of a deadline
	if err != nil && usesTimer && errors.Is(c.firstCause(), ErrTimeout) {
		return context.DeadlineExceeded
	}
	return err
}

func (c *handlerContext) firstCause() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.cause
}

// Value returns the Execution or a value from the context passed to Pool.Run.
func (c *handlerContext) Value(key any) any {
	if key == (executionContextKey{}) {
		return (*Execution)(c)
	}

	if in := c.inner.Load(); in != nil {
		return in.ctx.Value(key)
	}
	return c.pool.base.Value(key)
}

// String describes the context, so that printing it does not race on its fields.
func (c *handlerContext) String() string { return "worker.Context(" + (*Execution)(c).String() + ")" }

func (c *handlerContext) std() context.Context {
	if in := c.inner.Load(); in != nil {
		return in.ctx
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if in := c.inner.Load(); in != nil {
		return in.ctx
	}

	x, in := (*Execution)(c), new(cancelableContext)
	in.ctx, in.cancel = context.WithCancelCause(c.pool.base)
	if at, ok := c.Deadline(); ok && c.cause == nil {
		in.ctx, in.stop = context.WithDeadlineCause(in.ctx, at, x.handlerCause(c.timedOut()))
	}

	if c.cause != nil {
		in.cancel(x.handlerCause(c.cause))
	}

	c.inner.Store(in)
	return in.ctx
}

// timedOut returns ErrTimeout, adding advice to set a timeout if the run has none of
// its own and used the default for scheduled runs.
func (c *handlerContext) timedOut() error {
	if t, set := c.run.Timeout(); !set {
		return fmt.Errorf("%w after %v, the default for runs of its schedule: give the task or schedule a timeout", ErrTimeout, time.Duration(t))
	}
	return ErrTimeout
}

// end cancels the handler's context and records the cause, which affects the outcome.
func (x *Execution) end(cause error) {
	x.mu.Lock()
	if rank(cause) > rank(x.verdict) {
		x.verdict = cause
	}
	if errors.Is(cause, ErrLeaseLost) && !chansync.IsClosed(x.goneLocked()) {
		close(x.gone)
	}
	in := x.endLocked(cause)
	x.mu.Unlock()

	if in != nil {
		in.cancel(x.handlerCause(cause))
	}
}

// Lost returns a channel that is closed when the lease is lost, even if the context
// was already canceled for another reason.
func (x *Execution) Lost() <-chan struct{} {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.goneLocked()
}

func (x *Execution) goneLocked() chan struct{} {
	if x.gone == nil {
		x.gone = make(chan struct{})
	}
	return x.gone
}

// endLocked records cause unless an earlier one is set. It returns the context that the
// caller must cancel after unlocking.
func (x *Execution) endLocked(cause error) *cancelableContext {
	if x.cause == nil {
		x.cause = cause
		x.over.Store(true)
	}
	return x.inner.Load()
}

// close cancels the handler's context after the handler returns. If the attempt was
// already canceled or past its deadline, it returns the reason, and otherwise nil.
func (x *Execution) close(now int64) error {
	if m := x.batch.Load(); m != nil && m.timer != nil {
		m.timer.Stop()
	}

	x.mu.Lock()
	verdict := x.verdict
	in := x.endLocked(context.Canceled)
	x.mu.Unlock()

	if in != nil {
		in.cancel(context.Canceled)
		if in.stop != nil {
			in.stop()
		}
	}

	if verdict == nil && x.deadline != 0 && now >= x.deadline {
		verdict = (*handlerContext)(x).timedOut()
	}
	return verdict
}

// rank orders cancellation causes by their precedence in determining the outcome.
func rank(cause error) int {
	switch {
	case cause == nil:
		return 0
	case errors.Is(cause, ErrTimeout):
		return 1
	case errors.Is(cause, ErrShutdown), errors.Is(cause, errCutOff):
		return 2
	case errors.Is(cause, ErrPreempted):
		return 3
	case errors.Is(cause, ErrLeaseLost):
		return 5
	}
	return 4 // canceled
}
