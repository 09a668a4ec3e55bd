package boltstore_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A dayFixture creates runs at offsets into a fixed day.
type dayFixture struct {
	*testing.T
	spec *store.Spec
	n    uint64
}

func (d *dayFixture) run(at time.Duration, state store.RunState) *store.Run {
	d.n++
	r := benchRun(d.n, d.spec, []byte("1"), false)
	r.ID, r.State = store.NewRunID(time.UnixMilli(1_780_012_800_000).Add(at), store.Entropy(0, d.n)), state
	return r
}

// addFinished adds a finished run to a flush.
func (d *dayFixture) addFinished(f *store.Flush, at time.Duration) store.SegmentKey {
	r := d.run(at, store.Succeeded)
	key := store.SegmentKey{Time: uint32(r.ID.Time().UnixMilli() / 3_600_000)}
	f.Runs = append(f.Runs, store.ChangedRun{ID: r.ID, Run: r, Final: true, Segment: key})
	return key
}

func (d *dayFixture) count(s interface {
	Count(ctx context.Context, q *store.Query, by store.Field, exclude []store.Unflushed) (store.Tally, error)
}, q store.Query, exclude ...store.Unflushed,
) (n int64) {
	d.Helper()
	q.Wall, q.Elapsed = 1, 1
	tally, err := s.Count(d.Context(), &q, 0, exclude)
	if err != nil {
		d.Fatal(err)
	}
	for _, c := range tally {
		n += c.N
	}
	return n
}

func TestCount_FromAfterAllRuns(t *testing.T) {
	d := &dayFixture{T: t, spec: sharedSpec(t)}
	s := mustOpen(t, t.TempDir())
	f := emptyFlush(1)
	d.addFinished(f, time.Hour)
	mustCommit(t, s, f)

	fresh := d.run(5*time.Hour-time.Second, store.Scheduled)
	from := store.Query{From: time.UnixMilli(1_780_012_800_000).Add(5 * time.Hour).UnixMilli()}
	if n := d.count(s, from, store.Unflushed{ID: fresh.ID, Run: fresh}); n != 0 {
		t.Errorf("counted %d runs, want none: all are older", n)
	}
}

func TestCount_AfterSegmentIsRecreated(t *testing.T) {
	d := &dayFixture{T: t, spec: sharedSpec(t)}
	s := mustOpen(t, t.TempDir())
	f := emptyFlush(1)
	d.addFinished(f, time.Hour)
	key := d.addFinished(f, time.Hour)
	mustCommit(t, s, f)
	if n := d.count(s, store.Query{}); n != 2 {
		t.Fatalf("counted %d runs, want 2", n)
	}

	f = emptyFlush(2)
	f.Dropped = append(f.Dropped, key)
	d.addFinished(f, time.Hour)
	mustCommit(t, s, f)
	if n := d.count(s, store.Query{}); n != 1 {
		t.Errorf("counted %d runs, want 1", n)
	}
}

func TestCount_AfterRestore(t *testing.T) {
	d := &dayFixture{T: t, spec: sharedSpec(t)}
	s, other := mustOpen(t, t.TempDir()), mustOpen(t, t.TempDir())
	for i, s := range []interface {
		Commit(*store.Flush, []byte) error
	}{s, other} {
		f := emptyFlush(1)
		for range i + 1 {
			addLive(f, d.run(time.Hour, store.Scheduled))
		}
		noError(t, s.Commit(f, nil))
	}
	if n := d.count(s, store.Query{}); n != 1 {
		t.Fatalf("counted %d runs, want 1", n)
	}

	var backup bytes.Buffer
	if _, _, err := other.Backup(&backup); err != nil {
		t.Fatal(err)
	}
	noError(t, s.Restore(&backup))
	if n := d.count(s, store.Query{}); n != 2 {
		t.Errorf("counted %d runs, want 2", n)
	}
}
