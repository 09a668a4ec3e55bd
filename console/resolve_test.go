package console_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestResolve_RequiresOptInAndAccessToTheWorkflow(t *testing.T) {
	wire, payout := scheduler.NewTask[int, int]("wire", scheduler.InQueue("mail")), scheduler.NewTask[int, int]("payout")
	allowAll := func(*http.Request, console.Action, console.Target) error { return nil }
	onlyWire := func(_ *http.Request, _ console.Action, on console.Target) error {
		if on.Task == payout.Name() {
			return errors.New("finance only")
		}
		return nil
	}
	for name, config := range map[string]console.Config{
		"allowed":               {AllowResolve: true},
		"not enabled":           {Authorize: allowAll},
		"read-only":             {AllowResolve: true, ReadOnly: true},
		"workflow denied":       {AllowResolve: true, Authorize: onlyWire},
		"workflow out of scope": {AllowResolve: true, Scope: mailScope},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, config, func(w *fixture) {
				run := apitest.Enqueue(w.T, w.s, payout, 0).ID()
				time.Sleep(time.Minute)
				step := apitest.Steps(w.T, w.s, run)["wire"].ID
				call := "POST runs/" + step.String() + "/resolve"
				if name != "allowed" {
					w.wantProblem(http.StatusForbidden, call, `{"result": 7}`)
					apitest.WantState(w.T, w.s, step, scheduler.Failed)
					return
				}

				w.wantProblem(http.StatusBadRequest, call, `{"result": "seven"}`)
				w.wantProblem(http.StatusBadRequest, call, `{}`)
				var got struct {
					Run       console.Run
					Continued bool
				}
				if w.mustDo(&got, call, `{"result": 7}`); !got.Continued || got.Run.Resolution == nil || string(got.Run.Result) != "7" {
					w.Errorf("got %+v, want a resolved step whose workflow continues", got)
				}
				w.wantSucceeded(run)
			}, scheduler.WithHandler(wire, func(context.Context, int) (int, error) { return 0, scheduler.Permanent(errors.New("no answer")) }),
				scheduler.WithHandler(payout, func(ctx context.Context, _ int) (int, error) { return wire.Step(ctx, "wire", 0).Wait(ctx) }))
		})
	}
}
