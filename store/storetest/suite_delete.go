package storetest

import (
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// testDeleteRuns deletes a stored row, a row of the same flush, a step that the flush
// moves and rows that do not exist, and reuses a deleted ID.
func testDeleteRuns(t *testing.T, p Place) {
	t.Helper()
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	id := func(n uint64) store.RunID { return runID(start, n) }
	step := func(n uint64) *store.Run {
		r := finalRun(id(n), "step")
		r.Step = &store.Step{Parent: id(8), Root: id(9), Name: "s"}
		return r
	}
	f := flushes.next()
	for n := uint64(1); n <= 3; n++ {
		addFinal(f, finalRun(id(n), "old"), 0, false)
	}
	addFinal(f, step(5), 1, false)
	addFinal(f, step(6), 1, false)
	commit(t, b, f)

	f = flushes.next()
	remove := func(n uint64, part uint32) {
		f.Runs = append(f.Runs, store.ChangedRun{ID: id(n), Deleted: true, Segment: hourSegment(id(n), part)})
	}
	from := hourSegment(id(5), 1)
	f.Dropped = []store.SegmentKey{from}
	f.Keeps = map[store.SegmentKey]*store.Keep{from: {To: hourSegment(id(5), 2), Parents: map[store.RunID]struct{}{id(9): {}}}}
	addFinal(f, finalRun(id(4), "new"), 3, false)
	remove(1, 0)
	remove(3, 0)
	remove(4, 3)
	remove(5, 2)
	remove(7, 0)
	remove(7, 4)
	addFinal(f, finalRun(id(3), "new"), 0, false)
	commit(t, b, f)

	b = reopen(t, p, b)
	defer closeBackend(t, b)
	checkEqual(t, "final runs", dumpBackend(t, b).FinalRuns, []string{encode(step(6)), encode(finalRun(id(3), "new")), encode(finalRun(id(2), "old"))})
	if r, _, err := b.FinalRun(id(1)); r != nil || err != nil {
		t.Errorf("FinalRun() of a deleted run = %v, %v, want nothing", r, err)
	}
}
