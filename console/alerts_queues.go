package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// backlogAlertAge is the time that a run may be ready before its queue raises an alert.
const backlogAlertAge = time.Minute

func queueAlerts(in *alertRuleInput) (alerts []Need) {
	for _, q := range in.queues {
		if q.Oldest == nil || in.now.Sub(q.Oldest.Due) < backlogAlertAge {
			continue
		}
		held := q.Gates["crash_hold"] > 0 && len(q.Gates) == 1
		if held || slices.ContainsFunc(in.unschedulable, func(r Run) bool { return r.ID == q.Oldest.ID }) {
			continue // the task has its own alert
		}

		gate := mainGate(&q)
		alerts = append(alerts, Need{
			Kind: "queue", Level: "warn", Since: q.Oldest.Due, Title: "Backlog in " + q.Name,
			Text:   fmt.Sprintf("%s Waiting runs: %d.", describeGate(&q, gate), q.Waiting),
			Values: NeedAbout{Queue: q.Name, Run: q.Oldest.ID, Count: q.Waiting, Limit: q.Limit, Wait: q.Longest, Gate: gate},
		})
	}
	return alerts
}

// mainGate returns the gate that blocks most of q's due runs, or "" if the user may not see it.
func mainGate(q *Queue) string {
	switch {
	case q.Paused:
		return "paused"
	case len(q.Gates) > 0:
		return slices.MaxFunc(slices.Sorted(maps.Keys(q.Gates)), func(a, b string) int { return cmp.Compare(q.Gates[a], q.Gates[b]) })
	case q.Limit > 0 && q.Leased >= q.Limit:
		return "queue_limit"
	}
	return ""
}

func describeGate(q *Queue, gate string) string {
	texts := map[string]string{
		"worker":        "All workers are busy.",
		"isolation":     "Runs that may crash their process are being kept apart.",
		"paused":        "The queue is paused.",
		"breaker":       "The queue's circuit breaker has tripped.",
		"queue_limit":   fmt.Sprintf("The queue is at its concurrency limit of %d.", q.Limit),
		"queue_rate":    fmt.Sprintf("The queue is at its rate limit of %d per %v.", q.Rate.N, q.Rate.Per),
		"queue_active":  fmt.Sprintf("The queue is at its limit of %s.", plural(q.MaxActive, "active run")),
		"key_limit":     fmt.Sprintf("A key is at its concurrency limit of %d.", q.KeyLimit),
		"key_rate":      fmt.Sprintf("A key is at its rate limit of %d per %v.", q.KeyRate.N, q.KeyRate.Per),
		"key_active":    fmt.Sprintf("A key is at its limit of %s.", plural(q.KeyMaxActive, "active run")),
		"key_breaker":   "A key's circuit breaker has tripped.",
		"order":         "Runs are waiting for earlier runs of their key.",
		"tenant_paused": "A tenant is paused.",
		"tenant_limit":  "A tenant is at its concurrency limit.",
		"tenant_rate":   "A tenant is at its rate limit.",

		"tenant_resources": "A tenant is at its resource quota.",
	}
	return cmp.Or(texts[gate], "Open the oldest run to see why it waits.")
}
