package replay_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func misuses(t *testing.T, s *scheduler.Scheduler) []scheduler.HealthProblem {
	return slices.DeleteFunc(s.Health(t.Context()).Problems, func(p scheduler.HealthProblem) bool { return p.Kind != "workflow_misuse" })
}

func duplicateName(ctx context.Context) error {
	effect.Step(ctx, "a", "a")
	return apitest.ErrOf(step(ctx, "a"))
}

// startMisuse enqueues a workflow whose attempts are an hour apart.
func (f *fixture) startMisuse(body func(context.Context) error) {
	f.serve(func(ctx context.Context, _ string) (string, error) { return "", body(ctx) })
	f.id = apitest.Enqueue(f.t, f.s, parent, "", apitest.ExactBackoff(time.Hour, 5)).ID()
	time.Sleep(5 * time.Second)
}

func TestLongHealth_ReportsProgrammingErrorAtFirstAttempt(t *testing.T) {
	unknown := scheduler.NewTask[string, string]("unknown")
	for name, tc := range map[string]struct {
		body func(context.Context) error
		want string // empty if it is not reported
	}{
		"duplicate name": {duplicateName, `step "a": name is already in use`},
		"not wrapped":    {func(ctx context.Context) error { return fmt.Errorf("%v", duplicateName(ctx)) }, `step "a"`},
		"panic":          {func(ctx context.Context) error { panic(duplicateName(ctx)) }, `step "a"`},
		"option": {func(ctx context.Context) error {
			return apitest.ErrOf(effect.Step(ctx, "a", "a", scheduler.Unique("a")).Wait(ctx))
		}, "Unique"},
		"signal option": {func(ctx context.Context) error {
			return apitest.ErrOf(reply.Receive(ctx, "a", scheduler.UndoWithParent()).Wait(ctx))
		}, "UndoWithParent"},
		"inline name": {func(ctx context.Context) error {
			return apitest.ErrOf(scheduler.Step(ctx, "", func(context.Context) (int, error) { return 0, nil }))
		}, "step name"},
		"empty race":           {func(ctx context.Context) error { return apitest.ErrOf(scheduler.WaitAny(ctx, "race")) }, "number of futures"},
		"version":              {func(ctx context.Context) error { return apitest.ErrOf(scheduler.Version(ctx, "v", 0)) }, "at least 1"},
		"published value":      {func(ctx context.Context) error { return scheduler.Publish(ctx, func() {}) }, "encode value"},
		"unknown task":         {func(ctx context.Context) error { return apitest.ErrOf(unknown.Step(ctx, "a", "").Wait(ctx)) }, `"unknown"`},
		"unknown task, unread": {func(ctx context.Context) error { unknown.Step(ctx, "a", ""); return nil }, `"unknown"`},
		"wait for cleanup": {func(ctx context.Context) error {
			return apitest.ErrOf(effect.Step(ctx, "a", "a", scheduler.Finally()).Wait(ctx))
		}, "cleanup step"},

		"same text": {func(ctx context.Context) error {
			_, _ = step(ctx, "a")
			return fmt.Errorf(`scheduler: step "a": name is already in use: %w`, scheduler.ErrDuplicate)
		}, ""},
		"handled": {func(ctx context.Context) error {
			_ = duplicateName(ctx)
			return scheduler.Sleep(ctx, "rest", time.Hour)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.startMisuse(tc.body)
				got := misuses(t, f.s)
				if tc.want == "" && len(got) > 0 || tc.want != "" && (len(got) != 1 || got[0].Subject != "parent" || !strings.Contains(got[0].Reason, tc.want)) {
					t.Errorf("problems = %+v, want %q", got, tc.want)
				}
			})
		})
	}
}

func TestHealth_ProgrammingErrorLastsUntilFixed(t *testing.T) {
	for name, fixed := range map[string]func(context.Context) error{
		"succeeds":          func(context.Context) error { return nil },
		"suspends":          func(ctx context.Context) error { return scheduler.Sleep(ctx, "rest", 24*time.Hour) },
		"fails differently": func(context.Context) error { return errors.New("offline") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := &fixture{t: t}
				f.onDisk()
				var deployed atomic.Bool
				f.startMisuse(func(ctx context.Context) error {
					if deployed.Load() {
						return fixed(ctx)
					}
					return duplicateName(ctx)
				})
				f.restart()
				if got := misuses(t, f.s); len(got) != 1 {
					t.Errorf("problems after a restart = %+v, want one", got)
				}
				deployed.Store(true)
				f.must(f.s.RetryNow(t.Context(), f.id))
				time.Sleep(5 * time.Second)
				if got := misuses(t, f.s); len(got) > 0 {
					t.Errorf("problems after the fix = %+v", got)
				}
			})
		})
	}
}

func TestHealth_ReportsProgrammingErrorOnEveryNode(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithHandler(effect, apitest.Echoes),
			scheduler.WithHandler(parent, func(ctx context.Context, _ string) (string, error) { return "", duplicateName(ctx) }),
		}
	}, func(c *apitest.SimCluster) {
		for range 2 {
			apitest.Enqueue(c.T, c.Nodes[c.Leader()], parent, "", apitest.ExactBackoff(time.Hour, 5))
		}
		time.Sleep(5 * time.Second)
		for id, s := range c.Nodes {
			if got := misuses(c.T, s); len(got) != 1 || !strings.Contains(got[0].Reason, "runs: 2") {
				c.T.Errorf("node %s: problems = %+v, want one for two runs", id, got)
			}
		}
	})
}

func TestHealth_ProgrammingErrorStillFailsAttemptAtLevel2(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t, node: []scheduler.Option{apitest.WithMaxLevel(2)}}
		f.startMisuse(duplicateName)
		if run := apitest.Get(t, f.s, f.id); !strings.Contains(run.Error, "already in use") || len(misuses(t, f.s)) > 0 {
			t.Errorf("error = %q, problems = %+v", run.Error, misuses(t, f.s))
		}
	})
}

func TestWorkflow_LogsInvalidStepThatIsNeverAwaited(t *testing.T) {
	for name, declare := range map[string]func(context.Context){
		"duplicate Undo": func(ctx context.Context) { effect.Step(ctx, "refund", "refund", scheduler.Undo()) },
		"option":         func(ctx context.Context) { effect.Step(ctx, "refund", "refund", scheduler.Unique("key")) },
		"signal wait":    func(ctx context.Context) { reply.Receive(ctx, "refund") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LogBuffer
				f := &fixture{t: t, node: []scheduler.Option{log.Capture(slog.LevelError)}}
				f.run(func(ctx context.Context, _ string) (string, error) {
					for range 3 {
						declare(ctx)
					}
					return step(ctx, "ship")
				})
				f.wantResult("ship")
				if log.CountLines("will not run") != 1 {
					t.Errorf("log = %q, want one error", log.String())
				}
			})
		})
	}
}

func TestWorkflow_LogNamesFailedInlineStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var log apitest.LogBuffer
		f.node = []scheduler.Option{log.Capture(slog.LevelError)}
		f.failSteps("notify")
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, _ = f.inline(ctx, "notify")
			return "done", nil
		})
		f.wantResult("done")
		if want := "step=notify workflow_run_id=" + f.id.String() + " workflow=parent"; log.CountLines(want) != 1 {
			t.Errorf("log = %q, want %q", log.String(), want)
		}
	})
}

func omittedSteps(t *testing.T, s *scheduler.Scheduler) []scheduler.HealthProblem {
	return slices.DeleteFunc(s.Health(t.Context()).Problems, func(p scheduler.HealthProblem) bool { return p.Kind != "workflow_step_omitted" })
}

func TestHealth_ReportsInvalidStepThatIsNeverAwaited(t *testing.T) {
	twice := func(ctx context.Context, opts ...scheduler.StepOption) scheduler.Future[string] {
		effect.Step(ctx, "refund", "refund", opts...)
		return effect.Step(ctx, "refund", "refund", opts...)
	}
	for name, tc := range map[string]struct {
		body func(context.Context) error
		want string // empty if it is not reported
	}{
		"succeeds": {func(ctx context.Context) error { twice(ctx, scheduler.Undo()); return nil }, `step "refund": name is already in use`},
		"only step": {func(ctx context.Context) error {
			effect.Step(ctx, "refund", "refund", scheduler.Unique("key"))
			return nil
		}, "Unique"},
		"option taken for a failure": {func(ctx context.Context) error {
			_, _ = effect.Step(ctx, "ship", "ship", scheduler.Unique("key")).Wait(ctx)
			return nil
		}, `step "ship": Unique`},
		"still waits": {func(ctx context.Context) error {
			twice(ctx, scheduler.Finally())
			return scheduler.Sleep(ctx, "rest", time.Hour)
		}, `"refund"`},
		"fails": {func(ctx context.Context) error {
			twice(ctx, scheduler.Undo())
			return scheduler.Permanent(errors.New("declined"))
		}, `"refund"`},
		"panics": {func(ctx context.Context) error { twice(ctx, scheduler.Undo()); panic("bug") }, `"refund"`},
		"after a handled one": {func(ctx context.Context) error {
			_ = duplicateName(ctx)
			twice(ctx)
			return nil
		}, `"refund"`},
		"handled":  {func(ctx context.Context) error { _, _ = twice(ctx).Wait(ctx); return nil }, ""},
		"returned": {duplicateName, ""},
	} {
		t.Run(name, func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				f.startMisuse(tc.body)
				got := omittedSteps(t, f.s)
				if tc.want == "" && len(got) > 0 || tc.want != "" && (len(got) != 1 || got[0].Subject != "parent" || !strings.Contains(got[0].Reason, tc.want)) {
					t.Errorf("problems = %+v, want %q", got, tc.want)
				}
			})
		})
	}
}

func TestHealth_OmittedStepSurvivesRestartForADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{t: t}
		f.onDisk()
		f.startMisuse(func(ctx context.Context) error {
			effect.Step(ctx, "refund", "refund", scheduler.Unique("key"))
			return nil
		})
		f.restart()
		if run, got := apitest.Get(t, f.s, f.id), omittedSteps(t, f.s); run.State != scheduler.Succeeded || len(got) != 1 {
			t.Errorf("after a restart: state = %v, problems = %+v, want a success and one problem", run.State, got)
		}
		time.Sleep(24 * time.Hour)
		if got := omittedSteps(t, f.s); len(got) > 0 {
			t.Errorf("problems after a day = %+v", got)
		}
	})
}
