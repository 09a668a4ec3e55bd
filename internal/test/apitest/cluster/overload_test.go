package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/dispatch"
	workerload "github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func TestOverload_MovesRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		busy := bridge.TestOverrides{Load: func() workerload.Report { return workerload.Report{Score: 10, Cause: workerload.CPU} }}
		checkMove(t, busy, func(ctx context.Context) { <-ctx.Done() })
	})
}

func TestLongOverload_MovesRunOffBusyMachine(t *testing.T) {
	thorough.Only(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports the load of the machine")
	}
	t.Setenv(workerload.IgnoreVariable, "")
	soon := bridge.TestOverrides{Dispatch: func(c *dispatch.Config) { c.MoveInterval = time.Second }}
	checkMove(t, soon, func(ctx context.Context) {
		var children sync.WaitGroup
		for range 4 * runtime.NumCPU() {
			// The loop also ends if the test's process dies.
			spin := exec.CommandContext(ctx, "nice", "-n", "19", "sh", "-c", "while kill -0 $PPID; do :; done")
			children.Go(func() { _ = spin.Run() }) // it is killed
		}
		children.Wait()
	})
}

// checkMove starts a run that calls work on a node, and expects it to finish on a remote
// worker, which simulates an idle machine.
func checkMove(t *testing.T, node bridge.TestOverrides, work func(context.Context)) {
	task := scheduler.NewTask[int, int]("render", scheduler.Preemptible(), scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	ctx := apitest.Context(t)
	s, err := scheduler.New(apitest.Quiet, scheduler.WithNodeID("busy"), apitest.Root.Override(node),
		scheduler.WithHandler(task, func(ctx context.Context, frame int) (int, error) {
			work(ctx)
			return 0, errors.Join(scheduler.Current(ctx).Checkpoint(frame), context.Cause(ctx))
		}))
	apitest.NoError(t, err)
	apitest.NoError(t, s.Start(ctx))
	t.Cleanup(func() { s.Shutdown(context.WithoutCancel(ctx)) })
	future, err := task.Enqueue(ctx, s, 7)
	apitest.NoError(t, err)

	idle := bridge.TestOverrides{Load: func() workerload.Report {
		return workerload.Report{Score: 90, Cause: workerload.Memory, MemoryAvailable: 1 << 50}
	}}
	remotetest.StartWorker(t, s, apitest.Root.Override(idle), scheduler.WithHandler(task, func(ctx context.Context, _ int) (frame int, _ error) {
		scheduler.Current(ctx).Resume(&frame)
		return frame, nil
	}))
	if got, err := future.Wait(ctx); got != 7 || err != nil {
		t.Fatalf("result = %d, %v, want the checkpoint", got, err)
	}

	workers, err := s.Workers(ctx)
	apitest.NoError(t, err)
	for _, w := range workers {
		if w.HealthCause == "" {
			t.Errorf("worker %s has health %d without a cause", w.Node, w.Health)
		}
	}

	want := fmt.Sprintf(message.MovedForCPU, "busy")
	if got, err := s.Explain(ctx, future.ID()); err != nil || !strings.Contains(got.Reason, want) {
		t.Errorf("Explain = %q, %v, want %q", got.Reason, err, want)
	}
	var details strings.Builder
	for e, err := range s.Events(ctx, scheduler.EventFilter{Run: future.ID()}) {
		apitest.NoError(t, err)
		details.WriteString(e.Detail)
	}
	if details.String() != want {
		t.Errorf("details of the events = %q, want %q", details.String(), want)
	}
}
