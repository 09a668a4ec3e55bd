package store

// A PeriodState summarizes, as of the last change of a schedule's trigger, its earlier
// ticks. Ticks do not update it: a trigger has at most one per period, so only a change can
// repeat or skip a period, and [Schedule].Decided shows the ticks since.
type PeriodState struct {
	Tick int64 `msg:"t,omitempty"` // ns wall of the latest tick before the change; 0 if there was none
	Day  int32 `msg:"d,omitempty"` // its date in the zone that it had, counted from 1970-01-01

	// Closed covers the periods up to that date, in the new zone. It is also in Decided.
	Closed Span `msg:"c,omitzero"`

	Through int64 `msg:"h,omitempty"` // ns wall; the new trigger's ticks count from after it
	Moved   int64 `msg:"m,omitempty"` // ns wall of the change, if it moved a tick into the past
}

// A PeriodPlan tells [PutSchedule] how to change a trigger without repeating or skipping a
// period. The leader computes it, because the state machine evaluates no time zones.
//
// It is valid only for the schedule or tombstone that the leader read. If that has changed
// or ticked since, the result is [CodeConflict] with N = 1, and the command can be sent again.
type PeriodPlan struct {
	Version uint64 `msg:"v"`
	Armed   int64  `msg:"a,omitempty"` // [Schedule].Next
	Deleted int64  `msg:"e,omitempty"`

	State  PeriodState `msg:"s"`
	Reopen Span        `msg:"o,omitzero"` // is removed from Decided, before State.Closed is added

	// The following fields apply only if the new trigger has a period.

	Next       int64   `msg:"x,omitempty"` // replaces [PutSchedule].Next, and may be in the past
	Suppressed []int64 `msg:"u,omitempty"` // the upcoming ticks in State.Closed

	// Carry means that the new trigger takes over the periods of overdue ticks, and that
	// queued ticks stay queued. Otherwise both are recorded as missed.
	Carry bool `msg:"c,omitempty"`
}

// NeedsPeriodPlan reports whether giving sc the trigger t requires a [PeriodPlan]. sc is a
// schedule, a tombstone or nil.
func (sc *Schedule) NeedsPeriodPlan(t *Trigger) bool {
	if sc == nil || sc.Trigger.OncePer == 0 && t.OncePer == 0 {
		return false
	}
	return sc.Deleted != 0 || !sameButForJitter(sc.Trigger, *t)
}
