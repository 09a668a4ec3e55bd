package site

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/site/sitestatus"
)

// The pause between checks grows with their cost, as for a webhook.
const (
	alertInterval   = 10 * time.Second
	alertCostFactor = 10
)

// An alertMonitor evaluates a site's alerts during one term, whether or not the site is
// connected. It is safe for concurrent use.
type alertMonitor struct {
	connected atomic.Int64 // ns for which the hub has had the status, since the last check
	latest    atomic.Pointer[alertCheck]
}

type alertCheck struct {
	alerts []sitestatus.Alert // of the last check that succeeded
	err    error
}

func (m *alertMonitor) run(ctx context.Context, source sitestatus.AlertSource) {
	var known []sitestatus.Alert
	for {
		began := time.Now()
		alerts, err := source(ctx, time.Duration(m.connected.Swap(0)))
		if err == nil {
			known = alerts
		}
		m.latest.Store(&alertCheck{known, err})

		if !clock.Sleep(ctx, min(max(alertCostFactor*time.Since(began), alertInterval), 2*alertInterval)) {
			return
		}
	}
}

// addTo sets the alerts of s, and returns the error of the last check.
func (m *alertMonitor) addTo(s *sitestatus.Status) error {
	check := m.latest.Load()
	if check == nil {
		return nil
	}
	s.Alerts = check.alerts
	s.Evaluated = check.err == nil
	return check.err
}
