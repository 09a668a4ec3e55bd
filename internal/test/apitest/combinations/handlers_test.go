package combinations_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An input identifies a call.
type input struct {
	Call    int
	Tenant  string // the tenant that the run must have
	Legacy  bool
	Padding string // large enough to be evicted
}

// strictInput is the input type of a release that cannot decode legacy inputs.
type strictInput struct{ input }

func (s *strictInput) UnmarshalJSON(data []byte) error {
	if err := json.Unmarshal(data, &s.input); err != nil || !s.Legacy {
		return err
	}
	return errors.New("legacy input")
}

// The results are raw because a broadcast returns a list.
type result = json.RawMessage

var (
	workTask  = scheduler.NewTask[input, result]("work")
	batchTask = scheduler.NewTask[input, result]("batch")
	flowTask  = scheduler.NewTask[input, result]("flow")
	nudge     = scheduler.NewSignal[int]("nudge")

	errScripted = errors.New("scripted failure")
)

func (c *call) taskOf() scheduler.Task[input, result] {
	return map[string]scheduler.Task[input, result]{workTask.Name(): workTask, batchTask.Name(): batchTask, flowTask.Name(): flowTask}[c.task]
}

// input returns the input for a call by a run of the given tenant.
func (c *call) input(tenant string) input {
	return input{c.n, cmp.Or(c.opts.text("tenant"), tenant), c.legacy, strings.Repeat("x", c.n%3*100)}
}

func (c *call) bind(tenant string) scheduler.Call {
	return c.taskOf().With(c.input(tenant), c.opts.build()...)
}

func (c *call) result() result { return fmt.Append(nil, c.n) }

// defaultRetention is the task default that [world.checkIdentity] looks for.
const defaultRetention = 1000 * time.Hour

// handlers returns the handlers of a process.
func (w *world) handlers(p *process) []scheduler.Option {
	defaults := w.objectiveOptions()
	if w.taskDefaults {
		defaults = append(defaults, scheduler.RetainFailed(defaultRetention))
	}
	if p.edition {
		defaults = append(defaults, apitest.Untimed)
	}
	workTask, flowTask, batchTask := scheduler.NewTask[input, result](workTask.Name(), defaults...),
		scheduler.NewTask[input, result](flowTask.Name(), defaults...), scheduler.NewTask[input, result](batchTask.Name(), defaults...)

	work := scheduler.WithHandler(workTask, func(ctx context.Context, in input) (result, error) { return w.work(ctx, p, in) })
	if p.release.strict {
		work = scheduler.WithHandler(scheduler.NewTask[strictInput, result](workTask.Name(), defaults...),
			func(ctx context.Context, in strictInput) (result, error) { return w.work(ctx, p, in.input) })
	}
	return []scheduler.Option{
		work,
		scheduler.WithHandler(errand, w.runErrand),
		scheduler.WithHandler(flowTask, func(ctx context.Context, in input) (result, error) { return w.workflow(ctx, p, in) }),
		scheduler.WithBatch(batchTask, p.batchSize, p.batchWait, func(ctx context.Context, ins []input) ([]result, error) { return w.batch(ctx, p, ins) }),
	}
}

// begin records the start of an execution. The caller must defer end.
func (w *world) begin(ctx context.Context, p *process, attempt *scheduler.Execution, in input) (x *execution, end func()) {
	x = &execution{
		span: span{now(), never}, call: w.calls[in.Call], view: attempt.Run(), input: in, process: p,
		units: attempt.Units(gpuResource), busy: []span{{now(), never}}, stopAt: never, outcome: suspended,
		trace: traceOf(ctx),
	}
	attempt.Resume(&x.resumed)
	w.locked(func() {
		if x.run = w.runLocked(attempt.ID()); p.killedAt != never {
			return // a dead process has no effects
		}
		if x.run.call = x.call; !x.view.Parent.IsZero() {
			x.run.parent = w.runLocked(x.view.Parent)
		}
		x.index = len(w.executions)
		x.run.executions, w.executions = append(x.run.executions, x), append(w.executions, x)
		w.changes++
	})

	stopLocked := func() {
		if ctx.Err() != nil && x.stopAt == never && x.to == never {
			x.stopAt, x.cause = now(), context.Cause(ctx)
		}
	}
	release := context.AfterFunc(ctx, func() { w.locked(stopLocked) })
	return x, func() {
		release()
		w.locked(func() {
			stopLocked()
			last := &x.busy[len(x.busy)-1]
			x.to, last.to = now(), min(last.to, now())
			w.changes++
		})
	}
}

// wait calls f, during which the handler holds no permit or slot.
func (w *world) wait(x *execution, f func() error) error {
	w.locked(func() { x.busy[len(x.busy)-1].to = now(); w.changes++ })
	err := f()
	w.locked(func() { x.busy = append(x.busy, span{now(), never}); w.changes++ })
	return err
}

// nextAct returns the act for x, and false if the script has ended.
func (w *world) nextAct(x *execution) (a act, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := 0
	for _, earlier := range x.run.executions {
		if earlier.acted && earlier.call == x.call {
			n++
		}
	}
	if x.acted = true; n >= len(x.call.script) {
		return act{outcome: succeeds}, false
	}
	return x.call.script[n], true
}

func (w *world) work(ctx context.Context, p *process, in input) (result, error) {
	x, end := w.begin(ctx, p, scheduler.Current(ctx), in)
	defer end()
	w.appendChunks(ctx, x)
	return w.perform(ctx, x)
}

// perform plays the next act of an execution's script.
func (w *world) perform(ctx context.Context, x *execution) (result, error) {
	a, scripted := w.nextAct(x)
	if scripted {
		w.prepare(ctx, x, scheduler.Current(ctx), a)
	}
	if !pass(ctx, a.work) {
		time.Sleep(a.linger)
		return nil, w.conclude(ctx, x, stopped)
	}
	if a.outcome == crashes {
		w.requestCrash(x.process)
		pass(ctx, time.Minute)
	}
	return x.call.result(), w.conclude(ctx, x, a.outcome)
}

// prepare saves the act's checkpoint and enqueues the call's child.
func (w *world) prepare(ctx context.Context, x *execution, attempt *scheduler.Execution, a act) {
	if a.checkpoint != 0 {
		w.locked(func() { x.saved = unknownCheckpoint })
		if attempt.Checkpoint(a.checkpoint) == nil {
			w.locked(func() { x.saved = a.checkpoint })
		}
	}

	c := x.call.child
	if c == nil {
		return
	}
	child, err := c.taskOf().Enqueue(ctx, attempt.Client(), c.input(x.view.Tenant), c.opts.build()...)
	if err != nil {
		w.note(x.run, "enqueues #%d: %v", c.n, err)
		return
	}
	var r *run
	w.locked(func() { r = w.runLocked(child.ID()); r.call = c })
	w.note(x.run, "enqueues %v", r)
	if !x.call.await {
		return
	}
	err = w.wait(x, func() error { _, err := child.Wait(ctx); return err })
	if errors.Is(err, scheduler.ErrNotFound) {
		w.violate("found", "%v waited for %v, which it had enqueued: %v", x, r, err)
	}
	if err != nil {
		w.note(x.run, "waited for %v: %v", r, err)
	}
}

// unknownCheckpoint marks a checkpoint that may or may not have been stored.
const unknownCheckpoint = -1

// conclude records an outcome and returns the error that produces it.
func (w *world) conclude(ctx context.Context, x *execution, o outcome) error {
	if ctx.Err() != nil {
		o = stopped
	}
	w.locked(func() { x.outcome = o })
	switch o {
	case succeeds:
		return nil
	case stopped:
		return ctx.Err()
	case panics:
		panic(errScripted)
	case givesUp:
		return scheduler.Permanent(scriptedFailure(x.call))
	case asksToRetry:
		return scheduler.RetryAfter(errScripted, askedDelay)
	case snoozes:
		return scheduler.Snooze(askedDelay)
	default:
		return errScripted
	}
}

func (w *world) batch(ctx context.Context, p *process, ins []input) ([]result, error) {
	attempts := scheduler.CurrentBatch(ctx)
	xs, acts, work := make([]*execution, len(ins)), make([]act, len(ins)), time.Duration(0)
	for i, in := range ins {
		x, end := w.begin(ctx, p, attempts[i], in)
		defer end() //nolint:revive // the runs of a batch end together
		xs[i] = x
		w.locked(func() { x.batch = xs[0] })
	}
	for i, x := range xs {
		var scripted bool
		if acts[i], scripted = w.nextAct(x); scripted {
			w.prepare(ctx, x, attempts[i], acts[i])
		}
		work = max(work, acts[i].work)
	}

	pass(ctx, work)
	results, errs := make([]result, len(ins)), make(scheduler.BatchError, len(ins))
	for i, x := range xs {
		if acts[i].outcome == panics || acts[i].outcome == crashes {
			acts[i].outcome = fails
		}
		results[i], errs[i] = x.call.result(), w.conclude(ctx, x, acts[i].outcome)
	}
	return results, errs
}

func (w *world) workflow(ctx context.Context, p *process, in input) (result, error) {
	x, end := w.begin(ctx, p, scheduler.Current(ctx), in)
	defer end()

	if err := w.runPublishedSteps(ctx, x); err != nil {
		w.note(x.run, "step: %v", err)
		_ = w.conclude(ctx, x, aborted) // the step's error is returned instead
		if errors.Is(err, scheduler.ErrInvalid) {
			err = scheduler.Permanent(err)
		}
		return nil, err
	}
	out, err := w.perform(ctx, x)
	if next := x.call.continues; err == nil && next != nil && x.view.Parent.IsZero() {
		return nil, flowTask.ContinueAsNew(ctx, next.input(x.view.Tenant))
	}
	return out, err
}

func (w *world) runSteps(ctx context.Context, x *execution) error {
	var previous []interface{ ID() scheduler.RunID }
	var later []func() error
	group := &branchGroup{world: w, execution: x}
	if err := w.beginWorkflow(ctx, x); err != nil {
		return err
	}
	awaitErrand, err := w.startErrand(ctx, x)
	if err != nil {
		return err
	}
	for i, s := range x.call.steps {
		w.logPosition(ctx, x)
		name := fmt.Sprint("step ", i)
		var await func() error
		finish := func() error { return w.waitForStep(x, await) }
		switch s.kind {
		case "inline":
			finish = func() error {
				_, err := scheduler.Step(ctx, name, func(ctx context.Context) (bool, error) { return pass(ctx, 200*time.Millisecond), ctx.Err() })
				return err
			}
		case "sleep":
			await = func() error { return scheduler.Sleep(ctx, name, s.delay) }
		case "signal":
			received := nudge.Receive(ctx, name, scheduler.ExpireAfter(s.delay))
			await = func() error { _, err := received.Wait(ctx); return ignore(err, scheduler.ErrExpired) }
		case "update":
			await = w.serveUpdate(ctx, x, name, s)
		case "race":
			f, timer := declare(ctx, x, name, s, previous), scheduler.Timer(ctx, name+" timer", s.delay)
			await = func() error {
				winner, err := scheduler.WaitAny(ctx, name+" race", f, timer)
				if err == nil {
					w.observe(x, name, fmt.Sprint("winner ", winner))
				}
				return err
			}
		default:
			f := declare(ctx, x, name, s, previous)
			if s.cleanup() {
				continue
			}
			previous = []interface{ ID() scheduler.RunID }{f}
			finish = func() error { return w.awaitStep(ctx, x, s, f) }
		}

		switch {
		case x.call.branches:
			group.start(ctx, name, finish)
		case s.async && s.kind != "inline":
			later = append(later, finish)
		default:
			if err := finish(); err != nil {
				return err
			}
		}
	}
	if err := group.join(ctx); err != nil {
		return err
	}
	for _, finish := range later {
		w.logPosition(ctx, x)
		if err := finish(); err != nil {
			return err
		}
	}
	if err := awaitErrand(); err != nil {
		return err
	}
	w.logPosition(ctx, x)
	return nil
}

func declare(ctx context.Context, x *execution, name string, s step, previous []interface{ ID() scheduler.RunID }) scheduler.Future[result] {
	var opts []scheduler.StepOption
	for _, o := range s.call.opts.build() {
		opts = append(opts, o)
	}
	for _, o := range s.opts {
		opts = append(opts, stepOptions[o](previous))
	}
	return s.call.taskOf().Step(ctx, name, s.call.input(x.view.Tenant), opts...)
}

func (w *world) awaitStep(ctx context.Context, x *execution, s step, f scheduler.Future[result]) error {
	var got result
	err := w.waitForStep(x, func() (err error) {
		got, err = f.Wait(ctx)
		return err
	})

	// This lookup is not part of the wait: it holds a slot, and the heartbeat timeout applies.
	w.checkTypedError(ctx, x, s, f, err)
	if err == nil && !s.call.opts.has("broadcast") && string(got) != string(s.call.result()) {
		w.violate("workflows", "%v got the result %s from step #%d", x, got, s.call.n)
	}
	if _, ended := errors.AsType[*scheduler.RunError](err); ended && slices.Contains(s.opts, "Optional") {
		return nil
	}
	return err
}

// observe checks that each replay of a workflow sees the same outcome of a step.
func (w *world) observe(x *execution, step, outcome string) {
	w.locked(func() {
		key := x.run.name + step
		if x.stopAt != never || x.process.killedAt != never || w.disturbed(span{now(), now()}) {
			return
		}
		if was, ok := w.observed[key]; ok && was != outcome && len(x.run.changesOf()) == 0 && !w.crashed(span{0, now()}) {
			w.violateLocked("workflows", "%v saw %s for %s, but %s before", x, outcome, step, was)
		}
		w.observed[key] = outcome
	})
}

func ignore(err, target error) error {
	if errors.Is(err, target) {
		return nil
	}
	return err
}

// pass waits for d and reports whether ctx lasted that long.
func pass(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}
