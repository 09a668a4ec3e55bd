package store_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/store"
)

// complete reports that a leased run has succeeded.
func (m *machine) complete(run store.RunID) {
	m.tb.Helper()
	m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
		Session: 1, Reports: []store.Report{{Run: run, Fence: m.s.LiveRun(run).Fence, Outcome: store.OutcomeSucceeded}},
	}})
}

// history filters the run numbers to those with an unflushed final row.
func (m *machine) history(numbers ...uint64) (found []uint64) {
	for _, n := range numbers {
		if r := m.s.Run(id(n)); r != nil && r.State.Final() {
			found = append(found, n)
		}
	}
	return found
}

func TestPrune_RetainsOnlyStepsOfLiveWorkflows(t *testing.T) {
	for _, flushed := range []bool{false, true} {
		t.Run(fmt.Sprint("flushed ", flushed), func(t *testing.T) {
			m := newMachine(t)
			m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2)}, store.NewRun{ID: id(3)}, store.NewRun{ID: id(4)}))
			m.mustApply(lease(id(1), id(2), id(3), id(4)))
			m.mustApply(store.Command{Kind: store.KindAddSteps, Steps: &store.AddSteps{
				Run: id(1), Fence: m.s.LiveRun(id(1)).Fence, Specs: [][]byte{mail.Encode()},
				Steps: []store.NewStep{{Run: store.NewRun{ID: id(5)}, Step: store.Step{Name: "s", Kind: store.StepValue}}},
			}})
			m.complete(id(2))
			m.complete(id(3))
			m.complete(id(4))

			var first *store.Flush
			if flushed { // the flush is in progress during the prune
				first = m.s.TakeFlush()
			}
			segment := func() store.SegmentKey {
				for seg := range m.s.Segments() {
					if seg.Kind == store.RunSegment {
						return seg.Key()
					}
				}
				return store.SegmentKey{}
			}
			at := segment()
			prune := func() {
				m.mustApply(store.Command{Kind: store.KindPrune, Prune: &store.Prune{Segments: []store.SegmentKey{segment()}}})
			}
			prune()
			if diff := cmp.Diff([]uint64{5}, m.history(2, 3, 4, 5)); diff != "" {
				t.Errorf("history -want +got:\n%s", diff)
			}
			left := segment()
			if left.Part != at.Part+1 || !m.s.Pinned(left) {
				t.Errorf("retained segment = %+v, pinned = %v, want the next part, pinned", left, m.s.Pinned(left))
			}
			prune() // no effect on a pinned segment
			if segment() != left || len(m.history(5)) != 1 {
				t.Error("a second prune has dropped the step")
			}

			m.complete(id(1))
			prune()
			if segment() != (store.SegmentKey{}) || len(m.history(5)) != 0 {
				t.Errorf("segment %+v outlived its workflow", segment())
			}
			if first != nil {
				m.s.Flushed(first)
			}
			f := m.s.TakeFlush()
			if diff := cmp.Diff([]store.SegmentKey{at, left}, f.Dropped); diff != "" {
				t.Errorf("dropped -want +got:\n%s", diff)
			}
		})
	}
}
