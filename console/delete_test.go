package console_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestDelete_NeedsItsOwnPermission(t *testing.T) {
	allowAll := func(*http.Request, console.Action, console.Target) error { return nil }
	for name, c := range map[string]console.Config{
		"Authorize that predates the action": {Authorize: allowAll},
		"denied":                             {Authorize: deny(console.Delete), AllowDelete: true},
		"read-only":                          {ReadOnly: true, AllowDelete: true},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, c, func(w *fixture) {
				run := "runs/" + w.greet("Mei").String()
				time.Sleep(time.Second)
				for _, call := range []string{"DELETE " + run, "POST runs/delete?task=greet", "POST purge"} {
					w.wantProblem(http.StatusForbidden, call, "{}")
				}
				w.mustDo(new(console.Run), "GET "+run, "")
			})
		})
	}
}

func TestDelete_StaysWithinTheScope(t *testing.T) {
	withConsole(t, console.Config{AllowDelete: true, Scope: acmeScope}, func(w *fixture) {
		own, other := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.ForTenant("acme")).ID(), w.greet("Mei")
		time.Sleep(time.Second)
		w.wantProblem(http.StatusNotFound, "DELETE runs/"+other.String(), "")
		w.wantProblem(http.StatusForbidden, "POST purge", "")
		w.wantProblem(http.StatusBadRequest, "POST runs/delete", "{}")

		var op console.Operation
		w.mustDo(&op, "POST runs/delete?text=Mei", "{}")
		time.Sleep(time.Second)
		w.mustDo(&op, "GET operations/"+op.ID.String(), "")
		if op.State != "done" || op.Done != 1 || strings.Contains(op.Filter, "Mei") {
			t.Errorf("got %+v, want one deleted run and a filter without the search text", op)
		}
		w.wantProblem(http.StatusNotFound, "GET runs/"+own.String(), "")
		if _, err := w.s.Get(t.Context(), other); err != nil {
			t.Errorf("run outside the scope: %v", err)
		}
	})
}
