package workflows_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var pauseAnHour = scheduler.PauseOnFailure(time.Hour)

// lockedSaga takes a lock and pays, then fails to ship until it is repaired.
func lockedSaga(ctx context.Context, _ *fixture, _ string) error {
	lock := declare(ctx, quick, "lock")
	declare(ctx, quick, "unlock", scheduler.Finally(), scheduler.Needs(lock))
	paid := declare(ctx, quick, "pay", scheduler.Needs(lock))
	declare(ctx, quick, "refund", scheduler.Undo(), scheduler.Needs(paid))
	return wait(ctx, declare(ctx, fragile, "ship", scheduler.Needs(paid)))
}

func (f *fixture) wantPaused(id scheduler.RunID) {
	f.t.Helper()
	if r := f.get(id); r.State != scheduler.Running || r.PausedUntil.IsZero() || r.Error == "" || r.Undone {
		f.t.Fatalf("run is not paused on failure: %+v", r)
	}
}

func (f *fixture) step(workflow scheduler.RunID, name string) scheduler.Run {
	f.t.Helper()
	return apitest.Steps(f.t, f.Scheduler.Scheduler, workflow)[name]
}

func (f *fixture) explain(id scheduler.RunID) scheduler.Explanation {
	f.t.Helper()
	e, err := f.Explain(f.t.Context(), id)
	apitest.NoError(f.t, err)
	return e
}

func TestLongPauseOnFailure_RetryRepeatsOnlyTheFailure(t *testing.T) {
	scenario{order: lockedSaga}.run(t, func(f *fixture) {
		id := f.start("", pauseAnHour)
		f.want(30*time.Minute, "lock", "pay")
		f.wantPaused(id)

		f.do(f.RetryNow, id) // too early, so a new pause begins
		f.want(50 * time.Minute)
		f.wantPaused(id)

		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.want(2*time.Hour, "ship", "unlock")
		if r := f.get(id); r.State != scheduler.Succeeded || !r.PausedUntil.IsZero() || r.Error != "" {
			f.t.Errorf("got %+v, want a plain success", r)
		}
	})
}

func TestPauseOnFailure_EndsAsItWouldHave(t *testing.T) {
	for name, c := range map[string]struct {
		opts []scheduler.RunOption
		end  func(*fixture, scheduler.RunID)
	}{
		"deadline":      {end: func(f *fixture, _ scheduler.RunID) { f.want(49 * time.Minute); f.Advance(time.Minute) }},
		"cancel":        {end: func(f *fixture, id scheduler.RunID) { f.do(f.Cancel, id) }},
		"total timeout": {opts: []scheduler.RunOption{scheduler.TotalTimeout(11 * time.Minute)}, end: func(f *fixture, _ scheduler.RunID) { f.Advance(time.Minute) }},
		"restart": {end: func(f *fixture, id scheduler.RunID) {
			f.Outage(20 * time.Minute)
			f.want(29 * time.Minute)
			f.wantPaused(id)
			f.Advance(time.Minute)
		}},
		"extended": {end: func(f *fixture, id scheduler.RunID) {
			f.do(f.PauseRun, id)
			f.want(3 * time.Hour)
			f.wantPaused(id)
			f.do(f.ResumeRun, id)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			var alerts atomic.Int32
			onFailed := scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
				if r.Parent.IsZero() {
					alerts.Add(1)
				}
			})
			scenario{order: lockedSaga, options: []scheduler.Option{onFailed, scheduler.WithDataDir("data")}}.runLocal(t, func(f *fixture) {
				id := f.start("", append(c.opts, pauseAnHour)...)
				f.want(10*time.Minute, "lock", "pay")
				paused := f.get(id)
				apitest.WantEqual(f.t, "failure alerts during the pause", alerts.Load(), 0)

				c.end(f, id)
				f.want(time.Second, "refund", "unlock")
				r := f.get(id)
				if r.State != scheduler.Failed || r.Error != paused.Error || r.TimedOut || r.Canceled || !r.PausedUntil.IsZero() {
					f.t.Errorf("got %+v, want a failure with the error %q", r, paused.Error)
				}
				apitest.WantEqual(f.t, "failure alerts", alerts.Load(), 1)
			})
		})
	}
}

func TestPauseOnFailure_DoesNotPause(t *testing.T) {
	waiting := scenario{order: func(ctx context.Context, _ *fixture, in string) error {
		if in == "no steps" {
			return errDeclined
		}
		declare(ctx, quick, "refund", scheduler.Undo())
		return scheduler.Sleep(ctx, "sleep", time.Hour)
	}}
	waiting.runLocal(t, func(f *fixture) {
		f.wantState(f.start("no steps", pauseAnHour), scheduler.Failed)

		canceled := f.start("", pauseAnHour)
		f.do(f.Cancel, canceled)
		f.want(time.Second, "refund")
		f.wantState(canceled, scheduler.Canceled)

		late := f.start("", pauseAnHour, scheduler.TotalTimeout(time.Minute))
		f.want(time.Minute, "refund")
		f.wantState(late, scheduler.Failed)
	})
}

func TestPauseOnFailure_UnfinishedStepsContinue(t *testing.T) {
	scenario{
		order: func(ctx context.Context, _ *fixture, _ string) error {
			running := declare(ctx, slow, "running")
			next := declare(ctx, quick, "next", scheduler.Needs(running))
			child := declare(ctx, payment, "child")
			approval := proceed.Receive(ctx, "approval")
			timer := scheduler.Timer(ctx, "timer", 40*time.Minute)
			if err := wait(ctx, declare(ctx, fragile, "ship", scheduler.In(time.Second))); err != nil {
				return err
			}
			return errors.Join(wait(ctx, next), wait(ctx, child), wait(ctx, approval), wait(ctx, timer))
		},
		payment: func(ctx context.Context, _ *fixture, _ string) error {
			declare(ctx, quick, "refund", scheduler.Undo())
			return wait(ctx, declare(ctx, quick, "pay", scheduler.In(time.Minute)))
		},
	}.run(t, func(f *fixture) {
		id := f.start("", pauseAnHour)
		approval := f.step(id, "approval").ID
		f.want(30*time.Minute, "running")
		if gate := apitest.ClosedGate(f.explain(f.step(id, "next").ID)); gate.Name != "paused" {
			f.t.Errorf("a held step waits at the gate %q, want paused", gate.Name)
		}

		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.Advance(time.Minute)
		got := f.effects.Take()
		slices.Sort(got)
		apitest.WantLines(f.t, "effects", got, "next", "pay", "ship")

		apitest.NoError(f.t, proceed.Send(f.t.Context(), f.Scheduler.Scheduler, approval, true))
		f.want(9 * time.Minute) // the timer did not start over
		f.wantState(id, scheduler.Succeeded)
	})
}

// A step that outlives the retry and then fails is not repeated by that retry.
func TestPauseOnFailure_ContinuedStepFailsOnce(t *testing.T) {
	scenario{
		order: func(ctx context.Context, _ *fixture, _ string) error {
			later := declare(ctx, payment, "later", scheduler.In(20*time.Minute))
			if err := wait(ctx, declare(ctx, fragile, "ship")); err != nil {
				return err
			}
			return wait(ctx, later)
		},
		payment: func(_ context.Context, f *fixture, in string) error { return errors.Join(f.after(0, in), errDeclined) },
	}.run(t, func(f *fixture) {
		id := f.start("", pauseAnHour)
		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.want(30*time.Minute, "ship", "later")
		f.wantPaused(id)
	})
}

func TestPauseOnFailure_KeepsCleanupOrder(t *testing.T) {
	scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		network := declare(ctx, fragile, "network")
		declare(ctx, quick, "delete network", scheduler.Undo(), scheduler.Needs(network)) // skipped, then declared again
		declare(ctx, quick, "delete hosts", scheduler.Undo())
		if err := wait(ctx, network); err != nil {
			return err
		}
		return errDeclined
	}, options: []scheduler.Option{scheduler.WithDataDir("data")}}.runLocal(t, func(f *fixture) {
		for _, restart := range []bool{false, true} {
			f.repaired.Store(false)
			id := f.start("", pauseAnHour)
			f.repaired.Store(true)
			f.do(f.RetryNow, id)
			f.want(time.Minute, "network")
			if restart {
				f.Outage(time.Minute)
			}
			f.do(f.Cancel, id)
			f.want(time.Minute, "delete hosts", "delete network")
		}
	})
}

// The cleanup survives a retry whose handler never declares it again.
func TestLongPauseOnFailure_CleanupSurvivesBrokenFix(t *testing.T) {
	scenario{order: func(ctx context.Context, f *fixture, in string) error {
		if f.repaired.Load() {
			return errDeclined
		}
		return lockedSaga(ctx, f, in)
	}}.run(t, func(f *fixture) {
		id := f.start("", pauseAnHour)
		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.want(2*time.Hour, "lock", "pay", "refund", "unlock")
		f.wantState(id, scheduler.Failed)
	})
}

func TestPauseOnFailure_Child(t *testing.T) {
	parent := scenario{payment: lockedSaga, order: func(ctx context.Context, _ *fixture, in string) error {
		child := declare(ctx, payment, "child", pauseAnHour)
		if in == "needed" {
			declare(ctx, quick, "revoke", scheduler.Undo(), scheduler.Needs(child))
		}
		return wait(ctx, child)
	}}
	for _, target := range []string{"parent", "child"} {
		t.Run("retry the "+target, func(t *testing.T) {
			parent.run(t, func(f *fixture) {
				id := f.start("")
				child := f.step(id, "child").ID
				f.want(10*time.Minute, "lock", "pay")
				f.wantPaused(child)
				if reason := f.explain(id).Reason; !strings.Contains(reason, child.String()) {
					f.t.Errorf("the explanation %q does not name the paused child", reason)
				}

				f.repaired.Store(true)
				f.do(f.RetryNow, map[string]scheduler.RunID{"parent": id, "child": child}[target])
				f.want(time.Minute, "ship", "unlock")
				f.wantState(id, scheduler.Succeeded)
			})
		})
	}
	for _, in := range []string{"plain", "needed"} {
		t.Run("cancel the parent/"+in, func(t *testing.T) {
			parent.runLocal(t, func(f *fixture) {
				id := f.start(in)
				f.do(f.Cancel, id)
				f.want(time.Second, "lock", "pay", "refund", "unlock")
				f.wantState(f.step(id, "child").ID, scheduler.Failed)
				f.wantState(id, scheduler.Canceled)
			})
		})
	}
}

func TestPauseOnFailure_RetryRenewsDeadlineOfStrictChild(t *testing.T) {
	for level, left := range map[uint16]time.Duration{3: 10 * time.Minute, 4: 30 * time.Minute} {
		scenario{payment: lockedSaga, options: []scheduler.Option{apitest.WithMaxLevel(level)}, order: func(ctx context.Context, _ *fixture, _ string) error {
			return wait(ctx, declare(ctx, payment, "child", pauseAnHour, scheduler.TotalTimeout(30*time.Minute)))
		}}.runLocal(t, func(f *fixture) {
			id := f.start("", scheduler.StrictRetry())
			f.want(20*time.Minute, "lock", "pay")
			f.do(f.RetryNow, id)
			f.want(left - time.Minute)
			f.want(2*time.Minute, "refund", "unlock")
			f.wantState(id, scheduler.Failed)
		})
	}
}

func TestPauseOnFailure_FirstStepIsInline(t *testing.T) {
	inline := scenario{order: func(ctx context.Context, f *fixture, _ string) error {
		return apitest.ErrOf(scheduler.Step(ctx, "check", func(context.Context) (int, error) {
			if !f.repaired.Load() {
				return 0, scheduler.Permanent(errFlaky)
			}
			return 0, nil
		}))
	}}
	inline.run(t, func(f *fixture) {
		abandoned := f.start("", pauseAnHour)
		f.want(30 * time.Minute)
		id := f.start("", pauseAnHour)
		f.want(31 * time.Minute)
		f.wantState(abandoned, scheduler.Failed)
		f.wantPaused(id)
		apitest.WantEqual(f.t, "paused", f.get(id).PausedUntil.IsZero(), false)

		f.repaired.Store(true)
		f.do(f.RetryNow, id)
		f.want(time.Second)
		f.wantState(id, scheduler.Succeeded)
	})

	inline.options = []scheduler.Option{apitest.WithMaxLevel(3)}
	inline.runLocal(t, func(f *fixture) {
		id := f.start("", pauseAnHour)
		f.want(time.Second)
		f.wantState(id, scheduler.Failed)
	})
}

func TestPauseOnFailure_StaticGraph(t *testing.T) {
	graph := scheduler.NewTask[string, string]("graph", pauseAnHour)
	static := scheduler.WithWorkflow(graph, func(ctx context.Context, _ string) (scheduler.Future[string], error) {
		paid := declare(ctx, quick, "pay")
		declare(ctx, quick, "refund", scheduler.Undo(), scheduler.Needs(paid))
		return declare(ctx, quick, "report", scheduler.Needs(declare(ctx, fragile, "ship", scheduler.Needs(paid)))), nil
	})
	scenario{options: []scheduler.Option{static}}.runLocal(t, func(f *fixture) {
		abandoned := apitest.Enqueue(f.t, f.Scheduler.Scheduler, graph, "").ID()
		f.want(59*time.Minute, "pay")
		f.wantPaused(abandoned)
		f.want(2*time.Minute, "refund")
		f.wantState(abandoned, scheduler.Failed)

		fixed := apitest.Enqueue(f.t, f.Scheduler.Scheduler, graph, "").ID()
		f.want(time.Minute, "pay")
		f.repaired.Store(true)
		f.do(f.RetryNow, fixed)
		f.want(time.Minute, "ship", "report")
		f.wantState(fixed, scheduler.Succeeded)
	})
}

func TestPauseOnFailure_ScheduleFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "schedules.yaml")
	apitest.NoError(t, os.WriteFile(file, []byte(`schedules:
  - id: orders
    cron: "10 * * * *"
    pause_on_failure: 3h
    strict_retry: true
    steps:
      - {name: pay, task: quick, input: pay}
      - {name: refund, task: quick, input: refund, undo: true, needs: [pay]}
      - {name: ship, task: fragile, input: ship, needs: [pay]}
`), 0o600))
	scenario{options: []scheduler.Option{scheduler.WithScheduleFile(file)}}.runLocal(t, func(f *fixture) {
		f.want(150*time.Minute, "pay") // the later ticks are skipped
		runs := apitest.Collect(f.t, f.Runs(f.t.Context(), scheduler.RunFilter{Retrying: true}))
		if len(runs) != 1 {
			f.t.Fatalf("got %d retrying runs, want the paused one", len(runs))
		}
		f.wantPaused(runs[0].ID)

		f.repaired.Store(true)
		f.do(f.RetryNow, runs[0].ID)
		f.want(time.Minute, "ship")
		f.wantState(runs[0].ID, scheduler.Succeeded)
	})
}

func TestPauseOnFailure_HoldsKeysAndWaiters(t *testing.T) {
	ordered := scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true})
	scenario{order: lockedSaga, options: []scheduler.Option{ordered}}.runLocal(t, func(f *fixture) {
		s, ctx := f.Scheduler.Scheduler, f.t.Context()
		keyed := []scheduler.RunOption{scheduler.InQueue("ordered"), scheduler.Key("account")}
		first := apitest.Enqueue(f.t, s, order, "", append(keyed, pauseAnHour, scheduler.Unique("order"))...)
		apitest.Enqueue(f.t, s, quick, "second", keyed...)
		f.want(10*time.Minute, "lock", "pay")

		apitest.WantErr(f.t, "Enqueue", apitest.ErrOf(order.Enqueue(ctx, s, "", scheduler.Unique("order"))), scheduler.ErrConflict)
		apitest.WantErr(f.t, "ResumeRun", f.ResumeRun(ctx, first.ID()), scheduler.ErrConflict)
		short, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		apitest.WantErr(f.t, "Wait", wait(short, first), context.DeadlineExceeded)
		e := f.explain(first.ID())
		if gate := apitest.ClosedGate(e); gate.Name != "paused_on_failure" || !gate.Until.Equal(e.Run.PausedUntil) || !strings.Contains(e.Reason, "declined") {
			f.t.Errorf("got the explanation %q with the gate %+v", e.Reason, gate)
		}

		f.repaired.Store(true)
		n, err := f.RetryMany(ctx, scheduler.RunFilter{Retrying: true})
		apitest.NoError(f.t, err)
		apitest.WantEqual(f.t, "runs retried", n, 1)
		apitest.Wait(f.t, first)
		f.want(time.Minute, "ship", "unlock", "second")
	})
}

func TestPauseOnFailure_AtMostOnceNeedsRetrySteps(t *testing.T) {
	scenario{
		order: func(ctx context.Context, _ *fixture, _ string) error {
			return wait(ctx, declare(ctx, payment, "charge", scheduler.AtMostOnce()))
		},
		payment: func(_ context.Context, f *fixture, in string) error {
			if !f.repaired.Load() {
				panic("no answer")
			}
			return f.after(0, in)
		},
	}.runLocal(t, func(f *fixture) {
		id := f.start("", pauseAnHour)
		f.repaired.Store(true)
		apitest.WantErr(f.t, "RetryNow", f.RetryNow(f.t.Context(), id), scheduler.ErrConflict)
		f.wantPaused(id)
		apitest.NoError(f.t, f.RetrySteps(f.t.Context(), id, f.step(id, "charge").ID))
		f.want(time.Minute, "charge")
		f.wantState(id, scheduler.Succeeded)
	})
}

func TestLongPauseOnFailure_SurvivesLeaderChange(t *testing.T) {
	f := new(fixture)
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return scenario{order: lockedSaga}.handlers(f) }, func(w *apitest.SimCluster) {
		old := w.Leader()
		follower := w.Nodes[w.Followers()[0]]
		var runs [2]scheduler.Future[string]
		for i := range runs {
			runs[i] = apitest.Enqueue(w.T, follower, order, "", scheduler.PauseOnFailure(time.Minute))
			time.Sleep(5 * time.Second)
			apitest.WantLines(w.T, "effects", f.effects.Take(), "lock", "pay")
		}

		w.Kill(old)
		w.Leader()
		f.repaired.Store(true)
		apitest.NoError(w.T, follower.RetryNow(w.Timeout(time.Minute), runs[0].ID()))
		apitest.Wait(w.T, runs[0])
		if _, ok := errors.AsType[*scheduler.RunError](wait(w.Timeout(2*time.Minute), runs[1])); !ok {
			w.T.Error("the run that was not retried did not fail")
		}
		apitest.WantLines(w.T, "effects", f.effects.Take(), "ship", "unlock", "refund", "unlock")
	})
}

func TestPauseOnFailure_Rejected(t *testing.T) {
	var stepErr atomic.Value
	scenario{options: []scheduler.Option{apitest.WithMaxLevel(store.Level2)}, order: func(ctx context.Context, _ *fixture, _ string) error {
		stepErr.Store(wait(ctx, declare(ctx, payment, "child", pauseAnHour)))
		return nil
	}}.runLocal(t, func(f *fixture) {
		s, ctx := f.Scheduler.Scheduler, f.t.Context()
		apitest.WantErr(f.t, "at level 2", apitest.ErrOf(order.Enqueue(ctx, s, "", pauseAnHour)), scheduler.ErrFormatLevel)
		apitest.WantErr(f.t, "negative", apitest.ErrOf(order.Enqueue(ctx, s, "", scheduler.PauseOnFailure(-1))), scheduler.ErrInvalid)

		id := f.start("")
		err, _ := stepErr.Load().(error)
		apitest.WantErr(f.t, "step at level 2", err, scheduler.ErrFormatLevel)
		f.wantState(id, scheduler.Succeeded)
	})
}
