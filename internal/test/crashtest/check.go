package crashtest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// Check returns a description of every guarantee that the history violates.
func (h *History) Check() []string {
	c := historyChecker{h: h}
	c.checkAcks()
	c.checkResults()
	c.checkFinalStates()
	c.checkFences()
	c.checkLedgers()
	c.checkUniqueKeys()
	c.checkLimits()
	c.checkCheckpoints()
	c.checkDueTimes()
	return c.violations
}

type historyChecker struct {
	h          *History
	violations []string
}

func (c *historyChecker) failf(format string, args ...any) {
	c.violations = append(c.violations, fmt.Sprintf(format, args...))
}

// checkAcks verifies that every acknowledged call took effect and every run finished.
func (c *historyChecker) checkAcks() {
	for _, a := range c.h.Acks {
		if a.Op != OpEnqueue && a.Op != OpCancel {
			continue
		}
		r, ok := c.h.Runs[a.Run]
		switch {
		case !ok:
			c.failf("run %v is lost: %s was acknowledged in round %d", a.Run, a.Op, a.Round)
		case a.Op == OpCancel && r.State != scheduler.Canceled:
			c.failf("run %v is %v, but its cancellation was acknowledged in round %d", a.Run, r.State, a.Round)
		case a.Op == OpEnqueue:
			if w, err := decodeInput(&r); err != nil || w != a.Work {
				c.failf("run %v has input %s, want %+v", a.Run, r.Input, a.Work)
			}
		}
	}
	for id, r := range c.h.Runs {
		if !r.State.Final() {
			c.failf("run %v did not finish: state is %v", id, r.State)
		}
	}
}

// crashBudget is the number of lost leases after which a run fails, even if it has
// attempts left.
const crashBudget = 3

// checkResults verifies that each run finished as its HandlerBehavior dictates, with the
// result of the attempt that held the lease.
func (c *historyChecker) checkResults() {
	ended := make(map[scheduler.RunID][]uint64)
	for _, e := range c.h.Events {
		if e.Kind == Ended {
			ended[e.Run] = append(ended[e.Run], e.Fence)
		}
	}

	for id, r := range c.h.Runs {
		w, err := decodeInput(&r)
		if err != nil {
			c.failf("run %v: decode input: %v", id, err)
			continue
		}

		lost := r.State == scheduler.Failed && r.Crashes >= crashBudget
		switch {
		case r.State == scheduler.Succeeded && w.Kind != Failing:
			var d RunResult
			if err := json.Unmarshal(r.Result, &d); err != nil {
				c.failf("run %v: decode result: %v", id, err)
			} else if d.N != w.N || d.Fence != r.Fence {
				c.failf("run %v has result %+v, want input %d and accepted fence %d", id, d, w.N, r.Fence)
			}
			if !slices.Contains(ended[id], r.Fence) {
				c.failf("run %v succeeded, but its handler never returned with fence %d", id, r.Fence)
			}
		case r.State == scheduler.Failed && w.Kind == Failing, lost, w.Kind == Cancelable && r.State == scheduler.Canceled:
		case r.State.Final():
			c.failf("run %v of kind %s has unexpected state %v: %s (%d failures, %d crashes)", id, w.Kind, r.State, r.Error, r.Failures, r.Crashes)
		}
	}
}

// checkFinalStates verifies that a finished run never changes.
func (c *historyChecker) checkFinalStates() {
	for i := range c.h.Seen {
		before := &c.h.Seen[i]
		after, ok := c.h.Runs[before.ID]
		switch {
		case !ok:
			c.failf("run %v is lost: it was observed in state %v", before.ID, before.State)
		case after.State != before.State || after.Fence != before.Fence || !bytes.Equal(after.Result, before.Result) ||
			after.Error != before.Error || !after.Finished.Equal(before.Finished):
			c.failf("run %v changed from %v (fence %d, result %s, at %v) to %v (fence %d, result %s, at %v)", before.ID,
				before.State, before.Fence, before.Result, before.Finished, after.State, after.Fence, after.Result, after.Finished)
		}
	}
}

// checkFences verifies that fencing tokens increase with each attempt, are unique,
// and are not issued after a run finishes.
func (c *historyChecker) checkFences() {
	last := make(map[scheduler.RunID]HandlerEvent)
	owner := make(map[uint64]scheduler.RunID)
	for _, e := range c.h.Events {
		if e.Kind != Started {
			continue
		}
		if o, taken := owner[e.Fence]; taken && o != e.Run {
			c.failf("runs %v and %v both started with fence %d", o, e.Run, e.Fence)
		}
		owner[e.Fence] = e.Run
		if l, again := last[e.Run]; again && (e.Fence <= l.Fence || e.Attempt <= l.Attempt) {
			c.failf("run %v: attempt %d with fence %d started after attempt %d with fence %d",
				e.Run, e.Attempt, e.Fence, l.Attempt, l.Fence)
		}
		last[e.Run] = e
		if r, ok := c.h.Runs[e.Run]; !ok {
			c.failf("run %v started but is lost", e.Run)
		} else if e.Fence > r.Fence {
			c.failf("run %v started with fence %d but finished with fence %d", e.Run, e.Fence, r.Fence)
		}
	}
}

// checkLedgers verifies that every tick has one outcome and every scheduled run has a tick.
func (c *historyChecker) checkLedgers() {
	for i := range c.h.Ledgers {
		c.checkLedger(&c.h.Ledgers[i])
	}
}

func (c *historyChecker) checkLedger(l *ScheduleTickHistory) {
	if len(l.Ticks) == 0 {
		c.failf("schedule %q has no ticks", l.Schedule)
		return
	}

	want := l.Ticks[0].Nominal
	if first := want; !l.Created.IsZero() && first.After(l.Next(l.Created)) {
		c.failf("schedule %q: first tick is %v, but it was created at %v", l.Schedule, first, l.Created)
	}

	tickRuns := make(map[scheduler.RunID]bool)
	for _, t := range l.Ticks {
		switch {
		case t.Nominal.Before(want):
			c.failf("schedule %q: tick %v has two outcomes or does not match the trigger", l.Schedule, t.Nominal)
			continue
		case t.Nominal.After(want):
			c.failf("schedule %q: tick %v has no outcome; the next recorded tick is %v", l.Schedule, want, t.Nominal)
		}

		if t.Outcome == scheduler.TickRan {
			c.checkTickRun(l, &t, tickRuns)
		}

		last := t.Nominal
		for !t.Until.IsZero() && last.Before(t.Until) {
			last = l.Next(last)
		}
		if !t.Until.IsZero() && !last.Equal(t.Until) {
			c.failf("schedule %q: the span from %v to %v does not end with a tick", l.Schedule, t.Nominal, t.Until)
		}

		want = l.Next(last)
	}

	for id, r := range c.h.Runs {
		if r.Schedule == l.Schedule && !tickRuns[id] {
			c.failf("schedule %q: run %v for %v has no tick", l.Schedule, id, r.Nominal)
		}
	}
}

func (c *historyChecker) checkTickRun(l *ScheduleTickHistory, t *scheduler.Tick, tickRuns map[scheduler.RunID]bool) {
	r, ok := c.h.Runs[t.Run]
	switch {
	case !ok:
		c.failf("schedule %q: run %v of tick %v is lost", l.Schedule, t.Run, t.Nominal)
	case r.Schedule != l.Schedule || !r.Nominal.Equal(t.Nominal):
		c.failf("schedule %q: tick %v created run %v, which belongs to %q at %v", l.Schedule, t.Nominal, t.Run, r.Schedule, r.Nominal)
	case tickRuns[t.Run]:
		c.failf("schedule %q: run %v belongs to two ticks; the second is %v", l.Schedule, t.Run, t.Nominal)
	}
	tickRuns[t.Run] = true
}

// checkUniqueKeys verifies that no two unfinished runs of a task share a unique key.
func (c *historyChecker) checkUniqueKeys() {
	holders := make(map[string][]scheduler.Run)
	for _, r := range c.h.Runs {
		if r.UniqueKey != "" {
			key := r.Task + " " + r.UniqueKey
			holders[key] = append(holders[key], r)
		}
	}
	for key, runs := range holders {
		slices.SortFunc(runs, func(a, b scheduler.Run) int {
			return cmp.Or(a.Created.Compare(b.Created), a.Finished.Compare(b.Finished))
		})
		for i := 1; i < len(runs); i++ {
			a, b := &runs[i-1], &runs[i]
			if a.Finished.IsZero() || b.Created.Before(a.Finished) {
				c.failf("unique key %q: run %v was created at %v, but %v held the key until %v", key, b.ID, b.Created, a.ID, a.Finished)
			}
		}
	}
}

// checkLimits verifies that no queue exceeds its concurrency limit.
func (c *historyChecker) checkLimits() {
	busy := make(map[string]map[scheduler.RunID]bool)
	generation := 0
	for _, e := range c.h.Events {
		if e.Generation != generation { // handlers die with their process
			generation = e.Generation
			clear(busy)
		}

		limit := c.h.Limits[e.Queue]
		if limit == 0 {
			continue
		}

		switch e.Kind {
		case Started:
			if busy[e.Queue] == nil {
				busy[e.Queue] = make(map[scheduler.RunID]bool)
			}
			busy[e.Queue][e.Run] = true
			if n := len(busy[e.Queue]); n > limit {
				c.failf("queue %q executed %d runs concurrently; its limit is %d", e.Queue, n, limit)
			}
		case Ended, Failed:
			delete(busy[e.Queue], e.Run)
		case Saved, NoEvent:
		}
	}
}

// checkCheckpoints verifies that an attempt resumes from the last acknowledged
// checkpoint or a later one.
func (c *historyChecker) checkCheckpoints() {
	saved := make(map[scheduler.RunID]int)
	for _, e := range c.h.Events {
		switch e.Kind {
		case Started:
			if e.Step < saved[e.Run] {
				c.failf("run %v: attempt %d resumed from step %d, but step %d was saved", e.Run, e.Attempt, e.Step, saved[e.Run])
			}
		case Saved:
			saved[e.Run] = e.Step
		case Ended, Failed, NoEvent:
		}
	}
}

// earlyTolerance is how long before its due time a run may start without failing the
// test. The scheduler measures delays on the monotonic clock, but the test compares wall
// clock times. A wall clock correction can therefore make a punctual run look early.
const earlyTolerance = 100 * time.Millisecond

func (c *historyChecker) checkDueTimes() {
	due := make(map[scheduler.RunID]int64)
	for _, a := range c.h.Acks {
		if a.Op == OpEnqueue && a.Delay > 0 {
			due[a.Run] = a.CalledAt + int64(a.Delay)
		}
	}
	for _, e := range c.h.Events {
		if e.Kind != Started {
			continue
		}
		for _, at := range [...]int64{due[e.Run], e.Due} {
			if at != 0 && e.At < at-int64(earlyTolerance) {
				c.failf("run %v started %v before it was due", e.Run, time.Duration(at-e.At))
			}
		}
	}
}
