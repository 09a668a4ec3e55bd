package worker

import (
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/store"
)

// An Execution is one attempt at a run, as its handler sees it. Its methods are safe for concurrent use. It must not be
// used once the handler has returned.
type Execution struct {
	pool    *Pool
	run     *store.Run
	handler Handler
	fence   uint64
	due     int64 // ns on the pool's clock
	class   store.Priority

	// Guarded by pool.mu, or written before the handler is called and not again.
	state      executionState
	hasSlot    bool
	lost       bool                       // its lease was revoked
	yields     int32                      // calls of Yield that have not resumed
	waiter     *slotWaiter                // set while queued for a slot
	permit     *releasedConcurrencyPermit // from the latest Yield; nil if there was none
	readyAt    int64                      // ns on the pool's clock
	started    clockReading
	deadline   int64 // ns on the pool's clock; 0 if it has no timeout
	yieldedAt  int64 // when it yielded its slot
	yieldedFor int64 // total of earlier yields, ns
	stuckAt    int64 // when it counts as stuck, or 0
	g          *executor
	heartbeat  *heartbeatMonitor // nil if it has no heartbeat timeout
	prev       *Execution        // in pool.running
	next       *Execution        // in pool.running, or in a queue before it starts

	batch      atomic.Pointer[batchMember] // nil unless its handler is a Batch
	progress   atomic.Pointer[progressReport]
	log        atomic.Pointer[attemptLog]         // created lazily
	checkpoint atomic.Pointer[decodedCheckpoints] // if nil, use the run's

	inner atomic.Pointer[cancelableContext] // set once, under mu
	over  atomic.Bool                       // cause is set; written under mu

	logged     bool // as stuck; guarded by pool.mu; placed here to fit in 256 bytes
	returned   bool // the handler has ended; guarded by mu
	rejected   bool // see noteRejection
	startsOver bool // Resume could not decode the checkpoint; guarded by mu

	mu      sync.Mutex     // guards the fields below
	cause   error          // first cancellation cause
	verdict error          // highest-ranking cancellation cause
	gone    chan struct{}  // see Lost; nil until it is needed
	steps   *workflowState // created lazily
}

type executionState uint8

const (
	stateWaiting executionState = iota // not started
	stateRunning
	stateDone // ended, or dropped before it started
)

type progressReport struct {
	fraction float64
	note     string
}

func newExecution(p *Pool, a *Assignment, now int64) *Execution {
	due := now + int64(a.In)
	if a.In > 0 && due < now { // beyond the clock's range
		due = 1<<63 - 1
	}

	return &Execution{
		pool: p, run: a.Run, handler: p.handlerFor(a.Run.Spec), fence: a.Fence,
		due: due, readyAt: max(due, now), class: min(a.Run.Spec.Priority, store.Critical),
	}
}

// begin marks the attempt as running on executor g and sets its deadline. It
// requires pool.mu.
func (x *Execution) begin(g *executor, now clockReading) {
	x.state, x.started, x.g = stateRunning, now, g
	if x.run.Spec.HeartbeatTimeout > 0 {
		x.watchHeartbeat(now.at)
	}
	switch t := x.timeout(); {
	case x.pool.cfg.Batched[x.Task()]:
		x.beginBatched(t)
	case t > 0:
		x.deadline = now.at + t
		x.stuckAt = x.deadline + int64(x.pool.cfg.StuckAfter)
	}
}

// timeout returns how long the attempt may take, in ns, or 0 if there is no limit.
func (x *Execution) timeout() int64 {
	if t, _ := x.run.Timeout(); t > 0 && t < never/2 { // avoid overflow
		return t
	}
	return 0
}

func (x *Execution) observeStart(at clockReading) {
	if f := x.pool.cfg.Observer.Started; f != nil {
		f(x.run, time.Duration(at.at-x.due))
	}
}

func (x *Execution) call() (result []byte, err error) {
	if x.handler == nil {
		return nil, ErrNoHandler
	}

	returned := false
	defer func() {
		if returned {
			return
		}
		if v := recover(); v != nil {
			err = &PanicError{Value: v, Stack: stackdump.OfPanic()}
		}
	}()

	result, err = x.handler((*handlerContext)(x), x)
	returned = true
	return result, err
}

// InHandler reports whether the caller is on a handler's goroutine, by walking the stack.
func InHandler() bool {
	call := runtime.FuncForPC(reflect.ValueOf((*Execution).call).Pointer()).Name()

	pcs := make([]uintptr, 64)
	n := runtime.Callers(1, pcs)
	for n == len(pcs) {
		pcs = make([]uintptr, 2*len(pcs))
		n = runtime.Callers(1, pcs)
	}

	frames := runtime.CallersFrames(pcs[:n])
	for more := n > 0; more; {
		var f runtime.Frame
		if f, more = frames.Next(); f.Function == call {
			return true
		}
	}
	return false
}

type executionContextKey struct{}

// Current returns the Execution of a handler's context, or nil for other contexts.
func Current(ctx context.Context) *Execution {
	x, _ := ctx.Value(executionContextKey{}).(*Execution)
	return x
}

// ID returns the run's ID.
func (x *Execution) ID() store.RunID { return x.run.ID }

// First returns the run's ID. If the run is a workflow step that was recreated when
// its workflow was retried, First returns the original step's ID instead.
func (x *Execution) First() store.RunID {
	if step := x.run.Step; step != nil && !step.First.IsZero() {
		return step.First
	}
	if src := x.run.HubSource(); src != nil && src.KeyOf == x.run.ID {
		return src.Key
	}
	return x.run.ID
}

// Task returns the name of the run's task.
func (x *Execution) Task() string { return x.run.Spec.Task }

// Run returns the run as it was leased. It must not be modified.
func (x *Execution) Run() *store.Run { return x.run }

// Attempt returns the number of this attempt, from 1.
func (x *Execution) Attempt() int { return int(x.run.Attempt) }

// Fence returns the lease's fencing token, which is greater than that of every
// earlier lease. An external system can use it to reject writes from stale attempts.
func (x *Execution) Fence() uint64 { return x.fence }

// Schedule returns the ID of the schedule that created the run, or "".
func (x *Execution) Schedule() string {
	if src := x.run.HubSource(); src != nil {
		return src.Schedule
	}
	if m := x.run.More; m != nil {
		return m.Schedule
	}
	return ""
}

// ScheduledAt returns the time for which the run was scheduled. For a schedule's run,
// this is the tick time, or the creation time if triggered manually, and is the same
// in every attempt. The steps of a once-per-period schedule share that time. For any
// other run, it is this attempt's due time.
func (x *Execution) ScheduledAt() time.Time {
	if tick, ok := x.run.Tick(); ok && (x.Schedule() != "" || x.run.More.OncePer) {
		return time.Unix(0, tick.At).UTC()
	}
	return time.Unix(0, x.run.Due).UTC()
}

// String names the run and the attempt.
func (x *Execution) String() string { return fmt.Sprintf("run %v, attempt %d", x.ID(), x.Attempt()) }

// Due returns the attempt's due time on the local wall clock.
func (x *Execution) Due() time.Time { return time.Unix(0, x.started.wall-(x.started.at-x.due)) }

// maxNote limits a progress note, in bytes.
const maxNote = 1 << 10

// Progress records the handler's progress (0 to 1) and a note. They are held in
// memory for the duration of the attempt; see [Pool.Snapshot].
func (x *Execution) Progress(fraction float64, note string) {
	if !(fraction >= 0) { // NaN too
		fraction = 0
	}
	x.beat()
	x.progress.Store(&progressReport{min(fraction, 1), cutText(note, maxNote)})
}

// Said returns the values last passed to Progress.
func (x *Execution) Said() (fraction float64, note string) {
	if at := x.progress.Load(); at != nil {
		return at.fraction, at.note
	}
	return 0, ""
}

// PoolLogger returns [Config].Logger with attributes that identify the attempt. It
// is for the scheduler's own messages; handlers use [Execution.Logger].
func (x *Execution) PoolLogger() *slog.Logger { return x.named(x.pool.cfg.Logger) }

func (x *Execution) named(to *slog.Logger) *slog.Logger {
	return slog.New(x.namedHandler(to))
}

// namedHandler is the handler of [Execution.named].
func (x *Execution) namedHandler(to *slog.Logger) slog.Handler {
	return to.Handler().WithAttrs([]slog.Attr{
		slog.String(keyRun, x.run.ID.String()), slog.String(keyTask, x.Task()),
		slog.Int(keyAttempt, x.Attempt()), slog.Uint64(keyFence, x.fence),
	})
}

// runningAttemptList is a doubly linked list of running attempts in start order.
type runningAttemptList struct {
	root Execution // sentinel
	n    int
}

func (l *runningAttemptList) init() { l.root.next, l.root.prev = &l.root, &l.root }

func (l *runningAttemptList) push(x *Execution) {
	x.prev, x.next = l.root.prev, &l.root
	x.prev.next, x.next.prev = x, x
	l.n++
}

func (l *runningAttemptList) remove(x *Execution) {
	x.prev.next, x.next.prev = x.next, x.prev
	x.prev, x.next = nil, nil
	l.n--
}

func (l *runningAttemptList) all(f func(*Execution)) {
	for x := l.root.next; x != &l.root; x = x.next {
		f(x)
	}
}
