package combinations_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// The million seeds from firstOutageSeed execute runs only on remote workers, and disconnect
// them for longer than their patience. Other seeds almost never produce a late result.
const firstOutageSeed = 1_000_000

// By default, only a long outage ends the lease of an attempt that cannot be repeated.
const briefOutage, longOutage = 30 * time.Second, 130 * time.Second

func hasOutages(seed uint64) bool { return seed/firstOutageSeed == 1 }

func TestLongCombinations_LateResults(t *testing.T) {
	for i := range thorough.Rounds(t, 2, 40) {
		runSeed(t, uint64(firstOutageSeed+i))
	}
}

func (p *plan) drawOutages(seed uint64) {
	if !hasOutages(seed) {
		return
	}
	p.drawn["partition"] = true
	for _, d := range []time.Duration{briefOutage, briefOutage, briefOutage, longOutage} {
		disconnect := func(w *world) { w.disconnectWorkers(d) }
		p.actions = slices.Insert(p.actions, 1+p.rng.IntN(len(p.actions)), action{20 * time.Millisecond, disconnect})
	}
}

func (w *world) disconnectWorkers(d time.Duration) {
	w.disturb(false, func() {
		w.note(nil, "all workers are disconnected")
		for _, from := range w.hosts {
			for _, to := range w.hosts {
				w.net.SetCut(from.name, to.name, from.remote != to.remote)
			}
		}
		time.Sleep(d)
		w.net.Heal()
	})
}
