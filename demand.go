package scheduler

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/upcoming"
	"github.com/escapement-go/scheduler/store"
)

// Demand describes a queue's need for workers, for autoscaling. Sites have workers of their
// own, so it omits their runs, except that due ones count as Held until a site takes them.
type Demand struct {
	Queue   string        `json:"queue"`
	Running int           `json:"running"`         // leased runs, including waiting handlers that hold no slot
	Ready   int           `json:"ready"`           // due runs that more workers could start; if rate limited, within a minute
	Held    int           `json:"held"`            // due runs blocked by a limit or pause, which more workers would not start
	Oldest  time.Duration `json:"oldest,omitzero"` // wait time of the oldest due run, even if it waits behind an ordered key

	// Work estimates the total execution time of due runs from recent durations,
	// or from the age of the running attempts if that is greater. It excludes runs
	// blocked by a rate limit, key limit or pause.
	Work time.Duration `json:"work,omitzero"`

	// Only [Scheduler.DemandAhead] sets the remaining fields. They describe the runs that
	// schedules and delays make due within its lead time, unless they are paused.
	Upcoming     int           `json:"upcoming,omitzero"`
	UpcomingWork time.Duration `json:"upcoming_work,omitzero"` // their total execution time, from recent durations
	UpcomingPeak int           `json:"upcoming_peak,omitzero"` // additional slots with which each starts as soon as limits allow
}

// MarshalJSON implements [json.Marshaler]. Durations are strings like "1m30s".
func (d Demand) MarshalJSON() ([]byte, error) {
	type workerDemandJSONFields Demand
	return json.Marshal(struct {
		workerDemandJSONFields
		Oldest       string `json:"oldest,omitempty"`
		Work         string `json:"work,omitempty"`
		UpcomingWork string `json:"upcoming_work,omitempty"`
	}{workerDemandJSONFields(d), formatDuration(d.Oldest), formatDuration(d.Work), formatDuration(d.UpcomingWork)})
}

// Slots returns the total concurrency, including current runs, needed to start all
// ready and upcoming runs within the given time. If there is no estimate of the ready
// work yet, it returns twice the current concurrency unless a limit is reached.
func (d Demand) Slots(within time.Duration) int {
	if within <= 0 {
		return d.Running
	}
	ahead := min(int((d.UpcomingWork-1)/within)+1, d.UpcomingPeak)
	more := int((d.Work + within - 1) / within)
	if d.Work == 0 && d.Held == 0 { // autoscalers ignore a difference of a few percent
		more = d.Running
	}
	return d.Running + min(max(more, 1), d.Ready) + ahead
}

// Demand queries the leader for each queue's need for workers, for autoscaling. The
// list is sorted by queue name. It returns [ErrNoLeader] if there is no leader.
func (s *Scheduler) Demand(ctx context.Context) (list []Demand, err error) {
	return s.DemandAhead(ctx, 0)
}

// DemandAhead is like [Scheduler.Demand], but includes the runs that become due within
// lead, which should exceed the time that a new worker takes to start. Its cost grows with
// those runs, not with later ones. It returns [ErrInvalid] unless lead is 0 to 1 hour.
func (s *Scheduler) DemandAhead(ctx context.Context, lead time.Duration) (list []Demand, err error) {
	defer annotate(&err, "demand")
	if lead < 0 || lead > node.MaxLead {
		return nil, fmt.Errorf("lead time must be between 0 and %v, got %v: %w", node.MaxLead, lead, ErrInvalid)
	}
	if err := s.awaitReadable(ctx); err != nil {
		return nil, err
	}

	// In this order, a run that becomes due between the two reads is not missed.
	var ahead map[string]upcoming.Work
	if lead > 0 {
		if ahead, err = componentsOf(s).node.Peers.Upcoming(ctx, lead); err != nil {
			return nil, err
		}
	}
	ready, err := componentsOf(s).node.Peers.Demand(ctx)
	if err != nil {
		return nil, err
	}
	if ready == nil {
		return nil, ErrNoLeader
	}
	list = slices.Grow(list, len(ready))
	for q := range node.Walk(componentsOf(s).node, (*store.State).AllQueues) {
		r, soon := ready[q.Name], ahead[q.Name]
		if q.Name != store.Locks && (q.Leased+r.Runs+soon.Runs > 0 || q.Known) { // a lock takes no slot
			list = append(list, Demand{
				Queue: q.Name, Running: max(q.Leased-r.AtSites, 0), Ready: r.Runs - r.Held, Held: r.Held, Oldest: r.Oldest, Work: r.Work,
				Upcoming: soon.Runs, UpcomingWork: soon.Total, UpcomingPeak: soon.Peak,
			})
		}
	}
	slices.SortFunc(list, func(a, b Demand) int { return cmp.Compare(a.Queue, b.Queue) })
	return list, nil
}
