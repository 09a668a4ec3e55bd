package console_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestWrites_RejectRedactionPlaceholder(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var pending console.Run
		w.mustDo(&pending, "POST runs", `{"task": "greet", "input": "Mei", "in": "1h"}`)

		for _, value := range []string{`"••••"`, `{"card": "••••"}`, `{"items": [1, {"pin": "\u2022\u2022\u2022\u2022"}]}`} {
			for _, tc := range []struct{ call, body, field string }{
				{"POST runs", `{"task": "greet", "input": ` + value + `}`, "input"},
				{"POST runs", `{"task": "greet", "payload": ` + value + `}`, "payload"},
				{"POST runs/many", `{"runs": [{"task": "greet"}, {"task": "greet", "input": ` + value + `}]}`, "runs[1].input"},
				{"POST runs/" + pending.ID.String() + "/signals/go", value, "value"},
				{"POST schedules", `{"task": "greet", "every": "1h", "input": ` + value + `}`, "input"},
				{"POST schedules", `{"id": "s", "every": "1h", "steps": [{"name": "a", "task": "greet", "input": ` + value + `}]}`, "steps"},
			} {
				time.Sleep(time.Second / 10) // stay below the write rate limit
				if p := w.problem(tc.call, tc.body); p.Status != http.StatusBadRequest || p.In != tc.field {
					w.Errorf("%s %s: got %d in %q, want 400 in %q", tc.call, tc.body, p.Status, p.In, tc.field)
				}
			}
		}
		for r, err := range w.s.Runs(w.Context(), scheduler.RunFilter{}) {
			if err != nil || r.ID != pending.ID || len(r.UnreadSignals) > 0 {
				w.Errorf("a rejected request was stored: %+v, %v", r, err)
			}
		}

		// Only a whole value is a placeholder.
		w.mustDo(nil, "POST runs", `{"task": "greet", "input": "card •••• 4242"}`)
	})
}
