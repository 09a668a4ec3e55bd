package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"sync"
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
	// manyUpcomingTicks take about 0.2 s to estimate.
	manyUpcomingTicks = 15_000
	// durationBatch is the number of sources whose durations are read together.
	durationBatch = 4096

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
	if err != nil && !errors.Is(err, errPeerResponse) && !errors.Is(err, cluster.ErrNotLeader) {
		err = fmt.Errorf("%w: %w", cluster.ErrNotLeader, err)
	}
	return res.Upcoming, err
}

// An upcomingEstimator collects the input of [upcoming.Estimate] on the leader.
type upcomingEstimator struct {
	replica  *replica.Replica
	dispatch *dispatch.Dispatcher
	triggers *TriggerService
	spawn    func(func(context.Context)) bool

	mu       sync.Mutex
	recorded map[string]time.Duration // durations from the history, by task; 0 if unknown
	expires  int64                    // of recorded, elapsed ns

	gauges      map[string]upcoming.Work // the last estimate for gaugeLead
	gaugesUntil time.Time                // until when it is reused
}

// forGauges returns the estimate for gaugeLead. If that has many ticks, it returns the
// previous one, and computes the next in the background at most once a minute.
func (e *upcomingEstimator) forGauges() map[string]upcoming.Work {
	e.mu.Lock()
	previous, reuse := e.gauges, time.Now().Before(e.gaugesUntil)
	e.mu.Unlock()
	if reuse {
		return previous
	}

	timers := e.dispatch.Upcoming(gaugeLead)
	refresh := func() map[string]upcoming.Work {
		work := e.estimateTimers(timers, gaugeLead)
		e.mu.Lock()
		defer e.mu.Unlock()
		e.gauges = work
		return work
	}
	if len(timers.Schedules) < manyUpcomingTicks {
		return refresh()
	}

	e.mu.Lock()
	e.gaugesUntil = time.Now().Add(time.Minute)
	e.mu.Unlock()
	e.spawn(func(context.Context) { refresh() })
	return previous
}

func (e *upcomingEstimator) estimate(lead time.Duration) map[string]upcoming.Work {
	return e.estimateTimers(e.dispatch.Upcoming(lead), lead)
}

func (e *upcomingEstimator) estimateTimers(timers dispatch.UpcomingTimers, lead time.Duration) map[string]upcoming.Work {
	slices.SortFunc(timers.Runs, store.RunID.Compare)
	timers.Runs = slices.Compact(timers.Runs)
	slices.Sort(timers.Schedules)
	timers.Schedules = slices.Compact(timers.Schedules)

	var now store.Moment
	now.Wall, now.Elapsed = e.replica.Now()
	sources := cluster.Walk(e.replica.Raft(), func(st *store.State) iter.Seq[upcoming.Source] {
		return upcoming.Sources(st, &timers, e.triggers.compile)
	})
	return upcoming.Estimate(e.withDurations(sources, timers.Took, now), len(timers.Schedules), now, lead)
}

// withDurations applies setDurations to a batch at a time, since a decoded schedule takes 2 KB.
func (e *upcomingEstimator) withDurations(sources iter.Seq[upcoming.Source], recent map[string]time.Duration, now store.Moment) iter.Seq[*upcoming.Source] {
	return func(yield func(*upcoming.Source) bool) {
		var batch []upcoming.Source
		yieldBatch := func() (more bool) {
			e.setDurations(batch, recent, now)
			for i := range batch {
				if !yield(&batch[i]) {
					return false
				}
			}
			batch = batch[:0]
			return true
		}

		for s := range sources {
			if s.Spec == nil {
				continue
			}
			batch = append(batch, s)
			if len(batch) == durationBatch && !yieldBatch() {
				return
			}
		}
		yieldBatch()
	}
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
