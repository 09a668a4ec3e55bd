package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

type lookupReply struct {
	Calls    int    `json:"calls"`
	Password string `json:"password"`
}

var (
	helpDesk = scheduler.NewJob[int]("help desk")
	askDesk  = scheduler.NewUpdate[string, lookupReply]("ask")
	rudeness = scheduler.NewError[int]("ask nicely")
)

var withHelpDesk = scheduler.WithFunc(helpDesk, func(ctx context.Context, _ int) error {
	for i := 1; ; i++ {
		req, err := askDesk.Receive(ctx, fmt.Sprint("question ", i)).Wait(ctx)
		if err == nil && req.Value == "slow" {
			err = scheduler.Sleep(ctx, fmt.Sprint("think ", i), 45*time.Second)
		}
		if err != nil {
			return err
		}
		if req.Value == "rude" {
			err = rudeness.With(i)
		}
		if err := req.Reply(ctx, lookupReply{i, "hidden"}, err); err != nil {
			return err
		}
	}
})

func TestUpdate_ReturnsReplyOrProblem(t *testing.T) {
	withConsole(t, console.Config{User: func(*http.Request) string { return "operator" }}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "help desk", "input": 0}`)
		call := "POST runs/" + run.ID.String() + "/updates/ask"
		wantReply := func(body, key string, calls int) {
			w.Helper()
			var reply console.UpdateReply
			w.mustDo(&reply, call, body, "Idempotency-Key: "+key)
			if want := fmt.Sprintf(`{"calls":%d,"password":"••••"}`, calls); string(reply.Value) != want || reply.Run != run.ID {
				w.Errorf("got %s from run %v, want %s from %v", reply.Value, reply.Run, want, run.ID)
			}
		}
		wantProblem := func(body, key string, status int, target error, detail string) {
			w.Helper()
			if p := w.problem(call, body, "Idempotency-Key: "+key); p.Status != status || !errors.Is(p, target) || !strings.Contains(p.Detail, detail) {
				w.Errorf("%s: got %d %s %q, want %d %v %q", body, p.Status, p.Type, p.Detail, status, target, detail)
			}
		}

		wantReply(`"hello"`, "a", 1)
		wantReply(`"hello"`, "a", 1)
		wantProblem(`"rude"`, "b", http.StatusUnprocessableEntity, scheduler.ErrRejected, "ask nicely")
		if n, ok := rudeness.Match(w.problem(call, `"rude"`, "Idempotency-Key: b")); n != 2 || !ok {
			w.Errorf("typed error = %d, %t; want 2", n, ok)
		}
		wantProblem(`7`, "c", http.StatusBadRequest, scheduler.ErrInvalid, "decode")
		wantProblem(`"slow"`, "d", http.StatusGatewayTimeout, scheduler.ErrOutcomeUnknown, "no reply yet")
		wantReply(`"slow"`, "d", 3)
		w.mustDo(nil, "POST runs/"+run.ID.String()+"/cancel", "")
		wantProblem(`"hello"`, "e", http.StatusConflict, scheduler.ErrRunEnded, "canceled")

		var audit struct{ Changes []console.Changed }
		w.mustDo(&audit, "GET audit", "")
		var sent []string
		for _, c := range audit.Changes {
			if c.Action == "update" && c.Detail == "ask" && c.Value != nil {
				sent = append(sent, string(*c.Value))
			}
		}
		if got, want := strings.Join(sent, " "), `"slow" 7 "rude" "hello"`; got != want {
			w.Errorf("audited values = %s, want %s", got, want)
		}
	}, withHelpDesk)
}

func TestUpdate_HidesReplyWithoutReadInput(t *testing.T) {
	authorize := func(_ *http.Request, action console.Action, on console.Target) error {
		if action == console.ReadInput && on.Task == helpDesk.Name() {
			return errors.New("private")
		}
		return nil
	}
	withConsole(t, console.Config{Authorize: authorize}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "help desk", "input": 0}`)
		call := "POST runs/" + run.ID.String() + "/updates/ask"

		var reply console.UpdateReply
		if w.mustDo(&reply, call, `"hello"`); reply.Value != nil || reply.Step.IsZero() {
			w.Errorf("got %+v, want a reply without its value", reply)
		}
		if p := w.problem(call, `"rude"`); !errors.Is(p, scheduler.ErrRejected) || strings.Contains(p.Detail, "nicely") || p.ErrorPayloads != nil {
			w.Errorf("got %s %q, want a rejection without its message", p.Type, p.Detail)
		}
	}, withHelpDesk)
}

func TestUpdate_StartsWorkflowOnDemand(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		body := func(unique, value string) string {
			return fmt.Sprintf(`{"start": {"task": "help desk", "input": 0, "unique": %q}, "value": %q}`, unique, value)
		}
		ask := func(unique, key string, calls int) scheduler.RunID {
			w.Helper()
			var reply console.UpdateReply
			w.mustDo(&reply, "POST updates/ask", body(unique, "hello"), "Idempotency-Key: "+key)
			if want := fmt.Sprintf(`{"calls":%d,"password":"••••"}`, calls); string(reply.Value) != want {
				w.Errorf("%s, key %s: got %s, want %s", unique, key, reply.Value, want)
			}
			return reply.Run
		}

		first := ask("desk 1", "a", 1)
		if ask("desk 1", "a", 1) != first || ask("desk 1", "b", 2) != first || ask("desk 2", "a", 1) == first {
			w.Error("the unique key did not select the run")
		}
		if n, _ := rudeness.Match(w.problem("POST updates/ask", body("desk 1", "rude"))); n != 3 {
			w.Errorf("typed error = %d, want 3", n)
		}
		if p := w.problem("POST updates/ask", body("desk 1", "slow")); p.Status != http.StatusGatewayTimeout || p.Run == nil || *p.Run != first {
			w.Errorf("got %+v, want a timeout that names run %v", p, first)
		}

		w.mustDo(nil, "POST runs/"+first.String()+"/cancel", "")
		if ask("desk 1", "c", 1) == first || ask("desk 1", "a", 1) != first {
			w.Error("after the run ended, a new request must start another, and a repeated one must not")
		}
	}, withHelpDesk)
}

func TestUpdate_RejectsBadStart(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		wantClientError := func(call, body string) {
			w.Helper()
			time.Sleep(time.Second) // stay below the write rate limit
			if p := w.problem(call, body, "Idempotency-Key: k"); p.Status < 400 || p.Status > 499 {
				w.Errorf("%s %.80s: got %d %s", call, body, p.Status, p.Detail)
			}
		}
		for _, body := range []string{
			``, `null`, `[]`, `{}`, `{"start": null}`, `{"start": 1}`, `{"start": {"unique": "k"}}`, `{"start": {"task": "help desk"}}`,
			`{"start": {"task": "unknown", "unique": "k"}}`, `{"start": {"task": "\u0000", "unique": "k"}}`,
			`{"start": {"task": "help desk", "unique": "k"}, "value": "••••"}`, `{"start": {"task": "help desk", "unique": "k"}, "valeu": 1}`,
			`{"start": {"task": "` + scheduler.StepsTask + `", "unique": "k"}}`,
		} {
			wantClientError("POST updates/ask", body)
		}
		for _, field := range []string{
			`"debounce": "d"`, `"id": "7"`, `"id": "00000000-0000-4000-8000-000000000001"`, `"in": "soon"`, `"queue": " q"`, `"tenant": "\n"`, `"attempts": -1`,
			`"priority": "top"`, `"colour": 1`, `"unique_for": "-1s"`, `"key": "` + strings.Repeat("k", 300) + `"`,
		} {
			wantClientError("POST updates/ask", `{"start": {"task": "help desk", "unique": "k", `+field+`}, "value": "hello"}`)
		}
		for _, name := range []string{"%00", "%FF", strings.Repeat("n", 256)} {
			wantClientError("POST updates/"+name, `{"start": {"task": "help desk", "unique": "k"}}`)
		}

		var runs console.Runs
		if w.mustDo(&runs, "GET runs", ""); len(runs.Runs) > 0 {
			w.Errorf("the requests started %d runs", len(runs.Runs))
		}
	}, withHelpDesk)
}

func TestUpdate_AuthorizesStartAndRecipient(t *testing.T) {
	cfg := console.Config{
		Authorize: func(r *http.Request, action console.Action, on console.Target) error {
			if r.Header.Get("Deny") == fmt.Sprint(action, " ", on.Tenant) {
				return errors.New("denied")
			}
			return nil
		},
		Scope: func(r *http.Request) console.Scope { return console.Scope{Tenants: r.Header.Values("Tenant")} },
	}
	withConsole(t, cfg, func(w *fixture) {
		var theirs console.Run
		w.mustDo(&theirs, "POST runs", `{"task": "help desk", "input": 0, "tenant": "theirs", "unique": "taken"}`)
		for _, c := range []struct{ header, identity string }{
			{"Deny: enqueue ours", `"unique": "free"`},
			{"Deny: approve ours", `"unique": "free"`},
			{"Tenant: theirs", `"unique": "free"`},
			{"Deny: approve theirs", `"unique": "taken"`},
			{"Tenant: ours", `"unique": "taken"`},
			{"Tenant: ours", `"id": "` + theirs.ID.String() + `"`},
		} {
			body := `{"start": {"task": "help desk", "input": 0, "tenant": "ours", ` + c.identity + `}, "value": "hello"}`
			if p := w.problem("POST updates/ask", body, c.header); p.Status != http.StatusForbidden {
				w.Errorf("%s, %s: got %d %s, want 403", c.header, c.identity, p.Status, p.Detail)
			}
		}

		var reply console.UpdateReply
		if w.mustDo(&reply, "POST runs/"+theirs.ID.String()+"/updates/ask", `"hello"`); !strings.Contains(string(reply.Value), `"calls":1,`) {
			w.Errorf("got reply %s: a denied request was delivered", reply.Value)
		}
	}, withHelpDesk)
}
