package schedtable

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func testRecord(number uint64, id, value string) *Record {
	return &Record{Number: number, Template: value[:1], Values: append(appendSized(nil, id), value...)}
}

func TestTable_MatchesMap(t *testing.T) {
	const size = 6000
	rng, table := rand.New(rand.NewPCG(1, 2)), New()
	var set Set
	want := make(map[string]*Record)

	// The IDs have long common prefixes, and some differ only in trailing zeros.
	idOf := func(i int) string {
		return strings.Repeat("prefix", i%4) + fmt.Sprint(i/12) + strings.Repeat("\x00", i/4%3*5)
	}
	for step := range 8 * size {
		i := rng.IntN(size)
		id, number := idOf(i), uint64(i)+uint64(i%2)<<40
		ref := table.Find(id)
		if ref != table.At(number) || (ref != 0) != (want[id] != nil) {
			t.Fatalf("step %d: found %d by ID and %d by number, want a record: %t", step, ref, table.At(number), want[id] != nil)
		}

		switch {
		case ref != 0 && rng.IntN(4) == 0:
			set.Remove(table, ref)
			table.Remove(ref)
			delete(want, id)
			continue
		case ref == 0:
			ref, _ = table.Add(number, id)
			set.Add(table, ref)
		}
		rec := testRecord(number, id, fmt.Sprint(rng.Uint32()))
		rec.Slot = Slot{Next: rng.Int64(), Fired: rng.Uint64() >> (32 * rng.IntN(2)), Failing: rng.Uint32N(2)}
		table.Define(ref, rec)
		table.Update(ref, 0, &rec.Slot, 0)
		want[id] = rec
		if step%100 == 0 {
			table.Tidy()
		}
	}

	ids := slices.Sorted(maps.Keys(want))
	var appended Set
	for i, ref := range slices.Collect(table.Sorted()) {
		if got, _, _ := table.Get(ref); !got.SameDefinition(want[ids[i]]) || got.Slot != want[ids[i]].Slot || got.Number != want[ids[i]].Number {
			t.Fatalf("record %d in order: got %+v, want %+v", i, got, want[ids[i]])
		}
		appended.Append(ref)
	}
	for _, from := range []int{0, len(ids) / 2, len(ids) - 1} {
		var got []string
		for ref := range table.Union(ids[from], &set, nil, &appended) {
			got = append(got, string(table.ID(ref)))
		}
		if !slices.Equal(got, ids[from:]) || set.Len() != len(ids) || appended.Len() != len(ids) {
			t.Errorf("from %q: got %d members, want the last %d in order", ids[from], len(got), len(ids)-from)
		}
	}
}

func TestTable_RejectsDuplicates(t *testing.T) {
	table := New()
	_, _ = table.Add(1, "a")
	for number, id := range map[uint64]string{1: "b", 2: "a"} {
		if _, err := table.Add(number, id); !errors.Is(err, ErrDuplicate) {
			t.Errorf("Add(%d, %q): got %v, want ErrDuplicate", number, id, err)
		}
	}
}

func TestTable_FreesSpaceOfEditsAndDeletions(t *testing.T) {
	table := New()
	for number := range uint64(10 * PageSize) {
		ref, _, _ := table.Load(testRecord(number, fmt.Sprint(number), strings.Repeat("old", 100)))
		table.Define(ref, testRecord(number, fmt.Sprint(number), "new"))
	}
	held, _, _ := table.Get(table.At(1))
	for number := range uint64(10 * PageSize) {
		if number%(2*PageSize) != 0 {
			table.Remove(table.At(number))
		}
	}
	table.Tidy()

	for _, index := range table.byNumber {
		if p := table.pages[index]; cap(p.slots) != 1 || cap(p.values) > 8 {
			t.Errorf("page with one schedule has room for %d, and for %d bytes", cap(p.slots), cap(p.values))
		}
	}
	if len(table.byNumber) != 5 || len(table.byData) != 1 || !held.SameDefinition(testRecord(1, "1", "new")) {
		t.Errorf("got %d pages, %d templates and the earlier record %q; want 5, 1 and no change", len(table.byNumber), len(table.byData), held.Values)
	}
}
