package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// tickHistoryKey identifies a schedule's ticks on one clock. Changing the trigger can
// move a schedule between wall and elapsed time, which are not comparable.
type tickHistoryKey struct {
	id    string
	clock store.Clock
}

type tickRecord struct {
	store.Tick
	at time.Time
}

// scheduleTickHistory holds one schedule's tick outcomes, rebuilt from the log.
type scheduleTickHistory struct {
	tickHistoryKey
	decided     []tickRecord         // final outcomes in log order
	single      map[int64]int        // indexes into decided of single ticks, by time
	spans       []int                // indexes into decided of spans
	provisional []tickRecord         // merged or missed; may still run if the clock steps back
	filled      map[int64]tickRecord // backfills, in addition to any original outcome
	armed       int64                // the first tick that was armed
	schedule    *store.Schedule
}

// ledgers builds the tick histories of all schedules, including deleted ones, and
// reports ticks with two outcomes.
func (s *Trace) ledgers(b *Violations) map[tickHistoryKey]*scheduleTickHistory {
	all := make(map[tickHistoryKey]*scheduleTickHistory)
	of := func(sc *store.Schedule) *scheduleTickHistory {
		key := tickHistoryKey{sc.ID, sc.Trigger.TickClock()}
		l := all[key]
		if l == nil {
			l = &scheduleTickHistory{tickHistoryKey: key, single: make(map[int64]int), filled: make(map[int64]tickRecord), armed: sc.Next}
			all[key] = l
		}
		return l
	}

	for a, e := range s.events() {
		switch e.Kind {
		case store.EventScheduleSet:
			for key, l := range all {
				if key.id == e.Schedule.ID {
					l.schedule = nil // unless it is on this clock
				}
			}
			of(e.Schedule).schedule = e.Schedule
		case store.EventScheduleGone:
			of(e.Schedule).schedule = nil
		case store.EventTick:
			of(e.Schedule).add(a, *e.Tick, b)
		default:
		}
	}
	return all
}

// add records a tick's outcome, and adds a violation to b if the tick already has
// one. As an exception, a tick that did not run may be backfilled once.
func (l *scheduleTickHistory) add(a *AppliedEntry, t store.Tick, b *Violations) {
	if t.Backfill {
		if t.Outcome != store.TickRan {
			return // the schedule was deleted first
		}
		i, known := l.single[t.From]
		if _, twice := l.filled[t.From]; twice || known && l.decided[i].Outcome == store.TickRan {
			b.add("entry %d: schedule %q: backfilled tick %s already ran", a.Index, l.id, formatSpan(t))
		}
		l.filled[t.From] = tickRecord{t, a.At}
		return
	}

	if d := l.decidedBefore(t); d != nil {
		b.add("entry %d: schedule %q: tick %s has outcome %v, but already had outcome %v", a.Index, l.id, formatSpan(t), t.Outcome, d.Outcome)
	}
	if t.LetGo() {
		l.provisional = append(l.provisional, tickRecord{t, a.At})
		return
	}

	if _, before := l.filled[t.From]; before && t.Outcome == store.TickRan {
		b.add("entry %d: schedule %q: tick %s runs after being backfilled", a.Index, l.id, formatSpan(t))
	}
	l.decided = append(l.decided, tickRecord{t, a.At})
	if t.From == t.To {
		l.single[t.From] = len(l.decided) - 1
	} else {
		l.spans = append(l.spans, len(l.decided)-1)
	}
}

// decidedBefore returns an existing record that already gives a final outcome to
// part of t's time range, or nil.
func (l *scheduleTickHistory) decidedBefore(t store.Tick) *tickRecord {
	for _, i := range l.spans {
		if d := &l.decided[i]; d.From <= t.To && t.From <= d.To {
			return d
		}
	}
	if t.From == t.To {
		if i, ok := l.single[t.From]; ok {
			return &l.decided[i]
		}
		return nil
	}
	for from, i := range l.single {
		if t.From <= from && from <= t.To {
			return &l.decided[i]
		}
	}
	return nil
}

func formatTime(ns int64) string { return time.Unix(0, ns).UTC().Format("2006-01-02 15:04:05.000") }

func formatSpan(t store.Tick) string {
	if t.From == t.To {
		return formatTime(t.From)
	}
	return formatTime(t.From) + " … " + formatTime(t.To)
}

// checkLedger verifies that each tick has one outcome, each scheduled run has one
// tick, and no schedule stalls.
func checkLedger(s *Trace) (b Violations) {
	all := s.ledgers(&b)
	s.checkRuns(all, &b)
	for key, l := range all {
		id := key.id
		if plan, ok := s.Plans[id]; ok {
			l.gaps(plan, &b)
		}
		if sc := l.schedule; sc != nil && !sc.Paused {
			now := s.State.Meta().Elapsed
			if sc.Trigger.TickClock() == store.Wall {
				now = s.State.Meta().Wall
			}
			if behind := time.Duration(now - sc.Next); sc.Next != 0 && behind > maxScheduleLag {
				b.add("schedule %q is stalled: tick %s was due %v ago", id, formatTime(sc.Next), behind)
			}
		}
	}
	return b
}

const maxScheduleLag = 2 * time.Second

// checkRuns matches ticks to runs one to one and verifies that no run is due before
// its tick.
func (s *Trace) checkRuns(ledgers map[tickHistoryKey]*scheduleTickHistory, b *Violations) {
	type tickKey struct {
		schedule string
		nominal  int64
		clock    store.Clock
	}

	ticks := make(map[store.RunID]tickKey)
	for key, l := range ledgers {
		for _, t := range l.rows() {
			if t.Outcome == store.TickRan {
				ticks[t.Run] = tickKey{key.id, t.From, key.clock}
			}
		}
	}

	for a, e := range s.events() {
		r := e.Run
		if e.Kind != store.EventEnqueued || r.More == nil || r.More.Nominal == 0 {
			continue
		}
		of, ok := ticks[r.ID]
		if !ok || of.schedule != r.More.Schedule || of.nominal != r.More.Nominal {
			b.add("entry %d: schedule %q: run %v of tick %s is not in the ledger", a.Index, r.More.Schedule, r.ID, formatTime(r.More.Nominal))
			continue
		}
		delete(ticks, r.ID)
		now := a.Elapsed
		if of.clock == store.Wall {
			now = a.Batch.Wall
		}
		if early := of.nominal - now - (r.Due - a.Elapsed); early > 0 && !waited(a, r) {
			b.add("entry %d: schedule %q: run %v is due %v before its tick %s", a.Index, of.schedule, r.ID, time.Duration(early), formatTime(of.nominal))
		}
	}

	for id, t := range ticks {
		b.add("schedule %q: run %v of tick %s is missing", t.schedule, id, formatTime(t.nominal))
	}
}

// waited reports whether the log entry creates run r for a tick that had been postponed,
// for example until the schedule's previous run finished. If the clock was set back
// during that wait, r can appear to be due before its own tick.
func waited(a *AppliedEntry, r *store.Run) bool {
	return slices.ContainsFunc(a.Batch.Commands, func(c store.Command) bool {
		return c.Kind == store.KindStart && slices.ContainsFunc(c.Start.Ticks, func(t store.RunNow) bool { return t.Run == r.ID })
	})
}

// gaps verifies that the history has an outcome for every tick that p expects, and
// no outcomes at other times. It adds violations to b.
func (l *scheduleTickHistory) gaps(p ExpectedTicks, b *Violations) {
	rows := l.rows()
	if sc := l.schedule; sc != nil {
		for _, w := range sc.Waiting { // still queued
			if !w.Kind.OfRun() {
				rows = append(rows, tickRecord{Tick: store.Tick{From: w.From, To: w.To, Backfill: w.Kind == store.WaitBackfill}})
			}
		}
	}

	// Backfills from before the schedule existed need not be contiguous.
	rows = slices.DeleteFunc(rows, func(r tickRecord) bool { return (r.Backfill || l.id == backfilled) && r.To < l.armed })
	if len(rows) == 0 {
		return
	}
	slices.SortFunc(rows, func(x, y tickRecord) int { return int(min(max(x.From-y.From, -1), 1)) })
	every := int64(p.Every)
	base := l.armed
	if p.Wall {
		base = 0
	}
	next := min(rows[0].From, l.armed)
	for _, t := range rows {
		if (t.From-base)%every != 0 || (t.To-base)%every != 0 {
			if t.Outcome != store.TickPaused { // pause spans need not align with ticks
				b.add("schedule %q: %s is not aligned to period %v", l.id, formatSpan(t.Tick), p.Every)
			}
		}
		if t.From > next {
			b.add("schedule %q: tick %s has no outcome; the next row is %s", l.id, formatTime(next), formatSpan(t.Tick))
		}
		if after := t.To - mod(t.To-base, every) + every; after > next {
			next = after
		}
	}
}

func (l *scheduleTickHistory) rows() []tickRecord {
	return slices.Concat(l.decided, l.provisional, slices.Collect(maps.Values(l.filled)))
}

func mod(a, b int64) int64 { return ((a % b) + b) % b }

// An ExpectedStartWindow is the interval in which a tick's run must start. Checking
// starts against such windows is a technique from tests of the Chronos scheduler.
type ExpectedStartWindow struct {
	Nominal      int64
	From, Before time.Time
}

// A RunStart is the first start of a run.
type RunStart struct {
	Run store.RunID
	At  time.Time
}

// Match compares when runs should have started with when they did. It pairs each time
// window in targets with a different run that started inside it. missed holds the
// windows left over, and extra the runs left over. Windows may overlap, so the one that
// ends soonest is paired first. That order pairs every window if any order can.
func Match(targets []ExpectedStartWindow, starts []RunStart) (missed []ExpectedStartWindow, extra []RunStart) {
	targets = slices.Clone(targets)
	slices.SortFunc(targets, func(a, b ExpectedStartWindow) int { return a.Before.Compare(b.Before) })
	extra = slices.Clone(starts)
	slices.SortFunc(extra, func(a, b RunStart) int { return a.At.Compare(b.At) })
	for _, t := range targets {
		at := slices.IndexFunc(extra, func(s RunStart) bool { return !s.At.Before(t.From) && !s.At.After(t.Before) })
		if at < 0 {
			missed = append(missed, t)
			continue
		}
		extra = slices.Delete(extra, at, at+1)
	}
	return missed, extra
}

// checkWindows verifies that each tick of a never-paused schedule starts a run on
// time. A tick due during injected faults may be delayed until shortly after they end.
// Such a tick may also start no run, if the schedule's history records why.
func checkWindows(s *Trace) (b Violations) {
	first := make(map[store.RunID]time.Time)
	for i := range s.HandlerEvents {
		f := &s.HandlerEvents[i]
		if _, again := first[f.Run]; f.Kind == Began && !again {
			first[f.Run] = f.At
		}
	}

	all := s.ledgers(new(Violations))
	runs := s.last
	for id, p := range s.Plans {
		clock := store.Elapsed
		if p.Wall {
			clock = store.Wall
		}
		l := all[tickHistoryKey{id, clock}]
		if l == nil || !p.Steady {
			continue
		}
		var starts []RunStart
		for run, began := range first {
			if r := runs[run]; r != nil && r.More != nil && r.More.Schedule == id {
				starts = append(starts, RunStart{run, began})
			}
		}
		missed, extra := Match(s.tickWindows(l, p, &b), starts)
		for _, t := range missed {
			b.add("schedule %q: no run started for tick %s between %v and %v", id, formatTime(t.Nominal),
				t.From.Format(clockFormat), t.Before.Format(clockFormat))
		}
		for _, x := range extra {
			if x.At.After(s.Stable.Add(releaseAhead+p.Window)) && x.At.Before(s.End.Add(-2*p.Window)) && !s.dueBeforeStable(x.Run) {
				b.add("schedule %q: run %v started at %v without a tick", id, x.Run, x.At.Format(clockFormat))
			}
		}
	}
	return b
}

func (s *Trace) dueBeforeStable(id store.RunID) bool {
	return s.last[id].More.Nominal < s.Stable.UnixNano()
}

// tickWindows returns the time windows in which a schedule's runs must start, one per
// tick. The windows use the simulation's true time, not a node's possibly skewed clock.
func (s *Trace) tickWindows(l *scheduleTickHistory, p ExpectedTicks, b *Violations) (targets []ExpectedStartWindow) {
	base, ahead := s.tickPhase(l, p)
	early := make(map[int64]bool) // ticks decided before the stable phase
	for _, t := range l.decided {
		if !t.at.After(s.Stable) {
			early[t.From] = true
			if t.Outcome == store.TickRan {
				due := time.Unix(0, t.From).Add(-ahead) // may fall inside the stable phase
				targets = append(targets, ExpectedStartWindow{t.From, t.at, later(s.Stable, due).Add(p.Window)})
			}
		} else if t.Outcome != store.TickRan {
			b.add("schedule %q: tick %s in the stable phase is %v: %s", l.id, formatSpan(t.Tick), t.Outcome, t.Reason)
		}
	}
	for _, t := range l.provisional {
		if t.at.After(s.Stable) {
			b.add("schedule %q: tick %s in the stable phase is %v: %s", l.id, formatSpan(t.Tick), t.Outcome, t.Reason)
		}
	}
	return append(targets, s.stableWindows(p, base, ahead, early)...)
}

// tickPhase returns the values needed to predict a schedule's ticks after faults end.
// Both are 0 for a schedule that follows the wall clock. Otherwise:
//   - base is the time of the first tick, on the cluster's monotonic clock. Later ticks
//     follow at multiples of the schedule's period.
//   - ahead is the cluster's monotonic time minus the simulation's true time.
func (s *Trace) tickPhase(l *scheduleTickHistory, p ExpectedTicks) (base int64, ahead time.Duration) {
	if p.Wall {
		return 0, 0
	}
	// Ignore leadership transfers during shutdown, each of which can shift elapsed
	// time by a message delay.
	stable := slices.IndexFunc(s.Applied, func(a AppliedEntry) bool { return a.At.After(s.End) })
	if stable < 0 {
		stable = len(s.Applied)
	}
	return l.armed, s.offsets[s.Applied[max(stable-1, 0)].Term]
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

// releaseAhead is how long before a tick is due the leader may record its outcome.
const releaseAhead = time.Second

// stableWindows returns the time window in which a run must start, for each tick due
// after faults end. base and ahead come from [Trace.tickPhase]. early holds the times
// of ticks to omit because they were handled before faults ended.
func (s *Trace) stableWindows(p ExpectedTicks, base int64, ahead time.Duration, early map[int64]bool) (targets []ExpectedStartWindow) {
	every := int64(p.Every)
	stable := s.Stable.Add(ahead).UnixNano()
	// Compute the ticks independently of the log, which is under test.
	for nominal := stable - mod(stable-base, every) + every; ; nominal += every {
		due := time.Unix(0, nominal).Add(-ahead)
		if due.Add(p.Window).After(s.End) {
			return targets
		}
		if due.After(s.Stable.Add(releaseAhead)) && !early[nominal] {
			targets = append(targets, ExpectedStartWindow{nominal, due, due.Add(p.Window)})
		}
	}
}
