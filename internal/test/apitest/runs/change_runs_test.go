package runs_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var allRenders = scheduler.RunFilter{Tasks: []string{"render"}}

// A renderApp deploys releases of the task "render", which takes a minute, and of a workflow with it as a step.
type renderApp struct {
	*scheduler.Scheduler
	t          *testing.T
	common     []scheduler.Option
	task, flow scheduler.Task[int, int]
	log        apitest.LogBuffer
}

func withRenderApp(t *testing.T, f func(*testing.T, *renderApp)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a := &renderApp{t: t, flow: scheduler.NewTask[int, int]("album", apitest.ExactBackoff(time.Hour, 1))}
		a.common = []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithLabel("zone", "eu"), a.log.Capture(slog.LevelWarn)}
		f(t, a)
	})
}

func (a *renderApp) deploy(opts ...scheduler.RunOption) {
	a.t.Helper()
	if a.Scheduler != nil {
		apitest.Shutdown(a.t, a.Scheduler)
	}
	a.task = scheduler.NewTask[int, int]("render", opts...)
	render := func(ctx context.Context, in int) (int, error) {
		clock.Sleep(ctx, time.Minute)
		return in, ctx.Err()
	}
	album := func(ctx context.Context, in int) (int, error) { return a.task.Step(ctx, "cover", in).Wait(ctx) }
	a.Scheduler = apitest.Start(a.t, append(a.common, scheduler.WithHandler(a.task, render), scheduler.WithHandler(a.flow, album))...)
}

func (a *renderApp) enqueue(opts ...scheduler.RunOption) scheduler.RunID {
	a.t.Helper()
	return apitest.Enqueue(a.t, a.Scheduler, a.task, 7, opts...).ID()
}

// change checks the counts of a change, and that its dry run predicts them.
func (a *renderApp) change(f scheduler.RunFilter, changed int, skipped map[string]int, opts ...scheduler.RunOption) {
	a.t.Helper()
	preview, err := a.PreviewRunChanges(a.t.Context(), f, opts...)
	apitest.NoError(a.t, err)
	got, err := a.ChangeRuns(a.t.Context(), f, opts...)
	apitest.NoError(a.t, err)
	apitest.WantEqual(a.t, "dry run", preview, got)
	apitest.WantEqual(a.t, "changed", got.Changed, changed)
	apitest.WantEqual(a.t, "skipped", got.Skipped, skipped, cmpopts.EquateEmpty())
}

// wantAdvice checks the options that Explain suggests taking from the task.
func (a *renderApp) wantAdvice(id scheduler.RunID, options string) {
	a.t.Helper()
	e, err := a.Explain(a.t.Context(), id)
	apitest.NoError(a.t, err)
	if _, got, _ := strings.Cut(e.Reason, "--from-task "); strings.TrimSuffix(got, "`") != options {
		a.t.Errorf("reason = %q, want advice for %q", e.Reason, options)
	}
}

func (a *renderApp) retryToSuccess(id scheduler.RunID) {
	a.t.Helper()
	apitest.NoError(a.t, a.RetryNow(a.t.Context(), id))
	time.Sleep(2 * time.Minute)
	apitest.WantState(a.t, a.Scheduler, id, scheduler.Succeeded)
}

func TestLongChangeRuns_AppliesWhatExplainSuggests(t *testing.T) {
	type list = []scheduler.RunOption
	once, slowly := apitest.ExactBackoff(time.Hour, 1), apitest.ExactBackoff(time.Hour, 9)
	for name, c := range map[string]struct {
		bad, good list
		advice    string
		step      bool
	}{
		"failed":          {list{scheduler.Timeout(time.Second), once}, list{scheduler.Timeout(time.Hour), once}, "timeout", false},
		"removed timeout": {list{scheduler.Timeout(time.Second), slowly}, list{slowly}, "timeout", false},
		"attempts":        {list{scheduler.Timeout(time.Second), once}, list{slowly}, "timeout,attempts", false},
		"total timeout":   {list{scheduler.TotalTimeout(time.Second)}, list{scheduler.TotalTimeout(time.Hour)}, "total_timeout", false},
		"heartbeat":       {list{scheduler.HeartbeatTimeout(5 * time.Second), once}, list{once}, "heartbeat_timeout", false},
		"expired":         {list{scheduler.ExpireAfter(time.Second), scheduler.In(time.Minute)}, nil, "expire_after", false},
		"label":           {list{scheduler.Requires("zoen", "eu")}, list{scheduler.Requires("zone", "eu")}, "requires", false},
		"resource":        {list{scheduler.Uses("gpu", 1)}, nil, "uses", false},
		"step in backoff": {list{scheduler.Timeout(time.Second), slowly}, list{slowly}, "timeout", true},
		"step's label":    {list{scheduler.Requires("zone", "ue")}, list{scheduler.Requires("zone", "eu")}, "requires", true},
	} {
		t.Run(name, func(t *testing.T) {
			withRenderApp(t, func(t *testing.T, a *renderApp) {
				if c.step {
					a.common = append(apitest.SelfCheck(t), a.common...)
				}
				a.deploy(c.bad...)
				task := a.task
				if c.step {
					task = a.flow
				}
				id := apitest.Enqueue(t, a.Scheduler, task, 7).ID()
				time.Sleep(10 * time.Minute)
				a.wantAdvice(id, "")

				a.deploy(c.good...)
				time.Sleep(time.Minute)
				a.wantAdvice(id, c.advice)
				fromTask := scheduler.FromTask(strings.Split(c.advice, ",")...)
				a.change(allRenders, 1, nil, fromTask)
				a.wantAdvice(id, "")
				a.change(allRenders, 0, map[string]int{"unchanged": 1}, fromTask)

				time.Sleep(2 * time.Minute)
				if apitest.Get(t, a.Scheduler, id).State != scheduler.Succeeded { // unless it only lacked a worker
					a.retryToSuccess(id)
				}
			})
		})
	}
}

func TestExplain_IgnoresOptionsThatAreChosenOrHarmless(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		once := apitest.ExactBackoff(time.Hour, 1)
		a.deploy(scheduler.Timeout(time.Hour), once)
		ids := []scheduler.RunID{a.enqueue(scheduler.In(time.Hour)), a.enqueue(scheduler.Requires("zone", "us")), a.enqueue(scheduler.TotalTimeout(time.Second))}
		apitest.NoError(t, a.Schedule(t.Context(), "quick", scheduler.Every(24*time.Hour), a.task.With(1), scheduler.Timeout(time.Second)))
		tick, err := a.RunNow(t.Context(), "quick")
		apitest.NoError(t, err)
		time.Sleep(time.Minute)

		a.deploy(scheduler.Timeout(2*time.Hour), once)
		for _, id := range append(ids, tick) {
			a.wantAdvice(id, "")
		}
	})
}

func TestRetryNow_WarnsOnceOfOutdatedOptions(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.deploy(scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Hour, 1))
		a.enqueue()
		a.enqueue()
		time.Sleep(10 * time.Second)
		a.deploy(apitest.ExactBackoff(time.Hour, 1))
		apitest.NoError(t, apitest.ErrOf(a.RetryMany(t.Context(), allRenders)))
		synctest.Wait()
		apitest.WantEqual(t, "warnings", a.log.CountLines("runs change --task render --from-task timeout"), 1)
	})
}

func TestChangeRuns_SetsOnlyTheGivenOptions(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.deploy(scheduler.Requires("zone", "eu"), scheduler.Uses("gpu", 1), scheduler.HeartbeatTimeout(time.Minute), scheduler.Priority(scheduler.Low), scheduler.InQueue("slow"))
		id := a.enqueue(scheduler.In(time.Hour), scheduler.ForTenant("acme"), scheduler.Key("k"), scheduler.Unique("u"), scheduler.Meta("a", "b"), scheduler.Exclusive())
		want := apitest.Get(t, a.Scheduler, id)
		a.change(allRenders, 1, nil,
			scheduler.Timeout(time.Hour), scheduler.HeartbeatTimeout(0), scheduler.Retry(scheduler.Backoff{Attempts: 3}), scheduler.InQueue(scheduler.DefaultQueue),
			scheduler.Priority(scheduler.Normal), scheduler.Requires("disk"), scheduler.Uses("gpu", 0))

		a.deploy()
		want.Queue, want.Priority = scheduler.DefaultQueue, scheduler.Normal
		want.Options = map[string]any{"timeout": "1h0m0s", "attempts": 3.0, "exclusive": true, "requires": map[string]any{"disk": []any{}, "zone": []any{"eu"}}}
		apitest.WantEqual(t, "run", apitest.Get(t, a.Scheduler, id), want, cmpopts.EquateApproxTime(time.Microsecond), cmpopts.IgnoreUnexported(want))
	})
}

func TestChangeRuns_CountsEveryRunOnce(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.deploy()
		later := scheduler.In(time.Hour)
		a.enqueue()
		a.enqueue(later, scheduler.AtMostOnce())
		a.enqueue(scheduler.Debounce("d", time.Hour))
		a.enqueue(later, scheduler.InQueue("held"))
		apitest.NoError(t, a.PauseQueue(t.Context(), "held"))
		for range 3 {
			a.enqueue(later)
		}
		synctest.Wait()

		opts := []scheduler.RunOption{scheduler.InQueue("fast"), scheduler.Retry(scheduler.Backoff{Attempts: 2})}
		a.change(scheduler.RunFilter{Tasks: allRenders.Tasks, Tenants: []string{}}, 0, nil, opts...)
		a.change(scheduler.RunFilter{Tasks: allRenders.Tasks, Limit: 1}, 1, nil, opts...)
		a.change(allRenders, 2, map[string]int{"unchanged": 1, "running": 1, "at most once": 1, "debounced": 1, "queue paused": 1}, opts...)
	})
}

func TestChangeRuns_ReachesRunWhoseAttemptEndsSoon(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.deploy(scheduler.Timeout(2*time.Second), apitest.ExactBackoff(time.Hour, 1))
		id := a.enqueue()
		synctest.Wait()
		got, err := a.ChangeRuns(t.Context(), allRenders, scheduler.Timeout(time.Hour))
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", got, scheduler.RunChanges{Changed: 1, Differences: map[string]int{"timeout: 2s -> 1h0m0s": 1}}, cmpopts.EquateEmpty())
		apitest.WantState(t, a.Scheduler, id, scheduler.Failed)
		a.retryToSuccess(id)
	})
}

func TestChangeRuns_FailedStepKeepsChangeWhenItsWorkflowIsRetried(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.common = append(apitest.SelfCheck(t), a.common...)
		a.deploy(scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Hour, 1))
		id := apitest.Enqueue(t, a.Scheduler, a.flow, 7).ID()
		time.Sleep(time.Minute)
		apitest.WantState(t, a.Scheduler, id, scheduler.Failed)
		a.change(scheduler.RunFilter{Tasks: []string{"render", "album"}}, 2, nil, scheduler.Timeout(time.Hour), scheduler.InQueue("slow"))
		a.retryToSuccess(id)
	})
}

func TestLongChangeRuns_ExtendsAndMovesWaitingWorkflow(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.common = append(apitest.SelfCheck(t), a.common...)
		a.deploy(scheduler.In(time.Hour))
		id := apitest.Enqueue(t, a.Scheduler, a.flow, 7, scheduler.TotalTimeout(30*time.Minute)).ID()
		apitest.NoError(t, a.SetQueue(t.Context(), "limited", scheduler.Queue{MaxActive: 1}))
		time.Sleep(20 * time.Minute)

		albums := scheduler.RunFilter{Tasks: []string{"album"}}
		a.change(albums, 0, map[string]int{"deadline passed": 1}, scheduler.TotalTimeout(10*time.Minute))
		a.change(albums, 0, map[string]int{"queue permit": 1}, scheduler.InQueue("limited"))
		a.change(albums, 1, nil, scheduler.TotalTimeout(2*time.Hour), scheduler.InQueue("slow"))
		time.Sleep(time.Hour)
		apitest.WantState(t, a.Scheduler, id, scheduler.Succeeded)
	})
}

func TestChangeRuns_RejectsInvalidCalls(t *testing.T) {
	withRenderApp(t, func(t *testing.T, a *renderApp) {
		a.common = append(a.common, apitest.WithMaxLevel(store.Level8))
		a.deploy()
		ctx, valid := t.Context(), scheduler.Timeout(time.Hour)
		for name, opt := range map[string]scheduler.RunOption{
			"nil": nil, "In": scheduler.In(0), "At": scheduler.At(time.Now()), "WithID": scheduler.WithID(scheduler.NewRunID()),
			"ForTenant": scheduler.ForTenant("a"), "Key": scheduler.Key("k"), "Unique": scheduler.Unique("u"), "Meta": scheduler.Meta("a", "b"),
			"AtMostOnce": scheduler.AtMostOnce(), "Debounce": scheduler.Debounce("d", 0), "Cost": scheduler.Cost(2), "zero": scheduler.TotalTimeout(0),
			"no names": scheduler.FromTask(), "identity": scheduler.FromTask("tenant"), "twice": scheduler.FromTask("timeout"),
		} {
			apitest.WantErr(t, name, apitest.ErrOf(a.ChangeRuns(ctx, allRenders, valid, opt)), scheduler.ErrInvalid)
		}
		apitest.WantErr(t, "no options", apitest.ErrOf(a.ChangeRuns(ctx, allRenders)), scheduler.ErrInvalid)
		apitest.WantErr(t, "no filter", apitest.ErrOf(a.ChangeRuns(ctx, scheduler.RunFilter{}, valid)), scheduler.ErrInvalid)
		apitest.WantErr(t, "FromTask in an enqueue", apitest.ErrOf(a.Enqueue(ctx, a.task.With(1, scheduler.FromTask("timeout")))), scheduler.ErrInvalid)
		apitest.WantErr(t, "level 8", apitest.ErrOf(a.ChangeRuns(ctx, allRenders, valid)), scheduler.ErrFormatLevel)
	})
}
