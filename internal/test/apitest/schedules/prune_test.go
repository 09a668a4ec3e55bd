package schedules_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// scheduleIDs returns the IDs of all schedules.
func scheduleIDs(t *testing.T, s *scheduler.Scheduler) (ids []string) {
	t.Helper()
	for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
		ids = append(ids, sc.ID)
	}
	return ids
}

// A renamed schedule must not silently run under both names.
func TestWithPrune(t *testing.T) {
	daily := func(id string) scheduler.Option {
		return scheduler.WithSchedule(id, scheduler.Cron("@daily"), apitest.Echo.With(id))
	}
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var log apitest.LogBuffer
		release := func(generation uint64, opts ...scheduler.Option) *scheduler.Scheduler {
			t.Helper()
			log.Reset()
			return apitest.Start(t, append(opts, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"), scheduler.WithApp("app", generation),
				log.Capture(slog.LevelWarn))...)
		}
		s := release(1, daily("daily-invoices"), daily("paused"))
		apitest.MustSchedule(t, s, "custom", scheduler.Cron("@daily"))
		apitest.NoError(t, s.PauseSchedule(t.Context(), "paused"))
		apitest.Shutdown(t, s)

		s = release(2, daily("invoices-daily"))
		apitest.WantLines(t, "without WithPrune", scheduleIDs(t, s), "custom", "daily-invoices", "invoices-daily", "paused")
		found, err := s.Lint(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var undeclared []string
		for _, f := range found {
			if f.Rule == scheduler.RuleForgotten {
				undeclared = append(undeclared, f.Schedule)
			}
		}
		apitest.WantLines(t, "Lint", undeclared, "daily-invoices", "paused")
		apitest.Shutdown(t, s)
		if text := log.String(); strings.Count(text, "is no longer declared but is still active") != 1 || !strings.Contains(text, "schedule_id=daily-invoices") {
			t.Errorf("got log\n%s\nwant one warning about daily-invoices", text)
		}

		s = release(1, daily("daily-invoices"), scheduler.WithPrune()) // cannot prune a newer generation
		apitest.WantLines(t, "older generation", scheduleIDs(t, s), "custom", "daily-invoices", "invoices-daily")
		apitest.Shutdown(t, s)

		s = release(2, daily("invoices-daily"), scheduler.WithPrune())
		apitest.WantLines(t, "newer generation", scheduleIDs(t, s), "custom", "invoices-daily")
	})

	_, err := scheduler.New(scheduler.WithPrune())
	apitest.WantErr(t, "WithPrune without WithApp", err, scheduler.ErrInvalid)
}

func TestWithPrune_ReportsCatchUpTickAsMissed(t *testing.T) {
	t.Run("before it has a run", func(t *testing.T) { pruneAfterOutage(t, store.Level9) })
	t.Run("with an unstarted run", func(t *testing.T) { pruneAfterOutage(t, store.Level8) })
}

func pruneAfterOutage(t *testing.T, level uint16) {
	synctest.Test(t, func(t *testing.T) {
		var missed apitest.LineRecorder
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"), scheduler.WithApp("app", 1), scheduler.WithPrune(),
			apitest.WithMaxLevel(level),
			scheduler.WithOnMissed(func(_ context.Context, schedule string, tick scheduler.Tick) {
				missed.Add("%s of %v: %s", schedule, tick.Nominal.Sub(apitest.Epoch), tick.Reason)
			}),
		}
		s := apitest.Start(t, append(opts, scheduler.WithSchedule("payroll", scheduler.Cron("@daily"), apitest.Echo.With("")))...)
		apitest.Shutdown(t, s)
		time.Sleep(25 * time.Hour)

		s = apitest.Start(t, opts...)
		synctest.Wait()
		apitest.WantLines(t, "alerts", missed.Take(), "payroll of 24h0m0s: the schedule was deleted")
		tick, err := s.ExplainTick(t.Context(), "payroll", apitest.Epoch.Add(24*time.Hour))
		if err != nil || tick.Outcome != scheduler.TickMissed {
			t.Fatalf("got %+v, %v, want a missed tick", tick, err)
		}
		if level >= store.Level9 { // the tick waited for the declarations
			apitest.WantEqual(t, "run", tick.Run, scheduler.RunID{})
			return
		}
		run, err := s.Get(t.Context(), tick.Run)
		if want := "canceled: the schedule was deleted before it began"; err != nil || run.State != scheduler.Canceled || run.Error != want {
			t.Errorf("got run state %v and error %q, %v; want canceled with %q", run.State, run.Error, err, want)
		}
	})
}

// A rolling upgrade must not prune schedules that older nodes still declare.
func TestLongWithPrune_WaitsForOlderNodes(t *testing.T) {
	generation := uint64(1)
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithTasks("echo"), scheduler.WithApp("app", generation), scheduler.WithPrune(),
			scheduler.WithSchedule(fmt.Sprint("of ", generation), scheduler.Cron("@daily"), apitest.Echo.With("")),
		}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t := w.T
		generation = 2
		for i, id := range w.IDs {
			w.Stop(id)
			apitest.NoError(t, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
			time.Sleep(time.Minute)
			want := []string{"of 1", "of 2"}
			if i == len(w.IDs)-1 {
				want = want[1:]
			}
			if got := scheduleIDs(t, w.Nodes[id]); !slices.Equal(got, want) {
				t.Errorf("after %d of %d nodes: got %q, want %q", i+1, len(w.IDs), got, want)
			}
		}
	})
}

func TestHealth_NamesTasksWithoutAHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		for range 3 {
			apitest.Enqueue(t, s, apitest.Echo, "")
		}
		synctest.Wait()
		apitest.WantLines(t, "reasons", s.Health(t.Context()).Reasons, `task "echo" cannot run (3 pending): no live worker has a handler for this task`)
	})
}

// Renaming a task strands its pending runs without failing them.
func TestStart_LogsTasksWithoutAHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		for range 3 {
			apitest.Enqueue(t, s, apitest.Echo, "")
		}
		apitest.Shutdown(t, s)

		var log apitest.LineRecorder
		s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithFunc(scheduler.NewJob[string]("echoes"), func(context.Context, string) error { return nil }),
			scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
				if r.Level >= slog.LevelWarn {
					r.Attrs(func(a slog.Attr) bool { log.Add("%s: %s", r.Message, a.Value); return true })
				}
			}))))
		time.Sleep(time.Minute)
		apitest.WantLines(t, "log", log.Take(), `no worker for pending runs: task "echo" cannot run (3 pending): no live worker has a handler for this task`)
		apitest.Shutdown(t, s)
	})
}
