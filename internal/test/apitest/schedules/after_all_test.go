package schedules_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The report runs daily once both dependencies succeed, even across a restart.
func TestAfterAll_RunsOnceTheOthersHaveSucceeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reports atomic.Int32
		job := scheduler.NewJob[int]("report.build")
		options := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"),
			scheduler.WithCron("exports", "0 1 * * *", func(context.Context) error { return nil }),
			scheduler.WithCron("rates", "0 5 * * *", func(context.Context) error { return nil }),
			scheduler.WithFunc(job, func(context.Context, int) error { reports.Add(1); return nil }),
			scheduler.WithSchedule("report", scheduler.AfterAll("exports", "rates"), job.With(1)),
		}
		s := apitest.Start(t, options...)
		time.Sleep(3*time.Hour + time.Second) // about 03:00
		e, err := s.ExplainTick(t.Context(), "report", time.Now())
		if want := `waiting for schedule "rates" to succeed`; err != nil || !strings.Contains(e.Reason, want) {
			t.Errorf("got %q, %v; want %q", e.Reason, err, want)
		}
		apitest.Shutdown(t, s)

		s = apitest.Start(t, options...)
		time.Sleep(3 * time.Hour)
		synctest.Wait()
		if reports.Load() != 1 {
			t.Errorf("got %d reports after the first day, want 1", reports.Load())
		}
		time.Sleep(48 * time.Hour)
		synctest.Wait()
		if reports.Load() != 3 {
			t.Errorf("got %d reports after three days, want 3", reports.Load())
		}

		err = s.Schedule(t.Context(), "exports", scheduler.AfterAll("report"), job.With(1))
		cycle, ok := errors.AsType[*dag.CycleError](err)
		if !ok || !errors.Is(err, scheduler.ErrInvalid) || len(cycle.Path) != 3 {
			t.Errorf("got %v, want a CycleError with its path", err)
		}
	})
}

func TestLint_ReportsMissingAfterAllDependency(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		apitest.MustSchedule(t, s, "report", scheduler.AfterAll("exports", "rates"))
		apitest.MustSchedule(t, s, "rates", scheduler.Cron("@daily"))
		apitest.WantLines(t, "one dependency missing", findings(t, s, ""),
			`report: warning: never: depends on schedule "exports", which does not exist`)
		apitest.WantLines(t, "Health", s.Health(t.Context()).Reasons, `schedule "report" cannot fire: it depends on schedule "exports", which does not exist`)
		apitest.MustSchedule(t, s, "exports", scheduler.Cron("@daily"))
		apitest.WantLines(t, "both dependencies exist", findings(t, s, ""))
		apitest.WantLines(t, "Health with both dependencies", s.Health(t.Context()).Reasons)

		apitest.NoError(t, s.DeleteSchedule(t.Context(), "rates")) // as a rename would
		apitest.WantLines(t, "Health with a missing dependency", s.Health(t.Context()).Reasons, `schedule "report" cannot fire: it depends on schedule "rates", which does not exist`)
	})
}
