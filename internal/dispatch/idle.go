package dispatch

import "time"

// IdleFor replaces Config.Alarm for a clock that a test moves. It starts the work
// that is due, and returns the time until there is more. The result is zero or less
// while any is in progress, including payload loads and custom triggers.
func (d *Dispatcher) IdleFor() time.Duration {
	d.mu.Lock()
	defer d.unlock()
	if len(d.tracker.deliveries.pending) > 0 {
		return 0
	}
	for _, q := range d.timers.queries.pending {
		if q.result == nil && q.retryAt == 0 {
			return 0
		}
	}

	sleep := d.nextLocked(d.cfg.now())
	if sleep <= 0 {
		d.wakeUp()
	}
	return sleep
}
