package released_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A program that spells out the default limit, as one ported from another queue does.
func TestAttempts_SpelledOutDefaultIsNoChange(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		limit := scheduler.Retry(scheduler.Backoff{Attempts: 25})
		spelled, plain := scheduler.NewJob[string]("spelled", limit), scheduler.NewJob[string]("plain")
		a.deploy(scheduler.WithFunc(spelled, succeed), scheduler.WithFunc(plain, succeed))
		id := a.enqueue(spelled.With("", scheduler.In(time.Hour)))
		a.enqueue(plain.With("", scheduler.In(time.Hour)))

		apitest.WantEqual(t, "options", len(apitest.Get(t, a.Scheduler, id).Options), 0)
		for _, change := range []scheduler.RunOption{limit, scheduler.Retry(scheduler.Backoff{}), scheduler.FromTask("retry")} {
			changes, err := a.ChangeRuns(t.Context(), scheduler.RunFilter{Tasks: []string{"spelled", "plain"}}, change)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "changed runs", changes.Changed, 0)
		}
	})
}

func TestAttempts_FallbackFollowsDefaultLimit(t *testing.T) {
	runApp(t, func(_ *testing.T, a *app) {
		post := scheduler.NewJob[string]("post", scheduler.Retry(scheduler.Backoff{Max: time.Second}))
		deliver := scheduler.NewJob[string]("deliver")
		a.deploy(scheduler.WithFunc(post, fail), scheduler.WithFunc(deliver, func(ctx context.Context, _ string) error {
			if _, err := post.Step(ctx, "post", "").Wait(ctx); err != nil {
				return a.record(ctx, "courier")
			}
			return nil
		}))
		a.wantSuccess(a.enqueue(deliver.With("")))
		a.wantEffects("courier")
	})
}
