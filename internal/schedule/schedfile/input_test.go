package schedfile_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
)

func yamlEntry(fields string) string { return "schedules:\n- id: a\n  task: b\n  " + fields }
func jsonEntry(fields string) string {
	return "{\"schedules\": [{\"id\": \"a\", \"task\": \"b\",\n" + fields + "\n}]}"
}

// payloads maps files to their encoded input, which is part of the hash.
var payloads = map[string]string{
	yamlEntry("input: [1.0, 1.50, 1e3, .5, 0.1, -0.0, 1_0.5]"):         "[1,1.5,1000,0.5,0.1,-0,10.5]",
	yamlEntry("input: [no, True, ~, !!binary aGk=, [], {}]"):           `["no",true,null,"hi",[],{}]`,
	yamlEntry("input: [9007199254740993.25, +.10000000000000000007]"):  "[9007199254740993.25,0.10000000000000000007]",
	yamlEntry("input: {007: a, 1.50: b, true: c}"):                     `{"007":"a","1.50":"b","true":"c"}`,
	yamlEntry("input: {x: 0, <<: [{x: 1, y: 1}, {y: 2, z: 2}]}"):       `{"x":0,"y":1,"z":2}`,
	yamlEntry("input: [//host/share, http://host/a]"):                  `["//host/share","http://host/a"]`,
	jsonEntry(`"input": {"b": 1.0, "<<": [1e999, "1 // a", true]}`):    `{"\u003c\u003c":[1e999,"1 // a",true],"b":1.0}`,
	"\ufeff" + jsonEntry(`"input": [1.0, "\/", 36893488147419103233]`): `[1,"/",36893488147419103233]`,
}

func TestParse_EncodesPayloads(t *testing.T) {
	for text, want := range payloads {
		f, err := schedfile.Parse("x", []byte(text))
		if err != nil {
			t.Errorf("%q: %v", text, err)
		} else if got := string(f.Schedules[0].Input); got != want || len(f.Warnings) > 0 {
			t.Errorf("%q: got %s with warnings %v, want %s", text, got, f.Warnings, want)
		}
	}
}

var mistakes = map[string]string{
	jsonEntry(`"input": 3 // retries`):    "x:2:12: JSON does not allow comments",
	jsonEntry(`"input": [/* old */ 3]`):   "x:2:11: JSON does not allow comments",
	jsonEntry(`"note": "n" // why`):       "x:2:13: JSON does not allow comments",
	yamlEntry("cron: * * * * *"):          "x:4:9: a YAML value cannot start with *",
	yamlEntry("cron: @daily"):             "x:4:9: a YAML value cannot start with @",
	yamlEntry("note: a: b"):               "quote values that contain a colon",
	yamlEntry(`note: "C:\data"`):          "use single quotes",
	yamlEntry("zone:"):                    "the value is missing",
	yamlEntry("Zone: UTC"):                `did you mean "zone"?`,
	yamlEntry("canary: {share:0.5}"):      "put a space after each colon",
	yamlEntry("input: {price: 1,50}"):     "at the comma; if so, remove the comma",
	yamlEntry("input: {{ name }}"):        "a key cannot be a list or mapping",
	yamlEntry("input: {1: a, '1': b}"):    `duplicate key "1"`,
	yamlEntry("input: !json text"):        "not valid JSON",
	"```yaml\nowner: a\n```":              "Markdown code fence",
	"owner:\u00a0a\nprune: true":          "line 1 has the non-ASCII space",
	yamlEntry("max_runs: 3.000"):          "not a number",
	yamlEntry("<<: 1"):                    "value must be a mapping",
	`{"prune": true, "schedules": null}`:  "value must be a list",
	"MAILTO=ops\n*/5 * * * * /bin/poll\n": "x:2:1: this is a crontab",
	"@reboot warm-cache\n":                "x:1:1: this is a crontab",
}

func TestParse_ExplainsMistakes(t *testing.T) {
	for text, want := range mistakes {
		if _, err := schedfile.Parse("x", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestParse_WarnsAboutMisleadingValues(t *testing.T) {
	for text, want := range map[string]string{
		yamlEntry("attempts: 0"):                             "write 1",
		yamlEntry("steps: [{name: s, task: t, timeout: 0}]"): `write "none"`,
		yamlEntry("queue: 'mail '"):                          "white space",
		yamlEntry("input: {user:ann}"):                       "this key has no value",
		yamlEntry("input: {subject: Hello, world}"):          "this key has no value",
		yamlEntry(`input: {"n": 3 // retries}`):              "parsed as a string",
		yamlEntry("input: !include mail.yaml"):               `tag "!include" is ignored`,
		jsonEntry(`"input": {"n": 1, "n": 2}`):               "only its last value",
		jsonEntry(`"input": None`):                           "parsed as YAML",
		jsonEntry(`"input": 1,`):                             "parsed as YAML",
	} {
		f, err := schedfile.Parse("x", []byte(text))
		if err != nil || len(f.Warnings) != 1 || !strings.Contains(f.Warnings[0].Text, want) {
			t.Errorf("%q: got %+v, %v, want a warning with %q", text, f, err, want)
		}
	}
}

func TestParse_LimitsDepth(t *testing.T) {
	for _, entry := range []func(string) string{yamlEntry, jsonEntry} {
		for _, depth := range []int{schedfile.MaxDepth, schedfile.MaxDepth + 1, 9000, 20_000} {
			n := depth - 3 // the file, the list and the entry
			_, err := schedfile.Parse("x", []byte(entry(`"input": `+strings.Repeat(`{"k": `, n)+"1"+strings.Repeat("}", n))))
			if (err != nil) != (depth > schedfile.MaxDepth) || err != nil && !strings.Contains(err.Error(), "128 levels") {
				t.Errorf("%q at depth %d: %v", entry(""), depth, err)
			}
		}
	}
}

func TestParse_AllocatesLinearly(t *testing.T) {
	for name, file := range map[string]func(n int) string{
		"long key": func(n int) string {
			return fmt.Sprintf(`{%q: [%s1]}`, strings.Repeat("k", 10*n), strings.Repeat("1,", n))
		},
		"deep":            func(n int) string { return strings.Repeat(`{"schedules":`, n) + "1" + strings.Repeat("}", n) },
		"duplicate keys":  func(n int) string { return yamlEntry("input: {" + strings.Repeat("k: 1, ", n) + "}") },
		"mapping as flag": func(n int) string { return yamlEntry("paused: {" + strings.Repeat("k: 1, ", n) + "}") },
	} {
		allocated := func(n int) uint64 {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, _ = schedfile.Parse("x", []byte(file(n)))
			runtime.ReadMemStats(&after)
			return after.TotalAlloc - before.TotalAlloc
		}
		if small, large := allocated(500), allocated(2000); large > 8*small {
			t.Errorf("%s: allocated %d bytes, and %d for four times the input", name, small, large)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seeds := range []map[string]string{payloads, mistakes} {
		for text := range seeds {
			f.Add([]byte(text))
		}
	}
	f.Add([]byte("a: &a [*a]"))
	f.Add([]byte("\xff\xfe{\x00}\x00"))
	f.Add([]byte(`{"every": "PT1M", "start": "2031-07-08 06:00+02", "input": [1]}`))

	f.Fuzz(func(t *testing.T, data []byte) {
		file, fileErr := schedfile.Parse("x", data)
		_, fieldsErr := schedfile.ParseFields("x", data)
		for _, err := range []error{fileErr, fieldsErr} {
			if e, ok := errors.AsType[*schedfile.Error](err); err != nil && (!ok || e.Pos.Line < 1 || e.Pos.Column < 1) {
				t.Fatalf("error without a position: %v", err)
			}
		}
		if fileErr != nil {
			return
		}
		for _, s := range file.Schedules {
			if s.Input != nil && !json.Valid(s.Input) {
				t.Errorf("input %q is not JSON", s.Input)
			}
		}
	})
}
