package console_test

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func (w *fixture) operate(call string, header ...string) console.Operation {
	w.Helper()
	var op console.Operation
	w.mustDo(&op, call, "", header...)
	return w.awaitOperation(op.ID)
}

func TestScheduleUndo_PreviewsAndKeepsOthersPauses(t *testing.T) {
	withConsole(t, console.Config{User: userHeader}, func(w *fixture) {
		w.addSchedules("acme", 4)
		w.mustDo(nil, "POST schedules/acme-0/pause", "", "User: customer")
		pause := w.operate("POST schedules/pause?task=greet", "User: ann")
		w.mustDo(nil, "PUT schedules/acme-1", `{"cron": "@monthly"}`)

		var preview console.Preview
		w.mustDo(&preview, "GET schedules/bulk/preview?action=resume", "")
		var none scheduler.RunID
		apitest.WantEqual(w.T, "paused by", fmt.Sprint(preview.PausedBy), fmt.Sprintf("[{2 ann %v} {1 ann %v} {1 customer %[2]v}]", pause.ID, none))

		operation := "operation=" + pause.ID.String()
		w.mustDo(&preview, "GET schedules/bulk/preview?action=undo&"+operation, "")
		apitest.WantEqual(w.T, "preview", fmt.Sprint(preview.Will, preview.Left), "2 [{1 edited}]")

		undo := w.operate("POST schedules/undo?"+operation, "Idempotency-Key: once")
		if !pause.Undoable || undo.State != "done" || undo.Done != 2 || undo.Skipped != 1 || undo.Undoable {
			t.Errorf("got %+v after %+v, want 2 resumed and 1 skipped", undo, pause)
		}
		apitest.WantEqual(w.T, "repeated", w.operate("POST schedules/undo?"+operation, "Idempotency-Key: once").ID, undo.ID)
		w.wantSchedules("paused=true", "acme-0 acme-1")

		var audit console.Audit
		w.mustDo(&audit, "GET audit?author=ann", "")
		apitest.WantEqual(w.T, "operation in the audit log", audit.Changes[0].Operation, pause.ID)
	})
}

func TestScheduleUndo_Guards(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 2)
		w.addSchedules("zeta", 1)
		var deletion console.Operation
		w.mustDo(&deletion, "POST schedules/delete?task=greet", `{"rate": 1}`)
		undo := "POST schedules/undo?operation=" + deletion.ID.String()
		w.wantProblem(409, undo, "") // it is still running
		time.Sleep(time.Minute)

		w.wantProblem(400, "POST schedules/undo", "")
		w.wantProblem(400, "GET schedules/bulk/preview?action=undo&prefix=a&operation="+deletion.ID.String(), "")
		w.wantProblem(400, "GET schedules/bulk/preview?action=pause&operation="+deletion.ID.String(), "")
		w.wantProblem(404, "POST schedules/undo?operation="+scheduler.NewRunID().String(), "")
		for _, action := range []console.Action{console.Bulk, console.ChangeSchedule} {
			w.h = console.New(w.s, console.Config{Authorize: deny(action)})
			w.wantProblem(403, undo, "")
		}

		w.h = console.New(w.s, console.Config{Scope: acmeScope, Authorize: func(_ *http.Request, _ console.Action, on console.Target) error {
			if on.Schedule == "acme-1" {
				return errors.New("protected")
			}
			return nil
		}})
		w.wantProblem(404, undo+"&tenant=zeta", "")
		if op := w.operate(undo); op.Done != 1 || op.Skipped != 1 {
			t.Errorf("got %+v, want only acme-0 restored", op)
		}

		w.h = console.New(w.s, console.Config{})
		w.operate(undo + "&tenant_exact=zeta")
		w.wantSchedules("", "acme-0 zeta-0")
	})
}

func TestScheduleUndo_SelectsByInheritedQueue(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.mustDo(nil, "POST schedules", `{"id": "monthly", "task": "billing.charge", "input": {}, "cron": "@monthly"}`)
		deletion := w.operate("POST schedules/delete?queue=billing")
		w.operate("POST schedules/undo?queue=billing&operation=" + deletion.ID.String())
		w.wantSchedules("queue=billing", "monthly")
	})
}

func TestScheduleUndo_KeepsDeletionsByIDWithinScope(t *testing.T) {
	scope := func(r *http.Request) console.Scope { return console.Scope{Tenants: r.Header.Values("Tenant")} }
	withConsole(t, console.Config{Scope: scope}, func(w *fixture) {
		w.addSchedules("acme", 2)
		deletion := w.operate("POST schedules/delete?task=greet")
		w.wantProblem(404, "DELETE schedules/acme-0", "", "Tenant: acme")
		w.wantProblem(404, "DELETE schedules/acme-1", "", "Tenant: zeta")
		w.operate("POST schedules/undo?operation=" + deletion.ID.String())
		w.wantSchedules("tenant=acme", "acme-1")
	})
}

func TestScheduleUndo_KeepsALaterDeletionOfATenant(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 2)
		w.addSchedules("zeta", 1)
		deletion := w.operate("POST schedules/delete?task=greet")
		if op := w.operate("POST schedules/delete?tenant=acme"); op.Expected != 2 || op.Done != 2 {
			t.Errorf("got %+v, want 2 schedules expected and done", op)
		}
		w.operate("POST schedules/undo?operation=" + deletion.ID.String())
		w.wantSchedules("task=greet", "zeta-0")
	})
}
