package schedules_test

import (
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var (
	handlesEcho = scheduler.WithHandler(apitest.Echo, apitest.Echoes)
	onlyPaused  = scheduler.ScheduleFilter{Paused: new(true)}
)

// inBulk applies change to all schedules of Echo, and returns the ID of the operation.
func inBulk(t *testing.T, change func(context.Context, scheduler.ScheduleFilter) (scheduler.ScheduleCounts, error)) scheduler.RunID {
	t.Helper()
	id := scheduler.NewRunID()
	apitest.NoError(t, apitest.ErrOf(change(scheduler.AsOperation(t.Context(), id), scheduler.ScheduleFilter{Tasks: []string{apitest.Echo.Name()}})))
	return id
}

func wantUndo(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, want scheduler.ScheduleCounts) {
	t.Helper()
	counts, err := s.UndoSchedules(t.Context(), id)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "undone", counts, want)
}

func TestUndoSchedules_ResumesOnlyWhatNobodyElseChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := apitest.Start(t, handlesEcho), t.Context()
		scheduleFor(t, s, "ash", "plain", "synced", "paused-before", "paused-during", "paused-again", "edited", "recreated")
		apitest.NoError(t, s.PauseSchedule(ctx, "paused-before"))
		id := inBulk(t, s.PauseSchedules)
		time.Sleep(time.Minute) // the schedules are packed

		apitest.NoError(t, scheduler.SchedulesOf(s).Pause(ctx, "paused-during"))
		apitest.NoError(t, s.ResumeSchedule(ctx, "paused-again"))
		apitest.NoError(t, s.PauseSchedule(ctx, "paused-again"))
		scheduleFor(t, s, "ash", "synced")
		scheduleFor(t, s, "elm", "edited")
		apitest.NoError(t, s.DeleteSchedule(ctx, "recreated"))
		apitest.MustSchedule(t, s, "recreated", yearly, scheduler.Paused())

		wantUndo(t, s, id, scheduler.ScheduleCounts{Changed: 2, Skipped: 1})
		apitest.WantLines(t, "paused", foundIDs(t, s, onlyPaused), "edited", "paused-again", "paused-before", "paused-during", "recreated")
		wantUndo(t, s, id, scheduler.ScheduleCounts{Skipped: 1})
		apitest.WantErr(t, "unknown operation", apitest.ErrOf(s.UndoSchedules(ctx, scheduler.NewRunID())), scheduler.ErrNotFound)
		apitest.WantErr(t, "zero ID", apitest.ErrOf(s.UndoSchedules(ctx, scheduler.RunID{})), scheduler.ErrNotFound)
	})
}

func TestUndoSchedules_RestoresDeletionAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := scheduler.WithDataDir(t.TempDir())
		s := apitest.Start(t, handlesEcho, dir)
		apitest.MustSchedule(t, s, "hourly", scheduler.Cron("@hourly"), scheduler.CatchUp{Policy: scheduler.CatchUpAll}, scheduler.Meta("plan", "pro"))
		apitest.MustSchedule(t, s, "interval", scheduler.Every(time.Hour))
		apitest.MustSchedule(t, s, "opted-out", scheduler.Cron("@hourly"), scheduler.Paused())
		apitest.MustSchedule(t, s, "reused", yearly)
		time.Sleep(90 * time.Minute)
		before := apitest.Collect(t, s.Schedules(t.Context(), "hourly"))[0]

		// Without AsOperation, the ID is in the audit log.
		apitest.NoError(t, apitest.ErrOf(s.DeleteSchedules(t.Context(), scheduler.ScheduleFilter{Tasks: []string{apitest.Echo.Name()}})))
		audit := apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"changed"}}))
		scheduleFor(t, s, "elm", "reused")
		apitest.Shutdown(t, s)
		time.Sleep(2 * time.Hour)

		s = apitest.Start(t, handlesEcho, dir)
		wantUndo(t, s, audit[len(audit)-1].Operation, scheduler.ScheduleCounts{Changed: 3})
		time.Sleep(45 * time.Minute)
		after := apitest.Collect(t, s.Schedules(t.Context(), "hourly"))[0]
		apitest.WantEqual(t, "definition", fmt.Sprint(after.Version, string(after.Definition())), fmt.Sprint(before.Version, string(before.Definition())))
		apitest.WantLines(t, "paused", foundIDs(t, s, onlyPaused), "opted-out")
		apitest.WantLines(t, "of elm", foundIDs(t, s, scheduler.ScheduleFilter{Tenants: []string{"elm"}}), "reused")
		for id, want := range map[string]int{"hourly": 4, "interval": 3, "opted-out": 0} {
			apitest.WantEqual(t, "runs of "+id, len(apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: id}))), want)
		}
	})
}

func TestUndoSchedules_RevertsPauseAndDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, handlesEcho)
		scheduleFor(t, s, "ash", "a")
		pause, deletion := inBulk(t, s.PauseSchedules), inBulk(t, s.DeleteSchedules)
		wantUndo(t, s, deletion, scheduler.ScheduleCounts{Changed: 1})
		apitest.WantLines(t, "paused", foundIDs(t, s, onlyPaused), "a")

		apitest.NoError(t, apitest.ErrOf(s.DeleteSchedules(scheduler.AsOperation(t.Context(), pause), onlyPaused)))
		wantUndo(t, s, pause, scheduler.ScheduleCounts{Changed: 1})
		apitest.WantLines(t, "active", foundIDs(t, s, scheduler.ScheduleFilter{Paused: new(false)}), "a")
	})
}

func TestUndoSchedules_ReportsWhatCannotReturn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx := apitest.Start(t, handlesEcho, scheduler.WithTenant("free", scheduler.Tenant{MaxSchedules: 1})), t.Context()
		apitest.NoError(t, s.SetCalendar(ctx, "closed", scheduler.Days("2000-01-02")))
		apitest.MustSchedule(t, s, "calendar", scheduler.Cron("@daily", scheduler.Except(scheduler.NamedCalendar("closed"))))
		scheduleFor(t, s, "free", "limited")
		scheduleFor(t, s, "ash", "plain")
		id := inBulk(t, s.DeleteSchedules)
		scheduleFor(t, s, "free", "newer")
		apitest.NoError(t, s.DeleteCalendar(ctx, "closed"))

		if counts, err := s.UndoSchedules(ctx, id); counts.Changed != 1 || err == nil {
			t.Errorf("got %+v, %v, want one schedule and an error", counts, err)
		}
		apitest.NoError(t, s.DeleteSchedule(ctx, "newer"))
		apitest.NoError(t, s.SetCalendar(ctx, "closed", scheduler.Days("2000-01-05")))
		wantUndo(t, s, id, scheduler.ScheduleCounts{Changed: 2})
		next := apitest.Collect(t, s.Schedules(ctx, "calendar"))[0].Next
		apitest.WantEqual(t, "next tick, which the calendar no longer excludes", next.Day(), 2)
	})
}

func TestUndoSchedules_DeletionBecomesFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, handlesEcho)
		scheduleFor(t, s, "ash", "a")
		id := inBulk(t, s.DeleteSchedules)
		time.Sleep(25 * time.Hour)
		wantUndo(t, s, id, scheduler.ScheduleCounts{Skipped: 1})

		scheduleFor(t, s, "ash", "b")
		id = inBulk(t, s.DeleteSchedules)
		apitest.NoError(t, s.PurgeSchedules(t.Context()))
		apitest.WantErr(t, "after a purge", apitest.ErrOf(s.UndoSchedules(t.Context(), id)), scheduler.ErrNotFound)
	})
}

func TestUndoSchedules_RequiresLevel7(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, id := apitest.Start(t, handlesEcho, apitest.WithMaxLevel(store.Level6)), scheduler.NewRunID()
		scheduleFor(t, s, "ash", "a")
		apitest.WantErr(t, "pause with an ID", apitest.ErrOf(s.PauseSchedules(scheduler.AsOperation(t.Context(), id), scheduler.ScheduleFilter{})), scheduler.ErrFormatLevel)
		apitest.WantErr(t, "undo", apitest.ErrOf(s.UndoSchedules(t.Context(), id)), scheduler.ErrFormatLevel)
		counts, err := s.PauseSchedules(t.Context(), scheduler.ScheduleFilter{})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "paused without an ID", counts.Changed, 1)
	})
}

func TestLongUndoSchedules_SurvivesFailover(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{handlesEcho} }, func(w *apitest.SimCluster) {
		leader, follower := w.Leader(), w.Nodes[w.Followers()[0]]
		scheduleFor(w.T, w.Nodes[leader], "ash", "a", "b")
		pause, deletion := inBulk(w.T, w.Nodes[leader].PauseSchedules), inBulk(w.T, w.Nodes[leader].DeleteSchedules)
		w.Kill(leader)
		w.Leader()

		wantUndo(w.T, follower, deletion, scheduler.ScheduleCounts{Changed: 2})
		wantUndo(w.T, follower, pause, scheduler.ScheduleCounts{Changed: 2})
		apitest.WantLines(w.T, "active", foundIDs(w.T, follower, scheduler.ScheduleFilter{Paused: new(false)}), "a", "b")
	})
}

// Retention keeps only the newest 10,000 tombstones of other deletions.
func TestLongUndoSchedules_OutlastsTombstoneLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, specs := apitest.Start(t, handlesEcho), make([]scheduler.ScheduleSpec, 10_500)
		for i := range specs {
			specs[i] = scheduler.ScheduleSpec{ID: fmt.Sprint(i), When: yearly, Call: apitest.Echo.With("")}
		}
		setEach(t, scheduler.SchedulesOf(s), specs...)
		id := inBulk(t, s.DeleteSchedules)
		time.Sleep(2 * time.Hour)
		wantUndo(t, s, id, scheduler.ScheduleCounts{Changed: len(specs)})
	})
}

// BenchmarkUndoSchedules pauses, deletes and restores b.N schedules, each with its own tenant.
// Run it with -benchtime 1000000x.
func BenchmarkUndoSchedules(b *testing.B) {
	must := func(_ any, err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	s, err := scheduler.New(handlesEcho, scheduler.WithDataDir(b.TempDir()), scheduler.WithLogger(slog.New(slog.DiscardHandler)))
	must(nil, err)
	must(nil, s.Start(b.Context()))
	defer func() { must(nil, s.Shutdown(b.Context())) }()
	for done := 0; done < b.N; done += 1000 {
		specs := make([]scheduler.ScheduleSpec, min(1000, b.N-done))
		for i := range specs {
			name := fmt.Sprint("customer-", done+i)
			specs[i] = scheduler.ScheduleSpec{ID: name, When: scheduler.Cron("0 0 29 2 *"), Call: apitest.Echo.With(name, scheduler.ForTenant(name))}
		}
		must(scheduler.SchedulesOf(s).SetEach(b.Context(), specs))
	}

	id, all := scheduler.NewRunID(), scheduler.ScheduleFilter{Prefix: "customer-"}
	ctx := scheduler.AsOperation(b.Context(), id)
	measure := func(phase string, change func() (scheduler.ScheduleCounts, error)) {
		start := time.Now()
		if counts, err := change(); counts.Changed != b.N || err != nil {
			b.Fatalf("%s: got %+v, %v, want %d changes", phase, counts, err, b.N)
		}
		b.ReportMetric(time.Since(start).Seconds(), phase+"-s")
		var memory runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&memory)
		b.ReportMetric(float64(memory.HeapAlloc)/1e6, phase+"-heap-MB")
	}
	undo := func() (scheduler.ScheduleCounts, error) { return s.UndoSchedules(ctx, id) }
	measure("pause", func() (scheduler.ScheduleCounts, error) { return s.PauseSchedules(ctx, all) })
	measure("undo-pause", undo)
	measure("delete", func() (scheduler.ScheduleCounts, error) { return s.DeleteSchedules(ctx, all) })
	measure("undo-delete", undo)
}

func TestAsOperation_JoinsPausesByID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, id := apitest.Start(t, handlesEcho), scheduler.NewRunID()
		scheduleFor(t, s, "ash", "a", "b", "opted-out", "other")
		apitest.NoError(t, s.PauseSchedule(t.Context(), "opted-out"))
		for _, name := range []string{"a", "b", "opted-out"} {
			apitest.NoError(t, s.PauseSchedule(scheduler.AsOperation(t.Context(), id), name))
		}

		audit := apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"changed"}}))
		if last := audit[len(audit)-1]; last.Count != 2 || last.Operation != id {
			t.Errorf("last audit entry = %+v, want one for both pauses", last)
		}
		wantUndo(t, s, id, scheduler.ScheduleCounts{Changed: 2})
		apitest.WantEqual(t, "still paused", len(apitest.Collect(t, s.FindSchedules(t.Context(), onlyPaused))), 1)
	})
}
