package worker

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// An Assignment is a leased run to execute.
type Assignment struct {
	Run   *store.Run    // immutable
	Fence uint64        // of the lease
	In    time.Duration // time from Assign until the run is due; ≤ 0 means now
}

// A Pool executes the attempts it is assigned. It is safe for concurrent use.
//
// Attempts must start within a millisecond of their due time, even when thousands
// are due at once, and a timer and goroutine for each would cost more than a short
// handler. The pool therefore has one precise timer and reuses goroutines, each of
// which takes its next attempt in the critical section that finishes the previous one.
//
// One mutex guards the pool and its parts. It is held for at most lockChunk
// attempts at a time, and never during handlers or hooks.
//
//	fresh ── Open ──▶ open ── Drain ──▶ draining ──▶ closed
//	  └─────────────────────── Drain ──────────────────┘
type Pool struct {
	cfg   Config
	epoch time.Time // origin of the pool's monotonic clock

	edition edition.Edition // see workerbridge.SetEdition

	wakeTimers chan struct{} // wakes the timer loop
	closed     chan struct{} // closed when report delivery has stopped
	ended      chan struct{} // closed when drainErr is set

	base         context.Context //nolint:containedctx // the values of Run's context, for handlers; never canceled
	runLogCtx    context.Context //nolint:containedctx // base, with [runlog.Mark]
	writes       context.Context //nolint:containedctx // for Report and Checkpoint; canceled on close
	cancelWrites context.CancelCauseFunc
	testClock    *timeskip.Clock // from base; nil outside of schedulertest.RealIO

	yields  sync.WaitGroup // calls of Config.Yield; none is added once the pool is closed
	streams streamSender   // has its own lock

	sharedOnce sync.Once
	shared     any // see workerbridge.SharedState

	mu      sync.Mutex // guards the fields below
	state   poolState
	run     bool          // Run was called
	changed chan struct{} // see waitFor; nil without waiters

	live       map[uint64]*Execution // assigned and not yet acknowledged, by fence
	counted    map[*Execution]bool   // canceled handlers that are running; see awaitsReport
	seen       recentFencingTokens
	delayed    delayQueue
	ready      readyQueue
	joining    unstartedAttemptQueue // due attempts that start without a slot
	running    runningAttemptList    // includes handlers that have yielded
	abandoned  runningAttemptList    // handlers that outlive their attempts; see [heartbeatMonitor]
	unreported int                   // abandoned attempts whose reports are not queued yet
	slots      slotManager
	prefetch   prefetchEstimator
	resources  resourceAllocator
	health     load.Monitor // has its own lock
	timers     poolWakeupTimes
	executors  handlerGoroutinePool
	deadline   attemptStartCutoff
	watchdog   stuckHandlerWatchdog
	reporter   resultReporter
	drainErr   error

	testDelayed map[int64][]*Execution // replaces delayed if there is a testClock; by due time
}

type poolState uint8

const (
	fresh poolState = iota
	open
	draining
	closed
)

// New returns a pool that queues assignments until it is run. It reports all
// configuration errors together.
func New(cfg Config) (*Pool, error) {
	cfg, err := cfg.complete()
	if err != nil {
		return nil, err
	}

	p := &Pool{
		cfg:        cfg,
		epoch:      time.Now(),
		wakeTimers: make(chan struct{}, 1),
		closed:     make(chan struct{}),
		ended:      make(chan struct{}),
		live:       make(map[uint64]*Execution),
		counted:    make(map[*Execution]bool),
	}

	p.slots = slotManager{limit: cfg.Slots, reserved: reservedOf(cfg.Slots), lostBy: make(map[string]int), batchVacancies: make(map[string]int)}
	p.deadline = attemptStartCutoff{sample: cfg.Asleep, at: never}
	p.watchdog = stuckHandlerWatchdog{cfg: &p.cfg, running: &p.running, wake: p.wakeTimers, checkAt: never}
	p.reporter = resultReporter{
		cfg: &p.cfg, now: p.now, forgetLocked: p.forgetLocked, committedLocked: p.committedLocked,
		groupWaitLocked: p.prefetch.groupWait, wake: make(chan struct{}, 1), done: make(chan struct{}), mu: &p.mu,
	}
	p.streams = streamSender{cfg: &p.cfg, wake: make(chan struct{}, 1), writers: make(map[*Execution]*streamWriter)}
	p.resources = newUnits(cfg.Has)
	p.running.init()
	p.abandoned.init()
	p.prefetch.slots = cfg.Slots
	p.prefetch.offered = cfg.Slots
	p.timers = poolWakeupTimes{alarmAt: never, overdueAt: never}
	return p, nil
}

// Open makes the pool responsible for assigned attempts before [Pool.Run] is called.
// Once Open returns, every assigned attempt is either executed or reported back to the
// scheduler. This holds even if [Pool.Drain] is called before Run has started.
//
// After Open, the caller must call Run, because Drain waits for Run. Handlers see the
// values of ctx. A second call to Open returns [ErrStarted].
func (p *Pool) Open(ctx context.Context) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state != fresh {
		return ErrStarted
	}
	p.openLocked(ctx)
	return nil
}

func (p *Pool) openLocked(ctx context.Context) {
	p.base = context.WithoutCancel(ctx)
	p.runLogCtx = runlog.Mark(context.WithoutCancel(ctx))
	p.writes, p.cancelWrites = context.WithCancelCause(p.base)
	p.testClock = timeskip.From(ctx)
	p.state = open
}

// Run opens the pool if necessary and executes assignments until it is drained. If
// ctx is done first, it drains immediately, canceling the handlers. It returns the
// result of Drain once all goroutines have exited, except handlers listed in a
// [*DrainError]. A second call returns [ErrStarted].
func (p *Pool) Run(ctx context.Context) error {
	p.mu.Lock()
	if p.state == closed && p.base == nil {
		p.mu.Unlock()
		return p.drainErr
	}
	if p.run {
		p.mu.Unlock()
		return ErrStarted
	}
	p.run = true
	if p.state == fresh {
		p.openLocked(ctx)
	}
	p.wakeGoroutineLocked(p.now().at) //nolint:contextcheck // handlers have their own contexts, canceled by Drain
	p.mu.Unlock()

	var own sync.WaitGroup
	own.Go(p.timerLoop)                         // ends with p.closed
	own.Go(func() { p.reporter.run(p.writes) }) // ends with p.closed
	own.Go(func() { p.streams.run(p.writes) })  // ends with p.closed
	select {
	case <-ctx.Done():
		_ = p.Drain(ctx) // the same error as below
	case <-p.ended:
	}

	<-p.ended
	own.Wait()
	p.awaitSlots()
	p.yields.Wait() // they end with their handlers' contexts, or with p.writes
	return p.drainErr
}

// A clockReading holds the monotonic and wall time of one moment, in ns.
type clockReading struct {
	at   int64 // monotonic, since the pool was created
	wall int64
}

func (p *Pool) now() clockReading {
	t := time.Now()
	m := clockReading{at: int64(t.Sub(p.epoch))}
	if p.cfg.Now != nil {
		t = p.cfg.Now()
	}
	m.wall = t.UnixNano()
	return m
}

// Assign queues leased runs without blocking. It ignores attempts that the pool
// holds or recently finished. A draining pool returns the runs to the scheduler. A
// closed pool drops them, and their leases expire with the worker's session.
func (p *Pool) Assign(as []Assignment) {
	now := p.now()
	for part := range slices.Chunk(as, lockChunk) {
		p.assign(part, now)
	}
}

// lockChunk is the most runs that a bulk operation processes each time it locks the
// pool. A longer critical section would delay handlers that are about to start.
const lockChunk = 128

func (p *Pool) assign(as []Assignment, now clockReading) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == closed {
		return
	}

	for i := range as {
		a := &as[i]
		held := p.live[a.Fence]
		if held != nil && held.run.ID == a.Run.ID || p.seen.has(Lease{Run: a.Run.ID, Fence: a.Fence}) {
			continue
		}
		if held != nil { // an attempt from a previous cluster has the token; the next lease gets another
			p.reporter.sendLocked(store.Report{Run: a.Run.ID, Fence: a.Fence, Outcome: store.OutcomeReleased, Finished: now.wall})
			continue
		}

		x := newExecution(p, a, now.at)
		p.live[a.Fence] = x
		switch {
		case p.state == draining:
			p.dropLocked(x, store.OutcomeReleased, now)
		case a.In > 0 && p.testClock != nil:
			p.delayOnTestClockLocked(x, a.In)
		case a.In > 0:
			p.delayed.push(x)
		default:
			p.readyLocked(x)
		}
	}

	p.wakeGoroutineLocked(now.at)
	if due, ok := p.delayed.next(); ok && due < p.timers.alarmAt {
		p.timers.alarmAt = due
		chansync.Notify(p.wakeTimers)
	}
}

// setHandlers adds or replaces handlers for the attempts that have not started. It keeps
// the others, since runs of their tasks may be on their way.
func (p *Pool) setHandlers(handlers map[string]Handler) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.Copy(p.cfg.Handlers, handlers)
	for _, x := range p.live {
		if x.state == stateWaiting {
			x.handler = p.handlerFor(x.run.Spec)
		}
	}
}

// handlerFor returns the handler of a run, or nil. It requires mu.
func (p *Pool) handlerFor(spec *store.Spec) Handler {
	h := p.cfg.Handlers[spec.Task]
	if h == nil && spec.BroadcastsToSites() { // the run only declares its shards
		return p.cfg.Handlers[format.StepsTask]
	}
	return h
}

// growSlots raises Config.Slots to n.
func (p *Pool) growSlots(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cfg.Slots, p.prefetch.slots = n, n
	p.slots.limit, p.slots.reserved = n, reservedOf(n)

	now := p.now().at
	p.resumeLocked(now)
	p.wakeGoroutineLocked(now)
	p.prefetch.offered = 0 // so that even a small change is reported
	p.offerLocked()
}

// Cancel cancels an attempt with the given cause, without waiting for its handler.
// Unknown attempts are ignored, and a nil or unknown cause counts as [ErrCanceled].
//
// An attempt that has not started is dropped and reported as canceled, except that
// [ErrPreempted] and [ErrShutdown] return it to the scheduler and [ErrLeaseLost]
// sends no report.
func (p *Pool) Cancel(run store.RunID, fence uint64, cause error) {
	cause = cmp.Or(cause, ErrCanceled)

	now := p.now()
	p.mu.Lock()
	x, counted := p.live[fence], p.awaitsReport(cause)
	unknown := x == nil || x.run.ID != run
	if unknown && counted && p.state != closed {
		p.reporter.sendLocked(stoppedReport(run, fence, now))
	}
	if unknown || x.state == stateDone {
		p.mu.Unlock()
		return
	}

	if x.state != stateRunning {
		p.dropLocked(x, unstarted(cause), now)
		p.mu.Unlock()
		return
	}

	if counted || delaysRetry(x.run, cause) {
		p.counted[x] = true
	}

	// The handler occupies a slot that the scheduler no longer counts, so reduce
	// the capacity until it returns.
	p.watchdog.expectReturn(x, now.at)
	if !x.lost && !errors.Is(cause, ErrPreempted) && !errors.Is(cause, ErrShutdown) {
		p.slots.markLost(x)
		p.offerLocked()
	}
	p.mu.Unlock()

	x.end(cause) // outside the lock: may run the handler's callbacks
}

// StartUntil sets a deadline for starting attempts. After t, the pool returns
// attempts to the scheduler instead. Extend the deadline on each heartbeat, so that
// a disconnected worker does not start runs that have been reassigned.
//
// Time that the machine spends asleep counts toward the deadline. A zero t removes
// the deadline.
func (p *Pool) StartUntil(t time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deadline.at = never
	if !t.IsZero() {
		p.deadline.set(int64(t.Sub(p.epoch)), p.now().at)
	}
}

// dropLocked ends an unstarted attempt and reports outcome, unless outcome is 0.
func (p *Pool) dropLocked(x *Execution, outcome store.Outcome, now clockReading) {
	x.state = stateDone
	if outcome == 0 {
		p.forgetLocked(Lease{Run: x.run.ID, Fence: x.fence})
		return
	}

	p.reporter.sendLocked(store.Report{Run: x.run.ID, Fence: x.fence, Outcome: outcome, Finished: now.wall})
	p.notifyLocked()
}

// dropAllLocked returns all unstarted attempts to the scheduler.
func (p *Pool) dropAllLocked(now clockReading) {
	for _, x := range p.live {
		if x.state == stateWaiting {
			p.dropLocked(x, store.OutcomeReleased, now)
		}
	}
	p.delayed, p.ready, p.joining = delayQueue{}, readyQueue{}, unstartedAttemptQueue{}
}

// forgetLocked removes an attempt, remembering its fencing token to detect
// duplicate assignments.
func (p *Pool) forgetLocked(l Lease) {
	if x := p.live[l.Fence]; x != nil && x.run.ID == l.Run {
		delete(p.live, l.Fence)
	}
	p.seen.add(l)
}

func (p *Pool) committedLocked(took int64) {
	p.prefetch.measureCommit(took)
	p.notifyLocked()
}

// Running returns the number of running handlers, including those that gave up their
// slot with [Execution.Yield].
func (p *Pool) Running() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running.n
}
