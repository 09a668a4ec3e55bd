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
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestWorker_LogsSurvivePartition(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cfg := w.config("worker")
		cfg.Patience = time.Hour
		w.startWorker(cfg, scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			for i := range n {
				scheduler.Current(ctx).Logger().Info("counts", "i", i+1)
				time.Sleep(time.Second)
			}
			return n, nil
		}))
		f := apitest.Enqueue(t, w.s, block, 60)
		time.AfterFunc(10*time.Second, func() { w.partition("worker", "a", true) })
		time.AfterFunc(50*time.Second, func() { w.partition("worker", "a", false) })

		n := 0
		for l, err := range w.s.Logs(w.timeout(time.Hour), f.ID(), scheduler.LogFilter{Follow: true}) {
			if n++; err != nil || l.Text != fmt.Sprintf("counts i=%d", n) || l.Number != int64(n) || l.Attempt != 1 {
				t.Fatalf("line %d is %+v, %v", n, l, err)
			}
			late := time.Since(l.Time)
			if early := n <= 9 || n > 55; early && late > time.Second {
				t.Errorf("line %d comes %v late", n, late)
			}
		}
		if n != 60 {
			t.Errorf("lines = %d, want 60", n)
		}
	})
}

func TestWorker_RecordsCommandForConsoleOnly(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		commands := new(taskinfo.Catalog)
		commands.Set(map[string]taskinfo.Summary{block.Name(): {CommandLine: "sleep 1", Description: "Waits"}})
		w.startWorker(w.config("worker"), apitest.Root.Commands(commands), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			scheduler.Current(ctx).Logger().Info("done")
			return n, nil
		}))
		id, follow := apitest.Enqueue(t, w.s, block, 1).ID(), scheduler.LogFilter{Follow: true}
		texts := func(lines []scheduler.LogLine) (out []string) {
			for _, l := range lines {
				out = append(out, l.Source+": "+l.Text)
			}
			return out
		}

		apitest.WantLines(t, "on the node", texts(apitest.Collect(t, w.s.Logs(t.Context(), id, follow))), "command: sleep 1", "description: Waits", "log: done")
		apitest.WantLines(t, "in a client", texts(apitest.Collect(t, w.client().Logs(t.Context(), id, follow))), "log: done")
	})
}

func TestClient_LogsResumeAfterPartition(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			for i := range n {
				scheduler.Current(ctx).Logger().Warn("counts", "i", i+1)
				time.Sleep(time.Second)
			}
			return n, nil
		}))
		c := w.client()
		f := apitest.Enqueue(t, w.s, block, 120)
		time.AfterFunc(10*time.Second, func() { w.partition("client", "a", true) })
		time.AfterFunc(50*time.Second, func() { w.partition("client", "a", false) })

		n := 0
		for l, err := range c.Logs(w.timeout(time.Hour), f.ID(), scheduler.LogFilter{Follow: true}) {
			if n++; err != nil || l.Text != fmt.Sprintf("counts i=%d", n) || l.Level != slog.LevelWarn {
				t.Fatalf("line %d is %+v, %v", n, l, err)
			}
		}
		if took := time.Since(apitest.Epoch); n != 120 || took < 2*time.Minute {
			t.Errorf("got %d lines after %v, want 120 after 2m", n, took)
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

// Many short lines exceed the message limit through overhead alone.
func TestLongWorker_SplitsLogBatches(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
			return io.WriteString(scheduler.Current(ctx).Output(), strings.Repeat(".\n", n))
		}))
		const lines = 165_000 // just fits the 8 MiB buffer at 48 bytes of overhead per line
		f := apitest.Enqueue(t, w.s, block, lines)
		result(w, f)
		entries := apitest.Collect(t, w.s.Logs(t.Context(), f.ID(), scheduler.LogFilter{Last: 1}))
		if len(entries) != 1 || entries[0].Number != lines {
			t.Errorf("the last line is %+v, want number %d", entries, lines)
		}
	})
}

// A stopping worker briefly retries logs after a transient rejection.
func TestWorker_RetriesRejectedLogs(t *testing.T) {
	for _, code := range []codes.Code{codes.ResourceExhausted, codes.Unauthenticated, codes.Unknown} {
		t.Run(code.String(), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testRejectedLogs(t, code) }) })
	}
}

func testRejectedLogs(t *testing.T, code codes.Code) {
	var healthy atomic.Bool
	intercept := func(ctx context.Context, req any, call *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if call.FullMethod == pb.Workers_Say_FullMethodName && !healthy.Load() {
			return nil, status.Error(code, "not now")
		}
		return handle(ctx, req)
	}
	w := serveNode(t, grpc.UnaryInterceptor(intercept))
	worker := w.startWorker(w.config("worker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
		scheduler.Current(ctx).Logger().Info("it is done")
		return n, nil
	}))

	f := apitest.Enqueue(t, w.s, block, 1)
	result(w, f)
	time.AfterFunc(time.Second, func() { healthy.Store(true) })
	if err := worker.stop(); err != nil {
		t.Error(err)
	}
	if entries := apitest.Collect(t, w.s.Logs(t.Context(), f.ID(), scheduler.LogFilter{})); len(entries) != 1 || entries[0].Text != "it is done" {
		t.Errorf("log = %+v, want the handler's line", entries)
	}
}

func TestClient_LogsErrors(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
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
		w.startWorker(w.config("worker"), echoHandler)
		f := apitest.Enqueue(t, w.s, apitest.Echo, "", scheduler.In(time.Hour))
		want(t.Context(), "a negative number", f.ID(), scheduler.LogFilter{Last: -1}, scheduler.ErrInvalid)
		want(w.timeout(time.Minute), "deadline", f.ID(), scheduler.LogFilter{Follow: true}, context.DeadlineExceeded)
		w.partition("client", "a", true)
		want(w.timeout(time.Minute), "no node", f.ID(), scheduler.LogFilter{}, context.DeadlineExceeded)
	})
}
