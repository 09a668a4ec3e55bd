package sim

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

func (w RunInput) encode() string {
	b, err := json.Marshal(w)
	if err != nil {
		panic(err) // unreachable
	}
	return string(b)
}

func decodeWork(input []byte) (w RunInput, err error) {
	if err := json.Unmarshal(input, &w); err != nil {
		return w, fmt.Errorf("sim: decode work: %w", err)
	}
	return w, nil
}

// checkStorage verifies each node's stored history against the log, row by row.
func checkStorage(s *Trace) (b Violations) {
	finals := make(map[store.RunID]*store.Run)
	var ticks []store.Tick
	upTo := make(map[uint64]bool)
	dropped := make(map[int64]bool) // hours
	for _, st := range s.Stores {
		upTo[st.Index] = true
	}
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			if c := &a.Batch.Commands[j]; c.Kind == store.KindPrune {
				for _, key := range c.Prune.Segments {
					dropped[int64(key.Time)] = dropped[int64(key.Time)] || key.Kind == store.RunSegment
				}
			}
		}
		for j := range a.Events {
			switch e := &a.Events[j]; e.Kind {
			case store.EventFinished:
				finals[e.Run.ID] = e.Run
			case store.EventRescheduled:
				if finals[e.Run.ID] != nil { // retried; the old row may remain until it finishes
					finals[e.Run.ID] = nil
				}
			case store.EventTick:
				ticks = append(ticks, *e.Tick)
			default: // covered by the digest
			}
		}

		if upTo[a.Index] {
			for node, st := range s.Stores {
				if st.Index == a.Index {
					b.compare(node, st, finals, ticks, dropped)
				}
			}
		}
	}
	return b
}

func (b *Violations) compare(node string, st StoredHistory, finals map[store.RunID]*store.Run, ticks []store.Tick, dropped map[int64]bool) {
	for id, want := range finals {
		got := st.Runs[id]
		if want == nil || got == nil && dropped[id.Time().Unix()/3600] {
			continue
		}
		if got == nil {
			b.add("the disk of %s lacks run %v, which finished as %v", node, id, want.State)
			continue
		}
		x, _ := got.MarshalMsg(nil)
		y, _ := want.MarshalMsg(nil)
		if !bytes.Equal(x, y) {
			b.add("the disk of %s has run %v as %+v, want %+v", node, id, got, want)
		}
	}

	for id, r := range st.Runs {
		if _, known := finals[id]; !known {
			b.add("the disk of %s has run %v as %v, but it is unfinished", node, id, r.State)
		}
	}

	// Merged and missed spans can be split later, so compare only exact rows.
	key := func(t store.Tick) string { return fmt.Sprintf("%+v", t) }
	stored := make(map[string]bool, len(st.Ticks))
	for _, t := range st.Ticks {
		stored[key(t)] = true
	}
	for _, t := range ticks {
		if exact := t.Outcome == store.TickRan || t.Outcome == store.TickSkipped; exact && !stored[key(t)] {
			b.add("the disk of %s lacks tick %s of schedule %d, which is %v", node, formatTime(t.From), t.Schedule, t.Outcome)
		}
	}
}
