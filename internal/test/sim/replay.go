package sim

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An AppliedEntry is a log entry with its results and events.
type AppliedEntry struct {
	CommittedEntry
	Batch   *store.Batch
	Elapsed int64 // the state's elapsed clock, ns
	Results []store.Result
	Events  []store.Event
}

// A Trace adds the results of replaying the Raft log to a simulation's [History].
type Trace struct {
	*History
	Applied []AppliedEntry
	Digests map[uint64]uint64 // by sampled index
	State   *store.State      // final state

	offsets map[uint64]time.Duration // by term
	leases  map[uint64]int           // index in Applied, by fence
	last    map[store.RunID]*store.Run

	miscounts Violations           // see checkCounts
	keys      map[store.KeyID]bool // keys that have had running attempts
}

// Replay applies the log of a history to an empty state.
func Replay(h *History) (*Trace, error) {
	s := &Trace{
		History: h, Digests: make(map[uint64]uint64), State: store.NewState(),
		offsets: make(map[uint64]time.Duration), leases: make(map[uint64]int),
		last: make(map[store.RunID]*store.Run), keys: make(map[store.KeyID]bool),
	}

	sampled := make(map[uint64]bool)
	for _, v := range h.Samples {
		sampled[v.Index] = true
	}
	for i := range h.Log {
		e := &h.Log[i]
		switch {
		case e.Config:
			s.State.Advance(e.Index, e.Term)
		case e.Data != nil:
			if err := s.apply(e); err != nil {
				return nil, err
			}
		case sampled[e.Index]: // a historical view may end at a no-op
			s.State.Advance(e.Index, e.Term)
		default:
			continue
		}
		if sampled[e.Index] {
			s.Digests[e.Index] = s.State.Digest()
			s.recount(e.Index, s.State.LiveRuns())
		}
	}
	return s, nil
}

func (s *Trace) apply(e *CommittedEntry) error {
	b, err := store.DecodeBatch(e.Data)
	if err != nil {
		return fmt.Errorf("sim: decode log entry %d: %w", e.Index, err)
	}
	results, events := s.State.Apply(e.Index, e.Term, b)
	for i := range events {
		if events[i].Kind == store.EventLeased {
			s.leases[events[i].Fence] = len(s.Applied)
		}
		if r := events[i].Run; r != nil {
			s.last[r.ID] = r
		}
	}
	s.Applied = append(s.Applied, AppliedEntry{*e, b, s.State.Meta().Elapsed, results, slices.Clone(events)})
	// An entry is stamped before it is written, so the largest observed offset is
	// the most accurate.
	ahead := time.Duration(b.Elapsed - e.At.UnixNano())
	if known, ok := s.offsets[e.Term]; !ok || ahead > known {
		s.offsets[e.Term] = ahead
	}
	return nil
}

// events yields every event in log order, with the entry that produced it.
func (s *Trace) events() iter.Seq2[*AppliedEntry, *store.Event] {
	return func(yield func(*AppliedEntry, *store.Event) bool) {
		for i := range s.Applied {
			a := &s.Applied[i]
			for j := range a.Events {
				if !yield(a, &a.Events[j]) {
					return
				}
			}
		}
	}
}

// elapsedAt converts a simulation time to the cluster's elapsed time, in
// nanoseconds, as measured by the leader of the given Raft term.
func (s *Trace) elapsedAt(term uint64, at time.Time) int64 {
	return at.Add(s.offsets[term]).UnixNano()
}

// leaseOf returns the log entry that issued a fencing token and the run it leased, or nils.
func (s *Trace) leaseOf(fence uint64) (*AppliedEntry, *store.Run) {
	at, ok := s.leases[fence]
	if !ok {
		return nil, nil
	}
	a := &s.Applied[at]
	for i := range a.Events {
		if e := &a.Events[i]; e.Kind == store.EventLeased && e.Fence == fence {
			return a, e.Run
		}
	}
	return nil, nil
}
