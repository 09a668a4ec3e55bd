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
	for range 4 {
		p.actions = slices.Insert(p.actions, 1+p.rng.IntN(len(p.actions)), action{20 * time.Millisecond, (*world).disconnectWorkers})
	}
}

func (w *world) disconnectWorkers() {
	w.disturb(false, func() {
		w.note(nil, "all workers are disconnected")
		for _, from := range w.hosts {
			for _, to := range w.hosts {
				w.net.SetCut(from.name, to.name, from.remote != to.remote)
			}
		}
		time.Sleep(30 * time.Second)
		w.net.Heal()
	})
}
