package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Durations are in ns.
const (
	// minPause is the first pause of a suspect, and the shortest window of a trial.
	minPause = int64(10 * time.Second)

	maxPause       = int64(10 * time.Minute)
	maxNoisyPause  = int64(time.Minute) // see [processLoss.pauseLimit]
	maxFirstWindow = int64(30 * time.Second)
	maxWindow      = int64(10 * time.Minute)

	// lossPrecision is about how precisely the time of a loss is known.
	lossPrecision = int64(time.Second)
)

// Bounds on the result of [coincidence].
const (
	guiltyBelow = 1e-3
	likelyBelow = 0.05 // worth delaying fragile runs for
)

// An observation is the evidence from a lost process about one run or task. Durations are
// in ns.
type observation struct {
	run    *store.Run // for a task, one of its runs
	record store.Quarantine

	age          int64 // for how long the process executed it
	localControl int64 // for how long the process survived without it, after its last loss
	control      int64 // the same, summed over the workers that could execute it
}

func (o *observation) ofTask() bool { return o.record.Task != "" }

// onTrial reports whether a suspect was lost about as early as its record predicted.
func (o *observation) onTrial() bool {
	return o.record.Suspect && o.record.Fence != 0 && o.age <= crashHorizon(&o.record)
}

// repeats reports whether it was lost at about the same age as before.
func (o *observation) repeats() bool {
	near := func(before int64) bool { return max(o.age-before, before-o.age) <= lossPrecision+before/10 }
	q := &o.record
	return q.Losses > 0 && (near(q.Longest) || q.Shortest > 0 && near(q.Shortest))
}

// controlled reports whether the process survived longer without the suspect than any has
// with it. The margin allows for a lease that is granted just before the pause ends.
func (o *observation) controlled() bool {
	return o.localControl >= max(minControl(max(o.age, o.record.Longest)), minPause-lossPrecision)
}

// minControl returns the shortest useful control for an attempt of the given length, in ns.
func minControl(attempt int64) int64 { return attempt + attempt/4 }

// crashHorizon returns the age (ns) after which an attempt has outlived the suspected crash.
func crashHorizon(q *store.Quarantine) int64 { return max(2*q.Longest, minPause) }

// trialWindow returns for how long (ns) a trial keeps other suspects from its worker.
func trialWindow(q *store.Quarantine) int64 {
	if q.Pause < q.Longest { // the trial cannot be controlled, so a long window would be wasted
		return min(crashHorizon(q), maxFirstWindow)
	}
	return min(crashHorizon(q), maxWindow)
}

// coincidence estimates the probability of a suspect's record if losses do not depend on
// it. others is the number of processes that were lost without it in the same time.
//
// Divide the control time into intervals as long as the suspect's longest attempt. The
// product is the chance that each of its intervals has a loss, given the rate in the others.
func coincidence(q *store.Quarantine, others uint64) float64 {
	longest := float64(max(q.Longest, lossPrecision))
	intervals := float64(q.Control) / longest
	background := float64(others)

	p := 1.0
	for i := range q.Trials + 1 {
		losses := background + float64(i+1)
		p *= losses / (intervals + losses)
	}

	// Pauses vary, so only a cause within the attempt strikes at the same age each time.
	const leastSpread = 0.1
	spread := float64(q.Longest-q.Shortest+lossPrecision) / longest
	for range q.Trials {
		p *= min(max(spread, leastSpread), 1)
	}
	return min(p, 1)
}

// nextPause returns the pause (ns) after a lost trial. It grows only while a longer control
// is likely to be conclusive.
func nextPause(q *store.Quarantine, inconclusive bool, limit int64) int64 {
	if minControl(q.Longest) > limit {
		return minPause
	}
	pause := max(q.Pause, minPause)
	if inconclusive {
		pause *= 2
	}
	if repeatable := q.Longest <= 2*q.Shortest; repeatable || q.Trials > 2 {
		pause = max(pause, 2*q.Longest)
	}
	return min(pause, limit)
}
