package boltstore_test

import (
	"errors"
	"testing"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func TestEvents_ReportsRowsTrimmedDuringRead(t *testing.T) {
	s, err := boltstore.Open(t.TempDir(), boltstore.Options{JournalBytes: 200_000})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	commit := func(size int, indexes ...uint64) {
		t.Helper()
		f := &store.Flush{Meta: store.Meta{Format: store.FormatLevel, Level: store.FormatLevel, Index: indexes[len(indexes)-1], Term: 1}}
		for _, index := range indexes {
			f.Events = append(f.Events, store.PackedEvents{Index: index, Data: make([]byte, size)})
		}
		mustCommit(t, s, f)
	}
	var many []uint64
	for index := range uint64(2000) { // more than one chunk
		many = append(many, index+1)
	}
	commit(1, many...)

	rows := 0
	for e, err := range s.Events(0) {
		if errors.Is(err, store.ErrNotFound) && rows > 0 && rows < len(many) {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if rows++; rows == 1 {
			commit(300_000, 5000, 5002) // each exceeds JournalBytes
		}
		if e.Index > uint64(len(many)) {
			t.Fatalf("after %d rows got entry %d, want ErrNotFound", rows-1, e.Index)
		}
	}
	t.Errorf("listing ended after %d rows without an error", rows)
}
