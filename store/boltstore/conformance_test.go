package boltstore_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/storetest"
)

// dataDir implements storetest.Place.
type dataDir string

func (f dataDir) Open(tb testing.TB, b storetest.Bounds) storetest.Backend {
	tb.Helper()
	s, err := boltstore.Open(string(f), boltstore.Options{JournalBytes: b.JournalBytes})
	if err != nil {
		tb.Fatalf("Open: %v", err)
	}
	return s
}

func TestLongStore_Conformance(t *testing.T) {
	boltstore.UseSmallLimits(t)
	storetest.Test(t, func(tb testing.TB) storetest.Place {
		tb.Helper()
		return dataDir(tb.TempDir())
	})
}

// A sealingDir opens stores that seal and purge all the time.
type sealingDir string

func (f sealingDir) Open(tb testing.TB, b storetest.Bounds) storetest.Backend {
	tb.Helper()
	return &sealingStore{Store: dataDir(f).Open(tb, b).(*boltstore.Store), tb: tb}
}

type sealingStore struct {
	*boltstore.Store
	tb      testing.TB
	commits int
}

func (s *sealingStore) Commit(f *store.Flush, configuration []byte) error {
	if err := s.Store.Commit(f, configuration); err != nil {
		return err
	}
	switch s.commits++; {
	case s.commits > 32 && s.commits%32 > 1: // the longest tests would be slow
		return nil
	case s.commits%16 == 0:
		return s.Purge(s.tb.Context())
	case s.commits <= 4 || s.commits%4 == 1:
		return s.SealAll(s.tb.Context())
	}
	return s.MaintainNow(s.tb.Context())
}

func TestLongStore_ConformanceWhileSealing(t *testing.T) {
	boltstore.UseSmallLimits(t)
	t.Cleanup(threshold.Shrink(func(n int) int { return n - 1 })) // the least values would make it slow
	storetest.Test(t, func(tb testing.TB) storetest.Place {
		tb.Helper()
		return sealingDir(tb.TempDir())
	})
}
