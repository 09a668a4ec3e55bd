package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A jsonSchema is the subset of JSON Schema that openapi.json uses to describe types.
type jsonSchema struct {
	Ref        string                `json:"$ref"`
	Type       any                   `json:"type"` // a type name or a list of them
	Enum       []json.RawMessage     `json:"enum"`
	OneOf      []jsonSchema          `json:"oneOf"`
	Items      *jsonSchema           `json:"items"`
	Properties map[string]jsonSchema `json:"properties"`
	Required   []string              `json:"required"`
	Values     *jsonSchema           `json:"additionalProperties"`
}

// UnmarshalJSON decodes a schema. The schemas true and false leave s unchanged.
func (s *jsonSchema) UnmarshalJSON(data []byte) error {
	if text := string(data); text == "true" || text == "false" {
		return nil
	}
	type schemaWithoutUnmarshaler jsonSchema
	return json.Unmarshal(data, (*schemaWithoutUnmarshaler)(s))
}

func (s *jsonSchema) typeScript(indent string) string {
	if s == nil {
		return "unknown"
	}
	if s.Ref != "" {
		name, property, ok := strings.Cut(strings.TrimPrefix(s.Ref, "#/components/schemas/"), "/properties/")
		if ok {
			return fmt.Sprintf("%s['%s']", name, property)
		}
		return name
	}
	if members := s.union(indent); members != nil {
		return strings.Join(members, " | ")
	}

	switch s.Type {
	case "string", "boolean", "number", "null":
		return s.Type.(string)
	case "integer":
		return "number"
	case "array":
		return "Array<" + s.Items.typeScript(indent) + ">"
	case "object":
		return s.object(indent)
	}
	return "unknown"
}

// union returns the members of the TypeScript union for s, or nil if s is not a union.
func (s *jsonSchema) union(indent string) (members []string) {
	for _, value := range s.Enum {
		members = append(members, string(value))
	}
	for _, option := range s.OneOf {
		members = append(members, option.typeScript(indent))
	}
	names, _ := s.Type.([]any)
	for _, name := range names {
		single := *s
		single.Type = name
		members = append(members, single.typeScript(indent))
	}
	return members
}

func (s *jsonSchema) object(indent string) string {
	if len(s.Properties) == 0 {
		return "Record<string, " + s.Values.typeScript(indent) + ">"
	}
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		property, optional := s.Properties[name], "?"
		if slices.Contains(s.Required, name) {
			optional = ""
		}
		fmt.Fprintf(&b, "%s  %s%s: %s;\n", indent, name, optional, property.typeScript(indent+"  "))
	}
	return "{\n" + b.String() + indent + "}"
}

func generateTypes() ([]byte, error) {
	data, err := os.ReadFile(filepath.Join(dist, "openapi.json"))
	if err != nil {
		return nil, err
	}
	var document struct {
		Components struct{ Schemas map[string]*jsonSchema }
	}
	if err := json.Unmarshal(data, &document); err != nil {
		return nil, fmt.Errorf("parse openapi.json: %w", err)
	}

	out := []byte("// Code generated from openapi.json by go generate ./console. DO NOT EDIT.\n")
	schemas := document.Components.Schemas
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		out = fmt.Appendf(out, "\nexport type %s = %s;\n", name, schemas[name].typeScript(""))
	}
	return out, nil
}
