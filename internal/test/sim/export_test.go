package sim

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Last returns the newest record of each run.
func (s *Story) Last() map[store.RunID]*store.Run { return s.last }

// Recount compares what the state has counted with the sums of these runs.
func (s *Story) Recount(live ...*store.Run) { s.recount(0, slices.Values(live)) }
