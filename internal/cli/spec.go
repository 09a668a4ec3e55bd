package cli

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler/console"
)

// An apiSpec is the part of the OpenAPI document that flags are derived from.
type apiSpec struct {
	Paths map[string]map[string]struct {
		Summary    string
		Parameters []struct {
			Name, In, Description string
			Schema                jsonSchema
		}
		RequestBody struct {
			Content map[string]struct{ Schema jsonSchema }
		}
	}
	Components struct{ Schemas map[string]jsonSchema }
}

type jsonSchema struct {
	Ref                  string `json:"$ref"`
	Type                 any    // a name or a list of names
	Format, Description  string
	Enum, Examples       []json.RawMessage
	Items                *jsonSchema
	AnyOf, OneOf         []jsonSchema
	Properties           map[string]jsonSchema
	AdditionalProperties json.RawMessage
}

var loadSpec = sync.OnceValue(func() *apiSpec {
	spec := new(apiSpec)
	if err := json.Unmarshal(console.OpenAPI(), spec); err != nil {
		panic("cli: invalid embedded OpenAPI document: " + err.Error())
	}
	return spec
})

// operation returns the summary of a route, and a new flag for each of its query
// parameters and body fields.
func (s *apiSpec) operation(method, path string) (summary string, flags []*apiFlag) {
	op, ok := s.Paths["/"+path][strings.ToLower(method)]
	if !ok {
		panic("cli: unknown route " + method + " " + path)
	}

	for _, p := range op.Parameters {
		if p.In != "query" || p.Schema.Type == "object" { // an object duplicates "name.{key}"
			continue
		}
		if p.Name == "site" { // the client adds it to every request of a command
			continue
		}
		name, isMap := strings.CutSuffix(p.Name, ".{key}")
		p.Schema.Description = p.Description
		if isMap {
			p.Schema = jsonSchema{Type: "object", Description: "filter by " + name, AdditionalProperties: json.RawMessage(`{"type":"string"}`)}
		}
		flags = append(flags, &apiFlag{field: name, inQuery: true, schema: s.resolve(p.Schema)})
	}

	body := op.RequestBody.Content["application/json"].Schema
	if len(body.AnyOf) > 0 {
		body = body.AnyOf[0] // the alternative only adds null
	}
	fields := s.resolve(body).Properties
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		flags = append(flags, &apiFlag{field: name, schema: s.resolve(fields[name])})
	}
	summary, _, _ = strings.Cut(op.Summary, " Supports ") // the rest describes HTTP headers
	return strings.TrimSuffix(summary, "."), flags
}

// resolve follows references, and reduces a nullable schema to its non-null form.
func (s *apiSpec) resolve(in jsonSchema) jsonSchema {
	out := in
	choices := slices.DeleteFunc(slices.Concat(in.AnyOf, in.OneOf), func(c jsonSchema) bool { return c.Type == "null" })
	if ref, ok := strings.CutPrefix(in.Ref, "#/components/schemas/"); ok {
		name, property, nested := strings.Cut(ref, "/properties/")
		if out = s.Components.Schemas[name]; nested {
			out = out.Properties[property]
		}
		out = s.resolve(out)
	} else if len(choices) == 1 {
		out = s.resolve(choices[0])
	} else if in.Items != nil {
		out.Items = new(s.resolve(*in.Items))
	}
	out.Description = cmp.Or(in.Description, out.Description)
	return out
}

// kind returns the schema's type, or "time" for a date-time, "value" for a union
// of scalars, "key=value" for a map of strings, "key[=value]" for a map of lists
// and "json" for any value.
func (s *jsonSchema) kind() string {
	name, _ := s.Type.(string)
	if union, ok := s.Type.([]any); ok {
		if union = slices.DeleteFunc(slices.Clone(union), func(t any) bool { return t == "null" }); len(union) != 1 {
			return "value"
		}
		name, _ = union[0].(string)
	}
	switch {
	case s.Format == "date-time":
		return "time"
	case name == "" && len(s.Enum) > 0:
		return "string"
	case formatCell(jsonField(s.AdditionalProperties, "type")) == "string":
		return "key=value"
	case jsonField(s.AdditionalProperties, "items") != nil:
		return "key[=value]"
	}
	return cmp.Or(name, "json")
}

func (s *jsonSchema) choices() (values []string) {
	for _, value := range cmp.Or(s.Items, s).Enum {
		if string(value) != "null" {
			values = append(values, formatCell(value))
		}
	}
	return values
}
