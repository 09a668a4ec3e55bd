package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

// attempts is the retry budget of every task. It is also the crash budget.
const attempts = 3

// sameKey marks an effect that is repeated with its original idempotency key.
const sameKey = " with the same key"

// reaction prefixes the name of a step that a workflow runs before it returns an error.
const reaction = "react to "

// The prefixes of the stream items that precede each statement and each effect.
const (
	reaches  = "reaches "
	performs = "performs "
)

// A ref is the input of every task.
type ref struct {
	Seed   uint64
	Op     int    // -1 for the root workflow
	Effect string // used by effectTask
}

var (
	retry         = scheduler.Retry(scheduler.Backoff{Attempts: attempts, Initial: time.Second, Max: time.Second})
	workflowTask  = scheduler.NewTask[ref, int]("workflow", retry)
	effectTask    = scheduler.NewTask[ref, int]("effect", retry)
	programSignal = scheduler.NewSignal[int]("message")

	errBroken    = errors.New("broken")
	errTransient = errors.New("transient")
)

// handlers returns the options that execute the programs of a batch.
func (b *batch) handlers() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithConcurrency(4 * batchSize),
		scheduler.WithHandler(workflowTask, func(ctx context.Context, r ref) (int, error) {
			x := b.executions[r.Seed]
			if r.Op < 0 {
				return 0, x.block(ctx, x.body)
			}
			return 0, x.block(ctx, x.ops[r.Op].body)
		}),
		scheduler.WithHandler(effectTask, func(ctx context.Context, r ref) (int, error) {
			x, attempt := b.executions[r.Seed], scheduler.Current(ctx)
			o := x.ops[r.Op]
			x.recordCall(attempt, r.Effect)
			switch {
			case r.Effect == reaction+o.name():
				o = new(op)
			case r.Effect == o.cleanupName():
				o = &op{takes: time.Duration(o.variant) * time.Second, broken: o.cleanupBroken}
			case o.kind == opConfirm:
				if _, sent := x.confirmed.Load(attempt.IdempotencyKey()); !sent {
					if err := lateSignal(o).Send(context.WithoutCancel(ctx), attempt.Client(), attempt.Run().Parent, 1); err != nil {
						return 0, err
					}
					x.confirmed.Store(attempt.IdempotencyKey(), true)
				}
			case o.kind == opUpdate:
				if err := x.callUpdate(ctx, o); err != nil {
					return 0, err
				}
			case o.kind == opDeadline:
				_ = lateSignal(o).Send(ctx, attempt.Client(), attempt.Run().Parent, 1) // fails if the parent was interrupted
			}
			return 0, x.perform(ctx, o, r.Effect)
		}),
	}
}

func (x *execution) recordCall(attempt *scheduler.Execution, effect string) {
	c := call{effect: effect, key: attempt.IdempotencyKey(), resumed: attempt.Resume(new(any))}
	c.checkpointed = x.reacts && attempt.Checkpoint(true) == nil
	x.mu.Lock()
	defer x.mu.Unlock()
	x.calls = append(x.calls, c)
}

func lateSignal(o *op) scheduler.Signal[int] { return scheduler.NewSignal[int]("late " + o.name()) }

// declaredTasks holds the task steps of a block, for later steps to depend on.
type declaredTasks map[*op]scheduler.Future[int]

func (d declaredTasks) options(o *op) []scheduler.StepOption {
	if o.needs == nil {
		return level2Options(o)
	}
	return append(level2Options(o), scheduler.Needs(d[o.needs]))
}

func (x *execution) block(ctx context.Context, ops []*op) error {
	tasks := make(declaredTasks)
	for _, o := range ops {
		x.logStatement(ctx, o)
		x.narrate(ctx, reaches+o.name())
		err := x.statement(ctx, o, tasks)
		x.checkTypedError(o, err)
		if err != nil && o.handled && (o.kind != opInline || errors.Is(err, errBroken)) {
			err = x.block(ctx, o.fallback)
		}
		if err != nil && x.reacts && !o.handled && o.variant == 2 && (o.kind != opInline || errors.Is(err, errBroken)) {
			_, _ = x.declare(ctx, o, reaction+o.name()).Wait(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", o.name(), err)
		}
	}
	return nil
}

func (x *execution) statement(ctx context.Context, o *op, tasks declaredTasks) (err error) {
	switch o.kind {
	case opTask:
		return x.task(ctx, o, tasks)
	case opInline:
		return x.inline(ctx, o)
	case opConfirm:
		if _, err = x.declare(ctx, o, o.name()).Wait(ctx); err == nil {
			_, err = lateSignal(o).Next(ctx).Wait(ctx)
		}
	case opSleep:
		if err := x.reportTime(ctx, o); err != nil {
			return err
		}
		return scheduler.Sleep(ctx, o.name(), 2*o.takes)
	case opReceive:
		return x.receive(ctx, o)
	case opDeadline:
		return x.deadline(ctx, o)
	case opRace:
		return x.race(ctx, o)
	case opUpdate:
		return x.serveUpdate(ctx, o)
	case opChild:
		_, err = workflowTask.Step(ctx, o.name(), ref{Seed: x.seed, Op: o.id}, append(tasks.options(o), x.level3Options()...)...).Wait(ctx)
	}
	return err
}

// declare declares a step that has an effect. The effect is also its name, so a
// replay that observes something else adds to the trace.
func (x *execution) declare(ctx context.Context, o *op, effect string, opts ...scheduler.StepOption) scheduler.Future[int] {
	return effectTask.Step(ctx, effect, ref{x.seed, o.id, effect}, opts...)
}

func (x *execution) declareCleanup(ctx context.Context, o *op, opts ...scheduler.StepOption) {
	switch o.cleanup {
	case undo:
		x.declare(ctx, o, o.cleanupName(), append(opts, scheduler.Undo())...)
	case finally:
		x.declare(ctx, o, o.cleanupName(), append(opts, scheduler.Finally())...)
	}
}

func (x *execution) task(ctx context.Context, o *op, tasks declaredTasks) error {
	step := x.declare(ctx, o, o.name(), tasks.options(o)...)
	tasks[o] = step
	x.declareCleanup(ctx, o, scheduler.Needs(step))
	if x.has(probes) && o.variant == 0 {
		if _, err := scheduler.Current(ctx).Client().Get(ctx, step.ID()); errors.Is(err, scheduler.ErrNotFound) {
			x.emit(o.name() + " does not exist")
		}
	}
	_, err := step.Wait(ctx)
	return err
}

// inline runs a function that returns a new result each time, like an ID generator.
func (x *execution) inline(ctx context.Context, o *op) error {
	x.declareCleanup(ctx, o)
	result, err := scheduler.Step(ctx, o.name(), func(ctx context.Context) (int64, error) {
		return x.lastResult.Add(1), x.perform(ctx, o, o.name())
	})
	if err != nil {
		return err
	}
	if first, _ := x.results.LoadOrStore(scheduler.Current(ctx).ID().String()+o.name(), result); first != result {
		x.emit(o.name() + " changed its result")
	}
	return nil
}

func (x *execution) receive(ctx context.Context, o *op) (err error) {
	next := func(ctx context.Context) (int, error) { return programSignal.Next(ctx).Wait(ctx) }
	var value int
	switch {
	case o.variant == 0:
		value, err = scheduler.Step(ctx, o.name(), next)
	case o.variant == 1 && x.has(level2):
		value, err = receiveNamed(ctx, o)
	default:
		value, err = next(ctx)
	}
	if err == nil {
		_, err = x.declare(ctx, o, fmt.Sprint(o.name(), "=", value)).Wait(ctx)
	}
	return err
}

func (x *execution) deadline(ctx context.Context, o *op) (err error) {
	var missed bool
	switch limit := o.takes + time.Second; {
	case o.variant == 0:
		_, err = lateSignal(o).Next(ctx, scheduler.ExpireAfter(limit)).Wait(ctx)
		missed = errors.Is(err, scheduler.ErrExpired)
	case o.variant == 1 && x.has(level2):
		missed, err = raceTimer(ctx, o, limit)
	default:
		limited, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		_, err = lateSignal(o).Next(ctx).Wait(limited)
		missed = errors.Is(err, context.DeadlineExceeded)
	}

	if !missed {
		x.emit(fmt.Sprintf("%s was not missed: %v", o.name(), err))
		return err
	}
	_, err = x.declare(ctx, o, o.name()).Wait(ctx)
	return err
}

// perform has an external effect halfway through the duration of o. Like a
// payment service, it deduplicates by idempotency key, but only after an attempt
// that was cut short: any other repetition shows in the trace, with a suffix if it
// reuses the key.
func (x *execution) perform(ctx context.Context, o *op, effect string) error {
	x.narrate(ctx, performs+effect)
	crashes := x.batch.crashes.Load()
	crashed := func() bool {
		return x.batch.crashes.Load() != crashes || errors.Is(context.Cause(ctx), scheduler.ErrLeaseLost)
	}
	pause := func() (stop bool) {
		if o.stubborn {
			time.Sleep(o.takes / 2)
			return crashed()
		}
		return !sleep(ctx, o.takes/2) || crashed()
	}

	if pause() {
		return errTransient
	}
	if o.broken && !x.repaired.Load() {
		return scheduler.Permanent(x.brokenError(o))
	}
	if o.flaky {
		if _, before := x.flaked.LoadOrStore(o, true); !before {
			return errTransient
		}
	}

	key := scheduler.Current(ctx).IdempotencyKey().String() + effect
	original := key
	if o.redone && x.repaired.Load() {
		key += " after cleanup" // the earlier effect was lost with the resource
	}
	if _, repeated := x.inDoubt.LoadOrStore(key, true); !repeated {
		if _, used := x.usedKeys.LoadOrStore(original, true); used {
			effect += sameKey
		}
		x.emit(effect)
	}
	if pause() {
		return errTransient
	}
	if ctx.Err() == nil {
		x.inDoubt.Delete(key)
	}
	return nil
}

// sleep reports whether d passed before ctx was done.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
