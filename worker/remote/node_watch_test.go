package remote_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A watchedClient has three addresses. The first that it dials leads to the node
// "first", and the others to "a".
type watchedClient struct {
	*remote.Client
	w     *fixture
	dials atomic.Int32
}

// watchedClient passes each call of the node "first" through before, if that is set.
func (w *fixture) watchedClient(before func(ctx context.Context, method string) error) *watchedClient {
	w.options = append(w.options, grpc.UnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if before != nil {
			if err := before(ctx, info.FullMethod); err != nil {
				return nil, err
			}
		}
		return next(ctx, req)
	}))
	w.serve("first", w.s)

	c, host := &watchedClient{w: w}, w.net.Host("client")
	var first atomic.Pointer[string]
	cfg := w.config("client", "x", "y", "z")
	cfg.Dial = []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		c.dials.Add(1)
		first.CompareAndSwap(nil, &address)
		if address == *first.Load() {
			return host.Dial(ctx, "first:rpc")
		}
		return host.Dial(ctx, "a:rpc")
	})}
	c.Client = w.clientWith(cfg)
	return c
}

// wantResponse repeats a call with the given timeout until a node responds.
func (c *watchedClient) wantResponse(timeout, within time.Duration) {
	c.w.t.Helper()
	for start := time.Now(); ; {
		_, err := c.Get(c.w.timeout(timeout), scheduler.NewRunID())
		if took := time.Since(start); took > within {
			c.w.t.Fatalf("got %v after %v, want a response within %v", err, took, within)
		}
		if errors.Is(err, scheduler.ErrNotFound) {
			return
		}
	}
}

func TestClient_LeavesVanishedNode(t *testing.T) {
	for _, timeout := range []time.Duration{200 * time.Millisecond, 3 * time.Second, time.Minute} {
		for _, connected := range []bool{false, true} {
			t.Run(fmt.Sprintf("timeout=%v,connected=%v", timeout, connected), func(t *testing.T) {
				withNode(t, func(t *testing.T, w *fixture) {
					c := w.watchedClient(nil)
					if connected {
						c.wantResponse(timeout, time.Second)
					}
					w.partition("client", "first", true)
					c.wantResponse(timeout, 4*time.Second)
				})
			})
		}
	}
}

func TestClient_LeavesNodeThatServesNothing(t *testing.T) {
	for _, timeout := range []time.Duration{200 * time.Millisecond, 2 * time.Second, 4 * time.Second, time.Minute} {
		t.Run(timeout.String(), func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				c := w.watchedClient(func(ctx context.Context, _ string) error {
					<-ctx.Done()
					return ctx.Err()
				})
				c.wantResponse(timeout, 4*time.Second)
			})
		})
	}
}

// The first four connections to the only address reach a node that serves nothing.
func TestClient_LeavesNodeBehindOneName(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		c, host := w.watchedClient(func(ctx context.Context, _ string) error {
			<-ctx.Done()
			return ctx.Err()
		}), w.net.Host("client")
		cfg := w.config("client", "nodes")
		cfg.Dial = []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			if c.dials.Add(1) <= 4 {
				return host.Dial(ctx, "first:rpc")
			}
			return host.Dial(ctx, "a:rpc")
		})}
		c.Client = w.clientWith(cfg)
		c.wantResponse(time.Minute, 4*time.Second)
	})
}

func slowSignals(ctx context.Context, method string) error {
	if method == pb.Runs_Signal_FullMethodName && !clock.Sleep(ctx, 8*time.Second) {
		return ctx.Err()
	}
	return nil
}

func (c *watchedClient) signal(ctx context.Context) error {
	return c.Signal(ctx, scheduler.NewRunID(), "go", []byte("1"))
}

func TestClient_StaysOnHealthyNode(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		c := w.watchedClient(slowSignals)
		apitest.WantErr(t, "slow call", c.signal(w.timeout(time.Minute)), scheduler.ErrNotFound)
		for range 5 {
			apitest.WantErr(t, "expired call", c.signal(w.timeout(2*time.Second)), scheduler.ErrOutcomeUnknown)
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			apitest.WantErr(t, "canceled call", c.signal(ctx), scheduler.ErrOutcomeUnknown)
		}
		time.Sleep(time.Minute)
		c.wantResponse(time.Second, time.Second)
		if got := c.dials.Load(); got != 1 {
			t.Errorf("got %d connections, want 1", got)
		}
	})
}

func TestClient_FailoverKeepsCallsInFlight(t *testing.T) {
	for _, cause := range []string{"error", "pause"} {
		t.Run(cause, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				c := w.watchedClient(func(ctx context.Context, method string) error {
					if method == pb.Runs_Get_FullMethodName {
						return status.Error(codes.Unavailable, "try another node")
					}
					return slowSignals(ctx, method)
				})
				var inFlight sync.WaitGroup
				var err error
				inFlight.Go(func() { err = c.signal(t.Context()) })
				time.Sleep(time.Second)

				w.partition("client", "first", cause == "pause")
				c.wantResponse(time.Minute, 4*time.Second)
				w.partition("client", "first", false)
				inFlight.Wait()
				apitest.WantErr(t, "call in flight", err, scheduler.ErrNotFound)
			})
		})
	}
}

func TestWorker_HealthNamesConnectionErrors(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		err := w.startWorker(w.config("worker", "x", "y"), echoHandler).Health()
		apitest.WantErr(t, "Health", err, scheduler.ErrNoLeader)
		for _, want := range []string{"x:rpc", "y:rpc", "refused"} {
			if !strings.Contains(err.Error(), want) {
				t.Errorf("Health() = %v, want it to contain %q", err, want)
			}
		}
	})
}
