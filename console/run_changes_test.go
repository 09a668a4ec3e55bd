package console_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestChangeRun_ValidatesAndStaysInScope(t *testing.T) {
	withConsole(t, console.Config{Scope: mailScope}, func(w *fixture) {
		id := apitest.Enqueue(w.T, w.s, greet, "a", scheduler.InQueue("mail"), scheduler.In(time.Hour), scheduler.AtMostOnce()).ID()
		call := fmt.Sprintf("POST runs/%v/change", id)
		for want, bodies := range map[int][]string{
			http.StatusBadRequest: {
				`{}`, `{"timeout": null}`, `{"timeout": "0s"}`, `{"timeout": "soon"}`, `{"timeuot": "1s"}`, `{"tenant": "a"}`, `{"priority": "top"}`,
				`{"queue": "bulk "}`, `{"from_task": ["key"]}`, `{"from_task": "timeout"}`,
			},
			http.StatusForbidden: {`{"queue": "payments"}`, `{"from_task": ["queue"]}`},
			http.StatusConflict:  {`{"attempts": 2}`},
		} {
			for _, body := range bodies {
				w.wantProblem(want, call, body)
			}
		}
		w.wantProblem(http.StatusBadRequest, "POST runs/change", `{"options": {"timeout": "1m"}}`)
		w.wantProblem(http.StatusBadRequest, "POST runs/change?cause=%3F", `{"options": {"timeout": "1m"}}`)
		w.wantProblem(http.StatusBadRequest, "GET runs/preview?action=change&task=greet", "")

		for range 2 {
			var run console.Run
			w.mustDo(&run, call, `{"timeout": "1m", "queue": "bulk"}`)
			apitest.WantEqual(w.T, "queue and timeout", []any{run.Queue, run.Options["timeout"]}, []any{"bulk", "1m0s"})
		}
	})
}

func TestBulkChange_ChecksRightsForEachRun(t *testing.T) {
	denied := map[string][]console.Action{"viewer": {console.Retry}, "retrier": {console.Enqueue}}
	config := console.Config{
		Scope: func(*http.Request) console.Scope {
			return console.Scope{Tenants: []string{"viewer", "retrier", "owner"}}
		},
		Authorize: func(_ *http.Request, action console.Action, on console.Target) error {
			if slices.Contains(denied[on.Tenant], action) {
				return errors.New("denied")
			}
			return nil
		},
	}
	withConsole(t, config, func(w *fixture) {
		for _, tenant := range []string{"viewer", "retrier", "owner", "stranger"} {
			apitest.Enqueue(w.T, w.s, greet, "a", scheduler.ForTenant(tenant), scheduler.In(time.Hour), scheduler.Timeout(time.Second))
		}
		for _, c := range []struct {
			options string
			done    int
		}{{`{"from_task": ["timeout"]}`, 2}, {`{"timeout": "7m"}`, 1}} {
			var op console.Operation
			w.mustDo(&op, "POST runs/change?task=greet", `{"options": `+c.options+`}`)
			op = w.awaitOperation(op.ID)
			apitest.WantEqual(w.T, c.options, []any{op.Done, *op.Left}, []any{c.done, []console.LeftAlone{{N: 3 - c.done, Reason: "not allowed"}}})
		}
	})
}
