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

// What a client is told is what a scheduler says.
func TestClient(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("worker"), echos, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			<-ctx.Done()
			return 0, context.Cause(ctx)
		}))
		time.Sleep(time.Second)
		c, ctx := w.client(), w.soon(time.Hour)

		f, err := echo.Enqueue(ctx, c, "hello", scheduler.Meta("k", "v"))
		if err != nil {
			t.Fatal(err)
		}
		if got := result(w, f); got != "hello" {
			t.Errorf("result: got %q", got)
		}
		run, err := c.Get(ctx, f.ID())
		if err != nil || run.State != scheduler.Succeeded || run.Meta["k"] != "v" {
			t.Errorf("get: got %+v, %v", run, err)
		}

		// More than a page of runs.
		many, err := echo.EnqueueMany(ctx, c, make([]string, 600))
		if err != nil {
			t.Fatal(err)
		}
		result(w, many[599])
		seen := make(map[scheduler.RunID]bool)
		for run, err := range c.Runs(ctx, scheduler.RunFilter{Tasks: []string{"echo"}}) {
			if err != nil {
				t.Fatal(err)
			}
			seen[run.ID] = true
		}
		if len(seen) != 601 {
			t.Errorf("runs: got %d, want 601", len(seen))
		}
		n := 0
		for _, err := range c.Runs(ctx, scheduler.RunFilter{Limit: 300}) {
			if err != nil {
				t.Fatal(err)
			}
			n++
		}
		if n != 300 {
			t.Errorf("runs with a limit of 300: got %d", n)
		}

		held, err := block.Enqueue(ctx, c, 1, scheduler.Unique("one"))
		if err != nil {
			t.Fatal(err)
		}
		_, err = block.Enqueue(ctx, c, 1, scheduler.Unique("one"))
		if unique, ok := errors.AsType[*scheduler.UniqueError](err); !ok || unique.Holder != held.ID() || unique.Key != "one" {
			t.Errorf("a second one of a key: got %v, want a UniqueError that names %v", err, held.ID())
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
	inWorld(t, func(t *testing.T, w *world) {
		c, ctx := w.client(), w.soon(time.Hour)
		unknown := scheduler.NewTask[string, string]("unknown")
		_, err := unknown.Enqueue(ctx, c, "")
		apitest.WantErr(t, "a task that nobody has", err, scheduler.ErrUnknownTask)
		_, err = echo.Enqueue(ctx, c, strings.Repeat("x", 300<<10))
		apitest.WantErr(t, "an input that is too large", err, scheduler.ErrPayloadTooLarge)
		_, err = echo.EnqueueMany(ctx, c, slices.Repeat([]string{strings.Repeat("x", 250<<10)}, 20))
		apitest.WantErr(t, "too many inputs at once", err, scheduler.ErrPayloadTooLarge)
		_, err = echo.Enqueue(ctx, c, "", scheduler.InQueue("\n"))
		apitest.WantErr(t, "a queue without a name", err, scheduler.ErrInvalid)
		_, err = c.Get(ctx, scheduler.NewRunID())
		apitest.WantErr(t, "an unknown run", err, scheduler.ErrNotFound)
		apitest.WantErr(t, "its end", c.Cancel(ctx, scheduler.NewRunID()), scheduler.ErrNotFound)
		apitest.WantErr(t, "a message to it", c.Signal(ctx, scheduler.NewRunID(), "go", nil), scheduler.ErrNotFound)
		for _, err := range c.Runs(ctx, scheduler.RunFilter{Limit: -1}) {
			apitest.WantErr(t, "a filter that means nothing", err, scheduler.ErrInvalid)
		}

		w.cut("client", "a", true)
		_, err = c.Get(w.soon(time.Minute), scheduler.NewRunID())
		apitest.WantErr(t, "no node", err, context.DeadlineExceeded)
		c.Close()
		_, err = c.Get(ctx, scheduler.NewRunID())
		apitest.WantErr(t, "a closed client", err, scheduler.ErrClosed)
	})
}

// A call whose answer is lost is repeated, and counts once.
func TestClient_Repeats(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("worker"), echos)
		time.Sleep(time.Second)
		c := w.client()
		if _, err := echo.Enqueue(t.Context(), c, "connects"); err != nil {
			t.Fatal(err)
		}
		w.net.SetCut("a-rpc", "client", true) // the node hears, and is not heard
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

// A node that refuses a repeated call, for want of room or because a token has expired meanwhile, does not know what became of the first one.
// Who took that for a refusal would ask for the same work twice.
func TestClient_Repeats_AndIsRefused(t *testing.T) {
	for _, refusal := range []codes.Code{codes.ResourceExhausted, codes.Unauthenticated} {
		t.Run(refusal.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { repeatRefused(t, refusal) }) })
	}
}

func repeatRefused(t *testing.T, refusal codes.Code) {
	var calls atomic.Int32
	answer := func(ctx context.Context, req any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if call.FullMethod != pb.Runs_Enqueue_FullMethodName {
			return handle(ctx, req)
		}
		if calls.Add(1) > 1 {
			return nil, status.Error(refusal, "not now")
		}
		if _, err := handle(ctx, req); err != nil {
			t.Errorf("the first call: %v", err)
		}
		return nil, status.Error(codes.Unavailable, "the answer is lost")
	}
	w := &world{t: t, net: newNetwork(), options: []grpc.ServerOption{grpc.UnaryInterceptor(answer)}}
	w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name()))
	w.serve("a", w.s)

	f, err := echo.Enqueue(w.soon(time.Minute), w.client(), "once")
	apitest.WantErr(t, "a call that is refused the second time", err, scheduler.ErrOutcomeUnknown)
	if run := apitest.Get(t, w.s, f.ID()); run.Task != echo.Name() {
		t.Errorf("the run of the first call: got %+v", run)
	}
}

func TestRegister_Authorize(t *testing.T) {
	var asked apitest.Journal
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("worker"), echos)
		time.Sleep(time.Second)
		result(w, apitest.Enqueue(t, w.s, echo, ""))
		if err := w.work(w.config("stranger"), echos).stop(); status.Code(err) != codes.PermissionDenied {
			t.Errorf("a stranger: got %v, want PermissionDenied", err)
		}
		if _, err := echo.Enqueue(t.Context(), w.client(), ""); status.Code(err) != codes.PermissionDenied {
			t.Errorf("a client: got %v, want PermissionDenied", err)
		}
		apitest.WantLines(t, "asked", asked.Take(), "Open worker echo", "Work worker echo", "Report worker echo", "Open stranger echo", "Enqueue  echo")
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		asked.Add("%s %s %s", a.Method, a.Worker, strings.Join(a.Tasks, ","))
		if a.Worker != "worker" {
			return errors.New("who is that?")
		}
		return nil
	}))
}

// A search that takes long comes to its end. It would not if the client gave up each node that does not answer at once.
func TestClient_Runs_slow(t *testing.T) {
	slow := remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Method == "List" {
			time.Sleep(30 * time.Second)
		}
		return nil
	})
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("worker"), echos)
		apitest.Enqueue(t, w.s, echo, "")
		if runs := apitest.Collect(t, w.client().Runs(w.soon(time.Minute), scheduler.RunFilter{})); len(runs) != 1 {
			t.Errorf("got %d runs, want 1", len(runs))
		}
	}, slow)
}
