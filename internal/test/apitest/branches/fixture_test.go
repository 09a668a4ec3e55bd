package branches_test

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var (
	subject = scheduler.NewTask[int, string]("subject", apitest.Untimed)
	effect  = scheduler.NewTask[string, string]("effect", apitest.Untimed)
	message = scheduler.NewSignal[string]("message")

	errRefused = errors.New("refused")
	silent     = scheduler.WithLogger(slog.New(slog.DiscardHandler))
)

type branch = scheduler.Future[scheduler.None]

func spawn(ctx context.Context, name string, f func(context.Context) error) branch {
	return scheduler.Go(ctx, name, func(ctx context.Context) (scheduler.None, error) { return scheduler.None{}, f(ctx) })
}

func join(ctx context.Context, branches ...branch) error {
	return apitest.ErrOf(scheduler.WaitAll(ctx, branches))
}

// each calls f in one branch per name, and joins them.
func each(ctx context.Context, f func(ctx context.Context, name string) error, names ...string) error {
	var all []branch
	for _, name := range names {
		all = append(all, spawn(ctx, name, func(ctx context.Context) error { return f(ctx, name) }))
	}
	return join(ctx, all...)
}

func sleeper(ctx context.Context, name string, d time.Duration) branch {
	return spawn(ctx, name, func(ctx context.Context) error { return scheduler.Sleep(ctx, name, d) })
}

// perform runs the named effect as a task step.
func perform(ctx context.Context, name string, opts ...scheduler.StepOption) error {
	return apitest.ErrOf(effect.Step(ctx, name, name, opts...).Wait(ctx))
}

// A fixture executes one run of a workflow, and records its effects.
type fixture struct {
	*schedulertest.Scheduler
	t        *testing.T
	id       scheduler.RunID
	attempts atomic.Int32
	deployed atomic.Bool

	mu       sync.Mutex
	effects  []string
	failures map[string]int // remaining, by effect
}

type workflow func(ctx context.Context, f *fixture) (string, error)

func run(t *testing.T, w workflow, test func(f *fixture), opts ...scheduler.Option) {
	f := &fixture{failures: make(map[string]int)}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		f.Scheduler, f.t = s, t
		test(f)
	}, slices.Concat([]scheduler.Option{silent}, f.handlers(w), opts)...)
}

func (f *fixture) handlers(w workflow) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(subject, func(ctx context.Context, _ int) (string, error) {
			f.attempts.Add(1)
			return w(ctx, f)
		}),
		scheduler.WithHandler(effect, func(_ context.Context, name string) (string, error) {
			return name, scheduler.Permanent(f.apply(name))
		}),
	}
}

func (f *fixture) failTimes(name string, n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.failures[name] = n
}

// apply records an effect, with a "!" if it fails.
func (f *fixture) apply(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failures[name] > 0 {
		f.failures[name]--
		f.effects = append(f.effects, name+"!")
		return errRefused
	}
	f.effects = append(f.effects, name)
	return nil
}

// inline runs the named effect as an inline step that takes d.
func (f *fixture) inline(ctx context.Context, name string, d time.Duration) error {
	return apitest.ErrOf(scheduler.Step(ctx, name, func(context.Context) (int, error) {
		time.Sleep(d)
		return 0, f.apply(name)
	}))
}

// start enqueues the run and lets d pass.
func (f *fixture) start(d time.Duration, opts ...scheduler.RunOption) {
	f.id = apitest.Enqueue(f.t, f.Scheduler.Scheduler, subject, 0, opts...).ID()
	f.Advance(d)
}

func (f *fixture) retry() {
	f.t.Helper()
	apitest.NoError(f.t, f.RetryNow(f.t.Context(), f.id))
	f.Advance(time.Hour)
}

func (f *fixture) send(values ...string) {
	for _, v := range values {
		apitest.NoError(f.t, message.Send(f.t.Context(), f, f.id, v))
	}
}

func (f *fixture) get() scheduler.Run { return apitest.Get(f.t, f.Scheduler.Scheduler, f.id) }

func (f *fixture) wantResult(want string) {
	f.t.Helper()
	if r := f.get(); r.State != scheduler.Succeeded || string(r.Result) != `"`+want+`"` {
		f.t.Errorf("run is %v with result %s and error %q, want result %q", r.State, r.Result, r.Error, want)
	}
}

func (f *fixture) wantError(text string) {
	f.t.Helper()
	if r := f.get(); r.State == scheduler.Succeeded || !strings.Contains(r.Error, text) {
		f.t.Errorf("run is %v with error %q, want an error with %q", r.State, r.Error, text)
	}
}

// wantEffects checks the effects since the last call, in alphabetical order.
func (f *fixture) wantEffects(want ...string) {
	f.t.Helper()
	f.mu.Lock()
	defer f.mu.Unlock()
	slices.Sort(f.effects)
	apitest.WantLines(f.t, "effects", f.effects, want...)
	f.effects = nil
}

func problemKinds(t *testing.T, s *scheduler.Scheduler) (kinds []string) {
	for _, p := range s.Health(t.Context()).Problems {
		if strings.HasPrefix(p.Kind, "workflow_") {
			kinds = append(kinds, p.Kind)
		}
	}
	return kinds
}

// succeeds checks the result and the effects of a workflow, with and without forced replays.
func succeeds(t *testing.T, w workflow, result string, effects ...string) {
	test := func(f *fixture) {
		f.start(time.Hour)
		f.wantResult(result)
		f.wantEffects(effects...)
	}
	run(t, w, test)
	run(t, w, test, schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))
}
