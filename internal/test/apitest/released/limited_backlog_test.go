package released_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Sparing every queue with a low limit would leave no slot here.
func TestLimitedBacklogs_UrgentRunGetsTheNextSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const takes = 20 * time.Second
		job := scheduler.NewJob[time.Duration]("convert")
		s := apitest.Start(t, scheduler.WithConcurrency(4),
			scheduler.WithQueue("audio", scheduler.Queue{Limit: 2}), scheduler.WithQueue("video", scheduler.Queue{Limit: 2}),
			scheduler.WithFunc(job, func(ctx context.Context, d time.Duration) error {
				select {
				case <-time.After(d):
				case <-ctx.Done():
				}
				return ctx.Err()
			}))
		for _, queue := range []string{"audio", "video"} {
			apitest.NoError(t, apitest.ErrOf(job.EnqueueMany(t.Context(), s, slices.Repeat([]time.Duration{takes}, 30), scheduler.InQueue(queue))))
		}
		time.Sleep(2*time.Minute + time.Second)

		urgent, err := s.Enqueue(t.Context(), job.With(0, scheduler.Priority(scheduler.High)))
		apitest.NoError(t, err)
		time.Sleep(takes)
		apitest.WantState(t, s, urgent, scheduler.Succeeded)
	})
}
