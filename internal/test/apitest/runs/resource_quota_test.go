package runs_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestTenant_ResourceQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		task, ctx := scheduler.NewTask[int, int]("render", scheduler.ForTenant("acme")), t.Context()
		handle, release := apitest.Blocker()
		defer close(release)
		s := apitest.Start(t, scheduler.WithHandler(task, handle), scheduler.WithResource("cpu", 1000),
			scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{MaxUses: `{"gpu":0,"a=b,c":1}`}),
			scheduler.WithTenant("free", scheduler.Tenant{MaxUses: `{"cpu":150}`, MaxUsesPerRun: `{"cpu":100}`}),
			scheduler.WithTenant("acme", scheduler.Tenant{Like: "free", MaxUses: scheduler.NewResources(map[string]int{"a=b,c": scheduler.Unlimited})}))

		for _, uses := range []scheduler.RunOption{scheduler.Uses("cpu", 101), scheduler.Uses("gpu", 1)} {
			apitest.WantErr(t, "Enqueue", apitest.ErrOf(s.Enqueue(ctx, task.With(0, uses))), scheduler.ErrInvalid)
			apitest.WantErr(t, "Schedule", s.Schedule(ctx, "large", scheduler.Every(time.Hour), task.With(0, uses)), scheduler.ErrInvalid)
		}

		most := scheduler.Uses("cpu", 100)
		apitest.Enqueue(t, s, task, 0, most)
		second := apitest.Enqueue(t, s, task, 0, most)
		why, err := s.Explain(ctx, second.ID())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "reason", apitest.ClosedGate(why).Reason, `tenant "acme" uses 100 of its quota of 150 cpu, and the run needs 100`)
		apitest.WantEqual(t, "stats", apitest.Stats(t, s).Tenants[1], scheduler.TenantStats{
			Name: "acme", Like: "free", Weight: 1, Waiting: 1, Leased: 1,
			MaxUses: `{"cpu":150,"gpu":0}`, MaxUsesPerRun: `{"cpu":100}`, Uses: `{"cpu":100}`,
		})

		// A lower quota blocks new runs, and loses none that was accepted.
		apitest.NoError(t, s.Schedule(ctx, "often", scheduler.Every(time.Minute), task.With(0, most)))
		apitest.NoError(t, s.SetTenant(ctx, "free", scheduler.Tenant{MaxUsesPerRun: `{"cpu":50}`}))
		time.Sleep(90 * time.Second)
		apitest.WantErr(t, "RunNow", apitest.ErrOf(s.RunNow(ctx, "often")), scheduler.ErrInvalid)
		apitest.WantEqual(t, "unfinished runs", apitest.Live(t, s), 2)
		if h := s.Health(ctx); !slices.ContainsFunc(h.Problems, func(p scheduler.HealthProblem) bool { return p.Kind == "task_unschedulable" }) {
			t.Errorf("problems = %v, want the run that cannot fit", h.Problems)
		}

		apitest.NoError(t, s.SetTenant(ctx, "free", scheduler.Tenant{}))
		synctest.Wait()
		apitest.WantState(t, s, second.ID(), scheduler.Running)
	})
}

func TestTenant_OversizedStep(t *testing.T) {
	work, flow := scheduler.NewTask[int, int]("work"), scheduler.NewTask[int, int]("flow", scheduler.StrictRetry())
	large := scheduler.Uses("cpu", 2)
	for name, tc := range map[string]struct {
		steps func(context.Context) scheduler.Future[int]
		fails bool
	}{
		"first": {fails: true, steps: func(ctx context.Context) scheduler.Future[int] {
			return work.From(ctx, "small", work.Step(ctx, "large", 0, large))
		}},
		"dependent": {fails: true, steps: func(ctx context.Context) scheduler.Future[int] {
			return work.From(ctx, "large", work.Step(ctx, "small", 0), large)
		}},
		"cleanup": {steps: func(ctx context.Context) scheduler.Future[int] {
			work.Step(ctx, "large", 0, large, scheduler.Finally())
			return work.Step(ctx, "small", 0)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var executed atomic.Int32
				s := apitest.Start(t, scheduler.WithResource("cpu", 2),
					scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{MaxUsesPerRun: `{"cpu":1}`}),
					scheduler.WithHandler(work, func(context.Context, int) (int, error) { return int(executed.Add(1)), nil }),
					scheduler.WithHandler(flow, func(ctx context.Context, _ int) (int, error) { return tc.steps(ctx).Wait(ctx) }))
				id := apitest.Enqueue(t, s, flow, 0).ID()
				time.Sleep(time.Minute)
				if r := apitest.Get(t, s, id); r.State.Final() != tc.fails || strings.Contains(r.Error, "quota") != tc.fails {
					t.Fatalf("workflow is %v with error %q, want a failure over the quota: %v", r.State, r.Error, tc.fails)
				}

				apitest.NoError(t, s.SetTenant(t.Context(), scheduler.AnyTenant, scheduler.Tenant{}))
				if tc.fails {
					apitest.NoError(t, s.RetryNow(t.Context(), id))
				}
				time.Sleep(time.Minute)
				apitest.WantState(t, s, id, scheduler.Succeeded)
				apitest.WantEqual(t, "executed steps", executed.Load(), 2)
			})
		})
	}
}

func TestTenant_RejectedResourceQuotas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(4))
		for _, bad := range []scheduler.Resources{"cpu=1", `{"cpu":-1}`, `{"cpu":0.1}`, `{"cpu":null}`, `{"":1}`, `{"a\nb":1}`, `{"cpu":2147483648}`} {
			apitest.WantErr(t, string(bad), s.SetTenant(t.Context(), "acme", scheduler.Tenant{MaxUses: bad}), scheduler.ErrInvalid)
		}
		apitest.WantErr(t, "level 4", s.SetTenant(t.Context(), "acme", scheduler.Tenant{MaxUsesPerRun: `{"cpu":1}`}), scheduler.ErrFormatLevel)
	})
}

func TestLongWorkflow_ReleasesResourcesThatItsStepsNeed(t *testing.T) {
	const workflows, takes = 40, 2 * time.Second
	render := scheduler.NewTask[int, int]("render", scheduler.Uses("gpu", 1))
	upload := scheduler.NewTask[int, int]("upload")
	film := scheduler.NewTask[int, int]("film", scheduler.Uses("gpu", 1), scheduler.ForTenant("studio"))
	quota := scheduler.Tenant{MaxUses: `{"gpu":4}`}

	for name, c := range map[string]struct {
		tenant                    scheduler.Tenant
		gpus                      int
		remote, indirect, replays bool
	}{
		"quota":              {tenant: quota, gpus: 100, replays: true},
		"remote worker":      {tenant: quota, gpus: 100, remote: true, replays: true},
		"through other step": {tenant: quota, gpus: 100, indirect: true, replays: true},
		"small worker":       {gpus: 4, replays: true},
		"enough for all":     {gpus: 100, indirect: true},
		"enough, remote":     {gpus: 100, remote: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var calls, rendered atomic.Int32
				worker := []scheduler.Option{
					scheduler.WithResource("gpu", c.gpus), scheduler.WithConcurrency(100),
					scheduler.WithHandler(upload, func(context.Context, int) (int, error) { return 0, nil }),
					scheduler.WithHandler(render, func(context.Context, int) (int, error) {
						time.Sleep(takes)
						return int(rendered.Add(1)), nil
					}),
					scheduler.WithHandler(film, func(ctx context.Context, _ int) (int, error) {
						calls.Add(1)
						last := render.Step(ctx, "render", 0)
						if c.indirect {
							last = upload.From(ctx, "upload", last)
						}
						return last.Wait(ctx)
					}),
				}
				opts := []scheduler.Option{scheduler.WithTenant("studio", c.tenant)}
				if !c.remote {
					opts = append(opts, worker...)
				}
				s := apitest.Start(t, opts...)
				if c.remote {
					remotetest.StartWorker(t, s, worker...)
				}

				began := time.Now()
				for range workflows {
					apitest.Enqueue(t, s, film, 0)
				}
				for apitest.Live(t, s) > 0 && time.Since(began) < time.Minute {
					time.Sleep(time.Second)
				}
				t.Logf("took %v of virtual time", time.Since(began))
				apitest.WantEqual(t, "unfinished runs", apitest.Live(t, s), 0)
				apitest.WantEqual(t, "executed steps", rendered.Load(), workflows)
				apitest.WantEqual(t, "handlers were replayed", calls.Load() > workflows, c.replays)
			})
		})
	}
}
