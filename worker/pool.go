package worker

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An Assignment is a leased run to execute.
type Assignment struct {
	Run   *store.Run    // immutable
	Fence uint64        // of the lease
	In    time.Duration // until it is due, counted from the call of Assign; now if it is not positive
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
	cfg      Config
	epoch    time.Time // of the pool's clock, which is monotonic
	reserved int       // slots for critical runs alone, besides the slots of Config

	keeper   chan struct{} // wakes the timer loop
	reported chan struct{} // capacity 1, a token: out is no longer empty
	closed   chan struct{} // closed when nothing will be delivered any more
	silent   chan struct{} // closed when the reporter has ended
	ended    chan struct{} // closed when drainErr is set

	base   context.Context //nolint:containedctx // the values of Run's context, for handlers; set by Run, never ends
	writes context.Context //nolint:containedctx // of Report and Checkpoint; ends when the pool gives up
	cut    context.CancelCauseFunc

	leaves sync.WaitGroup // calls of Config.Yield; none is added once the pool is closed

	mu      sync.Mutex // guards the fields below
	state   poolState
	run     bool          // Run was called
	changed chan struct{} // see waitFor; nil without waiters

	live     map[uint64]*Execution // assigned and not yet acknowledged, by fence
	seen     seen
	waiting  waiting
	ready    ready
	joining  queue // due, and to start without a slot
	running  list  // includes handlers that have yielded
	slots    slots
	prefetch prefetch
	units    units
	vitals   vitals // has its own lock
	chores   chores
	bound    int64          // ns on the pool's clock: nothing starts later
	slept    time.Duration  // what Config.Asleep said when bound was set
	asleep   time.Duration  // what it has said last
	askedAt  int64          // when that was
	out      []store.Report // ended, for the reporter
	spare    []store.Report // an empty slice to collect the next batch in
	inFlight []store.Report // what the reporter is delivering
	drainErr error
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
		cfg:      cfg,
		epoch:    time.Now(),
		reserved: reservedOf(cfg.Slots),
		keeper:   make(chan struct{}, 1),
		reported: make(chan struct{}, 1),
		closed:   make(chan struct{}),
		silent:   make(chan struct{}),
		ended:    make(chan struct{}),
		live:     make(map[uint64]*Execution),
		bound:    math.MaxInt64,
	}

	p.slots.lostBy, p.slots.places = make(map[string]int), make(map[string]int)
	p.units = newUnits(cfg.Has)
	p.running.init()
	p.prefetch.slots = cfg.Slots
	p.prefetch.offered = cfg.Slots
	p.chores = chores{alarmAt: never, lineAt: never, stuckAt: never}
	return p, nil
}

// Open activates the pool: every assignment is now executed or reported, even if
// Drain is called before [Pool.Run]. Run must follow, because Drain waits for it.
// Handlers see the values of ctx. A second call returns [ErrStarted].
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
	p.writes, p.cut = context.WithCancelCause(p.base)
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
	p.wakeGoroutineLocked(p.now().at) //nolint:contextcheck // handlers get contexts of their own, which Drain ends
	p.mu.Unlock()

	var own sync.WaitGroup
	own.Go(p.keep)   // ends with p.closed
	own.Go(p.report) // ends with p.closed
	select {
	case <-ctx.Done():
		_ = p.Drain(ctx) // the same error as below
	case <-p.ended:
	}

	<-p.ended
	own.Wait()
	p.awaitSlots()
	p.leaves.Wait() // they end with their handlers' contexts
	return p.drainErr
}

// An instant is a reading of both clocks, in ns.
type moment struct {
	at   int64 // monotonic, since the pool was created
	wall int64
}

func (p *Pool) now() moment {
	t := time.Now()
	m := moment{at: int64(t.Sub(p.epoch))}
	if p.cfg.Now != nil {
		t = p.cfg.Now()
	}
	m.wall = t.UnixNano()
	return m
}

// Assign queues leased runs without blocking, ignoring current and recent
// duplicates. A draining pool releases them. A closed pool drops them, and their
// leases expire with the session.
func (p *Pool) Assign(as []Assignment) {
	now := p.now()
	for part := range slices.Chunk(as, atOnce) {
		p.assign(part, now)
	}
}

// lockChunk limits the attempts processed per critical section, which bounds start latency.
const atOnce = 128

func (p *Pool) assign(as []Assignment, now moment) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state == closed {
		return
	}

	for i := range as {
		a := &as[i]
		if p.live[a.Fence] != nil || p.seen.has(a.Fence) {
			continue
		}

		x := newExecution(p, a, now.at)
		p.live[a.Fence] = x
		switch {
		case p.state == draining:
			p.dropLocked(x, store.OutcomeReleased, now)
		case a.In > 0:
			p.waiting.push(x)
		default:
			p.readyLocked(x)
		}
	}

	p.wakeGoroutineLocked(now.at)
	if due, ok := p.waiting.next(); ok && due < p.chores.alarmAt {
		p.chores.alarmAt = due
		wake(p.keeper)
	}
}

// Cancel cancels a running attempt with the given cause, without waiting for it. An
// attempt that has not started is dropped and reported as canceled, as released for
// [ErrPreempted] and [ErrShutdown], or not at all for [ErrLeaseLost]. Unknown
// attempts are ignored, and a nil or unknown cause counts as [ErrCanceled].
func (p *Pool) Cancel(run store.RunID, fence uint64, cause error) {
	if cause == nil {
		cause = ErrCanceled
	}

	now := p.now()
	p.mu.Lock()
	x := p.live[fence]
	if x == nil || x.run.ID != run || x.state == stateDone {
		p.mu.Unlock()
		return
	}

	if x.state != stateRunning {
		p.dropLocked(x, unstarted(cause), now)
		p.mu.Unlock()
		return
	}

	// The handler occupies a slot that the scheduler no longer counts, so reduce
	// the capacity until it returns.
	p.expectReturnLocked(x, now.at)
	if !x.lost && !errors.Is(cause, ErrPreempted) && !errors.Is(cause, ErrShutdown) {
		x.lost = true
		p.slots.lostBy[x.Schedule()]++
		p.slots.lost++
		p.offerLocked()
	}
	p.mu.Unlock()

	x.end(cause) // outside the lock: may run the handler's callbacks
}

// StartUntil sets the deadline for starting attempts, counting time the machine
// spends suspended; the zero time removes it. After the deadline, attempts that
// have not started are released. A session extends it on each heartbeat, since the
// scheduler reassigns the runs of a disconnected worker.
func (p *Pool) StartUntil(t time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.bound = math.MaxInt64
	if !t.IsZero() {
		p.asleep, p.askedAt = p.cfg.Asleep(), p.now().at
		p.bound, p.slept = int64(t.Sub(p.epoch)), p.asleep
	}
}

// passed reports whether the deadline has passed. The monotonic clock stops during
// suspend, so suspend time is added.
func (p *Pool) tooLateLocked(now moment) bool {
	return p.bound != math.MaxInt64 && now.at+int64(p.asleepLocked(now)-p.slept) > p.bound
}

// suspended returns Config.Asleep, cached for a millisecond because the call costs
// as much as a start. Entering suspend takes longer than that.
func (p *Pool) asleepLocked(now moment) time.Duration {
	if now.at-p.askedAt > int64(time.Millisecond) {
		p.asleep, p.askedAt = p.cfg.Asleep(), now.at
	}
	return p.asleep
}

// dropLocked finishes an attempt that has not started. A zero outcome is not reported.
func (p *Pool) dropLocked(x *Execution, outcome store.Outcome, now moment) {
	x.state = stateDone
	if outcome == 0 {
		p.forgetLocked(x.fence)
		return
	}

	p.sendLocked(store.Report{Run: x.run.ID, Fence: x.fence, Outcome: outcome, Finished: now.wall})
	p.notifyLocked()
}

// dropAllLocked releases all attempts that have not started.
func (p *Pool) dropAllLocked(now moment) {
	for _, x := range p.live {
		if x.state == stateWaiting {
			p.dropLocked(x, store.OutcomeReleased, now)
		}
	}
	p.waiting, p.ready, p.joining = waiting{}, ready{}, queue{}
}

// forgetLocked removes an attempt, remembering its fence to detect duplicates.
func (p *Pool) forgetLocked(fence uint64) {
	delete(p.live, fence)
	p.seen.add(fence)
}

// Running returns the number of running handlers, including those that have yielded.
func (p *Pool) Running() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.running.n
}
