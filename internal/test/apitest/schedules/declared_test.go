package schedules_test

import (
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWithSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		var journal apitest.LineRecorder
		release := func(generation uint64, opts ...scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, append(opts, scheduler.WithDataDir(dir), recordStarts(&journal), scheduler.WithApp("app", generation))...)
		}
		declared := func(every time.Duration) scheduler.Option {
			return scheduler.WithSchedule("s", scheduler.Every(every), apitest.Echo.With(""))
		}
		s := release(1, declared(time.Hour))
		time.Sleep(90 * time.Minute)
		apitest.Shutdown(t, s)

		s = release(1, declared(time.Hour))
		if sc := getSchedule(t, s, "s"); sc.Version != 1 || !sc.Next.Equal(apitest.Epoch.Add(2*time.Hour)) {
			t.Errorf("unchanged: version %d, next %v; want 1 and 02:00", sc.Version, sc.Next)
		}
		apitest.Shutdown(t, s)

		s = release(2, declared(10*time.Minute))
		if sc := getSchedule(t, s, "s"); sc.Version != 2 || !sc.Next.Equal(apitest.Epoch.Add(100*time.Minute)) {
			t.Errorf("newer generation: got version %d, next %v; want 2 and 01:40", sc.Version, sc.Next)
		}
		apitest.Shutdown(t, s)

		s = release(1, declared(time.Hour))
		if sc := getSchedule(t, s, "s"); sc.Version != 2 || !sc.Next.Equal(apitest.Epoch.Add(100*time.Minute)) {
			t.Errorf("an older generation reverted the schedule: version %d, next %v", sc.Version, sc.Next)
		}
		apitest.Shutdown(t, s)

		s = release(3)
		time.Sleep(20 * time.Minute)
		synctest.Wait()
		apitest.WantLines(t, "starts", journal.Take(), "1h0m0s", "1h40m0s", "1h50m0s")
		apitest.Shutdown(t, s)
	})
}

func TestStart_DeclaredScheduleOfAnUnknownTask(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.NewScheduler(t, scheduler.WithDataDir(dir), scheduler.WithSchedule("s", scheduler.Every(time.Hour), apitest.Echo.With("")))
		apitest.WantErr(t, "Start", s.Start(t.Context()), scheduler.ErrUnknownTask)
		s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"))
		if n := len(apitest.Collect(t, s.Schedules(t.Context()))); n != 0 {
			t.Errorf("got %d schedules, want 0", n)
		}
	})
}

func TestWithApp_NewGenerationOfTheSameSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for generation := range uint64(3) {
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"), scheduler.WithApp("app", generation),
				scheduler.WithSchedule("s", scheduler.Every(time.Hour), apitest.Echo.With("")))
			if sc := getSchedule(t, s, "s"); sc.Version != 1 {
				t.Errorf("generation %d: version = %d, want 1", generation, sc.Version)
			}
			apitest.Shutdown(t, s)
		}
	})
}

func TestSchedule_MatchingDeclarationKeepsVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"), scheduler.WithApp("app", 1),
			scheduler.WithSchedule("s", scheduler.Every(time.Hour), apitest.Echo.With("s")))
		apitest.MustSchedule(t, s, "s", scheduler.Every(time.Hour)) // identical definition
		if sc := getSchedule(t, s, "s"); sc.Version != 1 {
			t.Errorf("version = %d, want 1", sc.Version)
		}
	})
}

// Only a changed declaration overrides a manual edit; a restart does not.
func TestWithSchedule_AppliesDeclarationOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for _, boot := range []struct {
			what    string
			every   time.Duration
			change  func(s *scheduler.Scheduler) error
			version int
			want    time.Duration // interval before the change
		}{
			{"new", time.Hour, nil, 1, time.Hour},
			{"redeclared, rolled back", 2 * time.Hour, func(s *scheduler.Scheduler) error {
				return s.RollbackSchedule(t.Context(), "s", 1)
			}, 2, 2 * time.Hour},
			{"a restart", 2 * time.Hour, nil, 3, time.Hour},
			{"declaration matches", time.Hour, nil, 3, time.Hour},
			{"redeclared, edited manually", 2 * time.Hour, func(s *scheduler.Scheduler) error {
				return s.Schedule(t.Context(), "s", scheduler.Every(5*time.Hour), apitest.Echo.With(""))
			}, 4, 2 * time.Hour},
			{"another restart, deleted", 2 * time.Hour, func(s *scheduler.Scheduler) error {
				return s.DeleteSchedule(t.Context(), "s")
			}, 5, 5 * time.Hour},
			{"recreated", 2 * time.Hour, nil, 6, 2 * time.Hour},
		} {
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"),
				scheduler.WithSchedule("s", scheduler.Every(boot.every), apitest.Echo.With("")))
			sc := getSchedule(t, s, "s")
			if want := scheduler.Every(boot.want).Describe(); sc.Version != boot.version || sc.Trigger.Describe() != want {
				t.Errorf("%s: version %d, %v; want version %d, %s", boot.what, sc.Version, sc.Trigger.Describe(), boot.version, want)
			}
			if boot.change != nil {
				if err := boot.change(s); err != nil {
					t.Errorf("%s: %v", boot.what, err)
				}
			}
			apitest.Shutdown(t, s)
		}
	})
}

// Editing one entry does not reapply the others.
func TestWithScheduleFile_AppliesDeclarationOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, dailyA)
		s := apitest.Start(t, scheduler.WithTasks("echo"), scheduler.WithScheduleFile(path))
		apitest.NoError(t, s.Schedule(t.Context(), "a", scheduler.Every(time.Hour), apitest.Echo.With("")))
		writeFile(t, path, dailyA+hourlyB)
		time.Sleep(3 * time.Second)
		if a, b := getSchedule(t, s, "a"), getSchedule(t, s, "b"); a.Version != 2 || b.Version != 1 {
			t.Errorf("versions %d and %d, want 2 and 1", a.Version, b.Version)
		}
		findings, err := s.Lint(t.Context(), scheduler.WithScheduleFile(path))
		if err != nil || !slices.ContainsFunc(findings, func(f scheduler.Finding) bool {
			return f.Schedule == "a" && f.Rule == scheduler.RuleRefused && strings.Contains(f.Text, "version 2 stays active")
		}) {
			t.Errorf("Lint = %v, %v; want a finding that version 2 stays active", findings, err)
		}
	})
}

// Both declared and manual canaries end when the declaration changes.
func TestWithSchedule_CanaryEndsWithDeclaration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		trial := scheduler.Canary{Share: 0.5}
		var s *scheduler.Scheduler
		boot := func(what, input string, version, canaryVersion int, opts ...scheduler.ScheduleOption) {
			t.Helper()
			if s != nil {
				apitest.Shutdown(t, s)
			}
			s = apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"),
				scheduler.WithSchedule("s", scheduler.Cron("@daily"), apitest.Echo.With(input), opts...))
			if sc := getSchedule(t, s, "s"); sc.Version != version || sc.Trial != canaryVersion {
				t.Errorf("%s: version %d, trial %d; want %d and %d", what, sc.Version, sc.Trial, version, canaryVersion)
			}
		}
		startCanary := func(input string) {
			t.Helper()
			apitest.NoError(t, s.Schedule(t.Context(), "s", scheduler.Cron("@daily"), apitest.Echo.With(input), trial))
		}
		boot("new", "a", 1, 0)
		boot("canary", "b", 1, 2, trial)
		boot("reverted", "a", 1, 0)
		boot("reverted, restarted", "a", 1, 0)
		startCanary("c")
		boot("manual canary", "a", 1, 3)
		boot("canary without changes", "a", 1, 0, trial)
		boot("second canary", "b", 1, 4, trial)
		boot("with another share", "b", 1, 5, scheduler.Canary{Share: 0.1})
		boot("without a canary", "b", 6, 0)
		boot("finished canary", "b", 6, 0, trial)
		startCanary("d")
		apitest.NoError(t, s.PromoteSchedule(t.Context(), "s"))
		boot("promoted manually", "b", 7, 0, trial)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		boot("deleted", "b", 8, 0, trial)
	})
}

func TestWithSchedule_KeepsManuallyRecreatedSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"), log.Capture(slog.LevelInfo),
			scheduler.WithSchedule("s", scheduler.Every(time.Hour), apitest.Echo.With("")),
		}
		s := apitest.Start(t, opts...)
		apitest.NoError(t, s.DeleteSchedule(t.Context(), "s"))
		apitest.MustSchedule(t, s, "s", scheduler.Every(2*time.Hour))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		if sc := getSchedule(t, s, "s"); sc.Version != 2 {
			t.Errorf("version %d, want 2", sc.Version)
		}
		apitest.Shutdown(t, s)
		if n := strings.Count(log.String(), "was edited after it was declared"); n != 1 {
			t.Errorf("got %d warnings, want 1:\n%s", n, log.String())
		}
	})
}

// A finished canary in the file does not conflict with a manual trigger change.
func TestWithScheduleFile_KeepsManualTriggerChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		const withCanary = "schedules:\n  - {id: s, cron: '@daily', task: echo, input: new, canary: {share: 1, runs: 3}}\n"
		writeFile(t, path, withCanary)
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"), scheduler.WithScheduleFile(path)}
		s := apitest.Start(t, opts...)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@hourly"))
		writeFile(t, path, withCanary+hourlyB)
		time.Sleep(3 * time.Second)
		wantHealthReason(t, s, "")
		if sc := getSchedule(t, s, "s"); sc.Version != 2 || len(scheduleLines(t, s)) != 2 {
			t.Errorf("got version %d and schedules %v, want version 2 and two schedules", sc.Version, scheduleLines(t, s))
		}
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		wantHealthReason(t, s, "")
		if sc := getSchedule(t, s, "s"); sc.Version != 2 {
			t.Errorf("version after a restart = %d, want 2", sc.Version)
		}
	})
}

func TestCustom_NotCalledForOverriddenDeclaration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m fakeTrigger
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		const custom = "schedules:\n  - {id: f, custom: {name: moody}, task: echo}\n"
		writeFile(t, path, custom)
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"), m.trigger("moody"),
			scheduler.WithScheduleFile(path), scheduler.WithSchedule("s", scheduler.Custom("moody", nil), apitest.Echo.With("")),
		}
		s := apitest.Start(t, opts...)
		for _, id := range []string{"s", "f"} {
			apitest.MustSchedule(t, s, id, scheduler.Cron("@daily"))
		}
		apitest.Shutdown(t, s)
		synctest.Wait() // let in-flight calls finish
		m.set(func() { t.Error("trigger was called") })
		s = apitest.Start(t, opts...)
		writeFile(t, path, custom+hourlyB)
		time.Sleep(3 * time.Second)
		wantHealthReason(t, s, "")
		if a, b := getSchedule(t, s, "s"), getSchedule(t, s, "f"); a.Version != 2 || b.Version != 2 || len(scheduleLines(t, s)) != 3 {
			t.Errorf("got versions %d and %d and schedules %v, want 2, 2 and three schedules", a.Version, b.Version, scheduleLines(t, s))
		}
	})
}

func TestMaxRuns_Changed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, recordStarts(&journal))
		for _, c := range []struct {
			what  string
			every time.Duration
			most  int
			want  []string
		}{
			{"five", time.Minute, 5, []string{"1m0s", "2m0s", "3m0s"}},
			{"below the run count", time.Minute, 2, nil},
			{"with a new trigger", 2 * time.Minute, 3, nil},
			{"above the run count", 2 * time.Minute, 4, []string{"12m0s"}},
		} {
			apitest.MustSchedule(t, s, "s", scheduler.Every(c.every), scheduler.MaxRuns(c.most))
			time.Sleep(200 * time.Second)
			synctest.Wait()
			apitest.WantLines(t, c.what, journal.Take(), c.want...)
		}
	})
}

func TestLongMaxRuns_RaisedByDeclaration(t *testing.T) {
	for name, trigger := range map[string]scheduler.Trigger{
		"cron": scheduler.Cron("* * * * *"), "every": scheduler.Every(time.Minute), "after": scheduler.After(time.Minute),
		"custom": scheduler.Custom("each", map[string]any{"Every": time.Minute}),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var journal apitest.LineRecorder
				dir := t.TempDir()
				for boot, maxRuns := range []int{1, 1, 2, 2} {
					s := apitest.Start(t, recordStarts(&journal), scheduler.WithDataDir(dir), scheduler.WithTrigger("each", newPeriodicTrigger),
						scheduler.WithSchedule("s", trigger, apitest.Echo.With(""), scheduler.MaxRuns(maxRuns)))
					time.Sleep(3 * time.Minute)
					synctest.Wait()
					if n, want := len(journal.Take()), []int{1, 0, 1, 0}[boot]; n != want {
						t.Errorf("start %d, MaxRuns(%d): got %d runs, want %d", boot, maxRuns, n, want)
					}
					apitest.Shutdown(t, s)
				}
			})
		})
	}
}

func TestNew_RejectsScheduleThatNeverFires(t *testing.T) {
	_, err := scheduler.New(scheduler.WithTasks("echo"), scheduler.WithConcurrency(-1),
		scheduler.WithSchedule("s", scheduler.Cron("0 0 31 2 *"), apitest.Echo.With("")))
	apitest.WantErr(t, "31 February", err, scheduler.ErrInvalid)
	if want := `schedule "s": cron "0 0 31 2 *" never fires`; err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "concurrency -1") {
		t.Errorf("New = %v, want %s and the concurrency error", err, want)
	}
}

// Past times are valid, because they remain in the code after they fire.
func TestSchedule_WarnsWithoutFutureTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged apitest.LineRecorder
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"),
			scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
				if r.Level == slog.LevelWarn {
					logged.Add("%s", r.Message)
				}
			}))),
			scheduler.WithSchedule("over", scheduler.Times(apitest.Epoch.Add(-time.Hour)), apitest.Echo.With("")),
			scheduler.WithSchedule("once", scheduler.Times(apitest.Epoch.Add(time.Hour)), apitest.Echo.With("")),
			scheduler.WithSchedule("then", scheduler.AfterAll("once"), apitest.Echo.With("")),
		}
		for range 3 {
			apitest.Shutdown(t, apitest.Start(t, opts...))
			time.Sleep(2 * time.Hour)
		}
		apitest.WantLines(t, "warnings", logged.Take(), "schedule has no future ticks; all its times have passed or are excluded")
	})
}

// Each log entry is a disk write that delays Start.
func TestWithSchedule_RestartSkipsUnchangedDeclarations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithTasks("echo"), scheduler.WithApp("app", 1)}
		for i := range 50 {
			opts = append(opts, scheduler.WithSchedule(fmt.Sprint("s", i), scheduler.Cron("@daily"), apitest.Echo.With("")))
		}
		var entries []uint64 // applied index after each start
		for range 2 {
			s := apitest.Start(t, opts...)
			entries = append(entries, s.Health(t.Context()).Applied)
			apitest.Shutdown(t, s)
		}
		if more := entries[1] - entries[0]; more >= 50 {
			t.Errorf("restart wrote %d entries, want fewer than 50", more)
		}
	})
}

func TestPaused_WarnsForExistingSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged apitest.LineRecorder
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, dailyA)
		scheduleOpts := []scheduler.ScheduleOption{}
		boot := func() *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(filepath.Join(filepath.Dir(path), "data")), scheduler.WithTasks("echo"), scheduler.WithScheduleFile(path),
				scheduler.WithSchedule("s", scheduler.Cron("@daily"), apitest.Echo.With(""), scheduleOpts...),
				scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
					if r.Level == slog.LevelWarn {
						r.Attrs(func(a slog.Attr) bool { logged.Add("%s: %s", a.Value, r.Message); return true })
					}
				}))))
		}
		const reported = ": schedule is declared as paused but is active; pause it in the console or with escapement schedules pause (in Go, PauseSchedule), or adopt edition 2027"
		s := boot()
		writeFile(t, path, strings.Replace(dailyA, "input: x", "input: x, paused: true", 1))
		time.Sleep(5 * time.Second)
		synctest.Wait()
		apitest.WantLines(t, "warnings after a file edit", logged.Take(), "a"+reported)
		apitest.Shutdown(t, s)

		scheduleOpts = append(scheduleOpts, scheduler.Paused())
		s = boot()
		apitest.Shutdown(t, s)
		apitest.WantLines(t, "warnings after a restart", logged.Take(), "s"+reported, "a"+reported)
	})
}

func TestWithApp_OlderGenerationWarnsOfIgnoredChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged apitest.LineRecorder
		dir := t.TempDir()
		for _, boot := range []struct {
			generation uint64
			input      string
			warnings   []string
		}{
			{1, "right", nil},
			{2, "wrong", nil},
			{1, "right", []string{"schedule declaration ignored because a newer release of the app owns the schedule; to override it, raise the generation number"}},
			{1, "wrong", nil},
			{3, "right", nil},
		} {
			s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"), scheduler.WithApp("app", boot.generation),
				scheduler.WithSchedule("payroll", scheduler.Cron("@daily"), apitest.Echo.With(boot.input)),
				scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
					if r.Level == slog.LevelWarn {
						logged.Add("%s", r.Message)
					}
				}))))
			apitest.Shutdown(t, s)
			apitest.WantLines(t, fmt.Sprintf("generation %d, %s", boot.generation, boot.input), logged.Take(), boot.warnings...)
		}
	})
}
