package schedfile_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

func TestParse_AcceptsEverySchemaField(t *testing.T) {
	data, err := os.ReadFile(schemaFile)
	if err != nil {
		t.Fatal(err)
	}
	type field struct{ Examples []any }
	var schema struct {
		Properties map[string]field
		Defs       struct {
			Schedule, Step struct{ Properties map[string]field }
		} `json:"$defs"`
	}
	if err := json.Unmarshal(data, &schema); err != nil {
		t.Fatal(err)
	}
	entry := make(map[string]any)
	for name, f := range schema.Defs.Schedule.Properties {
		entry[name] = f.Examples[0]
	}
	file := map[string]any{"schedules": []any{entry}}
	step := make(map[string]any)
	for name, f := range schema.Defs.Step.Properties {
		if step[name] = entry[name]; len(f.Examples) > 0 { // references reuse the schedule's example
			step[name] = f.Examples[0]
		}
	}
	entry["steps"] = []any{step}
	for name, f := range schema.Properties {
		if len(f.Examples) > 0 {
			file[name] = f.Examples[0]
		}
	}
	text, err := json.Marshal(file)
	if err != nil {
		t.Fatal(err)
	}
	f, err := schedfile.Parse("x.json", text)
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Schedules) != 1 || len(f.Schedules[0].Positions) != len(entry) || f.Owner == "" || f.Generation == 0 || !f.Prune {
		t.Errorf("got %+v", f)
	}
	sc := f.Schedules[0]
	if len(sc.Except) != 5 || sc.Except[3].ICS == "" || sc.Except[4].From.IsZero() || !sc.Except[4].To.After(sc.Except[4].From) {
		t.Errorf("exclusions %+v", sc.Except)
	}
	if sc.Custom == nil || sc.Custom.Name != "tides" || string(sc.Custom.Params) != `{"port":"Brest"}` {
		t.Errorf("custom %+v", sc.Custom)
	}
	if want := (schedfile.CanaryConfig{Share: 0.1, Failures: 1, MaxLatency: 30 * time.Second, Runs: 20}); sc.Canary == nil || *sc.Canary != want {
		t.Errorf("canary %+v", sc.Canary)
	}
	if len(sc.Steps) != 1 || len(sc.Steps[0].Positions) != len(step) || !sc.Steps[0].Undo || sc.Steps[0].From != "export" {
		t.Errorf("steps %+v", sc.Steps)
	}
	if got, want := string(f.Schedules[0].Input), `{"to":["a@example.com"]}`; got != want {
		t.Errorf("input %s, want %s", got, want)
	}
}

func TestParse_ReportsErrorPositions(t *testing.T) {
	for text, want := range map[string]string{
		"":                        `x:1:1: the file is empty; if there are no schedules, write "schedules: []"`,
		"---\n# schedules:\n":     `x:1:1: the file is empty; if there are no schedules, write "schedules: []"`,
		"- a":                     "x:1:1: value must be a mapping",
		"schedules:\n  - id: [1]": "x:2:9: value must be a string; x:2:5: the schedule has no task",
		"schedules:\n  - id: a\n    task: b\n    nmae: c":                `x:4:5: unknown field "nmae"`,
		"schedules:\n  - {id: a, task: b, every: 5}":                     `x:2:29: "5" is not a duration such as 90s or 1h30m`,
		"schedules:\n  - {id: a, task: b, id: c}":                        `x:2:22: duplicate field "id"`,
		"schedules:\n  - {id: a, task: b, times: [yesterday]}":           `x:2:30: "yesterday" is not a time such as 2026-01-31T09:00:00Z`,
		"schedules:\n  - {id: a, task: b, attempts: -1, paused: some}":   `x:2:32: "-1" is not a number from 0 to 2147483647; x:2:44: value must be true or false`,
		"schedules:\n  - {id: a, task: b, meta: {x: y, x: z}}":           `x:2:35: duplicate key "x"`,
		"schedules:\n  - {id: a, task: b, custom: {params: 1}}":          "x:2:30: the trigger has no name",
		"schedules:\n  - {id: a, task: b, canary: {runs: 1}}":            `x:2:30: canary requires "share", a fraction between 0.001 and 1`,
		"schedules:\n  - {id: a, task: b, canary: {share: 2, runs: -1}}": `x:2:38: canary share "2" must be between 0.001 and 1; x:2:47: "-1" is not a number from 0 to 2147483647`,
		"schedules:\n  - {id: a, task: b, except: [{since: x}]}":         `x:2:32: unknown field "since"`,
		"schedules:\n  - {id: a, task: b, input: {n: [7, 0042]}}":        "x:2:37: the number 0042 would be altered by YAML: quote it",
		"schedules:\n  - {id: a, task: b, input: 2026_01}":               "x:2:29: the number 2026_01 would be altered by YAML: quote it",
		"schedules:\n  - {id: a, task: b, input: 36893488147419103233}":  "x:2:29: the number 36893488147419103233 would be altered by YAML: quote it",
		"schedules: {a: b}":                       "x:1:12: value must be a list",
		"{\"owner\": \"caf\xe9\"}":                "x:1:15: invalid byte 0xe9: save the text as UTF-8",
		"prune: true\n---\nprune: true":           "x:2:1: only one YAML document is allowed",
		"schedules: []\n---\n a: [b\n":            "x:2:1: did not find expected ',' or ']'",
		"schedules:\n  - id: a\n\ttask: b":        "x:2:1: found a tab character that violates indentation",
		`{"schedules": [{"id": "a", "task": "b"}`: "x:1:39: want a JSON object: unexpected end of JSON input",
	} {
		_, err := schedfile.Parse("x", []byte(text))
		if err == nil {
			t.Errorf("%q: accepted", text)
			continue
		}
		if got := strings.ReplaceAll(err.Error(), "\n", "; "); got != want {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
		if _, ok := errors.AsType[*schedfile.Error](err); !ok {
			t.Errorf("%q: got %v, want an *Error", text, err)
		}
	}
}

func TestRead_StopsAtLimit(t *testing.T) {
	name := filepath.Join(t.TempDir(), "x")
	f, err := os.Create(name)
	if err == nil {
		err = errors.Join(f.Truncate(1<<40), f.Close()) // sparse
	}
	if err != nil {
		t.Fatal(err)
	}
	data, err := schedfile.Read(name, schedfile.MaxBytes)
	if err != nil || len(data) != schedfile.MaxBytes+1 {
		t.Fatalf("%d bytes, %v", len(data), err)
	}
	if _, err = schedfile.Parse("x", data); err == nil || err.Error() != "x:1:1: the file has more than 4194304 bytes" {
		t.Errorf("Parse: %v", err)
	}
}

func TestParse_TimeoutNone(t *testing.T) {
	f, err := schedfile.Parse("x.yaml", []byte("schedules:\n  - {id: a, task: b, cron: '@daily', timeout: none}\n"))
	if err != nil || f.Schedules[0].Options["timeout"] != int64(1<<63-1) {
		t.Errorf("Parse = %+v, %v; want the maximum timeout", f, err)
	}
}

func TestParse_KeepsInputDatesAsStrings(t *testing.T) {
	f, err := schedfile.Parse("x.yaml", []byte("schedules:\n  - {id: a, task: b, cron: '@daily', input: {from: &day 2026-01-31, to: *day}}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(f.Schedules[0].Input), `{"from":"2026-01-31","to":"2026-01-31"}`; got != want {
		t.Errorf("input %s, want %s", got, want)
	}
}

// The YAML library mishandles long numbers and surrogate pairs.
func TestParse_PreservesJSONValues(t *testing.T) {
	f, err := schedfile.Parse("x.json", []byte(`{"schedules": [{"id": "a", "task": "b", "note": "\ud83d\ude00", "input": {"n": 36893488147419103233, "a": 1}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if got, want := f.Schedules[0].Note+string(f.Schedules[0].Input), `😀{"a":1,"n":36893488147419103233}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
