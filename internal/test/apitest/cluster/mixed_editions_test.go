package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A stockMove loses its note in JSON, so only a node without the edition accepts one with a note.
type stockMove struct {
	Name string
	note string
}

// Each node in turn crashes, and returns with the other edition, while all accept and execute workflows.
func TestLongEdition_MixedClusterLosesNothing(t *testing.T) {
	var (
		move     = scheduler.NewJob[stockMove]("move", scheduler.Timeout(time.Minute))
		transfer = scheduler.NewJob[stockMove]("transfer", scheduler.Timeout(time.Minute))

		mu    sync.Mutex
		moved = make(map[string]bool)
	)
	handlers := []scheduler.Option{
		scheduler.WithFunc(move, func(_ context.Context, m stockMove) error {
			time.Sleep(time.Second)
			mu.Lock()
			defer mu.Unlock()
			moved[m.Name] = true
			return nil
		}),
		scheduler.WithFunc(transfer, func(ctx context.Context, m stockMove) error {
			out := move.Step(ctx, "out", stockMove{Name: "out " + m.Name})
			move.Step(ctx, "back", stockMove{Name: "back " + m.Name}, scheduler.Undo(), scheduler.Needs(out))
			if err := scheduler.Sleep(ctx, "transit", time.Minute); err != nil {
				return err
			}
			return apitest.ErrOf(move.Step(ctx, "in", stockMove{Name: "in " + m.Name}, scheduler.Needs(out)).Wait(ctx))
		}),
	}

	named := map[string]bool{"a": true}
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if named[id] {
			return append([]scheduler.Option{withEdition}, handlers...)
		}
		return handlers
	}, func(w *apitest.SimCluster) {
		t, want := w.T, make(map[string]bool)
		var runs []scheduler.RunID
		for round, restarted := range w.IDs {
			for _, id := range w.IDs {
				for _, note := range []string{"", "fragile"} {
					name := fmt.Sprint(round, id, note)
					f, err := transfer.Enqueue(t.Context(), w.Nodes[id], stockMove{name, note})
					if named[id] && note != "" { // regardless of which node is the leader
						apitest.WantErr(t, name, err, scheduler.ErrInvalid)
						continue
					}
					apitest.NoError(t, err)
					runs, want["out "+name], want["in "+name] = append(runs, f.ID()), true, true
				}
			}

			time.Sleep(500 * time.Millisecond)
			w.Kill(restarted)
			named[restarted] = !named[restarted]
			time.Sleep(15 * time.Second)
			apitest.NoError(t, w.NewNode(restarted, cluster.Config{Peers: w.Peers()}).Start(t.Context()))
			time.Sleep(5 * time.Second)
		}

		time.Sleep(3 * time.Minute)
		for _, id := range runs {
			apitest.WantState(t, w.Nodes["a"], id, scheduler.Succeeded)
		}
		mu.Lock()
		defer mu.Unlock()
		apitest.WantEqual(t, "moves", moved, want)
	})
}
