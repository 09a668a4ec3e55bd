package runs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Applications can test in virtual time without any fixture.
func TestScheduler_WorksWithSynctest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		paid := make(chan string, 10) // never fills
		payroll := scheduler.NewJob[struct{}]("payroll")
		s, err := scheduler.New(
			scheduler.WithFunc(payroll, func(ctx context.Context, _ struct{}) error {
				paid <- scheduler.Current(ctx).ScheduledAt().Format("Mon 15:04")
				return nil
			}),
			scheduler.WithSchedule("payroll", scheduler.Cron("0 9 * * SAT"), payroll.With(struct{}{})),
		)
		if err != nil {
			t.Fatal(err)
		}
		apitest.NoError(t, s.Start(t.Context()))
		time.Sleep(9*time.Hour - time.Minute) // a bubble begins on a Saturday, 2000-01-01
		synctest.Wait()
		if len(paid) != 0 {
			t.Errorf("paid too early: %v", <-paid)
		}
		time.Sleep(time.Hour)
		if err := s.Shutdown(t.Context()); err != nil {
			t.Error(err)
		}
		close(paid)
		if got := <-paid; got != "Sat 09:00" || len(paid) > 0 {
			t.Errorf("paid at %q and %d more times, want only Sat 09:00", got, len(paid))
		}
	})
}
