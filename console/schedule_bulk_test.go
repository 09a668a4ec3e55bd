package console_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestScheduleBulk_SkipsDeclaredDeniedAndOutOfScope(t *testing.T) {
	protect := func(_ *http.Request, action console.Action, on console.Target) error {
		if action == console.ChangeSchedule && on.Schedule == "acme-1" {
			return errors.New("protected")
		}
		return nil
	}
	withConsole(t, console.Config{Scope: acmeScope, Authorize: protect}, func(w *fixture) {
		w.addSchedules("acme", 3)
		w.addSchedules("zeta", 1)
		var preview console.Preview
		w.mustDo(&preview, "GET schedules/bulk/preview?action=delete&task=greet", "")
		if preview.Matching != 4 || preview.Will != 2 || len(preview.Left) != 2 || !strings.Contains(preview.Go, `Tenants: []string{"acme"}`) {
			t.Errorf("got %+v, want 2 of acme's 4", preview)
		}

		for _, step := range []struct {
			call           string
			done, declared int
			paused         string
		}{
			{"delete?tenant=zeta", 0, 0, ""},
			{"pause", 2, 1, "acme-0 acme-2"},
			{"resume?prefix=acme-2", 1, 0, "acme-0"},
			{"delete?task=greet", 2, 1, ""},
		} {
			var op, repeated console.Operation
			w.mustDo(&op, "POST schedules/"+step.call, `{"count": 2, "note": "closing"}`, "Idempotency-Key: "+step.call)
			op = w.awaitOperation(op.ID)
			w.mustDo(&repeated, "POST schedules/"+step.call, `{"count": 2, "note": "closing"}`, "Idempotency-Key: "+step.call)
			if op.State != "done" || op.Done != step.done || op.Declared != step.declared || repeated.ID != op.ID {
				t.Errorf("got %+v and then %v, want %+v once", op, repeated.ID, step)
			}
			w.wantSchedules("paused=true", step.paused)
		}

		w.h = console.New(w.s, console.Config{})
		w.wantSchedules("", "acme-1 fixed zeta-0")
		changes := apitest.Root.Node(w.s).Replica.Changes(0)
		if c := changes[len(changes)-1]; c.Count != 2 || c.Author.Filter != "task=greet" || c.Author.Note != "closing" {
			t.Errorf("got audit entry %+v, want one for the deletion", c)
		}
	}, scheduler.WithSchedule("fixed", scheduler.Cron("@yearly"), greet.With("", scheduler.ForTenant("acme"))))
}

func TestScheduleBulk_SkipsScheduleThatMovesAfterSelection(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 3)

		// The preview authorizes each schedule once, and the operation again.
		checks := 0
		editOthers := func(_ *http.Request, action console.Action, on console.Target) error {
			if action != console.ChangeSchedule || on.Schedule != "acme-2" {
				return nil
			}
			if checks++; checks < 2 {
				return nil
			}
			return errors.Join(
				w.s.Schedule(w.Context(), "acme-0", scheduler.Cron("@yearly"), greet.With("", scheduler.ForTenant("zeta"))),
				w.s.Schedule(w.Context(), "acme-1", scheduler.Cron("@monthly"), greet.With("", scheduler.ForTenant("acme"))),
			)
		}
		w.h = console.New(w.s, console.Config{Authorize: editOthers})

		var op console.Operation
		w.mustDo(&op, "POST schedules/delete?tenant=acme", "")
		apitest.WantEqual(t, "deleted", w.awaitOperation(op.ID).Done, 2)
		w.wantSchedules("", "acme-0")
	})
}

func TestScheduleBulk_CanceledPreviewStops(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 3)
		ctx, cancel := context.WithCancel(w.Context())
		defer cancel()

		checks := 0
		cancelOnFirst := func(_ *http.Request, _ console.Action, on console.Target) error {
			if on.Schedule != "" {
				checks++
				cancel()
			}
			return nil
		}
		req := httptest.NewRequestWithContext(ctx, http.MethodGet, "/api/v1/schedules/bulk/preview?action=pause", nil)
		console.New(w.s, console.Config{Authorize: cancelOnFirst}).ServeHTTP(httptest.NewRecorder(), req)
		apitest.WantEqual(t, "schedules authorized", checks, 1)
	})
}

func TestScheduleBulk_Guards(t *testing.T) {
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		w.addSchedules("acme", 1)
		w.wantProblem(400, "POST schedules/pause", "")
		for _, query := range []string{"", "tenant=", "prefix=", "task=greet&failing=false", "task=greet&limit=1"} {
			w.wantProblem(400, "POST schedules/delete?"+query, `{"count": 1}`)
		}

		w.addSchedules("acme", 101)
		w.wantProblem(400, "POST schedules/delete?task=greet", "")
		w.wantProblem(409, "POST schedules/delete?task=greet", `{"count": 5}`)
		for _, action := range []console.Action{console.Bulk, console.ChangeSchedule} {
			w.h = console.New(w.s, console.Config{Authorize: deny(action)})
			w.wantProblem(403, "POST schedules/delete?task=greet", `{"count": 101}`)
		}
		time.Sleep(time.Second)
		apitest.WantEqual(t, "schedules", len(apitest.Collect(t, w.s.Schedules(w.Context()))), 101)
	})
}

func TestScheduleBulk_PacedOperationSeesEditsAndStops(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 4)
		var op console.Operation
		w.mustDo(&op, "POST schedules/delete?tenant=acme", `{"rate": 1}`)
		time.Sleep(500 * time.Millisecond)
		w.mustDo(nil, "PUT schedules/acme-1", `{"tenant": "zeta"}`)
		time.Sleep(time.Second)
		w.mustDo(nil, "DELETE operations/"+op.ID.String(), "")

		apitest.WantEqual(t, "state", w.awaitOperation(op.ID).State, "stopped")
		w.wantSchedules("", "acme-1 acme-3")
	})
}
