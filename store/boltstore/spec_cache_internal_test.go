package boltstore

import (
	"errors"
	"runtime"
	"testing"
	"weak"

	"github.com/escapement-go/scheduler/store"
)

// With more tenants than interning holds, each scanned run has its own copy of its options.
func TestCounters_ReleaseTheOptionsOfCountedRuns(t *testing.T) {
	scanned := &runCounter{q: new(store.Query), tally: make(store.Tally), groups: make(specCache[runCountGroupKey, *store.Counted])}
	finished := newRunCountsBuilder()
	unfinished, cache := new(unfinishedRunCounts), make(specCache[*store.Spec, *unfinishedRunCounterCache])
	for i := range unfinished.groups {
		unfinished.groups[i] = make(map[unfinishedRunGroupKey]*unfinishedRunCounter)
	}

	var first weak.Pointer[store.Spec]
	runs := maxCachedSpecs.Get() + 10
	for i := range runs {
		r := &encodedRun{id: make([]byte, len(store.RunID{})), decodedSpec: &store.Spec{Task: "digest"}}
		if i == 0 {
			first = weak.Make(r.decodedSpec)
		}
		counted := scanned.add(r, r.decodedSpec)
		if err := errors.Join(finished.add(r, nil), unfinished.add(new(runScanner), r, cache)); err != nil || !counted {
			t.Fatalf("run %d: got counted %t and error %v, want it counted", i, counted, err)
		}
	}

	runtime.GC()
	if first.Value() != nil {
		t.Error("the options of the first run are still in memory")
	}
	runtime.KeepAlive([]any{scanned, finished, cache})

	var got [3]int
	for i, tally := range []store.Tally{scanned.tally, finished.tallies[0]} {
		for _, n := range tally {
			got[i] += int(n.N)
		}
	}
	for _, n := range unfinished.groups[0] {
		got[2] += int(n.due)
	}
	if got != [3]int{runs, runs, runs} {
		t.Errorf("got the counts %v, want %d each", got, runs)
	}
}
