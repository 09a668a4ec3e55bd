//nolint:thelper // these are test bodies, so failures should report their own lines
package storetest

import (
	"bytes"
	"errors"
	"math"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

func testBackup(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	f := addAllRecordKinds(flushes.next())
	commit(t, b, f)
	want := dumpBackend(t, b)
	var backup bytes.Buffer
	meta, config, err := b.Backup(&backup)
	if err != nil || encode(&meta) != encode(&f.Meta) || string(config) != "configuration" {
		t.Fatalf("Backup() = %+v, %q, %v, want the last commit's metadata and configuration", meta, config, err)
	}

	later := flushes.next()
	addLive(later, liveRun(runID(start, 3), "later"))
	later.Tasks = []string{"later"}
	if err := b.Commit(later, []byte("later")); err != nil {
		t.Fatalf("Commit: %v", err)
	}

	if err := b.Restore(bytes.NewReader(backup.Bytes())); err != nil {
		t.Fatalf("Restore: %v", err)
	}
	checkEqual(t, "restored", dumpBackend(t, b), want)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	checkEqual(t, "backend contents after Restore and a restart", dumpBackend(t, b), want)
	commit(t, b, later)
	if got := b.Stats().LiveRuns; got != 2 {
		t.Errorf("LiveRuns after Restore and Commit = %d, want 2", got)
	}
}

func testCorruptBackup(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	f := addAllRecordKinds(flushes.next())
	commit(t, b, f)
	want := dumpBackend(t, b)
	var backup bytes.Buffer
	if _, _, err := b.Backup(&backup); err != nil {
		t.Fatalf("Backup: %v", err)
	}
	data := backup.Bytes()
	for _, size := range []int{0, 1, len(data) / 2, len(data) - 1} {
		if err := b.Restore(bytes.NewReader(data[:size])); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("Restore of %d bytes of %d: %v, want ErrCorrupt", size, len(data), err)
		}
	}

	for at := 3; at < len(data); at += 1 + len(data)/97 {
		changed := bytes.Clone(data)
		changed[at] ^= 0x40
		if err := b.Restore(bytes.NewReader(changed)); !errors.Is(err, store.ErrCorrupt) {
			t.Errorf("Restore with byte %d changed: %v, want ErrCorrupt", at, err)
		}
	}

	checkEqual(t, "backend contents after failed restores", dumpBackend(t, b), want)
}

func testClosed(t *testing.T, p Place) {
	b := p.Open(t, Bounds{})
	closeBackend(t, b)
	closeBackend(t, b)
	var flushes flushGenerator
	_, imageErr := b.Image()
	_, _, backupErr := b.Backup(new(bytes.Buffer))
	_, _, runErr := b.FinalRun(runID(start, 1))
	errs := map[string]error{
		"Image": imageErr, "Commit": b.Commit(flushes.next(), nil), "Backup": backupErr, "FinalRun": runErr,
		"Restore": b.Restore(new(bytes.Buffer)),
	}

	for _, err := range b.Runs(t.Context(), new(store.Query)) {
		errs["Runs"] = err
	}
	for _, err := range b.Ticks(1, 0, math.MaxInt64, true) {
		errs["Ticks"] = err
	}
	for _, err := range b.Events(0) {
		errs["Events"] = err
	}
	if len(errs) != 8 {
		t.Errorf("errors after Close = %v, want one for each of the 8 methods", errs)
	}
	for method, err := range errs {
		if !errors.Is(err, store.ErrClosed) && method != "Restore" {
			t.Errorf("%s after Close: %v, want ErrClosed", method, err)
		}
	}
}

func testConcurrent(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{JournalBytes: 10_000})
	defer closeBackend(t, b)
	done := make(chan struct{})
	var readers sync.WaitGroup
	for _, reader := range []func() error{
		func() error { return drain(b.Runs(t.Context(), new(store.Query))) },
		func() error { return drain(b.Runs(t.Context(), &store.Query{Schedule: "x"})) },
		func() error { return drain(b.Ticks(1, math.MinInt64, math.MaxInt64, false)) },
		func() error { // a slow reader may get ErrNotFound
			if err := drain(b.Events(0)); !errors.Is(err, store.ErrNotFound) {
				return err
			}
			return nil
		},
		func() error { _, _, err := b.FinalRun(runID(start, 5)); return err },
		func() error { _, _, err := b.Backup(new(bytes.Buffer)); return err },
		func() error { b.Stats(); b.Configuration(); return nil },
	} {
		readers.Go(func() { // until done is closed
			for {
				if err := reader(); err != nil {
					t.Errorf("read during concurrent commits failed: %v", err)
				}
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}

	for i := range uint64(60) {
		f := flushes.next()
		for n := range uint64(40) {
			addFinal(f, finalRun(runID(start.Add(time.Duration(i)*time.Minute), n), "x"), 0, false)
		}
		addTick(f, 1, start.Add(time.Duration(i)*time.Minute), start.Add(time.Duration(i)*time.Minute), 0)
		f.Events = []store.PackedEvents{{Index: f.Meta.Index, Data: make([]byte, 1000)}}
		if i%10 == 9 {
			f.Dropped = []store.SegmentKey{hourSegment(runID(start, 0), 0)}
		}
		commit(t, b, f)
	}

	close(done)
	readers.Wait()
}

func drain[T any](seq func(func(T, error) bool)) error {
	for _, err := range seq {
		if err != nil {
			return err
		}
	}
	return nil
}

// testRestarts compares a state that is flushed and reloaded at random with one
// that is not.
func testRestarts(t *testing.T, p Place) {
	entries := uint64(thorough.Rounds(t, 500, 1500))
	b := p.Open(t, Bounds{})
	defer func() { closeBackend(t, b) }()
	g := NewGenerator(1)
	restarted, reference := store.NewState(), store.NewState()
	for index := uint64(1); index <= entries; index++ {
		batch := g.Next(reference)
		_, events := reference.Apply(index, 1, batch)
		g.Observe(index, events)
		restarted.Apply(index, 1, batch)
		if !g.oneIn(4) && index < entries {
			continue
		}
		if f := restarted.TakeFlush(); f != nil {
			commit(t, b, f)
			restarted.Flushed(f)
		}

		if g.oneIn(8) || index == entries {
			b = reopen(t, p, b)
			restarted = load(t, b)
		}

		if got, want := restarted.Digest(), reference.Digest(); got != want {
			t.Fatalf("Digest() at index %d = %x after a restart, want %x", index, got, want)
		}
	}
}

func load(tb testing.TB, b Backend) *store.State {
	tb.Helper()
	s := store.NewState()
	if err := s.Load(image(tb, b)); err != nil {
		tb.Fatalf("Load: %v", err)
	}
	return s
}
