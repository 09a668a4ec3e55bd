//go:build !race

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// An apiNode is an object of the OpenAPI document.
type apiNode map[string]any

func (n apiNode) at(path string) apiNode {
	for key := range strings.SplitSeq(path, " ") {
		n, _ = n[key].(map[string]any)
	}
	return n
}

func (n apiNode) list(key string) (all []apiNode) {
	items, _ := n[key].([]any)
	for _, item := range items {
		all = append(all, item.(map[string]any))
	}
	return all
}

func (n apiNode) keys() []string { return slices.Sorted(maps.Keys(n)) }

// fillFields adds to found, by field name, a request that is filled by each list, map or
// payload in a schema of the document n. The schema describes the @ of frame.
func (n apiNode) fillFields(found map[string]largeDocument, schema apiNode, name, frame string) {
	if schema == nil {
		return
	}
	if ref, ok := schema["$ref"].(string); ok {
		schema = n.at(strings.ReplaceAll(strings.TrimPrefix(ref, "#/"), "/", " "))
	}
	for _, alternative := range append(schema.list("anyOf"), schema.list("oneOf")...) {
		n.fillFields(found, alternative, name, frame)
	}

	inside := func(inner string) string { return strings.Replace(frame, "@", inner, 1) }
	size, _ := schema["x-max-bytes"].(float64)
	switch _, seen := found[name]; {
	case seen:
	case schema["items"] != nil, size > filling:
		found[name] = largeDocument{name, inside("[@]"), "{}", 0}
	case schema["x-max-items"] != nil:
		found[name] = largeDocument{name, inside("{@}"), `"#":"1"`, 0}
	}

	n.fillFields(found, schema.at("items"), name, inside("[@]"))
	properties := schema.at("properties")
	var required string // without these, the filled field would not be read
	if properties["task"] != nil {
		required += `"task":"t",`
	}
	if properties["cron"] != nil && properties["id"] != nil {
		required += `"id":"s","cron":"0 8 1 1 *",`
	}
	for _, field := range properties.keys() {
		n.fillFields(found, properties.at(field), field, inside(fmt.Sprintf("{%s%q:@}", required, field)))
	}
}

// prepare creates a run and a schedule, and returns a replacer that puts them in a route.
func (n *cappedNode) prepare() *strings.Replacer {
	id := scheduler.NewRunID().String()
	n.create("POST runs", `{"task":"t","id":"`+id+`"}`)
	n.create("POST schedules", `{"task":"t","id":"s","cron":"0 8 1 1 *"}`)
	return strings.NewReplacer("schedules/{id}", "schedules/s", "queues/{name}", "queues/default", "{id}", id, "{name}", "t")
}

// sendDocument sends a body to a new node, which must answer with the status want, unless that is 0.
func sendDocument(t *testing.T, route string, body largeDocument, want int) {
	t.Helper()
	withCappedNode(t, route+" "+body.name, func(n *cappedNode) string {
		status, text := n.call(n.prepare().Replace(route), body.text())
		if status == 0 || status == http.StatusInternalServerError || want != 0 && status != want {
			n.Errorf("got status %d: %s", status, text)
		}
		return fmt.Sprint(status, " ", text)
	})
}

func TestLongLargestRequest_EveryRoute(t *testing.T) {
	thorough.Only(t)
	data, err := os.ReadFile("../../console/dist/openapi.json")
	apitest.NoError(t, err)
	var doc apiNode
	apitest.NoError(t, json.Unmarshal(data, &doc))

	var queries []string
	for _, path := range doc.at("paths").keys() {
		for _, method := range doc.at("paths " + path).keys() {
			op, route := doc.at("paths "+path+" "+method), strings.ToUpper(method)+" "+path[1:]
			for _, p := range op.list("parameters") {
				if p["in"] == "query" {
					queries = append(queries, fmt.Sprint(route, "?", p["name"], "="))
				}
			}

			schema := op.at("requestBody content application/json schema")
			if schema == nil {
				continue
			}
			bodies := map[string]largeDocument{"unknown fields": {"unknown fields", "{@}", `"#":0`, 0}}
			doc.fillFields(bodies, schema, "body", "@")
			for _, name := range slices.Sorted(maps.Keys(bodies)) {
				sendDocument(t, route, bodies[name], 0)
			}
		}
	}

	withCappedNode(t, "parameters", func(n *cappedNode) string {
		paths, value := n.prepare(), repeated(strings.Repeat("x", 96)+"#", 10_000) // a header holds 1 MiB
		for _, query := range queries {
			if status, _ := n.call(paths.Replace(query)+value, ""); status == 0 {
				n.Fatalf("%s got no answer", query)
			}
		}
		return fmt.Sprint(len(queries), " answers")
	})
}

// These requests pass the limit of each list, so they reach the handlers.
func TestLongLargestRequest_WithinListLimits(t *testing.T) {
	thorough.Only(t)
	const runs, run = `{"runs":[@]}`, `{"task":"t"}`
	sendDocument(t, "POST runs/many", largeDocument{"a million empty runs", runs, "{}", 1_000_000}, http.StatusRequestEntityTooLarge)
	sendDocument(t, "POST runs/many", largeDocument{"empty runs", runs, "{}", 190_000}, http.StatusBadRequest)
	sendDocument(t, "POST runs/many", largeDocument{"too many runs", runs, run, 0}, http.StatusRequestEntityTooLarge)
	sendDocument(t, "POST runs/many", largeDocument{"most runs", runs, run, 131_000}, http.StatusCreated)
	sendDocument(t, "POST runs/many", largeDocument{"most runs with outcomes", `{"skip_duplicates":true,"runs":[@]}`, run, 131_000}, http.StatusCreated)
	sendDocument(t, "POST runs/many", largeDocument{"most decoded runs", runs, `{"task":"t","cost":2}`, 0}, 0)
	sendDocument(t, "POST runs/many", largeDocument{"long labels", runs, `{"task":"t","requires":{` + longLabel() + "}}", 0}, http.StatusRequestEntityTooLarge)
	sendDocument(t, "POST runs/many", largeDocument{"distinct tasks", runs, `{"task":"#"}`, 199_000}, 0)
	sendDocument(t, "POST runs/many", largeDocument{"distinct tenants", runs, `{"task":"t","tenant":"#"}`, 0}, 0)

	for _, options := range largeOptions() {
		sendDocument(t, "POST runs", options.within(`{"task":"t",@}`), 0)
	}
	for _, schedule := range largeSchedules() {
		sendDocument(t, "POST schedules", schedule, 0)
		sendDocument(t, "POST schedules/batch", schedule.within(`{"schedules":[@]}`), 0)
	}
	workflow := `{"id":"#","cron":"0 8 1 1 *","steps":[` + repeated(`{"name":"#","task":"t"}`, 160) + "]}"
	sendDocument(t, "POST schedules/batch", largeDocument{"workflows", `{"schedules":[@]}`, workflow, 1000}, http.StatusOK)
	sendDocument(t, "PUT calendars/{name}", largeDocument{"days", `{"except":[{"days":[@]}]}`, `"2100-01-01"`, 0}, 0)
	sendDocument(t, "PUT tasks/{name}/canary", largeDocument{"tenants", `{"version":"2","tenants":[@]}`, `"#"`, 0}, 0)
	sendDocument(t, "POST runs/{id}/retry-steps", largeDocument{"steps", `{"steps":[@]}`, `"#"`, 0}, 0)
	sendDocument(t, "POST triggers/preview", largeDocument{"times", `{"times":[@]}`, `"2100-01-01T00:00:00Z"`, 0}, 0)
}
