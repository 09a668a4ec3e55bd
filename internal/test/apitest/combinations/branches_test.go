package combinations_test

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/escapement-go/scheduler"
)

// drawBranches gives branches to some workflows. It has its own generator, so the rest of a
// seed's plan does not depend on it.
func (p *plan) drawBranches(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 29))
	if rng.IntN(2) == 0 || slices.Contains(seedsWithoutBranches, seed) {
		return
	}
	for _, c := range p.calls {
		if len(c.steps) > 0 && rng.IntN(4) > 0 {
			c.branches, p.drawn["branches"] = true, true
		}
	}
}

// A branchGroup awaits each step of one execution in a branch of its own.
type branchGroup struct {
	world     *world
	execution *execution

	futures []scheduler.Future[scheduler.None]
	seen    string // the names of the steps, as their waits returned; shared without a lock
}

// start calls finish in a new branch.
func (g *branchGroup) start(ctx context.Context, name string, finish func() error) {
	g.futures = append(g.futures, scheduler.Go(ctx, name, func(ctx context.Context) (scheduler.None, error) {
		if err := finish(); err != nil {
			return scheduler.None{}, err
		}
		g.seen += name + ";"
		return scheduler.None{}, g.recordSequence(ctx, name)
	}))
}

// recordSequence stores what the branches have seen so far, which each replay must see again.
func (g *branchGroup) recordSequence(ctx context.Context, name string) error {
	w, x, seen, replayed := g.world, g.execution, g.seen, true
	stored, err := scheduler.Step(ctx, name+" sequence", func(context.Context) (string, error) {
		replayed = false
		return seen, nil
	})
	if err == nil && replayed {
		w.locked(func() { x.sequences = append(x.sequences, replayedSequence{stored, seen}) })
	}
	return err
}

// join waits for the branches, if there are any. They count as one wait of the handler.
func (g *branchGroup) join(ctx context.Context) error {
	if len(g.futures) == 0 {
		return nil
	}
	return g.world.wait(g.execution, func() error {
		_, err := scheduler.WaitAll(ctx, g.futures)
		return err
	})
}

// waitForStep is [world.wait] for code that may run in a branch.
func (w *world) waitForStep(x *execution, f func() error) error {
	if x.call.branches {
		return f()
	}
	return w.wait(x, f)
}

type replayedSequence struct{ stored, seen string }

// checkBranches checks that replays ran the branches in their first order.
func (w *world) checkBranches() {
	for _, x := range w.executions {
		if len(x.run.changesOf()) > 0 || w.uncertain { // a manual retry may change it
			continue
		}
		for _, s := range x.sequences {
			w.coverage["replayed branches"]++
			if s.seen != s.stored {
				w.violateLocked("branches", "%v saw %q, but %q before", x, s.seen, s.stored)
			}
		}
	}
}
