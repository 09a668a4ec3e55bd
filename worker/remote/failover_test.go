package remote_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The node commits the run, but a proxy replaces its first response.
func TestEnqueue_LostResponseKeepsRunID(t *testing.T) {
	for name, tc := range map[string]struct{ response, want error }{
		"reset":     {status.Error(codes.Internal, "stream terminated by RST_STREAM with error code: INTERNAL_ERROR"), nil},
		"truncated": {status.Error(codes.Internal, "server closed the stream without sending trailers"), nil},
		"HTTP 500":  {status.Error(codes.Unknown, "unexpected HTTP status code received from server: 500"), scheduler.ErrOutcomeUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				w.startWorker(w.config("worker"), echoHandler)
				var lost atomic.Bool
				w.options = append(w.options, grpc.UnaryInterceptor(func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
					res, err := next(ctx, req)
					if !lost.Swap(true) {
						return nil, tc.response
					}
					return res, err
				}))
				w.serve("proxy", w.s)

				f, err := echo.Enqueue(w.timeout(time.Minute), w.client("proxy"), "once")
				if !errors.Is(err, tc.want) {
					t.Fatalf("Enqueue: got %v, want %v", err, tc.want)
				}
				result(w, f)
				for run, err := range w.s.Runs(t.Context(), scheduler.RunFilter{}) {
					if err != nil || run.ID != f.ID() {
						t.Errorf("got run %v, %v; want only %v", run.ID, err, f.ID())
					}
				}
			})
		})
	}
}

// The node commits calls that have IDs, but its response is lost.
func TestEnqueue_LostResponseWithID(t *testing.T) {
	debounce := scheduler.Debounce("key", time.Second)
	for name, tc := range map[string]struct {
		opts             []scheduler.RunOption
		calls            int
		merged, finished bool // the key has a pending run; the run finishes before the retry
		want             error
	}{
		"created":              {opts: []scheduler.RunOption{debounce}, calls: 1},
		"created and finished": {opts: []scheduler.RunOption{debounce}, calls: 1, finished: true},
		"merged":               {opts: []scheduler.RunOption{debounce}, calls: 1, merged: true},
		"merged and finished":  {opts: []scheduler.RunOption{debounce}, calls: 1, merged: true, finished: true},
		"batch":                {opts: []scheduler.RunOption{debounce}, calls: 2, want: scheduler.ErrOutcomeUnknown},
		"not debounced":        {calls: 1, want: scheduler.ErrOutcomeUnknown},
	} {
		t.Run(name, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				w.startWorker(w.config("worker"), echoHandler)
				var lost atomic.Bool
				w.options = append(w.options, grpc.UnaryInterceptor(func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
					res, err := next(ctx, req)
					if lost.Swap(true) {
						return res, err
					}
					if tc.finished {
						time.Sleep(3 * time.Second)
					}
					return nil, status.Error(codes.Unavailable, "response lost")
				}))
				w.serve("proxy", w.s)
				time.Sleep(time.Second)

				var calls []scheduler.Call
				want := scheduler.NewRunID()
				for id := want; len(calls) < tc.calls; id = scheduler.NewRunID() {
					calls = append(calls, echo.With("new", append(tc.opts, scheduler.WithID(id))...))
				}
				if tc.merged {
					want = apitest.Enqueue(t, w.s, echo, "old", debounce).ID()
				}
				c := w.client("proxy")
				ids, err := c.EnqueueMany(w.timeout(time.Minute), calls)
				if !errors.Is(err, tc.want) || ids[0] != want {
					t.Fatalf("EnqueueMany: got %v, %v; want run %v, %v", ids, err, want, tc.want)
				}

				time.Sleep(time.Minute)
				_, err = c.EnqueueMany(w.timeout(time.Minute), calls)
				apitest.WantErr(t, "repeated call", err, scheduler.ErrConflict)
				runs := apitest.Collect(t, w.s.Runs(t.Context(), scheduler.RunFilter{}))
				if len(runs) != 1 || string(runs[0].Result) != `"new"` {
					t.Errorf("got runs %+v, want one with the new input", runs)
				}
			})
		})
	}
}

// The name's first address always belongs to a node that listens but cannot serve.
func TestClient_FailsOverWithinName(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.serve("unstarted", apitest.NewScheduler(t))
		dns := manual.NewBuilderWithScheme("fixed")
		dns.InitialState(resolver.State{Addresses: []resolver.Address{{Addr: "unstarted:rpc"}, {Addr: "a:rpc"}}})
		cfg := w.config("client")
		cfg.Addresses, cfg.Dial = []string{"fixed:///nodes"}, append(cfg.Dial, grpc.WithResolvers(dns))

		_, err := w.clientWith(cfg).Get(w.timeout(10*time.Minute), scheduler.NewRunID())
		apitest.WantErr(t, "Get", err, scheduler.ErrNotFound)
	})
}
