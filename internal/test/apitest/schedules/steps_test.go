package schedules_test

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	export  = scheduler.NewTask[string, []int]("sales.export", scheduler.InQueue("slow"))
	clean   = scheduler.NewTask[[]int, int]("sales.clean")
	summary = scheduler.NewTask[int, string]("sales.summary")
	tidy    = scheduler.NewJob[any]("sales.tidy")
)

// salesHandlers returns handlers that record their calls. The broken one fails.
func salesHandlers(journal *apitest.LineRecorder, broken string) []scheduler.Option {
	do := func(ctx context.Context, task string, in any) error {
		journal.Add("%s %v", task, in)
		if task == broken {
			return scheduler.Permanent(errors.New("broken"))
		}
		return nil
	}
	return []scheduler.Option{
		apitest.Quiet,
		scheduler.WithHandler(export, func(ctx context.Context, city string) ([]int, error) { return []int{1, 2, 3}, do(ctx, "export", city) }),
		scheduler.WithHandler(clean, func(ctx context.Context, rows []int) (int, error) { return len(rows), do(ctx, "clean", rows) }),
		scheduler.WithHandler(summary, func(ctx context.Context, n int) (string, error) { return strings.Repeat("x", n), do(ctx, "summary", n) }),
		scheduler.WithFunc(tidy, func(ctx context.Context, in any) error { return do(ctx, "tidy", in) }),
	}
}

const nightly = `
schedules:
  - id: nightly
    cron: 0 2 * * *
    steps:
      - {name: tidy up, task: sales.tidy, finally: true}
      - {name: undo, task: sales.tidy, from: export, undo: true}
      - {name: report, task: sales.summary, from: clean, needs: [export]}
      - {name: clean, task: sales.clean, from: export}
      - {name: export, task: sales.export, input: Berlin}
      - {name: last, task: sales.summary, from: clean, needs: [report]}
`

// lastRun returns the newest run of a schedule, and its steps by name.
func lastRun(t *testing.T, s *scheduler.Scheduler, id string) (run scheduler.Run, steps map[string]scheduler.Run) {
	t.Helper()
	runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Schedule: id, Limit: 1}))
	if len(runs) == 0 {
		t.Fatalf("schedule %q has no run", id)
	}
	return runs[0], apitest.Steps(t, s, runs[0].ID)
}

func TestLongSteps_RunFromScheduleFile(t *testing.T) {
	for _, tt := range []struct {
		broken, log string
		state       scheduler.RunState
	}{
		{"", "export Berlin, clean [1 2 3], summary 3, summary 3, tidy <nil>", scheduler.Succeeded},
		{"clean", "export Berlin, clean [1 2 3], tidy [1 2 3], tidy <nil>", scheduler.Failed},
		{"export", "export Berlin, tidy <nil>", scheduler.Failed},
	} {
		t.Run("broken "+tt.broken, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "schedules.yaml")
				writeFile(t, path, nightly)
				var journal apitest.LineRecorder
				s := apitest.Start(t, append(salesHandlers(&journal, tt.broken), scheduler.WithScheduleFile(path))...)
				time.Sleep(3 * time.Hour)

				run, steps := lastRun(t, s, "nightly")
				if got := strings.Join(journal.Take(), ", "); got != tt.log {
					t.Errorf("actions = %s\nwant %s", got, tt.log)
				}
				if run.State != tt.state || len(steps) != 6 || steps["export"].Queue != "slow" {
					t.Errorf("%v run with %d steps, export %+v; want %v with 6 steps and export in queue slow", run.State, len(steps), steps["export"], tt.state)
				}
				if want := `"xxx"`; run.State == scheduler.Succeeded && string(run.Result) != want {
					t.Errorf("result %s, want %s", run.Result, want)
				}
			})
		})
	}
}

func TestLongSteps_LiveRunSurvivesEditAndCrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		writeFile(t, path, nightly)
		dir := t.TempDir()
		var journal apitest.LineRecorder
		options := func(dir string) []scheduler.Option {
			return append(salesHandlers(&journal, ""), scheduler.WithScheduleFile(path), scheduler.WithDataDir(dir), scheduler.WithNodeID("a"),
				scheduler.WithQueue("slow", scheduler.Queue{Limit: 1}))
		}
		first := apitest.NewScheduler(t, options(dir)...)
		if err := first.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := first.PauseQueue(t.Context(), "slow"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Hour)
		explanation, err := first.Explain(t.Context(), func() scheduler.RunID { r, _ := lastRun(t, first, "nightly"); return r.ID }())
		if err != nil || !strings.Contains(explanation.Reason, "export") {
			t.Errorf("Explain: %q, %v; want the export step", explanation.Reason, err)
		}
		writeFile(t, path, "schedules:\n  - {id: nightly, cron: 0 2 * * *, steps: [{name: only, task: sales.tidy}]}\n")
		time.Sleep(3 * time.Second)
		crashedDir := apitest.CrashCopy(t, dir)
		apitest.Shutdown(t, first)
		journal.Take()

		s := apitest.Start(t, options(crashedDir)...)
		if err := s.ResumeQueue(t.Context(), "slow"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if run, steps := lastRun(t, s, "nightly"); run.State != scheduler.Succeeded || len(steps) != 6 {
			t.Errorf("existing run: got %v with %d steps, want succeeded with 6", run.State, len(steps))
		}
		time.Sleep(24 * time.Hour)
		if run, steps := lastRun(t, s, "nightly"); run.State != scheduler.Succeeded || len(steps) != 1 {
			t.Errorf("next run: got %v with %d steps, want succeeded with 1", run.State, len(steps))
		}
	})
}

func TestSteps_Errors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "schedules.yaml")
		const begin = "schedules:\n  - id: a\n    cron: '@daily'\n    steps:\n"
		const ok = begin + "      - {name: x, task: sales.tidy}\n"
		writeFile(t, path, ok)
		var journal apitest.LineRecorder
		s := apitest.Start(t, append(salesHandlers(&journal, ""), scheduler.WithScheduleFile(path))...)
		for text, want := range map[string]string{
			begin + "      - {name: x, task: sales.clean, from: y}\n      - {name: y, task: sales.clean, needs: [x]}\n": `:6:45: steps have a circular dependency: cycle: x → y → x`,
			ok + "      - {name: x, task: sales.tidy}\n":                                                                `:6:16: step "x": declared twice`,
			ok + "      - {name: y, task: sales.tidy, needs: [x, z]}\n":                                                 `:6:44: step "y" needs step "z", which does not exist`,
			ok + "      - {name: y, task: sales.tdy}\n":                                                                 `:6:25: schedule "a": step "y": unknown task "sales.tdy"`,
			ok + "      - {name: y, task: sales.export, input: 5}\n":                                                    `:6:46: input of task "sales.export"`,
			ok + "      - {name: y, task: sales.export, from: x, input: a}\n":                                           `:6:55: step "y": fields "from" and "input" are mutually exclusive`,
			ok + "      - {name: y, task: sales.tidy, undo: true, finally: true}\n":                                     `:6:58: step "y": undo and finally are mutually exclusive`,
			ok + "      - {name: y, task: sales.tidy, priority: urgent}\n":                                              `:6:47: priority "urgent"`,
			ok + "      - {name: y}\n":                                                                                  `:6:9: a step requires a name and a task`,
			ok + "      - {name: y, task: sales.tidy, cron: '@daily'}\n":                                                `:6:37: unknown field "cron"`,
			ok + "    task: sales.tidy\n":                                                                               `:5:7: steps cannot be combined with task or input`,
			begin + "      - {name: x, task: sales.tidy, undo: true}\n":                                                 `:5:7: a workflow needs at least one step that is not a cleanup step`,
			ok + "      - {name: u, task: sales.tidy, undo: true}\n      - {name: y, task: sales.tidy, needs: [u]}\n":   `:7:44: step "y" cannot depend on step "u", because that is an undo or finally step`,
			"schedules:\n  - {id: a, cron: '@daily', steps: []}\n":                                                      `:2:5: task name is empty`,
		} {
			writeFile(t, path, text)
			time.Sleep(3 * time.Second)
			if got := strings.Join(s.Health(t.Context()).Reasons, "; "); !strings.Contains(got, "schedules.yaml"+want) {
				t.Errorf("%s\n got %s\nwant %s", text, got, want)
			}
		}
	})
}

// A schedule with steps can be exported, recreated and patched.
func TestSteps_Definition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var journal apitest.LineRecorder
		s := apitest.Start(t, salesHandlers(&journal, "")...)
		define(t, s, "a", `{"cron": "@hourly", "steps": [
			{"name": "export", "task": "sales.export", "input": "Berlin", "attempts": 3, "timeout": "none", "backoff_jitter": 0},
			{"name": "clean", "task": "sales.clean", "from": "export", "total_timeout": "1h", "meta": {"k": "v"}}]}`)
		first := getSchedule(t, s, "a").Definition()
		for _, want := range []string{`"steps":[{"name":"export","task":"sales.export","input":"Berlin","timeout":"none"`, `"from":"export"`, `"meta":{"k":"v"}`} {
			if !strings.Contains(string(first), want) {
				t.Errorf("%s is missing from %s", want, first)
			}
		}
		if strings.Contains(string(first), "schedule.steps") {
			t.Errorf("definition exposes the internal steps task: %s", first)
		}
		define(t, s, "a", string(first))
		if v := getSchedule(t, s, "a").Version; v != 1 {
			t.Errorf("identical definition created version %d", v)
		}
		define(t, s, "b", strings.Replace(string(first), `"id":"a"`, `"id":"b"`, 1))
		if diff := cmp.Diff(strings.Replace(string(first), `"id":"a"`, `"id":"b"`, 1), string(getSchedule(t, s, "b").Definition())); diff != "" {
			t.Errorf("recreated (-first +second):\n%s", diff)
		}

		define(t, s, "a", `{"overlap": "allow", "queue": "other"}`)
		if got := string(getSchedule(t, s, "a").Definition()); !strings.Contains(got, `"steps":[{"name":"export"`) || !strings.Contains(got, `"queue":"other"`) {
			t.Errorf("with another queue: %s, want the steps and the new queue", got)
		}
		define(t, s, "a", `{"task": "sales.tidy"}`)
		if got := string(getSchedule(t, s, "a").Definition()); strings.Contains(got, "steps") || !strings.Contains(got, `"task":"sales.tidy","input":null`) {
			t.Errorf("with a task: %s, want the task and no steps", got)
		}
		err := s.DefineSchedule(t.Context(), "b", 0, json.RawMessage(`{"steps": [{"name": "x", "task": "none"}]}`))
		apitest.WantErr(t, "step of an unknown task", err, scheduler.ErrUnknownTask)
		err = s.DefineSchedule(t.Context(), "b", 0, json.RawMessage(`{"steps": null}`))
		apitest.WantErr(t, "neither steps nor a task", err, scheduler.ErrInvalid)
	})
}
