package console_test

import (
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// wantInvalid checks that a request fails with 400 and mentions detail.
func (w *fixture) wantInvalid(detail, call, body string, header ...string) {
	w.Helper()
	time.Sleep(time.Second / 10) // stay below the write rate limit
	if p := w.problem(call, body, header...); p.Status != http.StatusBadRequest || !strings.Contains(p.Detail, detail) {
		w.Errorf("%s %s %q: got %d %q, want 400 mentioning %q", call, body, header, p.Status, p.Detail, detail)
	}
}

func TestLongRoutes_RejectMalformedRequests(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		run := w.greet("Mei")
		for _, r := range console.Routes() {
			call, _ := exampleRequest(r, run)
			for query, detail := range map[string]string{
				"text=50%": "malformed", "text=a;b": "malformed", "as_of=&text=50%": "malformed", "text=%FC": "UTF-8",
				"typo=1": "typo", "typo": "typo", "=1": "unknown", "as_of=&as_of=x": "one value",
			} {
				w.wantInvalid(detail, call+"?"+query, "")
			}
			for body, detail := range map[string]string{
				`{}}`: "JSON", `{}]`: "JSON", `{} {}`: "JSON", `{`: "JSON", "{\"a\": \"\xfc\"}": "UTF-8", `{"typo": 1, "typo": 2}`: "typo",
			} {
				w.wantInvalid(detail, call, body)
			}
			if !strings.Contains(r.Path, "signals") && !strings.Contains(r.Path, "updates") { // their input may have any value
				w.wantInvalid("object", call, `[1]`)
				w.wantInvalid("typo", call, `{"typo": 1}`)
			}

			for _, f := range reflect.VisibleFields(r.Input) {
				if _, ok := f.Tag.Lookup("body"); ok && f.Type.Kind() == reflect.Struct {
					name, _, _ := strings.Cut(f.Type.Field(f.Type.NumField()/2).Tag.Get("json"), ",")
					w.wantInvalid("duplicate", call, `{"`+name+`": null, "`+strings.ToUpper(name)+`": null}`)
				}
				name := strings.Replace(f.Tag.Get("query"), ".", ".key", 1)
				if name != "" && f.Type.Kind() != reflect.Slice {
					w.wantInvalid("one value", call+"?"+name+"=1&"+name+"=2", "")
				}
				if name != "" && r.Method != http.MethodGet {
					w.wantInvalid("empty", call+"?"+name+"=", "")
				}
			}
		}
	}, daily)
}

func TestRoutes_NeverIgnorePreconditions(t *testing.T) {
	withConsole(t, console.Config{AllowDelete: true, AllowResolve: true}, func(w *fixture) {
		run := w.greet("Mei")
		for _, r := range console.Routes() {
			if r.Method == http.MethodGet || r.Path == "schedules" || strings.HasSuffix(r.Path, "bring-back") {
				continue // the last two need a body to resolve their target
			}
			call, body := exampleRequest(r, run)
			w.wantInvalid("If-None-Match", call, body, "If-None-Match: *")
			if !strings.HasPrefix(r.Path, "schedules/{id}") && !strings.HasPrefix(r.Path, "queues/") && !strings.HasPrefix(r.Path, "tenants/") {
				w.wantInvalid("If-Match", call, body, `If-Match: "7"`)
			} else {
				w.wantProblem(http.StatusPreconditionFailed, call, body, `If-Match: "7"`) // a stale version
			}
		}
		w.mustDo(nil, "POST schedules/daily/pause", "", `If-Match: "1"`)
	}, daily)
}

func TestRoutes_RejectValuesTheyWouldIgnore(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "POST runs", `{"task": "greet", "in": "1h"}`)

		for _, tc := range []struct{ call, body, detail string }{
			{"POST runs/cancel?state=scheduled&text=9%", "", "%25"},
			{"POST runs/cancel?state=scheduled&tenant=acme,", "", "empty"},
			{"POST runs/cancel?state=scheduled&to=0001-01-01T00:00:00Z", "", "zero"},
			{"POST runs/cancel?state=scheduled", `{"count": -1}`, "count"},
			{"POST runs", `{"task": "greet", "at": "2001-01-01T00:00:00Z", "in": "1s"}`, `"in"`},
			{"POST runs", `{"task": "greet", "at": "2001-01-01 00:00"}`, `"at"`},
			{"POST runs", `{"task": "greet", "attempts": 4294967297}`, "attempts"},
			{"POST runs", `{"task": "greet", "unique_for": "1h"}`, "nique"},
			{"POST runs/many", `{"runs": [{"task": "greet", "queue": "mail "}]}`, "runs[0].queue"},
			{"POST schedules", `{"id": "daily ", "task": "greet", "every": "1h"}`, "whitespace"},
			{"PUT schedules/daily", `{"id": "other"}`, "other"},
			{"PUT schedules/daily", `{"cron": "0 8 * * *", "every": "1h"}`, "every"},
			{"PUT calendars/x", `{"except": [{"days": ["2001-01-01"], "length": "1h"}]}`, "except[0]"},
			{"PATCH queues/x", `{"rate": {"n": 1, "N": 2, "per": "1s"}}`, "rate.N"},
			{"POST triggers/preview", `{"cron": "0 8 * * *", "every": "1h"}`, "only one"},
			{"GET runs?id=abcdef&state=failed", "", "combined"},
			{"GET events?topics=runs:x", "", "topic"},
			{"GET journal?wait=-1s", "", "wait"},
			{"GET queues/%FC", "", "UTF-8"},
		} {
			w.wantInvalid(tc.detail, tc.call, tc.body)
		}
		w.wantInvalid("Last-Event-ID", "GET events", "", "Last-Event-ID: x")
		w.wantStatus(http.StatusMethodNotAllowed, "POST /runs/cancel?state=scheduled", "") // outside api/v1

		var page console.RunPage
		if w.mustDo(&page, "GET runs?after=&task=", ""); len(page.Runs) != 1 || page.Runs[0].State != scheduler.Scheduled {
			t.Errorf("rejected requests had an effect: %+v", page.Runs)
		}
	}, daily)
}

func TestPulse_AppliesTimeFilter(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.greet("Mei")
		for query, want := range map[string]int{"from=1999-01-01T00:00:00Z": 1, "from=2001-01-01T00:00:00Z": 0, "to=1999-01-01T00:00:00Z": 0} {
			var pulse console.Pulse
			if w.mustDo(&pulse, "GET pulse?minutes=1&"+query, ""); pulse.Minutes[0].N != want {
				t.Errorf("%s: got %d runs, want %d", query, pulse.Minutes[0].N, want)
			}
		}
	})
}

func TestEnqueueMany_HonorsIdempotencyKey(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		const body = `{"runs": [{"task": "greet", "input": "a"}, {"task": "greet", "input": "b"}]}`
		key := "Idempotency-Key: " + scheduler.NewRunID().String()
		for _, want := range []int{http.StatusCreated, http.StatusOK} {
			var out console.Runs
			if got := w.mustDo(&out, "POST runs/many", body, key).StatusCode; got != want || len(out.Runs) != 2 {
				t.Errorf("got %d with %d runs, want %d with 2", got, len(out.Runs), want)
			}
		}
		for _, other := range []string{strings.Replace(body, `"b"`, `"c"`, 1), strings.Replace(body, `]`, `, {"task": "greet"}]`, 1)} {
			w.wantProblem(http.StatusUnprocessableEntity, "POST runs/many", other, key)
		}
		w.wantRunCount(2)
	})
}

func TestTriggerPreview_DefaultsToSchedulerZone(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for body, want := range map[string]string{
			`{"cron": "0 8 * * *"}`:                      "Asia/Tokyo",
			`{"cron": "0 8 * * *", "zone": "UTC"}`:       "UTC",
			`{"cron": "TZ=UTC 0 8 * * *"}`:               "UTC",
			`{"cron": "CRON_TZ=Asia/Dubai 0 8 * * *"}`:   "Asia/Dubai",
			`{"cron": "0 H 8 * * *", "jitter": "PT1M "}`: "Asia/Tokyo",
			`{"cron": "@every 1h"}`:                      "UTC",
			`{"every": "1h"}`:                            "UTC",
		} {
			var got console.TriggerPreview
			if w.mustDo(&got, "POST triggers/preview", body); got.Zone != want {
				t.Errorf("%s: got zone %q (%+v), want %q", body, got.Zone, got.Fault, want)
			}
		}
	}, scheduler.WithZone("Asia/Tokyo"))
}

func TestEnqueue_AcceptsExistingNamesWithWhitespace(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		const body = `{"task": "greet", "queue": "mail ", "tenant": "Acme "}`
		w.wantInvalid("whitespace", "POST runs", body)
		apitest.Enqueue(w.T, w.s, greet, "", scheduler.InQueue("mail "), scheduler.ForTenant("Acme "), scheduler.In(time.Hour))
		w.mustDo(nil, "POST runs", body)
		w.wantInvalid("tenant", "POST runs", strings.Replace(body, "Acme", "Other", 1))
	})
}

func TestCalendar_SelectsEvents(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		const ics = `"BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Closed\nDTSTART:20310101\nEND:VEVENT\nBEGIN:VEVENT\nDTSTART:20310202\nEND:VEVENT\nEND:VCALENDAR"`
		w.mustDo(nil, "PUT calendars/c", `{"except": [{"ics": `+ics+`, "match": ["closed"]}]}`)
		if got := text(w, "GET calendars/c"); !strings.Contains(got, "20310101") || strings.Contains(got, "20310202") {
			t.Errorf("got %s, want only January 1", got)
		}
		w.wantInvalid("require an iCalendar file", "PUT calendars/c", `{"except": [{"days": ["2031-01-01"], "skip": ["x"]}]}`)
		w.wantInvalid("write 24h", "PUT calendars/c", `{"except": [{"window": "@weekly", "length": "1d"}]}`)
	})
}
