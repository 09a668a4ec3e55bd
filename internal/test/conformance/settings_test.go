//go:build unix

package conformance

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote/remotepb"
)

type object = map[string]any

// settings is the input of testdata/settings.py. Runs are listed by task.
type settings struct{ Tasks, Runs, Schedules, Queues map[string]object }

func newSettings() settings {
	return settings{map[string]object{}, map[string]object{}, map[string]object{}, map[string]object{}}
}

func (f *fixture) sendThroughPython(s settings) {
	f.Helper()
	f.startProcess([]string{python(f.T), "testdata/settings.py", f.addresses[0], f.encode(s)}).wantExit(0)
}

func (f *fixture) encode(v any) string {
	f.Helper()
	data, err := json.Marshal(v)
	apitest.NoError(f.T, err)
	return string(data)
}

// Each option, on a run or on its task, must have the effect of its example's own JSON.
func TestClient_SendsEveryRunOption(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		s, examples := newSettings(), make(map[string]object)
		for _, row := range runspec.FieldsFor(runspec.OnRun) {
			options := object{row.Name: row.Example}
			if needed, ok := runspec.Lookup(row.Needs); ok {
				options[needed.Name] = needed.Example
			}
			task := "run." + row.Name
			s.Tasks[task], s.Runs[task], examples[task] = object{}, options, options
			if row.Check(runspec.OnTask) == nil {
				task = "task." + row.Name
				s.Tasks[task], s.Runs[task], examples[task] = options, object{}, options
			}
		}
		for task := range examples {
			s.Tasks["twin."+task] = object{}
		}
		s.Tasks["plain"], s.Runs["plain"] = object{}, object{}
		f.startNode()
		f.sendThroughPython(s)

		conn, err := grpc.NewClient(f.addresses[0], grpc.WithTransportCredentials(insecure.NewCredentials()))
		apitest.NoError(f.T, err)
		defer conn.Close()
		for task, options := range examples {
			twin := &remotepb.NamedRun{Task: "twin." + task, Options: f.encode(options)}
			_, err := remotepb.NewRunsClient(conn).Enqueue(f.Context(), &remotepb.EnqueueRequest{Runs: []*remotepb.NamedRun{twin}})
			apitest.NoError(f.T, err)
			if got, want := f.optionsOfRun(task), f.optionsOfRun(twin.Task); got != want || got == f.optionsOfRun("plain") {
				f.Errorf("%s: got %s, want %s and not the defaults", task, got, want)
			}
		}
	})
}

func TestWorker_DeclaresObjective(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		s := newSettings()
		s.Tasks["all"] = object{"expect_within": "10m", "expect_tolerate": 0.02, "expect_every": "2h"}
		s.Tasks["strict"] = object{"expect_tolerate": 0}
		f.startNode()
		f.sendThroughPython(s)

		var got []string
		for _, status := range apitest.Root.Node(f.s).Objectives.Statuses() {
			o := status.Target
			got = append(got, fmt.Sprint(status.Task, " ", time.Duration(o.Within), o.Tolerate, time.Duration(o.Every)))
		}
		apitest.WantLines(f.T, "objectives", got, "all 10m0s 0.02 2h0m0s", "strict 0s 0 0s")
	})
}

// optionsOfRun describes the only run of a task.
func (f *fixture) optionsOfRun(task string) string {
	f.Helper()
	runs := apitest.Collect(f.T, f.s.Runs(f.Context(), scheduler.RunFilter{Tasks: []string{task}}))
	if len(runs) != 1 {
		f.Fatalf("task %s has %d runs, want 1", task, len(runs))
	}
	r := apitest.Get(f.T, f.s, runs[0].ID)
	delay := r.Due.Sub(r.Created).Round(10 * time.Second)
	return f.encode([]any{r.Options, r.Queue, r.Tenant, r.Key, r.Priority, r.Meta, r.UniqueKey, r.DebounceKey, r.Broadcast, delay})
}

// calendarFile is in the normalized form that a declaration stores.
const calendarFile = "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:escapement\nBEGIN:VEVENT\nDTSTART;VALUE=DATE:20990501\nDURATION:P1D\nEND:VEVENT\nEND:VCALENDAR\n"

// scheduleExamples returns a schedule for each field in the schema of schedule files.
func (f *fixture) scheduleExamples() map[string]object {
	f.Helper()
	var schema struct {
		Defs map[string]struct {
			Properties map[string]struct{ Examples []any }
		} `json:"$defs"`
	}
	data, err := os.ReadFile("../../schedfile/schedules.schema.json")
	apitest.NoError(f.T, err)
	usable := strings.NewReplacer(`"holidays.ics"`, strconv.Quote(calendarFile), `"2026-`, `"2096-`, `"2027-`, `"2097-`, `"quartz",`, "")
	apitest.NoError(f.T, json.Unmarshal([]byte(usable.Replace(string(data))), &schema))

	all := make(map[string]object)
	for name, property := range schema.Defs["schedule"].Properties {
		fields := object{"task": "echo", "cron": "0 9 * * MON-FRI", "zone": "UTC", "catch_up": "all"}
		switch name {
		case "id":
			continue
		case "every", "after", "after_all", "times", "custom":
			fields = object{"task": "echo"}
		case "steps":
			delete(fields, "task")
		}
		fields[name] = property.Examples[0]
		all["with-"+name] = fields
	}
	return all
}

func TestClient_SendsEveryScheduleOption(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		f.startNode(scheduler.WithTrigger("tides", func(json.RawMessage) (cron.Schedule, error) { return cron.Parse("@daily") }))
		apitest.NoError(f.T, f.s.SetCalendar(f.Context(), "holidays", scheduler.Days("2099-01-01")))
		for _, id := range []string{"exports", "rates"} {
			apitest.NoError(f.T, f.s.DefineSchedule(f.Context(), id, 0, []byte(`{"task": "echo", "cron": "@daily"}`)))
		}
		s := newSettings()
		s.Tasks = map[string]object{"email.send": {}, "sales.export": {}, "sales.report": {}}
		s.Schedules = f.scheduleExamples()
		f.sendThroughPython(s)

		// A declared schedule has a copy of the options that its twin inherits.
		definition := func(id string) (fields object) {
			sc := apitest.Collect(f.T, f.s.Schedules(f.Context(), id))[0]
			apitest.NoError(f.T, json.Unmarshal([]byte(strings.ReplaceAll(string(sc.Definition()), "twin-", "")), &fields))
			for name, value := range sc.Inherited {
				if name != "steps" {
					fields[name] = value
					continue
				}
				for _, step := range fields["steps"].([]any) {
					own := step.(object)
					inherited, _ := value.(object)[own["name"].(string)].(object)
					maps.Copy(own, inherited)
				}
			}
			return fields
		}
		for _, id := range slices.Sorted(maps.Keys(s.Schedules)) {
			delete(s.Schedules[id], "canary") // it applies only to a change
			apitest.NoError(f.T, f.s.DefineSchedule(f.Context(), "twin-"+id, 0, []byte(f.encode(s.Schedules[id]))))
			apitest.WantEqual(f.T, id, definition(id), definition("twin-"+id))
		}
	})
}

func TestClient_SendsEveryQueueSetting(t *testing.T) {
	conformIn(t, []string{syncPython}, func(f *fixture) {
		rate, breaker := object{"n": 10, "per": "30s", "burst": 2}, object{"share": 0.5, "min": 7, "within": "20s", "max_pause": "30s"}
		s := newSettings()
		s.Queues["ordered"] = object{"ordered": true, "strict_rate": true, "rate": object{"n": 10, "per": "30s"}}
		s.Queues["holding"] = object{"key_breaker": object{"share": 0, "min": 0, "within": "0s", "on_retry_after": true}}
		s.Queues["limited"] = object{
			"limit": 9, "key_limit": 2, "max_waiting": 100, "max_active": 20, "key_max_active": 3,
			"rate": rate, "key_rate": rate, "breaker": breaker, "key_breaker": breaker, "routing": "by_key",
		}
		f.startNode()
		f.sendThroughPython(s)

		stats, err := f.s.Stats(f.Context())
		apitest.NoError(f.T, err)
		stored := make(map[string]object)
		for _, q := range stats.Queues {
			var fields object
			apitest.NoError(f.T, json.Unmarshal([]byte(f.encode(q)), &fields))
			stored[q.Name] = fields
		}
		for queue, fields := range s.Queues {
			for name, want := range fields {
				apitest.WantEqual(f.T, name, f.encode(stored[queue][name]), f.encode(want))
			}
		}
	})
}
