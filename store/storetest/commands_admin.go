package storetest

import (
	"fmt"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// The generator's schedules tick at the multiples of an interval on the clock of
// their trigger.

func (g *Generator) now(c store.Clock) int64 {
	if c == store.Wall {
		return g.wall
	}
	return g.elapsed
}

// nextTick returns the schedule's first unprocessed tick after t.
func nextTick(sc *store.Schedule, t int64) int64 {
	next := t - t%sc.Trigger.Every + sc.Trigger.Every
	for {
		span, decided := sc.DecidedAt(next)
		if !decided {
			return next
		}
		next = span.To - span.To%sc.Trigger.Every + sc.Trigger.Every
	}
}

func (g *Generator) scheduleID() string {
	if id, ok := pick(g, g.schedules); ok && !g.oneIn(20) {
		return id
	}
	return fmt.Sprintf("schedule-%d", g.rng.IntN(6))
}

func (g *Generator) putSchedule(s *store.State) store.Command {
	spec := g.spec()
	spec.UniqueFor = 0
	if format.FollowingSchedules.Open(s) && g.oneIn(2) {
		spec.Own = store.FollowsTask | g.rng.Uint64()
		spec.Assumed = spec.Own & g.rng.Uint64() & g.rng.Uint64()
		if format.VaryingPlacement.Open(s) && s.Meta().Index%2 == 0 {
			spec.Caller, spec.Labels = &store.CallerOptions{Labels: spec.Labels, Kept: []string{"timeout"}}, nil
		}
	}
	sc := store.Schedule{
		ID: g.scheduleID(), Spec: spec, Input: []byte(`{}`), App: "app", Gen: uint64(g.rng.IntN(3)),
		Trigger: store.Trigger{Kind: store.TriggerCron, Expr: "@", Every: int64(1+g.rng.IntN(4)) * int64(time.Minute)},
		Overlap: store.Overlap(g.rng.IntN(4)), QueueMax: uint32(1 + g.rng.IntN(3)), Paused: g.oneIn(10),
		MaxRuns: uint64(max(g.rng.IntN(60)-30, 0)), CatchUp: store.CatchUp(g.rng.IntN(3)), Pace: g.rng.Int64N(int64(time.Minute)),
	}

	if g.oneIn(40) {
		sc.ID = ""
	}
	if old := s.Schedule(sc.ID); old != nil {
		sc.Trigger.Kind, sc.Decided = old.Trigger.Kind, old.Decided
		switch {
		case g.oneIn(4):
			sc = *old // nothing new
		case g.oneIn(8): // to the other clock
			sc.Trigger.Kind, sc.Decided = store.TriggerCron+store.TriggerEvery-old.Trigger.Kind, nil
			if old.Other != nil {
				sc.Decided = old.Other.Spans
			}
		}
	} else {
		if g.oneIn(3) {
			sc.Trigger.Kind = store.TriggerEvery
		}
		if old := s.DeletedSchedule(sc.ID); old != nil {
			sc.Trigger.Kind, sc.Decided = old.Trigger.Kind, old.Decided
		}
	}

	next := nextTick(&sc, g.now(sc.Trigger.TickClock()))
	sc.Decided, sc.Live, sc.Number, sc.Version = nil, nil, 0, 0
	p := &store.PutSchedule{Schedule: sc, Next: next, Author: "a"}
	if old := s.Schedule(sc.ID); old != nil && g.oneIn(4) {
		p.Schedule = *old
		p.Schedule.Input = []byte(`{"trial":true}`)
		p.Canary = &store.Canary{Share: 500, Allowed: uint32(g.rng.IntN(3)), Need: uint32(g.rng.IntN(4))}
	}

	if g.oneIn(3) {
		p.Declared = uint64(1 + g.rng.IntN(3))
	}
	if p.Declared != 0 && format.DeclarationRecords.Open(s) {
		p.Declaration = &store.Declaration{Own: p.Declared, Input: xxhash.Sum64(p.Schedule.Input), PauseIgnored: s.Meta().Index%2 == 0}
	}
	p.Keep = g.oneIn(10)
	p.SkipGap = format.ReturningSchedules.Open(s) && s.Meta().Index%2 == 0
	if old := s.Schedule(sc.ID); old != nil && format.StrandedRuns.Open(s) && s.Meta().Index%3 == 0 {
		p.Steps = &store.StepChanges{Version: old.Version, Steps: []store.StepChange{{Name: "step", Spec: sc.Spec, NewTask: true, Input: []byte("1")}}}
	}
	if old := s.Schedule(sc.ID); old != nil && format.FollowingSchedules.Open(s) && s.Meta().Index%5 == 0 {
		p.Converts = old.Version
	}
	p.SkipsDrain = format.DrainedTicks.Open(s) && s.Meta().Index%2 == 0
	return store.Command{Kind: store.KindPutSchedule, Schedule: p}
}

func (g *Generator) pause(s *store.State) store.Command {
	p := &store.PauseSchedule{ID: g.scheduleID()}
	sc := s.Schedule(p.ID)
	p.Paused = sc == nil || !sc.Paused
	if undo := g.undo(s, p.ID); undo != nil {
		return store.Command{Kind: store.KindUndoSchedule, Undo: undo}
	}
	c := store.Command{Kind: store.KindPauseSchedule, Pause: p}
	if format.ScheduleUndo.Open(s) && g.index%3 == 0 {
		p.Paused, c.Operation = true, bulkOperation
	}
	if format.ManagedSchedules.Open(s) && sc != nil && g.index%4 == 0 {
		c.Guard = &store.ScheduleGuard{ID: p.ID, Version: sc.Version}
	}
	return c
}

// bulkOperation is the ID of every generated bulk pause and deletion.
var bulkOperation = store.RunID{15: 1}

// undo returns nil, unless bulkOperation has left the schedule deleted or, sometimes, paused.
func (g *Generator) undo(s *store.State, id string) *store.UndoSchedule {
	sc, tombstone := s.Schedule(id), s.DeletedSchedule(id)
	paused := sc != nil && sc.PausedBy != nil && sc.PausedBy.Operation == bulkOperation && g.index%2 == 0
	if !paused && (tombstone == nil || tombstone.DeletedBy == nil) {
		return nil
	}
	return &store.UndoSchedule{ID: id, Operation: bulkOperation}
}

func (g *Generator) deleteSchedule(s *store.State) store.Command {
	d := &store.DeleteSchedule{ID: g.scheduleID()}
	if format.ReturningSchedules.Open(s) && s.Meta().Index%2 == 0 {
		d.App, d.Gen = "app", 2
	} else if format.ScheduleUndo.Open(s) && g.index%3 != 0 {
		return store.Command{Kind: store.KindDeleteSchedule, Delete: d, Operation: bulkOperation}
	}
	return store.Command{Kind: store.KindDeleteSchedule, Delete: d}
}

func (g *Generator) tick(s *store.State) store.Command {
	t := &store.TickCommand{Schedule: g.scheduleID()}
	for range 10 {
		if sc := s.Schedule(t.Schedule); sc != nil && sc.Next != 0 && sc.Next <= g.now(sc.Trigger.TickClock()) {
			break
		}
		t.Schedule = g.scheduleID()
	}

	if sc := s.Schedule(t.Schedule); sc != nil && sc.Next != 0 {
		g.fillTick(t, sc)
		t.Calendars = s.CalendarsOf(sc)
	}

	switch g.rng.IntN(40) {
	case 0:
		t.Armed += int64(time.Minute)
	case 1:
		t.Version++
	case 2:
		t.Run = store.RunID{}
	case 3:
		t.Run = g.pickRun() // an ID that may be in use
	case 4:
		t.Next = t.Nominal
	}
	return store.Command{Kind: store.KindTick, Tick: t}
}

func (g *Generator) fillTick(t *store.TickCommand, sc *store.Schedule) {
	t.Version, t.Armed = sc.Version, sc.Next
	now := g.now(sc.Trigger.TickClock())
	last := max(now-now%sc.Trigger.Every, sc.Next)
	t.Next = nextTick(sc, max(last, now))
	if last > sc.Next {
		t.Spans = []store.DecidedSpan{{From: sc.Next, To: last - sc.Trigger.Every, Outcome: store.TickMissed, Reason: "late"}}
		if n := (last - sc.Next) / sc.Trigger.Every; n > 1 && g.oneIn(2) {
			t.Spans = []store.DecidedSpan{
				{From: sc.Next, To: sc.Next, Outcome: store.TickBlocked, Reason: "blocked"},
				{From: sc.Next + sc.Trigger.Every, To: last - sc.Trigger.Every, Outcome: store.TickMerged},
			}
		}
	}
	if n := len(t.Spans); n == 1 && sc.CatchUp == store.CatchUpAll {
		t.Waits, t.Spans = []store.Span{{From: t.Spans[0].From, To: last}}, nil
		return
	}
	t.Nominal, t.Run = last, g.newID(last)
	if g.oneIn(10) {
		t.Spans = append(t.Spans, store.DecidedSpan{From: last, To: last, Outcome: store.TickSkipped})
		t.Nominal = 0
	}
}

// start generates a command that starts the first run or tick in a schedule's backlog.
func (g *Generator) start(s *store.State) store.Command {
	c := &store.StartCommand{Schedule: g.scheduleID()}
	for range 10 {
		if sc := s.Schedule(c.Schedule); sc != nil && len(sc.Waiting) > 0 {
			g.startFirst(c, sc)
			break
		}
		c.Schedule = g.scheduleID()
	}
	return store.Command{Kind: store.KindStart, Start: c}
}

func (g *Generator) startFirst(c *store.StartCommand, sc *store.Schedule) {
	c.Wait = sc.Waiting[0]
	if c.Wait.Kind.OfRun() {
		c.Ticks = []store.RunNow{{Run: c.Wait.Run}}
		return
	}
	at := c.Wait.From
	for range 1 + g.rng.IntN(3) {
		c.Ticks = append(c.Ticks, store.RunNow{Nominal: at, Run: g.newID(at)})
		if at += sc.TriggerOf(&c.Wait).Every; at > c.Wait.To {
			return
		}
	}
	c.Left = at
	switch g.rng.IntN(20) {
	case 0:
		c.Left = c.Wait.From - 1
	case 1:
		c.Ticks[0].Run = g.pickRun() // an ID that may be in use
	}
}

func (g *Generator) runNow() store.Command {
	id := g.newID(g.wall)
	if g.oneIn(10) {
		id = g.pickRun()
	}
	return store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: g.scheduleID(), Run: id}}
}

func (g *Generator) backfill(s *store.State) store.Command {
	b := &store.Backfill{Schedule: g.scheduleID(), Pace: g.rng.Int64N(int64(time.Minute))}
	if sc := s.Schedule(b.Schedule); sc != nil {
		b.Version, b.Before = sc.Version, sc.Backfills
		first := nextTick(sc, g.now(sc.Trigger.TickClock())-g.rng.Int64N(int64(5*time.Hour)))
		b.Spans = []store.Span{{From: first, To: first + sc.Trigger.Every*g.rng.Int64N(4)}}
	}
	return store.Command{Kind: store.KindBackfill, Backfill: b}
}

func (g *Generator) putCalendar() store.Command {
	p := &store.PutCalendar{Delete: g.oneIn(4)}
	p.Calendar.Name = pickOf(g.rng, "holidays", "works", "")
	p.Calendar.Except = []store.Exclusion{{Days: []int32{int32(g.rng.IntN(3))}}}
	return store.Command{Kind: store.KindPutCalendar, Calendar: p}
}

func (g *Generator) putRecord(s *store.State) store.Command {
	p := &store.PutRecord{Delete: g.oneIn(4)}
	p.Record.Space, p.Record.Key = "notes", pickOf(g.rng, "a", "b", "")
	if current := s.Record(p.Record.Space, p.Record.Key); current != nil && !g.oneIn(5) {
		p.Record.Version = current.Version
	}
	p.Record.Data = []byte{byte(g.rng.IntN(256))}
	return store.Command{Kind: store.KindPutRecord, Record: p}
}

func (g *Generator) endCanary() store.Command {
	return store.Command{Kind: store.KindCanary, Canary: &store.EndCanary{Schedule: g.scheduleID(), Promote: g.oneIn(2)}}
}

// rearm generates a command that recomputes schedules' next ticks after a clock setback.
func (g *Generator) rearm(s *store.State) store.Command {
	m := &store.Rearm{}
	for _, id := range g.schedules {
		sc := s.Schedule(id)
		if sc == nil || sc.Trigger.TickClock() != store.Wall || sc.Next == 0 {
			continue
		}
		m.Ticks = append(m.Ticks, store.RearmTick{
			Schedule: id, Version: sc.Version, Armed: sc.Next, Next: nextTick(sc, g.wall), Calendars: s.CalendarsOf(sc),
		})
	}
	return store.Command{Kind: store.KindRearm, Rearm: m}
}

func (g *Generator) putQueue(s *store.State) store.Command {
	q := &store.Queue{Name: pickOf(g.rng, queues...), Paused: g.oneIn(6)}
	if q.Name == "limited" {
		q.Limit = uint32(1 + g.rng.IntN(3))
	}
	if g.oneIn(3) {
		q.KeyLimit = uint32(1 + g.rng.IntN(2))
	}
	if g.oneIn(3) {
		q.Rate = store.Rate{N: uint32(1 + g.rng.IntN(5)), Per: 1 + g.rng.Int64N(int64(10*time.Second)), Burst: uint32(g.rng.IntN(4))}
	}
	if g.oneIn(3) {
		q.KeyRate = store.Rate{N: 1, Per: int64(time.Second)}
	}

	if s.AtLevel(store.Level2) && g.oneIn(2) {
		q.Ordered, q.MaxActive, q.KeyMaxActive = g.oneIn(2), uint32(4*g.rng.IntN(3)), uint32(g.rng.IntN(3))
		q.StrictRate = q.MaxActive == 0
		q.KeyBreaker = store.Breaker{Share: 0.5, Min: 2, Within: int64(time.Minute)}
		if g.oneIn(3) {
			key := store.KeyID{Queue: q.Name, Key: pickOf(g.rng, "a", "b")}
			q = &store.Queue{Name: key.Name(), Shut: store.Shut{Until: s.Meta().Elapsed, Pause: g.rng.Int64N(3) * int64(time.Second)}}
			return store.Command{Kind: store.KindPutQueue, Queue: q, QueuePart: store.QueueKeyShut}
		}
	}

	if g.oneIn(3) {
		q.Name, q.Limit, q.KeyLimit = store.TenantQueue(pickOf(g.rng, "acme", "pro", store.AnyTenant)), uint32(g.rng.IntN(6)), 0
		if g.oneIn(2) && q.Name == store.TenantQueue("acme") {
			q.Like = "pro"
		}
		if s.AtLevel(store.Level5) && g.oneIn(2) {
			q.MaxUses = pickOf(g.rng, "gpu=2\n", "cpu=1\ngpu=3\n")
			q.MaxUsesPerRun = pickOf(g.rng, "", "gpu=1\n")
		}
	}
	if g.oneIn(3) {
		q.Breaker = store.Breaker{Share: 0.5, Min: uint32(1 + g.rng.IntN(5)), Within: int64(time.Minute)}
	}
	if s.AtLevel(store.Level10) && g.oneIn(3) {
		holding, eager := store.Breaker{Min: 1, OnRetryAfter: true}, store.Breaker{Share: 0.5, Min: 2, Within: int64(time.Minute), MaxPause: int64(time.Second)}
		q.Breaker, q.KeyBreaker = pickOf(g.rng, holding, eager, q.Breaker), pickOf(g.rng, holding, eager, q.KeyBreaker)
	}
	if g.oneIn(3) {
		q.Shut = store.Shut{Until: g.rng.Int64N(int64(time.Hour)), Pause: int64(10 * time.Second), Failed: 3, Of: 4}
	}
	if g.oneIn(30) {
		q.Name = ""
	}
	if s.AtLevel(store.Level3) && g.oneIn(8) {
		return store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: q.Name}, QueuePart: store.QueueDelete}
	}

	part := store.QueuePart(g.rng.IntN(5))
	if part == store.QueueConfig && format.ConditionalQueueUpdate.Open(s) {
		current := s.Queue(q.Name)
		q.Declared = []uint64{0, current.SettingsHash(), 1}[s.Meta().Index%3] // unconditional, current or stale
	}
	return store.Command{Kind: store.KindPutQueue, Queue: q, QueuePart: part}
}

func (g *Generator) openSession() store.Command {
	n := g.rng.IntN(3)
	return store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{
		Node: fmt.Sprintf("node-%d", n), Worker: n > 0 && g.Level >= format.LateResults.Level(), Tasks: tasks[:len(tasks)-1],
		Labels: []store.Pair{{Key: "zone", Value: "eu"}}, Resources: []store.Use{{Name: "gpu", N: 2}},
	}}
}

// setDefaults generates a command that registers a task's defaults, with a new session
// or for an open one.
func (g *Generator) setDefaults(s *store.State) store.Command {
	spec := g.spec()
	spec.AtMostOnce = g.oneIn(3)
	set := &store.SetDefaults{Tasks: []store.TaskDefaults{{Task: spec.Task, Spec: spec.Copy()}}, Started: g.oneIn(2)}
	set.Tasks[0].ChosenAttempts = format.LiftedAttempts.Open(s) && s.Meta().Index%3 == 0
	if index := s.Meta().Index; format.Objectives.Open(s) && index%4 != 0 {
		set.Tasks[0].Objective = &store.Objective{Within: int64(index%3) * 1e9, Every: int64(index%2) * 60e9}
	}
	if n := s.Meta().Index % 8; n > 0 && format.HandlerInfo.Open(s) {
		set.Tasks[0].Handler = &store.HandlerInfo{Input: 1, Fields: []store.InputField{{Object: 1, Name: string(rune('a' + n))}}}
		if format.NullableFields.Open(s) {
			set.Tasks[0].Handler.Nullable = []bool{n%2 == 0}
		}
	}
	if s.Meta().Index%3 == 0 && format.SessionEditions.Open(s) {
		set.Edition = 2027
	}
	set.CountsCanceled = s.Meta().Index%4 != 0 && format.StoppingHandlers.Open(s)
	if g.oneIn(2) {
		set.Session = g.pickSession()
		if spec.AtMostOnce {
			set.Update = &store.SessionUpdate{Tasks: []string{spec.Task}, Uses: []string{spec.Queue}, Warning: "a warning"}
			if format.SessionSlots.Open(s) {
				set.Update.Slots = uint32(s.Meta().Index % 4)
			}
			if format.CommandInfo.Open(s) {
				set.Tasks[0].Command, set.Update.Reload = &store.CommandInfo{Description: "a command"}, "changed "+spec.Task
			}
		}
		return store.Command{Kind: store.KindSetDefaults, Defaults: set}
	}
	c := g.openSession()
	c.Open.Defaults, c.Open.Gen = set, uint64(g.rng.IntN(3))
	return c
}

func (g *Generator) endSession(s *store.State) store.Command {
	e := &store.EndSession{ID: uint64(g.rng.IntN(40))} // usually a deleted or ended session
	if g.oneIn(4) {
		e.ID = g.pickSession()
	}
	kind := store.KindEndSession
	if g.oneIn(2) {
		kind = store.KindStopSession
	}
	if _, exists := s.Session(e.ID); !exists && e.ID%2 == 0 && format.VaryingPlacement.Open(s) {
		verdict := &store.SettleVarying{Task: tasks[0], Confirmed: []string{"requires=zone"}, Withdrawn: []string{"tenant"}}
		if format.PlacementMarks.Open(s) && s.Meta().Index%2 == 0 {
			verdict = &store.SettleVarying{Task: tasks[0], Ended: []string{"requires=zone", "tenant"}}
		}
		return store.Command{Kind: store.KindSettleVarying, Varying: verdict}
	}
	return store.Command{Kind: kind, End: e}
}

func (g *Generator) prune(s *store.State) store.Command {
	p := &store.Prune{Segments: []store.SegmentKey{{Kind: store.TickSegment, Time: 7}}}
	for seg := range s.Segments() {
		if g.oneIn(3) {
			p.Segments = append(p.Segments, seg.Key())
		}
	}
	for _, sc := range s.DeletedSchedules() {
		if g.oneIn(3) {
			p.Schedules = append(p.Schedules, sc.ID)
		}
	}
	if format.AuditRedaction.Open(s) && g.oneIn(2) {
		p.RedactThrough = 1 + g.rng.Uint64N(g.index+1)
		for range g.rng.IntN(20) {
			p.Gone = append(p.Gone, g.pickRun())
		}
	}
	return store.Command{Kind: store.KindPrune, Prune: p}
}
