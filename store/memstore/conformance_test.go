package memstore_test

import (
	"bytes"
	"testing"

	"github.com/escapement-go/scheduler/store/memstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

// memoryPlace simulates persistence by restoring a backup on each Open.
type memoryPlace struct{ s *memstore.Store }

// reopenableStore saves its content to its memoryPlace on Close.
type reopenableStore struct {
	*memstore.Store
	p      *memoryPlace
	closed bool
}

func (r *reopenableStore) Close() error {
	if r.closed {
		return nil
	}
	r.closed = true
	var copied bytes.Buffer
	if _, _, err := r.Backup(&copied); err != nil {
		return err
	}
	next := memstore.New(memstore.Options{})
	r.p.s = next
	if err := next.Restore(&copied); err != nil {
		return err
	}
	return r.Store.Close()
}

func (p *memoryPlace) Open(tb testing.TB, b storetest.Bounds) storetest.Backend {
	tb.Helper()
	s := memstore.New(memstore.Options{JournalBytes: b.JournalBytes})
	if p.s != nil {
		var copied bytes.Buffer
		if _, _, err := p.s.Backup(&copied); err != nil {
			tb.Fatalf("Backup: %v", err)
		}
		if err := s.Restore(&copied); err != nil {
			tb.Fatalf("Restore: %v", err)
		}
	}
	p.s = s
	return &reopenableStore{Store: s, p: p}
}

func TestLongStore_Conformance(t *testing.T) {
	storetest.Test(t, func(testing.TB) storetest.Place { return new(memoryPlace) })
}
