package console_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

type jsonSchema = map[string]any

// A statedLimit is a string, list or map that a request may carry, according to openapi.json.
type statedLimit struct {
	route string // such as "POST runs"
	in    string // path, query, header or body
	name  string // of the parameter, or the field's path
	kind  string // string, array, object or any
	max   int    // 0 if the document states none

	place func(value any) any // returns a parameter or body that has the value at this field
}

// statedLimits lists the strings, lists and maps of all requests in the served document.
func statedLimits(w *fixture) (all []statedLimit) {
	var doc jsonSchema
	w.mustDo(&doc, "GET openapi.json", "")

	var walk func(at statedLimit, s jsonSchema)
	walk = func(at statedLimit, s jsonSchema) {
		if ref, ok := s["$ref"].(string); ok {
			walk(at, console.SchemaAt(doc, ref))
			return
		}
		for _, alternative := range console.Alternatives(s) {
			walk(at, alternative)
		}
		add := func(kind, keyword string) {
			n, _ := s[keyword].(float64)
			at.kind, at.max = kind, int(n)
			all = append(all, at)
		}
		inside := func(suffix string, inner any, wrap func(any) any) {
			if schema, ok := inner.(jsonSchema); ok {
				walk(statedLimit{route: at.route, in: at.in, name: at.name + suffix, place: func(v any) any { return at.place(wrap(v)) }}, schema)
			}
		}

		switch {
		case console.HasType(s, "string"):
			add("string", "x-max-bytes")
		case s["type"] == nil && s["enum"] == nil && console.Alternatives(s) == nil:
			add("any", "x-max-bytes")
		}
		if console.HasType(s, "array") {
			add("array", "x-max-items")
		}
		if console.HasType(s, "object") && s["properties"] == nil {
			add("object", "x-max-items")
		}
		inside("[]", s["items"], func(v any) any { return []any{v} })
		inside(".*", s["additionalProperties"], func(v any) any { return jsonSchema{"k": v} })
		properties, _ := s["properties"].(jsonSchema)
		for _, name := range slices.Sorted(maps.Keys(properties)) {
			inside("."+name, properties[name], func(v any) any { return jsonSchema{name: v} })
		}
	}

	for _, r := range console.Routes() {
		op := doc["paths"].(jsonSchema)["/"+r.Path].(jsonSchema)[strings.ToLower(r.Method)].(jsonSchema)
		at := statedLimit{route: r.Method + " " + r.Path, in: "body", place: func(v any) any { return v }}
		if op["requestBody"] != nil {
			walk(at, op["requestBody"].(jsonSchema)["content"].(jsonSchema)["application/json"].(jsonSchema)["schema"].(jsonSchema))
		}
		for _, p := range op["parameters"].([]any) {
			param := p.(jsonSchema)
			at.in, at.name = param["in"].(string), param["name"].(string)
			walk(at, param["schema"].(jsonSchema))
		}
	}
	return all
}

func TestOpenAPI_StatesEveryLimit(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		all := statedLimits(w)
		for _, l := range all {
			if l.max == 0 {
				w.Errorf("%s: %s %s (%s) has no limit", l.route, l.in, l.name, l.kind)
			}
		}
		if !slices.ContainsFunc(all, func(l statedLimit) bool { return l.name == ".schedules[].steps[].requires.*[]" }) {
			w.Error("the search missed nested fields")
		}
	})
}

func numbered(n int, value any) jsonSchema {
	entries := make(jsonSchema, n)
	for i := range n {
		entries["k"+strconv.Itoa(i)] = value
	}
	return entries
}

func marshal(v any) string {
	data, _ := json.Marshal(v)
	return string(data)
}

// slowItems is the size above which a list makes a request slow.
const slowItems = 100_000

// exceed returns the arguments of a request that is just above the limit.
func (l *statedLimit) exceed() (call, body string, header []string) {
	var value any
	switch l.kind {
	case "array":
		value = make([]any, l.max+1)
		if l.max > slowItems { // so many nulls exceed the size of a request
			value = make([]int, l.max+1)
		}
	case "object":
		value = numbered(l.max+1, 0)
	default:
		value = strings.Repeat("x", l.max+1)
	}

	name, _, _ := strings.Cut(strings.TrimSuffix(l.name, "[]"), ".*")
	call = l.route
	switch {
	case l.in == "body":
		value = l.place(value)
		if batch, ok := value.(jsonSchema)["schedules"].([]any); ok && len(batch) == 1 && batch[0].(jsonSchema)["id"] == nil {
			batch[0].(jsonSchema)["id"] = "s"
		}
		body = marshal(value)
	case l.in == "header":
		header = []string{name + ": " + value.(string)}
	case l.in == "path":
		call = strings.Replace(call, "{"+name+"}", value.(string), 1)
	case l.kind == "array" && !strings.HasSuffix(name, "_exact"):
		call += "?" + name + "=" + strings.Repeat("x,", l.max) + "x"
	case l.kind == "string":
		call += "?" + name + "=" + value.(string)
	default:
		call += "?" + strings.Repeat(name+"=x&", l.max) + name + "=x"
	}

	id := scheduler.NewRunID().String()
	return strings.NewReplacer("schedules/{id}", "schedules/s", "{id}", id, "{name}", "n").Replace(call), body, header
}

func TestLongLimits_RefuseMoreThanStated(t *testing.T) {
	const maxBody = 4 << 20
	withConsole(t, console.Config{AllowDelete: true, AllowResolve: true}, func(w *fixture) {
		apitest.NoError(w.T, w.s.Schedule(w.Context(), "s", scheduler.Cron("@yearly"), greet.With("")))
		tested := make(map[string]bool)
		for _, l := range statedLimits(w) {
			// Large requests are slow, so they are sent to only the first route with such a field.
			key := fmt.Sprint(l.in, l.name, l.kind, l.route)
			if l.max > slowItems {
				key = fmt.Sprint(l.name[strings.LastIndex(l.name, ".")+1:], l.kind)
			}
			if tested[key] || l.max == maxBody { // see TestLimits_ExemptPayloads
				continue
			}
			tested[key] = true

			time.Sleep(time.Second / 10) // writes are rate limited
			call, body, header := l.exceed()
			answer := string(readBody(w.T, w.do(call, body, header...)))
			// The other reasons are those of rules that are stricter, and checked first.
			reasons := []string{fmt.Sprint("at most ", l.max), "longer than 255", "is not a time", "number of URL query parameters exceeded"}
			hasReason := slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(answer, reason) })
			if !strings.Contains(answer, `"status":400`) || !hasReason {
				w.Errorf("%s: %s %s (%s) above %d: got %.300s", l.route, l.in, l.name, l.kind, l.max, answer)
			}
		}
	})
}

func TestLongLimits_RefuseImpossibleCountsBeforeDecoding(t *testing.T) {
	const items = 230_000
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, c := range []struct {
			route, field string
			status       int
		}{{"POST runs/many", "Runs", 413}, {"POST schedules", "steps", 400}, {"PUT calendars/c", "except", 400}} {
			body := fmt.Sprintf(`{%q: [%s{}]}`, c.field, strings.Repeat("{},", items))
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			w.wantProblem(c.status, c.route, body)
			runtime.ReadMemStats(&after)
			if each := (after.TotalAlloc - before.TotalAlloc) / items; each > 100 {
				w.Errorf("%s allocated %d bytes per item", c.route, each)
			}
		}
	})
}

func TestLimits_ExemptPayloads(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		long := strings.Repeat("x", 20_000)
		var run console.Run
		w.mustDo(&run, "POST runs", marshal(jsonSchema{"task": "greet", "in": "1h", "Input": long, "meta": jsonSchema{"note": long}}))
		w.mustDo(nil, "POST runs/"+run.ID.String()+"/signals/go", marshal(jsonSchema{"text": long}))
		w.mustDo(nil, "GET runs?meta.note="+long, "")
		w.wantProblem(413, "POST runs", marshal(jsonSchema{"task": "greet", "input": strings.Repeat("x", 4<<20)}))

		p := w.problem("POST runs/many", marshal(jsonSchema{"runs": []any{jsonSchema{"task": "greet"}, jsonSchema{"task": "greet", "key": long}}}))
		apitest.WantEqual(w.T, "field", p.In, "runs[1].key")
	})
}

func TestLimits_StoredValuesStayEditable(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		definition := func(labels int) jsonSchema {
			return jsonSchema{"id": "big", "task": "greet", "cron": "@yearly", "requires": numbered(labels, "v")}
		}
		batchFailures := func(labels int) int {
			var batch struct{ Failed int }
			w.mustDo(&batch, "POST schedules/batch", marshal(jsonSchema{"schedules": []any{definition(labels)}}))
			return batch.Failed
		}
		w.wantProblem(400, "POST schedules", marshal(definition(1001)))
		apitest.WantEqual(w.T, "failures of a new schedule", batchFailures(1001), 1)
		apitest.NoError(w.T, w.s.DefineSchedule(w.Context(), "big", 0, json.RawMessage(marshal(definition(1003)))))

		var read console.Schedule
		w.mustDo(&read, "GET schedules/big", "")
		read.Definition["cron"] = json.RawMessage(`"@monthly"`)
		w.mustDo(nil, "PUT schedules/big", marshal(read.Definition))
		w.mustDo(nil, "PUT schedules/big", `{"timeout": "1m"}`)
		w.mustDo(nil, "POST schedules", marshal(definition(1002)))
		w.wantProblem(400, "PUT schedules/big", marshal(definition(1003)))
		apitest.WantEqual(w.T, "failures of an edit", batchFailures(1001), 0)
		apitest.WantEqual(w.T, "failures of a growth", batchFailures(1002), 1)
	})
}

func TestLimits_BulkChangeTakesLongestNoteAndFilter(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		apitest.NoError(w.T, w.s.Schedule(w.Context(), "s", scheduler.Cron("@yearly"), greet.With("", scheduler.ForTenant("acme"))))
		call := "POST schedules/pause?tenant=" + strings.Repeat("some-tenant,", 9_998)
		note := marshal(jsonSchema{"note": strings.Repeat("<", 1024)})
		w.wantProblem(400, call+"acme", marshal(jsonSchema{"note": strings.Repeat("x", 1025)}))

		var op, again console.Operation
		w.mustDo(&op, call+"acme", note, "Idempotency-Key: k")
		time.Sleep(2 * time.Hour) // until only the stored record remains
		w.mustDo(&op, "GET operations/"+op.ID.String(), "")
		apitest.WantEqual(w.T, "outcome", fmt.Sprint(op.State, op.Reason, " ", op.Done), "done 1")

		w.mustDo(&again, call+"acme", note, "Idempotency-Key: k")
		apitest.WantEqual(w.T, "repeated operation", again.ID, op.ID)
		_ = w.problem(call+"other", note, "Idempotency-Key: k") // another filter must not reuse the key
	})
}

func TestLongLimits_CostIsLinear(t *testing.T) {
	list := func(n int, item func(i int) any) (items []any) {
		for i := range n {
			items = append(items, item(i))
		}
		return items
	}
	name := func(i int) any { return "n" + strconv.Itoa(i) }
	day := func(i int) time.Time { return time.Date(2001, 1, 1+i, 0, 0, 0, 0, time.UTC) }
	fields := map[string]func(n int) jsonSchema{
		"labels": func(n int) jsonSchema { return jsonSchema{"requires": numbered(n, "v")} },
		"values": func(n int) jsonSchema { return jsonSchema{"requires": jsonSchema{"k": list(n, name)}} },
		"uses":   func(n int) jsonSchema { return jsonSchema{"uses": numbered(n, 1)} },
		"meta":   func(n int) jsonSchema { return jsonSchema{"meta": numbered(n, "v")} },
		"after":  func(n int) jsonSchema { return jsonSchema{"cron": nil, "after_all": list(n, name)} },
		"times": func(n int) jsonSchema {
			return jsonSchema{"cron": nil, "times": list(n, func(i int) any { return day(i) })}
		},
		"except": func(n int) jsonSchema {
			return jsonSchema{"except": list(n, func(i int) any { return jsonSchema{"from": day(i), "to": day(i).Add(time.Hour)} })}
		},
		"steps": func(n int) jsonSchema {
			step := func(i int) any { return jsonSchema{"name": name(i), "task": "greet", "needs": list(min(i, 1), name)} }
			return jsonSchema{"task": nil, "steps": list(n, step)}
		},
	}

	// Allocated bytes stand in for time, which a busy machine distorts.
	withConsole(t, console.Config{}, func(w *fixture) {
		for field, build := range fields {
			allocated := func(n int) uint64 {
				definition := jsonSchema{"id": fmt.Sprint(field, n), "task": "greet", "cron": "@yearly"}
				maps.Copy(definition, build(n))
				body := marshal(definition)
				time.Sleep(time.Second)

				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				w.do("POST schedules", body)
				runtime.ReadMemStats(&after)
				return after.TotalAlloc - before.TotalAlloc
			}
			if small, large := allocated(250), allocated(1000); large > 8*small {
				w.Errorf("%s: 250 allocate %d bytes, and 1,000 allocate %d", field, small, large)
			}
		}
	})
}

func TestNames_ThatPathsCannotHold(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, name := range []string{"/", ".", ".."} {
			time.Sleep(time.Second)
			w.wantProblem(400, "POST schedules", marshal(jsonSchema{"id": name, "task": "greet", "cron": "@yearly"}))
			w.wantProblem(400, "POST schedules", marshal(jsonSchema{"id": "s", "tenant": name, "task": "greet", "cron": "@yearly"}))
			w.wantProblem(400, "POST runs", marshal(jsonSchema{"task": "greet", "tenant": name}))

			// Those that exist can be read, used, changed and deleted.
			apitest.NoError(w.T, w.s.Schedule(w.Context(), name, scheduler.Cron("@yearly"), greet.With("", scheduler.ForTenant(name))))
			apitest.NoError(w.T, w.s.SetTenant(w.Context(), name, scheduler.Tenant{Limit: 1}))
			segment := strings.ReplaceAll(url.PathEscape(name), ".", "%2E")
			var schedule console.Schedule
			w.mustDo(&schedule, "PUT schedules/"+segment, `{"cron": "@monthly"}`)
			apitest.WantEqual(w.T, "ID", schedule.ID, name)
			var tenant scheduler.TenantStats
			w.mustDo(&tenant, "GET tenants/"+segment, "")
			apitest.WantEqual(w.T, "tenant", tenant.Name, name)
			w.mustDo(nil, "POST runs", marshal(jsonSchema{"task": "greet", "tenant": name}))
			w.mustDo(nil, "POST schedules/"+segment+"/pause", "")
			w.mustDo(nil, "DELETE schedules/"+segment, "")
			w.wantProblem(404, "GET schedules/"+segment, "")
		}
	})
}
