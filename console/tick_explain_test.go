package console_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var digest = scheduler.NewJob[string]("digest")

func noDigest(context.Context, string) error { return nil }

func (w *fixture) setDigest(id, tenant string, when scheduler.Trigger) {
	w.T.Helper()
	apitest.NoError(w.T, w.s.Schedule(scheduler.By(w.Context(), tenant+"-admin", ""), id, when, digest.With("", scheduler.ForTenant(tenant))))
}

// explainDay returns a line for each tick in the answer for a date.
func (w *fixture) explainDay(id, date string) (lines []string) {
	w.T.Helper()
	var answer console.TickAnswer
	w.mustDo(&answer, "GET schedules/"+id+"/explain?date="+date, "")
	apitest.WantEqual(w.T, "tick", answer.Tick.Reason, (*answer.Ticks)[0].Reason)
	for _, t := range *answer.Ticks {
		if t.Outcome == scheduler.TickRan {
			t.Reason = "ran"
		}
		lines = append(lines, t.At.Format("01-02 15:04 ")+t.Reason)
	}
	return lines
}

func TestExplainTick_ForDate(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		newYork := scheduler.Zone("America/New_York") // it is 19:00 on December 31 there
		w.setDigest("daily", "acme", scheduler.Cron("1 19 * * *", newYork))
		w.setDigest("monthly", "acme", scheduler.Cron("0 9 15 * *"))
		w.setDigest("often", "acme", scheduler.Cron("* * * 2 *"))
		w.setDigest("interval", "acme", scheduler.Every(48*time.Hour))
		time.Sleep(2 * time.Minute)
		w.setDigest("daily", "acme", scheduler.Cron("0 9 * * *", newYork))
		w.setDigest("monthly", "acme", scheduler.Cron("0 9 20 * *"))
		w.setDigest("interval", "acme", scheduler.Every(72*time.Hour))

		const edit = `; "acme-admin" saved version 2 at `
		for question, want := range map[string][]string{
			"daily 1999-12-31":    {"12-31 09:00 the schedule did not exist yet: it was created at 1999-12-31 19:00:00 EST", "12-31 19:01 ran"},
			"daily 1999-12-30":    {"12-30 19:01 the schedule did not exist yet: it was created at 1999-12-31 19:00:00 EST"},
			"daily 2000-01-01":    {"01-01 09:00 tick is due in 13h58m0s"},
			"monthly 2000-01-15":  {"01-15 09:00 an edit of the trigger removed this tick" + edit + "2000-01-01 00:02:00 UTC"},
			"monthly 2000-01-16":  {"01-16 00:00 no tick on this day: the next one is at 2000-01-20 09:00:00 UTC"},
			"interval 2000-01-03": {"01-03 00:00 no tick on this day" + edit + "2000-01-01 00:02:00 UTC"},
			"interval 2000-01-04": {"01-04 00:02 tick is due in 72h0m0s"},
		} {
			id, date, _ := strings.Cut(question, " ")
			apitest.WantLines(w.T, question, w.explainDay(id, date), want...)
		}

		var answer console.TickAnswer
		w.mustDo(&answer, "GET schedules/often/explain?date=2000-02-01", "")
		apitest.WantEqual(w.T, "a busy day", fmt.Sprint(len(*answer.Ticks), answer.Truncated), "100 true")

		for _, query := range []string{"", "date=2000-02-30", "date=tuesday", "date=9999-01-01", "date=2000-01-01&at=2000-01-01T00:00:00Z"} {
			apitest.WantEqual(w.T, query, w.do("GET schedules/daily/explain?"+query, "").StatusCode, http.StatusBadRequest)
		}
	}, scheduler.WithFunc(digest, noDigest))
}

func TestTickHistory_OfDeletedSchedule(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		everyone, acme := w.h, console.New(w.s, console.Config{Scope: acmeScope})
		remove := func(id, tenant string) {
			apitest.NoError(w.T, w.s.DeleteSchedule(scheduler.By(w.Context(), tenant+"-support", ""), id))
		}
		wantStatus := func(h http.Handler, id string, want int) {
			w.h = h
			for _, page := range []string{"ticks", "days", "explain?date=2000-01-01"} {
				apitest.WantEqual(w.T, id+"/"+page, w.do("GET schedules/"+id+"/"+page, "").StatusCode, want)
			}
		}

		w.setDigest("own", "acme", scheduler.Cron("1 1 * * *", scheduler.Zone("Europe/Berlin")))
		w.setDigest("erased", "acme", scheduler.Cron("@yearly"))
		for _, id := range []string{"foreign", "reused", "erased"} {
			w.setDigest(id, "zeta", scheduler.Cron("1,3,30 0 * * *"))
		}
		time.Sleep(2 * time.Minute)
		remove("own", "acme")
		for _, id := range []string{"foreign", "reused", "erased"} {
			remove(id, "zeta")
		}
		time.Sleep(2 * time.Minute)
		w.setDigest("reused", "acme", scheduler.Cron("5 0 * * *"))
		time.Sleep(2 * time.Minute)
		remove("reused", "acme")

		w.h = acme
		var ticks console.Ticks
		w.mustDo(&ticks, "GET schedules/own/ticks", "")
		apitest.WantEqual(w.T, "history", fmt.Sprintf("%d %s %s %s", len(ticks.Ticks), ticks.Zone, ticks.Deleted.Format(time.TimeOnly), ticks.DeletedBy), "1 Europe/Berlin 01:02:00 acme-support")
		apitest.WantLines(w.T, "after the deletion", w.explainDay("own", "2000-01-02"), `01-02 01:01 the schedule was deleted by "acme-support" at 2000-01-01 01:02:00 CET`)

		apitest.WantLines(w.T, "a reused ID", w.explainDay("reused", "2000-01-01"), "01-01 00:05 ran")
		for _, at := range []string{"00:01", "00:02", "00:03"} { // a run, no tick, and a tick after zeta's deletion
			var answer console.TickAnswer
			w.mustDo(&answer, "GET schedules/reused/explain?at=2000-01-01T"+at+":00Z", "")
			apitest.WantEqual(w.T, at, answer.Tick.Reason, "no tick at this time: the next one is at 2000-01-01 00:05:00 UTC")
		}
		w.h = everyone
		apitest.WantEqual(w.T, "ticks for an operator", len(w.explainDay("reused", "2000-01-01")), 4)

		wantStatus(acme, "foreign", http.StatusNotFound)
		wantStatus(everyone, "never", http.StatusNotFound)
		apitest.NoError(w.T, apitest.ErrOf(w.s.EraseTenant(w.Context(), "zeta")))
		wantStatus(acme, "erased", http.StatusNotFound) // only its own version remains, but the rest is zeta's
		wantStatus(everyone, "erased", http.StatusOK)
	}, scheduler.WithFunc(digest, noDigest))
}
