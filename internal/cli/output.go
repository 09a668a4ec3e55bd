package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/escapement-go/scheduler/internal/cli/cmdline"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
)

// A tableRenderer renders a JSON document as rows of cells, which are then escaped and
// aligned. An empty row starts a new table.
type tableRenderer func(doc json.RawMessage) [][]string

// print writes a result to standard output as tables, or as JSON if --json is set.
func (a *app) print(result any, renderers ...tableRenderer) error {
	var doc bytes.Buffer
	enc := json.NewEncoder(&doc)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(result); err != nil {
		return err
	}
	if a.json {
		return a.printJSON(indent(doc.Bytes()))
	}

	rows := sections(renderers...)(doc.Bytes())
	var out bytes.Buffer
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		for i := range row {
			row[i] = cmdline.EscapeControls(row[i])
		}
		_, _ = fmt.Fprintln(w, strings.Join(row, "\t")) // buffer writes cannot fail
	}
	_ = w.Flush()
	_, err := out.WriteTo(a.Stdout)
	return err
}

// printJSON writes encoded JSON, escaping the control characters that JSON allows
// in strings. The decoded value is unchanged.
func (a *app) printJSON(doc string) error {
	var b strings.Builder
	for _, r := range doc {
		if r != '\n' && cmdline.IsControl(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	_, err := io.WriteString(a.Stdout, b.String())
	return err
}

// maxIndentDepth limits indentation, which multiplies a document's size by its depth.
const maxIndentDepth = 64

// indent indents a JSON document, unless it is too deeply nested.
func indent(doc []byte) string {
	var indented bytes.Buffer
	if runspec.NestedDeeper(doc, maxIndentDepth) || json.Indent(&indented, doc, "", "  ") != nil {
		return string(doc)
	}
	return indented.String()
}

// sections returns a renderer that separates the output of several by empty lines.
func sections(renderers ...tableRenderer) tableRenderer {
	return func(doc json.RawMessage) (rows [][]string) {
		for _, render := range renderers {
			rows = appendSection(rows, render(doc))
		}
		return rows
	}
}

func appendSection(rows, section [][]string) [][]string {
	if len(rows) > 0 && len(section) > 0 {
		rows = append(rows, nil)
	}
	return append(rows, section...)
}

// table returns a renderer for the JSON array or object at path, with one row per
// object. Each column is a field path, optionally preceded by "heading=".
func table(path string, columns ...string) tableRenderer {
	return func(doc json.RawMessage) [][]string {
		value := jsonPath(doc, path)
		if value == nil {
			return nil
		}
		items := jsonElements(value)
		rows := make([][]string, len(items)+1)
		for _, column := range columns {
			heading, field, _ := strings.Cut(column, "=")
			rows[0] = append(rows[0], strings.ToUpper(heading))
			for i, item := range items {
				rows[i+1] = append(rows[i+1], tableCell(item, cmp.Or(field, heading)))
			}
		}
		return rows
	}
}

// maxErrorWidth limits errors in tables, since they may contain stack traces.
const maxErrorWidth = 80

// shortenError returns the first line of an error. Of a long line it keeps mainly the
// end, where a wrapped error has its cause.
func shortenError(text string) string {
	const head = 20
	text, _, more := strings.Cut(text, "\n")
	if runes := []rune(text); len(runes) > maxErrorWidth {
		text = string(runes[:head]) + "..." + string(runes[len(runes)-(maxErrorWidth-head):])
	}
	if more {
		text += " ..."
	}
	return text
}

func tableCell(item json.RawMessage, field string) string {
	text := fieldText(field, jsonPath(item, field))
	switch {
	case field == "state" && string(jsonPath(item, "paused")) == "true" && text != "running": // a running attempt continues
		return "paused"
	case field == "clock_offset" && text != "-":
		offset, _ := time.ParseDuration(text) // the server formatted it
		return offset.Round(time.Millisecond).String()
	case field == "state" && string(jsonPath(item, "retrying")) == "true":
		return "retrying" // the name that --state uses
	case (field == "from" || field == "to") && text != "-": // a rounded bound could lie outside its range
		return strings.Trim(string(jsonPath(item, field)), `"`)
	case field == "attempt" && jsonPath(item, "site_attempt") != nil: // the hub counts one for all of a site's
		return tableCell(item, "site_attempt")
	case field == "error":
		return shortenError(text)
	}
	return text
}

// userFields names the fields that hold application data. The details renderer
// prints them as unmodified JSON.
var userFields = []string{"input", "result", "published", "meta"}

// details returns a renderer that lists an object's fields, one per line, except
// the omitted paths. Arrays of objects follow as tables.
func details(omit ...string) tableRenderer {
	return func(doc json.RawMessage) [][]string {
		var rows, tables [][]string
		var visit func(prefix string, object json.RawMessage)
		visit = func(prefix string, object json.RawMessage) {
			for _, name := range fieldNames(object) {
				path, value := prefix+name, jsonField(object, name)
				switch {
				case slices.Contains(omit, path):
				case slices.Contains(userFields, name):
					rows = append(rows, []string{path + ":", string(value)})
				case name == "error" && string(jsonField(object, "panicked")) == "true":
					rows = append(rows, stackRows(path+":", fieldText(name, value))...)
				case strings.HasSuffix(prefix, "requires.") && string(value) == "[]":
					rows = append(rows, []string{path + ":", "(any)"})
				case bytes.HasPrefix(value, []byte("{")):
					visit(path+".", value)
				case bytes.HasPrefix(value, []byte("[{")):
					tables = appendSection(tables, [][]string{{path + ":"}})
					tables = append(tables, table("", fieldNames(jsonElements(value)...)...)(value)...)
				default:
					label := path + ":"
					for _, item := range jsonElements(value) {
						rows, label = append(rows, []string{label, fieldText(name, item)}), ""
					}
				}
			}
		}
		visit("", doc)
		return appendSection(rows, tables)
	}
}

// stackRows gives each line of a panic and its stack a row, of which the first has the label.
func stackRows(label, text string) (rows [][]string) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' }) {
		rows = append(rows, []string{label, strings.ReplaceAll(line, "\t", "    ")})
		label = ""
	}
	return rows
}

// fieldText formats a field's value for display. It rewords "error" and "reason"
// fields to match the web console.
func fieldText(name string, value json.RawMessage) string {
	if name == "error" || name == "reason" {
		return message.Display(formatCell(value))
	}
	return formatCell(value)
}

// formatCell formats a JSON value for display. Times lose their fractional seconds.
func formatCell(value json.RawMessage) string {
	var text string
	if bytes.HasPrefix(value, []byte(`["`)) {
		var items []string
		for _, item := range jsonElements(value) {
			items = append(items, formatCell(item))
		}
		return strings.Join(items, ", ")
	}
	if json.Unmarshal(value, &text) != nil {
		text = string(value)
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t.Format(time.RFC3339)
	}
	return cmp.Or(text, "-")
}

// jsonPath returns the value in doc at a dotted path such as "a.b", or nil if there
// is none. An empty path returns doc itself.
func jsonPath(doc json.RawMessage, path string) json.RawMessage {
	for name := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '.' }) {
		doc = jsonField(doc, name)
	}
	return doc
}

func jsonField(object json.RawMessage, name string) json.RawMessage {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(object, &fields) // other values have no fields
	return fields[name]
}

// jsonElements returns a JSON array's elements. Any other non-null value is one element.
func jsonElements(value json.RawMessage) (items []json.RawMessage) {
	if value != nil && json.Unmarshal(value, &items) != nil {
		return []json.RawMessage{value}
	}
	return items
}

// fieldNames returns the distinct field names of JSON objects, in document order.
func fieldNames(objects ...json.RawMessage) (names []string) {
	for _, object := range objects {
		dec := json.NewDecoder(bytes.NewReader(object))
		for start, _ := dec.Token(); start == json.Delim('{') && dec.More(); {
			key, _ := dec.Token()
			if dec.Decode(new(json.RawMessage)) != nil {
				break
			}
			if name := fmt.Sprint(key); !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return names
}
