package node

import (
	"errors"
	"testing"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// A reader of events that was away for too long is told, and one that has seen the first event there is misses nothing.
func TestJournal_SaysWhatIsGone(t *testing.T) {
	st := memstore.New(memstore.Options{JournalBytes: 1})
	read := func(after uint64) (rows int, err error) {
		for _, err := range journal(st, after) {
			if err != nil {
				return rows, err
			}
			rows++
		}
		return rows, nil
	}
	if n, err := read(7); n != 0 || err != nil {
		t.Fatalf("an empty journal, after 7: %d rows, %v", n, err)
	}

	f := &store.Flush{Meta: store.Meta{Format: store.FormatLevel, Level: store.FormatLevel, Index: 20, Term: 1}}
	for index := uint64(2); index <= 20; index += 3 { // as much as a row may be is kept of them: the last one
		f.Events = append(f.Events, store.PackedEvents{Index: index, Data: make([]byte, 1)})
	}
	if err := st.Commit(f, nil); err != nil {
		t.Fatal(err)
	}
	for after, want := range map[uint64]int{0: 1, 1: -1, 17: -1, 18: -1, 19: 1, 20: 0, 30: 0} {
		if rows, err := read(after); errors.Is(err, store.ErrNotFound) != (want < 0) || want >= 0 && (rows != want || err != nil) {
			t.Errorf("after %d: got %d rows, %v, want %d (-1: ErrNotFound)", after, rows, err, want)
		}
	}
}

// A deploy interrupts the retry of a step. Who asks why that takes so long wants its last error, and not to hear of the deploy.
func TestAgainReason_LeavesOutInterruptions(t *testing.T) {
	step := &store.Run{Failures: 1, Step: &store.Step{Name: "salary"}, More: &store.RunMore{Attempts: []store.Attempt{
		{Number: 1, Outcome: store.OutcomeFailed, Error: "bank closed"},
		{Number: 2, Outcome: store.OutcomeInterrupted, Error: "shutdown"},
	}}}
	if got, want := againReason(step), `; retrying "salary" after attempt 1: bank closed`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
