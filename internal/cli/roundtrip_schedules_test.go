package cli_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

type object = map[string]any

// settingContexts holds the fields that the example of a schedule setting needs or replaces.
var settingContexts = map[string]object{
	"every":          {"cron": nil, "every": "900h0m0s"},
	"after":          {"cron": nil, "after": "900h0m0s"},
	"after_all":      {"cron": nil},
	"times":          {"cron": nil},
	"custom":         {"cron": nil},
	"dialect":        {"cron": "0 0 9 ? * MON", "dialect": "seconds|year?|n/step|wrap|ext|quartz"},
	"catch_up_count": {"catch_up": "all"},
	"catch_up_pace":  {"catch_up": "all"},
	"except":         {"except": []object{{"days": []string{"2026-12-25"}}, {"window": "0 22 * * *", "length": "8h0m0s"}}},
	"task":           {"task": "other"},
}

// Every setting in the JSON Schema of schedule files must survive every interface. For Go,
// see TestLongDefinition_RoundTrips.
func TestLongRoundTrip_ScheduleSettings(t *testing.T) {
	var schema struct {
		Defs struct {
			Schedule struct {
				Properties map[string]struct{ Examples []any }
			}
		} `json:"$defs"`
	}
	data, err := os.ReadFile("../schedfile/schedules.schema.json")
	apitest.NoError(t, err)
	apitest.NoError(t, json.Unmarshal(data, &schema))

	for name, property := range schema.Defs.Schedule.Properties {
		// A note and a canary belong to one edit. The tests of run options cover steps.
		if _, isOption := runspec.Lookup(name); isOption || slices.Contains([]string{"id", "note", "canary", "steps"}, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			set := merged(object{"task": "job", "cron": "0 9 * * MON"}, object{name: property.Examples[0]}, settingContexts[name])
			maps.DeleteFunc(set, func(_ string, value any) bool { return value == nil })
			opts := append(withEntries(t, merged(set, object{"id": "file"})), scheduler.WithTasks("job", "other"), scheduler.WithZone("Europe/Paris"),
				scheduler.WithTrigger("tides", func(json.RawMessage) (cron.Schedule, error) { return cron.MustParse("@yearly"), nil }))

			withServer(t, func(sh *shell) {
				read := func(id string) object {
					inherited, _ := sh.request("GET", "schedules/"+id, nil)["inherited"].(object)
					return merged(inherited, sh.definition(id), object{"id": nil, "cost": nil})
				}
				want, written := read("file"), set[name]
				if d, err := time.ParseDuration(fmt.Sprint(written)); err == nil {
					written = d.String()
				}
				apitest.WantEqual(sh.T, "value", want[name], written)

				sh.request("POST", "schedules", merged(set, object{"id": "http"}))
				sh.run("schedules set flags"+flagsOf(set), 0)
				sh.roundTrip([]string{"file", "http", "flags"}, object{"cost": 9}, func(what, id string) { apitest.WantEqual(sh.T, what, read(id), want) })
			}, opts...)
		})
	}
}

// roundTrip edits, copies, rolls back, deletes and restores schedules. After each of
// these, it calls check with the ID of a schedule that should be equivalent to the original.
func (sh *shell) roundTrip(ids []string, edit object, check func(what, id string)) {
	sh.Helper()
	for _, id := range ids {
		path := "schedules/" + id
		check(id+" as set", id)

		version := sh.request("GET", path, nil)["version"]
		apitest.WantEqual(sh.T, id+": version after writing back", sh.request("PUT", path, sh.definition(id))["version"], version)

		sh.request("POST", "schedules", merged(sh.definition(id), object{"id": id + "-copy"}))
		check(id+" copied", id+"-copy")

		sh.request("PUT", path, edit)
		check(id+" edited", id)

		sh.request("PUT", path, object{"task": "echo", "input": nil, "cron": "@monthly", "dialect": nil, "working_days": nil})
		sh.request("POST", path+"/rollback", object{"version": version})
		check(id+" rolled back", id)
	}

	time.Sleep(2 * backupInterval)
	restore := object{"at": time.Now()}
	time.Sleep(backupInterval)
	for _, id := range ids {
		path := "schedules/" + id
		sh.request("PUT", path, object{"task": "echo", "input": nil})
		sh.request("POST", path+"/bring-back", restore)
		check(id+" restored after an edit", id)

		sh.request("DELETE", path, nil)
		sh.request("POST", path+"/bring-back", restore)
		check(id+" restored after deletion", id)
	}
}

const backupInterval = time.Minute

// withEntries returns the options of a server with a schedule file and with backups.
func withEntries(t *testing.T, entries ...object) []scheduler.Option {
	t.Helper()
	file := filepath.Join(t.TempDir(), "schedules.json")
	apitest.NoError(t, os.WriteFile(file, []byte(encode(object{"schedules": entries})+"\n"), 0o600))
	return []scheduler.Option{
		scheduler.WithScheduleFile(file), scheduler.WithStrictScheduleFiles(),
		scheduler.WithDataDir(t.TempDir()), scheduler.WithBackups(t.TempDir(), backupInterval, 20),
	}
}

func (sh *shell) definition(id string) object {
	sh.Helper()
	return sh.request("GET", "schedules/"+id, nil)["definition"].(object)
}

// request calls the HTTP API, which must succeed.
func (sh *shell) request(method, path string, body object) (response object) {
	sh.Helper()
	var text string
	if body != nil {
		text = encode(body)
	}
	r, w := httptest.NewRequest(method, "/jobs/api/v1/"+path, strings.NewReader(text)), httptest.NewRecorder()
	r.Header.Set("Authorization", "Bearer token")
	r.Header.Set("Content-Type", "application/json")
	sh.handler.ServeHTTP(w, r)
	if w.Code >= 300 {
		sh.Fatalf("%s %s %s: %s", method, path, text, w.Body)
	}
	if w.Body.Len() > 0 {
		apitest.NoError(sh.T, json.Unmarshal(w.Body.Bytes(), &response))
	}
	return response
}

// flagsOf returns fields as flags, each after a space.
func flagsOf(fields object) string {
	var flags strings.Builder
	for name, value := range merged(fields) {
		add := func(text any) { fmt.Fprintf(&flags, " '--%s=%v'", strings.ReplaceAll(name, "_", "-"), text) }
		_, isOption := runspec.Lookup(name)
		entries, isMap := value.(object)
		if !isOption || !isMap {
			add(strings.Trim(encode(value), `"`))
			continue
		}
		for key, entry := range entries {
			list, isList := entry.([]any)
			if !isList {
				list = []any{entry}
			}
			for _, item := range list {
				add(fmt.Sprint(key, "=", item))
			}
		}
	}
	return flags.String()
}

// merged combines objects and the objects in them, as decoded JSON. Later values win.
func merged(objects ...object) object {
	all := object{}
	for _, o := range objects {
		var decoded object
		_ = json.Unmarshal([]byte(encode(o)), &decoded) // it is valid
		for name, value := range decoded {
			earlier, _ := all[name].(object)
			if later, ok := value.(object); ok {
				value = merged(earlier, later)
			}
			all[name] = value
		}
	}
	return all
}

func encode(value any) string {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(data)
}

func wantRefusal(t *testing.T, got, want error) {
	t.Helper()
	if got == nil || !strings.Contains(got.Error(), want.Error()) {
		t.Errorf("got %v, want %v", got, want)
	}
}
