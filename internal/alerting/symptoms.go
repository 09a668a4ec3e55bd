package alerting

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/notify"
)

// A symptomMerger merges the alerts of a tripped breaker into one message for Slack or mail.
// A JSON webhook and a hub get them unchanged, since a program may route them by any field.
// It is not safe for concurrent use.
type symptomMerger struct {
	incidents  notify.IncidentStore[Alert]
	recipients func(context.Context, Alert) ([]string, error) // nil if there is only one

	// reported holds, by cause, when a breaker's incident last included it. A cause's alert
	// outlasts the breaker's, and would otherwise fire after the recovery. A new leader
	// starts without this, which costs at most that message.
	reported map[string]time.Time
}

// merge moves the symptoms among alerts, which were derived from in, into their breakers' alerts.
func (m *symptomMerger) merge(ctx context.Context, in *Input, alerts map[string]Alert) error {
	for key, n := range alerts {
		if !n.reportsBreaker() {
			continue
		}
		if err := m.mergeInto(ctx, in, &n, alerts); err != nil {
			return err
		}
		alerts[key] = n
	}

	maps.DeleteFunc(m.reported, func(cause string, at time.Time) bool {
		i := slices.IndexFunc(in.Causes, func(c Cause) bool { return c.Cause == cause })
		return i < 0 || in.Causes[i].Last.After(at)
	})
	maps.DeleteFunc(alerts, func(_ string, n Alert) bool { return n.Kind == "cause" && !m.reported[n.Values.Cause].IsZero() })
	return nil
}

func (m *symptomMerger) mergeInto(ctx context.Context, in *Input, breaker *Alert, alerts map[string]Alert) error {
	sent, err := m.sentCause(ctx, breaker)
	if err != nil {
		return err
	}

	largestFirst := func(a, b string) int {
		return cmp.Or(cmp.Compare(alerts[b].Values.Count, alerts[a].Values.Count), cmp.Compare(a, b))
	}
	for _, key := range slices.SortedFunc(maps.Keys(alerts), largestFirst) {
		n := alerts[key]
		otherError := n.Kind == "cause" && sent != "" && sent != n.Values.Cause
		if otherError || !in.canInclude(breaker, &n) {
			continue
		}
		reached, err := m.reachesRecipients(ctx, breaker, &n)
		if err != nil {
			return err
		}
		if reached {
			breaker.include(&n)
			delete(alerts, key)
		}
	}

	if sent != "" && sent == breaker.Values.Cause {
		m.reported[sent] = in.Now
	}
	return nil
}

// sentCause returns the cause that the incident of breaker includes, if any.
func (m *symptomMerger) sentCause(ctx context.Context, breaker *Alert) (string, error) {
	for r, err := range m.incidents.All(ctx) {
		if err != nil {
			return "", err
		}
		if v := &r.Value.Problem.Values; v.Problem == breaker.Values.Problem && v.Queue == breaker.Values.Queue {
			return v.Cause, nil
		}
	}
	return "", nil
}

// reachesRecipients reports whether symptom has recipients, and each also gets breaker.
func (m *symptomMerger) reachesRecipients(ctx context.Context, breaker, symptom *Alert) (bool, error) {
	if m.recipients == nil {
		return true, nil
	}
	reached, err := m.recipients(ctx, *breaker)
	if err != nil {
		return false, err
	}
	wanted, err := m.recipients(ctx, *symptom)
	return len(wanted) > 0 && !slices.ContainsFunc(wanted, func(to string) bool { return !slices.Contains(reached, to) }), err
}
