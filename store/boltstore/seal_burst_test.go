package boltstore_test

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// newBurstBook returns an orderBook whose store seals commits of more than a few runs.
func newBurstBook(t *testing.T) *orderBook {
	t.Helper()
	shrinkThresholds(t)
	b := newOrderBook(t, t.TempDir())
	b.s.SealBursts()
	return b
}

func TestCommit_SealsBurstsWhileMaintained(t *testing.T) {
	shrinkThresholds(t)
	synctest.Test(t, func(t *testing.T) {
		b := newOrderBook(t, t.TempDir())
		if b.finish(1, 40, 1); sealedPaths(b.dir) != nil {
			t.Error("sealed runs without Maintain")
		}
		go b.s.Maintain(t.Context(), func(err error) { t.Error(err) })
		synctest.Wait()

		stepsInCommit := 0
		b.s.OnStep(func(canCommit bool) {
			if !canCommit {
				stepsInCommit++
			}
		})
		b.finish(40, 80, 1)
		synctest.Wait()
		if stepsInCommit == 0 {
			t.Error("the commit sealed nothing")
		}
		b.check(b.s)
	})
}

func TestLongCommit_SealedBurstsMatchUnsealedHistory(t *testing.T) {
	shrinkThresholds(t)
	// Some seeds generate no commit that is large enough, so continue until one has.
	const maxSeeds = 10
	sealed, rounds := 0, uint64(thorough.Rounds(t, 1, maxSeeds))
	for seed := uint64(0); seed < rounds || sealed == 0 && seed < maxSeeds; seed++ {
		m := newMirror(t, t.TempDir(), 38+seed)
		m.s.SealBursts()
		for round := range 6 {
			before := len(sealedPaths(m.dir))
			m.advance(120)
			sealed += len(sealedPaths(m.dir)) - before
			m.check(m.s)
			if round%3 == 2 {
				noError(t, m.s.MaintainNow(t.Context()))
			}
		}
	}
	if sealed == 0 {
		t.Error("no commit sealed runs")
	}
}

func TestCommit_SealedBurstReplacesEarlierVersions(t *testing.T) {
	b := newBurstBook(t)
	b.finish(1, 20, 1)
	b.finish(20, 22, 1) // too few for a file
	if b.s.Space().HistoryBytes == 0 {
		t.Fatal("no run is in state.db")
	}
	b.commit(func(f *store.Flush) {
		for n := uint64(10); n < 30; n++ {
			addFinal(f, benchRun(n, benchSpec, []byte("second version"), true), false)
			b.ids = append(b.ids, benchID(n))
		}
	})
	if n := b.s.Space().HistoryBytes; n > 0 {
		t.Errorf("%d bytes of history are in state.db", n)
	}
	b.check(b.s)
}

// Replicas compare their histories by digest, however each one sealed them.
func TestCommit_SealedBurstIsIndexedLikeOtherFiles(t *testing.T) {
	b := newBurstBook(t)
	b.finish(1, 60, 1)
	noError(t, errors.Join(b.s.SealAll(t.Context()), b.ref.SealAll(t.Context())))
	got, err := b.s.HistorySummary()
	want, refErr := b.ref.HistorySummary()
	if noError(t, errors.Join(err, refErr)); !bytes.Equal(got, want) {
		t.Errorf("summary %x, want %x", got, want)
	}

	for _, q := range []store.Query{{Meta: []store.Pair{{Key: "order", Value: "7"}}}, {Key: "customer-7"}, {Unique: "invoice-7"}} {
		var found []store.RunID
		for r, err := range b.s.Runs(t.Context(), &q) {
			noError(t, err)
			found = append(found, r.ID)
		}
		if len(found) != 1 || found[0] != benchID(7) {
			t.Errorf("%+v: found %v, want %v", q, found, benchID(7))
		}
	}
}

func TestCommit_SealedBurstSurvivesKill(t *testing.T) {
	b := newBurstBook(t)
	b.finish(1, 20, 1)
	kills := 0
	b.s.OnStep(func(bool) {
		kills++
		b.checkKilled()
	})
	if b.finish(20, 40, 1); kills == 0 {
		t.Error("the commit sealed nothing")
	}
	b.checkKilled()
}

func TestCommit_KeepsBurstInDatabaseIfSealingFails(t *testing.T) {
	b := newBurstBook(t)
	noError(t, os.WriteFile(b.dir+"/history", nil, 0o600)) // in place of the directory
	b.finish(1, 40, 1)
	if b.s.Space().HistoryBytes == 0 {
		t.Error("no run is in state.db")
	}
	wantNoTempFiles(t, b.dir)
	b.check(b.s)
}

func TestCommit_RetryOfBurstAddsNoFiles(t *testing.T) {
	b := newBurstBook(t)
	f := &store.Flush{Meta: store.Meta{Format: store.FormatLevel, Level: store.FormatLevel, Index: 1}}
	for n := range uint64(40) {
		addFinal(f, benchRun(n, benchSpec, nil, true), false)
	}
	b.s.BreakFile()
	if err := b.s.Commit(f, nil); err == nil {
		t.Fatal("the commit succeeded")
	}
	left := len(sealedPaths(b.dir))
	noError(t, errors.Join(b.s.Commit(f, nil), b.ref.Commit(f, nil)))
	if now := len(sealedPaths(b.dir)); left == 0 || now != left {
		t.Errorf("%d files after the failure, and %d after the retry", left, now)
	}
	if noError(t, b.s.Sweep()); sealedPaths(b.dir) != nil {
		t.Error("the files of the failed commit remain")
	}
	b.check(b.s)
}

func TestCommit_SealsNoBurstAtLevel2(t *testing.T) {
	b := newBurstBook(t)
	b.commit(func(f *store.Flush) {
		f.Meta.Level = store.Level2
		for n := range uint64(40) {
			addFinal(f, benchRun(n, benchSpec, nil, true), false)
		}
	})
	if files := sealedPaths(b.dir); files != nil {
		t.Errorf("sealed %v", files)
	}
}
