package service

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestWebServer_RequestsShareDrainTimeout(t *testing.T) {
	const timeout = 30 * time.Second
	for name, tc := range map[string]struct{ handlers, request, ends, leaves time.Duration }{
		"slow request":   {0, 15 * time.Second, 15 * time.Second, 15 * time.Second},
		"stuck request":  {10 * time.Second, time.Hour, timeout, timeout - removalTimeout},
		"stuck handlers": {timeout, time.Hour, timeout + requestGrace, timeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, terminate := context.WithCancel(t.Context())
			web := (&App{Logger: slog.New(slog.DiscardHandler)}).newWebServer(ctx, timeout)
			start, ended := time.Now(), make(chan time.Duration, 1)
			web.Handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				terminate()
				clock.Sleep(r.Context(), tc.request)
				ended <- time.Since(start)
			})
			conn := dialInMemory(t, web)
			defer conn.Close()
			fmt.Fprint(conn, "GET / HTTP/1.0\r\n\r\n")

			<-ctx.Done()
			time.Sleep(tc.handlers)
			go web.drain(ctx)
			web.awaitDrained(removalTimeout)
			apitest.WantEqual(t, name+": removal", time.Since(start).Truncate(time.Second), tc.leaves) // Shutdown polls
			apitest.WantEqual(t, name+": end of the request", <-ended, tc.ends)
		})
	}
}

func dialInMemory(t *testing.T, web *webServer) net.Conn {
	listener := bufconn.Listen(4096)
	go func() { _ = web.Serve(listener) }()
	conn, err := listener.Dial()
	apitest.NoError(t, err)
	return conn
}

func TestRoutes_ConsoleBesideApplication(t *testing.T) {
	for _, tc := range []struct{ path, patterns, want string }{
		{"/", "POST /orders,/api/orders/,/mcp", ""},
		{"/", "GET /", "GET /"},
		{"/", "/api/", "/api/"},
		{"/", "GET /{$},POST /api/v1/runs", "GET /{$},POST /api/v1/runs"},
		{"/", "/", "error"},
		{"/jobs/", "/", ""},
		{"/jobs/", "GET /,POST /,GET /api/", ""},
		{"/jobs/", "GET /,GET /jobs/{id}", "GET /jobs/{id}"},
		{"/jobs/", "/jobs/", "error"},
		{"/jobs/", "GET /{user}/profile", "error"},
	} {
		mux := http.NewServeMux()
		for pattern := range strings.SplitSeq(tc.patterns, ",") {
			mux.Handle(pattern, http.NotFoundHandler())
		}
		got := "error"
		if mountConsole(mux, tc.path, http.NotFoundHandler()) == nil {
			got = strings.Join(routesHidingConsole(mux, tc.path), ",")
		}
		apitest.WantEqual(t, tc.patterns+" beside "+tc.path, got, tc.want)
	}
}

func TestRoutes_WaitBrieflyForStart(t *testing.T) {
	for startup, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: startupHold} {
		synctest.Test(t, func(t *testing.T) {
			mux, ready, start := http.NewServeMux(), make(chan struct{}), time.Now()
			mux.Handle("/", http.NotFoundHandler())
			mux.Handle("/livez", builtinRoute{http.NotFoundHandler()})
			time.AfterFunc(startup, func() { close(ready) })
			h := holdUntilStarted(mux, ready)
			answered := func(path string) time.Duration {
				h.ServeHTTP(httptest.NewRecorder(), newRequest(http.MethodGet, path))
				return time.Since(start)
			}

			apitest.WantEqual(t, "probe", answered("/livez"), 0)
			apitest.WantEqual(t, "first request", answered("/orders"), want)
			apitest.WantEqual(t, "next request", answered("/orders"), want)
		})
	}
}
