package upcoming

import (
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// A Source is a delayed run, a schedule that will create runs, or a running attempt that will
// free its slot.
type Source struct {
	Spec *store.Spec
	Took time.Duration // of each run; the caller of [Estimate] sets it

	key           string
	clock         store.Clock
	due           int64             // of the run or the next tick, ns on clock
	queue, tenant *store.QueueStats // with effective limits

	schedule *store.Schedule          // nil for a delayed run
	rule     dispatch.CompiledTrigger // nil if only the next tick is known
	live     int                      // the schedule's leased runs, whose slots its next ones take over

	running bool
	age     time.Duration // of the running attempt
}

// A CompileFunc compiles a schedule's built-in trigger.
type CompileFunc func(*store.State, *store.Schedule) (dispatch.CompiledTrigger, error)

// Sources yields the source of each timer, unless a pause or quota keeps its runs from starting
// or they go to a site. The running attempts of the same queues follow.
//
// In place of each timer or attempt that it skips, it yields a Source without a Spec, so that
// the caller can limit how long it holds the state's lock.
func Sources(st *store.State, timers *dispatch.UpcomingTimers, compile CompileFunc) iter.Seq[Source] {
	known := make(map[string]*store.QueueStats)
	limits := func(name string) *store.QueueStats {
		if known[name] == nil {
			known[name] = new(st.Queue(name))
			known[name].Queue = st.Bounds(name)
		}
		return known[name]
	}

	ifStartable := func(s Source) Source {
		s.queue = limits(s.Spec.Queue)
		s.tenant = limits(store.TenantQueue(s.Spec.Tenant))
		if _, _, oversized := s.tenant.Oversized(s.Spec.Uses); oversized || s.queue.Paused || s.tenant.Paused || st.GoesToSite(s.Spec) {
			return Source{}
		}
		return s
	}

	return func(yield func(Source) bool) {
		for _, id := range timers.Runs {
			var s Source
			if r := st.LiveRun(id); needsSlot(st, r) {
				s = ifStartable(Source{Spec: r.Spec, key: r.Key, clock: r.Clock, due: r.Due})
			}
			if !yield(s) {
				return
			}
		}
		for _, id := range timers.Schedules {
			var s Source
			if sc := st.Schedule(id); sc != nil && !sc.Paused && sc.Next != 0 {
				s = ifStartable(scheduleSource(st, sc, compile))
			}
			if !yield(s) {
				return
			}
		}

		for id, age := range timers.Ages {
			var s Source
			if r := st.LiveRun(id); r != nil && !r.AtSite() && known[r.Spec.Queue] != nil && !hasNextTick(r, timers) {
				s = Source{Spec: r.Spec, queue: known[r.Spec.Queue], running: true, age: age}
			}
			if !yield(s) {
				return
			}
		}
	}
}

// hasNextTick reports whether r's slot is already counted in the live runs of a schedule's
// source. timers.Schedules must be sorted.
func hasNextTick(r *store.Run, timers *dispatch.UpcomingTimers) bool {
	if r.More == nil {
		return false
	}
	_, found := slices.BinarySearch(timers.Schedules, r.More.Schedule)
	return found
}

func needsSlot(st *store.State, r *store.Run) bool {
	if r == nil || r.State != store.Scheduled || st.PausedBy(r) != nil {
		return false
	}
	return r.Step == nil || r.Step.Kind == store.StepTask
}

func scheduleSource(st *store.State, sc *store.Schedule, compile CompileFunc) Source {
	spec := st.RunOptions(sc.Spec, 0)
	s := Source{Spec: spec, key: spec.Key, clock: sc.Trigger.TickClock(), due: sc.Next, schedule: sc}
	if kind := sc.Trigger.Kind; kind != store.TriggerCustom && kind != store.TriggerAfterAll {
		s.rule, _ = compile(st, sc) // the dispatcher reports the error
	}
	for _, id := range sc.Live {
		if r := st.LiveRun(id); r != nil && r.State == store.Running {
			s.live++
		}
	}
	return s
}

// remaining returns how much longer a running attempt is expected to take. An overdue one
// takes as long again, so that the slot of a stuck handler soon stops counting as reusable.
func (s *Source) remaining() time.Duration {
	if s.age > s.Took {
		return s.age
	}
	return s.Took - s.age
}

// starts yields when the source's runs are expected to start, up to end, in ns on its
// clock. It examines at most maxTicks ticks.
func (s *Source) starts(now, end int64, maxTicks int) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		sc := s.schedule
		if sc == nil {
			if now < s.due && s.due <= end { // a run that is due counts as backlog
				yield(s.due)
			}
			return
		}

		tick := s.due
		for n := range uint64(maxTicks) {
			if tick == 0 || tick > end || sc.MaxRuns > 0 && sc.Fired+n >= sc.MaxRuns {
				return
			}
			start := max(tick+sc.Jitter(tick), now)
			if start <= end && !yield(start) || s.rule == nil {
				return
			}
			tick = s.nextTick(max(tick, now), start+int64(s.Took))
		}
	}
}

// nextTick returns the next tick that starts a run, if tick's run completes at finish.
func (s *Source) nextTick(tick, finish int64) int64 {
	switch trigger := &s.schedule.Trigger; {
	case trigger.Kind == store.TriggerDelay:
		return s.rule.Next(finish)
	case s.schedule.Overlap == store.OverlapAllow:
		return s.rule.Next(tick)
	}
	return s.rule.Next(s.rule.Last(tick, max(finish-1, tick)))
}
