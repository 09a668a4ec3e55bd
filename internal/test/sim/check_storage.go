package sim

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"

	"github.com/escapement-go/scheduler/store"
)

func (w HandlerInput) encode() string {
	b, err := json.Marshal(w)
	if err != nil {
		panic(err) // unreachable
	}
	return string(b)
}

func decodeWork(input []byte) (w HandlerInput, err error) {
	if err := json.Unmarshal(input, &w); err != nil {
		return w, fmt.Errorf("sim: decode run input: %w", err)
	}
	return w, nil
}

// checkStorage verifies each node's stored runs and ticks against the Raft log.
func checkStorage(s *Trace) (b Violations) {
	finals := make(map[store.RunID]*store.Run)
	lateSteps := make(map[*store.Run]uint32) // step counts of final records that were amended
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
		for j := range a.Batch.Commands {
			if add := a.Batch.Commands[j].Steps; add != nil && add.Late != nil && a.Results[j].Code == store.OK {
				lateSteps[finals[add.Run]] = max(lateSteps[finals[add.Run]], add.Before+uint32(len(add.Steps)))
			}
		}

		if upTo[a.Index] {
			for node, st := range s.Stores {
				if st.Index == a.Index {
					b.compare(node, st, withLateSteps(finals, lateSteps, st), ticks, dropped)
				}
			}
		}
	}
	return b
}

// withLateSteps returns a copy of finals, the expected records of finished runs, with
// late steps added. A canceled handler can add a cleanup step after its run has
// finished. No event describes that step, so it is copied from the disk contents st.
// lateSteps gives the total number of steps that each such run should have. If the disk
// disagrees, nothing is copied, so that the mismatch is not hidden.
func withLateSteps(finals map[store.RunID]*store.Run, lateSteps map[*store.Run]uint32, st FinalDiskContents) map[store.RunID]*store.Run {
	finals = maps.Clone(finals)
	for id, final := range finals {
		steps, got := lateSteps[final], st.Runs[id]
		if final == nil || steps == 0 || got == nil || got.Steps() == nil || got.Steps().Added != steps {
			continue
		}
		want, more := *final, store.RunMore{}
		if final.More != nil {
			more = *final.More
		}
		more.Steps, more.Home = got.More.Steps, got.More.Home
		want.More, want.Crashes = &more, 0
		finals[id] = &want
	}
	return finals
}

func (b *Violations) compare(node string, st FinalDiskContents, finals map[store.RunID]*store.Run, ticks []store.Tick, dropped map[int64]bool) {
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
			x, _ = json.Marshal(got)
			y, _ = json.Marshal(want)
			b.add("the disk of %s has run %v as %s, want %s", node, id, x, y)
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
