package schedules_test

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func hasUnappliedSchedules(t *testing.T, s *scheduler.Scheduler) bool {
	t.Helper()
	return slices.ContainsFunc(s.Health(t.Context()).Problems, func(p scheduler.HealthProblem) bool { return p.Kind == "schedules_not_applied" })
}

func TestLongWithApp_RollbackKeepsRenamedScheduleSingle(t *testing.T) {
	for name, declare := range map[string]func(t *testing.T, id string) scheduler.Option{
		"code": func(_ *testing.T, id string) scheduler.Option {
			return scheduler.WithSchedule(id, scheduler.Cron("@hourly"), apitest.Echo.With(""))
		},
		"file": func(t *testing.T, id string) scheduler.Option {
			path := filepath.Join(t.TempDir(), "schedules.yaml")
			writeFile(t, path, "schedules:\n  - {id: "+id+", cron: '@hourly', task: echo, input: ''}\n")
			return scheduler.WithScheduleFile(path)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				var starts apitest.LineRecorder
				release := func(generation uint64, id string) *scheduler.Scheduler {
					return apitest.Start(t, scheduler.WithDataDir(dir), recordStarts(&starts), scheduler.WithApp("app", generation), scheduler.WithPrune(), declare(t, id))
				}
				apitest.Shutdown(t, release(1, "payroll"))
				apitest.Shutdown(t, release(2, "salaries"))

				s := release(1, "payroll")
				time.Sleep(61 * time.Minute)
				apitest.WantLines(t, "starts", starts.Take(), "1h0m0s")
				apitest.WantEqual(t, "reported", hasUnappliedSchedules(t, s), true)

				apitest.NoError(t, s.PauseSchedule(t.Context(), "salaries"))
				time.Sleep(time.Minute)
				apitest.WantLines(t, "after a pause", scheduleIDs(t, s), "salaries")

				apitest.NoError(t, s.DeleteSchedule(t.Context(), "salaries"))
				time.Sleep(time.Minute)
				apitest.WantLines(t, "after the deletion", scheduleIDs(t, s), "payroll")
				apitest.WantEqual(t, "still reported", hasUnappliedSchedules(t, s), false)
				apitest.Shutdown(t, s)

				apitest.Shutdown(t, release(2, "salaries"))
				apitest.WantLines(t, "with a higher generation", scheduleIDs(t, release(3, "payroll")), "payroll")
			})
		})
	}
}

func TestWithApp_RollbackRestoresRemovedSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var log apitest.LogBuffer
		release := func(generation uint64, id string) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithApp("app", generation), scheduler.WithPrune(), log.Capture(slog.LevelWarn),
				scheduler.WithCron(id, "@daily", func(context.Context) error { return nil }))
		}
		apitest.Shutdown(t, release(1, "removed"))
		apitest.Shutdown(t, release(2, "added"))

		s := release(1, "removed")
		apitest.WantLines(t, "schedules", scheduleIDs(t, s), "added", "removed")
		apitest.Shutdown(t, s)
		apitest.WantEqual(t, "warnings", log.CountLines("stays active"), 1)
	})
}

// A release's own files are not a newer release, whatever their generation.
func TestWithApp_FilesWithHigherGeneration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, "generation: 100\nschedules:\n  - {id: file, cron: '@daily', task: echo}\n")
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"), scheduler.WithScheduleFile(path)}
		apitest.Shutdown(t, apitest.Start(t, append(opts, scheduler.WithApp("app", 1))...))

		s := apitest.Start(t, append(opts, scheduler.WithApp("app", 2), scheduler.WithSchedule("code", scheduler.Cron("@daily"), apitest.Echo.With("")))...)
		apitest.WantLines(t, "schedules", scheduleIDs(t, s), "code", "file")
	})
}

func TestLongWithPrune_OlderNodeDoesNotRecreateSchedule(t *testing.T) {
	release := func(generation uint64) []scheduler.Option {
		opts := []scheduler.Option{scheduler.WithTasks("echo"), scheduler.WithApp("app", generation), scheduler.WithPrune()}
		if generation == 1 {
			opts = append(opts, scheduler.WithSchedule("dropped", scheduler.Cron("@daily"), apitest.Echo.With("")))
		}
		return opts
	}
	synctest.Test(t, func(t *testing.T) {
		generation := uint64(1)
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return release(generation) })
		restart := func(as uint64, ids ...string) {
			generation = as
			for _, id := range ids {
				c.Stop(id)
				c.Nodes[id] = c.Start(id)
			}
			time.Sleep(30 * time.Second)
			apitest.WantEqual(t, "schedules", len(apitest.Collect(t, c.Nodes["a"].Schedules(t.Context()))), 0)
		}
		restart(2, "a", "b", "c")
		restart(1, "c")
	})
}

func TestLongWithPrune_ReportsScheduleThatOlderGenerationRecreates(t *testing.T) {
	for _, remedy := range []string{"newer returns", "higher generation", "pause", "delete"} {
		t.Run(remedy, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				var log apitest.LogBuffer
				var s *scheduler.Scheduler
				deploy := func(generation uint64, ids ...string) {
					if s != nil {
						apitest.Shutdown(t, s)
					}
					opts := []scheduler.Option{scheduler.WithDataDir(dir), scheduler.WithTasks("echo"), scheduler.WithApp("app", generation), scheduler.WithPrune(), log.Capture(slog.LevelWarn)}
					for _, id := range ids {
						opts = append(opts, scheduler.WithSchedule(id, scheduler.Cron("@daily"), apitest.Echo.With("")))
					}
					s = apitest.Start(t, opts...)
				}
				deploy(1, "dropped")
				deploy(2)
				apitest.WantLines(t, "after pruning", recreatedSchedules(t, s))
				for range 2 {
					deploy(1, "dropped", "never pruned")
					apitest.WantLines(t, "with the older generation", recreatedSchedules(t, s), "dropped")
				}

				switch remedy {
				case "newer returns":
					deploy(2)
					apitest.WantLines(t, "schedules", scheduleIDs(t, s))
				case "higher generation":
					deploy(3, "dropped")
				case "delete":
					apitest.NoError(t, s.DeleteSchedule(t.Context(), "dropped"))
				case "pause":
					apitest.NoError(t, s.PauseSchedule(t.Context(), "dropped"))
				}
				apitest.WantLines(t, "after the remedy", recreatedSchedules(t, s))
				apitest.Shutdown(t, s)
				apitest.WantEqual(t, "warnings", log.CountLines("recreated a schedule"), 1)
			})
		})
	}
}

func recreatedSchedules(t *testing.T, s *scheduler.Scheduler) (ids []string) {
	t.Helper()
	for _, p := range s.Health(t.Context()).Problems {
		if p.Kind == "schedule_recreated" {
			ids = append(ids, p.Subject)
		}
	}
	return ids
}
