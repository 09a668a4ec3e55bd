package schedfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ParseFields reads some fields of an entry from a JSON object, as a change of a schedule has them. A field that is null is one
// that [Schedule.Has], and has no value. The error joins all faults, each an [*Error].
func ParseFields(name string, data []byte) (*Schedule, error) {
	p := &parser{name: name, nulls: true}
	switch {
	case len(data) > MaxBytes:
		return nil, &Error{Pos: Pos{name, 1, 1}, Err: fmt.Errorf("they have more than %d bytes", MaxBytes)}
	case !json.Valid(data):
		return nil, p.notJSON(data)
	}

	s := p.schedule(newTree(data, false).value(""))
	if err := errors.Join(p.faults...); err != nil {
		return nil, err
	}
	return s, nil
}

// notJSON says where a text is no JSON.
func (p *parser) notJSON(data []byte) error {
	var none any
	err := json.Unmarshal(data, &none)
	t := &tree{data: data}
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		t.moveTo(max(int(syntax.Offset)-1, 0))
	}
	return &Error{Pos: Pos{p.name, t.line + 1, t.at - t.begin + 1}, Err: fmt.Errorf("want a JSON object: %w", err)}
}

// A tree makes the nodes of YAML out of JSON, for the parser that files have too.
//
// The YAML library reads most of JSON, but not all as it is meant: it refuses some characters, and loses digits of long numbers.
type tree struct {
	data []byte
	dec  *json.Decoder
	file bool // it is a whole file, and not an entry

	at, line, begin int // the byte of the last value, its line from 0, and where that begins
}

// newTree returns the tree of a valid text.
func newTree(data []byte, file bool) *tree {
	t := &tree{data: data, dec: json.NewDecoder(bytes.NewReader(data)), file: file}
	t.dec.UseNumber()
	return t
}

// moveTo notes the place of a value. Values come in order, so no byte is looked at twice.
func (t *tree) moveTo(at int) {
	for ; t.at < at; t.at++ {
		if t.data[t.at] == '\n' {
			t.line, t.begin = t.line+1, t.at+1
		}
	}
}

// rawTag marks a node whose value is JSON as it was written.
const rawTag = "!json"

// raw are the fields of an entry that may have any value. It is kept as it is, since another order of its fields would be another input. In a
// file they are sorted, as in YAML: a program that writes the file again may have another order each time.
var raw = map[string]bool{".input": true, ".custom.params": true, ".steps[].input": true}

// value returns the next value, which is there: the text is valid. path names its field.
func (t *tree) value(path string) *yaml.Node {
	start := int(t.dec.InputOffset())
	start += len(t.data[start:]) - len(bytes.TrimLeft(t.data[start:], ":, \t\r\n"))
	t.moveTo(start)
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: t.line + 1, Column: t.at - t.begin + 1}

	if raw[strings.TrimPrefix(path, ".schedules[]")] {
		var v any = new(json.RawMessage)
		if t.file {
			v = new(any)
		}
		_ = t.dec.Decode(v)
		text, _ := json.Marshal(v) // without blanks, as all that is stored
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
		_, _ = t.dec.Token() // its end
	case string:
		n.Tag, n.Value, n.Style = "!!str", v, yaml.DoubleQuotedStyle
	case nil:
		n.Tag, n.Value = "!!null", "null"
	default: // a number or a truth value
		n.Value = fmt.Sprint(v)
	}
	return n
}
