package branches_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

// wantUnreceived checks that Explain and a notice name the failure, or that neither reports one if it is empty.
func (f *fixture) wantUnreceived(failure string) {
	f.t.Helper()
	var notice string
	for _, p := range f.Health(f.t.Context()).Problems {
		if p.Kind == "workflow_failure_unreceived" {
			apitest.WantEqual(f.t, "severity and subject", p.Severity+" "+p.Subject, "info subject")
			notice = p.Reason
		}
	}
	_, note, _ := strings.Cut(f.explain(f.id), "has not waited for a failure")
	for _, text := range []string{notice, note} {
		if !strings.Contains(text, failure) || failure == "" && text != "" {
			f.t.Errorf("got notice %q and explanation %q, want failure %q", notice, note, failure)
		}
	}
}

// collectLate starts work that fails, and waits for it after two messages.
func collectLate(inBranch bool) workflow {
	return func(ctx context.Context, _ *fixture) (string, error) {
		var work scheduler.Future[string]
		if inBranch {
			work = scheduler.Go(ctx, "billing", func(ctx context.Context) (string, error) { return "", perform(ctx, "bill") })
		} else {
			work = effect.Step(ctx, "bill", "bill")
		}
		err := errors.Join(apitest.ErrOf(message.Next(ctx).Wait(ctx)), apitest.ErrOf(message.Next(ctx).Wait(ctx)))
		_, _ = work.Wait(ctx) // its failure is acceptable
		return "", errors.Join(err, scheduler.Sleep(ctx, "rest", time.Hour))
	}
}

func TestLongUnreceivedFailure_IsReportedUntilReceived(t *testing.T) {
	for failure, inBranch := range map[string]bool{`branch "billing" failed`: true, `step "bill" failed: refused`: false} {
		run(t, collectLate(inBranch), func(f *fixture) {
			f.failTimes("bill", 1)
			f.start(9 * time.Minute)
			f.wantUnreceived("")
			f.send("a") // a replay does not restart the ten minutes
			f.Advance(2 * time.Minute)
			f.wantUnreceived(failure)
			f.Outage(time.Second)
			f.wantUnreceived(failure)
			f.send("b")
			f.Advance(time.Second)
			f.wantUnreceived("")
			f.Advance(2 * time.Hour)
			f.wantResult("")
			f.wantUnreceived("")
		}, scheduler.WithDataDir("data"))
	}
}

func TestUnreceivedFailure_IsNotRecordedAtLevel9(t *testing.T) {
	for _, inBranch := range []bool{false, true} {
		run(t, collectLate(inBranch), func(f *fixture) {
			f.failTimes("bill", 1)
			f.start(time.Hour)
			f.wantUnreceived("")
			f.send("a", "b")
			f.Advance(2 * time.Hour)
			f.wantResult("")
		}, apitest.WithMaxLevel(store.Level9))
	}
}

func TestLongUnreceivedFailure_IsReportedByFollowers(t *testing.T) {
	f := &fixture{failures: map[string]int{"bill": 1}}
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return f.handlers(collectLate(true)) }, func(w *apitest.SimCluster) {
		w.Leader()
		f.t, f.Scheduler = w.T, &schedulertest.Scheduler{Scheduler: w.Nodes[w.Followers()[0]]}
		f.id = apitest.Enqueue(w.T, f.Scheduler.Scheduler, subject, 0).ID()
		time.Sleep(11 * time.Minute)
		f.wantUnreceived(`branch "billing" failed`)
	})
}

func TestUnawaitedStep_IsReportedAfterSuccess(t *testing.T) {
	for name, c := range map[string]struct {
		handler func(context.Context) error
		want    string
	}{
		"fails before the return": {want: `step "bill" failed`, handler: func(ctx context.Context) error {
			effect.Step(ctx, "bill", "bill")
			return scheduler.Sleep(ctx, "rest", time.Second)
		}},
		"fails after the return": {want: `step "bill" failed`, handler: func(ctx context.Context) error {
			effect.Step(ctx, "bill", "bill", scheduler.In(time.Second))
			return nil
		}},
		"optional": {handler: func(ctx context.Context) error {
			effect.Step(ctx, "bill", "bill", scheduler.Optional())
			return nil
		}},
		"lost a race": {handler: func(ctx context.Context) error {
			return apitest.ErrOf(scheduler.WaitAny(ctx, "race", effect.Step(ctx, "bill", "bill", scheduler.In(time.Minute)), scheduler.Timer(ctx, "limit", time.Second)))
		}},
		"awaited through a dependent": {handler: func(ctx context.Context) error {
			_ = perform(ctx, "mail", scheduler.Needs(effect.Step(ctx, "bill", "bill"))) // it is skipped
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(ctx context.Context, _ *fixture) (string, error) { return "", c.handler(ctx) }, func(f *fixture) {
				f.failTimes("bill", 1)
				f.start(2 * time.Minute)
				f.wantResult("")
				f.wantUnreceived(c.want)
				f.Advance(25 * time.Hour)
				apitest.WantLines(f.t, "problems", problemKinds(f.t, f.Scheduler.Scheduler))
			})
		})
	}
}

func TestUnreceivedFailure_EndsWithItsWorkflow(t *testing.T) {
	for _, inBranch := range []bool{false, true} {
		run(t, collectLate(inBranch), func(f *fixture) {
			f.failTimes("bill", 1)
			f.start(time.Hour)
			apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
			f.wantUnreceived("")
			f.retry()
			f.wantUnreceived("")
			f.wantEffects("bill", "bill!")
		})
	}
}
