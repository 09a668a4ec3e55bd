package console

import (
	"encoding"
	"encoding/json"
	"flag"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
)

// openapi.json is made from the table of routes and the types of Go, with their documentation. It is written by
//
//	go test ./console -run OpenAPI -update
func TestOpenAPI_is_what_the_table_of_routes_says(t *testing.T) {
	got, err := json.MarshalIndent(newDocument(t).whole(), "", " ")
	if err != nil {
		t.Fatal(err)
	}
	got = append(got, '\n')
	const file = "dist/openapi.json"
	if updating() {
		if err := os.WriteFile(file, got, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(described(t, want), described(t, got)); diff != "" {
		t.Errorf("%s is not up to date: go test ./console -run OpenAPI -update (-want +got):\n%s", file, diff)
	}
}

func TestOpenAPI_ReferencesResolve(t *testing.T) {
	data, err := json.Marshal(newDocument(t).whole())
	if err != nil {
		t.Fatal(err)
	}
	root := described(t, data)
	for _, ref := range regexp.MustCompile(`"\$ref":"#/(.*?)"`).FindAllStringSubmatch(string(data), -1) {
		node := root
		for name := range strings.SplitSeq(ref[1], "/") {
			parent, _ := node.(object)
			node = parent[name]
		}
		if node == nil {
			t.Errorf("dangling reference %s", ref[1])
		}
	}
}

// described reads a description without its sentences: who words a comment better somewhere need not know of this file. They
// are renewed with the next change that counts.
func described(t *testing.T, data []byte) any {
	t.Helper()
	var all any
	if err := json.Unmarshal(data, &all); err != nil {
		t.Fatal(err)
	}
	var strip func(v any)
	strip = func(v any) {
		switch v := v.(type) {
		case object:
			if _, sentence := v["description"].(string); sentence {
				delete(v, "description")
			}
			for _, inner := range v {
				strip(inner)
			}
		case []any:
			for _, inner := range v {
				strip(inner)
			}
		}
	}
	strip(all)
	return all
}

// updating reports whether golden files are to be written: the tests outside the package have the flag.
func updating() bool { return flag.Lookup("update").Value.String() == "true" }

type object = map[string]any

// A document is an OpenAPI 3.1 description that grows with the types that it comes across.
type document struct {
	schemas object
	names   map[reflect.Type]string
	docs    map[string]string // of types and fields: "Run.Gist"
}

func newDocument(t *testing.T) *document {
	t.Helper()
	d := &document{schemas: object{}, names: make(map[reflect.Type]string), docs: make(map[string]string)}
	for _, dir := range []string{"..", "."} { // our own types win over the root's of the same name
		files, err := fs.Glob(os.DirFS(dir), "*.go")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), dir+"/"+name, nil, parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(file, d.read)
		}
	}
	return d
}

// read takes the documentation of a type and its fields out of the source.
func (d *document) read(n ast.Node) bool {
	decl, ok := n.(*ast.GenDecl)
	if !ok || decl.Tok != token.TYPE {
		return true
	}
	for _, spec := range decl.Specs {
		typ := spec.(*ast.TypeSpec)
		d.docs[typ.Name.Name] = plain(decl.Doc.Text())
		fields, ok := typ.Type.(*ast.StructType)
		if !ok {
			continue
		}
		for _, f := range fields.Fields.List {
			text := f.Comment.Text()
			if text == "" {
				text = f.Doc.Text()
			}
			for _, name := range f.Names {
				d.docs[typ.Name.Name+"."+name.Name] = plain(text)
			}
		}
	}
	return false
}

var operationID = regexp.MustCompile(`[^a-z]+`)

var link = regexp.MustCompile(`\[([A-Za-z.]+)\]`)

// plain turns a comment into a sentence.
func plain(text string) string {
	return link.ReplaceAllString(strings.Join(strings.Fields(text), " "), "$1")
}

func (d *document) whole() object {
	paths := object{}
	for _, r := range routes() {
		path := "/" + r.path
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path].(object)[strings.ToLower(r.method)] = d.operation(&r)
	}
	return object{
		"openapi": "3.1.0",
		"info": object{
			"title": "Escapement", "version": "1",
			"description": "The HTTP API of a scheduler. Paths are below api/v1 of where the console is mounted. Version 1 only grows.",
		},
		"paths": paths,
		"components": object{"schemas": d.schemas, "securitySchemes": object{
			"password": object{"type": "http", "scheme": "basic"},
			"token":    object{"type": "http", "scheme": "bearer"},
		}},
		"security": []object{{"password": []any{}}, {"token": []any{}}, {}},
	}
}

func (d *document) operation(r *route) object {
	op := object{"summary": r.about, "x-action": r.action, "operationId": operationID.ReplaceAllString(strings.ToLower(r.method)+"-"+r.path, "-")}
	var params []any
	d.input(r.in, &params, op)
	if r.method == http.MethodGet && !r.streams() {
		params = append(params, object{
			"name": "as_of", "in": "query", "schema": d.schema(reflect.TypeFor[time.Time]()),
			"description": "Answers as it would have been answered at this time, see Scheduler.At",
		})
	}
	if params != nil {
		op["parameters"] = params
	}

	answer := object{"description": "The answer"}
	switch r.out {
	case reflect.TypeFor[none]():
		answer["description"] = "Done"
	case reflect.TypeFor[*stream]():
		answer["content"] = object{"text/event-stream": object{"schema": d.schema(reflect.TypeFor[Message]())}}
		switch r.path {
		case "journal":
			answer["content"] = object{"application/jsonl": object{}}
		case "runs/{id}/log":
			line := object{"schema": d.schema(reflect.TypeFor[scheduler.LogLine]())}
			answer["content"] = object{"application/jsonl": line, "text/event-stream": line, "text/plain": object{}}
		}
	default:
		answer["content"] = object{"application/json": object{"schema": d.schema(r.out)}}
	}
	op["responses"] = object{
		"2XX":     answer,
		"default": object{"description": "A problem", "content": object{"application/problem+json": object{"schema": d.schema(reflect.TypeFor[Problem]())}}},
	}
	return op
}

// input describes what bind reads.
func (d *document) input(t reflect.Type, params *[]any, op object) {
	for f := range t.Fields() {
		about := d.docs[t.Name()+"."+f.Name]
		if name, ok := f.Tag.Lookup("path"); ok {
			*params = append(*params, object{"name": name, "in": "path", "required": true, "schema": d.schema(f.Type)})
		}
		if name, ok := f.Tag.Lookup("query"); ok {
			p := object{"name": name, "in": "query", "schema": d.schema(f.Type)}
			if f.Type.Kind() == reflect.Slice {
				p["explode"] = false
			}
			if f.Type.Kind() == reflect.Map {
				p["name"], p["schema"] = name+"{key}", object{"type": "string"}
			}
			if about != "" {
				p["description"] = about
			}
			*params = append(*params, p)
		}
		if _, ok := f.Tag.Lookup("body"); ok {
			op["requestBody"] = object{"content": object{"application/json": object{"schema": d.schema(f.Type)}}}
		}
		if f.Anonymous {
			d.input(f.Type, params, op)
		}
	}
}

// schema describes the JSON of a type.
func (d *document) schema(t reflect.Type) object {
	text := reflect.TypeFor[encoding.TextMarshaler]()
	switch {
	case t == reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case t == reflect.TypeFor[json.RawMessage]():
		return object{}
	case t == reflect.TypeFor[Fields]():
		return d.scheduleFields()
	case t == reflect.TypeFor[scheduler.Rate]():
		integer := object{"type": "integer"}
		d.schemas["Rate"] = object{"type": "object", "properties": object{"n": integer, "per": object{"type": "string"}, "burst": integer}}
		return object{"$ref": "#/components/schemas/Rate"}
	case t.Implements(text) || reflect.PointerTo(t).Implements(text):
		return object{"type": "string"}
	case t.Implements(reflect.TypeFor[json.Marshaler]()):
		return object{"type": "object"}
	}
	switch t.Kind() {
	case reflect.Pointer:
		return d.schema(t.Elem())
	case reflect.String:
		return object{"type": "string"}
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.Float64:
		return object{"type": "number"}
	case reflect.Int, reflect.Uint64, reflect.Int64:
		return object{"type": "integer"}
	case reflect.Slice:
		return object{"type": "array", "items": d.schema(t.Elem())}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": d.schema(t.Elem())}
	case reflect.Struct:
		return object{"$ref": "#/components/schemas/" + d.named(t)}
	default:
		panic("a type that the API cannot have: " + t.String())
	}
}

// scheduleFields describes the fields of a schedule as the schema of schedule files does. None of them is needed for a change.
func (d *document) scheduleFields() object {
	const name = "Fields"
	if d.schemas[name] == nil {
		data, err := os.ReadFile("../internal/schedule/schedfile/schedules.schema.json")
		if err != nil {
			panic(err)
		}
		data = []byte(strings.NewReplacer(
			"#/$defs/schedule", "#/components/schemas/"+name, "#/$defs/step", "#/components/schemas/StepFields",
		).Replace(string(data)))
		var file struct {
			Defs map[string]object `json:"$defs"`
		}
		if err := json.Unmarshal(data, &file); err != nil {
			panic(err)
		}
		d.schemas[name] = object{"type": "object", "description": d.docs[name], "properties": file.Defs["schedule"]["properties"]}
		d.schemas["StepFields"] = file.Defs["step"]
	}
	return object{"$ref": "#/components/schemas/" + name}
}

// named describes a struct under its name.
func (d *document) named(t reflect.Type) string {
	if name := d.names[t]; name != "" {
		return name
	}
	name := strings.ToUpper(t.Name()[:1]) + t.Name()[1:]
	if d.schemas[name] != nil { // the root has a type of this name too
		name = "Scheduler" + name
	}
	d.names[t] = name
	schema := object{"type": "object"}
	d.schemas[name] = schema // before its fields, which may have the type itself
	if about := d.docs[t.Name()]; about != "" {
		schema["description"] = about
	}
	properties, required := object{}, []string{}
	d.fields(t, properties, &required)
	schema["properties"] = properties
	if len(required) > 0 {
		schema["required"] = required
	}
	return name
}

// fields describes the fields of a struct; those of embedded ones first, which others hide.
func (d *document) fields(t reflect.Type, properties object, required *[]string) {
	for f := range t.Fields() {
		if f.Anonymous {
			d.fields(f.Type, properties, required)
		}
	}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous || !f.IsExported() || name == "-" {
			continue
		}
		p := d.schema(f.Type)
		if about := d.docs[t.Name()+"."+f.Name]; about != "" {
			p["description"] = about
		}
		if properties[name] = p; !strings.Contains(options, "omit") {
			*required = append(*required, name)
		}
	}
}
