//nolint:thelper // these are test bodies, so failures should report their own lines
package storetest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func testEmpty(t *testing.T, p Place) {
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	checkEqual(t, "contents", dumpBackend(t, b), newBackendDump(&store.Meta{}))
	if c := b.Configuration(); c != nil {
		t.Errorf("Configuration() = %q, want nil", c)
	}
	if r, at, err := b.FinalRun(runID(start, 1)); r != nil || !at.IsZero() || err != nil {
		t.Errorf("FinalRun = %v, %v, %v, want nothing", r, at, err)
	}
}

func testRoundTrip(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	f := addAllRecordKinds(flushes.next())
	commit(t, b, f)
	want := backendDump{
		Meta: encode(&f.Meta), Configuration: "configuration",
		Runs:      map[string]string{runID(start, 1).String(): encode(liveRun(runID(start, 1), "live"))},
		Schedules: map[string]string{"nightly": encode(f.Schedules["nightly"])},
		Queues:    map[string]string{"default": encode(f.Queues["default"])},
		Sessions:  map[string]string{"1": encode(f.Sessions[1])},
		Uniques:   map[string]string{"mail.send\x00k": encode(f.Uniques["mail.send\x00k"])},
		Paces:     map[string]string{"mail": encode(f.Paces["mail"])},
		Calendars: map[string]string{"holidays": encode(f.Calendars["holidays"])},
		Records:   map[string]string{"notes\x00k": encode(f.Records["notes\x00k"])},
		Arrivals:  map[string]string{"7": encode(f.Arrivals[7])},
		Versions: []string{
			encode(f.Versions[store.VersionKey{Number: 1, Version: 1}]), encode(f.Versions[store.VersionKey{Number: 1, Version: 2}]),
		},
		Segments: map[string]string{}, Tasks: map[string]bool{"mail.send": true, "report.build": true},
		FinalRuns: []string{encode(finalRun(runID(start, 2), "final"))},
		Ticks:     []string{encode(&f.Ticks[0].Tick)},
		Events:    []string{"10 6576656e7473"},
		LiveRuns:  1, FinalRows: 1, TickRows: 1, JournalFrom: 10, JournalEnd: 10,
	}
	for key, seg := range f.Segments {
		want.Segments[fmt.Sprint(key)] = encode(seg)
	}
	checkEqual(t, "backend contents before a restart", dumpBackend(t, b), want)
	b = reopen(t, p, b)
	checkEqual(t, "backend contents after a restart", dumpBackend(t, b), want)

	deleted := flushes.next()
	deleted.Runs = append(deleted.Runs, store.ChangedRun{ID: runID(start, 1), Gone: true})
	deleted.Schedules["nightly"], deleted.Sessions[1], deleted.Uniques["mail.send\x00k"] = nil, nil, nil
	deleted.Calendars["holidays"], deleted.Versions[store.VersionKey{Number: 1, Version: 1}], deleted.Arrivals[7] = nil, nil, nil
	deleted.Records["notes\x00k"], deleted.Paces["mail"] = nil, nil
	commit(t, b, deleted)
	want.Records, want.Paces = map[string]string{}, map[string]string{}
	want.Calendars, want.Versions, want.Arrivals = map[string]string{}, want.Versions[1:], map[string]string{}
	want.Meta, want.LiveRuns = encode(&deleted.Meta), 0
	want.Runs, want.Schedules, want.Sessions, want.Uniques = map[string]string{}, map[string]string{}, map[string]string{}, map[string]string{}
	checkEqual(t, "after deleting", dumpBackend(t, b), want)
	closeBackend(t, b)
}

func testFinalMoves(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	id := runID(start, 1)
	f := flushes.next()
	addLive(f, liveRun(id, "x"))
	commit(t, b, f)

	f = flushes.next()
	addFinal(f, finalRun(id, "x"), 0, true)
	commit(t, b, f)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	if got := b.Stats(); got.LiveRuns != 0 || got.FinalRuns != 1 {
		t.Errorf("Stats() = %+v, want one final run and none live", got)
	}
	r, at, err := b.FinalRun(id)
	if err != nil || r == nil || r.State != store.Succeeded || at != hourSegment(id, 0) {
		t.Errorf("FinalRun() = %+v, %v, %v, want a succeeded run in part 0", r, at, err)
	}
	for _, near := range []store.RunID{runID(start, 0), runID(start, 2), runID(start.Add(time.Hour), 1)} {
		if r, _, err := b.FinalRun(near); r != nil || err != nil {
			t.Errorf("FinalRun(%v) = %v, %v, want nothing", near, r, err)
		}
	}
}

func testRetryFinished(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	id := runID(start, 1)
	f := flushes.next()
	addFinal(f, finalRun(id, "first"), 0, false)
	commit(t, b, f)

	f = flushes.next()
	addLive(f, markRetried(liveRun(id, "again"), 0))
	commit(t, b, f)
	if got := b.Stats(); got.LiveRuns != 1 || got.FinalRuns != 0 {
		t.Errorf("Stats() = %+v, want only a live run", got)
	}

	f = flushes.next()
	addFinal(f, markRetried(finalRun(id, "second"), 0), 0, true)
	commit(t, b, f)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	if got := b.Stats(); got.LiveRuns != 0 || got.FinalRuns != 1 {
		t.Errorf("Stats() = %+v, want 1 finished run and 0 live runs", got)
	}
	if r, _, err := b.FinalRun(id); err != nil || r == nil || string(r.Input) != "second" {
		t.Errorf("FinalRun = %+v, %v, want the retried run", r, err)
	}
}

// markRetried makes run r look as if it had finished and was then retried, and returns
// r. An hour of finished runs is stored in numbered segments. part is the number of
// the segment that holds r's earlier, finished record.
func markRetried(r *store.Run, part uint32) *store.Run {
	if r.More == nil {
		r.More = new(store.RunMore)
	}
	r.More.Revived, r.More.Home = 1, part+1
	return r
}

func testParts(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	f := flushes.next()
	for n := uint64(1); n <= 6; n++ {
		addFinal(f, finalRun(runID(start, n), "old"), uint32(n%2), false)
	}
	commit(t, b, f)
	f = flushes.next()
	for n := uint64(3); n <= 4; n++ {
		addFinal(f, markRetried(finalRun(runID(start, n), "new"), uint32(n%2)), 2, false)
	}
	commit(t, b, f)
	want := []string{"1 old", "2 old", "3 new", "4 new", "5 old", "6 old"}
	show := func(r *store.Run) string { return string('0'+r.ID[15]) + " " + string(r.Input) }
	checkEqual(t, "runs", collect(t, b.Runs(t.Context(), new(store.Query)), show), reversed(want))
	if r, at, err := b.FinalRun(runID(start, 3)); err != nil || r == nil || string(r.Input) != "new" || at.Part != 2 {
		t.Errorf("FinalRun = %+v, %v, %v, want the retried run in history segment 2", r, at, err)
	}
	if r, at, err := b.FinalRun(runID(start, 5)); err != nil || r == nil || at.Part != 1 {
		t.Errorf("FinalRun = %+v, %v, %v, want the run in history segment 1", r, at, err)
	}
}

func testDrop(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	retained, dropped := runID(start, 1), runID(start.Add(time.Hour), 1)
	f := flushes.next()
	addFinal(f, finalRun(retained, "x"), 0, false)
	addFinal(f, finalRun(dropped, "x"), 0, false)
	addTick(f, 1, start, start, 0)
	f.Segments[hourSegment(dropped, 0)] = &store.Segment{Time: hourSegment(dropped, 0).Time, Rows: 1}
	commit(t, b, f)

	tick := f.Ticks[0].Segment
	f = flushes.next()
	f.Segments[hourSegment(dropped, 0)], f.Segments[tick] = nil, nil
	f.Segments[store.SegmentKey{Time: 1}] = nil // does not exist
	commit(t, b, f)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	got := dumpBackend(t, b)
	checkEqual(t, "final runs", got.FinalRuns, []string{encode(finalRun(retained, "x"))})
	if len(got.Ticks) != 0 || len(got.Segments) != 0 || got.FinalRows != 1 || got.TickRows != 0 {
		t.Errorf("backend after dropping segments = %+v, want only one finished run", got)
	}
}

func testDropAndRefill(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	older, newer := runID(start, 1), runID(start, 2)
	f := flushes.next()
	addFinal(f, finalRun(older, "x"), 0, false)
	commit(t, b, f)

	f = flushes.next()
	addFinal(f, finalRun(newer, "x"), 0, false)
	f.Dropped = []store.SegmentKey{hourSegment(newer, 0)}
	f.Segments[hourSegment(newer, 0)] = &store.Segment{Time: hourSegment(newer, 0).Time, Rows: 1}
	commit(t, b, f)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	checkEqual(t, "final runs", dumpBackend(t, b).FinalRuns, []string{encode(finalRun(newer, "x"))})
}

// testRetainSteps checks that pruning history keeps the steps that workflows still
// need. When a history segment is pruned, such steps move to a new segment. Here a
// single commit prunes that new segment too, so the steps must end up in a third.
func testRetainSteps(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	liveParent, deleted, when := runID(start, 1), runID(start, 2), start.Add(time.Minute)
	step := func(n uint64, parent store.RunID, at time.Time) *store.Run {
		r := finalRun(runID(at, n), "x")
		r.Step = &store.Step{Parent: parent, Name: "s", Number: uint32(n)}
		return r
	}
	f := flushes.next()
	for n := range uint64(300) { // several blocks
		addFinal(f, finalRun(runID(start.Add(-time.Minute), 1000+n), "x"), 0, false)
		addFinal(f, finalRun(runID(start, 2000+n), "x"), 0, false)
		addFinal(f, finalRun(runID(when, 3000+n), "x"), 0, false)
	}
	first, other, second := step(3, liveParent, start), step(4, deleted, start), step(5, runID(when, 6), when)
	addFinal(f, first, 0, false)
	addFinal(f, other, 0, false)
	addFinal(f, second, 0, false)
	commit(t, b, f)

	f = flushes.next()
	from, to, last := hourSegment(liveParent, 0), hourSegment(liveParent, 1), hourSegment(liveParent, 2)
	f.Dropped = []store.SegmentKey{from, to, hourSegment(runID(start.Add(-time.Minute), 1), 0)}
	parents := map[store.RunID]struct{}{liveParent: {}, runID(when, 6): {}}
	f.Keeps = map[store.SegmentKey]*store.Keep{from: {To: to, Parents: parents}, to: {To: last, Parents: parents}}
	f.Segments[from], f.Segments[to] = nil, nil
	f.Segments[last] = &store.Segment{Time: last.Time, Part: last.Part, Rows: 2}
	commit(t, b, f)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	checkEqual(t, "final runs", dumpBackend(t, b).FinalRuns, []string{encode(second), encode(first)})
	if _, at, err := b.FinalRun(first.ID); at != last || err != nil {
		t.Errorf("FinalRun() segment of a retained step = %v, %v, want %v", at, err, last)
	}
}

func testKeys(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	long := strings.Repeat("long ", 20_000)
	f := flushes.next()
	f.Tasks = []string{"", long, "long"}
	for _, key := range []string{"", long, long + "er", "ключ\x00"} {
		f.Uniques[key] = &store.Unique{Key: key, Until: 1}
		f.Queues[key] = &store.Queue{Name: key, Limit: 1}
	}
	commit(t, b, f)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	got := dumpBackend(t, b)
	checkEqual(t, "tasks", got.Tasks, map[string]bool{"": true, long: true, "long": true})
	for key := range f.Uniques {
		if got.Uniques[key] != encode(f.Uniques[key]) || got.Queues[key] != encode(f.Queues[key]) {
			t.Errorf("unique key or queue with a %d-byte name changed after a restart", len(key))
		}
	}
	if len(got.Uniques) != len(f.Uniques) {
		t.Errorf("backend has %d unique keys, want %d", len(got.Uniques), len(f.Uniques))
	}
}

func testRepeatedCommit(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	f := addAllRecordKinds(flushes.next())
	commit(t, b, f)
	want := dumpBackend(t, b)
	commit(t, b, f)
	checkEqual(t, "contents after a duplicate commit", dumpBackend(t, b), want)
	b = reopen(t, p, b)
	defer closeBackend(t, b)
	commit(t, b, f)
	checkEqual(t, "contents after a restart and a duplicate commit", dumpBackend(t, b), want)

	if err := b.Commit(f, []byte("changed")); err != nil {
		t.Fatalf("Commit: %v", err)
	}
	want.Configuration = "changed"
	checkEqual(t, "contents after a duplicate commit with a new configuration", dumpBackend(t, b), want)

	f = flushes.next()
	if err := b.Commit(f, nil); err != nil {
		t.Fatalf("Commit: %v", err)
	}
	want.Meta = encode(&f.Meta)
	checkEqual(t, "contents after a commit with a nil configuration", dumpBackend(t, b), want)
}

func testStaleFlush(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	older, newer := flushes.next(), addAllRecordKinds(flushes.next())
	commit(t, b, newer)
	want := dumpBackend(t, b)
	if err := b.Commit(older, nil); !errors.Is(err, store.ErrBehind) {
		t.Errorf("Commit of an older flush: %v, want ErrBehind", err)
	}
	checkEqual(t, "after rejection", dumpBackend(t, b), want)
}
