package store

import (
	"testing"
	"time"
)

// Caller-chosen IDs may differ only in their timestamp or their last bits.
func TestFinishedIndex_NeedsFewProbesForAnyIDPattern(t *testing.T) {
	at := func(ms uint64) time.Time { return time.UnixMilli(1_770_000_000_000 + int64(ms)) }
	for name, idOf := range map[string]func(n uint64) RunID{
		"time":    func(n uint64) RunID { return NewRunID(at(n), Entropy(0, 0)) },
		"hours":   func(n uint64) RunID { return NewRunID(at(n<<22), Entropy(0, 0)) },
		"last":    func(n uint64) RunID { return NewRunID(at(0), Entropy(0, n)) },
		"middle":  func(n uint64) RunID { return NewRunID(at(0), Entropy(0, n<<40)) },
		"counter": func(n uint64) RunID { return NewRunID(at(n>>12), Entropy(uint16(n), 7)) },
		"all":     func(n uint64) RunID { return NewRunID(at(n), Entropy(uint16(n), n)) },
	} {
		const n = 10_000
		e := newFinishedRunIndex(0)
		var list []ChangedRun
		for i := range uint64(n) {
			list = append(list, ChangedRun{ID: idOf(i), Run: new(Run), Final: i%2 == 0})
			if i%2 == 0 {
				e.add(list, uint32(i))
			}
		}
		steps := 0
		for i := range uint64(n) {
			c := e.find(list, idOf(i))
			if i%2 == 0 && c != &list[i] || i%2 != 0 && c != nil {
				t.Fatalf("%s: run %d: got %+v", name, i, c)
			}
			for at := e.homeSlot(&list[i].ID); e.slots[at] != 0 && e.slots[at] != uint32(i)+1; steps++ {
				at = (at + 1) & (len(e.slots) - 1)
			}
		}
		if steps > 2*n {
			t.Errorf("%s: %d probes to find %d runs", name, steps, n)
		}
	}
}
