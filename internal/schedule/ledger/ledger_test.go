package ledger_test

import (
	"errors"
	"fmt"
	"iter"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/schedule/ledger"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/store"
)

// The test schedule ticks daily at 09:00. It was created on June 1, 2026, and the
// current time is noon on June 10.

func nine(day int) int64 { return time.Date(2026, 6, day, 9, 0, 0, 0, time.UTC).UnixNano() }

const hour = int64(time.Hour)

// span returns a row for an inclusive range of days.
func span(from, to int, outcome store.TickOutcome, reason string) store.Tick {
	return store.Tick{Schedule: 1, Version: 1, From: nine(from), To: nine(to), Outcome: outcome, Reason: reason}
}

func backfilled(day int) store.Tick {
	t := span(day, day, store.TickRan, "backfilled")
	t.Backfill = true
	return t
}

// open returns a view with the given rows on disk.
func open(t *testing.T, disk ...store.Tick) *ledger.TickReader {
	t.Helper()
	sc := &store.Schedule{
		ID: "report", Number: 1, Version: 1, Since: 1, CreatedAt: nine(1) - hour, Next: nine(11),
		Trigger: store.Trigger{Kind: store.TriggerCron, Expr: "0 9 * * *"},
	}
	rule, err := trigger.Compile(&sc.Trigger, trigger.CompileDependencies{ID: sc.ID})
	if err != nil {
		t.Fatal(err)
	}
	now := nine(10) + 3*hour
	return &ledger.TickReader{
		Schedule: sc, Rule: rule, Zone: time.UTC, Wall: now, Elapsed: now, Unflushed: make(ledger.UnflushedTicks),
		TriggerFailure: func() string { return "" },
		Stored: func(_ uint64, from, to int64) iter.Seq2[*store.Tick, error] {
			return func(yield func(*store.Tick, error) bool) {
				for i := range disk {
					if disk[i].To >= from && disk[i].From < to && !yield(&disk[i], nil) {
						return
					}
				}
			}
		},
	}
}

func day(ns int64) int { return time.Unix(0, ns).UTC().Day() }

func TestView_Ticks(t *testing.T) {
	for _, tc := range []struct {
		name string
		disk []store.Tick
		then func(v *ledger.TickReader) // optional
		want []string                   // ticks from the 2nd to the 8th
	}{
		{
			name: "expands a span",
			disk: []store.Tick{span(1, 3, store.TickMissed, "nothing ran"), span(4, 4, store.TickRan, "")},
			want: []string{"2 missed: nothing ran", "3 missed: nothing ran", "4 ran"},
		},
		{
			name: "backfill overrides the original outcome",
			disk: []store.Tick{backfilled(3), span(2, 4, store.TickMissed, "nothing ran")},
			want: []string{"2 missed: nothing ran", "3 ran: backfilled; it was missed before: nothing ran", "4 missed: nothing ran"},
		},
		{
			name: "unflushed row replaces a stored row",
			disk: []store.Tick{span(2, 2, store.TickMissed, ""), span(5, 5, store.TickRan, "")},
			then: func(v *ledger.TickReader) {
				newer, other := span(2, 2, store.TickRan, ""), span(3, 3, store.TickSkipped, "")
				v.Unflushed.Add(&newer)
				v.Unflushed.Add(&other)
			},
			want: []string{"2 ran", "3 skipped", "5 ran"},
		},
		{
			name: "span of an earlier trigger is not expanded",
			disk: []store.Tick{span(2, 4, store.TickMissed, "")},
			then: func(v *ledger.TickReader) { v.Schedule.Since = 2 },
			want: []string{"2 to 4 missed"},
		},
		{
			name: "backfill does not replace an unexpanded span",
			disk: []store.Tick{backfilled(2), span(2, 4, store.TickMissed, "")},
			then: func(v *ledger.TickReader) { v.Schedule.Since = 2 },
			want: []string{"2 to 4 missed", "2 ran: backfilled"},
		},
		{
			name: "includes an ongoing pause",
			then: func(v *ledger.TickReader) {
				v.Schedule.Paused, v.Schedule.Next = true, nine(6)
				v.AddUndecided()
			},
			want: []string{"6 paused: the schedule is paused", "7 paused: the schedule is paused"},
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := open(t, tc.disk...)
			if tc.then != nil {
				tc.then(v)
			}

			var got []string
			for tick, err := range v.Ticks(nine(2), nine(8)) {
				if err != nil {
					t.Fatal(err)
				}
				line := fmt.Sprint(day(tick.From))
				if tick.To != tick.From {
					line += fmt.Sprint(" to ", day(tick.To))
				}
				if line += " " + tick.Outcome.String(); tick.Reason != "" {
					line += ": " + tick.Reason
				}
				got = append(got, line)
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("ticks (-want +got):\n%s", diff)
			}
		})
	}
}

func TestView_Explain(t *testing.T) {
	run := store.NewRunID(time.Unix(0, nine(9)), store.Entropy(0, 0))
	for _, tc := range []struct {
		name string
		at   int64
		then func(sc *store.Schedule)
		want string
	}{
		{"recorded outcome", nine(3), nil, "tick did not run (missed): nothing ran"},
		{"future tick", nine(11), nil, "tick is due in 21h0m0s"},
		{"future tick while paused", nine(11), func(sc *store.Schedule) { sc.Paused = true }, "tick is due in 21h0m0s, but the schedule is paused"},
		{"not a tick", nine(4) + hour, nil, "no tick at this time: the next one is at 2026-06-05 09:00:00 UTC"},
		{"before creation", nine(1) - 24*hour, nil, "the schedule did not exist yet: it was created at 2026-06-01 08:00:00 UTC"},
		{"after deletion", nine(9), func(sc *store.Schedule) { sc.Deleted = nine(8) }, "the schedule was deleted at 2026-06-08 09:00:00 UTC"},
		{"deleted by retention", nine(5), nil, "the tick's outcome is no longer retained"},
		{"queued behind a run", nine(9), func(sc *store.Schedule) {
			sc.Live, sc.Waiting = []store.RunID{run}, []store.Wait{{Kind: store.WaitQueued, From: nine(8), To: nine(9)}}
		}, fmt.Sprintf("tick is queued: run %v has not finished", run)},
		{"paced catch-up", nine(9), func(sc *store.Schedule) {
			sc.Overlap, sc.Live = store.OverlapAllow, []store.RunID{run}
			sc.Waiting = []store.Wait{{Kind: store.WaitMissed, From: nine(8), To: nine(9), At: nine(10) + 4*hour, Pace: 2 * hour}}
		}, "tick is queued: catch-up and backfill runs are limited to one start per 2h0m0s (next in 1h0m0s)"},
		{"catch-up blocked by a quota", nine(9), func(sc *store.Schedule) {
			sc.Waiting = []store.Wait{{Kind: store.WaitMissed, From: nine(8), To: nine(9), At: nine(10) + 4*hour}}
		}, "tick is queued: the queue or tenant is at its MaxWaiting limit (next check in 1h0m0s)"},
		{"just before a quota recheck", nine(9), func(sc *store.Schedule) {
			sc.Waiting = []store.Wait{{Kind: store.WaitMissed, From: nine(8), To: nine(9), At: nine(10) + 3*hour + 1}}
		}, "tick is queued: the queue or tenant is at its MaxWaiting limit (next check in 1s)"},
		{"catch-up while paused", nine(9), func(sc *store.Schedule) {
			sc.Paused, sc.Waiting = true, []store.Wait{{Kind: store.WaitMissed, From: nine(8), To: nine(9)}}
		}, "tick is queued: the schedule is paused"},
		{"catch-up for an earlier trigger", nine(8) + hour, func(sc *store.Schedule) {
			sc.Since, sc.Waiting = 2, []store.Wait{{Kind: store.WaitMissed, From: nine(8) + hour, To: nine(9) + hour, Since: 1}}
		}, "the schedule's trigger has changed since that time; if a tick was due then under the old trigger, it is still queued"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			v := open(t, span(2, 3, store.TickMissed, "nothing ran"))
			if tc.then != nil {
				tc.then(v.Schedule)
			}
			_, got, err := v.Explain(tc.at)
			if err != nil || got != tc.want {
				t.Errorf("got %q, %v\nwant %q", got, err, tc.want)
			}
		})
	}
}

// Retention has pruned rows before June 6, so earlier ticks without one may have run.
func TestMissing_ExcludesPrunedTicks(t *testing.T) {
	v := open(t, span(2, 2, store.TickRan, ""), span(3, 4, store.TickMissed, ""))
	v.Schedule.Decided = []store.Span{{From: nine(1), To: nine(10)}}
	v.Schedule.Waiting = []store.Wait{{Kind: store.WaitQueued, From: nine(7), To: nine(8)}}

	missing, n, err := v.Missing(v.Schedule, nine(1), nine(30), func() int64 { return nine(6) - hour })
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, s := range missing.Spans {
		got = append(got, fmt.Sprint(day(s.From), " to ", day(s.To)))
	}
	want := []string{"3 to 4", "6 to 6", "9 to 10"}
	if diff := cmp.Diff(want, got); diff != "" || n != 5 {
		t.Errorf("%d ticks, want 5; spans (-want +got):\n%s", n, diff)
	}
}

func TestMissing_RejectsInterval(t *testing.T) {
	v := open(t)
	v.Schedule.Trigger = store.Trigger{Kind: store.TriggerEvery, Every: hour}
	if _, _, err := v.Missing(v.Schedule, nine(1), nine(2), func() int64 { return 0 }); !errors.Is(err, store.ErrInvalid) {
		t.Errorf("Missing = %v, want ErrInvalid", err)
	}
}

func TestDayBounds_FollowClockChanges(t *testing.T) {
	for _, tc := range []struct {
		zone, date string
		hours      int64
	}{
		{"America/Sao_Paulo", "2018-11-03", 24},
		{"America/Sao_Paulo", "2018-11-04", 23}, // it has no midnight
		{"Asia/Beirut", "2026-03-29", 23},       // nor has this one
		{"Europe/Berlin", "2026-10-25", 25},
		{"Pacific/Apia", "2011-12-29", 24},
		{"Pacific/Apia", "2011-12-30", 0},
	} {
		zone, err := time.LoadLocation(tc.zone)
		date, dateErr := time.Parse(time.DateOnly, tc.date)
		if err := errors.Join(err, dateErr); err != nil {
			t.Fatal(err)
		}
		from, to := ledger.DayBounds(date, zone)
		if start := time.Unix(0, from).In(zone); to-from != tc.hours*hour || tc.hours > 0 && start.Day() != date.Day() {
			t.Errorf("%s in %s lasts %v from %v, want %d hours", tc.date, tc.zone, time.Duration(to-from), start, tc.hours)
		}
	}
}
