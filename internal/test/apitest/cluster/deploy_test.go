package cluster_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A node that restarts on the old release during a rollout must not revert queue limits.
func TestLongWithApp_OlderGenerationDoesNotRevertQueues(t *testing.T) {
	release := make(map[string]int)
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithApp("pay", uint64(1+release[id])), scheduler.WithQueue("bank", scheduler.Queue{Limit: 5 - 4*release[id]}),
		}
	}, func(w *apitest.SimCluster) {
		t := w.T
		restart := func(id string) {
			w.Stop(id)
			apitest.NoError(t, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
		}
		release["a"] = 1
		restart("a")
		restart("b") // still on the old release
		st, err := w.Nodes["b"].Stats(scheduler.Linearizable(t.Context()))
		if err != nil || len(st.Queues) != 1 || st.Queues[0].Limit != 1 {
			t.Errorf("queues = %+v, %v, want the new release's limit of 1", st.Queues, err)
		}
	})
}

// All nodes miss a tick and restart on a new release. The tick must not run before
// the new declaration is applied.
func TestLongWithSchedule_MissedTickUsesNewDeclaration(t *testing.T) {
	var recorded apitest.LineRecorder
	release, inputs := uint64(1), []string{1: "wrong", 2: "right"}
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithApp("pay", release), scheduler.WithSchedule("payroll", scheduler.Cron("@hourly"), apitest.Echo.With(inputs[release])),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, in string) (string, error) {
				recorded.Add("%s for %v", in, scheduler.Current(ctx).ScheduledAt().Sub(apitest.Epoch))
				return "", nil
			}),
		}
	}, func(w *apitest.SimCluster) {
		t := w.T
		for _, id := range w.IDs {
			w.Stop(id)
		}
		time.Sleep(90 * time.Minute)

		release = 2
		started := make(chan error, len(w.IDs))
		for _, id := range w.IDs {
			s := w.NewNode(id, cluster.Config{Peers: w.Peers()})
			go func() { started <- s.Start(w.Timeout(time.Minute)) }()
		}
		for range w.IDs {
			apitest.NoError(t, <-started)
		}
		time.Sleep(10 * time.Second)
		apitest.WantLines(t, "runs", recorded.Take(), "right for 1h0m0s")
	})
}

// During a rollout, each node's Lint compares its own handlers with the releases before it.
func TestLongLint_RolloutIsFaultOnlyIfFieldIsDropped(t *testing.T) {
	type (
		first  struct{ Cents int }
		second struct{ Cents, Tax int }
	)
	oldFee, newFee := scheduler.NewJob[first]("fee"), scheduler.NewJob[second]("fee")
	upgraded := make(map[string]bool)
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if upgraded[id] {
			return []scheduler.Option{
				scheduler.WithFunc(newFee, func(context.Context, second) error { return nil }), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			}
		}
		return []scheduler.Option{scheduler.WithFunc(oldFee, func(context.Context, first) error { return nil })}
	}, func(w *apitest.SimCluster) {
		t := w.T
		restart := func(id string, upgrade bool) {
			upgraded[id] = upgrade
			w.Stop(id)
			apitest.NoError(t, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
		}
		wantFaults := func(want int) {
			t.Helper()
			time.Sleep(2 * time.Minute)
			for id, s := range w.Nodes {
				found, err := s.Lint(t.Context())
				found = slices.DeleteFunc(found, func(f scheduler.Finding) bool { return f.Severity != scheduler.Fault })
				if err != nil || len(found) != want {
					t.Errorf("node %s: got %v and error %v, want %d faults", id, found, err, want)
				}
			}
		}

		apitest.Enqueue(t, w.Nodes["b"], oldFee, first{1}, scheduler.In(time.Hour))
		restart("a", true)
		apitest.Enqueue(t, w.Nodes["a"], newFee, second{1, 2}, scheduler.In(time.Hour))
		apitest.Enqueue(t, w.Nodes["a"], apitest.Echo, "new", scheduler.In(time.Hour))
		wantFaults(0)

		restart("a", false) // the rollback drops a field and a task
		wantFaults(2)
	})
}
