package usage

import (
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// maxStreaks limits the runs whose retries are counted. One of them is enough for a warning.
const maxStreaks = 1024

// An immediateRetryChecker warns of runs that use up their attempts on RetryAfter with no delay.
type immediateRetryChecker struct {
	reporter *Reporter
	state    *store.State
	streaks  map[store.RunID]uint32 // consecutive retries without a delay, of unfinished runs
}

// check examines an event that reschedules or finishes a run.
func (c *immediateRetryChecker) check(st *store.State, e *store.Event) {
	if st != c.state { // a snapshot may have finished the runs
		c.state, c.streaks = st, make(map[store.RunID]uint32)
	}

	r := e.Run
	if e.Outcome != store.OutcomeRetryAfter {
		if e.Outcome != 0 || e.Kind == store.EventFinished {
			delete(c.streaks, r.ID)
		}
		return
	}

	streak := c.streaks[r.ID]
	delete(c.streaks, r.ID)
	switch attempts := r.Spec.Retry.Attempts; {
	case r.Failures >= attempts:
		if streak > 0 && streak >= attempts/2 { // a few zero delays among longer ones did not exhaust it
			c.reporter.Effect(r.Spec.Task, message.UsageZeroDelay, r.Spec.Task)
		}
	case e.Kind == store.EventRescheduled && r.Due <= st.Meta().Elapsed && len(c.streaks) < maxStreaks:
		c.streaks[r.ID] = streak + 1
	}
}
