package failing

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	// A judgment reads the newest sampledFailures failures of an outage, and the successes since
	// the first of them. If it finds sampledSuccesses successes, failures have become rare.
	sampledFailures  = 50
	sampledSuccesses = 2000

	// A streak of successes ends an outage if it is recoveryGaps times as long as the average
	// streak during the outage. By chance, that happens about once in e^15 failures.
	recoveryGaps = 15

	// An outage is also over when its share of failures is below usualFactor times the usual one.
	usualFactor = 3

	// maxJudgmentAge is the time for which a judgment is reused although the state has changed.
	// It is short, so that the alerts about one outage end together.
	maxJudgmentAge = 15 * time.Second

	// removalDelay is the time for which a release must lack a task before it counts as removed.
	removalDelay = 2 * time.Minute
)

// An OutageJudge decides from a bounded sample of runs whether open outages are ongoing. It is safe
// for concurrent use, and its zero value is ready.
type OutageJudge struct {
	mu     sync.Mutex
	latest map[OpenOutage]judgment
}

type judgment struct {
	failure *store.Run
	applied uint64
	at      int64 // ns elapsed
}

// LastFailure returns the latest failed run of o, or nil if o is over. It is over when the task
// has recovered or has been removed, or when its failed runs were retried, resolved or deleted.
// The run is for reading only.
func (j *OutageJudge) LastFailure(ctx context.Context, r *replica.Replica, o OpenOutage) (*store.Run, error) {
	_, now := r.LeaderNow()
	removed := false
	r.View(func(st *store.State) { removed = st.TaskDropped(o.Task, now-int64(removalDelay)) })
	if removed {
		return nil, nil
	}

	applied := r.Raft().Applied()
	j.mu.Lock()
	maps.DeleteFunc(j.latest, func(_ OpenOutage, old judgment) bool {
		return old.applied != applied && time.Duration(now-old.at).Abs() >= maxJudgmentAge
	})
	old, ok := j.latest[o]
	j.mu.Unlock()
	if ok {
		return old.failure, nil
	}

	failure, err := o.lastFailure(replica.SkipCorrupt(ctx, nil), r)
	if err != nil {
		return nil, err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.latest == nil {
		j.latest = make(map[OpenOutage]judgment)
	}
	if failure == nil { // the same fix may also end the task's other outages
		maps.DeleteFunc(j.latest, func(other OpenOutage, old judgment) bool { return other.Task == o.Task && old.failure != nil })
	}
	j.latest[o] = judgment{failure, applied, now}
	return failure, nil
}

// An outageSample summarizes the latest failures of an outage.
type outageSample struct {
	failures    int
	first, last int64      // ns wall
	newest      *store.Run // the one that failed last

	successesBetween, successesAfter int
}

func (o OpenOutage) lastFailure(ctx context.Context, r *replica.Replica) (*store.Run, error) {
	s, err := o.sampleFailures(ctx, r)
	if err != nil || s.failures == 0 {
		return nil, err
	}

	q, limit := o.query(r, store.Succeeded), sampledSuccesses
	q.FinishedSince = s.first
	if o.Cause == 0 { // only a later success matters
		q.FinishedSince, limit = s.last+1, 1
	}
	err = visitRuns(ctx, r, q, limit, func(run *store.Run) bool {
		if run.Finished > s.last {
			s.successesAfter++
		} else {
			s.successesBetween++
		}
		return true
	})
	if err != nil || s.recovered(o.Usual) {
		return nil, err
	}

	if s.successesBetween == 0 {
		if waits, err := o.waitsPast(ctx, r, &s); waits || err != nil {
			return nil, err
		}
	}
	return s.newest, nil
}

func (o OpenOutage) sampleFailures(ctx context.Context, r *replica.Replica) (s outageSample, err error) {
	q := o.query(r, store.Failed)
	q.Cause, q.Retrying, q.FinishedSince = o.Cause, true, o.Since
	err = visitRuns(ctx, r, q, maxCountedRuns, func(run *store.Run) bool {
		at, ok := o.failureTime(run)
		if !ok {
			return true
		}

		if s.failures == 0 || at < s.first {
			s.first = at
		}
		if at > s.last {
			s.last, s.newest = at, run
		}
		s.failures++
		return s.failures < sampledFailures
	})
	return s, err
}

// failureTime returns when run failed, and whether that is part of o.
func (o OpenOutage) failureTime(run *store.Run) (at int64, ok bool) {
	gaveUp := run.Becomes() == store.Failed
	switch {
	case run.State.Final():
		at = run.Finished
	case gaveUp: // its cleanup is in progress
		at = max(run.Started, o.Since)
	default: // count a retrying run once, at its first failure
		at = run.Failing().First
	}
	if o.Cause != 0 {
		return at, at >= o.Since
	}
	return at, gaveUp && run.Failures > 0 && run.More != nil && run.More.Schedule == "" // as in a Verdict
}

// recovered reports whether the successes show that the outage is over. One is enough after a
// total outage. It compares runs, not times, so a change in traffic does not affect it.
func (s *outageSample) recovered(usual float64) bool {
	successes := s.successesBetween + s.successesAfter
	if successes == 0 {
		return false
	}
	streak := s.successesAfter*s.failures > recoveryGaps*s.successesBetween
	share := float64(s.failures) / float64(s.failures+successes)
	return streak || successes >= sampledSuccesses || s.successesBetween > 0 && share < usualFactor*usual
}

// waitsPast reports whether a later attempt has got past the step of the last failure, and
// waits. Its run may not succeed for days.
func (o OpenOutage) waitsPast(ctx context.Context, r *replica.Replica, s *outageSample) (found bool, err error) {
	var failedAt uint32
	if st := s.newest.Steps(); st != nil {
		failedAt = st.Added
	}
	err = visitRuns(ctx, r, o.query(r, store.Running), maxCheckedRuns, func(run *store.Run) bool {
		st := run.Steps()
		found = st != nil && len(st.Awaits) > 0 && run.Started > s.last && st.Added > failedAt
		return !found
	})
	return found, err
}

// UsualShare estimates the share of a task's runs that fail with a cause, from the last runs that
// were enqueued before the given time. It errs on the high side, and is 1 without any runs.
func UsualShare(ctx context.Context, r *replica.Replica, task string, cause store.Cause, before time.Time) (float64, error) {
	q := OpenOutage{Task: task}.query(r, store.Succeeded, store.Failed)
	q.To = before.UnixMilli()
	failed, all := 2, 2
	err := visitRuns(replica.SkipCorrupt(ctx, nil), r, q, maxCountedRuns, func(run *store.Run) bool {
		all++
		if run.Cause() == cause {
			failed++
		}
		return true
	})
	return float64(failed) / float64(all), err
}

func (o OpenOutage) query(r *replica.Replica, states ...store.RunState) *store.Query {
	q := &store.Query{Tasks: []string{o.Task}, States: store.StatesOf(states...)}
	q.Wall, q.Elapsed = r.Now()
	return q
}

// visitRuns visits up to limit runs, newest first, until visit returns false.
func visitRuns(ctx context.Context, r *replica.Replica, q *store.Query, limit int, visit func(*store.Run) bool) error {
	for run, err := range r.Runs().List(ctx, q) {
		if err != nil {
			return err
		}
		limit--
		if more := visit(run); !more || limit == 0 {
			break
		}
	}
	return nil
}
