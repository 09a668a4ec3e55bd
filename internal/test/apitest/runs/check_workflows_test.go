package runs_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A scriptedFlow is a workflow whose code is a list of actions, such as "inline:a sleep:b".
// A "|" separates the scripts of goroutines.
type scriptedFlow struct {
	replays, executed atomic.Int64
}

var (
	scriptedTask = scheduler.NewJob[int]("flow")
	quoteTask    = scheduler.NewTask[int, feeV1]("quote")
	refundTask   = scheduler.NewJob[int]("refund")
)

func (f *scriptedFlow) options(script string) []scheduler.Option {
	return build(scheduler.WithWorkflowCheck(), scheduler.WithCodec(reversingCodec{}), handles[int]("refund"),
		scheduler.WithHandler(quoteTask, func(context.Context, int) (feeV1, error) { return f.quote() }),
		scheduler.WithFunc(scriptedTask, func(ctx context.Context, _ int) error {
			f.replays.Add(1)
			scripts := strings.Split(script, "|")
			errs := make([]error, len(scripts))
			var others sync.WaitGroup
			for i := 1; i < len(scripts); i++ {
				others.Go(func() { errs[i] = f.run(ctx, scripts[i]) })
			}
			errs[0] = f.run(ctx, scripts[0])
			others.Wait()
			return errors.Join(errs...)
		}))
}

func (f *scriptedFlow) quote() (feeV1, error) {
	f.executed.Add(1)
	return feeV1{Cents: 98765}, nil
}

func (f *scriptedFlow) run(ctx context.Context, script string) (err error) {
	for action := range strings.FieldsSeq(script) {
		switch kind, name, _ := strings.Cut(action, ":"); kind {
		case "inline":
			_, err = scheduler.Step(ctx, name, func(context.Context) (feeV1, error) { return f.quote() })
		case "inline-renamed":
			_, err = scheduler.Step(ctx, name, func(context.Context) (feeRenamed, error) { return feeRenamed{}, nil })
		case "inline-retyped":
			_, err = scheduler.Step(ctx, name, func(context.Context) (feeRetyped, error) { return feeRetyped{}, nil })
		case "task":
			_, err = quoteTask.Step(ctx, name, 1).Wait(ctx)
		case "other-task":
			_, err = refundTask.Step(ctx, name, 1).Wait(ctx)
		case "own-input":
			_, err = quoteTask.Step(ctx, name, int(name[0])).Wait(ctx)
		case "nested":
			_, err = scheduler.Step(ctx, name, func(ctx context.Context) (int, error) { return 0, f.run(ctx, "inline:inner sleep:pause") })
		case "deferred":
			defer func() { refundTask.Step(ctx, name, 1, scheduler.Finally()) }() //nolint:revive // it must run when the handler exits
		case "undo":
			refundTask.Step(ctx, name, 1, scheduler.Undo())
		case "sleep":
			err = scheduler.Sleep(ctx, name, 24*time.Hour)
		case "nap":
			err = scheduler.Sleep(ctx, name, time.Second)
		case "signal":
			_, err = scheduler.NewSignal[int](name).Receive(ctx, "reply").Wait(ctx)
		case "race":
			_, err = scheduler.WaitAny(ctx, name, scheduler.NewSignal[int]("paid").Next(ctx), scheduler.Timer(ctx, "limit", 24*time.Hour))
		case "guarded":
			var version int
			if version, err = scheduler.Version(ctx, name, 1); version == 1 {
				err = f.run(ctx, "inline:"+name)
			}
		case "panic":
			panic("98765")
		case "fail":
			err = errors.New("98765")
		case "hang":
			<-ctx.Done()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func TestLongCheck_ReplaysWorkflows(t *testing.T) {
	const fault, warning = "fault flow 3 workflow ~ ", "warning flow 3 workflow ~ "
	for stored, changes := range map[string]map[string]string{
		"inline:a task:b undo:c sleep:d": {
			"inline:a task:b undo:c sleep:d inline:z task:y":    "",
			"guarded:z inline:a task:b undo:c sleep:d":          "",
			"inline:a task:b undo:c guarded:z sleep:d":          "",
			"inline:a undo:z task:b undo:c sleep:d":             "",
			"task:b undo:c sleep:d":                             "",
			"inline:z task:b undo:c sleep:d":                    fault + `"z" before or in place of its recorded step "a"`,
			"inline:a task:z undo:c sleep:d":                    fault + `"z" before or in place of its recorded step "b"`,
			"inline:a task:b undo:z sleep:d":                    fault + `"z" before or in place of its recorded step "c"`,
			"inline:a task:b undo:c sleep:z":                    fault + `"z" before or in place of its recorded step "d"`,
			"other-task:z inline:a task:b undo:c sleep:d":       fault + `new step "z"`,
			"inline:a task:b undo:c inline:z sleep:d":           fault + `new step "z"`,
			"inline:a other-task:b undo:c sleep:d":              fault + `declares task "refund"`,
			"inline-retyped:a task:b undo:c sleep:d":            fault + "field Cents is a JSON number",
			"inline-renamed:a task:b undo:c sleep:d":            fault + `result of step "a": Cents`,
			"inline:a panic task:b undo:c sleep:d":              fault + "panics",
			"inline:a fail task:b undo:c sleep:d":               warning + "handler failed",
			"inline:a hang fail inline:a task:b undo:c sleep:d": warning + "more than 10s",
		},
		"inline:a nested:b": {
			"inline:z nested:b": fault + `"z" before or in place of its recorded step "a"`,
		},
		"inline:a signal:paid": {
			"inline:a signal:paid inline:z": "",
			"inline:a signal:settled":       fault + `"settled"`,
		},
		"nap:a race:first": {
			"nap:a race:first task:z": "",
			"task:z nap:a race:first": fault + `new step "z"`,
		},
		"inline:a sleep:b | task:c nap:d inline:e sleep:f": {
			"inline:a sleep:b inline:z | task:c nap:d inline:e sleep:f task:y": "",
			"inline:a sleep:b | task:c nap:d inline:z sleep:f":                 fault + `new step "z"`,
		},
	} {
		t.Run(stored, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				deploy(t, dir, func(s *scheduler.Scheduler) {
					for i := range 3 {
						apitest.Enqueue(t, s, scriptedTask, i)
					}
					time.Sleep(10 * time.Minute)
				}, new(scriptedFlow).options(stored)...)

				changes[stored] = ""
				for script, want := range changes {
					t.Log("changed to", script)
					f := new(scriptedFlow)
					wantCheck(t, dir, f.options(script), slices.DeleteFunc([]string{want}, func(s string) bool { return s == "" })...)
					apitest.WantEqual(t, "executed steps", f.executed.Load(), 0)
					// Goroutines number their steps in any order, and a replay that finds a new step is repeated.
					if !strings.Contains(stored, "|") && !strings.Contains(want, `"z"`) {
						apitest.WantEqual(t, "replays", f.replays.Load(), 1)
					}
				}
			})
		})
	}
}

func TestLongCheck_ReplaysOnlyOnRequestAndStopsAtPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		deploy(t, dir, func(s *scheduler.Scheduler) {
			run := apitest.Enqueue(t, s, scriptedTask, 1)
			time.Sleep(10 * time.Minute)
			apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
			apitest.NoError(t, scheduler.NewSignal[int]("paid").Send(t.Context(), s, run.ID(), 1))
		}, new(scriptedFlow).options("inline:a signal:paid")...)

		f := new(scriptedFlow)
		wantCheck(t, dir, f.options("inline:z")[1:])
		apitest.WantEqual(t, "replays", f.replays.Load(), 0)
		wantCheck(t, dir, f.options("inline:a signal:paid panic")) // the run is ready, but has never got that far
	})
}

// These runs are ready to continue, so a replay goes on to steps that they have not recorded.
func TestLongCheck_TellsNextStepFromReplacement(t *testing.T) {
	const fault, warning = "fault flow 1 workflow ~ ", "warning flow 1 workflow ~ "
	for stored, changes := range map[string]map[string]string{
		"deferred:stop signal:paid": {
			"deferred:stop signal:paid task:next":   "",
			"deferred:stop signal:paid inline:next": "",
			"deferred:stop task:z signal:paid":      fault + `"z" before or in place of its recorded step "reply"`,
		},
		"own-input:a own-input:b signal:paid": {
			"own-input:a signal:paid own-input:c":             "",
			"own-input:a signal:paid own-input:c own-input:b": "",
			"own-input:a signal:paid own-input:b2":            fault + `"b2" before or in place of its recorded step "b"`,
			"own-input:a own-input:z signal:paid":             fault + `"z" before or in place of its recorded step "b"`,
		},
		"own-input:a own-input:report fail": {
			"own-input:a own-input:ship":    warning + "unless that was on an error path",
			"own-input:a own-input:renamed": fault + `"renamed" before or in place of its recorded step "report"`,
			"own-input:z own-input:report":  fault + `"z" before or in place of its recorded step "a"`,
		},
		"own-input:a inline:b fail": {
			"own-input:a inline:z": fault + `"z" before or in place of its recorded step "b"`,
		},
	} {
		t.Run(stored, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				deploy(t, dir, func(s *scheduler.Scheduler) {
					run := apitest.Enqueue(t, s, scriptedTask, 1, apitest.ExactBackoff(time.Hour, 3))
					time.Sleep(10 * time.Minute)
					apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
					apitest.NoError(t, scheduler.NewSignal[int]("paid").Send(t.Context(), s, run.ID(), 1))
				}, new(scriptedFlow).options(stored)...)

				for script, want := range changes {
					t.Log("changed to", script)
					wantCheck(t, dir, new(scriptedFlow).options(script), slices.DeleteFunc([]string{want}, func(s string) bool { return s == "" })...)
				}
			})
		})
	}
}
