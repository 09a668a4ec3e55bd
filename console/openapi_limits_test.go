package console

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/inputlimit"
)

// withLimits returns a document that states the limit of everything that a request may carry.
//
// The keywords are extensions, because maxLength counts characters, and because generated
// clients would apply it and maxItems to responses, and so fail to read a stored value
// above its limit.
func withLimits(doc object) object {
	var tree object // unlike doc, it shares no schemas between fields
	data, err := json.Marshal(doc)
	if err == nil {
		err = json.Unmarshal(data, &tree)
	}
	if err != nil {
		panic(err)
	}

	w := limitWriter{root: tree, visited: make(map[string]bool)}
	paths := tree["paths"].(object)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		for _, op := range paths[path].(object) {
			w.operation(op.(object))
		}
	}
	return tree
}

type limitWriter struct {
	root    object
	visited map[string]bool // references
}

func (w *limitWriter) operation(op object) {
	for _, p := range op["parameters"].([]any) {
		field, key, isEntry := strings.Cut(p.(object)["name"].(string), ".")
		limit := inputlimit.Of(field)
		if isEntry {
			limit = limit.Member(key)
		}
		w.schema(p.(object)["schema"].(object), limit)
	}

	if body, ok := op["requestBody"].(object); ok {
		schema, limit := body["content"].(object)["application/json"].(object)["schema"].(object), inputlimit.Of("")
		if len(schema) == 0 {
			limit = inputlimit.Of("value")
		}
		w.schema(schema, limit)
	}
}

func (w *limitWriter) schema(s object, limit inputlimit.Limit) {
	if ref, ok := s["$ref"].(string); ok {
		if !w.visited[ref] {
			w.visited[ref] = true
			w.schema(SchemaAt(w.root, ref), limit)
		}
		return
	}
	if alternatives := Alternatives(s); alternatives != nil {
		for _, alternative := range alternatives {
			w.schema(alternative, limit)
		}
		return
	}

	switch {
	case limit.IsPayload() && !HasType(s, "null"):
		s["x-max-bytes"] = maxBody
		return
	case HasType(s, "string"):
		s["x-max-bytes"] = limit.Bytes
	}
	if HasType(s, "array") || HasType(s, "object") && s["properties"] == nil {
		s["x-max-items"] = limit.Items
	}

	if items, ok := s["items"].(object); ok {
		w.schema(items, limit)
	}
	if values, ok := s["additionalProperties"].(object); ok {
		w.schema(values, limit.Member(""))
	}
	properties, _ := s["properties"].(object)
	for name, property := range properties {
		w.schema(property.(object), inputlimit.Of(name))
	}
}

// SchemaAt returns the schema that a reference in an OpenAPI document names.
func SchemaAt(root map[string]any, ref string) map[string]any {
	for name := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
		root = root[name].(object)
	}
	return root
}

// Alternatives returns the schemas of which s is the union, if any.
func Alternatives(s map[string]any) (all []map[string]any) {
	for _, keyword := range []string{"anyOf", "oneOf"} {
		list, _ := s[keyword].([]any)
		for _, alternative := range list {
			all = append(all, alternative.(object))
		}
	}
	return all
}

// HasType reports whether a schema lists the JSON type.
func HasType(s map[string]any, name string) bool {
	list, _ := s["type"].([]any)
	return s["type"] == name || slices.Contains(list, any(name))
}
