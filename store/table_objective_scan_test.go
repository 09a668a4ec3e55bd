package store_test

import (
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// countedRuns returns the number of unfinished runs that each objective counts.
func countedRuns(s *store.State) map[string]int64 {
	const never = math.MaxInt64 / 2
	counts, objectives := make(map[string]int64), storeops.Table.Objectives(s)
	for task := range objectives.Tasks() {
		facts := objectives.Facts(task, never, never)
		facts.Summary = objective.NewSummary(objective.Target{Within: 1}, 1, 0)
		_, f := objective.Judge(objective.Verdict{}, facts)
		counts[task] = f.Overdue
	}
	return counts
}

func TestLongObjectiveScan_CountsRunsThatChangeMeanwhile(t *testing.T) {
	draws := 0
	t.Cleanup(threshold.Shrink(func(int) int { draws++; return draws % 2 })) // the least of each limit

	var compared int64
	for seed := range uint64(thorough.Rounds(t, 3, 30)) {
		rng, r := rand.New(rand.NewPCG(seed, 1)), newEvictingReplica()
		for i, data := range entries(t, seed, 1000) {
			wasScanning := storeops.Table.Objectives(r.State).Scanning()
			r.Apply(uint64(i+1), 1, decode(t, data))
			r.advance(t, rng.IntN(flushStages))
			if !wasScanning || storeops.Table.Objectives(r.State).Scanning() {
				continue
			}

			r.advance(t, 2*flushStages)
			img, err := r.backend.Image()
			loaded := store.NewEvictingState(r.eviction)
			if err := errors.Join(err, loaded.Load(img)); err != nil {
				t.Fatal(err)
			}
			got, want := countedRuns(r.State), countedRuns(loaded)
			if !maps.Equal(got, want) {
				t.Fatalf("seed %d, entry %d: the scan counted %v, want %v as after a restart", seed, i+1, got, want)
			}
			for _, n := range got {
				compared += n
			}
		}
	}
	if compared == 0 {
		t.Error("no scan over several entries found a run")
	}
	t.Log("runs compared:", compared)
}
