package cluster_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker"
)

// once allows a single attempt.
var once = scheduler.NewJob[int]("once", scheduler.Retry(scheduler.Backoff{Attempts: 1}))

// wantInterrupts checks that the run succeeded with the given number of interrupts
// and no crashes.
func wantInterrupts(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, want int) {
	t.Helper()
	r, err := s.Await(t.Context(), id)
	if err != nil || r.State != scheduler.Succeeded || r.Interrupts != want || r.Crashes != 0 {
		t.Errorf("got %v (%s) after %d interrupts and %d crashes, %v; want success after %d interrupts",
			r.State, r.Error, r.Interrupts, r.Crashes, err, want)
	}
}

// A container runtime sends TERM, then KILL ten seconds later. This must never
// count against an executing run.
func TestLongShutdown_KillDuringDrainCostsNoAttempt(t *testing.T) {
	const times = 3
	handler := scheduler.WithFunc(once, func(ctx context.Context, _ int) error {
		select {
		case <-time.After(30 * time.Second):
		case <-ctx.Done():
		}
		return ctx.Err()
	})
	t.Run("single node", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			s := apitest.Start(t, scheduler.WithDataDir(dir), handler)
			id, err := s.Enqueue(t.Context(), once.With(1))
			if err != nil {
				t.Fatal(err)
			}
			for range times {
				time.Sleep(time.Second)
				ctx, cancel := context.WithCancel(t.Context())
				stopped := make(chan struct{})
				go func() {
					defer close(stopped)
					_ = s.Shutdown(ctx) // the process counts as killed
				}()
				crashedDir := apitest.CrashCopy(t, dir)
				cancel()
				<-stopped

				dir = crashedDir
				s = apitest.Start(t, scheduler.WithDataDir(dir), handler)
			}
			wantInterrupts(t, s, id, times)
		})
	})
	t.Run("cluster", func(t *testing.T) {
		apitest.RunSimCluster(t, func(id string) []scheduler.Option {
			if id != "b" {
				return nil
			}
			return []scheduler.Option{handler}
		}, func(w *apitest.SimCluster) {
			t := w.T
			id, err := w.Nodes["a"].Enqueue(t.Context(), once.With(1))
			if err != nil {
				t.Fatal(err)
			}
			for range times {
				time.Sleep(5 * time.Second)
				s := w.Nodes["b"]
				go func() { _ = s.Shutdown(context.WithoutCancel(t.Context())) }() // returns when the node is killed
				time.Sleep(3 * time.Second)
				w.Kill("b")
				apitest.NoError(t, w.NewNode("b", cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
			}
			wantInterrupts(t, w.Nodes["a"], id, times)
		})
	})
}

// When all nodes stop, the last one has no quorum to report results to.
func TestLongShutdown_GivesUpWithoutQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, end := make(chan struct{}), make(chan struct{})
		slow := scheduler.NewJob[int]("slow")
		c := apitest.StartDiskCluster(t, func(id string) []scheduler.Option {
			if id != "a" {
				return nil
			}
			return []scheduler.Option{scheduler.WithFunc(slow, func(context.Context, int) error {
				close(began)
				<-end
				return nil
			})}
		})
		last := c.Nodes["a"]
		if _, err := last.Enqueue(t.Context(), slow.With(1)); err != nil {
			t.Fatal(err)
		}
		<-began
		c.Stop("b")
		c.Stop("c")
		delete(c.Nodes, "a")
		close(end)
		apitest.WantErr(t, "Shutdown", last.Shutdown(context.WithoutCancel(t.Context())), worker.ErrNotDrained)
	})
}
