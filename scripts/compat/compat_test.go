package main

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// A mutation replaces text in the names and contents of a tree's files.
type mutation struct {
	name, from, to string
	want           string // part of the expected report; empty if compatible
}

func (m mutation) apply(t *testing.T, files map[string]string) (released, current fstest.MapFS) {
	t.Helper()
	released, current = fstest.MapFS{}, fstest.MapFS{}
	found := false
	for name, text := range files {
		found = found || strings.Contains(name+text, m.from)
		released[name] = &fstest.MapFile{Data: []byte(text)}
		current[strings.ReplaceAll(name, m.from, m.to)] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(text, m.from, m.to))}
	}
	if !found {
		t.Fatalf("no file contains %q", m.from)
	}
	return released, current
}

func testMutations(t *testing.T, files map[string]string, compare func(released, current fs.FS) ([]string, error), mutations []mutation) {
	t.Helper()
	for _, m := range mutations {
		t.Run(m.name, func(t *testing.T) {
			breaks, err := compare(m.apply(t, files))
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(breaks, "\n"); (got == "") != (m.want == "") || !strings.Contains(got, m.want) {
				t.Errorf("got %q, want %q", got, m.want)
			}
		})
	}
}

func byContract(extract func(fs.FS) (apiContract, error)) func(released, current fs.FS) ([]string, error) {
	return func(released, current fs.FS) ([]string, error) { return compareContracts(extract, released, current) }
}

func writeTree(t *testing.T, tree fs.FS) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestGoAPI_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{
		"go.mod": "module " + modulePath + "\ngo 1.26\n",
		"api.go": `package scheduler
			import "` + modulePath + `/internal/door"
			type Client interface{ Get() }
			type Run struct{ ID int "json:\"id\"" }
			type mixin = door.Mixin
			type Remote struct{ *mixin }
			func Configure(s []*door.Setting) {}`,
		"store/store.go":        "package store\nconst FormatLevel = 1\nconst Unlimited = 7",
		"internal/door/door.go": "package door\ntype Setting struct{ Name string }\nfunc (*Setting) Apply() {}\nfunc Hidden() {}",
		"internal/door/mix.go":  "package door\ntype Mixin struct{}\nfunc (Mixin) Close() Result { return Result{} }\ntype Result struct{ Code int }",
		"examples/demo/main.go": "package main\nfunc main() {}\nfunc Demo() {}",
	}
	compare := func(released, current fs.FS) ([]string, error) {
		return compareGoAPI(t.Context(), writeTree(t, released), writeTree(t, current))
	}
	testMutations(t, files, compare, []mutation{
		{"new field", "ID int", "Task string; ID int", ""},
		{"moved internal package", "door", "bridge", ""},
		{"internal function", "Hidden", "Other", ""},
		{"command", "Demo", "Other", ""},
		{"higher format level", "Level = 1", "Level = 2", ""},
		{"lower format level", "Level = 1", "Level = 0", "FormatLevel: value changed"},
		{"constant", "= 7", "= 8", "Unlimited: value changed"},
		{"renamed function", "Configure", "Setup", "Configure: removed"},
		{"signature", "s []*", "s ...*", "Configure: changed"},
		{"interface method", "Get()", "Get(); Put()", "Client.Put: added"},
		{"comparability", "ID int", "Tags []string; ID int", "old is comparable"},
		{"renamed package", "store", "storage", "store: package removed"},
		{"exposed internal field", "Name", "Key", "Setting.Name: removed"},
		{"exposed internal method", "Apply", "Set", "Apply: removed"},
		{"type embedded under an unexported name", "Mixin", "Extension", ""},
		{"promoted method", "Close", "Stop", "Close"},
		{"result of a promoted method", "Code", "Status", "Result.Code: removed"},
		{"JSON key", `\"id`, `\"run`, "Run.ID: changed from id to run"},
	})
}

func TestOpenAPI_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{openAPIFile: `{
		"paths": {"/runs": {"post": {
			"operationId": "post-runs", "summary": "Enqueue",
			"parameters": [{"name": "limit", "in": "query", "schema": {"type": "integer", "maximum": 10, "x-max-bytes": 64}}],
			"requestBody": {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Call"}}}},
			"responses": {"2XX": {"content": {"text/event-stream": {"schema": {"$ref": "#/components/schemas/Run"}}}}}
		}}},
		"components": {"schemas": {
			"Tag": {"type":"string"},
			"Call": {"required": ["task"], "properties": {
				"task": {}, "priority": {"enum": ["low", "high"]}, "step": {"$ref": "#/$defs/step"}
			}},
			"Run": {"required": ["id"], "properties": {
				"id": {}, "description": {}, "tags": {"items": {"type": "string"}}, "parent": {"$ref": "#/components/schemas/Run"}
			}}
		}}
	}`}
	testMutations(t, files, compareOpenAPI, []mutation{
		{"wording", "Enqueue", "Submit", ""},
		{"new field", `"id": {}`, `"id": {}, "state": {}`, ""},
		{"new optional parameter", `[{"name"`, `[{"name": "q", "in": "query"}, {"name"`, ""},
		{"optional request field", `["task"]`, `[]`, ""},
		{"higher limit", "10", "20", ""},
		{"repaired reference", "$defs/step", "components/schemas/Call", ""},
		{"named inline schema", `"type": "string"`, `"$ref": "#/components/schemas/Tag"`, ""},
		{"replaced inline schema", `"type": "string"`, `"$ref": "#/components/schemas/Call"`, "Run.tags[]: type changed"},
		{"request alternative", `"$ref": "#/components/schemas/Call"`, `"anyOf": [{"$ref": "#/components/schemas/Call"}, {}]`, ""},
		{"replaced request", `"$ref": "#/components/schemas/Call"`, `"anyOf": [{"type": "null"}]`, "$ref changed"},
		{"response alternative", `"type": "string"`, `"anyOf": [{"type": "string"}, {}]`, "type changed"},
		{"route", "/runs", "/jobs", "/runs: removed"},
		{"method", `"post"`, `"put"`, "/runs post: removed"},
		{"operation ID", "post-runs", "createRun", "operationId changed"},
		{"schema name", "Run", "Job", "schema Run: removed"},
		{"parameter", "limit", "max", "query parameter limit: removed"},
		{"parameter type", "integer", "boolean", "type changed"},
		{"first size limit", `"task": {}`, `"task": {"x-max-items": 5}`, "x-max-items changed"},
		{"lower size limit", "64", "32", "x-max-bytes changed"},
		{"lower limit", "10", "5", "maximum changed"},
		{"new required parameter", `[{"name"`, `[{"name": "q", "in": "query", "required": true}, {"name"`, "q: now required"},
		{"required request field", `["task"]`, `["task", "priority"]`, "Call.priority: now required"},
		{"enum value", `"low", `, "", "enum changed"},
		{"field named like a keyword", "description", "text", "Run.description: removed"},
		{"element type", "string", "number", "Run.tags[]: type changed"},
		{"optional response field", `["id"]`, `[]`, "Run.id: no longer always present"},
		{"media type", "event-stream", "plain", "text/event-stream: removed"},
	})

	files[openAPIFile] = strings.Replace(files[openAPIFile], `, "x-max-bytes": 64`, "", 1)
	testMutations(t, files, compareOpenAPI, []mutation{
		{"size limit after a release without any", `"task": {}`, `"task": {"x-max-items": 5}`, ""},
	})
}

func TestAdvisorAPI_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{"ai/http.go": "handle(\"GET /findings\")\nDays int `query:\"days\"`\nWhy string `json:\"why\"`"}
	testMutations(t, files, byContract(advisorContract), []mutation{
		{"renamed file", "http.go", "routes.go", ""},
		{"route", "GET", "POST", "route GET /findings: removed"},
		{"parameter", "days", "hours", "query parameter days: removed"},
		{"JSON key", "why", "reason", "JSON key why: removed"},
	})
}

func TestProtocol_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{protocolFile: `syntax = "proto3"; package v1;
		service Workers { rpc Work(stream Run) returns (Run); }
		message Run { string id = 1; map<string, int64> needs = 2; enum State { NONE = 0; DONE = 3; } }`}
	extract := func(tree fs.FS) (apiContract, error) { return protocolContract(t.Context(), tree) }
	testMutations(t, files, byContract(extract), []mutation{
		{"new field", "id = 1;", "id = 1; bool ok = 9;", ""},
		{"package", "v1", "v2", "v1.Workers.Work: removed"},
		{"streaming", "stream ", "", "v1.Workers.Work: changed"},
		{"field name", "id =", "key =", "v1.Run.id: removed"},
		{"field number", "= 1", "= 9", "v1.Run.id: changed"},
		{"field type", "string id", "bytes id", "v1.Run.id: changed"},
		{"cardinality", "string id", "repeated string id", "v1.Run.id: changed"},
		{"oneof", "string id = 1;", "oneof key { string id = 1; }", "v1.Run.id: changed"},
		{"map value", "int64", "double", "NeedsEntry.value: changed"},
		{"enum number", "= 3", "= 4", "State.DONE: changed"},
	})
}

func TestMetrics_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{metricsFile: "" +
		"//\tescapement.runs    counter  {run}  task, state  finished runs\n" +
		"//\tescapement.delay   gauge    s                   latency\n"}
	testMutations(t, files, byContract(metricsContract), []mutation{
		{"wording", "latency", "lag", ""},
		{"new attribute", "state", "state, queue", ""},
		{"name", ".delay", ".lag", "escapement.delay: removed"},
		{"kind", "counter", "gauge", "escapement.runs: changed"},
		{"unit", " s ", " ms ", "escapement.delay: changed"},
		{"attribute", "state", "status", "attribute state: removed"},
	})
}

func TestFrozen_ReportsOnlyBreaks(t *testing.T) {
	files := map[string]string{"format1/run.hex": "c0ffee", "format2/tick.hex": "beef"}
	compare := func(released, current fs.FS) ([]string, error) {
		origin, repo := writeTree(t, released), writeTree(t, current)
		var tree []byte
		for _, args := range [][]string{{"init"}, {"add", "."}, {"write-tree"}} {
			var err error
			if tree, err = exec.Command("git", append([]string{"-C", origin}, args...)...).Output(); err != nil {
				return nil, err
			}
		}
		if err := os.Rename(filepath.Join(origin, ".git"), filepath.Join(repo, ".git")); err != nil {
			return nil, err
		}
		return compareFrozen(t.Context(), repo, []releasedFormatFixture{{commit: strings.TrimSpace(string(tree)), path: "format1"}})
	}
	testMutations(t, files, compare, []mutation{
		{"unreleased format", "beef", "feed", ""},
		{"regenerated", "c0ffee", "decade", "format1/run.hex: modified"},
		{"renamed", "run.hex", "job.hex", "format1/run.hex: removed"},
	})
}

func TestCompareContracts_RejectsEmptyBaseline(t *testing.T) {
	if _, err := compareContracts(advisorContract, fstest.MapFS{}, fstest.MapFS{}); err == nil {
		t.Error("comparing empty trees succeeded")
	}
}

func TestReport_CountsBreaksAndErrorsAsFailures(t *testing.T) {
	err := report(t.Output(), []compatCheck{
		{"breaks", func() ([]string, error) { return []string{"removed"}, nil }},
		{"errors", func() ([]string, error) { return nil, errors.New("unreadable") }},
		{"passes", func() ([]string, error) { return nil, nil }},
	})
	if err == nil || !strings.Contains(err.Error(), "2 of 3") {
		t.Errorf("got %v, want 2 of 3 checks failed", err)
	}
}
