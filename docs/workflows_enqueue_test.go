package docs_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func enqueueReceipt(ctx context.Context, to string) error {
	run := scheduler.Current(ctx)
	key := scheduler.Unique(run.IdempotencyKey().String() + " receipt " + to)
	_, err := scheduler.Step(ctx, "receipt "+to, func(ctx context.Context) (scheduler.RunID, error) {
		mail, err := SendEmail.Enqueue(ctx, run.Client(), Email{To: to}, key, scheduler.UniqueFor(7*24*time.Hour))
		if duplicate, ok := errors.AsType[*scheduler.UniqueError](err); ok {
			return duplicate.Holder, nil // an earlier attempt enqueued it
		}
		return mail.ID(), err
	})
	return err
}

func TestEnqueueReceipt_CreatesOneRun(t *testing.T) {
	const to = "ann@example.com"
	order := scheduler.NewJob[bool]("order")
	handler := func(ctx context.Context, interrupt bool) error {
		if run := scheduler.Current(ctx); interrupt && run.Attempt() == 1 {
			// Leave what a crash inside the step would: the run, but no record of the step.
			key := scheduler.Unique(run.IdempotencyKey().String() + " receipt " + to)
			_, err := SendEmail.Enqueue(ctx, run.Client(), Email{To: to}, key, scheduler.UniqueFor(time.Hour))
			return errors.Join(err, errors.New("interrupted"))
		}
		if err := enqueueReceipt(ctx, to); err != nil {
			return err
		}
		return scheduler.Sleep(ctx, "outlast the key", 8*24*time.Hour)
	}

	for name, interrupt := range map[string]bool{"replayed": false, "interrupted": true} {
		t.Run(name, func(t *testing.T) {
			var sent atomic.Int64
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				if _, err := order.Enqueue(t.Context(), s, interrupt); err != nil {
					t.Fatal(err)
				}
				s.Advance(9 * 24 * time.Hour)
				s.WantRuns(t, "order", 1)
				if got := sent.Load(); got != 1 {
					t.Errorf("sent %d receipts, want 1", got)
				}
			}, apitest.ProductionRetention, scheduler.WithFunc(order, handler),
				scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
					sent.Add(1)
					return "", nil
				}))
		})
	}
}
