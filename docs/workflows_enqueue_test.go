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
	_, err := SendEmail.Start(ctx, "receipt "+to, Email{To: to})
	return err
}

func TestEnqueueReceipt_CreatesOneRun(t *testing.T) {
	const to = "ann@example.com"
	order := scheduler.NewJob[bool]("order", scheduler.Timeout(time.Minute))
	handler := func(ctx context.Context, interrupt bool) error {
		if err := enqueueReceipt(ctx, to); err != nil {
			return err
		}
		if interrupt && scheduler.Current(ctx).Attempt() == 1 {
			return errors.New("interrupted")
		}
		return scheduler.Sleep(ctx, "outlast the receipt", 8*24*time.Hour)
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
			}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithFunc(order, handler),
				scheduler.WithHandler(SendEmail, func(context.Context, Email) (string, error) {
					sent.Add(1)
					return "", nil
				}))
		})
	}
}
