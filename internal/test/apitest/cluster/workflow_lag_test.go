package cluster_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A node with a slow disk may receive a step before it has applied the step's
// dependencies. That must not use up the step's only attempt.
func TestLongWorkflow_StepOnLaggingNode(t *testing.T) {
	last := scheduler.NewTask[string, string]("last", apitest.ExactBackoff(0, 1))
	join := scheduler.NewTask[[]scheduler.Future[string], string]("join", apitest.ExactBackoff(0, 1))
	both := scheduler.NewTask[string, string]("both", apitest.ExactBackoff(0, 1))
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if id == "a" {
			return []scheduler.Option{
				scheduler.WithHandler(last, apitest.Echoes),
				scheduler.WithHandler(join, func(ctx context.Context, in []scheduler.Future[string]) (string, error) {
					all, err := scheduler.WaitAll(ctx, in)
					if err != nil {
						return "", err
					}
					return all[0], nil
				}),
			}
		}
		return []scheduler.Option{
			scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithHandler(both, func(ctx context.Context, in string) (string, error) {
				first := apitest.Echo.Step(ctx, "first", in)
				from, with := last.From(ctx, "last", first), join.Step(ctx, "join", []scheduler.Future[string]{first})
				if _, err := from.Wait(ctx); err != nil {
					return "", err
				}
				return with.Wait(ctx)
			}),
		}
	}, func(w *apitest.SimCluster) {
		t := w.T
		if w.Leader() == "a" { // a leader cannot lag
			w.Isolate("a")
			time.Sleep(20 * time.Second)
			w.Net.Heal()
		}
		time.Sleep(3 * time.Second) // let all nodes connect
		w.Disk("a").SetLatency(300*time.Millisecond, 0)
		got, err := apitest.Enqueue(t, w.Nodes["b"], both, "x").Wait(w.Timeout(time.Minute))
		if got != "x" || err != nil {
			t.Errorf("got %q, %v; want %q", got, err, "x")
		}
		w.Disk("a").SetLatency(time.Millisecond, 0)
	})
}
