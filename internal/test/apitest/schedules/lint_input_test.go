package schedules_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLint_ChecksInputsAgainstHandlerType(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := scheduler.WithDataDir(t.TempDir())
		s := apitest.Start(t, dir, scheduler.WithTasks("send"))
		for id, fields := range map[string]string{
			"good":     `"task": "send", "input": {"to": "a"}`,
			"no input": `"task": "send"`,
			"renamed":  `"task": "send", "input": {"recipient": "secret"}`,
			"retyped":  `"task": "send", "input": {"to": 5}`,
			"steps":    `"steps": [{"name": "a", "task": "send", "input": {"cc": "b"}}, {"name": "b", "task": "send", "from": "a"}]`,
		} {
			apitest.NoError(t, s.DefineSchedule(t.Context(), id, 0, json.RawMessage(`{"every": "24h", `+fields+`}`)))
		}
		apitest.Shutdown(t, s)

		type mail struct {
			To string `json:"to"`
		}
		s = apitest.Start(t, dir, scheduler.WithFunc(scheduler.NewJob[mail]("send"), func(context.Context, mail) error { return nil }))
		findings, err := s.Lint(t.Context())
		apitest.NoError(t, err)
		var got []string
		for _, f := range findings {
			if f.Rule == "input" {
				got = append(got, fmt.Sprint(f))
			}
		}
		apitest.WantLines(t, "findings", got,
			`retyped: fault: input: the handler of task "send" cannot decode the input: field to is a JSON number, expected string`,
			`renamed: warning: input: the handler of task "send" ignores these input fields: recipient`,
			`steps: warning: input: the handler of task "send" ignores these input fields: cc`)
	})
}

// A countedInput counts how often it is decoded.
type countedInput string

var countedDecodes atomic.Int64

func (*countedInput) UnmarshalJSON([]byte) error {
	countedDecodes.Add(1)
	return nil
}

func TestLint_DecodesValidInputOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithFunc(scheduler.NewJob[countedInput]("send"), func(context.Context, countedInput) error { return nil }))
		apitest.NoError(t, s.DefineSchedule(t.Context(), "daily", 0, json.RawMessage(`{"every": "24h", "task": "send", "input": "a"}`)))

		before := countedDecodes.Load()
		_, err := s.Lint(t.Context())
		apitest.NoError(t, err)
		if got := countedDecodes.Load() - before; got != 1 {
			t.Errorf("decoded the input %d times, want 1", got)
		}
	})
}
