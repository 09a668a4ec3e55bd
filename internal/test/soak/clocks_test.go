//go:build unix

package soak_test

import (
	"math/rand/v2"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/clock"
)

const (
	// Two nodes must stay within the skew at which a leader resigns and logs an error.
	nodeClockError = cluster.DefaultMaxClockSkew / 4
	siteClockError = 20 * time.Second
)

// A bootedClock is a wall clock on a machine whose boot clock can measure downtime.
type bootedClock struct {
	*clock.SkewedClock
	clock.UptimeReporter
}

// drawClock returns the clock of a machine without NTP, which is wrong by up to maxError.
// Each start draws another, so the time steps across restarts. Half have no boot clock,
// which makes a restart look like a reboot.
func drawClock(rnd *rand.Rand, maxError time.Duration) clock.Clock {
	wall := clock.NewSkewedClock(clock.System, upTo(rnd, 2*maxError)-maxError)
	wall.SetSynchronised(false)
	if boot, ok := clock.System.(clock.UptimeReporter); ok {
		return pick[clock.Clock](rnd, wall, bootedClock{wall, boot})
	}
	return wall
}
