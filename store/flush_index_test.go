package store_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// finishedDueTimes returns the due times of the given finished runs, or -1 if not found.
func (m *machine) finishedDueTimes(numbers ...uint64) (due []int64) {
	for _, n := range numbers {
		if r := m.s.Run(id(n)); r != nil && r.State.Final() {
			due = append(due, r.Due-epoch)
		} else {
			due = append(due, -1)
		}
	}
	return due
}

// finished returns the unflushed finished runs.
func (m *machine) finished() map[store.RunID]bool {
	list := make(map[store.RunID]bool)
	for u := range m.s.UnflushedRuns() {
		if u.Run != nil && u.Run.State.Final() {
			list[u.ID] = true
		}
	}
	return list
}

// A run that finished several times is returned with its latest record.
func TestState_ServesFinishedRunsUntilDurable(t *testing.T) {
	m := newMachine(t)
	end := func(n uint64) {
		m.mustApply(enqueue(mail, store.NewRun{ID: id(n), Clock: store.Wall, Due: epoch + int64(m.index)}))
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(n)}})
	}
	want := func(when string, want ...int64) {
		t.Helper()
		if got := m.finishedDueTimes(1, 2, 3); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", when, got, want)
		}
		known := 3 - len(slices.DeleteFunc(slices.Clone(want), func(due int64) bool { return due >= 0 }))
		if listed := m.finished(); len(listed) != known {
			t.Errorf("%s: %v are listed, want %d", when, listed, known)
		}
	}
	base := int64(m.index)
	end(1)
	end(2)
	want("ended", base, base+2, -1)
	f := m.s.TakeFlush()
	want("taken", base, base+2, -1)
	end(2)
	end(3)
	end(3)
	want("finished again", base, base+4, base+8)
	m.s.Flushed(f)
	want("the first are durable", -1, base+4, base+8)
	m.s.Flushed(m.s.TakeFlush())
	want("all are durable", -1, -1, -1)
}

func TestState_HidesPrunedUnflushedRuns(t *testing.T) {
	for _, taken := range []bool{false, true} {
		m := newMachine(t)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})
		if taken {
			m.s.TakeFlush()
		}
		m.mustApply(store.Command{Kind: store.KindPrune, Prune: &store.Prune{Segments: []store.SegmentKey{slices.Collect(m.s.Segments())[0].Key()}}})
		if r := m.s.Run(id(1)); r != nil {
			t.Errorf("taken %v: got %+v, want nothing", taken, r)
		}
		if listed := m.finished(); len(listed) > 0 {
			t.Errorf("taken %v: %v are listed", taken, listed)
		}
	}
}
