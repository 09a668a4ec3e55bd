package runs_test

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// The JSON encoding of the public types is part of the API.
func TestJSON(t *testing.T) {
	id, err := scheduler.ParseRunID("019b0000-0000-7000-8000-000000000001")
	if err != nil {
		t.Fatal(err)
	}
	shanghai, err := time.LoadLocation("Asia/Shanghai")
	if err != nil {
		t.Fatal(err)
	}
	at := func(second int) time.Time { return apitest.Epoch.Add(time.Duration(second) * time.Second) }
	run := scheduler.Run{
		ID: id, Task: "billing.charge", Queue: "billing", Tenant: "acme", Priority: scheduler.High, State: scheduler.Failed,
		Due: at(0), Created: at(0), Started: at(1), Finished: at(2), Attempt: 2, Fence: 7, Failures: 1, Crashes: 1, Interrupts: 1, Snoozes: 1,
		Progress: 0.5, Note: "half",
		Schedule: "daily", Nominal: at(0), UniqueKey: "acme", Meta: map[string]string{"order": "17"},
		Input: json.RawMessage(`{"amount":5}`), Result: json.RawMessage(`"no"`), Error: "card declined", Panicked: true,
		Attempts: []scheduler.Attempt{{Number: 1, Fence: 6, Started: at(0), Finished: at(1), Outcome: "failed", Error: "card declined"}},
	}
	tick := scheduler.Tick{
		Nominal: at(0).In(shanghai), Until: at(60), Outcome: scheduler.TickRan, Reason: "it ran late", Run: id, Version: 3, Decided: at(90),
		Late: 90 * time.Second, Backfilled: true,
	}
	interval := scheduler.Every(90*time.Second, scheduler.Jitter(time.Second), scheduler.Between(at(0), at(60)))
	var got bytes.Buffer
	for _, v := range []any{
		run,
		scheduler.Run{},
		run.Attempts[0], tick,
		scheduler.Tick{Outcome: scheduler.TickMissed},
		scheduler.Event{
			Index: 9, Time: at(2), Kind: "finished", Run: id, State: scheduler.Failed, Attempt: 2, Fence: 7, Outcome: "failed", Schedule: "daily",
			Nominal: at(0), Queue: "billing",
		},
		scheduler.Event{Index: 10, Time: at(3), Kind: "queue_set", Queue: "billing"},
		scheduler.Schedule{
			ID: "daily", Version: 3, Task: "billing.charge", Trigger: scheduler.Cron("0 9 * * *", scheduler.Zone("Asia/Shanghai")), Paused: true,
			Next: at(3600).In(shanghai), Live: []scheduler.RunID{id}, Waiting: 1, Trial: 4, Created: at(0), Changed: at(1), Declared: true,
		},
		scheduler.Schedule{ID: "interval", Trigger: interval},
		scheduler.After(time.Minute),
		scheduler.Cron("0 15 10 ? * 6L", scheduler.Dialect(cron.Quartz), scheduler.DST(scheduler.DSTSkip), scheduler.HashKey("k")),
		scheduler.Times(at(0), at(1)),
		scheduler.Custom("tides", map[string]int{"harbour": 5}),
		scheduler.Health{
			Node: "a", Role: "leader", Leader: "a", OK: true, Volatile: true, Applied: 12, Level: 1, Reasons: []string{"the clock is off"},
		},
		scheduler.Stats{
			Live: 2, Schedules: 1, History: 5, Unflushed: 3,
			Queues: []scheduler.QueueStats{{Name: "billing", Limit: 20, Paused: true, Waiting: 1, Leased: 1}},
		},
		scheduler.LogLine{Attempt: 2, Number: 17, Time: at(1), Source: "log", Level: slog.LevelWarn, Text: "card declined"},
		scheduler.Count{Time: at(0), N: 5, Schedules: 2},
		scheduler.Node{
			ID: "a", Address: "10.0.0.1:7000", Voter: true, Contact: 500 * time.Millisecond, ClockOffset: -time.Millisecond, ClockError: time.Microsecond,
		},
		scheduler.Demand{Queue: "billing", Running: 20, Ready: 3, Oldest: 90 * time.Second, Work: time.Hour},
		scheduler.Finding{Schedule: "daily", Finding: cron.Finding{
			Severity: cron.Warning, Rule: cron.RuleGap, Field: cron.FieldHour, Text: "the clock jumps over it", Times: []time.Time{at(0)},
		}},
		scheduler.ScheduleVersion{
			Version: 2, At: at(0), Author: "operator", Trigger: scheduler.Every(time.Minute), Task: "billing.charge", Queue: "billing",
			Input: json.RawMessage(`{"amount":5}`), Changes: []scheduler.Change{{Field: "task", From: "billing.bill", To: "billing.charge"}},
		},
		scheduler.Explanation{
			Run: run, Reason: "run is not due yet",
			Gates: []scheduler.Gate{{Name: "paused", Open: true}, {Name: "due", Reason: "run is not due yet", Until: at(5)}},
		},
	} {
		data, err := json.MarshalIndent(v, "", "  ")
		if err != nil {
			t.Fatalf("%T: %v", v, err)
		}
		got.Write(append(data, '\n'))
	}

	golden.Check(t, "testdata/json.golden", got.String())

	wantRoundTrip(t, tick)
	wantRoundTrip(t, scheduler.Event{Index: 9, Kind: "finished", Run: id, State: scheduler.Failed})
}

// Enum names round-trip through their text encoding.
func TestEnums_TextRoundTrip(t *testing.T) {
	wantEnumNames(t, scheduler.Scheduled, scheduler.Expired, "scheduled ready assigned running succeeded failed canceled expired")
	wantEnumNames(t, scheduler.Low, scheduler.Critical, "low normal high critical")
	wantEnumNames(t, scheduler.TickRan, scheduler.TickBlocked, "ran skipped merged missed paused blocked")
	if got := fmt.Sprint(scheduler.CatchUpLatest, scheduler.CatchUpNone, scheduler.CatchUpAll); got != "latest none all" {
		t.Errorf("catch-up policies: %s, want latest none all", got)
	}
	var state scheduler.RunState
	apitest.WantErr(t, "unknown state name", state.UnmarshalText([]byte("lost")), scheduler.ErrInvalid)
	var id scheduler.RunID
	apitest.WantErr(t, "invalid run ID", id.UnmarshalText([]byte("5")), scheduler.ErrInvalid)
}

func wantEnumNames[T interface {
	~uint8
	fmt.Stringer
	encoding.TextMarshaler
}, P interface {
	*T
	encoding.TextUnmarshaler
}](t *testing.T, first, last T, names string) {
	t.Helper()
	var got []string
	for v := first; v <= last; v++ {
		text, err := v.MarshalText()
		var decoded T
		if err = errors.Join(err, P(&decoded).UnmarshalText(text)); err != nil || decoded != v || string(text) != v.String() {
			t.Errorf("%T %v: text %q, read back as %v, error %v", v, v, text, decoded, err)
		}
		got = append(got, v.String())
	}
	apitest.WantLines(t, fmt.Sprintf("names of %T", first), got, strings.Fields(names)...)
}

// wantRoundTrip fails the test unless v round-trips through JSON.
func wantRoundTrip[T any](t *testing.T, v T) {
	t.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	var decoded T
	if err := json.Unmarshal(data, &decoded); err != nil {
		t.Fatalf("%s: %v", data, err)
	}
	if diff := cmp.Diff(v, decoded); diff != "" {
		t.Errorf("%T round trip (-want +got):\n%s", v, diff)
	}
}
