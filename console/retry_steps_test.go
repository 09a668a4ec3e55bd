package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// withFailedOrder runs a workflow whose step fails on its first execution, and
// passes the IDs of both to test.
func withFailedOrder(t *testing.T, undo bool, test func(w *fixture, run, step scheduler.RunID)) {
	var step atomic.Pointer[scheduler.RunID]
	flaky := scheduler.NewJob[int]("fails once")
	withConsole(t, console.Config{}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "failing order", "input": 1}`)
		time.Sleep(5 * time.Second)
		test(w, run.ID, *step.Load())
	}, scheduler.WithFunc(flaky, func(ctx context.Context, _ int) error {
		if step.CompareAndSwap(nil, new(scheduler.Current(ctx).ID())) {
			return scheduler.Permanent(errors.New("unavailable"))
		}
		return nil
	}), scheduler.WithFunc(scheduler.NewJob[int]("failing order"), func(ctx context.Context, _ int) error {
		if undo {
			flaky.Step(ctx, "refund", 0, scheduler.Undo())
		} else if _, err := flaky.Step(ctx, "ship", 0).Wait(ctx); err == nil {
			return nil
		}
		_ = scheduler.Sleep(ctx, "alert", time.Second)
		return scheduler.Permanent(errors.New("order failed"))
	}))
}

func (w *fixture) wantSucceeded(id scheduler.RunID) {
	time.Sleep(5 * time.Second)
	var run console.Run
	if w.mustDo(&run, "GET runs/"+id.String(), ""); run.State != scheduler.Succeeded {
		w.Errorf("state = %v, want succeeded", run.State)
	}
}

func TestRetrySteps_RepeatsHandledFailure(t *testing.T) {
	withFailedOrder(t, false, func(w *fixture, run, step scheduler.RunID) {
		call := fmt.Sprintf("POST runs/%v/retry-steps", run)
		body := func(id any) string { return fmt.Sprintf(`{"steps": ["%v"]}`, id) }
		for bad, want := range map[string]int{
			`{}`: http.StatusBadRequest, body("ship"): http.StatusBadRequest, body(run): http.StatusBadRequest,
			body(scheduler.NewRunID()): http.StatusNotFound,
		} {
			w.wantProblem(want, call, bad)
		}
		w.mustDo(nil, call, body(step))
		w.wantSucceeded(run)
	})
}

func TestRetry_RepeatsFailedCompensation(t *testing.T) {
	for _, by := range []string{"run", "step"} {
		t.Run(by, func(t *testing.T) {
			withFailedOrder(t, true, func(w *fixture, id, step scheduler.RunID) {
				if by == "step" {
					id = step
				}
				w.mustDo(nil, fmt.Sprintf("POST runs/%v/retry", id), "")
				w.wantSucceeded(step)
			})
		})
	}
}
