package console

import (
	"encoding"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/test/golden"
)

// openapi.json is generated from the route table and the Go types and comments:
//
//	go test ./console -run OpenAPI -update
//
// Schema names derive from type names, even unexported ones, so renaming a request
// or response type breaks clients.
func TestOpenAPI_MatchesRouteTable(t *testing.T) {
	got, err := json.MarshalIndent(newDocument(t).build(), "", " ")
	if err != nil {
		t.Fatal(err)
	}
	got = append(got, '\n')
	const file = "dist/openapi.json"
	if *golden.Update {
		if err := os.WriteFile(file, got, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(withoutDescriptions(t, want), withoutDescriptions(t, got)); diff != "" {
		t.Errorf("%s is not up to date: go test ./console -run OpenAPI -update (-want +got):\n%s", file, diff)
	}
}

func TestOpenAPI_ReferencesResolve(t *testing.T) {
	data, err := json.Marshal(newDocument(t).build())
	if err != nil {
		t.Fatal(err)
	}
	root := withoutDescriptions(t, data)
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

// withoutDescriptions parses a document and drops its descriptions, so that
// rewording a comment does not fail the test.
func withoutDescriptions(t *testing.T, data []byte) any {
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

type object = map[string]any

// A document builds an OpenAPI 3.1 description, adding schemas as they are referenced.
type document struct {
	schemas object
	names   map[reflect.Type]string
	docs    map[string]string // keyed by "Type" or "Type.Field"
}

func newDocument(t *testing.T) *document {
	t.Helper()
	d := &document{schemas: object{}, names: make(map[reflect.Type]string), docs: make(map[string]string)}
	for _, dir := range []string{"..", "."} { // console types take precedence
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

// read collects the comments of types and fields.
func (d *document) read(n ast.Node) bool {
	decl, ok := n.(*ast.GenDecl)
	if !ok || decl.Tok != token.TYPE {
		return true
	}
	for _, spec := range decl.Specs {
		typ := spec.(*ast.TypeSpec)
		d.docs[typ.Name.Name] = plainText(decl.Doc.Text())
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
				d.docs[typ.Name.Name+"."+name.Name] = plainText(text)
			}
		}
	}
	return false
}

var operationID = regexp.MustCompile(`[^a-z]+`)

var (
	link           = regexp.MustCompile(`\[([A-Za-z.]+|docs/[^\]]+)\]`)
	linkDefinition = regexp.MustCompile(`(?m)^\[[^\]]+\]: \S+$`)
)

// plainText unwraps a comment and removes doc links.
func plainText(text string) string {
	text = linkDefinition.ReplaceAllString(text, "")
	return link.ReplaceAllString(strings.Join(strings.Fields(text), " "), "$1")
}

func (d *document) build() object {
	paths := object{}
	for _, r := range routes() {
		path := "/" + r.path
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path].(object)[strings.ToLower(r.method)] = d.operation(&r)
	}
	return withLimits(object{
		"openapi": "3.1.0",
		"info": object{
			"title": "Escapement", "version": "1", "license": object{"name": "Apache 2.0", "identifier": "Apache-2.0"},
			"description": "The scheduler's HTTP API. Paths are relative to api/v1 under the console's mount path. Changes to version 1 are additive. " +
				"In a request, x-max-bytes limits a string or any JSON value, and x-max-items a list or an object. Responses may exceed them.",
		},
		"servers": []object{{"url": ".", "description": "The directory from which this document is served"}},
		"paths":   paths,
		"components": object{"schemas": d.schemas, "securitySchemes": object{
			"password": object{"type": "http", "scheme": "basic"},
			"token":    object{"type": "http", "scheme": "bearer"},
		}},
		"security": []object{{"password": []any{}}, {"token": []any{}}, {}},
	})
}

func (d *document) operation(r *apiRoute) object {
	op := object{"summary": r.summary, "x-action": r.action, "operationId": operationID.ReplaceAllString(strings.ToLower(r.method)+"-"+r.path, "-")}
	var params []any
	d.input(r.in, &params, op)
	if r.method == http.MethodGet && !r.streams() {
		params = append(params, object{
			"name": "as_of", "in": "query", "schema": d.schema(reflect.TypeFor[time.Time]()),
			"description": "Return the state at this time; requires WithBackups",
		})
	}
	if r.forwarded() {
		params = append(params, object{"name": siteParam, "in": "query", "schema": object{"type": "string", "minLength": 1}, "description": "At a hub, forward the request to this site"})
	}
	op["parameters"] = slices.Concat(params, prefixParameters(params), headerParameters(r))

	response := object{"description": "Success"}
	switch r.out {
	case reflect.TypeFor[noContent]():
		response["description"] = "Done"
	case reflect.TypeFor[*streamResponse]():
		response["content"] = object{"text/event-stream": object{"schema": d.schema(reflect.TypeFor[Message]())}}
		switch r.path {
		case "backup":
			response["content"] = object{"application/octet-stream": object{}}
		case "export": // the event stream is never sent, but generated clients of released documents name it
			response["content"].(object)["application/octet-stream"] = object{}
		case "journal":
			response["content"] = object{"application/jsonl": object{}}
		case "runs/{id}/watch":
			response["content"] = object{"text/event-stream": object{"schema": d.schema(reflect.TypeFor[publishedState]())}}
		case "runs/{id}/streams/{name}":
			item := object{"schema": d.schema(reflect.TypeFor[runStreamItem]())}
			response["content"] = object{"application/jsonl": item, "text/event-stream": item}
		case "runs/{id}/log":
			line := object{"schema": d.schema(reflect.TypeFor[scheduler.LogLine]())}
			response["content"] = object{"application/jsonl": line, "text/event-stream": line, "text/plain": object{}}
		}
	default:
		response["content"] = object{"application/json": object{"schema": d.schema(r.out)}}
	}
	op["responses"] = object{
		"2XX":     response,
		"default": object{"description": "Error", "content": object{"application/problem+json": object{"schema": d.schema(reflect.TypeFor[Problem]())}}},
	}
	if r.scans {
		op["responses"].(object)["202"] = object{
			"description": "Still reading schedules; sent only to a request with the header Prefer or Escapement-Scan",
			"content":     object{"application/json": object{"schema": d.schema(reflect.TypeFor[scanProgress]())}},
		}
	}
	if r.path == "health" {
		op["responses"].(object)["503"] = object{"description": "Unhealthy", "content": response["content"]}
	}
	return op
}

// input describes the parameters and body of a route input.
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
		if name, ok := f.Tag.Lookup("exact"); ok {
			*params = append(*params, object{
				"name": name, "in": "query", "schema": d.schema(f.Type), "explode": true,
				"description": "like " + f.Tag.Get("query") + ", but each value is one name, even if it has commas",
			})
		}
		if _, ok := f.Tag.Lookup("body"); ok {
			op["requestBody"] = object{"content": object{"application/json": object{"schema": d.bodySchema(f.Type)}}}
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
	case t == reflect.TypeFor[json.RawMessage](), t == reflect.TypeFor[any]():
		return object{}
	case t == reflect.TypeFor[Fields]():
		return d.scheduleFields()
	case t == reflect.TypeFor[scheduler.Resources]():
		return d.schema(reflect.TypeFor[map[string]int]())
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
		return object{"$ref": "#/components/schemas/" + d.registerSchema(t)}
	default:
		panic("unsupported API type: " + t.String())
	}
}

// scheduleFields reuses the schedule file schema, with every field optional.
func (d *document) scheduleFields() object {
	const name = "Fields"
	if d.schemas[name] == nil {
		data, err := os.ReadFile("../internal/schedfile/schedules.schema.json")
		if err != nil {
			panic(err)
		}
		data = []byte(strings.NewReplacer(
			"#/$defs/schedule", "#/components/schemas/"+name, "#/$defs/step", "#/components/schemas/StepFields",
		).Replace(string(data)))
		// Responses share this schema and never contain null, so keep their types plain.
		data = regexp.MustCompile(`\[\s*("\w+"),\s*"null"\s*\]|,\s*"?null\b"?|"patternProperties": \{[^}]*\}\s*\},`).ReplaceAll(data, []byte("$1"))
		var file struct {
			Defs map[string]object `json:"$defs"`
		}
		if err := json.Unmarshal(data, &file); err != nil {
			panic(err)
		}
		d.schemas[name] = object{"type": "object", "description": d.docs[name], "properties": file.Defs["schedule"]["properties"]}
		// New dialects are added over time, so generated clients must not validate the name.
		delete(file.Defs["schedule"]["properties"].(map[string]any)["dialect"].(map[string]any), "pattern")
		d.schemas["StepFields"] = file.Defs["step"]
	}
	return object{"$ref": "#/components/schemas/" + name}
}

// releasedSchemaNames lists the types whose published schema has a different name.
var releasedSchemaNames = map[string]string{
	"backfillRequest":        "Backfill",
	"bulkOptions":            "Bulk",
	"calendarDefinition":     "Calendar",
	"calendarExclusion":      "CalendarPart",
	"enqueueManyRequest":     "Submissions",
	"enqueueRequest":         "Submission",
	"queueLimitsPatch":       "QueueBounds",
	"restoreScheduleRequest": "BringBack",
	"rollbackRequest":        "Rollback",
	"tenantLimits":           "TenantBounds",
	"triggerPreviewRequest":  "TriggerQuestion",
}

// registerSchema registers a struct as a component and returns its name.
func (d *document) registerSchema(t reflect.Type) string {
	if name := d.names[t]; name != "" {
		return name
	}
	name := strings.ToUpper(t.Name()[:1]) + t.Name()[1:]
	if released := releasedSchemaNames[t.Name()]; released != "" {
		name = released
	}
	if d.schemas[name] != nil { // name collision with the root package
		name = "Scheduler" + name
	}
	d.names[t] = name
	schema := object{"type": "object"}
	d.schemas[name] = schema // register first, since the type may be recursive
	if about := d.docs[t.Name()]; about != "" {
		schema["description"] = strings.Replace(about, t.Name(), name, 1)
	}
	properties, required := object{}, []string{}
	d.fields(t, properties, &required)
	if t == reflect.TypeFor[enqueueRequest]() {
		for _, f := range runspec.FieldsFor(runspec.OnRun) {
			properties[f.Name] = submissionSchema(f, properties[f.Name] != nil)
		}
	}
	if t == reflect.TypeFor[optionChanges]() {
		for _, option := range runspec.Changeable {
			properties[option] = changeSchema(option)
		}
	}
	schema["properties"] = properties
	if len(required) > 0 {
		schema["required"] = required
	}
	return name
}

// changeSchema returns the schema of an option of a stored run, to which no default applies.
func changeSchema(option string) object {
	f, _ := runspec.Lookup(option)
	schema := f.Schema()
	text := strings.Replace(f.Description, "those of the task", "those of the run", 1)
	if f.Kind != runspec.KindLabels && f.Kind != runspec.KindAmounts {
		text, _, _ = strings.Cut(text, ". ")
	}
	schema["description"] = strings.TrimSuffix(text, ".") + "."
	if limit, ok := deadlineOptions[option]; ok {
		schema["description"] = limit + ` "none" removes it. A deadline keeps its starting point; a new one counts from now, or from the due time if that is later.`
	}
	return schema
}

// deadlineOptions describes the options that a change does not always count from the enqueue.
var deadlineOptions = map[string]string{
	"expire_after":  "Time limit for the run to start.",
	"total_timeout": "Time limit for the whole run, including retries.",
}

// submissionSchema returns the schema of a run option. Those of typedOptions were released
// without constraints, and adding one would change the types of generated clients.
func submissionSchema(f runspec.RunOptionField, typed bool) object {
	schema := f.Schema()
	if !typed {
		return schema
	}
	if f.Kind == runspec.KindChoice {
		schema["type"] = "string"
		schema["description"] = f.Description + " One of " + strings.Join(f.Choices, ", ") + "."
	}
	for _, keyword := range []string{"enum", "minimum", "pattern"} {
		delete(schema, keyword)
	}
	return schema
}

// fields adds embedded fields first, so that outer ones shadow them.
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
