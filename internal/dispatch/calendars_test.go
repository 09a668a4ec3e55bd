package dispatch_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// The leader may fail after a calendar change but before rearming ticks.
func TestLead_AppliesRecentCalendarChanges(t *testing.T) {
	for name, c := range map[string]struct {
		after    time.Duration // time without a leader
		from, to int64         // of the new exclusion, both included
		other    bool          // also change another calendar
		want     []int64       // the ticks that run within twelve minutes
	}{
		"before the tick":                   {10 * time.Second, noon, noon + 10*minute, false, []int64{noon + 11*minute, noon + 12*minute}},
		"after the tick":                    {90 * time.Second, noon, noon + 10*minute, false, []int64{noon + 11*minute, noon + 12*minute}},
		"after another calendar changes":    {90 * time.Second, noon, noon + 10*minute, true, []int64{noon + 11*minute, noon + 12*minute}},
		"after the tick and the next one":   {11*time.Minute + 30*time.Second, noon, noon + 10*minute, false, []int64{noon + 11*minute, noon + 12*minute}},
		"at the next tick's time":           {11 * time.Minute, noon, noon + 10*minute, false, []int64{noon + 11*minute, noon + 12*minute}},
		"after a tick that is not excluded": {90 * time.Second, noon + 2*minute, noon + 12*minute, false, []int64{noon + minute}},
	} {
		for kind, asks := range map[string]bool{"": false, ", custom trigger": true} {
			t.Run(name+kind, func(t *testing.T) {
				w := withCalendars(t, asks)
				w.pass(time.Second)
				w.d.Lead(w.st, false)
				w.batch(calendar("holidays", store.Span{From: c.from, To: c.to + 1}))
				w.wall, w.elapsed = w.wall+int64(c.after), w.elapsed+int64(c.after)
				if c.other {
					w.batch(calendar("other", store.Span{From: 1, To: 3}))
				}
				w.d.Lead(w.st, true)
				for end := noon + 12*minute; w.wall <= end; w.pass(time.Second) {
					w.batch()
				}
				var ran []int64
				for row := range w.st.UnflushedTicks() {
					if row.To >= c.from && row.From <= c.to {
						t.Errorf("a tick that is excluded has a row: %+v", row)
					}
					if row.Outcome == store.TickRan {
						ran = append(ran, row.From)
					}
				}
				if !slices.Equal(ran, c.want) {
					t.Errorf("ticks that ran: got %v, want %v", ran, c.want)
				}
			})
		}
	}
}

func TestCalendar_ChangeInFlight(t *testing.T) {
	excluded := calendar("holidays", store.Span{From: noon + minute, To: noon + minute + 1})
	const ahead = time.Minute - 50*time.Millisecond
	t.Run("rejects a tick", func(t *testing.T) {
		w := withCalendars(t, false)
		w.skip(ahead)
		change, tick := w.entry(excluded), w.prepared(store.KindTick)
		w.apply(change)
		w.apply(tick)
		w.wantFirst(noon + 2*minute)
	})
	t.Run("rejects a tick in the same entry", func(t *testing.T) {
		w := withCalendars(t, false)
		w.skip(ahead)
		w.batch(excluded)
		w.wantFirst(noon + 2*minute)
	})
	t.Run("rejects a rearm for an earlier change", func(t *testing.T) {
		w := withCalendars(t, false)
		w.apply(w.entry(excluded))
		change, moved := w.entry(calendar("holidays", store.Span{From: 1, To: 2})), w.prepared(store.KindRearm)
		w.apply(change)
		next := w.prepared(0) // the original tick is valid again
		w.apply(moved)
		w.apply(next)
		w.wantFirst(noon + minute)
	})
	t.Run("rejects a skip to the next tick", func(t *testing.T) {
		w := withCalendars(t, false)
		w.d.Lead(w.st, false)
		w.apply(w.entry(excluded))
		w.skip(20 * time.Second)
		w.apply(w.entry(calendar("other", store.Span{From: 3, To: 4})))
		w.skip(ahead - 20*time.Second)
		w.d.Lead(w.st, true)
		change, moved := w.entry(calendar("other", store.Span{From: noon + 2*minute, To: noon + 3*minute + 1})), w.prepared(store.KindRearm)
		w.apply(change)
		w.apply(moved)
		w.wantFirst(noon + 4*minute)
	})
	t.Run("applies to a new schedule", func(t *testing.T) {
		for name, c := range map[string]struct {
			was  store.Span
			is   store.Span
			want int64
		}{
			"one tick removed": {store.Span{From: 1, To: 2}, store.Span{From: noon + minute, To: noon + minute + 1}, noon + 2*minute},
			"one tick added":   {store.Span{From: noon + minute, To: noon + minute + 1}, store.Span{From: 1, To: 2}, noon + minute},
		} {
			w := withCalendars(t, false)
			w.batch(store.Command{Kind: store.KindDeleteSchedule, Delete: &store.DeleteSchedule{ID: "s"}})
			w.batch(calendar("holidays", c.was))
			change, made := w.entry(calendar("holidays", c.is)), w.entry(w.excepting(store.TriggerCron))
			w.d.Prepare(made, w.st)
			w.apply(change)
			w.apply(made)
			if w.batch(); w.st.Schedule("s").Next != c.want {
				t.Errorf("%s: next is noon + %v", name, time.Duration(w.st.Schedule("s").Next-noon))
			}
		}
	})
}

func TestCalendar_ScheduleResumesAfterCompileErrorIsFixed(t *testing.T) {
	w := withCalendars(t, false)
	w.batch(calendar("holidays")) // an empty calendar fails to compile in this fixture
	w.pass(90 * time.Second)
	w.batch(calendar("holidays", store.Span{From: 1, To: 2}))
	w.wantFirst(noon + minute)
}

func TestTick_SkipsAlreadyDecidedArmedTick(t *testing.T) {
	for kind, asks := range map[string]bool{"": false, "custom trigger": true} {
		t.Run(kind, func(t *testing.T) {
			w := withCalendars(t, asks)
			for range 5 {
				w.pass(time.Minute)
				w.batch()
			}
			w.wall -= 5 * minute
			c := w.excepting(w.st.Schedule("s").Trigger.Kind) // from noon + 1 min on, as a changed trigger
			c.Schedule.Schedule.Trigger.Jitter = 1
			w.apply(w.entry(c))
			w.d.Lead(w.st, false)
			w.skip(8 * time.Minute)
			w.d.Lead(w.st, true)
			for range 10 {
				w.batch()
			}
			if next := w.st.Schedule("s").Next; next <= w.wall {
				t.Errorf("next is noon + %v, now is noon + %v", time.Duration(next-noon), time.Duration(w.wall-noon))
			}
			for _, row := range w.ticks()[5:] {
				if row.From <= noon+5*minute {
					t.Errorf("decided again: %+v", row)
				}
			}
		})
	}
}

// calendarFixture has a schedule "s" that ticks every minute and excludes the
// calendarFixture "holidays" and "other".
type calendarFixture struct {
	*fixture
	rule    func(except []store.Exclusion) excludingRule
	queries []*dispatch.TriggerEvalRequest
}

func withCalendars(t *testing.T, asks bool) *calendarFixture {
	t.Helper()
	w := new(calendarFixture)
	w.rule = func(except []store.Exclusion) excludingRule {
		r := excludingRule{every: every(minute)}
		for _, x := range except {
			if x.Calendar != "" {
				x = w.st.Calendar(x.Calendar).Except[0]
			}
			r.spans = append(r.spans, x.Spans...)
		}
		return r
	}
	kind := store.TriggerCron
	w.fixture = newFixture(t, 100, func(cfg *dispatch.Config) {
		cfg.Compile = func(_ *store.State, sc *store.Schedule) (dispatch.CompiledTrigger, error) {
			r := w.rule(sc.Trigger.Except)
			if len(sc.Trigger.Except) > 0 && len(r.spans) == 0 {
				return nil, errors.New("invalid calendar")
			}
			return r, nil
		}
		if asks {
			kind, cfg.Query = store.TriggerCustom, func(q *dispatch.TriggerEvalRequest) { w.queries = append(w.queries, q) }
		}
	})
	w.batch(calendar("holidays", store.Span{From: 1, To: 2}), calendar("other"))
	w.batch(w.excepting(kind))
	return w
}

// excepting returns the command that creates the schedule.
func (w *calendarFixture) excepting(kind store.TriggerKind) store.Command {
	return store.Command{Kind: store.KindPutSchedule, Schedule: &store.PutSchedule{Next: noon + minute, Schedule: store.Schedule{
		ID: "s", Spec: spec(), Overlap: store.OverlapAllow,
		Trigger: store.Trigger{Kind: kind, Every: minute, Except: []store.Exclusion{{Calendar: "holidays"}, {Calendar: "other"}}},
	}}}
}

// batch also responds to all trigger queries.
func (w *calendarFixture) batch(cmds ...store.Command) {
	w.fixture.batch(cmds...)
	for len(w.queries) > 0 {
		q := w.queries[0]
		w.queries = w.queries[1:]
		w.d.Deliver(q, q.Evaluate(w.rule(q.Schedule.Trigger.Except)), nil)
		w.fixture.batch()
	}
}

func (w *calendarFixture) pass(d time.Duration) {
	w.skip(d)
	w.batch()
}

func (w *calendarFixture) skip(d time.Duration) {
	w.wall, w.elapsed = w.wall+int64(d), w.elapsed+int64(d)
}

// entry builds a batch without preparing or applying it.
func (w *calendarFixture) entry(cmds ...store.Command) *store.Batch {
	return &store.Batch{Level: store.FormatLevel, Wall: w.wall, Elapsed: w.elapsed, Commands: cmds}
}

// prepared returns a leader entry and checks the kind of its first command (0 for empty).
func (w *calendarFixture) prepared(kind store.Kind) *store.Batch {
	w.t.Helper()
	b := w.entry()
	w.d.Prepare(b, w.st)
	if none := len(b.Commands) == 0; none != (kind == 0) || !none && b.Commands[0].Kind != kind {
		w.t.Errorf("the leader decides %+v, want kind %d first", b.Commands, kind)
	}
	return b
}

// wantFirst checks that the first ledger row is a tick that ran at the given time.
func (w *calendarFixture) wantFirst(at int64) {
	w.t.Helper()
	for range 360 {
		w.pass(time.Second)
	}
	if rows := w.ticks(); len(rows) == 0 || rows[0].From != at || rows[0].Outcome != store.TickRan {
		w.t.Errorf("ledger: got %+v, want that the tick of noon + %v ran first", rows, time.Duration(at-noon))
	}
}

func calendar(name string, spans ...store.Span) store.Command {
	return store.Command{Kind: store.KindPutCalendar, Calendar: &store.PutCalendar{
		Calendar: store.Calendar{Name: name, Except: []store.Exclusion{{Spans: spans}}},
	}}
}

// excludingRule omits the ticks within half-open spans.
type excludingRule struct {
	every
	spans []store.Span
}

func (r excludingRule) Next(after int64) int64 {
	for {
		next := r.every.Next(after)
		at := slices.IndexFunc(r.spans, func(s store.Span) bool { return s.From <= next && next < s.To })
		if at < 0 {
			return next
		}
		after = r.spans[at].To - 1
	}
}

func (r excludingRule) Last(armed, at int64) int64 {
	for next := r.Next(armed); next <= at; next = r.Next(armed) {
		armed = next
	}
	return armed
}
