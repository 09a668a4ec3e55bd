package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// specsByQueue returns the default options of the known tasks, by queue and sorted by task. The
// defaults in proposed override the registered ones.
func (r *Reconciler) specsByQueue(proposed *Config, started bool) map[string][]*store.Spec {
	byTask := make(map[string]*store.Spec)
	if started {
		for task := range node.Walk(r.node, (*store.State).TasksWithDefaults) {
			if d := r.clusterDefaults(task); d != nil && d.Spec != nil {
				byTask[task] = d.Spec
			}
		}
	}
	for _, task := range proposed.TaskNames {
		if d := proposed.Task(task); d != nil {
			byTask[task] = &d.Spec
		}
	}

	byQueue := make(map[string][]*store.Spec)
	for _, task := range slices.Sorted(maps.Keys(byTask)) {
		spec := byTask[task].Copy()
		spec.Task = task
		byQueue[spec.Queue] = append(byQueue[spec.Queue], spec)
	}
	return byQueue
}

// lintBreakers reports the breakers of q that do not suit the options of its tasks.
func lintBreakers(q *store.Queue, tasks []*store.Spec) (found []forecast.LintFinding) {
	report := func(severity cron.Severity, format string, args ...any) {
		found = append(found, clusterFinding(severity, ruleLimits, fmt.Sprintf(format, args...)))
	}

	perKey := q.KeyLimit
	if q.Ordered {
		perKey = 1
	}
	timeout := shortestTimeout(tasks)
	for _, b := range []struct {
		store.Breaker
		field string
		limit uint32
	}{{q.Breaker, "Breaker", q.Limit}, {q.KeyBreaker, "KeyBreaker", lowerLimit(q.Limit, perKey)}} {
		atMostOnce := slices.IndexFunc(tasks, func(s *store.Spec) bool { return s.AtMostOnce })
		if probesOften(b.Breaker) && atMostOnce >= 0 {
			report(cron.Warning, message.LintProbesSpendRuns, b.field, q.Name, tasks[atMostOnce].Task)
		}

		// A note, since errors that return at once can still trip it.
		if b.Min > 0 && !b.OnRetryAfter && b.limit > 0 && timeout > 0 {
			rounds := min((b.Within-1)/timeout+1, int64(b.Min))
			if most := rounds * int64(b.limit); most < int64(b.Min) {
				report(cron.Note, message.LintBreakerMissesHangs, b.field, q.Name, b.limit, time.Duration(timeout), most, b.Min)
			}
		}
	}
	return found
}

// probesOften reports whether b probes more often than by default.
func probesOften(b store.Breaker) bool {
	return b.OnRetryAfter || b.MaxPause != 0 && b.MaxPause < int64(10*time.Minute)
}

// shortestTimeout returns the time, in ns, after which a hung attempt of any of tasks can end
// at the earliest, or 0 if none has a timeout.
func shortestTimeout(tasks []*store.Spec) (shortest int64) {
	for _, s := range tasks {
		for _, timeout := range []int64{s.Timeout, s.HeartbeatTimeout} {
			if timeout > 0 && timeout != store.NoTimeout {
				shortest = min(cmp.Or(shortest, timeout), timeout)
			}
		}
	}
	return shortest
}

// lowerLimit returns the stricter of two limits, where 0 means unlimited.
func lowerLimit(a, b uint32) uint32 { return min(cmp.Or(a, b), cmp.Or(b, a)) }
