package schedulertest

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

// A Client is a [scheduler.Client] that records runs and executes nothing, for unit
// tests of code that enqueues. Inspect it with [Inputs] and [Client.Runs]. It is safe
// for concurrent use.
//
// It is backed by an in-memory scheduler without workers, so it rejects the same calls
// with the same errors, and applies [scheduler.Unique] and [scheduler.Debounce].
// [scheduler.Update.Call] adds its request to the run's UnreadSignals, and then returns
// [scheduler.ErrInvalid], since nothing would reply. [scheduler.SchedulesOf] stores and
// lists schedules; their manual runs are recorded, but not their ticks.
type Client struct {
	provider

	tb      testing.TB
	sched   *scheduler.Scheduler
	anyTask bool // the options name no tasks

	mu   sync.Mutex
	ids  []scheduler.RunID // in order of creation
	seen map[scheduler.RunID]bool
}

var (
	_ scheduler.Client       = (*Client)(nil)
	_ scheduler.SignalSender = (*Client)(nil)
)

type provider = bridge.Provider

// NewClient returns a client that is closed when the test ends.
//
// opts may be the production options. Only their task names, queue and tenant limits,
// payload limit, codec, zone, calendars, triggers and edition apply. If they name no tasks,
// every task is accepted.
func NewClient(tb testing.TB, opts ...scheduler.Option) *Client {
	tb.Helper()
	s, err := scheduler.New(append(slices.Clip(opts), internals.EnqueueOnly())...)
	if err == nil {
		err = s.Start(tb.Context())
	}
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := s.Shutdown(context.WithoutCancel(tb.Context())); err != nil {
			tb.Errorf("shutdown: %v", err)
		}
	})

	anyTask := slices.ContainsFunc(internals.Settings(s), func(o bridge.Setting) bool { return o.Name == "WithTasks" && o.Usual })
	c := &Client{tb: tb, sched: s, anyTask: anyTask, seen: make(map[scheduler.RunID]bool)}
	c.provider = bridge.Provide(bridge.Extensions[scheduler.SignalRequest, scheduler.RunID, scheduler.Run]{
		Lookup: recordedLookup{internals.Lookup(s), s}, Schedules: c.schedules, SendRequest: c.sendRequest, AwaitReply: refuseReply,
		Usage: func() *usage.Reporter { return internals.Usage(s) }, Edition: internals.Node(s).Edition,
	})
	return c
}

// Runs returns the runs that were enqueued, oldest first, with their inputs decoded by
// the codec. Canceled runs are included.
func (c *Client) Runs() []scheduler.Run {
	c.tb.Helper()
	c.mu.Lock()
	ids := slices.Clone(c.ids)
	c.mu.Unlock()

	ctx := context.WithoutCancel(c.tb.Context()) // the caller may be a cleanup function
	var runs []scheduler.Run
	for _, id := range ids {
		run, err := c.sched.Get(ctx, id)
		if err == nil {
			run, err = run.Plain(ctx, c)
		}
		if err != nil {
			c.tb.Fatal(err)
		}
		runs = append(runs, run)
	}
	return runs
}

// Inputs returns the inputs of the task's runs in [Client.Runs], as its handler would
// receive them. It fails the test if one cannot be decoded.
func Inputs[In, Out any](c *Client, task scheduler.Task[In, Out]) []In {
	c.tb.Helper()
	var inputs []In
	for _, run := range c.Runs() {
		if run.Task != task.Name() {
			continue
		}
		var in In
		if err := json.Unmarshal(run.Input, &in); err != nil {
			c.tb.Fatalf("decode input of task %q: %v", run.Task, err)
		}
		inputs = append(inputs, in)
	}
	return inputs
}

// Enqueue records a run; see [scheduler.Scheduler.Enqueue].
func (c *Client) Enqueue(ctx context.Context, call scheduler.Call) (scheduler.RunID, error) {
	ids, err := c.EnqueueMany(ctx, []scheduler.Call{call})
	if len(ids) == 0 {
		return scheduler.RunID{}, err
	}
	return ids[0], err
}

// EnqueueMany records all runs or none; see [scheduler.Scheduler.EnqueueMany].
func (c *Client) EnqueueMany(ctx context.Context, calls []scheduler.Call) ([]scheduler.RunID, error) {
	c.declareTasks(ctx, calls...)
	ids, err := c.sched.EnqueueMany(ctx, calls)
	if err == nil {
		c.record(ids...)
	}
	return ids, err
}

// Get returns a recorded run; see [scheduler.Scheduler.Get].
func (c *Client) Get(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	return c.sched.Get(ctx, id)
}

// Await returns a run that was canceled or has expired. For any other it returns
// [scheduler.ErrInvalid] instead of blocking forever.
func (c *Client) Await(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	run, err := c.sched.Get(ctx, id)
	if err == nil && run.Finished.IsZero() {
		return scheduler.Run{}, fmt.Errorf("schedulertest: wait for run %v: a Client executes nothing; use schedulertest.Run: %w", id, scheduler.ErrInvalid)
	}
	return run, err
}

// Cancel cancels a recorded run; see [scheduler.Scheduler.Cancel].
func (c *Client) Cancel(ctx context.Context, id scheduler.RunID) error {
	return c.sched.Cancel(ctx, id)
}

// Reschedule changes a recorded run; see [scheduler.Scheduler.Reschedule].
func (c *Client) Reschedule(ctx context.Context, id scheduler.RunID, opts ...scheduler.RunOption) error {
	return c.sched.Reschedule(ctx, id, opts...)
}

// Signal adds a signal to a recorded run's UnreadSignals; see [scheduler.Signal.Send].
func (c *Client) Signal(ctx context.Context, run scheduler.RunID, name string, value json.RawMessage) error {
	return c.sched.Signal(ctx, run, name, value)
}

// SendSignal implements [scheduler.SignalSender], and records a run that it starts.
func (c *Client) SendSignal(ctx context.Context, req scheduler.SignalRequest) (scheduler.RunID, error) {
	if req.Start != nil {
		c.declareTasks(ctx, *req.Start)
	}
	id, err := c.sched.SendSignal(ctx, req)
	if err == nil {
		c.record(id)
	}
	return id, err
}

// sendRequest adds an update's request to a recorded run's UnreadSignals.
func (c *Client) sendRequest(ctx context.Context, req scheduler.SignalRequest) (scheduler.RunID, error) {
	if req.Start != nil {
		c.declareTasks(ctx, *req.Start)
	}
	id, err := internals.SendRequest(ctx, c.sched, req)
	if err == nil {
		c.record(scheduler.RunID(id))
	}
	return scheduler.RunID(id), err
}

// refuseReply returns [scheduler.ErrInvalid] instead of waiting forever for a reply.
func refuseReply(_ context.Context, _ scheduler.RunID, req scheduler.SignalRequest) (scheduler.Run, error) {
	return scheduler.Run{}, fmt.Errorf("schedulertest: wait for the reply to update %q: a Client executes nothing; use schedulertest.Run: %w", req.Name, scheduler.ErrInvalid)
}

// Codec returns the codec from the options, or nil.
func (c *Client) Codec() scheduler.Codec { return c.sched.Codec() }

// declareTasks makes the tasks of calls known, if c accepts every task.
func (c *Client) declareTasks(ctx context.Context, calls ...scheduler.Call) {
	for _, call := range calls {
		c.declareTask(ctx, call.Task())
	}
}

func (c *Client) declareTask(ctx context.Context, task string) {
	replica := internals.Node(c.sched).Replica
	if c.anyTask && replica.CheckTask(task) != nil {
		open := &store.OpenSession{Node: "schedulertest", Asks: []string{task}}
		_ = replica.Call(ctx, store.Command{Kind: store.KindOpenSession, Open: open}) // the caller's write fails too
	}
}

// record notes the runs that are new. A debounced call or a signal can return a known one.
func (c *Client) record(ids ...scheduler.RunID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if !c.seen[id] {
			c.seen[id], c.ids = true, append(c.ids, id)
		}
	}
}
