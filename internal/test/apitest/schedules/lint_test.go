package schedules_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// findings formats Lint results with paths relative to dir and each message cut at
// its first colon.
func findings(t *testing.T, s *scheduler.Scheduler, dir string, declared ...scheduler.Option) (lines []string) {
	t.Helper()
	found, err := s.Lint(t.Context(), declared...)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		f.Text, _, _ = strings.Cut(f.Text, ":")
		lines = append(lines, strings.TrimPrefix(f.String(), dir+string(filepath.Separator)))
	}
	return lines
}

// sameMinuteEntries returns YAML for n schedules that fire in the same minute.
func sameMinuteEntries(prefix string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, "  - {id: %s%d, cron: '7 4 * * *', task: echo}\n", prefix, i)
	}
	return b.String()
}

func TestLint_BeforeStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := filepath.Join(dir, "schedules.yaml")
		file := scheduler.WithScheduleFile(path)
		writeFile(t, path, `schedules:
  - {id: never, cron: '0 0 31 2 *', task: echo}
  - {id: over, cron: '@daily', end: 1999-01-01T00:00:00Z, task: echo}
  - {id: trap, cron: '0 0 13 * FRI', end: 1999-01-01T00:00:00Z, task: echo}
  - {id: night, cron: '30 2 * * *', zone: America/New_York, task: echo}
  - {id: holidays, cron: '@daily', except: [{calendar: holidays}], task: echo}
  - {id: task, cron: '@daily', task: other}
`+sameMinuteEntries("hot", 20))
		want := []string{
			"schedules.yaml:7:10: task: fault: refused: this schedule definition would be rejected",
			"schedules.yaml:2:10: never: fault: never: never fires",
			"schedules.yaml:3:10: over: warning: over: the schedule will not fire again",
			"schedules.yaml:4:10: trap: warning: either-day: fires on the 13th of the month and also on Fridays because the day fields are ORed; use +FRI to require both",
			"schedules.yaml:4:10: trap: warning: over: the schedule will not fire again",
			"schedules.yaml:5:10: night: note: gap: 02",
			"note: hot-minute: 20 schedules start in the same minute at 2000-01-01 04",
		}
		s, err := scheduler.New(scheduler.WithTasks("echo"))
		if err != nil {
			t.Fatal(err)
		}
		apitest.WantLines(t, "file", findings(t, s, dir, file), want...)
		found, err := s.Lint(t.Context(), file)
		if err != nil {
			t.Fatal(err)
		}
		if gap := found[5]; gap.Rule != cron.RuleGap || !strings.Contains(gap.Text, "on 2000-04-02") || len(gap.Times) != 1 {
			t.Errorf("got %+v, want a DST gap on 2000-04-02", gap)
		}
		bare, err := scheduler.New()
		if err != nil {
			t.Fatal(err)
		}
		if got := findings(t, bare, dir, file); len(got) != len(want)-1 {
			t.Errorf("without tasks: got %q, want no unknown-task finding", got)
		}
	})
}

func TestLint_ChecksConstructorOptions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		writeFile(t, filepath.Join(dir, "a.yaml"), "schedules:\n  - {id: file, cron: '0 0 31 2 *', task: echo}\n")
		s, err := scheduler.New(scheduler.WithTasks("echo"), scheduler.WithScheduleFile(dir), scheduler.WithTrigger("each", newPeriodicTrigger),
			scheduler.WithTrigger("nil", func(json.RawMessage) (cron.Schedule, error) { return nil, nil }),
			scheduler.WithSchedule("code", scheduler.Cron("0 0 13 * FRI"), apitest.Echo.With("")),
			scheduler.WithSchedule("go", scheduler.Custom("each", map[string]any{"Every": time.Hour}), apitest.Echo.With("")),
			scheduler.WithSchedule("nil", scheduler.Custom("nil", nil), apitest.Echo.With("")),
			scheduler.WithSchedule("unknown", scheduler.Custom("none", nil), apitest.Echo.With("")))
		if err != nil {
			t.Fatal(err)
		}
		code := []string{
			"nil: fault: blocked: cannot evaluate the trigger", "unknown: fault: blocked: cannot evaluate the trigger",
			"code: warning: either-day: fires on the 13th of the month and also on Fridays because the day fields are ORed; use +FRI to require both",
		}
		apitest.WantLines(t, "constructor options", findings(t, s, dir), append([]string{"a.yaml:2:10: file: fault: never: never fires"}, code...)...)
		other := filepath.Join(t.TempDir(), "b.yaml")
		writeFile(t, other, "schedules: []")
		apitest.WantLines(t, "another file", findings(t, s, dir, scheduler.WithScheduleFile(other)), code...)
		more := scheduler.WithSchedule("more", scheduler.Cron("0 0 30 2 *"), apitest.Echo.With(""))
		if got := findings(t, s, dir, more); len(got) != 5 {
			t.Errorf("with an extra declaration: got %q, want 5 findings", got)
		}
		_, err = s.Lint(t.Context(), scheduler.WithSchedule("code", scheduler.Cron("@daily"), apitest.Echo.With("")))
		apitest.WantErr(t, "duplicate declaration", err, scheduler.ErrDuplicate)
	})
}

// Declarations are checked alongside stored schedules, without being applied.
func TestLint_WithStoredSchedules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := filepath.Join(dir, "schedules.yaml")
		s := apitest.Start(t, scheduler.WithTasks("echo"), scheduler.WithApp("mailer", 4),
			scheduler.WithSchedule("code", scheduler.Cron("0 9 * * *"), apitest.Echo.With("")))
		apitest.MustSchedule(t, s, "trap", scheduler.Cron("0 0 13 * FRI"))
		apitest.MustSchedule(t, s, "mine", scheduler.Cron("@daily"), scheduler.MaxRuns(1))
		for i := range 15 {
			apitest.MustSchedule(t, s, fmt.Sprint("hot", i), scheduler.Cron("7 4 * * *"))
		}
		const trap = "trap: warning: either-day: fires on the 13th of the month and also on Fridays because the day fields are ORed; use +FRI to require both"
		const hot = "note: hot-minute: %d schedules start in the same minute at 2000-01-01 04"
		stored := []string{trap, fmt.Sprintf(hot, 15)}
		apitest.WantLines(t, "stored", findings(t, s, dir), stored...)
		for what, c := range map[string]struct {
			file string
			want []string
		}{
			"edit and additions": {
				"schedules:\n  - {id: trap, cron: '0 0 13 * +FRI', task: echo}\n" + sameMinuteEntries("more", 10), []string{
					"schedules.yaml:2:10: trap: warning: missing-days: skips months in which no day matches the expression", fmt.Sprintf(hot, 25),
				},
			},
			"different owner and declared in code": {"owner: other\nschedules:\n  - {id: code, cron: '0 9 * * *', task: echo}\n", append([]string{
				"schedules.yaml:3:10: code: fault: refused: this schedule definition would be rejected", "schedules.yaml:3:10: code: fault: refused: this schedule definition would be rejected",
			}, stored...)},
			"unknown task": {"schedules:\n  - {id: x, cron: '0 9 * * *', task: x}\n", append([]string{"schedules.yaml:2:10: x: fault: refused: this schedule definition would be rejected"}, stored...)},
			"prune":        {"prune: true\ngeneration: 5\nschedules: []", stored},
			"existing schedule declared paused": {"schedules:\n  - {id: hot1, cron: '7 4 * * *', task: echo, paused: true}\n", []string{
				stored[0], "schedules.yaml:2:10: hot1: note: ignored: the schedule is declared as paused but is active, because that applies only to a new schedule", stored[1],
			}},
			"unknown calendar":    {"schedules:\n  - {id: x, cron: '0 9 * * *', task: echo, except: [{calendar: x}]}\n", append([]string{"schedules.yaml:2:10: x: fault: blocked: cannot evaluate the trigger"}, stored...)},
			"new paused schedule": {"schedules:\n  - {id: x, cron: '7 4 * * *', task: echo, paused: true}\n", stored},
		} {
			writeFile(t, path, c.file)
			apitest.WantLines(t, what, findings(t, s, dir, scheduler.WithScheduleFile(path)), c.want...)
		}
		apitest.WantLines(t, "stored, unchanged", findings(t, s, dir), stored...)
		code := scheduler.WithSchedule("trap", scheduler.Cron("0 9 * * *"), apitest.Echo.With(""))
		apitest.WantLines(t, "in code", findings(t, s, dir, code), stored[1])
	})
}

// Files and sources form one set, so a file cannot prune a source's schedules.
func TestForecast_CombinesFileAndSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		path := filepath.Join(dir, "schedules.yaml")
		writeFile(t, path, "schedules: []")
		s := apitest.Start(t, scheduler.WithTasks("echo"), scheduler.WithApp("mailer", 1), scheduler.WithScheduleFile(path),
			scheduler.WithScheduleSource("table", func(context.Context) ([]byte, error) { return []byte("schedules:\n" + hourlyB), nil }))
		count := func(declared scheduler.Option) (n int) {
			t.Helper()
			minutes, err := s.Forecast(t.Context(), apitest.Epoch, apitest.Epoch.Add(24*time.Hour), declared)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range minutes {
				n += m.N
			}
			return n
		}

		next := filepath.Join(dir, "next.yaml")
		writeFile(t, next, "prune: true\n"+dailyA)
		if n := count(scheduler.WithScheduleFile(next)); n != 23 {
			t.Errorf("got %d ticks until midnight with another file, want one each hour", n)
		}
		none := scheduler.WithScheduleSource("table", func(context.Context) ([]byte, error) { return []byte("prune: true\nschedules: []"), nil })
		if n := count(none); n != 0 {
			t.Errorf("got %d ticks once the source has no schedules, want none", n)
		}
	})
}

// Jitter and H spread schedules by their IDs.
func TestLint_SpreadSchedulesAreNotHot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks("echo"))
		for i := range 15 {
			apitest.MustSchedule(t, s, fmt.Sprint("jitter", i), scheduler.Cron("7 4 * * *", scheduler.Jitter(time.Hour)))
			apitest.MustSchedule(t, s, fmt.Sprint("h", i), scheduler.Cron("H 4 * * *"))
		}
		apitest.WantLines(t, "spread", findings(t, s, ""))
		loads, err := s.Forecast(t.Context(), apitest.Epoch, apitest.Epoch.Add(24*time.Hour))
		if err != nil || len(loads) < 10 {
			t.Errorf("Forecast = %+v, %v; want at least 10 distinct minutes", loads, err)
		}
		for i := range 15 {
			apitest.MustSchedule(t, s, fmt.Sprint("jitter", i), scheduler.Cron("7 4 * * *", scheduler.Jitter(time.Hour), scheduler.HashKey("all")))
			apitest.MustSchedule(t, s, fmt.Sprint("h", i), scheduler.Cron("H 4 * * *"))
		}
		if got := findings(t, s, ""); len(got) != 1 || !strings.HasPrefix(got[0], "note: hot-minute: 1") {
			t.Errorf("shared hash key: got %q, want a hot minute", got)
		}
	})
}

func TestLint_AcrossGenerations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		start := func(generation uint64, opts ...scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, append(opts, scheduler.WithDataDir(dir), scheduler.WithTasks("echo"), scheduler.WithApp("mailer", generation))...)
		}
		trap := scheduler.WithSchedule("trap", scheduler.Cron("0 0 13 * FRI"), apitest.Echo.With(""))
		s := start(5, trap)
		apitest.Shutdown(t, s)
		s = start(4)
		stored := findings(t, s, dir)
		better := scheduler.WithSchedule("trap", scheduler.Cron("0 9 * * *"), apitest.Echo.With(""))
		apitest.WantLines(t, "older generation", findings(t, s, dir, better), "trap: warning: refused: this schedule definition would be ignored", stored[0])
		apitest.Shutdown(t, s)
		s = start(6)
		apitest.WantLines(t, "newer generation", findings(t, s, dir, better))
		path := filepath.Join(dir, "schedules.yaml")
		writeFile(t, path, "schedules: []")
		apitest.WantLines(t, "file omits the schedule", findings(t, s, dir, scheduler.WithScheduleFile(path)), append(stored, "trap: warning: undeclared: schedule is no longer declared by the application")...)
		writeFile(t, path, "prune: true\nschedules: []")
		apitest.WantLines(t, "file prunes the schedule", findings(t, s, dir, scheduler.WithScheduleFile(path)))
	})
}

func TestLint_Errors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := scheduler.New()
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, "schedules:\n  - {id: a, cron: '* 25 * * *', task: echo}\n  - {id: b, cron: '0 9 * * *', zone: Mars, task: echo}\n")
		_, err = s.Lint(t.Context(), scheduler.WithScheduleFile(path))
		apitest.WantErr(t, "invalid file", err, scheduler.ErrInvalid)
		for _, want := range []string{"schedules.yaml:2:22: ", "25 is outside 0-23", "schedules.yaml:3:38: ", `zone "Mars"`} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("invalid file: got %v, want %s", err, want)
			}
		}
		_, err = s.Lint(t.Context(), nil, scheduler.WithScheduleFile(""))
		apitest.WantErr(t, "no declaration", err, scheduler.ErrInvalid)
		_, err = s.Lint(t.Context(), scheduler.WithSchedule("x", scheduler.Cron("x"), apitest.Echo.With("")))
		apitest.WantErr(t, "invalid trigger", err, scheduler.ErrInvalid)
		apitest.Shutdown(t, s)
		_, err = s.Lint(t.Context())
		apitest.WantErr(t, "after Shutdown", err, scheduler.ErrClosed)
	})
}
