package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// openAPIFile describes the HTTP API. A test in package console verifies it
// against the route table and the Go types.
const openAPIFile = "console/dist/openapi.json"

const schemaPrefix = "#/components/schemas/"

type jsonObject = map[string]any

// A requestOrResponse determines which schema changes are safe: the server may
// accept more in a request, and may guarantee more in a response.
type requestOrResponse int

const (
	request requestOrResponse = iota
	response
)

// An openAPIDiff compares two OpenAPI documents. It works on plain JSON because the
// released document has a dangling $ref, which validating loaders reject.
type openAPIDiff struct {
	oldSchemas, newSchemas jsonObject
	visited                map[visitedSchemaKey]bool
	breaks                 []string

	// predatesLimits means that the released document states no size limit, as before 0.8.0.
	// Adding them was an exception, which docs/compatibility.md lists.
	predatesLimits bool
}

type visitedSchemaKey struct {
	name string
	dir  requestOrResponse
}

// compareOpenAPI lists the changes that break an HTTP client, including one
// generated from the document, which depends on operation IDs and schema names.
func compareOpenAPI(released, current fs.FS) ([]string, error) {
	was, errWas := readOpenAPI(released)
	now, errNow := readOpenAPI(current)
	if err := errors.Join(errWas, errNow); err != nil {
		return nil, err
	}

	d := openAPIDiff{
		oldSchemas: child(was, "components", "schemas"),
		newSchemas: child(now, "components", "schemas"),
		visited:    make(map[visitedSchemaKey]bool),

		predatesLimits: !statesLimit(was),
	}
	d.members("", child(was, "paths"), child(now, "paths"), func(path string, was, now jsonObject) {
		d.members(path+" ", was, now, d.operation)
	})
	return d.breaks, nil
}

// statesLimit reports whether a part of a document has a size limit at any depth.
func statesLimit(part any) bool {
	switch part := part.(type) {
	case []any:
		return slices.ContainsFunc(part, statesLimit)
	case jsonObject:
		return part["x-max-bytes"] != nil || part["x-max-items"] != nil || statesLimit(slices.Collect(maps.Values(part)))
	}
	return false
}

func readOpenAPI(tree fs.FS) (doc jsonObject, err error) {
	data, err := fs.ReadFile(tree, openAPIFile)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &doc); err != nil {
		return nil, fmt.Errorf("%s: %w", openAPIFile, err)
	}
	if len(child(doc, "paths")) == 0 {
		return nil, fmt.Errorf("%s has no paths", openAPIFile)
	}
	return doc, nil
}

func (d *openAPIDiff) operation(at string, was, now jsonObject) {
	d.unchanged(at, was, now, "operationId", "x-action")

	oldParams, newParams := parameters(was), parameters(now)
	d.members(at+" ", oldParams, newParams, func(at string, was, now jsonObject) {
		d.unchanged(at, was, now, "style", "explode")
		d.schema(at, child(was, "schema"), child(now, "schema"), request)
	})
	for name := range newParams {
		d.stillOptional(at+" "+name, child(oldParams, name), child(newParams, name))
	}

	d.stillOptional(at+" request", child(was, "requestBody"), child(now, "requestBody"))
	d.body(at+" request", child(was, "requestBody"), child(now, "requestBody"), request)
	d.members(at+" response ", child(was, "responses"), child(now, "responses"), func(at string, was, now jsonObject) {
		d.body(at, was, now, response)
	})
}

func (d *openAPIDiff) body(at string, was, now jsonObject, dir requestOrResponse) {
	d.members(at+" ", child(was, "content"), child(now, "content"), func(at string, was, now jsonObject) {
		d.schema(at, child(was, "schema"), child(now, "schema"), dir)
	})
}

func (d *openAPIDiff) schema(at string, was, now jsonObject, dir requestOrResponse) {
	// A request may gain alternatives after the released schema.
	if first := child(byIndex(now["anyOf"]), "0"); dir == request && first != nil && was["anyOf"] == nil && len(now) == 1 {
		now = first
	}

	if ref, ok := was["$ref"].(string); ok {
		name := strings.TrimPrefix(ref, schemaPrefix)
		target := child(d.oldSchemas, name)
		if target == nil {
			return // A dangling reference promised nothing.
		}
		d.unchanged(at, was, now, "$ref")
		if use := (visitedSchemaKey{name, dir}); !d.visited[use] {
			d.visited[use] = true
			d.members("schema ", jsonObject{name: target}, d.newSchemas, func(at string, was, now jsonObject) {
				d.schema(at, was, now, dir)
			})
		}
		return
	}

	// Naming an inline schema is compatible if its content is.
	if ref, ok := now["$ref"].(string); ok {
		if target := child(d.newSchemas, strings.TrimPrefix(ref, schemaPrefix)); target != nil {
			now = target
		}
	}

	if dir == request {
		d.acceptsNoLess(at, was, now)
	} else {
		d.guaranteesNoLess(at, was, now)
	}
	d.members(at+".", child(was, "properties"), child(now, "properties"), func(at string, was, now jsonObject) {
		d.schema(at, was, now, dir)
	})
	for _, keyword := range []string{"items", "additionalProperties"} {
		if element := child(was, keyword); element != nil {
			d.schema(at+"[]", element, child(now, keyword), dir)
		}
	}
	for _, keyword := range []string{"oneOf", "anyOf", "allOf"} {
		d.members(at+" "+keyword+" ", byIndex(was[keyword]), byIndex(now[keyword]), func(at string, was, now jsonObject) {
			d.schema(at, was, now, dir)
		})
	}
}

// acceptsNoLess checks that the new schema accepts every request that the old one did.
func (d *openAPIDiff) acceptsNoLess(at string, was, now jsonObject) {
	for _, field := range difference(now["required"], was["required"]) {
		d.report("%s.%v: now required", at, field)
	}
	for keyword, limit := range now {
		oldBound, bounded := was[keyword].(float64)
		newBound, _ := limit.(float64)

		var tighter bool
		switch keyword {
		case "type", "enum":
			tighter = was[keyword] == nil || len(difference(was[keyword], limit)) > 0
		case "minimum", "minItems", "minLength":
			tighter = !bounded || newBound > oldBound
		case "maximum", "maxItems", "maxLength":
			tighter = !bounded || newBound < oldBound
		case "x-max-bytes", "x-max-items":
			tighter = !d.predatesLimits && (!bounded || newBound < oldBound)
		case "additionalProperties":
			tighter = limit == false
		case "$ref", "format", "pattern":
			tighter = true
		}
		if tighter {
			d.unchanged(at, was, now, keyword)
		}
	}
}

// guaranteesNoLess reports changes to a response schema that break clients. New
// fields and enum values are allowed.
func (d *openAPIDiff) guaranteesNoLess(at string, was, now jsonObject) {
	for _, field := range difference(was["required"], now["required"]) {
		d.report("%s.%v: no longer always present", at, field)
	}
	for _, value := range difference(was["enum"], now["enum"]) {
		d.report("%s: enum value %v removed", at, value)
	}
	for _, keyword := range []string{"type", "format"} {
		if was[keyword] != nil {
			d.unchanged(at, was, now, keyword)
		}
	}
}

// members compares the released version of a JSON object (was) with the current one
// (now). It reports each removed key, and calls compare for each key that is in both.
func (d *openAPIDiff) members(prefix string, was, now jsonObject, compare func(at string, was, now jsonObject)) {
	for name := range was {
		if _, ok := now[name]; ok {
			compare(prefix+name, child(was, name), child(now, name))
		} else {
			d.report("%s%s: removed", prefix, name)
		}
	}
}

func (d *openAPIDiff) unchanged(at string, was, now jsonObject, keywords ...string) {
	for _, keyword := range keywords {
		if !reflect.DeepEqual(was[keyword], now[keyword]) {
			d.report("%s: %s changed from %v to %v", at, keyword, was[keyword], now[keyword])
		}
	}
}

func (d *openAPIDiff) stillOptional(at string, was, now jsonObject) {
	if was["required"] != true && now["required"] == true {
		d.report("%s: now required", at)
	}
}

func (d *openAPIDiff) report(format string, args ...any) {
	d.breaks = append(d.breaks, fmt.Sprintf(format, args...))
}

func child(o jsonObject, keys ...string) jsonObject {
	for _, key := range keys {
		o, _ = o[key].(jsonObject)
	}
	return o
}

func parameters(operation jsonObject) jsonObject {
	named := jsonObject{}
	for _, p := range asList(operation["parameters"]) {
		param, _ := p.(jsonObject)
		named[fmt.Sprint(param["in"], " parameter ", param["name"])] = param
	}
	return named
}

func byIndex(list any) jsonObject {
	indexed := jsonObject{}
	for i, element := range asList(list) {
		indexed[fmt.Sprint(i)] = element
	}
	return indexed
}

func difference(a, b any) []any {
	return slices.DeleteFunc(slices.Clone(asList(a)), func(v any) bool { return slices.Contains(asList(b), v) })
}

func asList(v any) []any {
	if list, ok := v.([]any); ok || v == nil {
		return list
	}
	return []any{v}
}
