package workflows_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// slowDuration is how long the slow task takes. It ignores cancellation.
const slowDuration = 10 * time.Second

var (
	order   = scheduler.NewTask[string, string]("order")
	payment = scheduler.NewTask[string, string]("payment")
	proceed = scheduler.NewSignal[bool]("proceed")

	// These tasks record their input as an effect and return it.
	quick   = scheduler.NewTask[string, string]("quick")
	slow    = scheduler.NewTask[string, string]("slow")
	fragile = scheduler.NewTask[string, string]("fragile") // fails until it is repaired

	errDeclined = scheduler.Permanent(errors.New("declined"))
)

// A workflow is a handler that has access to the fixture.
type workflow func(ctx context.Context, f *fixture, in string) error

// A scenario defines the handlers of order and payment.
type scenario struct {
	order, payment workflow
	options        []scheduler.Option // applied to the node
}

type fixture struct {
	*schedulertest.Scheduler
	t         *testing.T
	effects   apitest.LineRecorder
	repaired  atomic.Bool
	partition func(bool) // disconnects or reconnects the remote worker
}

// run runs a test with a local worker and again with a remote one.
func (sc scenario) run(t *testing.T, test func(*fixture)) {
	t.Run("local", func(t *testing.T) { sc.runLocal(t, test) })
	t.Run("remote", func(t *testing.T) { sc.runRemote(t, test) })
}

func (sc scenario) runLocal(t *testing.T, test func(*fixture)) {
	f := new(fixture)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.t, f.Scheduler = t, s
		test(f)
	}, append(sc.handlers(f), sc.options...)...)
}

func (sc scenario) runRemote(t *testing.T, test func(*fixture)) {
	f := new(fixture)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.t, f.Scheduler = t, s
		f.partition = remotetest.StartWorker(t, s.Scheduler, sc.handlers(f)...)
		test(f)
	}, append(sc.options, apitest.Quiet, scheduler.WithConcurrency(scheduler.NoWorkers))...)
}

func (sc scenario) handlers(f *fixture) []scheduler.Option {
	handle := func(task scheduler.Task[string, string], w workflow) scheduler.Option {
		task = scheduler.NewTask[string, string](task.Name(), apitest.Untimed) // for scenarios with the edition
		return scheduler.WithHandler(task, func(ctx context.Context, in string) (string, error) { return in, w(ctx, f, in) })
	}
	return []scheduler.Option{
		apitest.Quiet, handle(order, sc.order), handle(payment, sc.payment),
		handle(quick, func(_ context.Context, f *fixture, in string) error { return f.after(0, in) }),
		handle(slow, func(_ context.Context, f *fixture, in string) error { return f.after(slowDuration, in) }),
		handle(fragile, func(_ context.Context, f *fixture, in string) error {
			if !f.repaired.Load() {
				return errDeclined
			}
			return f.after(time.Second, in)
		}),
	}
}

// after records an effect after an uninterruptible delay.
func (f *fixture) after(d time.Duration, effect string) error {
	time.Sleep(d)
	f.effects.Add("%s", effect)
	return nil
}

// inline calls after in an inline step.
func (f *fixture) inline(ctx context.Context, d time.Duration, effect string) error {
	_, err := scheduler.Step(ctx, effect, func(context.Context) (bool, error) { return true, f.after(d, effect) })
	return err
}

// start enqueues an order and lets it run for two seconds.
func (f *fixture) start(in string, opts ...scheduler.RunOption) scheduler.RunID {
	f.t.Helper()
	id := apitest.Enqueue(f.t, f.Scheduler.Scheduler, order, in, opts...).ID()
	f.Advance(2 * time.Second)
	return id
}

// want checks the effects since the last call, once d has passed.
func (f *fixture) want(d time.Duration, effects ...string) {
	f.t.Helper()
	f.Advance(d)
	apitest.WantLines(f.t, "effects", f.effects.Take(), effects...)
}

func (f *fixture) wantState(id scheduler.RunID, want scheduler.RunState) {
	f.t.Helper()
	apitest.WantState(f.t, f.Scheduler.Scheduler, id, want)
}

func (f *fixture) get(id scheduler.RunID) scheduler.Run {
	f.t.Helper()
	return apitest.Get(f.t, f.Scheduler.Scheduler, id)
}

// do calls a method such as Cancel, which must succeed.
func (f *fixture) do(method func(context.Context, scheduler.RunID) error, id scheduler.RunID) {
	f.t.Helper()
	if err := method(f.t.Context(), id); err != nil {
		f.t.Fatal(err)
	}
}

func declare(ctx context.Context, task scheduler.Task[string, string], name string, opts ...scheduler.StepOption) scheduler.Future[string] {
	return task.Step(ctx, name, name, opts...)
}

func wait[T any](ctx context.Context, future scheduler.Future[T]) error {
	_, err := future.Wait(ctx)
	return err
}
