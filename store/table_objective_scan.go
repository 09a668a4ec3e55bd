package store

import (
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// objectiveScanStep is the number of runs that an [objectiveScan] visits with each log entry.
var objectiveScanStep = threshold.New(8192, 2)

// An objectiveScan counts the unfinished runs for the objectives that are new or need finer
// buckets. It visits them by ascending ID over several log entries, so that a large backlog does
// not pause dispatch. Its progress is not stored: a state that is loaded counts all runs at once.
type objectiveScan struct {
	reached  RunID
	unpacked runIDHeap // has each run after reached that may not be packed
	added    int       // runs included since the last step, which the next one makes up for
}

// startScan replaces any scan in progress.
func (t *objectiveTable) startScan(runs *runTable) {
	for _, tracker := range t.byTask { // order does not matter
		if tracker.partial {
			tracker.unfinished = [2]objective.Unfinished{}
		}
	}
	t.scan = &objectiveScan{unpacked: runs.decodedAfter(RunID{}, RunID.Compare)}
}

// continueScan performs one step of the scan, if there is one.
func (t *objectiveTable) continueScan(runs *runTable) {
	scan := t.scan
	if scan == nil {
		return
	}

	left := objectiveScanStep.Get() + scan.added
	scan.added = 0
	for r := range runs.mergeRuns(scan.reached, &scan.unpacked, runs.packed.appendAfter) {
		if r.ID == scan.reached { // it was included twice
			continue
		}
		scan.reached = r.ID
		if tracker := t.byTask[r.Spec.Task]; tracker != nil && tracker.partial {
			t.add(tracker, r)
		}
		left--
		if left == 0 {
			return
		}
	}

	t.scan = nil
	for _, tracker := range t.byTask { // order does not matter
		tracker.partial = false
	}
}

// counts reports whether the changes of a run must update tracker. Otherwise the scan will count it.
func (t *objectiveTable) counts(tracker *objectiveTracker, id RunID) bool {
	return !tracker.partial || id.Compare(t.scan.reached) <= 0
}

// include makes the scan visit a run that is being added, unless it has passed it.
func (s *objectiveScan) include(id RunID) {
	if id.Compare(s.reached) > 0 {
		s.unpacked.push(id)
		s.added++
	}
}
