package schedules_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// startWithSource starts a node with a pruning source of the given entries. set replaces
// them, and returns a minute later.
func startWithSource(t *testing.T, entries []string, opts ...scheduler.Option) (_ *scheduler.Scheduler, set func(...string)) {
	t.Helper()
	var current atomic.Pointer[[]string]
	current.Store(&entries)
	source := scheduler.WithScheduleSource("table", func(context.Context) ([]byte, error) {
		return fmt.Appendf(nil, "{prune: true, schedules: [%s]}", strings.Join(*current.Load(), ",")), nil
	})
	return apitest.Start(t, append(opts, source, returning("job", ""))...), func(entries ...string) {
		current.Store(&entries)
		time.Sleep(time.Minute)
	}
}

func jobEntry(id, fields string) string {
	return "{id: " + id + ", task: job, input: 0, " + fields + "}"
}

func TestLongReturningSchedule_CatchesUp(t *testing.T) {
	const ticks = "cron: '1,4,5 0 * * *'"
	for name, tc := range map[string]struct {
		fields string
		gap    time.Duration
		level  uint16
		want   string
		fired  uint64
	}{
		"latest":      {ticks, 3 * time.Minute, store.Level5, "ran merged ran", 2},
		"all":         {ticks + ", catch_up: all", 3 * time.Minute, store.Level5, "ran ran ran", 3},
		"none":        {ticks + ", catch_up: none", 3 * time.Minute, store.Level5, "ran missed missed", 1},
		"max_runs":    {"cron: '* * * * *', max_runs: 1", 3 * time.Minute, store.Level5, "ran", 1},
		"interval":    {"every: 5m", 3 * time.Minute, store.Level5, "ran", 1},
		"too late":    {ticks, 61 * time.Minute, store.Level5, "ran", 0},
		"older level": {ticks, 3 * time.Minute, store.Level4, "ran", 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start, entry := time.Now(), jobEntry("a", tc.fields)
				s, set := startWithSource(t, []string{entry}, apitest.WithMaxLevel(tc.level))
				time.Sleep(2 * time.Minute)
				set()
				wantSchedules(t, s)
				time.Sleep(tc.gap)
				set(entry)

				var got []string
				for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "a", start, time.Now())) {
					got = append(got, tick.Outcome.String())
				}
				apitest.WantEqual(t, "ticks", strings.Join(got, " "), tc.want)
				apitest.WantEqual(t, "count of runs", storedSchedule(s, "a").Fired, tc.fired)
			})
		})
	}
}

func TestLongReturningSchedule_RenameRepeatsNoTick(t *testing.T) {
	const ticks = "cron: '2,30 0 * * *', catch_up: all"
	a, b := jobEntry("a", ticks), jobEntry("b", ticks)
	for name, tc := range map[string]struct {
		edits [][]string // five minutes apart
		want  string
	}{
		"renamed":             {[][]string{{b}, {a}}, "missed ran"},
		"with its task":       {[][]string{{strings.Replace(b, "job", "other", 1)}, {a}}, "missed ran"},
		"copy removed first":  {[][]string{{b}, {}, {a}}, "missed ran"},
		"copy never ran":      {[][]string{{jobEntry("b", ticks+", paused: true")}, {a}}, "ran ran"},
		"copy stays":          {[][]string{{b}, {a, b}}, "ran ran"},
		"another job is gone": {[][]string{{strings.Replace(b, "input: 0", "input: 1", 1)}, {a}}, "ran ran"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				s, set := startWithSource(t, []string{a}, returning("other", ""))
				for _, entries := range tc.edits {
					set(entries...)
					time.Sleep(4 * time.Minute)
				}
				time.Sleep(25 * time.Minute)

				var got []string
				for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "a", start, time.Now())) {
					got = append(got, tick.Outcome.String())
				}
				apitest.WantEqual(t, "ticks", strings.Join(got, " "), tc.want)
			})
		})
	}
}

func TestReturningSchedule_KeepsChangesOfOperators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		entries := []string{jobEntry("edited", "every: 24h"), jobEntry("paused", "every: 24h"), jobEntry("resumed", "every: 24h, paused: true")}
		s, set := startWithSource(t, entries, scheduler.WithRetention(scheduler.Retention{MaxAge: time.Minute}))
		time.Sleep(time.Second)
		apitest.NoError(t, s.Schedule(t.Context(), "edited", scheduler.Every(time.Hour), scheduler.NewTask[int, string]("job").With(0)))
		apitest.NoError(t, s.PauseSchedule(t.Context(), "paused"))
		apitest.NoError(t, s.ResumeSchedule(t.Context(), "resumed"))
		before := scheduleLines(t, s)

		set()
		wantSchedules(t, s)
		time.Sleep(5 * time.Minute)
		set(entries...)
		apitest.WantLines(t, "schedules", scheduleLines(t, s), before...)
		for _, sc := range apitest.Collect(t, s.Schedules(t.Context())) {
			apitest.WantEqual(t, "pause of "+sc.ID, sc.Paused, sc.ID == "paused")
		}
	})
}

func TestLongReturningSchedule_InCodeAcrossRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, job := t.TempDir(), scheduler.NewTask[int, string]("job").With(0)
		start := func(opts ...scheduler.Option) *scheduler.Scheduler {
			upstream := scheduler.WithSchedule("upstream", scheduler.Cron("5 0 * * *"), job)
			return apitest.Start(t, append(opts, upstream, returning("job", ""), scheduler.WithDataDir(dir), scheduler.WithApp("shop", 1), scheduler.WithPrune())...)
		}
		triggers := map[string]scheduler.Trigger{
			"cron": scheduler.Cron("5 0 * * *"), "delay": scheduler.After(5 * time.Minute),
			"dependent": scheduler.AfterAll("upstream"), "once": scheduler.Times(time.Now().Add(5 * time.Minute)),
		}
		var all []scheduler.Option
		for id, trigger := range triggers {
			all = append(all, scheduler.WithSchedule(id, trigger, job))
		}

		apitest.Shutdown(t, start(all...))
		apitest.Shutdown(t, start())
		s := start()
		time.Sleep(10 * time.Minute)
		wantSchedules(t, s, "upstream")
		apitest.Shutdown(t, s)

		s = start(all...)
		time.Sleep(time.Minute)
		for id := range triggers {
			apitest.WantEqual(t, "runs of "+id, storedSchedule(s, id).Fired, 1)
		}
	})
}

func TestLongRollbackSchedule_RestoresPrunedSchedule(t *testing.T) {
	for _, gap := range []time.Duration{0, 2 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			s, set := startWithSource(t, []string{jobEntry("a", "every: 24h")})
			apitest.NoError(t, s.PauseSchedule(t.Context(), "a"))
			set()
			time.Sleep(gap)
			apitest.NoError(t, s.RollbackSchedule(t.Context(), "a", 1))

			set(jobEntry("b", "every: 24h"))
			time.Sleep(time.Minute)
			wantSchedules(t, s, "a", "b")
			apitest.WantEqual(t, "paused", storedSchedule(s, "a").Paused, true)
		})
	}
}

func TestLongAuthoritativeFiles_KeepManualDefinitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, path := t.TempDir(), filepath.Join(t.TempDir(), "schedules.yaml")
		start := func(handlers scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, handlers, scheduler.WithApp("serve", 1), scheduler.WithScheduleFile(path), scheduler.WithDataDir(dir))
		}
		job := scheduler.NewTask[int, string]("job").With(0)
		writeFile(t, path, dailyFile("a", "b", "moved", "removed"))
		s := start(returning("job", "")) // which prunes nothing
		editFile(t, path, dailyFile("a", "b"))
		apitest.NoError(t, s.Schedule(t.Context(), "moved", scheduler.Cron("@hourly"), job))
		apitest.Shutdown(t, s)

		_, option := feedOf(t, returning("job", ""))
		s = start(option)
		wantSchedules(t, s, "a", "b", "moved")
		wantProblems(t, s)

		apitest.NoError(t, s.Schedule(t.Context(), "b", scheduler.Cron("@hourly"), job))
		editFile(t, path, dailyFile("a"))
		wantSchedules(t, s, "a", "b", "moved")
		wantProblems(t, s, "schedule_undeclared b")
		apitest.Shutdown(t, s)

		apitest.NoError(t, os.Remove(path))
		_, option = feedOf(t, returning("job", ""))
		s = start(option)
		time.Sleep(reloadDelay)
		wantSchedules(t, s, "a", "b", "moved")
		wantProblems(t, s, "schedule_files_rejected")
	})
}

func TestScheduleFile_WaitsUntilWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const first = "prune: true\nschedules:\n  - id: a\n    task: job\n    input: 0\n    every: 1h30m\n"
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, first+"  - "+jobEntry("b", "every: 1h")+"\n")
		s := apitest.Start(t, returning("job", ""), scheduler.WithScheduleFile(path))

		editFile(t, path, strings.TrimSuffix(first, "30m\n"))
		wantSchedules(t, s, "a", "b")
		wantProblems(t, s, "schedule_files_rejected")

		writer, err := os.OpenFile(path, os.O_WRONLY, 0)
		apitest.NoError(t, err)
		editFile(t, path, first)
		if runtime.GOOS == "linux" {
			wantSchedules(t, s, "a", "b")
		}
		apitest.NoError(t, writer.Close())
		time.Sleep(reloadDelay)
		wantSchedules(t, s, "a")
		wantProblems(t, s)
	})
}
