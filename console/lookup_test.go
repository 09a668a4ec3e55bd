package console_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestFindRun_ReturnsRunWithinScope(t *testing.T) {
	const key = "order/7, a&b"
	cfg := console.Config{
		Scope: func(r *http.Request) console.Scope { return console.Scope{Tenants: r.Header.Values("Tenant")} },
		Authorize: func(r *http.Request, _ console.Action, on console.Target) error {
			if r.Header.Get("Deny") == on.Queue && on.Queue != "" {
				return errors.New("forbidden")
			}
			return nil
		},
	}
	withConsole(t, cfg, func(w *fixture) {
		for _, tenant := range []string{"acme", "lotus"} {
			apitest.Wait(w.T, apitest.Enqueue(w.T, w.s, greet, tenant, scheduler.Unique(key), scheduler.UniquePerTenant(), scheduler.ForTenant(tenant)))
		}
		find := "GET runs/find?task=greet&unique_key=" + url.QueryEscape(key)

		var run console.Run
		w.mustDo(&run, find+"&tenant=lotus", "")
		apitest.WantEqual(w.T, "result", string(run.Result), `"hello lotus"`)
		w.mustDo(&run, find, "", "Tenant: acme")
		apitest.WantEqual(w.T, "result for a user of one tenant", string(run.Result), `"hello acme"`)

		w.wantProblem(http.StatusNotFound, find, "")
		w.wantProblem(http.StatusForbidden, find+"&tenant=acme", "", "Deny: "+scheduler.DefaultQueue)
		w.wantProblem(http.StatusBadRequest, "GET runs/find?task=greet", "")
		w.wantProblem(http.StatusBadRequest, "GET runs/find?unique_key=k", "")
		hidden, absent := w.problem(find+"&tenant=lotus", "", "Tenant: acme"), w.problem(find+"&tenant=nobody", "", "Tenant: acme")
		apitest.WantEqual(w.T, "status of a hidden run", hidden.Status, http.StatusNotFound)
		apitest.WantEqual(w.T, "problem of a hidden run", hidden.Detail, absent.Detail)
	})
}

var countdown = scheduler.NewJob[int]("countdown")

// countsDown publishes a number every 20 seconds, each from a new run.
var countsDown = scheduler.WithFunc(countdown, func(ctx context.Context, n int) error {
	if err := scheduler.Publish(ctx, map[string]any{"left": n, "password": "hunter2"}); err != nil || n == 0 {
		return err
	}
	if err := scheduler.Sleep(ctx, "pause", 20*time.Second); err != nil {
		return err
	}
	return countdown.ContinueAsNew(ctx, n-1)
})

func TestWatchRun_StreamsRedactedStateAndResumes(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		watch := "GET runs/" + apitest.Enqueue(w.T, w.s, countdown, 2).ID().String() + "/watch"
		got := <-w.doAsync(watch)
		events := regexp.MustCompile(`id: (\S+)\nevent: state\ndata: \{"run":"[0-9a-f-]{36}","state":\{"left":(\d),"password":"••••"\}\}\n\n`).FindAllStringSubmatch(got, -1)
		if len(events) != 3 || events[0][2]+events[1][2]+events[2][2] != "210" || !strings.Contains(got, ": keepalive\n\n") || !strings.HasSuffix(got, "event: end\ndata:\n\n") {
			w.Fatalf("want three states, a keepalive and the end, got\n%s", got)
		}

		apitest.WantEqual(w.T, "resumed earlier", <-w.doAsync(watch, "Last-Event-ID: "+events[0][1]), events[2][0]+"event: end\ndata:\n\n")
		apitest.WantEqual(w.T, "resumed at the end", <-w.doAsync(watch, "Last-Event-ID: "+events[2][1]), "event: end\ndata:\n\n")
	}, countsDown)
}

func TestWatchRun_OmitsEndEventOnShutdown(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		live := w.doAsync("GET runs/" + apitest.Enqueue(w.T, w.s, countdown, 2, scheduler.In(time.Hour)).ID().String() + "/watch")
		time.Sleep(time.Second)
		apitest.Shutdown(w.T, w.s)
		apitest.WantEqual(w.T, "response", <-live, "")
	}, countsDown)
}

func TestWatchRun_StopsWhenRunLeavesScope(t *testing.T) {
	cfg := console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Queues: []string{scheduler.DefaultQueue}} }}
	withConsole(t, cfg, func(w *fixture) {
		id := apitest.Enqueue(w.T, w.s, countdown, 0, scheduler.In(time.Hour)).ID()
		live := w.doAsync("GET runs/" + id.String() + "/watch")
		time.Sleep(time.Second)
		apitest.NoError(w.T, w.s.Reschedule(w.Context(), id, scheduler.InQueue("private"), scheduler.In(0)))
		apitest.WantEqual(w.T, "response", <-live, "")
	}, countsDown)
}
