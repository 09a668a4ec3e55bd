package remote_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A client returns the same results as a scheduler.
func TestClient(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), echoHandler, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			<-ctx.Done()
			return 0, context.Cause(ctx)
		}))
		time.Sleep(time.Second)
		c, ctx := w.client(), w.timeout(time.Hour)

		f, err := echo.Enqueue(ctx, c, "hello", scheduler.Meta("k", "v"), scheduler.Cost(7))
		if err != nil {
			t.Fatal(err)
		}
		if got := result(w, f); got != "hello" {
			t.Errorf("result: got %q", got)
		}
		run, err := c.Get(ctx, f.ID())
		if err != nil || run.State != scheduler.Succeeded || run.Meta["k"] != "v" || run.Options["cost"] != 7.0 {
			t.Errorf("get: got %+v, %v", run, err)
		}

		// More than a page of runs.
		many, err := echo.EnqueueMany(ctx, c, make([]string, 600))
		if err != nil {
			t.Fatal(err)
		}
		result(w, many[599])
		seen := make(map[scheduler.RunID]bool)
		for _, run := range apitest.Collect(t, c.Runs(ctx, scheduler.RunFilter{Tasks: []string{"echo"}})) {
			seen[run.ID] = true
		}
		if len(seen) != 601 {
			t.Errorf("runs: got %d, want 601", len(seen))
		}
		if n := len(apitest.Collect(t, c.Runs(ctx, scheduler.RunFilter{Limit: 300}))); n != 300 {
			t.Errorf("runs with a limit of 300: got %d", n)
		}

		held, err := block.Enqueue(ctx, c, 1, scheduler.Unique("one"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = block.Enqueue(ctx, c, 1, scheduler.Unique("one"))
		if unique, ok := errors.AsType[*scheduler.UniqueError](err); !ok || unique.Holder != held.ID() || unique.Key != "one" {
			t.Errorf("duplicate key: got %v, want a UniqueError with holder %v", err, held.ID())
		}
		if err := held.Cancel(ctx); err != nil {
			t.Errorf("cancel: %v", err)
		}
		if _, err := held.Wait(ctx); !errors.Is(err, scheduler.ErrCanceled) {
			t.Errorf("a canceled run: got %v, want ErrCanceled", err)
		}
	})
}

func TestClient_Errors(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		c, ctx := w.client(), w.timeout(time.Hour)
		unknown := scheduler.NewTask[string, string]("unknown")
		_, err := unknown.Enqueue(ctx, c, "")
		apitest.WantErr(t, "unknown task", err, scheduler.ErrUnknownTask)
		_, err = echo.Enqueue(ctx, c, strings.Repeat("x", 300<<10))
		apitest.WantErr(t, "oversized input", err, scheduler.ErrPayloadTooLarge)
		_, err = echo.EnqueueMany(ctx, c, slices.Repeat([]string{strings.Repeat("x", 250<<10)}, 20))
		apitest.WantErr(t, "oversized batch", err, scheduler.ErrPayloadTooLarge)
		_, err = echo.Enqueue(ctx, c, "", scheduler.InQueue("\n"))
		apitest.WantErr(t, "invalid queue name", err, scheduler.ErrInvalid)
		_, err = c.Get(ctx, scheduler.NewRunID())
		apitest.WantErr(t, "get unknown run", err, scheduler.ErrNotFound)
		apitest.WantErr(t, "cancel unknown run", c.Cancel(ctx, scheduler.NewRunID()), scheduler.ErrNotFound)
		apitest.WantErr(t, "signal unknown run", c.Signal(ctx, scheduler.NewRunID(), "go", nil), scheduler.ErrNotFound)
		for _, err := range c.Runs(ctx, scheduler.RunFilter{Limit: -1}) {
			apitest.WantErr(t, "invalid filter", err, scheduler.ErrInvalid)
		}

		w.partition("client", "a", true)
		_, err = c.Get(w.timeout(time.Minute), scheduler.NewRunID())
		apitest.WantErr(t, "no node", err, context.DeadlineExceeded)
		c.Close()
		_, err = c.Get(ctx, scheduler.NewRunID())
		apitest.WantErr(t, "a closed client", err, scheduler.ErrClosed)
	})
}

func TestClient_RetryIsIdempotent(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), echoHandler)
		time.Sleep(time.Second)
		c := w.client()
		if _, err := echo.Enqueue(t.Context(), c, "connects"); err != nil {
			t.Fatal(err)
		}
		w.net.SetCut("a-rpc", "client", true) // drop responses only
		heal := time.AfterFunc(15*time.Second, func() { w.net.SetCut("a-rpc", "client", false) })
		defer heal.Stop()
		f, err := echo.Enqueue(t.Context(), c, "once", scheduler.Unique("once"), scheduler.UniqueFor(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		result(w, f)
		if got := len(apitest.Collect(t, w.s.Runs(t.Context(), scheduler.RunFilter{Text: "once"}))); got != 1 {
			t.Errorf("runs: got %d, want 1", got)
		}
	})
}

// The first try may have committed. A caller that saw only the rejection would
// enqueue a duplicate.
func TestClient_RejectedRetryHasUnknownOutcome(t *testing.T) {
	for _, code := range []codes.Code{codes.ResourceExhausted, codes.Unauthenticated} {
		t.Run(code.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testRejectedRetry(t, code) }) })
	}
}

func testRejectedRetry(t *testing.T, code codes.Code) {
	var calls atomic.Int32
	intercept := func(ctx context.Context, req any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if call.FullMethod != pb.Runs_Enqueue_FullMethodName {
			return handle(ctx, req)
		}
		if calls.Add(1) > 1 {
			return nil, status.Error(code, "not now")
		}
		if _, err := handle(ctx, req); err != nil {
			t.Errorf("the first call: %v", err)
		}
		return nil, status.Error(codes.Unavailable, "response lost")
	}
	w := &fixture{t: t, net: newNetwork(), options: []grpc.ServerOption{grpc.UnaryInterceptor(intercept)}}
	w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name()))
	w.serve("a", w.s)

	f, err := echo.Enqueue(w.timeout(time.Minute), w.client(), "once")
	apitest.WantErr(t, "rejected retry", err, scheduler.ErrOutcomeUnknown)
	if run := apitest.Get(t, w.s, f.ID()); run.Task != echo.Name() {
		t.Errorf("the run of the first call: got %+v", run)
	}
}

func TestRegister_Authorize(t *testing.T) {
	var accesses apitest.LineRecorder
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), echoHandler)
		time.Sleep(time.Second)
		result(w, apitest.Enqueue(t, w.s, echo, ""))
		if err := w.startWorker(w.config("unauthorized"), echoHandler).stop(); status.Code(err) != codes.PermissionDenied {
			t.Errorf("unauthorized worker: got %v, want PermissionDenied", err)
		}
		if _, err := echo.Enqueue(t.Context(), w.client(), ""); status.Code(err) != codes.PermissionDenied {
			t.Errorf("a client: got %v, want PermissionDenied", err)
		}
		apitest.WantLines(t, "accesses", accesses.Take(), "Open worker echo", "Work worker echo", "Report worker echo", "Open unauthorized echo", "Enqueue  echo")
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		accesses.Add("%s %s %s", a.Method, a.Worker, strings.Join(a.Tasks, ","))
		if a.Worker != "worker" {
			return errors.New("unknown caller")
		}
		return nil
	}))
}

// A slow search must not trigger a failover.
func TestClient_WaitsForSlowSearch(t *testing.T) {
	slow := remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "List" {
			time.Sleep(30 * time.Second)
		}
		return nil
	})
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), echoHandler)
		apitest.Enqueue(t, w.s, echo, "")
		if runs := apitest.Collect(t, w.client().Runs(w.timeout(time.Minute), scheduler.RunFilter{})); len(runs) != 1 {
			t.Errorf("got %d runs, want 1", len(runs))
		}
	}, slow)
}
