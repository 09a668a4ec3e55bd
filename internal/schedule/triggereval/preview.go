package triggereval

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/dispatch"
)

// A Preview evaluates local custom triggers for one read-only operation, such as a
// forecast. Each timeout halves the next. It is not safe for concurrent use.
type Query struct {
	a        *Asker
	done     <-chan struct{} // the context's Done
	ended    func() error    // the context's Err
	patience time.Duration
}

// Preview returns a Preview that is valid until ctx is done.
func (a *Asker) Query(ctx context.Context) *Query { return &Query{a, ctx.Done(), ctx.Err, Patience} }

const minPatience = 10 * time.Millisecond

// ReduceTimeout returns the timeout to use after a trigger has timed out.
func Impatient(patience time.Duration) time.Duration { return max(patience/2, minPatience) }

// Build returns a schedule's custom trigger, which reports later failures through
// [trigger.Rule.Err]. It returns [ErrUnavailable] if the trigger times out, panics
// or is not registered locally, and otherwise the context's or function's error.
func (q *Query) Make(id, name string, params []byte) (cron.Schedule, error) {
	made := make(chan cron.Schedule, 1) // the function may return after the timeout
	t := &queried{q: q, id: id, name: name}
	t.call(func() error {
		s, err := q.a.make(name, params)
		made <- s
		return err
	})
	if t.err != nil {
		return nil, t.err
	}
	t.made = <-made
	return t, nil
}

// A guardedTrigger adds timeouts and panic recovery to a custom trigger.
type queried struct {
	q        *Query
	id, name string
	made     cron.Schedule
	err      error // first failure
}

// Next implements [cron.Schedule].
func (t *queried) Next(after time.Time) time.Time {
	if t.err != nil {
		return time.Time{}
	}
	next := make(chan time.Time, 1) // Next may return after the timeout
	t.call(func() error {
		next <- t.made.Next(after)
		return nil
	})
	if t.err != nil {
		return time.Time{}
	}
	return <-next
}

// Err returns the trigger's first failure, if any.
func (t *queried) Err() error { return t.err }

func (t *queried) call(f func() error) {
	q := t.q
	_, err := q.a.calls.do(q.done, q.patience, callKey{t.id, true}, nil, func() (dispatch.QueryResult, error) { return dispatch.QueryResult{}, f() })
	switch {
	case err == nil:
	case q.ended() != nil:
		t.err = q.ended()
	default:
		if errors.Is(err, dispatch.ErrSlow) {
			q.patience = Impatient(q.patience)
		}
		if t.err = unavailable(t.name, err); errors.Is(err, ErrMissing) { // another node may have it
			t.err = fmt.Errorf("trigger %q: %w: %w", t.name, ErrUnavailable, err)
		}
	}
}

// wrapError adds the trigger's name, and [ErrUnavailable] if err is transient.
func unavailable(name string, err error) error {
	if ranked(err) == slow || ranked(err) == unreachable || errors.As(err, new(*panicked)) {
		return fmt.Errorf("trigger %q: %w: %w", name, ErrUnavailable, err)
	}
	return fmt.Errorf("trigger %q: %w", name, err)
}

// build calls the function registered under name.
func (a *Asker) make(name string, params json.RawMessage) (cron.Schedule, error) {
	f := a.cfg.Trigger(name)
	if f == nil {
		return nil, ErrMissing
	}
	made, err := f(params)
	if err == nil && made == nil {
		err = errors.New("it is nil")
	}
	return made, err
}
