package schedfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ParseFields parses a partial schedule from a JSON object. A null field is present
// according to [Schedule.Has], with a zero value. The error joins [*Error] values.
func ParseFields(name string, data []byte) (*Schedule, error) {
	p := &parser{name: name, nulls: true}
	switch {
	case len(data) > MaxBytes:
		return nil, &Error{Pos: Pos{name, 1, 1}, Err: fmt.Errorf("the fields exceed %d bytes", MaxBytes)}
	case !json.Valid(data):
		return nil, p.jsonSyntaxError(data)
	}

	s := p.schedule(newJSONNodeBuilder(data, false).value(""))
	if err := errors.Join(p.errs...); err != nil {
		return nil, err
	}
	return s, nil
}

// jsonSyntaxError returns the syntax error in data, with its position.
func (p *parser) jsonSyntaxError(data []byte) error {
	var none any
	err := json.Unmarshal(data, &none)
	t := &jsonNodeBuilder{data: data}
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		t.moveTo(max(int(syntax.Offset)-1, 0))
	}
	return &Error{Pos: Pos{p.name, t.line + 1, t.at - t.begin + 1}, Err: fmt.Errorf("want a JSON object: %w", err)}
}

// A jsonNodeBuilder converts JSON to YAML nodes, so that both formats share a
// parser. The YAML library itself rejects some valid JSON and rounds long numbers.
type jsonNodeBuilder struct {
	data []byte
	dec  *json.Decoder
	file bool // data is a file rather than a single schedule

	at, line, begin int // last value's offset, 0-based line, and line start
}

// newJSONNodeBuilder requires valid JSON.
func newJSONNodeBuilder(data []byte, file bool) *jsonNodeBuilder {
	t := &jsonNodeBuilder{data: data, dec: json.NewDecoder(bytes.NewReader(data)), file: file}
	t.dec.UseNumber()
	return t
}

// moveTo advances the position to the given byte offset.
func (t *jsonNodeBuilder) moveTo(at int) {
	for ; t.at < at; t.at++ {
		if t.data[t.at] == '\n' {
			t.line, t.begin = t.line+1, t.at+1
		}
	}
}

// rawTag marks a node whose value is encoded JSON.
const rawTag = "!json"

// rawFields may hold any JSON value. Key order affects the definition's hash, so
// ParseFields preserves it. In files, keys are sorted as for YAML, because a
// generator may emit them in a different order each time.
var rawFields = map[string]bool{".input": true, ".custom.params": true, ".steps[].input": true}

// value converts the next JSON value. path identifies its field.
func (t *jsonNodeBuilder) value(path string) *yaml.Node {
	start := int(t.dec.InputOffset())
	start += len(t.data[start:]) - len(bytes.TrimLeft(t.data[start:], ":, \t\r\n"))
	t.moveTo(start)
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: t.line + 1, Column: t.at - t.begin + 1}

	if rawFields[strings.TrimPrefix(path, ".schedules[]")] {
		var v any = new(json.RawMessage)
		if t.file {
			v = new(any)
		}
		_ = t.dec.Decode(v)
		text, _ := json.Marshal(v) // stored JSON is always compact
		if n.Tag, n.Value = rawTag, string(text); n.Value == "null" {
			n.Tag = "!!null"
		}
		return n
	}

	switch token, _ := t.dec.Token(); v := token.(type) {
	case json.Delim:
		n.Kind = yaml.SequenceNode
		if v == '{' {
			n.Kind = yaml.MappingNode
		}
		for t.dec.More() {
			inner := path + "[]"
			if v == '{' {
				key := t.value("")
				n.Content, inner = append(n.Content, key), path+"."+key.Value
			}
			n.Content = append(n.Content, t.value(inner))
		}
		_, _ = t.dec.Token() // closing delimiter
	case string:
		n.Tag, n.Value, n.Style = "!!str", v, yaml.DoubleQuotedStyle
	case nil:
		n.Tag, n.Value = "!!null", "null"
	default: // number or boolean
		n.Value = fmt.Sprint(v)
	}
	return n
}
