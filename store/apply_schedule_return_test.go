package store_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestPutSchedule_RecreatesWithOnlyItsOwnRuns(t *testing.T) {
	for level, want := range map[uint16][]store.RunID{
		store.Level8: {id(1), id(2)}, // as released
		store.Level9: {id(2)},
	} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			m := newMachineAt(t, level)
			m.mustApply(put(minute, epoch+minute))
			for _, run := range []store.RunID{id(1), id(2)} {
				m.mustApply(store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: "s", Run: run}})
			}
			m.mustApply(lease(id(1), id(2)))
			m.mustApply(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "s"}})
			m.complete(id(1))
			m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))

			m.mustApply(put(minute, epoch+minute))
			if got := m.s.Schedule("s").Live; !slices.Equal(got, want) {
				t.Errorf("unfinished runs = %v, want %v", got, want)
			}
		})
	}
}
