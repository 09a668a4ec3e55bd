package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// timesGrace is how long ago, in ns, a listed time may have passed when it is set, and
// still run. It covers a slow request, but not an import of old reminders.
const timesGrace = int64(time.Minute)

// TimesCutoff returns the latest listed time that does not run if it is set at the time now.
func TimesCutoff(st *store.State, now int64) int64 {
	if !format.LateTimes.Open(st) {
		return now
	}
	return now - timesGrace - 1
}

// firstTick returns the tick that is armed if the definition sc, whose trigger is rule, is
// set at the time now on that trigger's clock. It returns 0 if there is none. The result
// is in the past if sc adds a listed time that has just passed.
func firstTick(st *store.State, sc *store.Schedule, rule CompiledTrigger, now int64) int64 {
	if sc.Trigger.Kind != store.TriggerTimes {
		return rule.Next(now)
	}

	var listed []int64
	if old := st.Schedule(sc.ID); old != nil {
		listed = old.Trigger.Times
	} else if old := st.DeletedSchedule(sc.ID); old.Restorable(st.Meta().Elapsed) {
		listed = old.Trigger.Times
	}
	next := rule.Next(TimesCutoff(st, now))
	for next != 0 && next <= now && slices.Contains(listed, next) {
		next = rule.Next(next)
	}
	return next
}

// dueSince returns the time from which the lateness of a tick counts. A listed time that
// had just passed when it was set could not run any earlier than that.
func dueSince(sc *store.Schedule, tick int64) int64 {
	if sc.Trigger.Kind == store.TriggerTimes && sc.Since == sc.Version && sc.ChangedAt-tick <= timesGrace {
		return max(tick, sc.ChangedAt)
	}
	return tick
}
