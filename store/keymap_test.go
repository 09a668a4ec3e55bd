package store_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

func TestLongKeyMap_MatchesBuiltinMap(t *testing.T) {
	type known struct {
		store.Keyed
		n int
	}
	var m store.KeyMap[known, *known]
	want := make(map[store.KeyID]int)
	rnd := rand.New(rand.NewPCG(1, 2))
	change := func(keys, puts int) {
		key := rnd.IntN(keys)
		id := store.KeyID{Queue: "q", Tenant: fmt.Sprint(key % 3), Key: fmt.Sprint(key / 3)}
		if rnd.IntN(100) >= puts {
			if want[id] > 0 {
				m.Delete(m.Get(id))
				delete(want, id)
			}
			return
		}
		m.At(m.Hash(id), id).n++
		want[id]++
	}
	check := func() {
		t.Helper()
		if m.Len() != len(want) {
			t.Fatalf("Len = %d, want %d", m.Len(), len(want))
		}
		n := 0
		for k := range m.All() {
			n++
			if k.n != want[k.KeyID] || m.Get(k.KeyID) != k {
				t.Fatalf("%v: got %d and %v, want %d", k.KeyID, k.n, m.Get(k.KeyID), want[k.KeyID])
			}
		}
		if n != len(want) {
			t.Fatalf("All yielded %d keys, want %d", n, len(want))
		}
		if k := m.Get(store.KeyID{Queue: "q", Tenant: "0"}); k != nil {
			t.Fatalf("Get of an absent key = %+v, want nil", k)
		}
	}

	check()
	for _, phase := range []struct{ keys, puts, changes int }{{100, 50, 5000}, {30_000, 90, 60_000}, {30_000, 1, 200_000}, {100, 50, 5000}} {
		for i := range phase.changes {
			if change(phase.keys, phase.puts); i%(phase.changes/5) == 0 {
				check()
			}
		}
		check()
	}
}
