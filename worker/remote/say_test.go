package remote_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// What a handler says is in the log of its run, also if its worker is cut off meanwhile.
func TestWorker_Logs(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		cfg := w.config("talker")
		cfg.Patience = time.Hour
		w.work(cfg, scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			for i := range n {
				scheduler.Current(ctx).Logger().Info("counts", "i", i+1)
				time.Sleep(time.Second)
			}
			return n, nil
		}))
		f := apitest.Enqueue(t, w.s, block, 60)
		time.AfterFunc(10*time.Second, func() { w.cut("talker", "a", true) })
		time.AfterFunc(50*time.Second, func() { w.cut("talker", "a", false) })

		n := 0
		for l, err := range w.s.Logs(w.soon(time.Hour), f.ID(), scheduler.LogFilter{Follow: true}) {
			if n++; err != nil || l.Text != fmt.Sprintf("counts i=%d", n) || l.Number != int64(n) || l.Attempt != 1 {
				t.Fatalf("line %d is %+v, %v", n, l, err)
			}
			late := time.Since(l.Time)
			if early := n <= 9 || n > 55; early && late > time.Second {
				t.Errorf("line %d comes %v late", n, late)
			}
		}
		if n != 60 {
			t.Errorf("there are %d lines, want 60", n)
		}
	})
}

// Who is no node reads the same log, and goes on where it was when its node could not be reached.
func TestClient_Logs(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("talker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			for i := range n {
				scheduler.Current(ctx).Logger().Warn("counts", "i", i+1)
				time.Sleep(time.Second)
			}
			return n, nil
		}))
		c := w.client()
		f := apitest.Enqueue(t, w.s, block, 120)
		time.AfterFunc(10*time.Second, func() { w.cut("client", "a", true) })
		time.AfterFunc(50*time.Second, func() { w.cut("client", "a", false) })

		n := 0
		for l, err := range c.Logs(w.soon(time.Hour), f.ID(), scheduler.LogFilter{Follow: true}) {
			if n++; err != nil || l.Text != fmt.Sprintf("counts i=%d", n) || l.Level != slog.LevelWarn {
				t.Fatalf("line %d is %+v, %v", n, l, err)
			}
		}
		if took := time.Since(apitest.Epoch); n != 120 || took < 2*time.Minute {
			t.Errorf("there are %d lines after %v, want 120 when the run ends", n, took)
		}

		for _, filter := range []scheduler.LogFilter{{}, {Last: 7}, {Attempt: 1, Last: 3}, {Attempt: 2}} {
			want := apitest.Collect(t, w.s.Logs(t.Context(), f.ID(), filter))
			got := apitest.Collect(t, c.Logs(t.Context(), f.ID(), filter))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%+v (-scheduler +client):\n%s", filter, diff)
			}
		}
	})
}

// A program that writes a dot for each file says more lines at once than one message may have.
func TestWorker_Logs_many_short_lines(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.work(w.config("talker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			return io.WriteString(scheduler.Current(ctx).Output(), strings.Repeat(".\n", n))
		}))
		const lines = 165_000 // 8 MiB wait at most, and each line counts 48 bytes besides its text
		f := apitest.Enqueue(t, w.s, block, lines)
		result(w, f)
		told := apitest.Collect(t, w.s.Logs(t.Context(), f.ID(), scheduler.LogFilter{Last: 1}))
		if len(told) != 1 || told[0].Number != lines {
			t.Errorf("the last line is %+v, want number %d", told, lines)
		}
	})
}

// What a node refuses for a while, because its disk fails or a token has expired, it takes later. A worker that stops waits a little for that.
func TestWorker_Logs_wait_for_a_node_that_refuses_them(t *testing.T) {
	for _, refusal := range []codes.Code{codes.ResourceExhausted, codes.Unauthenticated, codes.Unknown} {
		t.Run(refusal.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { refuseLines(t, refusal) }) })
	}
}

func refuseLines(t *testing.T, refusal codes.Code) {
	var well atomic.Bool
	answer := func(ctx context.Context, req any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if call.FullMethod == pb.Workers_Say_FullMethodName && !well.Load() {
			return nil, status.Error(refusal, "not now")
		}
		return handle(ctx, req)
	}
	w := &world{t: t, net: newNetwork(), options: []grpc.ServerOption{grpc.UnaryInterceptor(answer)}}
	w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
	w.serve("a", w.s)
	talker := w.work(w.config("talker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
		scheduler.Current(ctx).Logger().Info("it is done")
		return n, nil
	}))

	f := apitest.Enqueue(t, w.s, block, 1)
	result(w, f)
	time.AfterFunc(time.Second, func() { well.Store(true) })
	if err := talker.stop(); err != nil {
		t.Error(err)
	}
	if told := apitest.Collect(t, w.s.Logs(t.Context(), f.ID(), scheduler.LogFilter{})); len(told) != 1 || told[0].Text != "it is done" {
		t.Errorf("the log has %+v", told)
	}
}

func TestClient_Logs_Errors(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		c := w.client()
		want := func(ctx context.Context, what string, id scheduler.RunID, f scheduler.LogFilter, is error) {
			t.Helper()
			for _, err := range c.Logs(ctx, id, f) {
				apitest.WantErr(t, what, err, is)
				return
			}
			t.Errorf("%s: no error", what)
		}
		want(t.Context(), "an unknown run", scheduler.NewRunID(), scheduler.LogFilter{}, scheduler.ErrNotFound)
		w.work(w.config("worker"), echos)
		f := apitest.Enqueue(t, w.s, apitest.Echo, "", scheduler.In(time.Hour))
		want(t.Context(), "a negative number", f.ID(), scheduler.LogFilter{Last: -1}, scheduler.ErrInvalid)
		want(w.soon(time.Minute), "a context that ends", f.ID(), scheduler.LogFilter{Follow: true}, context.DeadlineExceeded)
		w.cut("client", "a", true)
		want(w.soon(time.Minute), "no node", f.ID(), scheduler.LogFilter{}, context.DeadlineExceeded)
	})
}
