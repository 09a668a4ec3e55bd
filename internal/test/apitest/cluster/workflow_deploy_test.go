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

// sells has one handler for each release: the second has renamed a step, has left one out, and has a new one.
func sells(newer bool) func(context.Context, string) (string, error) {
	return func(ctx context.Context, card string) (string, error) {
		paid := act.Step(ctx, "charge", card)
		if newer {
			act.Step(ctx, "reserve", "shoes")
			act.Step(ctx, "notes", "thanks")
		} else {
			act.Step(ctx, "stock", "shoes")
			act.Step(ctx, "survey", "was it good?", scheduler.In(100*time.Hour))
		}
		for i := range 3 { // it leaves each time, and whichever node has room goes on
			if err := scheduler.Sleep(ctx, fmt.Sprint("watch ", i), 70*time.Second); err != nil {
				return "", err
			}
		}
		return paid.Wait(ctx)
	}
}

// While nodes get a new release one by one, both go on with the same workflows. What has the same name is done once, what is new is done, and
// what the last release does not know any more is canceled.
func TestFlow_StepsChangeInARollingDeploy(t *testing.T) {
	var done effects
	deployed := make(map[string]bool)
	apitest.InBubble(t, func(id string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(flow, sells(deployed[id])), scheduler.WithHandler(act, done.act)}
	}, func(w *apitest.World) {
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
			if err := w.Make(id, cluster.Config{Peers: w.Peers()}).Start(w.Soon(time.Minute)); err != nil {
				t.Fatal(err)
			}
		}

		s := w.Nodes[names[0]]
		for _, id := range ids {
			if got, err := flow.Future(s, id).Wait(w.Soon(time.Hour)); got != "visa+" || err != nil {
				t.Errorf("got %q, %v", got, err)
			}
			got := make(map[string]string)
			for _, r := range apitest.Collect(t, s.Runs(scheduler.Linearizable(t.Context()), scheduler.RunFilter{Parent: id, Tasks: []string{act.Name()}})) {
				got[r.Step] = fmt.Sprint(r.State, " ", done.times(r.ID))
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
