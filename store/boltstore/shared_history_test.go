package boltstore_test

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store/boltstore"
)

func snapshotFor(t *testing.T, leader, follower *boltstore.Store) *bytes.Buffer {
	t.Helper()
	summary, err := follower.HistorySummary()
	noError(t, err)
	var snapshot bytes.Buffer
	_, _, err = leader.BackupFor(&snapshot, summary)
	noError(t, err)
	return &snapshot
}

// sameOrders returns two stores with the same runs in different files and buckets.
func sameOrders(t *testing.T) (leader, follower *orderBook) {
	t.Helper()
	leader, follower = newOrderBook(t, t.TempDir()), newOrderBook(t, t.TempDir())
	leader.sealFile(1, 60, 1)
	leader.retry(7)
	leader.sealFile(60, 100, 1)
	follower.finish(1, 30, 1)
	follower.retry(7)
	follower.sealFile(30, 80, 1)
	follower.finish(80, 100, 1)
	return leader, follower
}

func TestBackupFor_OmitsRunsThatTheReceiverHas(t *testing.T) {
	leader, follower := sameOrders(t)
	own := sealedPaths(follower.dir)
	const nextHour = 4_000_000_000
	leader.sealFile(nextHour, nextHour+10, 1)

	noError(t, follower.s.Restore(snapshotFor(t, leader.s, follower.s)))
	noError(t, follower.s.MaintainNow(t.Context()))
	leader.check(follower.s)
	if files := sealedPaths(follower.dir); len(files) != 2 || files[0] != own[0] {
		t.Errorf("files: %v, want %v and the next hour's", files, own)
	}
	follower.restart()
	leader.check(follower.s)
}

func TestLongBackupFor_SendsWhatDiffersOrIsCorrupt(t *testing.T) {
	for name, change := range map[string]func(leader, follower *orderBook){
		"retried on the leader":  func(leader, _ *orderBook) { leader.retry(50) },
		"finished on the leader": func(leader, _ *orderBook) { leader.finish(100, 101, 1) },
		"missing file":           func(_, follower *orderBook) { noError(follower.t, os.Remove(sealedPaths(follower.dir)[0])) },
		"corrupt bucket":         func(_, follower *orderBook) { noError(follower.t, follower.s.BreakHistory()) },
	} {
		t.Run(name, func(t *testing.T) {
			leader, follower := sameOrders(t)
			change(leader, follower)
			noError(t, follower.s.Restore(snapshotFor(t, leader.s, follower.s)))
			leader.check(follower.s)
		})
	}
}

func TestRestore_RejectsSnapshotForOtherHistory(t *testing.T) {
	leader, follower := sameOrders(t)
	snapshot := snapshotFor(t, leader.s, follower.s).Bytes()
	follower.retry(50)
	for _, b := range []*orderBook{follower, newOrderBook(t, t.TempDir())} {
		if err := b.s.Restore(bytes.NewReader(snapshot)); err == nil || errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("got %v, want an error that is not corruption", err)
		}
		b.check(b.s)
	}
}

// The follower applies the same entries, but flushes and seals at other points, and stops early.
func TestLongBackupFor_MatchesGeneratedHistories(t *testing.T) {
	shrinkThresholds(t)

	// Only some histories let the follower keep a file, so continue until one has.
	const maxRounds = 20
	kept, rounds := 0, uint64(thorough.Rounds(t, 2, maxRounds))
	for seed := uint64(0); seed < rounds || kept == 0 && seed < maxRounds; seed++ {
		leader, follower := newMirror(t, t.TempDir(), 30+seed), newMirror(t, t.TempDir(), 30+seed)
		for range 6 {
			leader.advance(40)
			follower.advance(15)
			noError(t, errors.Join(leader.s.SealAll(t.Context()), follower.s.SealAll(t.Context())))
			follower.advance(25)
		}
		leader.advance(int(seed)*5 + 1)

		own := sealedPaths(follower.dir)
		noError(t, follower.s.Restore(snapshotFor(t, leader.s, follower.s)))
		leader.check(follower.s)
		noError(t, follower.s.Sweep())
		kept += len(slices.DeleteFunc(sealedPaths(follower.dir), func(path string) bool { return !slices.Contains(own, path) }))
		noError(t, follower.s.Purge(t.Context()))
		leader.check(follower.s)
	}
	if kept == 0 {
		t.Error("no follower kept a file")
	}
}
