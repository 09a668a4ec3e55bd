package console_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func mailScope(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail", "bulk"}} }

func TestReschedule_ValidatesAndStaysInScope(t *testing.T) {
	withConsole(t, console.Config{Scope: mailScope}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "greet", "input": "a", "queue": "mail", "in": "1h"}`)
		call := fmt.Sprintf("POST runs/%v/reschedule", run.ID)
		for body, want := range map[string]int{
			`{}`: http.StatusBadRequest, `{"in": "soon"}`: http.StatusBadRequest, `{"priority": "top"}`: http.StatusBadRequest,
			`{"in": "1h", "at": "2001-01-01T00:00:00Z"}`: http.StatusBadRequest, `{"queue": "payments"}`: http.StatusForbidden,
		} {
			w.wantProblem(want, call, body)
		}

		w.mustDo(&run, call, `{"in": "2h", "priority": "low", "queue": "bulk"}`)
		if time.Until(run.Due) != 2*time.Hour || run.Priority != scheduler.Low || run.Queue != "bulk" {
			w.Errorf("got %+v, want a low-priority run in bulk, due in 2h", run)
		}
	})
}

func TestEnqueueMany_HidesOutOfScopeDuplicates(t *testing.T) {
	withConsole(t, console.Config{Scope: mailScope}, func(w *fixture) {
		apitest.Enqueue(w.T, w.s, greet, "a", scheduler.Unique("k"), scheduler.In(time.Hour))
		var got console.Runs
		w.mustDo(&got, "POST runs/many", `{"skip_duplicates": true, "runs": [{"task": "greet", "queue": "mail", "unique": "k"}]}`)
		if want := (scheduler.EnqueueResult{Outcome: scheduler.EnqueueDuplicate}); len(got.Runs) != 0 || got.Results[0] != want {
			w.Errorf("got %+v, want only a duplicate without an ID", got)
		}
	})
}
