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

// HandlerResult is a handler's result: its input number and its attempt's fencing token.
type HandlerResult struct {
	N     int    `json:"n"`
	Fence uint64 `json:"fence"`
}

var job = scheduler.NewTask[HandlerInput, HandlerResult]("job", scheduler.Retry(scheduler.Backoff{
	Initial: 100 * time.Millisecond, Max: 5 * time.Second,
}))

func (l *nodeProcess) handle(ctx context.Context, w HandlerInput) (HandlerResult, error) {
	x := scheduler.Current(ctx)
	return HandlerResult{w.N, x.Fence()}, l.attempt(ctx, func() error { return l.work(ctx, x, w) })
}

// attempt calls do, a handler's body, and records its start and end. If do never
// returns, as when a workflow calls runtime.Goexit to wait, it records Suspended.
func (l *nodeProcess) attempt(ctx context.Context, do func() error) (err error) {
	x := scheduler.Current(ctx)
	f := HandlerEvent{Kind: Began, Node: l.node.id, Run: store.RunID(x.ID()), Attempt: x.Attempt(), Fence: x.Fence()}
	l.record(f)
	f.Kind = Suspended
	defer func() { l.record(f) }()

	err = do()
	if f.Kind = Ended; err != nil {
		f.Error = err.Error()
	}
	return err
}

func (l *nodeProcess) record(f HandlerEvent) {
	if f.At = time.Now(); !l.dead.Load() {
		l.sim.rec.handlerEvent(f)
	}
}

func (l *nodeProcess) work(ctx context.Context, x *scheduler.Execution, w HandlerInput) error {
	if l.sim.bad.broken.Load() == l.node && w.Kind == Plain {
		return errBrokenWorker
	}
	switch w.Kind {
	case Fatal, Hung:
		return l.misbehave(ctx, x, w)
	case Parent:
		return l.wait(ctx, x, HandlerInput{Kind: Slow, N: w.N, For: w.For})
	case Slow:
		return pause(ctx, w.For)
	case IgnoresCancel:
		return pause(context.WithoutCancel(ctx), w.For)
	case Flaky:
		if x.Attempt() <= 2 {
			return errors.New("not yet")
		}
	case AlwaysFails:
		return scheduler.Permanent(errors.New("never"))
	case Snooze:
		if x.Run().Snoozes == 0 {
			return scheduler.Snooze(w.For)
		}
	case Checkpointed:
		var step int
		if !x.Resume(&step) { //nolint:contextcheck // only reads the attempt's state
			if err := x.Checkpoint(1); err != nil { //nolint:contextcheck // must be written even after cancellation
				return err
			}
			return pause(ctx, w.For)
		}
	case Flow:
		return l.flow(ctx, w)
	case Long:
		return runLong(ctx, x, w)
	case Plain, Graph: // Graph has its own handler
	}
	return nil
}

// wait enqueues and awaits a child run that has the same concurrency key as x.
func (l *nodeProcess) wait(ctx context.Context, x *scheduler.Execution, w HandlerInput) error {
	child, err := job.Enqueue(ctx, l.s, w, inNarrow(x.Run().Key)...)
	if err != nil {
		return err
	}
	if _, err = child.Wait(ctx); err == nil {
		l.record(HandlerEvent{Kind: Resumed, Node: l.node.id, Run: store.RunID(x.ID()), Attempt: x.Attempt(), Fence: x.Fence()})
	}
	return err
}

func pause(ctx context.Context, d time.Duration) error {
	if !clock.Sleep(ctx, d) {
		return context.Cause(ctx)
	}
	return nil
}

const clients = 4

// load starts the process's clients, which run until ctx is done.
func (l *nodeProcess) load(ctx context.Context) {
	if l.sim.o.Idle {
		return
	}

	if !l.sim.o.Overload && l.sim.o.Keep == 0 {
		c := &workloadClient{proc: l, rng: rand.New(rand.NewPCG(^l.sim.o.Seed, uint64(l.node.starts)<<20|uint64(l.node.id[1])))}
		l.clients.Go(func() { c.debounceLoad(ctx) })
	}
	if l.sim.o.Reschedule {
		c := &workloadClient{proc: l, rng: rand.New(rand.NewPCG(^l.sim.o.Seed, uint64(l.node.starts)<<20|1<<16|uint64(l.node.id[1])))}
		l.clients.Go(func() { c.rescheduleLoad(ctx) })
	}
	for i := range clients + 3 {
		c := &workloadClient{proc: l, rng: rand.New(rand.NewPCG(l.sim.o.Seed, uint64(l.node.starts)<<20|uint64(i)<<16|uint64(l.node.id[1])))}
		l.clients.Go(func() {
			switch {
			case l.sim.o.Overload:
				c.loop(ctx, 2, c.overloadCall)
			case i == clients || l.sim.o.Keep > 0: // workflows of about ten runs each
				c.loop(ctx, 8, c.workflowCall)
			case i == clients+2: // bursts of short runs
				c.loop(ctx, 64, c.flood)
			case i > clients: // contention for one lock
				c.loop(ctx, 8, c.lock)
			default:
				c.loop(ctx, 2, c.call, c.repeat)
			}
		})
	}
}

// loop makes the calls in order, repeatedly, until ctx is done. Each round starts
// with a random pause of up to maxPaces times [Options].Pace.
func (c *workloadClient) loop(ctx context.Context, maxPaces int64, calls ...func(context.Context)) {
	for clock.Sleep(ctx, time.Duration(c.rng.Int64N(maxPaces*int64(c.proc.sim.o.Pace)))) {
		for _, call := range calls {
			call(ctx)
		}
	}
}

// lock acquires the workload's distributed lock and holds it briefly.
func (c *workloadClient) lock(ctx context.Context) {
	within, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	lock, err := c.proc.s.Lock(within, "sim")
	if err != nil {
		return
	}
	defer lock.Unlock()
	f := HandlerEvent{Kind: Locked, Node: c.proc.node.id, Fence: lock.Fence()}
	c.proc.record(f)
	clock.Sleep(lock.Context(), time.Duration(c.rng.Int64N(int64(time.Second)))) //nolint:contextcheck // the lock's context derives from ctx
	f.Kind = Unlocked
	c.proc.record(f)
}

// flood enqueues more short runs than a node can execute at once, some of them with
// Critical priority.
func (c *workloadClient) flood(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	c.n++
	call := ClientCall{Op: OpEnqueue, Work: HandlerInput{Kind: Slow, N: c.n, For: 2 * time.Millisecond}}
	calls := make([]scheduler.Call, 2*slots)
	for i := range calls {
		id := c.newRunID()
		call.Runs = append(call.Runs, store.RunID(id))
		opts := []scheduler.RunOption{scheduler.WithID(id), scheduler.InQueue(wide)}
		if i%16 == 0 {
			opts = append(opts, scheduler.Priority(scheduler.Critical))
		}
		calls[i] = job.With(call.Work, opts...)
	}
	c.submit(ctx, call, calls)
}

// workloadClient generates load by making random API calls, one at a time.
type workloadClient struct {
	proc *nodeProcess
	rng  *rand.Rand
	n    int
	last *ClientCall // the last enqueue, if it may have succeeded
}

func (c *workloadClient) call(ctx context.Context) {
	timeout := 20 * time.Second
	if c.rng.IntN(10) == 0 {
		timeout = time.Duration(c.rng.Int64N(int64(20 * time.Millisecond))) // often leaves the outcome unknown
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer c.checkDeadline(time.Now().Add(timeout))
	switch k := c.rng.IntN(100); {
	case k < 18:
		c.enqueue(ctx, 1)
	case k < 22:
		c.enqueue(ctx, 1, scheduler.InQueue(breakerQueue))
	case k < 30:
		c.enqueue(ctx, 1, scheduler.ForTenant(acme))
	case k < 42: // expires only if a clock error leaks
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
		c.onRun(ctx, OpCancel, c.proc.s.Cancel)
	case k < 89:
		c.onRun(ctx, OpRetry, c.proc.s.RetryNow)
	default:
		c.control(ctx)
	}
}

// contextGrace is how long a call may outlive its context.
const contextGrace = time.Second

func (c *workloadClient) checkDeadline(deadline time.Time) {
	if late := time.Since(deadline); late > contextGrace && !c.proc.dead.Load() {
		c.proc.sim.rec.failf(c.proc.node.id, "call returned %v after its deadline", late)
	}
}

func (c *workloadClient) work() HandlerInput {
	kinds := []HandlerBehavior{Plain, Plain, Plain, Slow, Slow, IgnoresCancel, Flaky, AlwaysFails, Snooze, Checkpointed}
	c.n++
	w := HandlerInput{Kind: kinds[c.rng.IntN(len(kinds))], N: c.n}
	if w.Kind == Slow || w.Kind == IgnoresCancel || w.Kind == Snooze || w.Kind == Checkpointed {
		w.For = time.Duration(c.rng.Int64N(int64(2 * time.Second)))
	}
	if w.Kind == Slow && c.rng.IntN(2) == 0 { // only some, so that the cluster can drain
		w.For = time.Duration(c.rng.Int64N(int64(c.proc.sim.o.Longest)))
	}
	return w
}

func (c *workloadClient) enqueue(ctx context.Context, n int, opts ...scheduler.RunOption) {
	call := ClientCall{Op: OpEnqueue, Work: c.work()}
	if c.proc.sim.o.Admission && len(opts) == 0 {
		opts = inAdmissionQueue(c.rng.Int())
	}
	if call.Work.N%8 == 0 {
		opts = append(slices.Clip(opts), scheduler.Uses(gpu, 1+call.Work.N/8%2))
	}
	calls := make([]scheduler.Call, n)
	minted := c.rng.IntN(3) > 0
	for i := range calls {
		with := opts
		if minted { // a known ID can be checked even if the call fails
			id := c.newRunID()
			call.Runs = append(call.Runs, store.RunID(id))
			with = append([]scheduler.RunOption{scheduler.WithID(id)}, opts...)
		}
		calls[i] = job.With(call.Work, with...)
	}
	c.submit(ctx, call, calls)
}

// parent enqueues, in the low-concurrency queue, a run that waits for a child run.
func (c *workloadClient) parent(ctx context.Context) {
	call := ClientCall{Op: OpEnqueue, Work: c.work()}
	call.Work.Kind, call.Work.For = Parent, time.Duration(c.rng.Int64N(int64(200*time.Millisecond)))
	c.submit(ctx, call, []scheduler.Call{job.With(call.Work, inNarrow(c.key())...)})
}

func (c *workloadClient) key() string { return c.oneOf("", "a", "b", "c") }

func inNarrow(key string) []scheduler.RunOption {
	opts := []scheduler.RunOption{scheduler.InQueue(narrow)}
	if key != "" {
		opts = append(opts, scheduler.Key(key))
	}
	if key == "a" { // also applies to the child
		opts = append(opts, scheduler.ForTenant(acme))
	}
	return opts
}

// unique atomically enqueues one or two runs with unique keys.
func (c *workloadClient) unique(ctx context.Context) {
	const keys = 4
	call := ClientCall{Op: OpEnqueue, Work: c.work()}
	first, n := c.rng.IntN(keys), 1
	if c.rng.IntN(3) == 0 {
		n = 2
	}
	var calls []scheduler.Call
	for i := range n {
		id := c.newRunID()
		call.Runs = append(call.Runs, store.RunID(id))
		opts := []scheduler.RunOption{scheduler.WithID(id), scheduler.Unique(fmt.Sprintf("key%d", (first+i)%keys))}
		if c.rng.IntN(2) == 0 {
			opts = append(opts, scheduler.UniqueFor(time.Duration(1+c.rng.Int64N(int64(5*time.Second)))))
		}
		calls = append(calls, job.With(call.Work, opts...))
	}
	c.submit(ctx, call, calls)
}

func (c *workloadClient) submit(ctx context.Context, call ClientCall, calls []scheduler.Call) {
	var ids []scheduler.RunID
	res := c.do(call, func() (err error) {
		if len(calls) == 1 {
			var id scheduler.RunID
			id, err = c.proc.s.Enqueue(ctx, calls[0])
			ids = []scheduler.RunID{id}
			return err
		}
		ids, err = c.proc.s.EnqueueMany(ctx, calls)
		return err
	})
	if res.number >= 0 && res.err == nil {
		c.proc.sim.rec.end(res.number, func(k *ClientCall) { k.Runs = stored(ids...) })
	}
	if res.err == nil || errors.Is(res.err, scheduler.ErrOutcomeUnknown) {
		c.proc.sim.remember(&c.proc.sim.runs, ids...)
		c.last = &ClientCall{Op: OpRepeat, Runs: stored(ids...), Work: call.Work}
	}
}

// repeat sometimes retries the last enqueue on a random node, immediately or
// seconds later, as a client would after a lost response.
func (c *workloadClient) repeat(ctx context.Context) {
	last := c.last
	if c.last = nil; last == nil || c.rng.IntN(3) > 0 || !clock.Sleep(ctx, time.Duration(c.rng.Int64N(1<<c.rng.IntN(33)))) {
		return
	}
	by := c.proc.sim.nodes[c.rng.IntN(len(c.proc.sim.nodes))].current()
	if by == nil {
		return
	}
	calls := make([]scheduler.Call, len(last.Runs))
	for i, id := range last.Runs {
		calls[i] = job.With(last.Work, scheduler.WithID(scheduler.RunID(id)))
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	other := &workloadClient{proc: by}
	other.do(*last, func() error {
		_, err := by.s.EnqueueMany(ctx, calls)
		return err
	})
}

func (c *workloadClient) newRunID() scheduler.RunID {
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[:], c.rng.Uint64())
	binary.BigEndian.PutUint16(entropy[8:], uint16(c.rng.Uint32()))
	return scheduler.RunID(store.NewRunID(c.proc.node.clock.Now(), entropy))
}

func stored(ids ...scheduler.RunID) []store.RunID {
	list := make([]store.RunID, len(ids))
	for i, id := range ids {
		list[i] = store.RunID(id)
	}
	return list
}

func (c *workloadClient) get(ctx context.Context) {
	id, ok := c.proc.sim.pick(&c.proc.sim.runs, c.rng)
	if !ok {
		return
	}
	var r scheduler.Run
	ctx, atomic := c.maybeLinearizable(ctx)
	res := c.do(ClientCall{Op: OpGet, Runs: stored(id), Linearizable: atomic}, func() (err error) {
		r, err = c.proc.s.Get(ctx, id)
		return err
	})
	if res.number >= 0 && res.err == nil {
		c.proc.sim.rec.end(res.number, func(k *ClientCall) { k.State = store.RunState(r.State) })
	}
}

func (c *workloadClient) onRun(ctx context.Context, op ClientCallKind, do func(context.Context, scheduler.RunID) error) {
	if id, ok := c.proc.sim.pick(&c.proc.sim.runs, c.rng); ok {
		ctx, _ := c.maybeLinearizable(ctx) // a write is linearizable either way
		c.do(ClientCall{Op: op, Runs: stored(id)}, func() error { return do(ctx, id) })
	}
}

// maybeLinearizable returns a context that requests linearizable reads half the
// time. The bool reports whether reads will be linearizable, which is always true
// on a single node.
func (c *workloadClient) maybeLinearizable(ctx context.Context) (context.Context, bool) {
	if len(c.proc.sim.nodes) == 1 {
		return ctx, true
	}
	if c.rng.IntN(2) == 0 {
		return ctx, false
	}
	return scheduler.Linearizable(ctx), true
}

// clientCallResult is an API call's error and its index in the recorded history, which is
// negative if the process died.
type clientCallResult struct {
	number int
	err    error
}

// do makes an API call and records its outcome, unless the process dies first.
func (c *workloadClient) do(call ClientCall, do func() error) clientCallResult {
	l := c.proc
	call.Node = l.node.id
	if l.dead.Load() {
		return clientCallResult{number: -1}
	}
	number := l.sim.rec.begin(call)
	err := do()
	if l.dead.Load() {
		return clientCallResult{-1, err}
	}
	outcome, expected := classify(call.Op, err)
	if !expected && !(l.leaving.Load() && errors.Is(err, scheduler.ErrParked)) {
		l.sim.rec.failf(l.node.id, "%s %s %v: %v", call.Op, call.Target, call.Runs, err)
	}
	l.sim.rec.end(number, func(k *ClientCall) {
		if k.Outcome = outcome; err != nil {
			k.Err = err.Error()
		}
	})
	return clientCallResult{number, err}
}

// classify maps an error to an outcome and reports whether op may return it.
func classify(op ClientCallKind, err error) (a CallOutcome, expected bool) {
	var unique *scheduler.UniqueError
	switch {
	case err == nil:
		return Done, true
	case errors.Is(err, scheduler.ErrOutcomeUnknown):
		return Unknown, true
	case errors.As(err, &unique):
		return Rejected, op == OpEnqueue || op == OpRetry || op == OpTrigger
	case errors.Is(err, scheduler.ErrNotFound):
		return Missing, op != OpEnqueue && op != OpRepeat
	case errors.Is(err, scheduler.ErrConflict):
		return Conflict, slices.Contains([]ClientCallKind{
			OpRepeat, OpCancel, OpRetry, OpTrigger, OpRollback, OpBackfill, OpCancelFlow, OpRetryFlow, OpPauseRun, OpResumeRun, OpSignal, OpReschedule,
		}, op)
	case errors.Is(err, scheduler.ErrOverloaded), errors.Is(err, scheduler.ErrStorage), errors.Is(err, scheduler.ErrNoLeader),
		errors.Is(err, scheduler.ErrClosed), errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return Rejected, true
	default:
		return Unknown, false
	}
}

// recentRuns is how many recent run IDs are remembered as targets for random API calls.
const recentRuns = 100

func (w *simulation) remember(list *[]scheduler.RunID, ids ...scheduler.RunID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	*list = append(*list, ids...)
	if n := len(*list) - recentRuns; n > 0 {
		*list = (*list)[n:]
	}
}

func (w *simulation) pick(list *[]scheduler.RunID, rng *rand.Rand) (id scheduler.RunID, ok bool) {
	return w.pickOf(list, recentRuns, rng)
}

// pickNew returns a random run from list, favoring the four newest.
func (w *simulation) pickNew(list *[]scheduler.RunID, rng *rand.Rand) (id scheduler.RunID, ok bool) {
	if rng.IntN(2) == 0 {
		return w.pickOf(list, 4, rng)
	}
	return w.pick(list, rng)
}

func (w *simulation) pickOf(list *[]scheduler.RunID, newest int, rng *rand.Rand) (id scheduler.RunID, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := min(newest, len(*list))
	if n == 0 {
		return id, false
	}
	return (*list)[len(*list)-1-rng.IntN(n)], true
}
