//nolint:thelper // these are test bodies, so failures should report their own lines
package storetest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func reversed(list []string) []string {
	list = slices.Clone(list)
	slices.Reverse(list)
	return list
}

func testRunsByTime(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	// Three hours, of which the middle one spans several read chunks.
	var ids []store.RunID
	f := flushes.next()
	for n := range uint64(3000) {
		at := start.Add(time.Hour).Add(time.Duration(n) * time.Millisecond)
		switch {
		case n < 10:
			at = at.Add(-time.Hour)
		case n >= 2990:
			at = at.Add(50 * time.Hour)
		}
		ids = append(ids, runID(at, n))
		addFinal(f, finalRun(ids[n], "x"), uint32(n%2), false)
	}

	commit(t, b, f)
	slices.SortFunc(ids, store.RunID.Compare)
	first, last := ids[0].Time().UnixMilli(), ids[len(ids)-1].Time().UnixMilli()
	show := func(r *store.Run) string { return r.ID.String() }
	for _, rng := range [][2]int64{
		{0, 0},
		{0, math.MaxInt64},
		{first, last},
		{first + 1, last + 1},
		{first + msPerHour - 1, first + msPerHour + 500},
		{first + msPerHour + 20, first + msPerHour + 1500},
		{last, last},
		{last + 1, 0},
		{last, first},
		{0, first},
	} {
		var want []string
		for _, id := range ids {
			if ms := id.Time().UnixMilli(); rng[0] <= ms && (ms < rng[1] || rng[1] == 0) {
				want = append(want, id.String())
			}
		}
		checkEqual(t, fmt.Sprint(rng), collect(t, b.Runs(t.Context(), &store.Query{From: rng[0], To: rng[1]}), show), reversed(want))
	}

	n := 0
	for _, err := range b.Runs(t.Context(), new(store.Query)) {
		if n++; err != nil || n == 1500 {
			break
		}
	}

	if n != 1500 {
		t.Errorf("Runs() yielded %d rows before the loop ended, want 1500", n)
	}
}

func testTicks(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	at := func(hours int) time.Time { return start.Add(time.Duration(hours) * time.Hour) }
	f := flushes.next()
	addTick(f, 2, at(1), at(1), 0) // other schedules on both sides
	addTick(f, 4, at(1), at(1), 0)
	addTick(f, 3, at(8), at(8), 0) // not in order, and in two parts
	addTick(f, 3, at(1), at(1), 0)
	addTick(f, 3, at(4), at(4), 1)
	addTick(f, 3, at(9), at(200), 0) // a span over days
	addTick(f, 3, at(201), at(201), 0)
	addTick(f, 3, time.Unix(-9, 0), time.Unix(-9, 0), 0)
	for n := range 2000 {
		tick := start.Add(-20*time.Hour + time.Duration(n)*time.Second)
		addTick(f, 5, tick, tick, uint32(n%3))
	}

	addTick(f, 6, at(5), at(100), 0)
	for _, hour := range []int{50, 100, 150} { // two within the span, one of them at its very end
		addTick(f, 6, at(hour), at(hour), 0)
		f.Ticks[len(f.Ticks)-1].Tick.Backfill = true
	}

	commit(t, b, f)
	show := func(tick *store.Tick) string {
		return fmt.Sprint(time.Duration(tick.From-start.UnixNano()).Hours(), time.Duration(tick.To-start.UnixNano()).Hours())
	}
	for _, c := range []struct {
		from, to int
		want     []string
	}{
		{0, 300, []string{"1 1", "4 4", "8 8", "9 200", "201 201"}},
		{1, 8, []string{"1 1", "4 4"}},
		{1, 9, []string{"1 1", "4 4", "8 8"}},
		{5, 10, []string{"8 8", "9 200"}},
		{50, 51, []string{"9 200"}},
		{200, 201, []string{"9 200"}},
		{201, 202, []string{"201 201"}},
		{202, 1000, nil},
		{2, 2, nil},
		{9, 1, nil},
	} {
		got := collect(t, b.Ticks(3, at(c.from).UnixNano(), at(c.to).UnixNano(), false), show)
		checkEqual(t, fmt.Sprintf("ticks from %d to %d h", c.from, c.to), got, c.want)
		got = collect(t, b.Ticks(3, at(c.from).UnixNano(), at(c.to).UnixNano(), true), show)
		checkEqual(t, fmt.Sprintf("ticks from %d to %d h, the newest first", c.from, c.to), got, reversed(c.want))
	}

	if got := collect(t, b.Ticks(3, math.MinInt64, math.MaxInt64, false), show); len(got) != 6 {
		t.Errorf("Ticks() over all time = %v, want 6 rows", got)
	}
	all := []string{"50 50", "5 100", "100 100", "150 150"}
	checkEqual(t, "backfilled and regular ticks", collect(t, b.Ticks(6, math.MinInt64, math.MaxInt64, false), show), all)
	checkEqual(t, "backfilled and regular ticks, newest first", collect(t, b.Ticks(6, math.MinInt64, math.MaxInt64, true), show), reversed(all))
	if got := collect(t, b.Ticks(6, at(0).UnixNano(), at(10).UnixNano(), true), show); !slices.Contains(got, "5 100") {
		t.Errorf("Ticks() = %v, want the span that follows an out-of-range backfill", got)
	}
	showNs := func(tick *store.Tick) string { return fmt.Sprint(tick.To) }
	ascending := collect(t, b.Ticks(5, math.MinInt64, math.MaxInt64, false), showNs)
	if len(ascending) != 2000 || !slices.IsSortedFunc(ascending, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }) {
		t.Errorf("Ticks() yielded %d rows, want 2000 in ascending order", len(ascending))
	}
	checkEqual(t, "many ticks, the newest first", collect(t, b.Ticks(5, math.MinInt64, math.MaxInt64, true), showNs), reversed(ascending))
}

func showEvents(e store.PackedEvents) string { return fmt.Sprint(e.Index, " ", len(e.Data)) }

func testEvents(t *testing.T, p Place) {
	var flushes flushGenerator
	b := p.Open(t, Bounds{})
	defer closeBackend(t, b)
	var all []string
	for range 30 {
		f := flushes.next()
		for i := range uint64(100) {
			e := store.PackedEvents{Index: f.Meta.Index*100 + 2*i, Data: make([]byte, i)}
			f.Events = append(f.Events, e)
			all = append(all, showEvents(e))
		}
		commit(t, b, f)
	}

	for _, from := range []uint64{0, 1000, 1001, 1002, 1998, 5000, 30198} {
		want := all
		for len(want) > 0 {
			var index uint64
			if _, err := fmt.Sscan(want[0], &index); err != nil || index >= from {
				break
			}
			want = want[1:]
		}
		checkEqual(t, fmt.Sprint("from ", from), collect(t, b.Events(from), showEvents), want)
	}

	if got := collect(t, b.Events(30199), showEvents); len(got) != 0 {
		t.Errorf("Events() after the last index = %v, want no rows", got)
	}
}

func testJournalLimit(t *testing.T, p Place) {
	const limit = 100_000
	var flushes flushGenerator
	b := p.Open(t, Bounds{JournalBytes: limit})
	defer func() { closeBackend(t, b) }()
	for range 20 {
		f := flushes.next()
		for i := range uint64(9) {
			f.Events = append(f.Events, store.PackedEvents{Index: f.Meta.Index - 9 + i, Data: make([]byte, 2000)})
		}
		commit(t, b, f)
		if got := b.Stats().JournalBytes; got > limit {
			t.Fatalf("JournalBytes = %d, want at most %d", got, limit)
		}
	}

	closeBackend(t, b)
	b = p.Open(t, Bounds{JournalBytes: limit})
	st := b.Stats()
	got := collect(t, b.Events(0), showEvents)
	if st.JournalBytes < limit/2 || st.JournalLast != 199 || len(got) == 0 {
		t.Fatalf("Stats() = %+v with %d rows, want a journal at least half full and ending at 199", st, len(got))
	}
	checkEqual(t, "oldest and newest retained events", []string{got[0], got[len(got)-1]},
		[]string{fmt.Sprint(st.JournalFirst, " 2000"), fmt.Sprint(st.JournalLast, " 2000")})
}
