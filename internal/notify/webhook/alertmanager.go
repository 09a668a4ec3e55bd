package webhook

import (
	"context"
	"crypto/rand"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/notify"
)

const (
	alertmanagerPath = "/api/v2/alerts"

	// alertLifetime is the time for which Alertmanager keeps an alert that is not sent again. It
	// then reports the alert as resolved, so this must outlast any outage of the scheduler.
	alertLifetime = 30 * 24 * time.Hour

	// refreshBatch keeps a request below the 1 MiB that proxies commonly accept.
	refreshBatch = 40
)

// A postableAlert is an element of the body of POST /api/v2/alerts.
type postableAlert struct {
	Labels       notify.Labels     `json:"labels"`
	Annotations  map[string]string `json:"annotations"`
	StartsAt     time.Time         `json:"startsAt"`
	EndsAt       time.Time         `json:"endsAt"`
	GeneratorURL string            `json:"generatorURL,omitempty"`
}

func encodeAlertmanager(_ *Endpoint, m *Message, now time.Time) any { return postableAlerts(m, now) }

func postableAlerts(m *Message, now time.Time) (alerts []postableAlert) {
	m = m.inert()
	annotations := map[string]string{"summary": m.summary(), "description": join("\n", m.Details, m.Output)}
	for _, labels := range m.Labels {
		a := postableAlert{Labels: labels, Annotations: annotations, StartsAt: m.FiredAt, GeneratorURL: m.Link}
		if !m.resolved() {
			a.EndsAt = latest(now, m.FiredAt).Add(alertLifetime).UTC()
			alerts = append(alerts, a)
			continue
		}

		// Alertmanager keeps the later of two ends unless the new one has passed by its own
		// clock, which may be behind ours. So end the alert in the past, then correct the times.
		past := a
		past.StartsAt = now.Add(-24 * time.Hour).UTC()
		past.EndsAt = past.StartsAt
		a.EndsAt = latest(m.ResolvedAt, m.FiredAt) // two leaders' clocks may disagree
		alerts = append(alerts, past, a)
	}
	return alerts
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// Refresh sends the messages of open incidents again, to a receiver that
// [Traits.LosesState]. It calls allowed before each request, and stops at any error.
func (s *Sender) Refresh(ctx context.Context, open []*Message, allowed func(context.Context) error) error {
	var alerts []postableAlert
	for _, m := range open {
		alerts = append(alerts, postableAlerts(m, time.Now())...)
	}
	for batch := range slices.Chunk(alerts, refreshBatch) {
		if err := allowed(ctx); err != nil {
			return err
		}
		if err := s.post(ctx, rand.Text()+"-refresh", func(time.Time) any { return batch }); err != nil {
			return err
		}
	}
	return nil
}
