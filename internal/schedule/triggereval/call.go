package triggereval

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Timeout limits the wait for a custom trigger.
const Patience = 5 * time.Second

// resultTTL is how long the result of a timed-out call is cached for a retry.
const keepAnswer = time.Minute

// A callGroup runs each trigger call in a goroutine, which is abandoned if it
// hangs. Each schedule has at most one call for the dispatcher and one for previews
// in flight; further calls wait.
type calls struct {
	mu      sync.Mutex // guards running
	running map[callKey]*call
}

type callKey struct {
	schedule string
	query    bool
}

// A triggerCall is in flight, or has a result that has not been collected.
type call struct {
	question *dispatch.Query // nil for a preview
	began    time.Time
	waiting  int           // callers awaiting the result; guarded by callGroup.mu
	done     chan struct{} // closed once the fields below are set
	answer   dispatch.QueryResult
	err      error
}

func (c *call) over() bool {
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}

// do runs f, or shares the result of a pending call for an equivalent query. It
// returns [dispatch.ErrSlow] once timeout has passed, the call has run for
// [Timeout], or done is closed. A panic in f becomes a [*worker.PanicError].
func (c *calls) do(done <-chan struct{}, patience time.Duration, key callKey, q *dispatch.Query, f func() (dispatch.QueryResult, error)) (dispatch.QueryResult, error) {
	for end := time.Now().Add(patience); ; {
		e, mine := c.enter(key, q, f)
		over := e.wait(done, time.Until(end))
		c.mu.Lock()
		if mine {
			e.waiting--
		}
		if over && c.running[key] == e {
			delete(c.running, key)
		}
		c.mu.Unlock()
		switch {
		case !over:
			return dispatch.QueryResult{}, dispatch.ErrSlow
		case mine:
			return e.answer, e.err
		}
	}
}

// enter starts or finds the call for key, and reports whether its result is for q.
func (c *calls) enter(key callKey, q *dispatch.Query, f func() (dispatch.QueryResult, error)) (e *call, mine bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e = c.running[key]
	switch {
	case e == nil:
		e = &call{question: q, began: time.Now(), done: make(chan struct{}), err: errLeft}
		c.running[key] = e
		go c.run(key, e, f) // abandoned if it hangs
	case q == nil || !same(e.question, q):
		return e, false
	}
	e.waiting++
	return e, true
}

// wait reports whether the call finished in time.
func (c *call) wait(done <-chan struct{}, patience time.Duration) bool {
	left := time.NewTimer(min(patience, Patience-time.Since(c.began)))
	defer left.Stop()
	select {
	case <-c.done:
	case <-left.C:
	case <-done:
	}
	return c.over()
}

func (c *calls) run(key callKey, e *call, f func() (dispatch.QueryResult, error)) {
	defer func() {
		if v := recover(); v != nil {
			e.err = &panicked{panicked: worker.PanicError{Value: v, Stack: debug.Stack()}}
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		close(e.done)
		if e.waiting == 0 {
			time.AfterFunc(keepAnswer, func() { c.drop(key, e) })
		}
	}()
	e.answer, e.err = f()
}

// drop removes e, unless it has been replaced.
func (c *calls) drop(key callKey, e *call) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running[key] == e {
		delete(c.running, key)
	}
}

// busy reports whether a call for a different query is in flight.
func (c *calls) hangs(key callKey, q *dispatch.Query) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.running[key]
	return e != nil && !e.over() && !same(e.question, q)
}

// equivalent reports whether a's result is also valid for the later query b.
func same(a, b *dispatch.Query) bool {
	x, y := a.Schedule, b.Schedule
	return a.Kind == b.Kind && a.Excluded == b.Excluded && a.Now <= b.Now && x.Number == y.Number && x.Version == y.Version && x.Next == y.Next && x.Pause == y.Pause &&
		slices.Equal(x.Decided, y.Decided) && slices.Equal(x.Waiting, y.Waiting) &&
		store.SameTrigger(&x.Trigger, &y.Trigger) // its calendars may have changed
}

var errLeft = errors.New("it has left its goroutine")

// A triggerPanic wraps a [*worker.PanicError]. The stack appears only in logs.
type panicked struct {
	node     string // "" if local
	panicked worker.PanicError
}

func (p *panicked) Error() string {
	text := fmt.Sprintf("it panics: %v", p.panicked.Value)
	if p.node != "" {
		text = fmt.Sprintf("node %q: %s", p.node, text)
	}
	return text
}

func (p *panicked) Unwrap() error { return &p.panicked }

// LogValue implements [slog.LogValuer].
func (p *panicked) LogValue() slog.Value {
	return slog.StringValue(p.Error() + "\n\n" + string(p.panicked.Stack))
}
