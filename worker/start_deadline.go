package worker

import "time"

// An attemptStartCutoff is the time after which a pool starts no attempts; see
// [Pool.StartUntil]. The pool's mu guards it.
type attemptStartCutoff struct {
	sample    func() time.Duration // Config.Asleep
	at        int64                // ns on the pool's clock, or never
	base      time.Duration        // suspend time when at was set
	asleep    time.Duration        // latest sample
	sampledAt int64
}

func (d *attemptStartCutoff) set(at, now int64) {
	d.asleep, d.sampledAt = d.sample(), now
	d.at, d.base = at, d.asleep
}

// passed reports whether the deadline has passed. It adds the time that the machine
// spent asleep, which the monotonic clock omits.
func (d *attemptStartCutoff) passed(now clockReading) bool {
	return d.at != never && now.at+int64(d.suspended(now)-d.base) > d.at
}

// suspended returns the total time that the machine has spent asleep. The value is
// costly to read, so it is cached for 1 ms, less than any suspend and resume takes.
func (d *attemptStartCutoff) suspended(now clockReading) time.Duration {
	if now.at-d.sampledAt > int64(time.Millisecond) {
		d.asleep, d.sampledAt = d.sample(), now.at
	}
	return d.asleep
}
