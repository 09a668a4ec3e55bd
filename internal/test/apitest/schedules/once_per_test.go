package schedules_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// A billing is a node whose clock the test steps, with one schedule named "bill".
type billing struct {
	*testing.T
	s     *scheduler.Scheduler
	clock *clock.SkewedClock
	runs  apitest.LineRecorder // scheduled times, in UTC
}

// withBilling starts on Thursday, January 1, 2026. All times in these tests are UTC.
func withBilling(t *testing.T, test func(b *billing), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		b := &billing{T: t, clock: apitest.ClockAt(time.Date(2026, 1, 1, 0, 0, 30, 0, time.UTC))}
		b.s = apitest.Start(t, append([]scheduler.Option{apitest.WithClock(b.clock), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			b.runs.Add("%s", shortTime(scheduler.Current(ctx).ScheduledAt()))
			return "", nil
		})}, opts...)...)
		test(b)
	})
}

func shortTime(t time.Time) string {
	return strings.TrimSuffix(strings.TrimPrefix(t.UTC().Format(time.DateTime), "2026-"), ":00")
}

func (b *billing) time(text string) time.Time {
	b.Helper()
	at, err := time.Parse("2006-01-02 15:04", strings.Repeat("2026-", 1-strings.Count(text, "-")/2)+text)
	apitest.NoError(b.T, err)
	return at
}

// do performs steps: "at TIME" sets the clock, and "{…}" edits the schedule.
func (b *billing) do(steps ...string) {
	b.Helper()
	ctx := b.Context()
	for _, step := range steps {
		switch verb, arg, _ := strings.Cut(step, " "); verb {
		case "at":
			b.clock.Step(b.time(arg).Sub(b.clock.Now()))
		case "pause":
			apitest.NoError(b.T, b.s.PauseSchedule(ctx, "bill"))
		case "resume":
			apitest.NoError(b.T, b.s.ResumeSchedule(ctx, "bill"))
		case "delete":
			apitest.NoError(b.T, b.s.DeleteSchedule(ctx, "bill"))
		case "delete-and-undo":
			operation := scheduler.NewRunID()
			apitest.NoError(b.T, apitest.ErrOf(b.s.DeleteSchedules(scheduler.AsOperation(ctx, operation), scheduler.ScheduleFilter{Prefix: "bill"})))
			apitest.NoError(b.T, apitest.ErrOf(b.s.UndoSchedules(ctx, operation)))
		case "rollback":
			apitest.NoError(b.T, b.s.RollbackSchedule(ctx, "bill", 1))
		case "manual":
			apitest.NoError(b.T, apitest.ErrOf(b.s.RunNow(ctx, "bill")))
		default:
			define(b.T, b.s, "bill", `{"task": "`+apitest.Echo.Name()+`", "input": "", `+step[1:])
		}
		time.Sleep(3 * time.Second)
	}
}

func TestLongOncePer_HoldsThroughChanges(t *testing.T) {
	const (
		monthly = `{"cron": "0 9 15 * *", "once_per": "month", "catch_up": "all"}`
		plain   = `{"cron": "0 9 15 * *"}`
		on20th  = `{"cron": "0 9 20 * *", "once_per": "month"}`
		billed  = "at 01-15 10:00"
	)
	for name, tc := range map[string]struct {
		steps []string
		want  string
	}{
		"move west":               {[]string{monthly, billed, `{"zone": "Pacific/Honolulu"}`, "at 02-16 00:00"}, "01-15 09:00, 02-15 19:00"},
		"move east":               {[]string{monthly, "at 01-15 08:00", `{"zone": "Asia/Tokyo"}`, "at 02-16 00:00"}, "01-15 00:00, 02-15 00:00"},
		"move east, no catch-up":  {[]string{monthly, "at 01-15 08:00", `{"zone": "Asia/Tokyo", "catch_up": "none"}`}, ""},
		"a missed tick can fire":  {[]string{monthly, "at 01-12 00:00", `{"cron": "0 9 10 * *", "catch_up": "none"}`, `{"cron": "0 9 20 * *", "catch_up": "all"}`, "at 01-21 00:00"}, "01-20 09:00"},
		"the month has ended":     {[]string{`{"cron": "0 23 L * *", "once_per": "month"}`, "at 01-31 20:00", `{"zone": "Pacific/Auckland"}`, "at 03-01 00:00"}, "01-31 10:00, 02-28 10:00"},
		"the month has not begun": {[]string{`{"cron": "0 1 1 * *", "zone": "Pacific/Auckland", "once_per": "month"}`, "at 01-31 13:00", `{"cron": "0 20 L * *", "zone": "UTC"}`, "at 03-30 00:00", "at 04-01 00:00"}, "01-31 12:00, 03-31 20:00"},
		"the same instant": {
			[]string{`{"cron": "0 9 * * *", "zone": "Pacific/Honolulu", "once_per": "day", "except": [{"calendar": "closed"}]}`, "at 01-01 20:00", `{"zone": "Pacific/Kiritimati"}`, "at 01-02 20:00"},
			"01-01 19:00, 01-01 19:00:01, 01-02 19:00",
		},
		"created after its day": {[]string{"at 01-20 00:00", monthly, `{"cron": "0 9 10 * *"}`, "at 02-11 00:00"}, "02-10 09:00"},
		"weekend": {
			[]string{"at 01-02 00:00", `{"cron": "0 9 * * MON-FRI", "once_per": "day"}`, "at 01-02 10:00", "at 01-03 12:00", `{"cron": "0 8 * * *"}`, "at 01-04 10:00"},
			"01-02 09:00, 01-04 08:00",
		},
		"weeks begin on Monday": {[]string{`{"cron": "0 9 * * FRI", "once_per": "week"}`, "at 01-02 10:00", `{"cron": "0 9 * * SUN"}`, "at 01-04 10:00", `{"cron": "0 9 * * MON"}`, "at 01-05 10:00"}, "01-02 09:00, 01-05 09:00"},
		"pushed past midnight": {
			[]string{"at 03-28 12:00", `{"cron": "30 23 * * *", "zone": "America/Nuuk", "once_per": "day"}`, "at 03-29 02:00", `{"cron": "0 12 * * *"}`, "at 03-29 14:00"},
			"03-29 01:00, 03-29 13:00",
		},
		"rollback":                  {[]string{`{"cron": "0 9 20 * *", "once_per": "month"}`, monthly, billed, "rollback", "at 01-21 00:00", "at 02-21 00:00"}, "01-15 09:00, 02-20 09:00"},
		"set again":                 {[]string{monthly, billed, "delete", "at 01-18 00:00", on20th, "at 01-21 00:00", "at 02-21 00:00"}, "01-15 09:00, 02-20 09:00"},
		"set again twice":           {[]string{monthly, billed, on20th, "delete", on20th, "delete", on20th, "at 01-21 00:00"}, "01-15 09:00"},
		"undo":                      {[]string{monthly, billed, on20th, "delete-and-undo", "at 01-21 00:00", "at 02-21 00:00"}, "01-15 09:00, 02-20 09:00"},
		"switched on":               {[]string{plain, billed, on20th, "at 01-21 00:00", "at 02-21 00:00"}, "01-15 09:00, 02-20 09:00"},
		"switched on after an edit": {[]string{plain, billed, `{"cron": "0 9 20 * *"}`, `{"once_per": "month"}`, "at 01-21 00:00"}, "01-15 09:00"},
		"switched on in time":       {[]string{plain, "at 01-12 00:00", `{"cron": "0 9 10 * *", "once_per": "month"}`}, "01-10 09:00"},
		"switched off":              {[]string{monthly, billed, on20th, `{"once_per": null}`, "at 01-21 00:00"}, "01-15 09:00, 01-20 09:00"},
		"off and on":                {[]string{monthly, billed, `{"every": "900h", "once_per": null}`, on20th, "at 01-21 00:00"}, "01-15 09:00"},
		"listed times":              {[]string{monthly, billed, `{"times": ["2026-01-20T09:00:00Z", "2026-02-20T09:00:00Z"]}`, "at 02-21 00:00"}, "01-15 09:00, 02-20 09:00"},
		"longer period":             {[]string{`{"cron": "0 9 * * *", "once_per": "day"}`, "at 01-01 10:00", on20th, "at 01-21 00:00"}, "01-01 09:00"},
		"shorter period":            {[]string{monthly, billed, on20th, `{"cron": "0 12 * * *", "once_per": "day"}`, "at 01-16 13:00"}, "01-15 09:00, 01-16 12:00"},
		"paused":                    {[]string{monthly, billed, "pause", "at 03-16 00:00", `{"zone": "Asia/Tokyo"}`, "resume"}, "01-15 09:00, 02-15 00:00, 03-15 00:00"},
		"only the jitter":           {[]string{monthly, billed, on20th, `{"jitter": "1s"}`, "at 02-21 00:00"}, "01-15 09:00, 02-20 09:00"},
		"manual run":                {[]string{monthly, "at 01-12 00:00", "manual", on20th, "at 01-21 00:00"}, "01-12 00:00:03, 01-20 09:00"},
		"clock set back a little":   {[]string{monthly, billed, `{"cron": "30 9 15 * *"}`, "at 01-15 08:00", "at 01-15 11:00"}, "01-15 09:00"},
		"clock was years ahead": {
			[]string{`{"cron": "0 9 15 * *", "once_per": "month"}`, billed, "at 2031-06-16 00:00", "at 01-16 00:00", on20th, "at 01-21 00:00", "at 02-21 00:00"},
			"01-15 09:00, 2031-06-15 09:00, 02-20 09:00",
		},
		"edited while it was ahead": {
			[]string{`{"cron": "0 9 15 * *", "once_per": "month"}`, "at 2031-06-16 00:00", on20th, "at 01-16 00:00", "at 01-21 00:00", `{"cron": "0 9 25 * *"}`, "at 01-26 00:00", "at 02-26 00:00"},
			"2031-06-15 09:00, 01-20 09:00, 02-25 09:00",
		},
	} {
		t.Run(name, func(t *testing.T) {
			withBilling(t, func(b *billing) {
				b.do(tc.steps...)
				apitest.WantEqual(b.T, "runs", strings.Join(b.runs.Take(), ", "), tc.want)
			}, scheduler.WithCalendar("closed", scheduler.Days("2026-12-25")))
		})
	}
}

func TestOncePer_ExplainsSuppressedTick(t *testing.T) {
	missed := scheduler.WithOnMissed(func(_ context.Context, _ string, tick scheduler.Tick) { t.Errorf("reported as missed: %+v", tick) })
	withBilling(t, func(b *billing) {
		explain := func(at string) string {
			tick, err := b.s.ExplainTick(b.Context(), "bill", b.time(at))
			apitest.NoError(b.T, err)
			return tick.Reason
		}
		const reason, edit = "tick did not run (merged): its month already had a tick", `{"cron": "0 9 20 * *"}`

		b.do(`{"cron": "0 9 15 * *", "once_per": "month"}`, "at 01-15 10:00")
		preview, _, err := b.s.PreviewSchedule(b.Context(), "bill", 0, json.RawMessage(edit))
		apitest.NoError(b.T, err)
		b.do(edit)
		apitest.WantEqual(b.T, "previewed tick", shortTime(preview.Next), "02-20 09:00")
		apitest.WantEqual(b.T, "next tick", shortTime(getSchedule(b.T, b.s, "bill").Next), "02-20 09:00")
		counts, err := b.s.Forecast(b.Context(), b.time("01-20 00:00"), b.time("01-21 00:00"))
		if err != nil || len(counts) > 0 {
			b.Errorf("forecast: got %v, %v; want no tick", counts, err)
		}
		apitest.WantEqual(b.T, "before its time", explain("01-20 09:00"), reason)

		// An announcement does not outlive its tick.
		b.do(`{"cron": "0 9 25 * *"}`)
		var history []string
		for _, tick := range apitest.Collect(b.T, b.s.Ticks(b.Context(), "bill", time.Time{}, time.Time{})) {
			history = append(history, fmt.Sprint(shortTime(tick.Nominal), " ", tick.Outcome))
		}
		apitest.WantLines(b.T, "history", history, "01-15 09:00 ran", "01-25 09:00 merged")

		b.do("at 01-26 00:00")
		apitest.WantEqual(b.T, "after its time", explain("01-25 09:00"), reason)
		b.do(`{"cron": "0 9 18 * *"}`)
		apitest.WantEqual(b.T, "moved into the past", explain("01-18 09:00"), reason)
		if n, err := b.s.Backfill(b.Context(), "bill", b.time("01-18 00:00"), b.time("01-19 00:00"), 0); n != 1 || err != nil {
			b.Errorf("Backfill: got %d, %v; want 1 run", n, err)
		}

		b.do("at 02-12 00:00", `{"cron": "0 9 10 * *"}`)
		if got := explain("02-10 09:00"); !strings.HasSuffix(got, "an edit moved it into the past") {
			b.Errorf("a moved tick: got %q", got)
		}
	}, missed)
}

func TestOncePer_ExplainsEditWhilePaused(t *testing.T) {
	for name, tc := range map[string]struct{ edit, ran, reason string }{
		"earlier": {`{"zone": "Asia/Tokyo"}`, "01-15 00:00", "an edit moved it into the past"},
		"later":   {`{"zone": "America/New_York"}`, "01-15 14:00", store.WasPaused},
	} {
		t.Run(name, func(t *testing.T) {
			withBilling(t, func(b *billing) {
				b.do(`{"cron": "0 9 15 * *", "once_per": "month"}`, "at 01-15 08:00", "pause", "at 01-15 10:00", tc.edit, "at 01-16 00:00", "resume")
				apitest.WantLines(b.T, "runs", b.runs.Take(), tc.ran)
				for at, want := range map[string]string{tc.ran: tc.reason, "01-15 09:00": "an edit of the trigger removed this tick"} {
					if tick, err := b.s.ExplainTick(b.Context(), "bill", b.time(at)); err != nil || !strings.Contains(tick.Reason, want) {
						b.Errorf("%s: got %q, %v; want %q", at, tick.Reason, err, want)
					}
				}
			})
		})
	}
}

func TestOncePer_CountsTickThatDidNotStart(t *testing.T) {
	// Each obstacle lasts from before the first tick until before the second.
	const obstacle = 2 * time.Minute
	for outcome, obstruct := range map[string]func(context.Context, *scheduler.Scheduler) error{
		"skipped": func(ctx context.Context, s *scheduler.Scheduler) error { return apitest.ErrOf(s.RunNow(ctx, "a")) },
		"blocked": func(ctx context.Context, s *scheduler.Scheduler) error {
			return apitest.ErrOf(s.Enqueue(ctx, apitest.Echo.With("", scheduler.ForTenant("oak"), scheduler.In(obstacle))))
		},
	} {
		t.Run(outcome, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, scheduler.WithTenant("oak", scheduler.Tenant{MaxWaiting: 1}),
					scheduler.WithHandler(apitest.Echo, func(_ context.Context, in string) (string, error) {
						if in == "slow" {
							time.Sleep(obstacle)
						}
						return "", nil
					}))
				set := func(expr string) {
					call := apitest.Echo.With("slow", scheduler.ForTenant("oak"))
					apitest.NoError(t, s.Schedule(t.Context(), "a", scheduler.Cron(expr, scheduler.OncePerDay()), call))
				}
				set("1 0 * * *")
				apitest.NoError(t, obstruct(t.Context(), s))
				time.Sleep(3 * time.Minute)
				set("4 0 * * *")
				time.Sleep(5 * time.Minute)

				var outcomes []string
				for _, tick := range apitest.Collect(t, s.Ticks(t.Context(), "a", time.Time{}, time.Time{})) {
					outcomes = append(outcomes, tick.Outcome.String())
				}
				apitest.WantLines(t, "outcomes", outcomes, outcome, "merged")
			})
		})
	}
}

// The warning about a passed time must agree with what runs.
func TestOncePer_ListedTimeHasPassed(t *testing.T) {
	const day, now, justNow = 24 * time.Hour, 2 * time.Hour, 2*time.Hour - 30*time.Second
	for name, tc := range map[string]struct {
		before, after []time.Duration // since midnight
		result        string
		runs          uint64
	}{
		"added just now":           {[]time.Duration{3 * day}, []time.Duration{justNow, 3 * day}, "updated", 1},
		"added to a finished list": {[]time.Duration{-day}, []time.Duration{-day, justNow}, "updated", 1},
		"added long after":         {[]time.Duration{3 * day}, []time.Duration{time.Hour, 3 * day}, "updated time_passed", 0},
		"its day has had a tick":   {[]time.Duration{time.Hour}, []time.Duration{justNow}, "updated", 1},
		"moved into the past":      {[]time.Duration{5 * time.Hour}, []time.Duration{time.Hour}, "updated", 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
				set := func(offsets []time.Duration) string {
					var times []time.Time
					for _, d := range offsets {
						times = append(times, apitest.Epoch.Add(d))
					}
					when := scheduler.Times(times...).With(scheduler.OncePerDay())
					return setWarned(t, scheduler.SchedulesOf(s), scheduler.ScheduleSpec{ID: "a", When: when, Call: apitest.Echo.With("")})
				}
				set(tc.before)
				time.Sleep(time.Until(apitest.Epoch.Add(now)))
				apitest.WantEqual(t, "result", set(tc.after), tc.result)
				time.Sleep(time.Minute)
				apitest.WantEqual(t, "runs", storedSchedule(s, "a").Fired, tc.runs)
			})
		})
	}
}

func TestOncePer_RejectsUnverifiableTriggers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithTrigger("daily", func(json.RawMessage) (cron.Schedule, error) { return cron.MustParse("@daily"), nil }))
		day, week, month := scheduler.OncePerDay(), scheduler.OncePerWeek(), scheduler.OncePerMonth()
		working := scheduler.WorkingDays(scheduler.Days("2000-12-30"))
		aroundMidnight := scheduler.Times(apitest.Epoch.Add(23*time.Hour), apitest.Epoch.Add(25*time.Hour))

		for i, when := range []scheduler.Trigger{
			scheduler.Cron("0 9,21 * * *", day), scheduler.Cron("* 0 9 * * *", day), scheduler.Cron("0 9 * * MON,SUN", week),
			scheduler.Cron("0 9 1,29 * *", week), scheduler.Cron("0 9 * * MON", month), scheduler.Cron("0 9 28,L 2 *", month),
			scheduler.Cron("0 9 1 * MON#1", month), scheduler.Cron("0 9 * * MON", week, working), scheduler.Cron("@daily", day, scheduler.DST(scheduler.DSTBoth)),
			scheduler.Every(24*time.Hour, day), scheduler.After(24*time.Hour, day), scheduler.AfterAll("a").With(day), scheduler.Custom("daily", nil, day),
			aroundMidnight.With(day, scheduler.Zone("Asia/Tokyo")),
		} {
			apitest.WantErr(t, fmt.Sprint("trigger ", i), s.Schedule(t.Context(), "s", when, apitest.Echo.With("")), scheduler.ErrInvalid)
		}
		for _, when := range []scheduler.Trigger{
			scheduler.Cron("H H * * MON-FRI", day, working), scheduler.Cron("0 9 1,15 * *", week), scheduler.Cron("0 9 LW * *", month),
			aroundMidnight.With(day), scheduler.Cron("@yearly", month),
		} {
			apitest.MustSchedule(t, s, "s", when)
		}

		for _, fields := range []string{`{"every": "24h"}`, `{"once_per": "year"}`} {
			apitest.WantErr(t, fields, s.DefineSchedule(t.Context(), "s", 0, json.RawMessage(fields)), scheduler.ErrInvalid)
		}
	})
}

func TestOncePer_RequiresLevel7(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, apitest.WithMaxLevel(store.Level6), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		err := s.Schedule(t.Context(), "s", scheduler.Cron("@monthly"), apitest.Echo.With(""), scheduler.OncePerMonth())
		apitest.WantErr(t, "Schedule", err, scheduler.ErrFormatLevel)
		apitest.MustSchedule(t, s, "s", scheduler.Cron("@monthly"))
		apitest.WantErr(t, "DefineSchedule", s.DefineSchedule(t.Context(), "s", 0, json.RawMessage(`{"once_per": "month"}`)), scheduler.ErrFormatLevel)
	})
}

// A declaration that returns from pruning with another time is still owed its tick.
func TestLongOncePer_ReturnsFromPruning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, set := startWithSource(t, []string{jobEntry("a", "cron: '30 0 * * *', once_per: day")})
		time.Sleep(10 * time.Minute)
		set()
		set(jobEntry("a", "cron: '5 0 * * *', once_per: day"))
		set()
		set(jobEntry("a", "cron: '20 0 * * *', once_per: day"))
		time.Sleep(time.Hour)
		apitest.WantEqual(t, "runs", storedSchedule(s, "a").Fired, 1)
		apitest.WantEqual(t, "suppressed", apitest.Ledger(t, s, "a", 10*time.Minute, time.Hour), []string{"20m0s merged: its day already had a tick"})
	})
}

func TestOncePer_SurvivesEveryClient(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		apitest.NoError(t, c.Set(t.Context(), "a", everyMorning, newsletter.With(""), scheduler.OncePerDay()))
		if got := getThrough(t, c, "a").Trigger.Describe(); !strings.HasSuffix(got, ", at most once per day") {
			t.Errorf("got %q", got)
		}
		apitest.WantErr(t, "Set", c.Set(t.Context(), "a", everyMorning, newsletter.With(""), scheduler.OncePerWeek()), scheduler.ErrInvalid)
	})
}

// Clients send schedules as encoded commands. An older node must reject them, since it would
// skip the option as an unknown field.
func TestOncePer_IsEncodedAtLevel7(t *testing.T) {
	put := &store.PutSchedule{Schedule: store.Schedule{Spec: new(store.Spec), Trigger: store.Trigger{Kind: store.TriggerCron, OncePer: store.PeriodDay}}}
	data, err := store.EncodeCommand(store.Command{Kind: store.KindPutSchedule, Schedule: put})
	apitest.NoError(t, err)
	batch, err := store.DecodeBatch(data)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "level", batch.Level, store.Level7)
}

func TestOncePer_AddedDuringPauseKeepsTicksOfEqualFrequency(t *testing.T) {
	for name, tc := range map[string]struct {
		before, after, period string
		want                  int
	}{
		"same days":         {"0 9 15 * *", "0 9 15L * *", "month", 3},
		"short months too":  {"0 9 31 * *", "0 9 31L * *", "month", 3},
		"quarterly":         {"0 9 15 */3 *", "0 8 15L */3 *", "month", 1},
		"weekly":            {"0 9 * * FRI", "0 8 * * 5", "week", 13},
		"yearly to monthly": {"0 9 15 1 *", "0 9 15L * *", "month", 0},
		"daily to monthly":  {"0 9 * * *", "0 9 15L * *", "month", 0},
		"monthly to daily":  {"0 9 15 * *", "0 9 * * *", "day", 0},
	} {
		t.Run(name, func(t *testing.T) {
			withBilling(t, func(b *billing) {
				b.do(`{"catch_up": "all", "cron": "`+tc.before+`"}`, "pause", "at 04-02 00:00",
					`{"cron": "`+tc.after+`", "once_per": "`+tc.period+`"}`, "resume")
				time.Sleep(time.Minute)
				apitest.WantEqual(b.T, "bills", len(b.runs.Take()), tc.want)
			})
		})
	}
}
