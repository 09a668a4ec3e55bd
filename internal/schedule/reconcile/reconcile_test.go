package reconcile_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

var shop = reconcile.Config{App: "shop", Generation: 7, Zone: "Europe/Berlin", MaxPayload: 100}

func TestFields_RoundTripWithDifferentDefaults(t *testing.T) {
	other := reconcile.Config{App: "other", Zone: "Asia/Shanghai", MaxPayload: 1000}
	for _, fields := range []string{
		`{"task": "report", "cron": "0 9 * * MON-FRI"}`,
		`{"task": "report", "cron": "H H * * *", "dialect": "standard|hash", "hash_key": "shop", "jitter": "5m"}`,
		`{"task": "report", "cron": "0 9 * * *", "except": [{"days": ["2026-12-25"]}, {"window": "0 22 * * *", "length": "8h"}]}`,
		`{"task": "report", "every": "90s", "overlap": "queue(3)", "catch_up": "all", "catch_up_count": 10, "catch_up_pace": "1s"}`,
		`{"task": "report", "after": "1h", "attempts": 3, "backoff": "10s", "backoff_jitter": 0, "timeout": "5m"}`,
		`{"task": "report", "after_all": ["load", "clean"], "priority": "high", "queue": "slow", "tenant": "a"}`,
		`{"task": "report", "times": ["2026-06-01T12:00:00Z"], "input": {"n": 12345678901234567890}, "meta": {"team": "data"}}`,
	} {
		t.Run(fields, func(t *testing.T) {
			created, err := shop.Change("id", nil, []byte(fields))
			if err != nil {
				t.Fatal(err)
			}
			written := reconcile.Fields(&created.Schedule)
			again, err := other.Change("id", nil, written)
			if err != nil {
				t.Fatalf("%s: %v", written, err)
			}
			if !store.SameDefinition(&created.Schedule, &again.Schedule) {
				t.Errorf("definition after round trip (-want +got):\n%s", cmp.Diff(string(written), string(reconcile.Fields(&again.Schedule))))
			}
		})
	}
}

// Omitted fields keep their values even if the defaults have changed.
func TestChange_PreservesOmittedFields(t *testing.T) {
	created, err := shop.Change("id", nil, []byte(`{"task": "report", "cron": "0 9 * * *", "overlap": "allow", "timeout": "5m"}`))
	if err != nil {
		t.Fatal(err)
	}
	moved := reconcile.Config{Zone: "Asia/Shanghai", MaxPayload: 100}
	changed, err := moved.Change("id", &created.Schedule, []byte(`{"cron": "0 10 * * *"}`))
	if err != nil {
		t.Fatal(err)
	}

	want := created.Schedule
	want.Trigger.Expr = "0 10 * * *"
	if !store.SameDefinition(&want, &changed.Schedule) {
		t.Errorf("fields (-want +got):\n%s", cmp.Diff(string(reconcile.Fields(&want)), string(reconcile.Fields(&changed.Schedule))))
	}
}

func TestChange_RejectsInvalidFields(t *testing.T) {
	for _, tc := range []struct{ fields, want string }{
		{`{"task": "report"}`, "exactly one of cron, every, after, after_all, times or custom is required"},
		{`{"task": "report", "cron": "@daily", "every": "1h"}`, "exactly one of cron, every, after, after_all, times or custom is required"},
		{`{"task": "report", "cron": "0 25 * * *"}`, "25 is outside 0-23"},
		{`{"task": "report", "every": "1h", "zone": "UTC"}`, "an interval trigger cannot have a time zone or DST policy"},
		{`{"task": "report", "every": "1h", "start": "2026-06-02T00:00:00Z", "end": "2026-06-01T00:00:00Z"}`, "is not before the end"},
		{`{"task": "report", "cron": "@daily", "overlap": "wait"}`, "want skip, allow, replace or queue(n)"},
		{`{"task": "report", "cron": "@daily", "catch_up_count": 5}`, "can be set only with CatchUpAll"},
		{`{"task": "report", "cron": "@daily", "tsak": "x"}`, `unknown field "tsak"`},
		{`{"task": "report", "cron": "@daily", "input": "` + strings.Repeat("x", 99) + `"}`, "input of 101 bytes"},
		{`{"id": "another", "task": "report", "cron": "@daily"}`, `the definition is for schedule "another"`},
	} {
		t.Run(tc.fields, func(t *testing.T) {
			_, err := shop.Change("id", nil, []byte(tc.fields))
			if err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got %v, want an error with %q", err, tc.want)
			}
		})
	}
}

// The owner set in one file applies to the whole directory.
func TestConfig_ReadFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("a.yaml", "schedules:\n  - {id: one, task: report, cron: '@daily'}\n")
	write("b.json", `{"owner": "ops", "generation": 3, "prune": true, "schedules": [{"id": "two", "task": "report", "every": "1h"}]}`)
	write("notes.txt", "not a file of schedules")

	set, err := shop.ReadFiles(dir)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, d := range set.Definitions {
		got = append(got, d.Schedule.ID+" by "+d.Author)
	}
	// The application's generation, 7, is higher than the file's.
	if diff := cmp.Diff([]string{"one by ops/7", "two by ops/7"}, got); diff != "" || !set.Prune {
		t.Errorf("prune %v; schedules (-want +got):\n%s", set.Prune, diff)
	}

	// Every error is reported with its position.
	write("c.yaml", "owner: dev\nschedules:\n  - {id: one, task: report, cron: '@daily'}\n  - {id: three, task: report}\n")
	_, err = shop.ReadFiles(dir)
	if !errors.Is(err, store.ErrDuplicate) || !errors.Is(err, store.ErrConflict) || !errors.Is(err, store.ErrInvalid) {
		t.Errorf("ReadFiles = %v, want ErrDuplicate, ErrConflict and ErrInvalid", err)
	}
	for _, place := range []string{"c.yaml:1:8: ", "c.yaml:3:10: ", "c.yaml:4:5: "} {
		if err == nil || !strings.Contains(err.Error(), place) {
			t.Errorf("ReadFiles = %v, want an error at %s", err, place)
		}
	}
}
