package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func text(w *fixture, call string) string {
	w.Helper()
	return string(readBody(w.T, w.do(call, "")))
}

func TestAsOf_ServesHistoricalState(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		if _, err := greet.Enqueue(w.Context(), w.s, "first"); err != nil {
			w.Fatal(err)
		}
		time.Sleep(time.Minute)
		then := url.QueryEscape(time.Now().Format(time.RFC3339))
		before := text(w, "GET runs")
		time.Sleep(time.Minute)
		if _, err := greet.Enqueue(w.Context(), w.s, "second"); err != nil {
			w.Fatal(err)
		}
		time.Sleep(time.Minute)

		if now := text(w, "GET runs"); now == before {
			w.Fatalf("run list did not change: %s", now)
		}
		if got := text(w, "GET runs?as_of="+then); got != before {
			w.Errorf("historical runs:\n%s\nwant\n%s", got, before)
		}
		for _, call := range []string{"meta", "overview", "pulse", "schedules", "queues", "nodes", "lint", "forecast", "tasks", "workflows"} {
			if a := w.do("GET "+call+"?as_of="+then, ""); a.StatusCode != http.StatusOK {
				w.Errorf("historical %s: got %s, want 200", call, a.Status)
			}
		}

		for call, want := range map[string]int{
			"POST runs?as_of=" + then:             http.StatusBadRequest,
			"GET runs?as_of=yesterday":            http.StatusBadRequest,
			"GET runs?as_of=1999-01-01T00:00:00Z": http.StatusNotFound,
		} {
			if a := w.do(call, ""); a.StatusCode != want {
				w.Errorf("%s: got %s, want %d", call, a.Status, want)
			}
		}

		remote := request(w.Context(), "GET runs?as_of=1999-01-01T00:00:00Z", "")
		remote.RemoteAddr = "10.0.0.7:5000"
		if a := w.send(remote); a.StatusCode != http.StatusForbidden {
			w.Errorf("unauthorized as_of: got %s, want 403", a.Status)
		}
		// A deleted schedule can be restored.
		if err := w.s.DeleteSchedule(w.Context(), "daily"); err != nil {
			w.Fatal(err)
		}
		if got := text(w, "GET schedules?as_of="+then); strings.Count(got, `"since":"deleted"`) != 1 {
			w.Errorf("schedule not marked deleted: %s", got)
		}
		if got := text(w, "GET meta?as_of="+then); !strings.Contains(got, `"bring-back"`) {
			w.Errorf("bring-back feature missing: %s", got)
		}
		asOf := time.Now().Add(-time.Minute).Format(time.RFC3339)
		if a := w.do("POST schedules/daily/bring-back", `{"at": "`+asOf+`"}`); a.StatusCode != http.StatusOK {
			w.Errorf("bring back: %s, %s", a.Status, readBody(w.T, a))
		}
		if a := w.do("GET schedules/daily", ""); a.StatusCode != http.StatusOK {
			w.Errorf("restored schedule: got %s, want 200", a.Status)
		}
		if a := w.do("POST schedules/nobody/bring-back", `{"at": "`+asOf+`"}`); a.StatusCode != http.StatusNotFound {
			w.Errorf("restore unknown schedule: got %s, want 404", a.Status)
		}

		if a := w.do("GET export?from="+then, ""); a.StatusCode != http.StatusOK || len(readBody(w.T, a)) == 0 {
			w.Errorf("export: %s", a.Status)
		}
		if a := w.do("GET export?from=1999-01-01T00:00:00Z", ""); a.StatusCode != http.StatusNotFound {
			w.Errorf("export before the first backup: got %s, want 404", a.Status)
		}
		time.Sleep(time.Hour) // let the views expire
	}, daily, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), time.Hour, 2))
}

// Restoring resets fields to their earlier defaults but does not restore the paused flag.
func TestRestoreSchedule_RevertsChange(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		defined := func() (text string) {
			for sc, err := range w.s.Schedules(w.Context(), "daily") {
				if err != nil {
					w.Fatal(err)
				}
				text = string(sc.Definition())
			}
			return text
		}
		before := defined()
		if err := w.s.PauseSchedule(w.Context(), "daily"); err != nil {
			w.Fatal(err)
		}
		time.Sleep(time.Minute)
		asOf := time.Now().Format(time.RFC3339)
		time.Sleep(time.Minute)

		if err := w.s.ResumeSchedule(w.Context(), "daily"); err != nil {
			w.Fatal(err)
		}
		change := `{"cron": "0 10 * * *", "overlap": "allow", "max_runs": 7, "key": "all"}`
		if err := w.s.DefineSchedule(w.Context(), "daily", 0, []byte(change)); err != nil {
			w.Fatal(err)
		}
		if got := text(w, "GET schedules?as_of="+asOf); strings.Count(got, `"since":"changed"`) != 1 {
			w.Errorf("schedule not marked changed: %s", got)
		}
		w.mustDo(nil, "POST schedules/daily/bring-back?as_of=", `{"at": "`+asOf+`"}`) // as the UI sends it
		if got := text(w, "GET schedules?as_of="+asOf); strings.Contains(got, `"since"`) {
			w.Errorf("restored schedule still marked changed: %s", got)
		}
		if after := defined(); after != before {
			w.Errorf("definition =\n%s\nwant\n%s", after, before)
		}
		time.Sleep(time.Hour) // let the views expire
	}, daily, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), time.Hour, 2))
}

// Dragging the timeline requests views faster than they load, and each holds all
// unfinished runs in memory.
func TestAsOf_SkipsEvictedViews(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		time.Sleep(time.Hour)
		var times []time.Time
		for i := range 6 {
			times = append(times, time.Now().Add(time.Duration(i-10)*time.Minute))
		}
		if n := console.OpenViews(w.Context(), w.s, times...); n != 2 {
			w.Errorf("loaded %d views, want 2", n)
		}
		time.Sleep(time.Hour) // let the views expire
	}, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), time.Hour, 2))
}
