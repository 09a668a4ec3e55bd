package worker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/store"
)

// A Batch executes several attempts of one task in a single function call. Their
// handlers call [Batch.Do].
//
// Each attempt keeps its own timeout and outcome. The whole batch uses one worker
// slot, that of its first attempt.
//
// An attempt starts when the call begins, and its timeout does too if its task is in
// [Config].Batched. Until then, a drain or preemption returns it to the scheduler.
//
// An attempt canceled before the call begins leaves the batch. One canceled later
// waits for the call, which is using its input. The call's context is canceled once
// all of its attempts have been canceled.
type Batch[In, Out any] struct {
	size int
	wait time.Duration
	call func(ctx context.Context, in []In) ([]Out, []error)

	open map[batchGroupingKey]*batchHandlerCall[In, Out] // groups accepting members; guarded by the pool's mu
}

// NewBatch returns a batch that collects up to size attempts for at most wait. call
// returns a result and an error per input, or one error for all. A Batch must be
// used with a single pool.
func NewBatch[In, Out any](size int, wait time.Duration, call func(ctx context.Context, in []In) ([]Out, []error)) *Batch[In, Out] {
	return &Batch[In, Out]{size: size, wait: wait, call: call, open: make(map[batchGroupingKey]*batchHandlerCall[In, Out])}
}

// batchGroupingKey holds the properties that attempts must share to be batched.
type batchGroupingKey struct {
	class     store.Priority
	timeout   int64
	heartbeat int64
	exclusive bool
}

// A batchHandlerCall is the set of attempts in one call of a batch handler. The pool's
// mu guards it.
type batchHandlerCall[In, Out any] struct {
	like    batchGroupingKey
	members []*batchItem[In, Out] // in arrival order; fixed once begun
	begun   bool
	ended   int // members canceled during the call

	full chan struct{} // closed when no more members may join
	done chan struct{} // closed when the members have their results

	// call is a synthetic Execution that owns the call's slot and context.
	call *Execution
}

type batchItem[In, Out any] struct {
	x      *Execution
	labels context.Context //nolint:containedctx // holds the profiler labels of x
	inCall bool            // guarded by the pool's mu
	in     In
	out    Out
	err    error
}

// Do adds in to a batch and returns its result. ctx must derive from the handler's context.
func (b *Batch[In, Out]) Do(ctx context.Context, in In) (Out, error) {
	m := &batchItem[In, Out]{x: Current(ctx), labels: ctx, in: in}
	m.x.endPreparing(ctx)
	resume := m.x.pauseHeartbeat() // while the batch collects
	defer resume()
	g := b.join(m)
	if g == nil {
		m.x.end(ErrShutdown)
		return m.out, ErrShutdown
	}

	select {
	case <-g.done:
		return m.out, m.err
	case <-ctx.Done():
	}

	left, last := b.leave(g, m)
	if last {
		g.call.end(context.Cause(ctx))
	}
	if last || !left {
		<-g.done
	}
	if left {
		return m.out, context.Cause(ctx)
	}
	return m.out, m.err
}

// join adds an attempt to a compatible batch that still has room, or starts a new
// batch. It returns nil if the pool is draining.
func (b *Batch[In, Out]) join(m *batchItem[In, Out]) *batchHandlerCall[In, Out] {
	x, p := m.x, m.x.pool
	now := p.now().at
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state >= draining {
		return nil
	}

	timeout, _ := x.run.Timeout()
	like, alone := batchGroupingKey{x.class, timeout, x.run.Spec.HeartbeatTimeout, x.run.Spec.Exclusive}, x.lastTry()
	g := b.open[like]
	if g != nil && !alone {
		p.yieldSlotLocked(x, now)
	} else {
		g = &batchHandlerCall[In, Out]{
			like: like, full: make(chan struct{}), done: make(chan struct{}),
			call: &Execution{pool: p, run: x.run, class: x.class, hasSlot: x.hasSlot},
		}
		x.hasSlot = false // transferred to the call
		if !alone {
			b.open[like] = g
		} else if b.open[like] != nil && !g.call.hasSlot { // make room in the open group
			p.setBatchVacanciesLocked(x.Task(), p.slots.batchVacancies[x.Task()]+1)
		}
		go b.execute(g) // the group's members wait for it
	}

	g.members = append(g.members, m)
	if alone || len(g.members) == b.size {
		b.closeLocked(g)
	}
	x.batch.Load().collecting = true
	return g
}

// lastTry reports whether a run that has failed or crashed before is on its last
// attempt. Such an attempt is not batched with others, so that another run's bad
// input cannot make it fail permanently.
func (x *Execution) lastTry() bool {
	r := x.run
	return r.Failures > 0 && r.Failures+1 >= r.Spec.Retry.Attempts || r.Crashes > 0 && r.Spec.LastChance(r.Crashes)
}

func (b *Batch[In, Out]) closeLocked(g *batchHandlerCall[In, Out]) {
	if b.open[g.like] == g { // otherwise slots.batchVacancies describes another group
		delete(b.open, g.like)
		g.call.pool.slots.batchVacancies[g.call.Task()] = 0
	}

	if !chansync.IsClosed(g.full) {
		close(g.full)
	}
}

// leave handles the cancellation of attempt m in batch g. left reports whether m
// was removed, which is possible only until the batch function starts. last reports
// whether all attempts in the batch have now been canceled.
func (b *Batch[In, Out]) leave(g *batchHandlerCall[In, Out], m *batchItem[In, Out]) (left, last bool) {
	p := m.x.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if m.inCall {
		g.ended++
		return false, g.ended == len(g.members)
	}
	if g.begun {
		return true, false
	}
	m.x.batch.Load().collecting = false

	g.members = slices.DeleteFunc(g.members, func(other *batchItem[In, Out]) bool { return other == m })
	if len(g.members) > 0 {
		return true, false
	}
	b.closeLocked(g)
	p.slots.cancelWait(g.call)
	return true, true
}

func (b *Batch[In, Out]) execute(g *batchHandlerCall[In, Out]) {
	b.takeSlot(g)
	timer := g.call.pool.testClock.NewTimer(b.wait)
	select {
	case <-g.full:
	case <-timer.C:
	}
	timer.Stop()

	in, refused := b.begin(g)
	for _, m := range refused {
		if !m.x.over.Load() {
			m.x.end(ErrShutdown) // returns it to the scheduler
		}
		m.err = cmp.Or(context.Cause(m.x.Context()), context.Canceled)
	}
	if len(in) == 0 {
		close(g.done)
		return
	}

	// Like a handler, the function may panic or call runtime.Goexit.
	var out []Out
	errs := []error{ErrGoexit}
	defer func() { b.finish(g, out, errs) }()
	if err := g.start(); err != nil {
		errs = []error{err}
		return
	}
	g.call.g = &executor{id: stackdump.CurrentID()}
	g.call.handler = func(ctx context.Context, _ *Execution) ([]byte, error) {
		ctx = postmortem.LabelBatch(ctx, g.members[0].labels, len(in))
		out, errs = b.call(g.context(ctx), in)
		return nil, nil
	}
	if _, err := g.call.call(); err != nil {
		errs = []error{err}
	}
}

// takeSlot waits for a worker slot in which to run batch g. Attempts that join g later
// share that slot. The wait also ends if every attempt in g is canceled.
func (b *Batch[In, Out]) takeSlot(g *batchHandlerCall[In, Out]) {
	p := g.call.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	if !g.call.hasSlot && len(g.members) > 0 { // the first member started without a slot but missed its group
		r := p.awaitSlotLocked(g.call)
		p.mu.Unlock()
		<-r.ready
		p.mu.Lock()
	}
	if b.open[g.like] == g {
		p.setBatchVacanciesLocked(g.call.Task(), b.size-len(g.members))
	}
}

// begin closes batch g to new attempts and returns the inputs for the batch function.
// refused holds the attempts that were just canceled, or that the pool may no longer start.
func (b *Batch[In, Out]) begin(g *batchHandlerCall[In, Out]) (in []In, refused []*batchItem[In, Out]) {
	p := g.call.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	b.closeLocked(g)
	g.begun, g.call.started = true, p.now()

	mayStart := p.state == open && !p.deadline.passed(g.call.started)
	g.members = slices.DeleteFunc(g.members, func(m *batchItem[In, Out]) bool {
		m.x.batch.Load().collecting = false
		if m.inCall = mayStart && !m.x.over.Load(); m.inCall {
			in = append(in, m.in)
		} else {
			refused = append(refused, m)
		}
		return !m.inCall
	})
	if len(in) == 0 {
		b.releaseSlotLocked(g)
	}
	return in, refused
}

// start starts all of the attempts in batch g or, if it returns an error, none of them.
func (g *batchHandlerCall[In, Out]) start() error {
	for _, m := range g.members {
		if err := m.x.endCollecting(); err != nil {
			return err
		}
	}
	now, shared := g.call.pool.now(), new(pulse)
	for _, m := range g.members {
		m.x.usePulse(shared, now.at) // ends the pause
		m.x.receive(now)
	}
	return nil
}

func (b *Batch[In, Out]) releaseSlotLocked(g *batchHandlerCall[In, Out]) {
	if p := g.call.pool; g.call.hasSlot {
		now := p.now().at
		p.slots.vacate(g.call)
		p.slots.yielded++ // the call took over one member's slot
		p.resumeLocked(now)
		p.wakeGoroutineLocked(now)
	}
}

// finish gives each attempt in the batch its result and releases the worker slot.
func (b *Batch[In, Out]) finish(g *batchHandlerCall[In, Out], out []Out, errs []error) {
	for i, m := range g.members {
		if m.err = errs[min(i, len(errs)-1)]; m.err == nil {
			m.out = out[i]
		}
	}

	p := g.call.pool
	now := p.now().at
	_ = g.call.close(now) // each member tracks its own cause
	p.mu.Lock()
	for _, m := range g.members {
		m.x.batch.Load().share = max((now-g.call.started.at)/int64(len(g.members)), 1)
	}
	b.releaseSlotLocked(g)
	p.mu.Unlock()
	close(g.done)
}

type (
	batchContextKey struct{} // for the attempts of a batch
	batchCallKey    struct{} // for the synthetic Execution of its call
)

// context returns the context for the handler that processes the whole batch. It carries
// all of the attempts for [CurrentBatch], and [Current] returns nil for it.
func (g *batchHandlerCall[In, Out]) context(ctx context.Context) context.Context {
	xs := make([]*Execution, len(g.members))
	for i, m := range g.members {
		xs[i] = m.x
	}
	ctx = context.WithValue(ctx, batchCallKey{}, g.call)
	return context.WithValue(context.WithValue(ctx, executionContextKey{}, (*Execution)(nil)), batchContextKey{}, xs)
}

// CurrentBatch returns the attempts of a [Batch] call in input order, or nil
// outside of one.
func CurrentBatch(ctx context.Context) []*Execution {
	xs, _ := ctx.Value(batchContextKey{}).([]*Execution)
	return xs
}
