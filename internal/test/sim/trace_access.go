package sim

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Last returns the newest record of each run.
func (s *Trace) Last() map[store.RunID]*store.Run { return s.last }

// Recount compares the state's counters with the given runs.
func (s *Trace) Recount(live ...*store.Run) { s.recount(0, slices.Values(live)) }
