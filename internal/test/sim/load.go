package sim

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// Output is the result of a run.
type Output struct {
	N     int    `json:"n"`
	Fence uint64 `json:"fence"`
}

var job = scheduler.NewTask[Work, Output]("job", scheduler.Retry(scheduler.Backoff{
	Initial: 100 * time.Millisecond, Max: 5 * time.Second,
}))

// handle does the work of all runs.
func (l *life) handle(ctx context.Context, w Work) (Output, error) {
	x := scheduler.Current(ctx)
	return Output{w.N, x.Fence()}, l.attempt(ctx, func() error { return l.work(ctx, x, w) })
}

// attempt notes what a handler does. One that waits for steps may leave without an end.
func (l *life) attempt(ctx context.Context, do func() error) (err error) {
	x := scheduler.Current(ctx)
	f := Fact{What: Began, Node: l.node.id, Run: store.RunID(x.ID()), Attempt: x.Attempt(), Fence: x.Fence()}
	l.fact(f)
	f.What = Left
	defer func() { l.fact(f) }()

	err = do()
	if f.What = Ended; err != nil {
		f.Error = err.Error()
	}
	return err
}

// fact notes what a handler does, unless its process is dead.
func (l *life) fact(f Fact) {
	if f.At = time.Now(); !l.dead.Load() {
		l.world.rec.fact(f)
	}
}

func (l *life) work(ctx context.Context, x *scheduler.Execution, w Work) error {
	switch w.Kind {
	case Parent:
		return l.wait(ctx, x, Work{Kind: Slow, N: w.N, For: w.For})
	case Slow:
		return pause(ctx, w.For)
	case Stubborn:
		return pause(context.WithoutCancel(ctx), w.For)
	case Flaky:
		if x.Attempt() <= 2 {
			return errors.New("not yet")
		}
	case Doomed:
		return scheduler.Permanent(errors.New("never"))
	case Snooze:
		if x.Run().Snoozes == 0 {
			return scheduler.Snooze(w.For)
		}
	case Steps:
		var step int
		if !x.Resume(&step) { //nolint:contextcheck // it reads what the attempt has
			if err := x.Checkpoint(1); err != nil { //nolint:contextcheck // it is written though the handler is told to stop
				return err
			}
			return pause(ctx, w.For)
		}
	case Flow:
		return l.flow(ctx, w)
	case Long:
		return long(ctx, x, w)
	case Plain, Graph: // the handler of another task hands a graph over
	}
	return nil
}

// wait asks for another run in the same queue and of the same key, and waits for it.
func (l *life) wait(ctx context.Context, x *scheduler.Execution, w Work) error {
	child, err := job.Enqueue(ctx, l.s, w, inNarrow(x.Run().Key)...)
	if err != nil {
		return err
	}
	if _, err = child.Wait(ctx); err == nil {
		l.fact(Fact{What: Went, Node: l.node.id, Run: store.RunID(x.ID()), Attempt: x.Attempt(), Fence: x.Fence()})
	}
	return err
}

func pause(ctx context.Context, d time.Duration) error {
	if !clock.Sleep(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}

// clients is how many clients live in each process, beside the one that has workflows.
const clients = 4

// load begins the clients of the process; they end with ctx.
func (l *life) load(ctx context.Context) {
	if l.world.o.Idle {
		return
	}

	for i := range clients + 3 {
		c := &client{life: l, rng: rand.New(rand.NewPCG(l.world.o.Seed, uint64(l.node.lives)<<20|uint64(i)<<16|uint64(l.node.id[1])))}
		l.clients.Go(func() { // ends with ctx
			if l.world.o.Crowd {
				for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(2*l.world.o.Pace)))) {
					c.crowd(ctx)
				}
				return
			}
			if i == clients || l.world.o.Keep > 0 { // one has workflows, of some ten runs each
				for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(8*l.world.o.Pace)))) {
					c.weave(ctx)
				}
				return
			}
			if i == clients+2 { // one asks for many short runs at once
				for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(64*l.world.o.Pace)))) {
					c.flood(ctx)
				}
				return
			}
			if i > clients { // one wants the lock that all nodes share
				for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(8*l.world.o.Pace)))) {
					c.lock(ctx)
				}
				return
			}
			for clock.Sleep(ctx, time.Duration(c.rng.Int64N(int64(2*l.world.o.Pace)))) {
				c.call(ctx)
				c.repeat(ctx)
			}
		})
	}
}

// lock has the lock for a while, unless it ends before.
func (c *client) lock(ctx context.Context) {
	within, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	lock, err := c.life.s.Lock(within, "sim")
	if err != nil {
		return
	}
	defer lock.Unlock()
	f := Fact{What: Locked, Node: c.life.node.id, Fence: lock.Fence()}
	c.life.fact(f)
	clock.Sleep(lock.Context(), time.Duration(c.rng.Int64N(int64(time.Second)))) //nolint:contextcheck // it has what ctx has, and ends with the lock
	f.What = Unlocked
	c.life.fact(f)
}

// flood asks for more short runs than a node has slots for. Some are urgent.
func (c *client) flood(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	c.n++
	call := Call{Op: OpEnqueue, Work: Work{Kind: Slow, N: c.n, For: 2 * time.Millisecond}}
	calls := make([]scheduler.Call, 2*slots)
	for i := range calls {
		id := c.mint()
		call.Runs = append(call.Runs, store.RunID(id))
		opts := []scheduler.RunOption{scheduler.WithID(id), scheduler.InQueue(wide)}
		if i%16 == 0 {
			opts = append(opts, scheduler.Priority(scheduler.Critical))
		}
		calls[i] = job.With(call.Work, opts...)
	}
	c.ask(ctx, call, calls)
}

// client makes calls, one after the other.
type client struct {
	life *life
	rng  *rand.Rand
	n    int
	last *Call // the last one asked for runs, and may have made them; nil: it did not
}

// call makes one call of a random kind.
func (c *client) call(ctx context.Context) {
	patience := 20 * time.Second
	if c.rng.IntN(10) == 0 {
		patience = time.Duration(c.rng.Int64N(int64(20 * time.Millisecond))) // its outcome will often not be known
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	defer c.heeded(time.Now().Add(patience))
	switch k := c.rng.IntN(100); {
	case k < 18:
		c.enqueue(ctx, 1)
	case k < 22:
		c.enqueue(ctx, 1, scheduler.InQueue(fragile))
	case k < 30:
		c.enqueue(ctx, 1, scheduler.ForTenant(acme))
	case k < 42: // none of them expires by true time
		c.enqueue(ctx, 1, scheduler.In(time.Duration(c.rng.Int64N(int64(10*time.Second)))), scheduler.ExpireAfter(time.Hour-time.Second))
	case k < 47:
		c.enqueue(ctx, 1, scheduler.At(time.Now().Add(time.Duration(c.rng.Int64N(int64(10*time.Second))))))
	case k < 52:
		c.enqueue(ctx, 1, inNarrow(c.key())...)
	case k < 54:
		c.parent(ctx)
	case k < 57:
		c.enqueue(ctx, 2+c.rng.IntN(10))
	case k < 66:
		c.unique(ctx)
	case k < 78:
		c.get(ctx)
	case k < 85:
		c.onRun(ctx, OpCancel, c.life.s.Cancel)
	case k < 89:
		c.onRun(ctx, OpRetry, c.life.s.RetryNow)
	default:
		c.control(ctx)
	}
}

// heed is how long a call may go on after its context has ended.
const heed = time.Second

// heeded notes a call that has just ended, if it was to end long before. Whatever fails,
// a call heeds its context.
func (c *client) heeded(deadline time.Time) {
	if late := time.Since(deadline); late > heed && !c.life.dead.Load() {
		c.life.world.rec.wrong(c.life.node.id, "a call went on for %v after its context had ended", late)
	}
}

// work draws what a run's handler is to do.
func (c *client) work() Work {
	kinds := []Kind{Plain, Plain, Plain, Slow, Slow, Stubborn, Flaky, Doomed, Snooze, Steps}
	c.n++
	w := Work{Kind: kinds[c.rng.IntN(len(kinds))], N: c.n}
	if w.Kind == Slow || w.Kind == Stubborn || w.Kind == Snooze || w.Kind == Steps {
		w.For = time.Duration(c.rng.Int64N(int64(2 * time.Second)))
	}
	if w.Kind == Slow && c.rng.IntN(2) == 0 { // the others heed no context, or are too many to be done in the end
		w.For = time.Duration(c.rng.Int64N(int64(c.life.world.o.Longest)))
	}
	return w
}

func (c *client) enqueue(ctx context.Context, n int, opts ...scheduler.RunOption) {
	call := Call{Op: OpEnqueue, Work: c.work()}
	if call.Work.N%8 == 0 {
		opts = append(slices.Clip(opts), scheduler.Uses(press, 1+call.Work.N/8%2))
	}
	calls := make([]scheduler.Call, n)
	minted := c.rng.IntN(3) > 0
	for i := range calls {
		with := opts
		if minted { // by the client: so that it can be found whatever becomes of the call
			id := c.mint()
			call.Runs = append(call.Runs, store.RunID(id))
			with = append([]scheduler.RunOption{scheduler.WithID(id)}, opts...)
		}
		calls[i] = job.With(call.Work, with...)
	}
	c.ask(ctx, call, calls)
}

// parent asks for a run that waits for another one in the queue that it is in itself.
func (c *client) parent(ctx context.Context) {
	call := Call{Op: OpEnqueue, Work: c.work()}
	call.Work.Kind, call.Work.For = Parent, time.Duration(c.rng.Int64N(int64(200*time.Millisecond)))
	c.ask(ctx, call, []scheduler.Call{job.With(call.Work, inNarrow(c.key())...)})
}

// key draws what a run in the narrow queue is about; one in four is about nothing.
func (c *client) key() string { return c.one("", "a", "b", "c") }

func inNarrow(key string) []scheduler.RunOption {
	opts := []scheduler.RunOption{scheduler.InQueue(narrow)}
	if key != "" {
		opts = append(opts, scheduler.Key(key))
	}
	if key == "a" { // of its child too, which need not say so
		opts = append(opts, scheduler.ForTenant(acme))
	}
	return opts
}

// unique asks for a run with a unique key, or for several with one each, all or none.
func (c *client) unique(ctx context.Context) {
	const keys = 4
	call := Call{Op: OpEnqueue, Work: c.work()}
	first, n := c.rng.IntN(keys), 1
	if c.rng.IntN(3) == 0 {
		n = 2
	}
	var calls []scheduler.Call
	for i := range n {
		id := c.mint()
		call.Runs = append(call.Runs, store.RunID(id))
		opts := []scheduler.RunOption{scheduler.WithID(id), scheduler.Unique(fmt.Sprintf("key%d", (first+i)%keys))}
		if c.rng.IntN(2) == 0 {
			opts = append(opts, scheduler.UniqueFor(time.Duration(1+c.rng.Int64N(int64(5*time.Second)))))
		}
		calls = append(calls, job.With(call.Work, opts...))
	}
	c.ask(ctx, call, calls)
}

// ask enqueues.
func (c *client) ask(ctx context.Context, call Call, calls []scheduler.Call) {
	var ids []scheduler.RunID
	answered := c.do(call, func() (err error) {
		if len(calls) == 1 {
			var id scheduler.RunID
			id, err = c.life.s.Enqueue(ctx, calls[0])
			ids = []scheduler.RunID{id}
			return err
		}
		ids, err = c.life.s.EnqueueMany(ctx, calls)
		return err
	})
	if answered.number >= 0 && answered.err == nil {
		c.life.world.rec.end(answered.number, func(k *Call) { k.Runs = stored(ids...) })
	}
	if answered.err == nil || errors.Is(answered.err, scheduler.ErrOutcomeUnknown) {
		c.life.world.remember(&c.life.world.runs, ids...)
		c.last = &Call{Op: OpRepeat, Runs: stored(ids...), Work: call.Work, Atomic: true}
	}
}

// repeat makes the last call again now and then, by the IDs of its runs and of any node, as
// who has lost the answer does: at once, or seconds later.
func (c *client) repeat(ctx context.Context) {
	last := c.last
	if c.last = nil; last == nil || c.rng.IntN(3) > 0 || !clock.Sleep(ctx, time.Duration(c.rng.Int64N(1<<c.rng.IntN(33)))) {
		return
	}
	by := c.life.world.nodes[c.rng.IntN(len(c.life.world.nodes))].current()
	if by == nil {
		return
	}
	calls := make([]scheduler.Call, len(last.Runs))
	for i, id := range last.Runs {
		calls[i] = job.With(last.Work, scheduler.WithID(scheduler.RunID(id)))
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	other := &client{life: by}
	other.do(*last, func() error {
		_, err := by.s.EnqueueMany(ctx, calls)
		return err
	})
}

// mint makes a run ID out of the client's own randomness.
func (c *client) mint() scheduler.RunID {
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[:], c.rng.Uint64())
	binary.BigEndian.PutUint16(entropy[8:], uint16(c.rng.Uint32()))
	return scheduler.RunID(store.NewRunID(c.life.node.clock.Now(), entropy))
}

// stored returns IDs as the state has them.
func stored(ids ...scheduler.RunID) []store.RunID {
	list := make([]store.RunID, len(ids))
	for i, id := range ids {
		list[i] = store.RunID(id)
	}
	return list
}

func (c *client) get(ctx context.Context) {
	id, ok := c.life.world.pick(&c.life.world.runs, c.rng)
	if !ok {
		return
	}
	var r scheduler.Run
	ctx, atomic := c.atomic(ctx)
	answered := c.do(Call{Op: OpGet, Runs: stored(id), Atomic: atomic}, func() (err error) {
		r, err = c.life.s.Get(ctx, id)
		return err
	})
	if answered.number >= 0 && answered.err == nil {
		c.life.world.rec.end(answered.number, func(k *Call) { k.State = store.RunState(r.State) })
	}
}

func (c *client) onRun(ctx context.Context, op Op, do func(context.Context, scheduler.RunID) error) {
	if id, ok := c.life.world.pick(&c.life.world.runs, c.rng); ok {
		ctx, atomic := c.atomic(ctx)
		c.do(Call{Op: op, Runs: stored(id), Atomic: atomic}, func() error { return do(ctx, id) })
	}
}

// atomic draws whether what is read on the way must be up to date.
func (c *client) atomic(ctx context.Context) (context.Context, bool) {
	if len(c.life.world.nodes) == 1 {
		return ctx, true
	}
	if c.rng.IntN(2) == 0 {
		return ctx, false
	}
	return scheduler.Linearizable(ctx), true
}

// answered is how a call ended; its number is negative if nobody may know.
type answered struct {
	number int
	err    error
}

// do makes a call and notes how it ends, unless its process is killed meanwhile.
func (c *client) do(call Call, do func() error) answered {
	l := c.life
	call.Node = l.node.id
	if l.dead.Load() {
		return answered{number: -1}
	}
	number := l.world.rec.begin(call)
	err := do()
	if l.dead.Load() {
		return answered{-1, err}
	}
	answer, expected := classify(call.Op, err)
	if !expected && !(l.leaving.Load() && errors.Is(err, scheduler.ErrParked)) {
		l.world.rec.wrong(l.node.id, "%s %s %v: %v", call.Op, call.Target, call.Runs, err)
	}
	l.world.rec.end(number, func(k *Call) {
		if k.Answer = answer; err != nil {
			k.Err = err.Error()
		}
	})
	return answered{number, err}
}

// classify says what an error of a call means, and whether a call may have it.
func classify(op Op, err error) (a Answer, expected bool) {
	var unique *scheduler.UniqueError
	switch {
	case err == nil:
		return Done, true
	case errors.Is(err, scheduler.ErrOutcomeUnknown):
		return Unknown, true
	case errors.As(err, &unique):
		return Refused, op == OpEnqueue || op == OpRetry || op == OpTrigger
	case errors.Is(err, scheduler.ErrNotFound):
		return Missing, op != OpEnqueue && op != OpRepeat
	case errors.Is(err, scheduler.ErrConflict):
		return Conflict, slices.Contains([]Op{
			OpRepeat, OpCancel, OpRetry, OpTrigger, OpRollback, OpBackfill, OpCancelFlow, OpRetryFlow, OpPauseRun, OpResumeRun, OpSignal,
		}, op)
	case errors.Is(err, scheduler.ErrOverloaded), errors.Is(err, scheduler.ErrStorage), errors.Is(err, scheduler.ErrNoLeader),
		errors.Is(err, scheduler.ErrClosed), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return Refused, true
	default:
		return Unknown, false
	}
}

// kept is how many of the newest runs clients ask about.
const kept = 100

// remember notes runs in one of the world's lists, of which pick returns one.
func (w *world) remember(list *[]scheduler.RunID, ids ...scheduler.RunID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	*list = append(*list, ids...)
	if n := len(*list) - kept; n > 0 {
		*list = (*list)[n:]
	}
}

func (w *world) pick(list *[]scheduler.RunID, rng *rand.Rand) (id scheduler.RunID, ok bool) {
	return w.pickOf(list, kept, rng)
}

// pickNew is pick among the newest ones, half of the times.
func (w *world) pickNew(list *[]scheduler.RunID, rng *rand.Rand) (id scheduler.RunID, ok bool) {
	if rng.IntN(2) == 0 {
		return w.pickOf(list, 4, rng)
	}
	return w.pick(list, rng)
}

func (w *world) pickOf(list *[]scheduler.RunID, newest int, rng *rand.Rand) (id scheduler.RunID, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := min(newest, len(*list))
	if n == 0 {
		return id, false
	}
	return (*list)[len(*list)-1-rng.IntN(n)], true
}
