package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func text(w *fixture, call string) string {
	w.Helper()
	return string(readBody(w.T, w.do(call, "")))
}

func TestAsOf_ServesHistoricalState(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		first := w.greet("first")
		time.Sleep(time.Minute)
		then := url.QueryEscape(time.Now().Format(time.RFC3339))
		before := text(w, "GET runs")
		time.Sleep(time.Minute)
		apitest.Enqueue(w.T, w.s, greet, "second")
		time.Sleep(time.Minute)

		if now := text(w, "GET runs"); now == before {
			w.Fatalf("run list did not change: %s", now)
		}
		if got := text(w, "GET runs?as_of="+then); got != before {
			w.Errorf("historical runs:\n%s\nwant\n%s", got, before)
		}
		for _, call := range []string{"meta", "overview", "pulse", "schedules", "queues", "nodes", "health", "lint", "forecast", "tasks", "workflows"} {
			w.wantStatus(http.StatusOK, "GET "+call+"?as_of="+then, "")
		}
		w.wantStatus(http.StatusBadRequest, "GET runs/"+first.String()+"/retry-plan?as_of="+then, "")

		for call, want := range map[string]int{
			"POST runs?as_of=" + then:             http.StatusBadRequest,
			"GET runs?as_of=yesterday":            http.StatusBadRequest,
			"GET runs?as_of=1999-01-01T00:00:00Z": http.StatusNotFound,
		} {
			w.wantStatus(want, call, "")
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
		w.wantStatus(http.StatusOK, "POST schedules/daily/bring-back", `{"at": "`+asOf+`"}`)
		w.wantStatus(http.StatusOK, "GET schedules/daily", "")
		w.wantStatus(http.StatusNotFound, "POST schedules/nobody/bring-back", `{"at": "`+asOf+`"}`)

		if a := w.do("GET export?from="+then, ""); a.StatusCode != http.StatusOK || len(readBody(w.T, a)) == 0 {
			w.Errorf("export: %s", a.Status)
		}
		w.wantStatus(http.StatusNotFound, "GET export?from=1999-01-01T00:00:00Z", "") // before the first backup
		time.Sleep(time.Hour)                                                         // let the views expire
	}, daily, scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), time.Hour, 2))
}

// Restoring resets fields to their earlier defaults but does not restore the paused flag.
func TestRestoreSchedule_RevertsChange(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		defined := func() string {
			return string(apitest.Collect(w.T, w.s.Schedules(w.Context(), "daily"))[0].Definition())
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
