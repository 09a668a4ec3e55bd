package cli_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/usage"
)

func (sh *shell) wantEffectWarnings(want ...string) {
	sh.Helper()
	found, err := sh.sched.Lint(sh.ctx)
	apitest.NoError(sh.T, err)
	var got []string
	for _, f := range found {
		if f.Rule == usage.RuleEffect {
			got = append(got, f.Text)
		}
	}
	apitest.WantLines(sh.T, "warnings", got, want...)
}

func TestEffectWarnings_BulkRetryOfSteps(t *testing.T) {
	flow := scheduler.NewJob[string]("flow")
	withServer(t, func(sh *shell) {
		apitest.Enqueue(sh.T, sh.sched, flow, "")
		time.Sleep(time.Second)
		sh.run("runs retry -y --task fail", 0, "retried only with their workflow")

		warns := func(task string) bool {
			req := httptest.NewRequestWithContext(sh.ctx, http.MethodPost, "/jobs/api/v1/runs/retry?task="+task, strings.NewReader("{}"))
			req.Header.Set("Content-Type", "application/json")
			req.Header.Set("Authorization", "Bearer token")
			res := httptest.NewRecorder()
			sh.handler.ServeHTTP(res, req)
			if res.Code != http.StatusAccepted {
				sh.Fatalf("got %d %s, want 202", res.Code, res.Body)
			}
			return strings.Contains(res.Body.String(), "only_steps")
		}
		apitest.WantEqual(sh.T, "responses with a warning", []bool{warns("fail"), warns("fail"), warns("flow")}, []bool{true, true, false})
		time.Sleep(time.Minute)
		sh.wantEffectWarnings(fmt.Sprintf(message.UsageOnlySteps, "fail"))
	}, scheduler.WithFunc(flow, func(ctx context.Context, _ string) error {
		return apitest.ErrOf(fail.Step(ctx, "charge", "declined").Wait(ctx))
	}))
}

func TestEffectWarnings_BulkRetryLeavesDelayedRuns(t *testing.T) {
	withServer(t, func(sh *shell) {
		f := apitest.Enqueue(sh.T, sh.sched, echo, "", scheduler.In(time.Hour))
		sh.run("runs retry -y --task echo", 0, "1 +scheduled")
		apitest.WantState(sh.T, sh.sched, f.ID(), scheduler.Scheduled)
		sh.wantEffectWarnings()
	})
}

// untilWarning matches the output before the first warning.
const untilWarning = `\A([^W]|W[^a])*`

// withStubbornJob runs f with a job that works until it is canceled. A second later it enqueues
// another, and it returns after a minute.
func withStubbornJob(t *testing.T, queue scheduler.Queue, f func(sh *shell, enqueue func() scheduler.RunID)) {
	t.Helper()
	job := scheduler.NewJob[string]("sync", scheduler.InQueue("accounts"), scheduler.Key("ann"))
	withServer(t, func(sh *shell) {
		f(sh, func() scheduler.RunID {
			defer time.Sleep(time.Second)
			return apitest.Enqueue(sh.T, sh.sched, job, "").ID()
		})
		time.Sleep(2 * time.Minute)
	}, scheduler.WithQueue("accounts", queue), scheduler.WithFunc(job, func(ctx context.Context, _ string) error {
		if clock.Sleep(ctx, time.Minute) {
			return nil
		}
		time.Sleep(time.Second)
		_, err := job.Enqueue(context.WithoutCancel(ctx), scheduler.Current(ctx).Client(), "", scheduler.In(time.Hour))
		time.Sleep(time.Minute)
		return err
	}))
}

func TestEffectWarnings_BulkCancelLeavesSuccessor(t *testing.T) {
	withStubbornJob(t, scheduler.Queue{Ordered: true}, func(sh *shell, enqueue func() scheduler.RunID) {
		id := enqueue()
		sh.run("runs cancel -y --task sync", 0, `Warning: runs of task "sync" still match`)
		sh.wantEffectWarnings(fmt.Sprintf(message.UsageCancelIncomplete, "sync"))
		sh.run(fmt.Sprintf("runs retry -y %v", id), exit.Conflict, "is ending as canceled")

		sh.run("runs cancel -y --task sync", 0, untilWarning+`\z`)
	})
}

func TestEffectWarnings_MoveLeavesActiveKey(t *testing.T) {
	withStubbornJob(t, scheduler.Queue{KeyLimit: 1}, func(sh *shell, enqueue func() scheduler.RunID) {
		enqueue()
		byID := enqueue()
		enqueue()
		warning := fmt.Sprintf(message.UsageKeyMoved, "sync", "accounts", "default")
		for _, args := range []string{"--state ready --dry-run", byID.String(), "--state ready"} {
			sh.run("runs change -y --to-queue default "+args, 0, untilWarning+"Warning: "+warning+`\n\z`)
		}
	})
}

func TestEffectWarnings_PeriodIsRepeated(t *testing.T) {
	export := scheduler.NewJob[string]("export", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	repaired := apitest.Epoch.Add(210 * time.Second)
	withServer(t, func(sh *shell) {
		time.Sleep(time.Until(repaired.Add(time.Minute)))
		failed := apitest.Collect(sh.T, sh.sched.Runs(sh.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}))
		retried, resolved := fmt.Sprintf(message.UsageRetryRepeatsPeriod, "export"), fmt.Sprintf(message.UsageResolveLeavesPeriod, "export")

		sh.run(fmt.Sprintf("runs resolve -y %v", failed[0].ID), 0, "Warning: "+resolved)
		sh.run(fmt.Sprintf("runs retry -y %v", failed[1].ID), 0, "Warning: "+retried)
		sh.run("runs retry -y --task export", 0, "Warning: "+retried)
		sh.wantEffectWarnings(resolved, retried)
	}, scheduler.WithSchedule("export", scheduler.Cron("* * * * *"), export.With("")), scheduler.WithFunc(export, func(context.Context, string) error {
		if time.Now().Before(repaired) {
			return errors.New("the archive is offline")
		}
		return nil
	}))
}
