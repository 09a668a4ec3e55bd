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
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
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

// awaitLater starts a wait for a run that no worker executes. The returned function
// cancels the run, and checks that the wait ends within five seconds.
func (w *fixture) awaitLater(c *remote.Client, s *scheduler.Scheduler) (finish func()) {
	w.t.Helper()
	_, err := c.Await(w.t.Context(), scheduler.NewRunID()) // the client records the node's address
	apitest.WantErr(w.t, "Await", err, scheduler.ErrNotFound)
	run, err := echo.Enqueue(w.t.Context(), s, "")
	apitest.NoError(w.t, err)
	ctx, ended := w.timeout(2*time.Minute), make(chan scheduler.Run, 1)
	go func() {
		got, _ := c.Await(ctx, run.ID()) // the run is checked below
		ended <- got
	}()
	time.Sleep(2 * time.Second)

	return func() {
		w.t.Helper()
		start := time.Now()
		apitest.NoError(w.t, s.Cancel(ctx, run.ID()))
		if got := <-ended; got.ID != run.ID() || time.Since(start) > 5*time.Second {
			w.t.Errorf("Await returned run %v after %v, want %v within 5s", got.ID, time.Since(start), run.ID())
		}
	}
}

var onlyAwait = remote.Authorize(func(_ context.Context, a remote.Access) error {
	if a.Method != "Await" {
		return errors.New("denied")
	}
	return nil
})

// balancedClient has one address, whose connections lead to the node that pick returns.
func (w *fixture) balancedClient(pick func() string) *remote.Client {
	cfg, host := w.config("client", "nodes"), w.net.Host("client")
	cfg.Dial = []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
		conn, err := host.Dial(ctx, pick()+":rpc")
		return balancedConn{conn}, err
	})}
	return w.clientWith(cfg)
}

// A balancedConn has the load balancer's address, whichever node it reaches.
type balancedConn struct{ net.Conn }

func (balancedConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} }

func TestClient_WaitMovesOnlyFromFaultyNode(t *testing.T) {
	for _, fault := range []string{"none", "lost its peers", "vanished"} {
		t.Run(fault, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *clusterFixture) {
				leader, follower := w.Nodes[w.Leader()], w.Followers()[0]
				w.serve("first", w.Nodes[follower], onlyAwait)
				w.serve("second", leader, onlyAwait)
				var dials atomic.Int32
				finish := w.awaitLater(w.balancedClient(func() string {
					if dials.Add(1) == 1 {
						return "first"
					}
					return "second"
				}), leader)

				switch fault {
				case "lost its peers":
					w.Isolate(follower)
				case "vanished":
					w.partition("client", "first", true)
				default:
					time.Sleep(time.Minute)
				}
				finish()
				if got := dials.Load(); (got == 1) != (fault == "none") {
					t.Errorf("got %d connections", got)
				}
			})
		})
	}
}

func TestProbe_RequiresTokenAndRevealsOnlyAvailability(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		id := w.Followers()[0]
		w.serve("guarded", w.Nodes[id], onlyAwait, remote.RequireToken("token"))
		cfg := w.config("client", "guarded")
		conn, err := grpc.NewClient(cfg.Addresses[0], append(cfg.Dial, grpc.WithTransportCredentials(insecure.NewCredentials()))...)
		apitest.NoError(t, err)
		defer conn.Close()
		get := func(token string, run scheduler.RunID) *status.Status {
			ctx := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer "+token)
			_, err := pb.NewRunsClient(conn).Get(ctx, &pb.RunRequest{Run: run[:]})
			return status.Convert(err)
		}

		var probe scheduler.RunID
		apitest.WantEqual(t, "wrong token", get("other", probe).Code(), codes.Unauthenticated)
		apitest.WantEqual(t, "another run", get("token", scheduler.NewRunID()).Code(), codes.PermissionDenied)
		apitest.WantEqual(t, "probe", get("token", probe).Code(), codes.NotFound)

		w.Isolate(id)
		time.Sleep(15 * time.Second)
		apitest.WantEqual(t, "probe without peers", get("token", probe).Message(), scheduler.ErrNoLeader.Error())
	})
}

func TestClient_FollowedLogMovesAfterEveryFault(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		const faults = 3
		for i := range faults + 1 {
			w.serve(fmt.Sprint("node", i), w.s)
		}
		var healthy atomic.Int32
		c := w.balancedClient(func() string { return fmt.Sprint("node", healthy.Load()) })
		w.startWorker(w.config("worker", "a"), echoHandler)
		run, err := echo.Enqueue(t.Context(), w.s, "", scheduler.In(time.Hour))
		apitest.NoError(t, err)

		ctx := w.timeout(10 * time.Minute)
		var following sync.WaitGroup
		following.Go(func() {
			for line, err := range c.Logs(ctx, run.ID(), scheduler.LogFilter{Follow: true}) {
				t.Errorf("got %v and error %v, want an empty log", line, err)
			}
		})
		for range faults {
			time.Sleep(time.Minute)
			w.partition("client", fmt.Sprint("node", healthy.Add(1)-1), true)
		}

		start := time.Now()
		apitest.NoError(t, w.s.Cancel(ctx, run.ID()))
		following.Wait()
		if took := time.Since(start); took > 5*time.Second {
			t.Errorf("the log ended after %v, want at most 5s", took)
		}
	})
}
