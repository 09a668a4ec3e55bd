package failing

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// One record holds all open outages, so that they survive a restart and a change of leader.
const (
	outageSpace, outageKey = "escapement.outages", "open"

	maxOpenOutages = 200 // further outages end with the failures that raised their alert
)

// An OpenOutage is a failure of a task that has been reported. The rules that find failures
// read recent or retrying runs, so they also go quiet when those runs give up, or when the
// failures become usual. An open outage lasts until an [OutageJudge] finds that it is over.
type OpenOutage struct {
	Task  string      `json:"task"`
	Cause store.Cause `json:"cause,omitzero"` // 0 for the retries of a [Verdict]
	Since int64       `json:"since"`          // ns wall; earlier failures are not part of it

	// Usual is the share of the task's runs that failed with Cause before; see [UsualShare].
	Usual float64 `json:"usual,omitzero"`
}

// OpenOutages returns the open outages in this node's state.
func OpenOutages(r *replica.Replica) []OpenOutage {
	return decodeOutages(r.Record(outageSpace, outageKey).Data)
}

// UpdateOutages stores the outages in opened that are not open yet, and deletes those in
// ended. It writes nothing if that changes nothing.
func UpdateOutages(ctx context.Context, r *replica.Replica, opened, ended []OpenOutage) error {
	if len(opened)+len(ended) == 0 {
		return nil
	}
	return r.UpdateRecord(ctx, outageSpace, outageKey, func(old []byte) ([]byte, error) {
		all := slices.DeleteFunc(decodeOutages(old), func(o OpenOutage) bool { return slices.Contains(ended, o) })
		for _, o := range opened {
			if len(all) < maxOpenOutages && !slices.ContainsFunc(all, o.Same) {
				all = append(all, o)
			}
		}
		if len(all) == 0 {
			return nil, nil
		}
		return json.Marshal(all)
	})
}

// Same reports whether two outages are about the same failure.
func (o OpenOutage) Same(other OpenOutage) bool {
	return o.Task == other.Task && o.Cause == other.Cause
}

func decodeOutages(data []byte) (all []OpenOutage) {
	if json.Unmarshal(data, &all) != nil { // the record is missing, or the next write replaces it
		return nil
	}
	return all
}
