package boltstore_test

import (
	"testing"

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

func TestStore_Conformance(t *testing.T) {
	boltstore.UseSmallLimits(t)
	storetest.Test(t, func(tb testing.TB) storetest.Place {
		tb.Helper()
		return dataDir(tb.TempDir())
	})
}
