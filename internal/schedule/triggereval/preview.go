package triggereval

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/dispatch"
)

// A TriggerPreviewEvaluator evaluates the custom triggers registered on this node for
// one read-only operation, such as a forecast. Each trigger call has a time limit, which
// halves whenever a call times out. The evaluator is not safe for concurrent use.
type TriggerPreviewEvaluator struct {
	evaluator *Evaluator
	done      <-chan struct{} // the context's Done
	ctxErr    func() error    // the context's Err
	timeout   time.Duration
}

// Preview returns an evaluator that is valid until ctx is done.
func (e *Evaluator) Preview(ctx context.Context) *TriggerPreviewEvaluator {
	return &TriggerPreviewEvaluator{e, ctx.Done(), ctx.Err, Timeout}
}

const minTimeout = 10 * time.Millisecond

// ReduceTimeout halves timeout, down to minTimeout. Call it after a custom trigger
// times out, to spend less time on any others that hang.
func ReduceTimeout(timeout time.Duration) time.Duration { return max(timeout/2, minTimeout) }

// Build creates the named custom trigger for schedule id. It returns
// [ErrUnavailable] if the trigger's factory times out, panics or is not registered
// on this node. Other errors come from the context or the factory.
//
// If a later call to the trigger fails, [trigger.CompiledTrigger.Err] reports it.
func (p *TriggerPreviewEvaluator) Build(id, name string, params []byte) (cron.Schedule, error) {
	built := make(chan cron.Schedule, 1) // the function may return after the timeout
	t := &timeLimitedTrigger{preview: p, id: id, name: name}
	t.call(func() error {
		s, err := p.evaluator.build(name, params)
		built <- s
		return err
	})
	if t.err != nil {
		return nil, t.err
	}
	t.inner = <-built
	return t, nil
}

// A timeLimitedTrigger adds timeouts and panic recovery to a custom trigger.
type timeLimitedTrigger struct {
	preview  *TriggerPreviewEvaluator
	id, name string
	inner    cron.Schedule
	err      error // first failure
}

func (t *timeLimitedTrigger) Next(after time.Time) time.Time {
	if t.err != nil {
		return time.Time{}
	}
	next := make(chan time.Time, 1) // Next may return after the timeout
	t.call(func() error {
		next <- t.inner.Next(after)
		return nil
	})
	if t.err != nil {
		return time.Time{}
	}
	return <-next
}

func (t *timeLimitedTrigger) Err() error { return t.err }

func (t *timeLimitedTrigger) call(f func() error) {
	p := t.preview
	_, err := p.evaluator.calls.do(p.done, p.timeout, triggerCallKey{t.id, true}, nil, func() (dispatch.TriggerEvalResult, error) { return dispatch.TriggerEvalResult{}, f() })
	switch {
	case err == nil:
	case p.ctxErr() != nil:
		t.err = p.ctxErr()
	default:
		if errors.Is(err, dispatch.ErrSlow) {
			p.timeout = ReduceTimeout(p.timeout)
		}
		if t.err = wrapError(t.name, err); errors.Is(err, ErrMissing) { // another node may have it
			t.err = fmt.Errorf("trigger %q: %w: %w", t.name, ErrUnavailable, err)
		}
	}
}

func wrapError(name string, err error) error {
	if priorityOf(err) == prioritySlow || priorityOf(err) == priorityUnreachable || errors.As(err, new(*triggerPanic)) {
		return fmt.Errorf("trigger %q: %w: %w", name, ErrUnavailable, err)
	}
	return fmt.Errorf("trigger %q: %w", name, err)
}

func (e *Evaluator) build(name string, params []byte) (cron.Schedule, error) {
	f := e.cfg.Trigger(name)
	if f == nil {
		return nil, ErrMissing
	}
	built, err := f(params)
	if err == nil && built == nil {
		err = errors.New("trigger function returned nil")
	}
	return built, err
}
