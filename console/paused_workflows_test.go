package console_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var pausingOrder = scheduler.NewJob[int]("pausing order")

// pausingHandlers returns a workflow whose only step fails until repaired is set.
func pausingHandlers(repaired *atomic.Bool) []scheduler.Option {
	ship := scheduler.NewJob[int]("ship order")
	return []scheduler.Option{
		scheduler.WithFunc(pausingOrder, func(ctx context.Context, _ int) error {
			_, err := ship.Step(ctx, "ship", 0).Wait(ctx)
			return err
		}),
		scheduler.WithFunc(ship, func(context.Context, int) error {
			if repaired.Load() {
				return nil
			}
			return scheduler.Permanent(errors.New("no courier"))
		}),
	}
}

// The schedule's own alerts concern the same task, and must not hide the pause.
func TestWebhook_ReportsPausedWorkflow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		var repaired atomic.Bool
		s := apitest.Start(t, append(pausingHandlers(&repaired), hook.option(console.Webhook{}))...)
		apitest.NoError(t, s.Schedule(t.Context(), "orders", scheduler.Every(10*time.Second), pausingOrder.With(0, scheduler.PauseOnFailure(time.Hour))))
		time.Sleep(time.Minute)
		hook.expect(t, `task "pausing order" has failed workflows that are paused before their cleanup (1)`, "firing orders is skipping ticks")

		var subjects []string
		for _, p := range s.Health(t.Context()).Problems {
			if p.Kind == "workflow_paused" {
				subjects = append(subjects, p.Subject)
			}
		}
		apitest.WantLines(t, "paused tasks", subjects, pausingOrder.Name())

		repaired.Store(true)
		_, err := s.RetryMany(t.Context(), scheduler.RunFilter{Retrying: true})
		apitest.NoError(t, err)
		time.Sleep(time.Minute)
		hook.expect(t, "resolved Node", "resolved orders")
	})
}

func TestBulkRetry_IncludesPausedWorkflows(t *testing.T) {
	var repaired atomic.Bool
	withConsole(t, console.Config{}, func(w *fixture) {
		var runs [2]console.Run
		for i := range runs {
			w.mustDo(&runs[i], "POST runs", `{"task": "pausing order", "input": 1, "pause_on_failure": "1h"}`)
		}
		time.Sleep(5 * time.Second)

		var op console.Operation
		w.mustDo(&op, "POST runs/retry?state=running", `{"first": 1}`)
		time.Sleep(5 * time.Second)
		if w.mustDo(&op, "GET operations/"+op.ID.String(), ""); op.Done != 1 || op.Reason == "" {
			w.Errorf("got %+v, want an operation that stops when its first run pauses again", op)
		}

		repaired.Store(true)
		w.mustDo(nil, "POST runs/retry?state=running", `{}`)
		w.wantSucceeded(runs[0].ID)
		w.wantSucceeded(runs[1].ID)
	}, pausingHandlers(&repaired)...)
}
