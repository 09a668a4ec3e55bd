package reconcile

import (
	"fmt"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/store"
)

// ruleLimits is the lint rule for limits of a queue that defeat each other.
const ruleLimits = "limits"

// lintQueues checks the queue and tenant settings that would apply with proposed.
func (r *Reconciler) lintQueues(proposed *Config, started bool) (found []forecast.LintFinding) {
	queues := make(map[string]store.Queue)
	if started {
		for _, q := range r.node.Replica.StoredQueues() {
			queues[q.Name] = q
		}
	}
	for name, q := range proposed.Queues {
		if !started || q != r.cfg.Queues[name] { // otherwise it was applied, and may have been changed since
			queues[name] = q
		}
	}

	tasks := r.specsByQueue(proposed, started)
	for _, name := range slices.Sorted(maps.Keys(queues)) {
		q := queues[name]
		if r.undeclaredQueue(proposed, &q) {
			text := fmt.Sprintf(message.LintQueueUndeclared, q.Name)
			if tenant, ok := q.OfTenant(); ok {
				text = fmt.Sprintf(message.LintTenantUndeclared, tenant)
			}
			found = append(found, clusterFinding(cron.Warning, forecast.RuleForgotten, text))
		}
		found = append(found, lintLimits(&q)...)
		found = append(found, lintBreakers(&q, tasks[name])...)
	}
	return found
}

// lintLimits reports the limits of q that defeat each other.
func lintLimits(q *store.Queue) (found []forecast.LintFinding) {
	report := func(applies bool, severity cron.Severity, format string, settings ...any) {
		if applies {
			found = append(found, clusterFinding(severity, ruleLimits, fmt.Sprintf(format, append([]any{q.Name}, settings...)...)))
		}
	}

	perKey := q.KeyBreaker.Min > 0
	report(perKey && q.MaxActive > 0 && !q.Ordered && (q.KeyMaxActive == 0 || q.KeyMaxActive >= q.MaxActive), cron.Warning, message.LintKeyHoldsPermits)
	bothCount := perKey && !q.KeyBreaker.OnRetryAfter && q.Breaker.Min > 0 && !q.Breaker.OnRetryAfter
	report(bothCount && q.Breaker.Min <= q.KeyBreaker.Min, cron.Warning, message.LintBreakerTripsFirst)

	report(starves(q.Rate, q.Breaker), cron.Warning, message.LintBreakerUnreachable, "Breaker", "Rate")
	report(starves(q.Rate, q.KeyBreaker), cron.Warning, message.LintBreakerUnreachable, "KeyBreaker", "Rate")
	report(starves(q.KeyRate, q.KeyBreaker), cron.Warning, message.LintBreakerUnreachable, "KeyBreaker", "KeyRate")

	report(q.Limit > 0 && q.KeyLimit > q.Limit, cron.Note, message.LintKeyLimitUnreachable, "KeyLimit", "Limit")
	report(q.MaxActive > 0 && q.KeyMaxActive > q.MaxActive, cron.Note, message.LintKeyLimitUnreachable, "KeyMaxActive", "MaxActive")
	return found
}

// starves reports whether rate allows too few starts in a window of b for b to trip.
func starves(rate store.Rate, b store.Breaker) bool {
	return b.Min > 0 && !b.OnRetryAfter && rate.RoomUntil(0, 0, b.Within) < int(b.Min)
}

// clusterFinding returns a finding that belongs to no schedule.
func clusterFinding(severity cron.Severity, rule cron.Rule, text string) forecast.LintFinding {
	return forecast.LintFinding{Finding: cron.Finding{Severity: severity, Rule: rule, Text: text}}
}
