package cli_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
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
