package node

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/node/upcoming"
	"github.com/escapement-go/scheduler/store"
)

const (
	// MaxLead is the longest lead time of [PeerClient.Upcoming].
	MaxLead = time.Hour
	// gaugeLead is the lead time of the metrics.
	gaugeLead = 5 * time.Minute

	upcomingTimeout = 5 * time.Second // of a request to the leader

	assumedDuration = time.Minute         // of a task without history
	durationHistory = 32 * 24 * time.Hour // covers a monthly job
	durationTimeout = time.Second         // for reading that history
	durationMaxAge  = 10 * time.Minute    // of what was read
)

// Upcoming returns the work that becomes due within lead, by queue. It is empty if the
// leader's release cannot estimate it.
func (p *PeerClient) Upcoming(ctx context.Context, lead time.Duration) (map[string]upcoming.Work, error) {
	if p.replica.Raft().Leading() {
		return p.upcoming.estimate(lead), nil //nolint:contextcheck // all callers share the durations that it reads
	}
	bounded, cancel := context.WithTimeout(ctx, upcomingTimeout)
	defer cancel()
	res, err := p.request(bounded, "", peerRequest{Upcoming: lead})
	return res.Upcoming, err
}

// An upcomingEstimator collects the input of [upcoming.Estimate] on the leader.
type upcomingEstimator struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher
	triggers *TriggerService

	mu       sync.Mutex
	recorded map[string]time.Duration // durations from the history, by task; 0 if unknown
	expires  int64                    // of recorded, elapsed ns

	costly atomic.Pointer[costlyEstimate] // see forGauges
}

type costlyEstimate struct {
	work    map[string]upcoming.Work
	expires time.Time
}

// forGauges returns the estimate for gaugeLead. One that took long is reused for a minute.
func (e *upcomingEstimator) forGauges() map[string]upcoming.Work {
	started := time.Now()
	if last := e.costly.Load(); last != nil && started.Before(last.expires) {
		return last.work
	}
	work := e.estimate(gaugeLead)
	if time.Since(started) > 250*time.Millisecond {
		e.costly.Store(&costlyEstimate{work, started.Add(time.Minute)})
	}
	return work
}

func (e *upcomingEstimator) estimate(lead time.Duration) map[string]upcoming.Work {
	timers := e.dispatch.Upcoming(lead)
	slices.SortFunc(timers.Runs, store.RunID.Compare)
	timers.Runs = slices.Compact(timers.Runs)
	slices.Sort(timers.Schedules)
	timers.Schedules = slices.Compact(timers.Schedules)

	var now store.Moment
	now.Wall, now.Elapsed = e.replica.Now()
	sources := slices.Collect(cluster.Walk(e.replica.Raft(), func(st *store.State) iter.Seq[upcoming.Source] {
		return upcoming.Sources(st, &timers, e.triggers.compile)
	}))
	e.setDurations(sources, timers.Took, now)
	return upcoming.Estimate(sources, now, lead)
}

// setDurations sets each source's duration from recent, or else from the history. A
// nightly job has often not run since the last election.
func (e *upcomingEstimator) setDurations(sources []upcoming.Source, recent map[string]time.Duration, now store.Moment) {
	recorded := make(map[string]time.Duration)
	e.mu.Lock()
	if now.Elapsed >= e.expires {
		e.recorded = make(map[string]time.Duration)
		e.expires = now.Elapsed + int64(durationMaxAge)
	}
	maps.Copy(recorded, e.recorded)
	e.mu.Unlock()

	var missing []string
	for i := range sources {
		task := sources[i].Spec.Task
		if _, ok := recorded[task]; !ok && recent[task] == 0 {
			recorded[task] = 0
			missing = append(missing, task)
		}
	}
	if len(missing) > 0 {
		maps.Copy(recorded, e.readDurations(missing, now))
		e.mu.Lock()
		maps.Copy(e.recorded, recorded)
		e.mu.Unlock()
	}

	for i := range sources {
		task := sources[i].Spec.Task
		sources[i].Took = cmp.Or(recent[task], recorded[task], assumedDuration)
	}
}

// readDurations returns the median duration of the tasks that succeeded recently.
func (e *upcomingEstimator) readDurations(tasks []string, now store.Moment) map[string]time.Duration {
	ctx, cancel := context.WithTimeout(context.Background(), durationTimeout) //nolint:forbidigo // all callers share the result
	defer cancel()
	from := time.Unix(0, now.Wall).Add(-durationHistory).UnixMilli()
	query := &store.Query{Wall: now.Wall, Elapsed: now.Elapsed, Tasks: tasks, States: 1 << store.Succeeded, From: from}
	groups, _ := e.replica.Runs().Count(ctx, query, store.ByTask) // on failure, durations are assumed

	took := make(map[string]time.Duration)
	for group, runs := range groups {
		took[group.Task] = time.Duration(max(runs.Took.Quantile(0.5), 1))
	}
	return took
}
