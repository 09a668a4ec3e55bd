package service

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/otlp"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

func TestNode_ServesRequestsWhileDraining(t *testing.T) {
	addr := harness.FreeAddress()
	env := map[string]string{"HTTP_ADDR": addr, "DATA_DIR": t.TempDir(), "CONSOLE_TOKEN": "admin", "AUTOSCALER_TOKEN": "keda", "TASKS": "echo"}
	env["CONSOLE_ALLOW_DELETE"] = "true"
	env["SCHEDULES"] = "missing.yaml" // must not prevent the start
	env["DRAIN_TIMEOUT"] = apitest.HangTimeout.String()
	cfg, err := load(func(name string) string { return env[name] })
	if err != nil {
		t.Fatal(err)
	}
	expect := func(want int, method, path, token, body string) {
		t.Helper()
		req, _ := http.NewRequest(method, "http://"+addr+path, strings.NewReader(body))
		req.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if res.StatusCode != want {
			t.Fatalf("%s %s as %q: got %s, want %d", method, path, token, res.Status, want)
		}
	}
	awaitReadiness := func(want bool) {
		t.Helper()
		for ctx := apitest.Context(t); (CheckReady(ctx, addr) == nil) != want; time.Sleep(10 * time.Millisecond) {
			if ctx.Err() != nil {
				t.Fatalf("readiness did not become %t", want)
			}
		}
	}

	started := make(chan struct{})
	blocking := scheduler.WithFunc(scheduler.NewTask[int, scheduler.None]("block"), func(context.Context, int) error {
		close(started)
		<-t.Context().Done()
		return nil
	})
	ctx, terminate := context.WithCancel(t.Context())
	defer terminate()
	var node sync.WaitGroup
	t.Cleanup(node.Wait)
	setup := func(context.Context, *Process) error { return nil }
	node.Go(func() {
		if err := Run(ctx, cfg, App{Name: "test", Setup: setup, Telemetry: new(otlp.Pipeline), Logger: slog.New(slog.DiscardHandler), Handlers: []scheduler.Option{blocking}}); err != nil {
			t.Error(err)
		}
	})

	awaitReadiness(true)
	expect(http.StatusOK, "GET", "/metrics", "", "")
	expect(http.StatusOK, "GET", "/autoscaler/api/v1/demand", "keda", "")
	expect(http.StatusUnauthorized, "GET", "/autoscaler/api/v1/runs", "keda", "")
	expect(http.StatusNoContent, "POST", "/api/v1/purge", "admin", "")
	expect(http.StatusCreated, "POST", "/api/v1/runs", "admin", `{"task": "block", "input": 1}`)
	<-started

	terminate()
	awaitReadiness(false)
	expect(http.StatusOK, "GET", "/livez", "", "")
	expect(http.StatusCreated, "POST", "/api/v1/runs", "admin", `{"task": "echo", "input": {}}`)
}
