package boltstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// settledDay creates a database with three sealed hours.
func settledDay(t *testing.T, dir string) (d *dayFixture) {
	d = &dayFixture{T: t, spec: sharedSpec(t)}
	s := mustOpen(t, dir)
	defer s.Close()

	f := emptyFlush(1)
	f.Segments = make(map[store.SegmentKey]*store.Segment)
	for at := range 9 {
		key := d.addFinished(f, time.Duration(at)*20*time.Minute)
		f.Segments[key] = &store.Segment{Kind: key.Kind, Time: key.Time}
	}
	mustCommit(t, s, f)
	noError(t, s.SealAll(t.Context()))
	return d
}

func TestTallies_SurviveRestart(t *testing.T) {
	dir := t.TempDir()
	d := settledDay(t, dir)
	s := mustOpen(t, dir)
	defer s.Close()

	// Any scan of the runs now fails.
	for _, path := range sealedPaths(dir) {
		flipBit(t, path, 30) // in the first frame
	}
	if n := d.count(s, store.Query{}); n != 9 {
		t.Errorf("counted %d runs, want 9", n)
	}
	if _, err := s.Count(t.Context(), &store.Query{Text: "none"}, 0, nil); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("%v for a count that needs the runs, want ErrCorrupt", err)
	}
	for r, err := range s.Runs(t.Context(), &store.Query{Schedule: "none"}) {
		t.Errorf("search for an absent schedule read a block: %v, %v", r, err)
	}
}

// listed returns the number of finished runs that Runs yields for the task.
func (d *dayFixture) listed(s *boltstore.Store) (n int) {
	d.Helper()
	for _, err := range s.Runs(d.Context(), &store.Query{Tasks: []string{d.spec.Task}, States: store.Final}) {
		if err != nil {
			d.Fatal(err)
		}
		n++
	}
	return n
}

func TestTallies_IgnoresCorruptRows(t *testing.T) {
	for _, one := range []struct {
		name   string
		change func(key, row []byte) []byte
	}{
		{"flipped bit", func(_, row []byte) []byte { row[len(row)-1] ^= 1; return row }},
		{"truncated", func(_, row []byte) []byte { return row[:len(row)/2] }},
		{"truncated with valid checksum", func(key, row []byte) []byte { return boltstore.Reseal(key, row[:8]) }},
	} {
		t.Run(one.name, func(t *testing.T) {
			dir := t.TempDir()
			d := settledDay(t, dir)
			s := mustOpen(t, dir)
			defer s.Close()
			if n, err := s.ChangeTallies(one.change); n != 3 || err != nil {
				t.Fatalf("%d rows, want 3 (%v)", n, err)
			}
			if n := d.count(s, store.Query{}); n != 9 {
				t.Errorf("counted %d runs, want 9", n)
			}
			if n := d.listed(s); n != 9 {
				t.Errorf("listed %d runs, want 9", n)
			}
		})
	}
}

func TestRuns_ProgressesPastLargeFile(t *testing.T) {
	boltstore.UseSmallLimits(t)
	d := &dayFixture{T: t, spec: sharedSpec(t)}
	s := mustOpen(t, t.TempDir())

	f := emptyFlush(1)
	f.Segments = make(map[store.SegmentKey]*store.Segment)
	add := func(part uint32, r *store.Run) {
		r.Input = make([]byte, 3000) // so each run has a block of its own
		key := store.SegmentKey{Time: uint32(r.ID.Time().UnixMilli() / 3_600_000), Part: part}
		f.Runs = append(f.Runs, store.ChangedRun{ID: r.ID, Run: r, Final: true, Segment: key})
		f.Segments[key] = &store.Segment{Time: key.Time, Part: part}
	}
	for at := range 300 {
		add(0, d.run(time.Duration(at)*time.Second, store.Succeeded))
	}
	newest := d.run(10*time.Minute, store.Failed)
	add(1, newest)
	mustCommit(t, s, f)
	noError(t, s.SealAll(t.Context()))

	var found []store.RunID
	for r, err := range s.Runs(t.Context(), &store.Query{States: 1 << store.Failed}) {
		if err != nil {
			t.Fatal(err)
		}
		found = append(found, r.ID)
	}
	if len(found) != 1 || found[0] != newest.ID {
		t.Errorf("found %v, want the one that failed, %v", found, newest.ID)
	}
}
