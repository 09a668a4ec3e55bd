package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

type retryPlan struct {
	Strict            bool
	Refusal           string
	NeedsConfirmation bool `json:"needs_confirmation"`
	Steps             []scheduler.PlannedStep
	Omitted           int
}

func (p retryPlan) lines() (lines []string) {
	for _, s := range p.Steps {
		lines = append(lines, fmt.Sprintf("%s %s %s", s.Step, s.Action, s.Reason))
	}
	return lines
}

// lockedReport is a workflow that completes as many inline steps as its input says,
// takes a lock in the queue "locks", fails, and releases the lock.
func lockedReport() []scheduler.Option {
	step := scheduler.NewJob[bool]("report step")
	return []scheduler.Option{
		scheduler.WithFunc(step, func(_ context.Context, succeeds bool) error {
			if succeeds {
				return nil
			}
			return scheduler.Permanent(errors.New("unavailable"))
		}),
		scheduler.WithFunc(scheduler.NewJob[int]("locked report"), func(ctx context.Context, rows int) error {
			for i := range rows {
				if _, err := scheduler.Step(ctx, fmt.Sprint("row ", i), func(context.Context) (int, error) { return i, nil }); err != nil {
					return err
				}
			}
			locked := scheduler.Needs(step.Step(ctx, "lock", true, scheduler.InQueue("locks")))
			step.Step(ctx, "unlock", true, locked, scheduler.Finally())
			_, err := step.Step(ctx, "send", false, locked).Wait(ctx)
			return err
		}),
	}
}

// failReport runs a locked report with the given JSON fields, and returns its plan's route.
func (w *fixture) failReport(fields string) (id scheduler.RunID, route string) {
	var run console.Run
	w.mustDo(&run, "POST runs", `{"task": "locked report", `+fields+`}`)
	time.Sleep(time.Minute)
	return run.ID, fmt.Sprintf("GET runs/%v/retry-plan", run.ID)
}

func TestRetryPlan_DescribesRetry(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		id, route := w.failReport(`"input": 0`)
		var plan retryPlan
		w.mustDo(&plan, route, "")
		apitest.WantLines(w.T, "plan", plan.lines(), "lock repeat cleaned_up", "unlock repeat cleanup", "send repeat dependency_cleaned_up")
		var run console.Run
		if w.mustDo(&run, "GET runs/"+id.String(), ""); !plan.NeedsConfirmation || plan.Refusal != "" || run.State != scheduler.Failed {
			w.Errorf("got the plan %+v and the state %v", plan, run.State)
		}

		var preview console.Preview
		w.mustDo(&preview, "GET runs/preview?action=retry&state=failed", "")
		apitest.WantEqual(w.T, "workflows in a bulk retry", preview.Workflows, 1)

		w.wantProblem(http.StatusBadRequest, route+"?steps=send", "")
		w.wantProblem(http.StatusNotFound, route+"?steps="+scheduler.NewRunID().String(), "")
	}, lockedReport()...)
}

func TestRetryPlan_ReportsRefusal(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		id, route := w.failReport(`"input": 0, "strict_retry": true`)
		var refused, forced retryPlan
		if w.mustDo(&refused, route, ""); !refused.Strict || refused.Refusal == "" || refused.NeedsConfirmation || !refused.Steps[1].Blocking {
			w.Fatalf("got %+v, want a refusal because of the step unlock", refused)
		}
		w.wantProblem(http.StatusConflict, fmt.Sprintf("POST runs/%v/retry", id), "")

		if w.mustDo(&forced, fmt.Sprintf("%s?steps=%v", route, refused.Steps[2].Run), ""); forced.Refusal != "" || !forced.NeedsConfirmation {
			w.Errorf("got %+v, want a retry that needs confirmation", forced)
		}
	}, lockedReport()...)
}

func TestRetryPlan_PausedWorkflowNeedsNoConfirmation(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		_, route := w.failReport(`"input": 0, "strict_retry": true, "pause_on_failure": "1h"`)
		var plan retryPlan
		w.mustDo(&plan, route, "")
		apitest.WantLines(w.T, "plan", plan.lines(), "lock keep succeeded", "unlock keep unfinished", "send resume failed")
		if plan.Refusal != "" || plan.NeedsConfirmation {
			w.Errorf("got %+v, want a plain retry", plan)
		}
	}, lockedReport()...)
}

func TestLongRetryPlan_OmitsKeptStepsFirst(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		_, route := w.failReport(`"input": 2010`)
		var plan retryPlan
		if w.mustDo(&plan, route, ""); len(plan.Steps) != 2000 || plan.Omitted != 13 {
			w.Fatalf("got %d steps and %d omitted, want 2000 and 13", len(plan.Steps), plan.Omitted)
		}
		apitest.WantLines(w.T, "last steps", plan.lines()[1996:], "row 1996 keep succeeded", "lock repeat cleaned_up", "unlock repeat cleanup", "send repeat dependency_cleaned_up")
	}, lockedReport()...)
}

func TestRetryPlan_HidesStepsOutOfScope(t *testing.T) {
	config := console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Queues: []string{"default"}} }}
	withConsole(t, config, func(w *fixture) {
		_, route := w.failReport(`"input": 0`)
		var plan retryPlan
		w.mustDo(&plan, route, "")
		apitest.WantLines(w.T, "plan", plan.lines(), "unlock repeat cleanup", "send repeat dependency_cleaned_up")
		if plan.Omitted != 1 || !plan.NeedsConfirmation {
			w.Errorf("got %+v, want one omitted step and a confirmation", plan)
		}
	}, lockedReport()...)
}
