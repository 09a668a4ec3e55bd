package triggereval

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Timeout limits the wait for a custom trigger.
const Timeout = 5 * time.Second

// resultTTL is how long the result of a timed-out call is cached for a retry.
const resultTTL = time.Minute

// inFlightEvaluations runs each call to a custom trigger in a goroutine, which is
// abandoned if it hangs. Each schedule has at most one call in flight for the
// dispatcher and one for previews; further calls wait.
type inFlightEvaluations struct {
	mu      sync.Mutex // guards running
	running map[triggerCallKey]*triggerEvaluation
}

type triggerCallKey struct {
	schedule string
	preview  bool
}

type triggerEvaluation struct {
	query   *dispatch.TriggerEvalRequest // nil for a preview
	started time.Time
	waiters int           // callers awaiting the result; guarded by inFlightEvaluations.mu
	done    chan struct{} // closed once the fields below are set
	result  dispatch.TriggerEvalResult
	err     error
}

// do evaluates a custom trigger by calling f, without blocking forever if f hangs.
// If a call already in progress can answer request q, do shares that call's result.
// A panic in f becomes a [*worker.PanicError].
// do stops waiting and returns [dispatch.ErrSlow] as soon as:
//   - done is closed,
//   - this caller has waited for the duration given by the timeout argument, or
//   - the trigger call, whoever started it, has been running for the fixed [Timeout].
func (c *inFlightEvaluations) do(done <-chan struct{}, timeout time.Duration, key triggerCallKey, q *dispatch.TriggerEvalRequest, f func() (dispatch.TriggerEvalResult, error)) (dispatch.TriggerEvalResult, error) {
	for deadline := time.Now().Add(timeout); ; {
		call, matches := c.joinOrStart(key, q, f)
		finished := call.wait(done, time.Until(deadline))
		c.mu.Lock()
		if matches {
			call.waiters--
		}
		if finished && c.running[key] == call {
			delete(c.running, key)
		}
		c.mu.Unlock()
		switch {
		case !finished:
			return dispatch.TriggerEvalResult{}, dispatch.ErrSlow
		case matches:
			return call.result, call.err
		}
	}
}

// joinOrStart returns the custom trigger call to wait for. Only one call may run per
// key, so it starts f only if key has none. An existing call may be serving a different
// request than q. In that case matches is false, and the caller must wait for the call
// to finish and then try again.
func (c *inFlightEvaluations) joinOrStart(key triggerCallKey, q *dispatch.TriggerEvalRequest, f func() (dispatch.TriggerEvalResult, error)) (call *triggerEvaluation, matches bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	call = c.running[key]
	switch {
	case call == nil:
		call = &triggerEvaluation{query: q, started: time.Now(), done: make(chan struct{}), err: errGoexit}
		c.running[key] = call
		go c.run(key, call, f) // abandoned if it hangs
	case q == nil || !canReuseResult(call.query, q):
		return call, false
	}
	call.waiters++
	return call, true
}

func (c *triggerEvaluation) wait(done <-chan struct{}, timeout time.Duration) bool {
	timer := time.NewTimer(min(timeout, Timeout-time.Since(c.started)))
	defer timer.Stop()
	select {
	case <-c.done:
	case <-timer.C:
	case <-done:
	}
	return chansync.IsClosed(c.done)
}

func (c *inFlightEvaluations) run(key triggerCallKey, call *triggerEvaluation, f func() (dispatch.TriggerEvalResult, error)) {
	defer func() {
		if v := recover(); v != nil {
			call.err = &triggerPanic{err: worker.PanicError{Value: v, Stack: stackdump.OfPanic()}}
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		close(call.done)
		if call.waiters == 0 {
			time.AfterFunc(resultTTL, func() { c.remove(key, call) })
		}
	}()
	call.result, call.err = f()
}

func (c *inFlightEvaluations) remove(key triggerCallKey, call *triggerEvaluation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running[key] == call {
		delete(c.running, key)
	}
}

// busy reports whether the custom trigger of the schedule in key is still being
// evaluated for another request, whose result cannot be reused for q.
func (c *inFlightEvaluations) busy(key triggerCallKey, q *dispatch.TriggerEvalRequest) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	call := c.running[key]
	return call != nil && !chansync.IsClosed(call.done) && !canReuseResult(call.query, q)
}

// canReuseResult reports whether the result of trigger query a is also valid for the
// later query b. It is not if the schedule changed in between.
func canReuseResult(a, b *dispatch.TriggerEvalRequest) bool {
	x, y := a.Schedule, b.Schedule
	return a.Kind == b.Kind && a.Excluded == b.Excluded && a.Now <= b.Now && x.Number == y.Number && x.Version == y.Version && x.Next == y.Next && x.Pause == y.Pause &&
		slices.Equal(x.Decided, y.Decided) && slices.Equal(x.Waiting, y.Waiting) &&
		store.SameTrigger(&x.Trigger, &y.Trigger) // its calendars may have changed
}

var errGoexit = errors.New("trigger called runtime.Goexit")

// A triggerPanic wraps a [*worker.PanicError]. The stack appears only in logs.
type triggerPanic struct {
	node string // "" if local
	err  worker.PanicError
}

func (p *triggerPanic) Error() string {
	text := fmt.Sprintf("panic: %v", p.err.Value)
	if p.node != "" {
		text = fmt.Sprintf("node %q: %s", p.node, text)
	}
	return text
}

func (p *triggerPanic) Unwrap() error { return &p.err }

// LogValue implements [slog.LogValuer].
func (p *triggerPanic) LogValue() slog.Value {
	return slog.StringValue(p.Error() + "\n\n" + string(p.err.Stack))
}
