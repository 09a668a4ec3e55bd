package sim_test

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// changeSchedule replaces an event's schedule with a modified copy.
func changeSchedule(s *sim.Trace, kind store.EventKind, n int, do func(sc *store.Schedule)) {
	_, e := event(s, kind, n)
	sc := *e.Schedule
	do(&sc)
	e.Schedule = &sc
}

// changeTick replaces the tick of the nth tick event with a modified copy.
func changeTick(s *sim.Trace, n int, do func(t *store.Tick)) {
	_, e := event(s, store.EventTick, n)
	t := *e.Tick
	do(&t)
	e.Tick = &t
}

func scheduleMutations() []mutation {
	call := func(s *sim.Trace, c sim.ClientCall) {
		c.Begin, c.End, c.Outcome, c.Target = s.Stable, s.End, sim.Done, "s"
		s.Calls = append(s.Calls, c)
	}
	return []mutation{
		{"overlap", "is skipped, with 0 live runs", func(s *sim.Trace) {
			changeTick(s, 3, func(t *store.Tick) { t.Outcome = store.TickSkipped })
			drop(s, store.EventEnqueued, 7) // its run
		}},
		{"overlap", "was skipped as overlapping, but no earlier run is executing", func(s *sim.Trace) {
			changeTick(s, 3, func(t *store.Tick) { t.Outcome = store.TickSkipped })
		}},
		{"overlap", "still delayed", func(s *sim.Trace) {
			changeRun(s, store.EventEnqueued, 7, func(r *store.Run) { r.Due += 1e9 })
			changeTick(s, 3, func(t *store.Tick) { t.Outcome = store.TickMerged })
		}},
		{"overlap", "1 starts queued, limit 0", func(s *sim.Trace) {
			changeSchedule(s, store.EventScheduleSet, 3, func(sc *store.Schedule) { sc.Waiting = []store.Wait{{Kind: store.WaitQueued}} })
		}},
		{"catch-up", "more than the latest tick", func(s *sim.Trace) {
			i, e := event(s, store.EventTick, 3)
			s.Applied[i].Batch.Commands[0].Tick.Waits = []store.Span{{From: e.Tick.From, To: e.Tick.From}}
		}},
		{"catch-up", "catch-up ticks, limit 1", func(s *sim.Trace) {
			s.Plans["s"] = sim.ExpectedTicks{Every: 1e9, Wall: true}
			changeSchedule(s, store.EventScheduleSet, 3, func(sc *store.Schedule) { sc.CatchUp, sc.MaxCount = store.CatchUpAll, 1 })
			i, e := event(s, store.EventTick, 3)
			s.Applied[i].Batch.Commands[0].Tick.Waits = []store.Span{{From: e.Tick.From - 1e9, To: e.Tick.From}}
		}},
		{"pauses", "which is paused", func(s *sim.Trace) {
			changeSchedule(s, store.EventScheduleSet, 3, func(sc *store.Schedule) { sc.Paused = true })
		}},
		{"calendars", "excludes it", func(s *sim.Trace) {
			changeSchedule(s, store.EventTick, 3, func(sc *store.Schedule) { sc.Trigger.Except = []store.Exclusion{{Calendar: "c"}} })
			_, e := event(s, store.EventTick, 3)
			always := &store.Calendar{Name: "c", Except: []store.Exclusion{{Spans: []store.Span{{From: 0, To: e.Tick.From + 1}}}}}
			s.Applied[0].Events = slices.Concat(s.Applied[0].Events, []store.Event{{Kind: store.EventCalendarSet, Calendar: always}})
		}},
		{"manual starts", "is lost", func(s *sim.Trace) { call(s, sim.ClientCall{Op: sim.OpTrigger, Runs: []store.RunID{runID(99)}}) }},
		{"manual starts", "ran or queued only", func(s *sim.Trace) { call(s, sim.ClientCall{Op: sim.OpBackfill, N: 1}) }},
		{"versions", "was not rolled back to version 2", func(s *sim.Trace) { call(s, sim.ClientCall{Op: sim.OpRollback, N: 2}) }},
		{"timeouts", "has timeout 0s, want 1h0m0s", func(s *sim.Trace) {
			changeRun(s, store.EventLeased, 9, func(r *store.Run) {
				more := *r.More
				more.Limit = 0
				r.More = &more
			})
		}},
		{"cancels", "handler kept running", func(s *sim.Trace) {
			changeRun(s, store.EventFinished, 9, func(r *store.Run) { r.State = store.Canceled })
			_, e := event(s, store.EventFinished, 9)
			s.HandlerEvents = slices.DeleteFunc(s.HandlerEvents, func(f sim.HandlerEvent) bool { return f.Run == e.Run.ID && f.Kind == sim.Ended })
		}},
		{"sessions", "which has ended", func(s *sim.Trace) { // the node was removed
			i, _ := event(s, store.EventLeased, 3)
			s.Applied[i-1].Batch.Commands = append(s.Applied[i-1].Batch.Commands, store.Command{
				Kind: store.KindSetCluster, Cluster: &store.SetCluster{Remove: []string{"n1"}},
			})
			s.Applied[i-1].Results = append(s.Applied[i-1].Results, store.Result{})
		}},
		{"ledger", "already ran", func(s *sim.Trace) {
			repeat(s, store.EventTick, 2)
			changeTick(s, 3, func(t *store.Tick) { t.Backfill = true })
		}},
	}
}
