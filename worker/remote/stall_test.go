package remote_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestLongHealth_ReportsStalledCalls(t *testing.T) {
	for _, method := range []string{"Report", "Say", "Checkpoint"} {
		t.Run(method, func(t *testing.T) {
			var healed atomic.Bool
			code := codes.Unknown
			if method == "Checkpoint" {
				code = codes.Unavailable
			}
			broken := remote.Authorize(func(_ context.Context, a remote.Access) error {
				if a.Method == method && !healed.Load() {
					return status.Error(code, "broken")
				}
				return nil
			})
			withNode(t, func(t *testing.T, w *fixture) {
				worker := w.startWorker(w.config("worker"), scheduler.WithHandler(block, func(ctx context.Context, n int) (int, error) {
					scheduler.Current(ctx).Logger().Info("started")
					return n, scheduler.Current(ctx).Checkpoint(n)
				}))
				apitest.Enqueue(t, w.s, block, 1)
				time.Sleep(5 * time.Second)
				if err := worker.Health(); err != nil {
					t.Errorf("after a brief failure: got %v, want nil", err)
				}
				time.Sleep(8 * time.Second)
				if err := worker.Health(); status.Code(err) != code {
					t.Errorf("while stalled: got %v, want code %v", err, code)
				}
				healed.Store(true)
				time.Sleep(3 * time.Second)
				if err := worker.Health(); err != nil {
					t.Errorf("after recovery: got %v, want nil", err)
				}
			}, broken)
		})
	}
}

// Every handshake succeeds, but the input never arrives in time.
func TestHealth_ReportsReconnectLoop(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cfg, _ := w.slowLink()
		worker := w.startWorker(withoutFragments(cfg), echoHandler)
		time.Sleep(time.Second)
		apitest.Enqueue(t, w.s, echo, strings.Repeat("x", 250_000))
		time.Sleep(30 * time.Second)
		if worker.Health() == nil {
			t.Error("Health = nil, want an error")
		}
	})
}
