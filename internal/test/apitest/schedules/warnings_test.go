package schedules_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// setWarned sets one schedule through c, and returns its outcome and the kinds of its warnings.
func setWarned(t *testing.T, c scheduler.ScheduleClient, spec scheduler.ScheduleSpec) string {
	t.Helper()
	results, err := c.SetEach(t.Context(), []scheduler.ScheduleSpec{spec})
	apitest.NoError(t, err)
	apitest.NoError(t, results[0].Err)
	return outcomeAndWarnings(results[0])
}

func outcomeAndWarnings(r scheduler.ScheduleResult) string {
	words := []string{r.Outcome}
	for kind := range r.Warnings.All() {
		words = append(words, kind)
	}
	return strings.Join(words, " ")
}

func TestSetEach_ReturnsWarnings(t *testing.T) {
	forEachScheduleClient(t, func(t *testing.T, c scheduler.ScheduleClient) {
		time.Sleep(time.Hour)
		now := time.Now()
		for id, test := range map[string]struct {
			when         scheduler.Trigger
			first, again string
		}{
			"plain":        {everyMorning, "", ""},
			"the 31st":     {scheduler.Cron("0 9 31 * *"), " missing_days", " missing_days"},
			"hashed":       {scheduler.Cron("H 9 30 * *"), " missing_days", " missing_days"},
			"or last":      {scheduler.Cron("0 9 30L * *"), "", ""},
			"two mistakes": {scheduler.Cron("* 9 31 * *"), " star_minute missing_days", " star_minute missing_days"},
			"only a note":  {scheduler.Cron("30 2 * * *", scheduler.Zone("Europe/Berlin")), "", ""},
			"ended":        {everyMorning.With(scheduler.Between(time.Time{}, now)), " no_future_ticks", ""},
			"just passed":  {scheduler.Times(now.Add(-30 * time.Second)), "", ""},
			"long passed":  {scheduler.Times(now.Add(-time.Minute - time.Second)), " time_passed", " time_passed"},
			"some passed":  {scheduler.Times(now.Add(-time.Hour), now.Add(-2*time.Hour), now.Add(time.Hour)), " time_passed", ""},
		} {
			spec := scheduler.ScheduleSpec{ID: id, When: test.when, Call: newsletter.With("")}
			apitest.WantEqual(t, id, setWarned(t, c, spec), "created"+test.first)
			apitest.WantEqual(t, id+", again", setWarned(t, c, spec), "unchanged"+test.again)
		}

		results, err := c.SetEach(t.Context(), []scheduler.ScheduleSpec{{ID: "a", When: scheduler.Cron("0 9 31 * *"), Call: newsletter.With("")}})
		apitest.NoError(t, err)
		for _, text := range results[0].Warnings.All() {
			if !strings.HasPrefix(text, "never fires in February") || !strings.Contains(text, "31L") {
				t.Errorf("got %q, want the months and the remedy", text)
			}
		}
	})
}

func TestSet_LogsCronWarningOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		s := apitest.Start(t, knowsNewsletter, log.Capture(slog.LevelWarn))
		for _, input := range []string{"a", "b"} {
			apitest.NoError(t, scheduler.SchedulesOf(s).Set(t.Context(), "client", scheduler.Cron("0 9 31 * *"), newsletter.With(input)))
			apitest.NoError(t, s.Schedule(t.Context(), "node", scheduler.Cron("0 9 31 * *"), newsletter.With(input)))
		}
		time.Sleep(time.Second)
		apitest.WantEqual(t, "warnings", log.CountLines("missing_days"), 2)
	})
}

func TestSetEach_AcceptsAReminderThatHasFired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := scheduler.SchedulesOf(apitest.Start(t, recordPeriods(new(apitest.LineRecorder))))
		first := time.Now().Add(time.Minute)
		spec := scheduler.ScheduleSpec{ID: "s", When: scheduler.Times(first), Call: apitest.Echo.With("")}
		setWarned(t, c, spec)
		time.Sleep(70 * time.Second)
		apitest.WantEqual(t, "repeated", setWarned(t, c, spec), "unchanged")

		spec.When = scheduler.Times(first.Add(-time.Second), first)
		apitest.WantEqual(t, "a time before its last tick", setWarned(t, c, spec), "updated time_passed")
		time.Sleep(time.Hour)
		spec.When = scheduler.Times(first, time.Now().Add(time.Hour))
		apitest.WantEqual(t, "extended", setWarned(t, c, spec), "updated")
	})
}

func TestSetEach_WarnsOfRepeatedOrDroppedTick(t *testing.T) {
	const day, repeated, dropped = 24 * time.Hour, " tick_repeated", " tick_dropped"
	// Each case starts on Saturday, January 1, at 00:00 UTC. All but the last edit are setup.
	for name, test := range map[string]struct {
		first string
		wait  time.Duration
		edits []string
		want  string
	}{
		"later, after the tick":         {"0 9 * * *", 12 * time.Hour, []string{"0 17 * * *"}, repeated},
		"later, before the tick":        {"0 9 * * *", 30 * time.Hour, []string{"0 17 * * *"}, ""},
		"later, but passed":             {"0 9 * * *", 12 * time.Hour, []string{"0 10 * * *"}, ""},
		"earlier, after the tick":       {"0 9 * * *", 12 * time.Hour, []string{"0 7 * * *"}, ""},
		"earlier, before both":          {"0 9 * * *", 30 * time.Hour, []string{"0 7 * * *"}, ""},
		"earlier, between them":         {"0 9 * * *", 32 * time.Hour, []string{"0 7 * * *"}, dropped},
		"in two steps":                  {"0 9 * * *", 12 * time.Hour, []string{"0 10 * * *", "0 17 * * *"}, repeated},
		"undone":                        {"0 9 * * *", 12 * time.Hour, []string{"0 17 * * *", "0 9 * * *"}, ""},
		"omits the weekend":             {"0 9 * * *", 32 * time.Hour, []string{"0 7 * * MON-FRI"}, ""},
		"several a day":                 {"0 9,21 * * *", 12 * time.Hour, []string{"0 13,21 * * *"}, ""},
		"weekly, later in the week":     {"0 9 * * MON", 3 * day, []string{"0 9 * * THU"}, repeated},
		"weekly, earlier in the week":   {"0 9 * * THU", 10 * day, []string{"0 9 * * MON"}, dropped},
		"monthly, moving west":          {"0 9 2 * *", 36 * time.Hour, []string{"TZ=America/Los_Angeles 0 9 2 * *"}, repeated},
		"monthly, moving east":          {"0 9 2 * *", 30 * time.Hour, []string{"TZ=Asia/Tokyo 0 9 2 * *"}, dropped},
		"monthly, moving on other days": {"0 9 2 * *", 3 * day, []string{"TZ=Asia/Tokyo 0 9 2 * *"}, ""},
		"monthly, to a later day":       {"0 9 2 * *", 3 * day, []string{"0 9 30L * *"}, repeated},
		"west across the date line":     {"TZ=Pacific/Kiritimati 0 9 * * *", 20 * time.Hour, []string{"TZ=Pacific/Honolulu 0 9 * * *"}, repeated},
		"east across the date line":     {"TZ=Pacific/Honolulu 0 9 * * *", 20 * time.Hour, []string{"TZ=Pacific/Kiritimati 0 9 * * *"}, dropped},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := scheduler.SchedulesOf(apitest.Start(t, recordPeriods(new(apitest.LineRecorder))))
				set := func(expr string) string {
					return setWarned(t, c, scheduler.ScheduleSpec{ID: "s", When: scheduler.Cron(expr), Call: apitest.Echo.With("")})
				}
				got := set(test.first)
				time.Sleep(test.wait)
				for _, expr := range test.edits {
					got = set(expr)
					time.Sleep(time.Second)
				}
				apitest.WantEqual(t, "result", got, "updated"+test.want)
			})
		})
	}
}

func TestSetEach_DoesNotWarnOfAnEditOncePerMonth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := scheduler.SchedulesOf(apitest.Start(t, recordPeriods(new(apitest.LineRecorder))))
		set := func(expr string) string {
			return setWarned(t, c, scheduler.ScheduleSpec{ID: "s", When: scheduler.Cron(expr, scheduler.OncePerMonth()), Call: apitest.Echo.With("")})
		}
		set("0 9 1 * *")
		time.Sleep(12 * time.Hour)
		apitest.WantEqual(t, "result", set("0 9 30L * *"), "updated")
		apitest.WantEqual(t, "next tick", getThrough(t, c, "s").Next.Format(time.DateOnly), "2000-02-29")
	})
}

func TestSetEach_AtThePreviousLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, knowsNewsletter, apitest.WithMaxLevel(format.DayOrLast.Level()-1))
		c, call := scheduler.SchedulesOf(s), newsletter.With("")
		time.Sleep(time.Hour)
		justPassed := scheduler.ScheduleSpec{ID: "reminder", When: scheduler.Times(time.Now().Add(-time.Second)), Call: call}
		apitest.WantEqual(t, "just passed", setWarned(t, c, justPassed), "created time_passed")

		for _, expr := range []string{"0 9 30L * *", "0 9 1,5L * *"} {
			apitest.WantErr(t, expr, c.Set(t.Context(), "bill", scheduler.Cron(expr), call), scheduler.ErrFormatLevel)
		}
		apitest.NoError(t, c.Set(t.Context(), "bill", scheduler.Cron("0 9 L JUL 5L"), call))
		window := everyMorning.With(scheduler.Except(scheduler.BlackoutWindow("0 0 30L * *", time.Hour)))
		apitest.WantErr(t, "window", c.Set(t.Context(), "bill", window, call), scheduler.ErrInvalid)
	})
}

func TestDayOrLast_SurvivesItsDefinition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, knowsNewsletter)
		c := scheduler.SchedulesOf(s)
		apitest.NoError(t, c.Set(t.Context(), "bill", scheduler.Cron("0 9 30L * *"), newsletter.With("")))
		definition := strings.Replace(string(getThrough(t, c, "bill").Definition()), `"bill"`, `"copy"`, 1)
		apitest.NoError(t, s.DefineSchedule(t.Context(), "copy", 0, []byte(definition)))

		ticks, err := getThrough(t, c, "copy").Trigger.Next(time.Now(), 2)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "second tick", ticks[1].Format(time.DateOnly), "2000-02-29")
	})
}
