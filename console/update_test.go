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
