package runs_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (f *fixture) try(opts ...scheduler.RunOption) error {
	return apitest.ErrOf(f.Enqueue(f.t.Context(), save.With("", opts...)))
}

func (f *fixture) define(fields string) error {
	return f.DefineSchedule(f.t.Context(), "daily", 0, []byte(`{"every": "24h", `+fields+`}`))
}

func TestOptions_RejectContradictions(t *testing.T) {
	doc, once := scheduler.Debounce("doc", time.Minute), scheduler.AtMostOnce()
	workflow, stepErr := scheduler.NewJob[int]("workflow"), make(chan error, 1)
	run(t, func(f *fixture) {
		ctx := f.t.Context()
		inWorkflow := func(opts ...scheduler.RunOption) error {
			f.must(apitest.ErrOf(workflow.Enqueue(ctx, f, 0, opts...)))
			return <-stepErr
		}
		for _, tt := range []struct {
			option, other string
			err           error
		}{
			{"Debounce", "Unique", f.try(doc, scheduler.Unique("k"))},
			{"Debounce", "In", f.try(scheduler.In(time.Second), doc)},
			{"Debounce", "At", f.try(doc, scheduler.At(time.Now()))},
			{"Debounce", "DebounceMaxDelay", f.try(doc, scheduler.DebounceMaxDelay(time.Second))},
			{"Debounce", "ExpireAfter", f.try(doc, scheduler.ExpireAfter(time.Minute))},
			{"Debounce", "Schedule", apitest.ErrOf(scheduler.New(scheduler.WithSchedule("s", scheduler.Every(time.Hour), save.With("", doc))))},
			{"Debounce", "SendOrStart", apitest.ErrOf(f.SendSignal(ctx, scheduler.SignalRequest{Name: "go", Start: new(save.With("", doc))}))},
			{"Debounce", "Step", inWorkflow()},
			{"AtMostOnce", "Step", inWorkflow(once)},
			{"AtMostOnce", "Step", f.define(`"at_most_once": true, "steps": [{"name": "a", "task": "save", "input": ""}]`)},
			{"AtMostOnce", "Retry", f.try(apitest.ExactBackoff(time.Second, 2), once)},
			{"AtMostOnce", "Retry", f.define(`"task": "save", "input": "", "at_most_once": true, "attempts": 2`)},
			{"AtMostOnce", "Broadcast", apitest.ErrOf(scheduler.Broadcast(save, scheduler.FailIfLost).Enqueue(ctx, f, "", once))},
			{"AtMostOnce", "Preemptible", f.try(once, scheduler.Preemptible())},
		} {
			if got, ok := errors.AsType[*scheduler.OptionConflictError](tt.err); !ok || got.Option != tt.option || got.Other != tt.other {
				f.t.Errorf("got %v, want a conflict of %s with %s", tt.err, tt.option, tt.other)
			}
		}

		for name, opt := range map[string]scheduler.RunOption{
			"empty key": scheduler.Debounce("", 0), "negative delay": scheduler.Debounce("doc", -1),
			"DebounceMaxDelay without Debounce": scheduler.DebounceMaxDelay(time.Second), "UniquePerTenant without Unique": scheduler.UniquePerTenant(),
		} {
			apitest.WantErr(f.t, name, f.try(opt), scheduler.ErrInvalid)
		}
	}, scheduler.WithFunc(workflow, func(ctx context.Context, _ int) error {
		stepErr <- apitest.ErrOf(save.Step(ctx, "save", "", doc).Wait(ctx))
		return nil
	}))
}

func TestOptions_RequireLevel2(t *testing.T) {
	run(t, func(f *fixture) {
		for name, err := range map[string]error{
			"Debounce":        f.try(scheduler.Debounce("doc", 0)),
			"AtMostOnce":      f.try(scheduler.AtMostOnce()),
			"at_most_once":    f.define(`"task": "save", "input": "", "at_most_once": true`),
			"UniquePerTenant": f.try(scheduler.Unique("k"), scheduler.UniquePerTenant()),
			"EnqueueEach":     apitest.ErrOf(f.EnqueueEach(f.t.Context(), []scheduler.Call{save.With("")})),
			"Reschedule":      f.Reschedule(f.t.Context(), f.enqueue("", scheduler.In(time.Hour)), scheduler.In(0)),
		} {
			apitest.WantErr(f.t, name, err, scheduler.ErrFormatLevel)
		}
		for _, option := range []string{`"at_most_once": true`, `"cost": 2`, `"broadcast": "skip_if_lost"`} {
			err := f.define(`"steps": [{"name": "a", "task": "save", "input": "", ` + option + `}]`)
			apitest.WantErr(f.t, "step with "+option, err, scheduler.ErrFormatLevel)
		}
		f.wantStarts()
	}, apitest.WithMaxLevel(1))
}
