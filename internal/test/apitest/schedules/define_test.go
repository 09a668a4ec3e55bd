package schedules_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// define patches a schedule without a version check.
func define(t *testing.T, s *scheduler.Scheduler, id, fields string) {
	t.Helper()
	if err := s.DefineSchedule(t.Context(), id, 0, json.RawMessage(fields)); err != nil {
		t.Fatalf("DefineSchedule %s: %v", fields, err)
	}
}

const holidays = "BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nDTSTART;VALUE=DATE:20000501\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n"

// triggers and options cover every schedule setting, with values that are hard to
// round-trip.
func triggers() []scheduler.Trigger {
	at := apitest.Epoch.Add(time.Hour + time.Nanosecond)
	return []scheduler.Trigger{
		scheduler.Cron("0 9 * * MON-FRI"), scheduler.Cron("H H(2-4) * * *"), scheduler.Cron("TZ=Asia/Tokyo 30 0 9 * * *"), scheduler.Cron("@every 90s"),
		scheduler.Cron("0 0 12 ? * 2#1 2000-2030", scheduler.Dialect(cron.Quartz)),
		scheduler.Cron("0 13 * FRI 2030", scheduler.Dialect(cron.Standard|cron.OptionalYear|cron.And)),
		scheduler.Every(1500 * time.Microsecond), scheduler.After(90 * time.Minute), scheduler.AfterAll("b", "a"), scheduler.Times(at, at.Add(time.Hour)),
		scheduler.Custom("hourly", map[string]any{"z": 1, "a": "<é>"}), scheduler.Custom("hourly", nil),
	}
}

func options() []scheduler.ScheduleOption {
	at := apitest.Epoch
	return []scheduler.ScheduleOption{
		scheduler.Zone("Asia/Shanghai"), scheduler.DST(scheduler.DSTSkip), scheduler.DST(scheduler.DSTBoth), scheduler.HashKey("other"),
		scheduler.Jitter(time.Second + 1), scheduler.Between(at, at.AddDate(10, 0, 0)), scheduler.Between(time.Time{}, at.AddDate(10, 0, 0)),
		scheduler.WorkingDays(scheduler.Days("2000-12-30")),
		scheduler.Except(scheduler.Days("2000-12-25", "2001-01-01"), scheduler.NamedCalendar("closed")),
		scheduler.Except(scheduler.Blackout(at, at.Add(time.Nanosecond)), scheduler.BlackoutWindow("0 22 * * FRI", 8*time.Hour), scheduler.ICS([]byte(holidays))),

		scheduler.Timeout(time.Minute), scheduler.Timeout(scheduler.NoTimeout), scheduler.TotalTimeout(time.Hour), scheduler.ExpireAfter(time.Hour), scheduler.Exclusive(), scheduler.StrictRetry(), scheduler.Key("customer"),
		scheduler.PauseOnFailure(time.Hour), scheduler.Cost(500), scheduler.InQueue("slow"), scheduler.ForTenant("acme"), scheduler.Priority(scheduler.Low), scheduler.Priority(scheduler.Critical),
		scheduler.SharedTrace(), scheduler.HeartbeatTimeout(time.Minute), scheduler.Retain(2160 * time.Hour), scheduler.RetainFailed(2160 * time.Hour),
		scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Jitter: scheduler.NoJitter, Attempts: scheduler.Unlimited}),
		scheduler.Retry(scheduler.Backoff{Initial: 2 * time.Hour, Factor: 1.1, Jitter: 1.0 / 3, Attempts: 1}),
		scheduler.Requires("zone", "us", "eu"), scheduler.Requires("gpu"), scheduler.Uses("gpu", 2), scheduler.Preemptible(), scheduler.StartWithin(3 * time.Second),
		scheduler.Meta("order", "4711"), scheduler.Meta("said", "\u2028 😀 \u007f \x01"),

		scheduler.Overlap(scheduler.OverlapAllow), scheduler.Overlap(scheduler.OverlapReplace), scheduler.Overlap(scheduler.OverlapQueue(3)),
		scheduler.CatchUp{Policy: scheduler.CatchUpNone},
		scheduler.CatchUp{MaxAge: time.Hour},
		scheduler.CatchUp{Policy: scheduler.CatchUpAll, MaxCount: 7, Pace: time.Second},
		scheduler.MaxRuns(12), scheduler.Paused(), scheduler.OncePerDay(), scheduler.OncePerMonth(),
	}
}

var rawTask = scheduler.NewTask[json.RawMessage, json.RawMessage]("anything",
	scheduler.InQueue("usual"), scheduler.Priority(scheduler.High), scheduler.Retry(scheduler.Backoff{Attempts: 3}))

var inputs = []string{`null`, `"<a>"`, `{"z": 12345678901234567890, "a": [1.0, 1e400, "\ud83d\ude00"], "A": {"input": null}}`}

// Reapplying a Definition is a no-op, and recreates a deleted schedule exactly.
func TestLongDefinition_RoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks(rawTask.Name()), scheduler.WithCalendar("closed", scheduler.Days("2000-01-01")),
			scheduler.WithTrigger("hourly", func(json.RawMessage) (cron.Schedule, error) { return cron.MustParse("@hourly"), nil }))
		random := rand.New(rand.NewPCG(1, 2))
		uncovered := slices.DeleteFunc(schemaFields(t), func(name string) bool {
			return name == "note" || name == "canary" || name == "steps" // edit-only and file-only fields
		})

		// A new option changes the random sequence, so continue until every field has appeared.
		for n := 0; n < 150 || len(uncovered) > 0 && n < 3000; {
			id, all := fmt.Sprint("s", n), options()
			when := triggers()[random.IntN(len(triggers()))]
			random.Shuffle(len(all), func(i, k int) { all[i], all[k] = all[k], all[i] })
			input := json.RawMessage(inputs[random.IntN(len(inputs))])
			call := rawTask.With(input)
			switch n % 10 {
			case 0:
				call = scheduler.Broadcast(rawTask, scheduler.SkipIfLost).With(input)
			case 1: // without rawTask's retries, which AtMostOnce rejects
				call = scheduler.NewJob[json.RawMessage](rawTask.Name(), scheduler.AtMostOnce()).With(input)
			}
			if err := s.Schedule(t.Context(), id, when, call, all[:random.IntN(6)]...); err != nil {
				continue // incompatible options
			}
			n++

			first := getSchedule(t, s, id).Definition()
			if err := s.DefineSchedule(t.Context(), id, 1, first); err != nil {
				t.Fatalf("%s: %v", first, err)
			}
			if v := getSchedule(t, s, id).Version; v != 1 {
				t.Fatalf("%s created version %d", first, v)
			}
			apitest.NoError(t, s.DeleteSchedule(t.Context(), id))
			define(t, s, id, string(first))
			if diff := cmp.Diff(string(first), string(getSchedule(t, s, id).Definition())); diff != "" {
				t.Fatalf("recreated (-first +second):\n%s", diff)
			}
			versions := apitest.Collect(t, s.ScheduleVersions(t.Context(), id))
			for _, c := range versions[len(versions)-1].Changes {
				if c.Field != "expression" || strings.TrimPrefix(c.To, "UTC ") != c.From { // an empty zone means UTC
					t.Fatalf("%s recreated: %v", first, c)
				}
			}

			var fields map[string]json.RawMessage
			apitest.NoError(t, json.Unmarshal(first, &fields))
			uncovered = slices.DeleteFunc(uncovered, func(name string) bool { return fields[name] != nil })
		}

		if len(uncovered) > 0 {
			t.Errorf("no definition has the fields %q; add their constructors to options", uncovered)
		}
	})
}

// schemaFields returns the schedule fields in the published JSON schema.
func schemaFields(t *testing.T) (names []string) {
	t.Helper()
	data, err := os.ReadFile("../../../schedfile/schedules.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var schema struct {
		Defs struct {
			Schedule struct{ Properties map[string]any }
		} `json:"$defs"`
	}
	apitest.NoError(t, json.Unmarshal(data, &schema))
	for name := range schema.Defs.Schedule.Properties {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func TestDefineSchedule_PatchesNamedFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithZone("Europe/Berlin"), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		define(t, s, "a", `{"cron": "0 9 * * *", "task": "echo", "input": "x", "timeout": "1m", "jitter": "5s", "meta": {"k": "v"}}`)
		for _, x := range []struct{ change, want string }{
			{`{"timeout": "2m"}`, `"cron":"0 9 * * *","zone":"Europe/Berlin","jitter":"5s" "timeout":"2m0s"`},
			{`{"timeout": null, "zone": "Asia/Tokyo"}`, `"cron":"0 9 * * *","zone":"Asia/Tokyo","jitter":"5s"`},
			{`{"cron": "0 10 * * *", "dialect": "quartz|year?"}`, ""}, // Quartz needs six fields
			{`{"cron": "0 10 * * *"}`, `"cron":"0 10 * * *","zone":"Asia/Tokyo","jitter":"5s"`},
			{`{"every": "1h"}`, `"every":"1h0m0s","jitter":"5s"`},
			{`{"jitter": null, "overlap": "queue(2)", "catch_up": "all"}`, `"every":"1h0m0s" "overlap":"queue(2)","catch_up":"all"`},
			{`{"cron": "@daily", "overlap": null, "catch_up": null, "meta": null}`, `"cron":"@daily","zone":"Europe/Berlin"`},
		} {
			err := s.DefineSchedule(t.Context(), "a", 0, json.RawMessage(x.change))
			if (err == nil) != (x.want != "") {
				t.Errorf("%s: %v", x.change, err)
			}
			got := string(getSchedule(t, s, "a").Definition())
			for part := range strings.SplitSeq(x.want, " \"") {
				if !strings.Contains(got, part) {
					t.Errorf("%s: got %s, want %s", x.change, got, part)
				}
			}
		}
		if got := string(getSchedule(t, s, "a").Definition()); !strings.Contains(got, `"input":"x"`) || strings.Contains(got, "meta") || strings.Contains(got, "overlap") {
			t.Errorf("final definition = %s, want input x without meta or overlap", got)
		}
	})
}

func TestDefineSchedule_RejectsInvalidFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "a", scheduler.Cron("@daily"))
		for _, x := range []struct {
			id      string
			version int
			fields  string
			err     error
			text    string
		}{
			{"a", 2, `{"timeout": "1m"}`, scheduler.ErrConflict, "version does not match"},
			{"a", -1, `{"timeout": "1m"}`, scheduler.ErrInvalid, "version -1"},
			{"b", 1, `{"cron": "@daily", "task": "echo"}`, scheduler.ErrNotFound, ""},
			{"b", 0, `{"timeout": "1m"}`, scheduler.ErrInvalid, "exactly one of cron"},
			{"b", 0, `{"cron": "@daily"}`, scheduler.ErrInvalid, "task name is empty"},
			{"b", 0, `{"cron": "@daily", "task": "none"}`, scheduler.ErrUnknownTask, "none"},
			{"a", 0, `{"id": "b"}`, scheduler.ErrInvalid, `schedule "b"`},
			{"a", 0, `{"paused": true}`, scheduler.ErrInvalid, "pause or resume the schedule"},
			{"a", 0, `{"input": 5}`, scheduler.ErrInvalid, "fields:1:11: input of task"},
			{"a", 0, "{\n  \"cron\": \"0 25 * * *\"}", scheduler.ErrInvalid, "fields:2:14: "},
			{"a", 0, `{"cron": "@daily", "every": "1m"}`, scheduler.ErrInvalid, "exactly one of cron"},
			{"a", 0, `{"except": [{"ics": "/etc/passwd"}]}`, scheduler.ErrInvalid, "must be inline iCalendar data"},
			{"a", 0, `{"timeout": "1m", "timeout": "2m"}`, scheduler.ErrInvalid, "duplicate field"},
			{"a", 0, `{"colour": "red"}`, scheduler.ErrInvalid, `fields:1:2: unknown field "colour"`},
			{"a", 0, `timeout: 1m`, scheduler.ErrInvalid, "fields:1:2: want a JSON object"},
			{"a", 0, `[]`, scheduler.ErrInvalid, "value must be a mapping"},
			{"a", 0, ``, scheduler.ErrInvalid, "want a JSON object"},
			{"a", 0, `{"canary": {"share": 0.5}, "cron": "@hourly"}`, scheduler.ErrInvalid, "a canary can change only"},
		} {
			err := s.DefineSchedule(t.Context(), x.id, x.version, json.RawMessage(x.fields))
			apitest.WantErr(t, x.fields, err, x.err)
			if err != nil && !strings.Contains(err.Error(), x.text) {
				t.Errorf("%s: got %v, want an error containing %q", x.fields, err, x.text)
			}
			if x.text == "none" || strings.Contains(x.text, "a canary can change only") {
				continue // detected only when applied
			}
			_, _, err = s.PreviewSchedule(t.Context(), x.id, x.version, json.RawMessage(x.fields))
			apitest.WantErr(t, "preview "+x.fields, err, x.err)
		}
		if sc := getSchedule(t, s, "a"); sc.Version != 1 {
			t.Errorf("version after rejected edits = %d, want 1", sc.Version)
		}
	})
}

func TestDefineSchedule_MergesConcurrentEdits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "a", scheduler.Cron("@daily"))
		var all sync.WaitGroup
		fields := []string{`"timeout":"1m0s"`, `"queue":"slow"`, `"tenant":"acme"`, `"overlap":"allow"`, `"max_runs":5`, `"jitter":"7s"`, `"attempts":2`}
		for _, field := range fields {
			all.Go(func() {
				if err := s.DefineSchedule(t.Context(), "a", 0, json.RawMessage("{"+field+"}")); err != nil {
					t.Errorf("%s: %v", field, err)
				}
			})
		}
		all.Wait()
		got := string(getSchedule(t, s, "a").Definition())
		for _, field := range fields {
			if !strings.Contains(got, field) {
				t.Errorf("field %s is missing from %s", field, got)
			}
		}
	})
}

func TestPreviewSchedule_MatchesAppliedChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		apitest.MustSchedule(t, s, "a", scheduler.Cron("@daily"))
		fields := json.RawMessage(`{"cron": "0 25-30/9 * * *"}`)
		if _, _, err := s.PreviewSchedule(t.Context(), "a", 1, fields); err == nil {
			t.Error("preview accepted an invalid expression")
		}

		fields = json.RawMessage(`{"cron": "* 6 * * *", "timeout": "1m"}`)
		preview, found, err := s.PreviewSchedule(t.Context(), "a", 1, fields)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(found, func(f scheduler.Finding) bool { return f.Rule == cron.RuleStarMinute }) {
			t.Errorf("findings = %v, want RuleStarMinute", found)
		}
		if sc := getSchedule(t, s, "a"); sc.Version != 1 || string(sc.Definition()) == string(preview.Definition()) {
			t.Errorf("preview modified the schedule: %s", sc.Definition())
		}

		define(t, s, "a", string(fields))
		if sc := getSchedule(t, s, "a"); string(sc.Definition()) != string(preview.Definition()) {
			t.Errorf("preview:\n%s\napplied:\n%s", preview.Definition(), sc.Definition())
		}

		_, found, err = s.PreviewSchedule(t.Context(), "new", 0, json.RawMessage(`{"cron": "@daily", "task": "none"}`))
		if err != nil || len(found) != 1 || found[0].Rule != scheduler.RuleRefused {
			t.Errorf("unknown task: got %v, %v; want RuleRefused", found, err)
		}
	})
}
