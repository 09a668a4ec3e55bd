package node

import (
	"errors"
	"testing"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

func TestStoredEvents_ReportsDeletedRange(t *testing.T) {
	st := memstore.New(memstore.Options{JournalBytes: 1})
	read := func(after uint64) (rows int, err error) {
		for _, err := range storedEvents(st, after) {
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
	for index := uint64(2); index <= 20; index += 3 { // only the last row is retained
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

func TestRetryReason_IgnoresInterruptions(t *testing.T) {
	step := &store.Run{Failures: 1, Step: &store.Step{Name: "salary"}, More: &store.RunMore{Attempts: []store.Attempt{
		{Number: 1, Outcome: store.OutcomeFailed, Error: "bank closed"},
		{Number: 2, Outcome: store.OutcomeInterrupted, Error: "shutdown"},
	}}}
	if got, want := retryReason(step), `; retrying "salary" after attempt 1: bank closed`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
