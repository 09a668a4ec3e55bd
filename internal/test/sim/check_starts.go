package sim

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// maxTickLateness is how late a tick may still run under CatchUpNone.
const maxTickLateness = 10 * time.Second

// checkCatchUp verifies that a schedule runs no more missed ticks than its catch-up
// policy allows, and starts them no faster than its configured rate.
func checkCatchUp(s *Trace) (b Violations) {
	schedules := make(map[string]*store.Schedule)
	next := make(map[rateLimitKey]int64)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			if a.Results[j].Code != store.OK {
				continue
			}
			switch c := &a.Batch.Commands[j]; c.Kind {
			case store.KindTick:
				if sc := schedules[c.Tick.Schedule]; sc != nil {
					b.checkCatchUpTick(a, sc, c.Tick, s.Plans[sc.ID])
				}
			case store.KindStart:
				b.checkPace(a, c.Start, next)
			default:
			}
		}

		for j := range a.Events {
			if e := &a.Events[j]; e.Kind == store.EventScheduleSet {
				schedules[e.Schedule.ID] = e.Schedule
			}
		}
	}
	return b
}

func (b *Violations) checkCatchUpTick(a *AppliedEntry, sc *store.Schedule, t *store.TickCommand, p ExpectedTicks) {
	switch sc.CatchUp {
	case store.CatchUpNone:
		if late := time.Duration(a.Batch.Wall - t.Nominal); p.Wall && t.Nominal != 0 && late > maxTickLateness {
			b.add("entry %d: schedule %q: tick %s runs %v late", a.Index, sc.ID, formatTime(t.Nominal), late)
		}
	case store.CatchUpLatest:
		if len(t.Waits) > 0 {
			b.add("entry %d: schedule %q: catches up more than the latest tick", a.Index, sc.ID)
		}
	case store.CatchUpAll:
		n := int64(0)
		for _, w := range t.Waits {
			n += 1 + (w.To-w.From)/max(int64(p.Every), 1)
		}
		if t.Nominal != 0 {
			n++
		}
		if p.Every != 0 && sc.MaxCount != 0 && n > int64(sc.MaxCount) {
			b.add("entry %d: schedule %q: %d catch-up ticks, limit %d", a.Index, sc.ID, n, sc.MaxCount)
		}
	}
}

// A rateLimitKey identifies a group of runs that must start a minimum time apart. Each
// schedule has one group per reason for waiting, such as backfill or catch-up.
type rateLimitKey struct {
	schedule string
	kind     store.WaitKind
}

func (b *Violations) checkPace(a *AppliedEntry, c *store.StartCommand, next map[rateLimitKey]int64) {
	key := rateLimitKey{c.Schedule, c.Wait.Kind}
	if early := time.Duration(next[key] - a.Elapsed); early > 0 {
		b.add("entry %d: schedule %q: paced start is %v early", a.Index, c.Schedule, early)
	}
	next[key] = 0
	if c.Wait.Pace > 0 && len(c.Ticks) > 1 {
		b.add("entry %d: schedule %q: %d simultaneous starts, want them %v apart", a.Index, c.Schedule, len(c.Ticks), time.Duration(c.Wait.Pace))
	}
	if c.Left != 0 {
		next[key] = a.Elapsed + c.Wait.Pace
	}
}

// checkStarts verifies that acknowledged manual runs exist, and that acknowledged
// backfills ran or are queued unless their schedule was deleted.
func checkStarts(s *Trace) (b Violations) {
	there := make(map[store.RunID]bool)
	filled := make(map[string][]int64)
	for _, e := range s.events() {
		switch e.Kind {
		case store.EventEnqueued:
			there[e.Run.ID] = true
		case store.EventTick:
			if e.Tick.Backfill && e.Tick.Outcome == store.TickRan {
				filled[e.Schedule.ID] = append(filled[e.Schedule.ID], e.Tick.From)
			}
		default:
		}
	}

	for i := range s.Calls {
		c := &s.Calls[i]
		switch {
		case c.Op == OpTrigger && c.Outcome == Done:
			if id := c.Runs[0]; !there[id] {
				b.add("run %v of schedule %q is lost: %s acknowledged it at %v", id, c.Target, c.Node, c.End.Format(clockFormat))
			}
		case c.Op == OpBackfill && c.Outcome == Done:
			got := 0
			for _, t := range filled[c.Target] {
				if t >= c.From.UnixNano() && t < c.To.UnixNano() {
					got++
				}
			}
			if got += s.waitingIn(c.Target, c.From.UnixNano(), c.To.UnixNano()); got < c.N && !s.deletedAfter(c.Target, c.Begin) {
				b.add("schedule %q: backfill of %d ticks from %v to %v ran or queued only %d", c.Target, c.N,
					c.From.Format(clockFormat), c.To.Format(clockFormat), got)
			}
		}
	}
	return b
}

// waitingIn counts the backfill ticks in a range that are still queued.
func (s *Trace) waitingIn(schedule string, from, to int64) (n int) {
	sc := s.State.Schedule(schedule)
	if sc == nil {
		return 0
	}
	for i := range sc.Waiting {
		w := &sc.Waiting[i]
		if w.Kind != store.WaitBackfill {
			continue
		}
		every := int64(1) // seconds; backfilled schedules all use */n
		_, _ = fmt.Sscanf(sc.TriggerOf(w).Expr, "*/%d ", &every)
		for t := w.From; t <= w.To; t += every * int64(time.Second) {
			if t >= from && t < to {
				n++
			}
		}
	}
	return n
}

func (s *Trace) deletedAfter(schedule string, after time.Time) bool {
	return slices.ContainsFunc(s.Applied, func(a AppliedEntry) bool {
		return a.At.After(after) && slices.ContainsFunc(a.Events, func(e store.Event) bool {
			return e.Kind == store.EventScheduleGone && e.Schedule.ID == schedule
		})
	})
}

// checkVersions verifies that an acknowledged rollback restored the requested
// definition at some point during the call.
func checkVersions(s *Trace) (b Violations) {
	type scheduleVersion struct {
		from, until time.Time
		definition  []byte
		version     uint64
	}

	past := make(map[string][]scheduleVersion)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Events {
			e := &a.Events[j]
			if e.Kind != store.EventScheduleSet && e.Kind != store.EventScheduleGone {
				continue
			}
			list := past[e.Schedule.ID]
			if n := len(list); n > 0 && list[n-1].until.IsZero() {
				if e.Kind == store.EventScheduleSet && list[n-1].version == e.Schedule.Version {
					continue
				}
				list[n-1].until = s.committedBy(i)
			}
			if e.Kind == store.EventScheduleSet {
				list = append(list, scheduleVersion{from: a.At, definition: definition(e.Schedule), version: e.Schedule.Version})
			}
			past[e.Schedule.ID] = list
		}
	}

	for i := range s.Calls {
		c := &s.Calls[i]
		if c.Op != OpRollback || c.Outcome != Done {
			continue
		}
		list := past[c.Target]
		wanted := slices.IndexFunc(list, func(w scheduleVersion) bool { return w.version == uint64(c.N) })
		is := func(w scheduleVersion) bool {
			return !w.from.After(c.End) && (w.until.IsZero() || !w.until.Before(c.Begin)) && wanted >= 0 &&
				bytes.Equal(w.definition, list[wanted].definition)
		}
		if !slices.ContainsFunc(list, is) {
			b.add("schedule %q was not rolled back to version %d, although %s acknowledged it at %v", c.Target, c.N, c.Node, c.End.Format(clockFormat))
		}
	}
	return b
}

// committedBy returns an upper bound on the commit time of s.Applied[i]: the time
// the next entry was written.
func (s *Trace) committedBy(i int) time.Time {
	if i+1 < len(s.Applied) {
		return s.Applied[i+1].At
	}
	return s.End
}

// definition encodes the schedule fields that the workload sets.
func definition(sc *store.Schedule) []byte {
	d := store.Schedule{Trigger: sc.Trigger, Spec: sc.Spec, Input: sc.Input, Overlap: sc.Overlap, QueueMax: sc.QueueMax}
	text, _ := d.MarshalMsg(nil) // never fails
	return text
}

// checkTimeouts verifies default run timeouts: one hour for a schedule's runs, and none
// for other runs. A manually triggered run may have 24 hours instead. That is the
// leader's fallback when it cannot look up the schedule yet, because the same log entry
// both creates the schedule and triggers the run.
func checkTimeouts(s *Trace) (b Violations) {
	for a, e := range s.events() {
		if e.Kind != store.EventLeased {
			continue
		}
		ns, _ := e.Run.Timeout()
		got, want := time.Duration(ns), time.Duration(0)
		if m := e.Run.More; m != nil && m.Schedule != "" {
			want = time.Hour
			if m.Nominal == 0 && got == 24*time.Hour {
				continue
			}
		}
		if got != want {
			b.add("entry %d: run %v has timeout %v, want %v", a.Index, e.Run.ID, got, want)
		}
	}
	return b
}

// cancelTimeout is how soon a canceled handler must return once faults have ended.
const cancelTimeout = time.Second

// checkCancels verifies that the handler of a canceled or replaced run returns in time.
func checkCancels(s *Trace) (b Violations) {
	began, ended := make(map[attemptKey]time.Time), make(map[attemptKey]time.Time)
	for i := range s.HandlerEvents {
		f := &s.HandlerEvents[i]
		if f.Kind == Began {
			began[attemptKey{f.Run, f.Fence}] = f.At
		} else {
			ended[attemptKey{f.Run, f.Fence}] = f.At
		}
	}

	for a, e := range s.events() {
		if a.At.Before(s.Stable) || a.At.After(s.End) {
			continue
		}
		if e.Kind != store.EventFinished || e.Run.State != store.Canceled || e.Fence == 0 {
			continue
		}
		w, err := decodeWork(e.Run.Input)
		at := attemptKey{e.Run.ID, e.Fence}
		start, has := began[at]
		if err != nil || w.Kind == IgnoresCancel || !has || start.After(a.At) {
			continue
		}
		if end, over := ended[at]; !over || end.After(a.At.Add(cancelTimeout)) {
			b.add("run %v was canceled at %v, but its handler kept running", e.Run.ID, a.At.Format(clockFormat))
		}
	}
	return b
}
