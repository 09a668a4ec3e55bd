package forecast_test

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// now is a Monday.
var now = time.Date(2026, 6, 1, 8, 0, 0, 0, time.UTC)

const elapsed = int64(time.Hour)

func at(expr string) store.Trigger { return store.Trigger{Kind: store.TriggerCron, Expr: expr} }

func every(d time.Duration) store.Trigger {
	return store.Trigger{Kind: store.TriggerEvery, Every: int64(d)}
}

// schedule returns a schedule created at now, with the given changes.
func schedule(t *testing.T, id string, when store.Trigger, change ...func(sc *store.Schedule)) forecast.Schedule {
	t.Helper()
	sc := &store.Schedule{ID: id, Trigger: when, Spec: new(store.Spec)}
	rule, err := trigger.Compile(&sc.Trigger, trigger.CompileDependencies{ID: id})
	if err != nil {
		t.Fatal(err)
	}
	out := forecast.Schedule{Schedule: sc, Rule: rule}
	clock := now.UnixNano()
	if when.TickClock() == store.Elapsed {
		out.Shift, clock = clock-elapsed, elapsed
	}
	sc.Next = rule.Next(clock)
	for _, f := range change {
		f(sc)
	}
	return out
}

func TestTicks(t *testing.T) {
	for _, tc := range []struct {
		name string
		all  []forecast.Schedule
		want []string
	}{
		{"counts ticks and schedules per minute", []forecast.Schedule{
			schedule(t, "a", at("0 9 * * *")), schedule(t, "b", at("0,1 9 * * *")),
		}, []string{"09:00 2 ticks of 2", "09:01 1 ticks of 1"}},
		{"equal triggers", []forecast.Schedule{
			schedule(t, "a", at("0,1 9 * * *")), schedule(t, "b", at("0,1 9 * * *")),
			schedule(t, "c", at("0,1 9 * * *"), func(sc *store.Schedule) { sc.MaxRuns = 1 }),
			schedule(t, "d", at("0,1 9 * * *"), func(sc *store.Schedule) { sc.Next += int64(time.Minute) }),
		}, []string{"09:00 3 ticks of 3", "09:01 3 ticks of 3"}},
		{"interval on the elapsed clock", []forecast.Schedule{
			schedule(t, "a", every(25*time.Minute)),
		}, []string{"08:25 1 ticks of 1", "08:50 1 ticks of 1", "09:15 1 ticks of 1", "09:40 1 ticks of 1"}},
		{"several ticks per minute", []forecast.Schedule{
			schedule(t, "a", every(20*time.Second), func(sc *store.Schedule) { sc.MaxRuns = 5 }),
		}, []string{"08:00 2 ticks of 1", "08:01 3 ticks of 1"}},
		{"paused or at MaxRuns", []forecast.Schedule{
			schedule(t, "a", at("0 9 * * *"), func(sc *store.Schedule) { sc.Paused = true }),
			schedule(t, "b", at("0 9 * * *"), func(sc *store.Schedule) { sc.MaxRuns, sc.Fired = 3, 3 }),
		}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			minutes, err := forecast.Ticks(t.Context(), each(tc.all), now, now.Add(2*time.Hour))
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, m := range minutes {
				got = append(got, fmt.Sprintf("%s %d ticks of %d", m.Time.Format("15:04"), m.Ticks, m.Schedules))
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("minutes (-want +got):\n%s", diff)
			}
		})
	}
}

// Each schedule differs from another in one respect, and has a twin.
func TestTicksAndLint_SharingChangesNoResult(t *testing.T) {
	days := func(offset int32) []store.Exclusion {
		return []store.Exclusion{{Days: []int32{trigger.DayOf(now) + offset}}}
	}
	calendars := map[bool]*store.Calendar{true: {Except: days(1)}, false: {Except: days(2)}} // stored, proposed
	variants := []func(*store.Trigger){
		func(*store.Trigger) {},
		func(t *store.Trigger) { t.Zone = "Asia/Tokyo" },
		func(t *store.Trigger) { t.Expr, t.Zone = "30 2 * * *", "Europe/Berlin" },
		func(t *store.Trigger) { t.Expr, t.Zone, t.DST = "30 2 * * *", "Europe/Berlin", 1 },
		func(t *store.Trigger) { t.Expr = "0 9 * * THU" },
		func(t *store.Trigger) { t.Expr = "H 9 * * THU" },
		func(t *store.Trigger) { t.Expr, t.HashKey = "H 9 * * *", "a" },
		func(t *store.Trigger) { t.Expr, t.HashKey = "H 9 * * *", "b" },
		func(t *store.Trigger) { t.Jitter = int64(time.Hour) },
		func(t *store.Trigger) { t.Until = now.Add(50 * time.Hour).UnixNano() },
		func(t *store.Trigger) { t.Except = days(3) },
		func(t *store.Trigger) { t.Except = days(4) },
		func(t *store.Trigger) { t.Except = []store.Exclusion{{Calendar: "holidays"}} },
	}

	var all []forecast.Schedule
	for i := range 4 * len(variants) {
		sc := forecast.Schedule{Schedule: &store.Schedule{ID: fmt.Sprint("s", i), Trigger: at("0 9 * * *")}, Stored: i%2 == 0}
		sc.Trigger.Dialect = uint32(cron.Standard | cron.DialectVersion<<24)
		variants[i/4](&sc.Trigger)
		env := trigger.CompileDependencies{ID: sc.ID, Calendar: func(string) *store.Calendar { return calendars[sc.Stored] }}
		if sc.Rule, sc.RuleErr = trigger.Compile(&sc.Trigger, env); sc.RuleErr != nil {
			t.Fatal(sc.RuleErr)
		}
		sc.Next = sc.Rule.Next(now.UnixNano())
		all = append(all, sc)
	}

	type results struct {
		Ticks    map[int64]int
		Findings []forecast.LintFinding
	}
	add := func(r *results, group []forecast.Schedule) {
		minutes, err := forecast.Ticks(t.Context(), each(group), now, now.AddDate(0, 0, 7))
		found, lintErr := forecast.Lint(t.Context(), each(group), now, forecast.LintRuntimeData{})
		if err := errors.Join(err, lintErr); err != nil {
			t.Fatal(err)
		}
		for _, m := range minutes {
			r.Ticks[m.Time.Unix()] += m.Ticks
		}
		r.Findings = append(r.Findings, slices.DeleteFunc(found, func(f forecast.LintFinding) bool { return f.Schedule == "" })...)
	}
	together, alone := results{Ticks: map[int64]int{}}, results{Ticks: map[int64]int{}}
	add(&together, all)
	for i := range all {
		add(&alone, all[i:i+1])
	}
	if diff := cmp.Diff(alone, together); diff != "" || len(alone.Findings) == 0 {
		t.Errorf("got %d findings, and these differences (-alone +together):\n%s", len(alone.Findings), diff)
	}
}

func TestLint(t *testing.T) {
	run := store.NewRunID(now, store.Entropy(0, 0))
	var simultaneous []forecast.Schedule
	for i := range 10 {
		simultaneous = append(simultaneous, schedule(t, fmt.Sprint("backup ", i), at("0 3 * * SUN")))
	}

	for _, tc := range []struct {
		name string
		all  []forecast.Schedule
		past forecast.LintRuntimeData
		want []cron.Rule
	}{
		{"valid schedule", []forecast.Schedule{schedule(t, "a", at("0 9 * * *"))}, forecast.LintRuntimeData{}, nil},
		{"ten schedules in one minute of the week", simultaneous, forecast.LintRuntimeData{}, []cron.Rule{forecast.RuleHotMinute}},
		{
			"runs that take longer than the gap between ticks",
			[]forecast.Schedule{schedule(t, "a", every(time.Minute))},
			forecast.LintRuntimeData{Durations: map[string]time.Duration{"a": 90 * time.Second}},
			[]cron.Rule{forecast.RuleOverlaps},
		},
		{"unpaced catch-up", []forecast.Schedule{
			schedule(t, "a", every(time.Minute), func(sc *store.Schedule) { sc.CatchUp = store.CatchUpAll }),
		}, forecast.LintRuntimeData{}, []cron.Rule{forecast.RuleStorm}},
		{"paced catch-up", []forecast.Schedule{
			schedule(t, "a", every(time.Minute), func(sc *store.Schedule) { sc.CatchUp, sc.Pace = store.CatchUpAll, int64(time.Second) }),
		}, forecast.LintRuntimeData{}, nil},
		{"a list of times that have all passed", []forecast.Schedule{
			schedule(t, "a", store.Trigger{Kind: store.TriggerTimes, Times: []int64{now.UnixNano() - 1}}),
		}, forecast.LintRuntimeData{}, []cron.Rule{cron.RuleOver}},
		{"hung run causes skips", []forecast.Schedule{
			schedule(t, "a", at("0 9 * * *"), func(sc *store.Schedule) { sc.Skips, sc.Live = store.ManySkips, []store.RunID{run} }),
		}, forecast.LintRuntimeData{}, []cron.Rule{forecast.RuleSilenced}},
		{"a trigger that this node cannot evaluate", []forecast.Schedule{
			{Schedule: &store.Schedule{ID: "a"}, RuleErr: errors.New("no such calendar")},
		}, forecast.LintRuntimeData{}, []cron.Rule{forecast.RuleBlocked}},
		{"no longer declared", []forecast.Schedule{
			schedule(t, "a", at("0 9 * * *"), func(sc *store.Schedule) { sc.Declared = 1 }),
		}, forecast.LintRuntimeData{Undeclared: []string{"a"}}, []cron.Rule{forecast.RuleForgotten}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			found, err := forecast.Lint(t.Context(), each(tc.all), now, tc.past)
			if err != nil {
				t.Fatal(err)
			}
			var got []cron.Rule
			for _, f := range found {
				got = append(got, f.Rule)
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("rules (-want +got):\n%s\n%+v", diff, found)
			}
		})
	}
}

func each(all []forecast.Schedule) iter.Seq[*forecast.Schedule] {
	return func(yield func(*forecast.Schedule) bool) {
		for i := range all {
			if !yield(&all[i]) {
				return
			}
		}
	}
}
