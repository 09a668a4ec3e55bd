package cluster_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// checkout returns the handler of the old or new release. The new one renames,
// drops and adds a step.
func checkout(newer bool) func(context.Context, string) (string, error) {
	return func(ctx context.Context, card string) (string, error) {
		paid := act.Step(ctx, "charge", card)
		if newer {
			act.Step(ctx, "reserve", "shoes")
			act.Step(ctx, "notes", "thanks")
		} else {
			act.Step(ctx, "stock", "shoes")
			act.Step(ctx, "survey", "was it good?", scheduler.In(100*time.Hour))
		}
		for i := range 3 { // each sleep suspends the workflow, and any node may resume it
			if err := scheduler.Sleep(ctx, fmt.Sprint("watch ", i), 70*time.Second); err != nil {
				return "", err
			}
		}
		return paid.Wait(ctx)
	}
}

// During a rolling deployment both releases execute the same workflows. Steps with
// the same name run once, new steps run, and dropped steps are canceled.
func TestLongWorkflow_StepsChangeDuringRollingDeploy(t *testing.T) {
	var done effects
	deployed := make(map[string]bool)
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(flow, checkout(deployed[id])), scheduler.WithHandler(act, done.act)}
	}, func(w *apitest.SimCluster) {
		t := w.T
		names := append(w.Followers(), w.Leader())
		var ids []scheduler.RunID
		for range 6 {
			ids = append(ids, apitest.Enqueue(t, w.Nodes[names[0]], flow, "visa").ID())
		}
		for _, id := range names {
			time.Sleep(50 * time.Second)
			w.Stop(id)
			deployed[id] = true
			if err := w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)); err != nil {
				t.Fatal(err)
			}
		}

		s := w.Nodes[names[0]]
		for _, id := range ids {
			if got, err := flow.Future(s, id).Wait(w.Timeout(time.Hour)); got != "visa+" || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, "visa+")
			}
			got := make(map[string]string)
			for _, r := range apitest.Collect(t, s.Runs(scheduler.Linearizable(t.Context()), scheduler.RunFilter{Parent: id, Tasks: []string{act.Name()}})) {
				got[r.Step] = fmt.Sprint(r.State, " ", done.count(r.ID))
			}
			for step, want := range map[string]string{
				"charge": "succeeded 1", "stock": "succeeded 1", "reserve": "succeeded 1", "notes": "succeeded 1", "survey": "canceled 0",
			} {
				if got[step] != want {
					t.Errorf("step %q: %s, want %s", step, got[step], want)
				}
			}
		}
	})
}
