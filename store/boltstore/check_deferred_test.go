package boltstore_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

var deferring = boltstore.Options{JournalBytes: 20_000, DeferChecks: true}

// openDeferring opens a store that has skipped some buckets. Thresholds must be shrunk.
func openDeferring(t *testing.T, dir string) *boltstore.Store {
	t.Helper()
	s, err := boltstore.Open(dir, deferring)
	noError(t, err)
	t.Cleanup(func() { _ = s.Close() })
	if s.ChecksPassed() {
		t.Fatal("Open deferred no check")
	}
	return s
}

// nestedRoots returns the offset of the root page of each bucket in parent that has one.
func nestedRoots(t *testing.T, dir, parent string) (offsets []int) {
	t.Helper()
	db, err := bbolt.Open(stateFile(dir), 0o600, &bbolt.Options{ReadOnly: true})
	noError(t, err)
	defer db.Close()
	noError(t, db.View(func(tx *bbolt.Tx) error {
		b := tx.Bucket([]byte(parent))
		return b.ForEachBucket(func(name []byte) error {
			if root := b.Bucket(name).Root(); root != 0 {
				offsets = append(offsets, int(root)*db.Info().PageSize)
			}
			return nil
		})
	}))
	if len(offsets) == 0 {
		t.Fatalf("no bucket in %s has pages", parent)
	}
	return offsets
}

// makeCycle turns the page at offset into a branch that is its own child, which would
// overflow bbolt's stack.
func makeCycle(file []byte, offset int) {
	page, order := file[offset:], binary.NativeEndian
	order.PutUint16(page[8:], 1)   // branch
	order.PutUint16(page[10:], 1)  // elements
	order.PutUint32(page[16:], 16) // position of the key
	order.PutUint32(page[20:], 1)  // its size
	copy(page[24:], page[:8])
}

func TestLongDeferChecks_MatchesReferenceAcrossRestarts(t *testing.T) {
	shrinkThresholds(t)
	m := newMirror(t, t.TempDir(), 3)
	m.advance(200)
	for round := range 6 {
		noError(t, m.s.Close())
		m.s = openDeferring(t, m.dir)
		m.checkKilled()
		for range 4 {
			m.advance(10)
		}
		m.checkKilled()
		if round%2 == 1 {
			noError(t, m.s.FinishChecks(t.Context()))
			noError(t, m.s.MaintainNow(t.Context()))
			m.advance(10)
		}
		m.check(m.s)
	}
}

func TestDeferChecks_ContainsCorruptBucket(t *testing.T) {
	shrinkThresholds(t)
	source, ids, want, _ := populatedStore(t, 21)
	for parent, section := range map[string]string{"history": "final", "journal": "journal"} {
		t.Run(parent, func(t *testing.T) {
			file := mustRead(t, stateFile(source))
			for _, offset := range nestedRoots(t, source, parent) {
				makeCycle(file, offset)
			}
			dir := dirWith(t, file)
			if _, err := boltstore.Open(dir, boltstore.Options{}); !errors.Is(err, boltstore.ErrCorrupt) {
				t.Fatalf("Open with all checks: got %v, want ErrCorrupt", err)
			}

			s := openDeferring(t, dir)
			noError(t, s.Corruption())
			if err := s.FinishChecks(t.Context()); !errors.Is(err, boltstore.ErrCorrupt) || !errors.Is(s.Corruption(), boltstore.ErrCorrupt) {
				t.Errorf("background check: got %v and Corruption() = %v, want ErrCorrupt", err, s.Corruption())
			}
			if got := readAll(t, s, ids); got[section] != "corrupt" || got["live"] != want["live"] || !got.within(want) {
				t.Errorf("got %v, want %v with a corrupt %s", got, want, section)
			}
			_, _, backupErr := s.Backup(new(bytes.Buffer))
			for call, err := range map[string]error{"Backup": backupErr, "Verify": s.Verify(t.Context()), "Purge": s.Purge(t.Context())} {
				if !errors.Is(err, boltstore.ErrCorrupt) {
					t.Errorf("%s: got %v, want ErrCorrupt", call, err)
				}
			}

			// The pages below the corrupt ones are unreachable, and would look free to a scan.
			for i := range uint64(5) {
				mustCommit(t, s, flushOf(2000+i, 100*i, 100, 500))
			}
			s.BreakFile()
			if err := s.Commit(flushOf(3000, 1000, 1, 1), nil); !errors.Is(err, os.ErrClosed) {
				t.Errorf("Commit to a broken file: got %v, want os.ErrClosed", err)
			}
			wantUnchangedPages(t, source, file, mustRead(t, stateFile(dir)), parent)
		})
	}
}

// wantUnchangedPages checks that after equals before in the pages of parent's buckets in source.
func wantUnchangedPages(t *testing.T, source string, before, after []byte, parent string) {
	t.Helper()
	intact, size, order := mustRead(t, stateFile(source)), os.Getpagesize(), binary.NativeEndian
	for offsets := nestedRoots(t, source, parent); len(offsets) > 0; offsets = offsets[1:] {
		at := offsets[0]
		page := intact[at:]
		if end := at + size*int(1+order.Uint32(page[12:])); !bytes.Equal(before[at:end], after[at:end]) {
			t.Errorf("page %d was overwritten", at/size)
		}
		for i := 0; order.Uint16(page[8:]) == 1 && i < int(order.Uint16(page[10:])); i++ {
			offsets = append(offsets, size*int(order.Uint64(page[24+16*i:])))
		}
	}
}

func TestDeferChecks_FailsCommitToCorruptBucket(t *testing.T) {
	shrinkThresholds(t)
	source := t.TempDir()
	segment := store.SegmentKey{Kind: store.TickSegment}
	ticks := emptyFlush(1)
	for n := range int64(500) {
		ticks.Ticks = append(ticks.Ticks, store.TickRow{Segment: segment, Tick: store.Tick{Schedule: 1, From: n, To: n, Outcome: store.TickRan}})
	}
	s := mustOpen(t, source)
	noError(t, errors.Join(s.Commit(ticks, nil), s.Close()))
	file := mustRead(t, stateFile(source))
	makeCycle(file, nestedRoots(t, source, "ticks")[0])

	write, drop := emptyFlush(2), emptyFlush(2)
	write.Ticks, drop.Dropped = ticks.Ticks[:1], []store.SegmentKey{segment}
	for name, f := range map[string]*store.Flush{"write": write, "drop": drop} {
		dir := dirWith(t, file)
		s := openDeferring(t, dir)
		if err := readTicks(1, 0, 1000)(s); !errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("Ticks: got %v, want ErrCorrupt", err)
		}
		if err := s.Commit(f, nil); !errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrCorrupt", name, err)
		}
		wantUnchangedPages(t, source, file, mustRead(t, stateFile(dir)), "ticks")
	}
}

func TestLongDeferChecks_DetectsWhatOpenWould(t *testing.T) {
	shrinkThresholds(t)
	dir, ids, now, before := populatedStore(t, 22)
	whole := mustRead(t, stateFile(dir))
	size := int64(len(whole))
	whole = trimZeroPages(whole)
	roots := append(nestedRoots(t, dir, "history"), nestedRoots(t, dir, "journal")...)

	rng, late := rand.New(rand.NewPCG(1, 2)), 0
	for range thorough.Rounds(t, 40, 500) {
		at := rng.IntN(len(whole)/pageSize) * pageSize
		if rng.IntN(2) == 0 {
			at = roots[rng.IntN(len(roots))]
		}
		at += rng.IntN(48)
		changed := bytes.Clone(whole)
		changed[at] ^= 1 << rng.IntN(8)
		writeFile(t, stateFile(dir), changed, size)

		s, want := boltstore.Open(dir, boltstore.Options{})
		if want == nil {
			noError(t, s.Close())
		}
		s, got := boltstore.Open(dir, deferring)
		if got == nil {
			if read := readAll(t, s, ids); !read.within(now) && (at >= 2*pageSize || !read.within(before)) {
				t.Errorf("byte %d changed: got %v, want %v", at, read, now)
			}
			if got = s.FinishChecks(t.Context()); got != nil {
				late++
			}
			noError(t, s.Close())
		} else if !bytes.Equal(trimZeroPages(mustRead(t, stateFile(dir))), changed) {
			t.Errorf("byte %d changed: Open modified a file that it rejected", at)
		}
		if errors.Is(got, boltstore.ErrCorrupt) != errors.Is(want, boltstore.ErrCorrupt) {
			t.Errorf("byte %d changed: got %v, want %v", at, got, want)
		}
	}
	if late == 0 {
		t.Error("no corruption was found after Open")
	}
}

func TestDeferChecks_LeavesNewerFileUnchanged(t *testing.T) {
	shrinkThresholds(t)
	dir := t.TempDir()
	noError(t, mustOpen(t, dir).Close())
	breakRow(t, dir, "format", 1, []byte{99, 0})
	before := mustRead(t, stateFile(dir))
	if _, err := boltstore.Open(dir, deferring); !errors.Is(err, boltstore.ErrNewer) || !bytes.Equal(mustRead(t, stateFile(dir)), before) {
		t.Errorf("got %v, want ErrNewer and an unchanged file", err)
	}
}

// A power loss may keep any of the pages that Open writes, or part of the meta page.
func TestLongDeferChecks_SurvivesPowerLossDuringOpen(t *testing.T) {
	shrinkThresholds(t)
	dir, ids, want, _ := populatedStore(t, 23)
	before := mustRead(t, stateFile(dir))
	noError(t, openDeferring(t, dir).Close())
	after := mustRead(t, stateFile(dir))

	for _, kept := range []int{0, 56, 72, 80} { // bytes of the new meta page
		file := bytes.Clone(after)
		for _, meta := range []int{0, pageSize} {
			copy(file[meta+kept:meta+pageSize], before[meta+kept:])
		}
		s, err := boltstore.Open(dirWith(t, file), deferring)
		noError(t, err)
		if diff := cmp.Diff(want, readAll(t, s, ids)); diff != "" {
			t.Errorf("%d bytes kept (-want +got):\n%s", kept, diff)
		}
		noError(t, errors.Join(s.Commit(flushOf(2000, 0, 100, 100), nil), s.Verify(t.Context()), s.Close()))
	}
}

func TestDeferChecks_MaintainReclaimsIdlePages(t *testing.T) {
	shrinkThresholds(t)
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		noError(t, drainedStore(t, dir).Close())
		s := openDeferring(t, dir)
		before := s.Stats().Bytes
		if got := s.Space().Reusable; got != 0 {
			t.Errorf("got %d reusable bytes, want 0", got)
		}

		go s.Maintain(t.Context(), func(err error) { t.Error(err) })
		time.Sleep(time.Minute)
		if got := s.Stats().Bytes; got > before/4 || !s.ChecksPassed() {
			t.Errorf("got %d bytes of %d, want a checked and compacted file", got, before)
		}
		noError(t, s.Close())
	})
}

// The disk fills up after the start or before it. The file's free pages have room for the commit.
func TestDeferChecks_ReusesFreePagesOnFullDisk(t *testing.T) {
	shrinkThresholds(t)
	for _, restart := range []bool{false, true} {
		dir := smallDisk(t)
		s := mustOpen(t, dir)
		drained := emptyFlush(2)
		for n := range uint64(500) {
			drained.Runs = append(drained.Runs, store.ChangedRun{ID: benchID(n), Gone: true})
		}
		noError(t, errors.Join(s.Commit(flushOf(1, 0, 500, 1000), nil), s.Commit(drained, nil), s.Close()))

		s = openDeferring(t, dir)
		was := readAll(t, s, nil)
		if err := os.WriteFile(filepath.Join(dir, "filler"), []byte(strings.Repeat("x", 4<<20)), 0o600); !errors.Is(err, errNoSpace) {
			t.Fatalf("fill the disk: got %v, want ENOSPC", err)
		}
		f := flushOf(3, 1000, 200, 1000)
		if restart {
			noError(t, s.Close())
			var err error
			s, err = boltstore.Open(dir, deferring)
			noError(t, err)
		} else if err := s.Commit(f, nil); !errors.Is(err, errNoSpace) {
			t.Fatalf("first Commit: got %v, want ENOSPC", err)
		}

		if got := readAll(t, s, nil); !maps.Equal(got, was) {
			t.Errorf("got %v, want %v", got, was)
		}
		noError(t, errors.Join(s.Commit(f, nil), s.Verify(t.Context()), s.Close()))
	}
}
