package schedfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/runspec"
)

// ParseFields parses a partial schedule from a JSON object. A field set to null
// gets its zero value, but [Schedule.Has] still reports it as present. The returned
// error wraps one [*Error] per problem.
func ParseFields(name string, data []byte) (*Schedule, error) {
	p := &parser{name: name}
	switch {
	case len(data) > MaxBytes:
		return nil, &Error{Pos: Pos{name, 1, 1}, Err: fmt.Errorf("the schedule definition exceeds %d bytes", MaxBytes)}
	case countEntries(data, true) > MaxEntries:
		return nil, p.errorAfter(nil, errTooManyEntries)
	case !json.Valid(data):
		return nil, p.jsonSyntaxError(data)
	}

	root, err := p.jsonDocument(data, false)
	if err != nil {
		return nil, err
	}
	s := p.schedule(root)
	if err := Join(p.errs...); err != nil {
		return nil, err
	}
	return s, nil
}

// jsonSyntaxError returns the syntax error in data, with its position.
func (p *parser) jsonSyntaxError(data []byte) *Error {
	var none any
	err := json.Unmarshal(data, &none)
	at := 0
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = max(int(syntax.Offset)-1, 0)
	}
	if bytes.HasPrefix(data[at:], []byte("//")) || bytes.HasPrefix(data[at:], []byte("/*")) {
		return p.errorAfter(data[:at], errors.New("JSON does not allow comments: remove the comment"))
	}
	return p.errorAfter(data[:at], fmt.Errorf("want a JSON object: %w", err))
}

// A jsonNodeBuilder converts JSON to YAML nodes, so that both formats share a
// parser. The YAML library itself rejects some valid JSON and rounds long numbers.
type jsonNodeBuilder struct {
	data []byte
	dec  *json.Decoder
	file bool // data is a file rather than a single schedule

	at, line, begin int  // last value's offset, 0-based line, and line start
	tooDeep         bool // conversion stopped at MaxDepth
}

// jsonDocument returns the root node of data, which must be valid JSON.
func (p *parser) jsonDocument(data []byte, file bool) (*yaml.Node, error) {
	p.isJSON = true
	t := &jsonNodeBuilder{data: data, dec: json.NewDecoder(bytes.NewReader(data)), file: file}
	t.dec.UseNumber()
	root := t.value("", 1)
	if t.tooDeep {
		return nil, p.errorAfter(data[:t.at], errTooDeep)
	}
	return root, nil
}

func (t *jsonNodeBuilder) moveTo(at int) {
	for ; t.at < at; t.at++ {
		if t.data[t.at] == '\n' {
			t.line, t.begin = t.line+1, t.at+1
		}
	}
}

// rawTag marks a node whose value is encoded JSON.
const rawTag = "!json"

// rawFields lists the fields that may hold any JSON value. ParseFields preserves
// their key order, which affects the definition's hash.
var rawFields = map[string]bool{".input": true, ".custom.params": true, ".steps[].input": true}

// maxPath is the length at which field paths are truncated, so that a long key is
// not copied for every value below it. It exceeds every path in rawFields.
const maxPath = 32

// value converts the next JSON value. path identifies its field.
func (t *jsonNodeBuilder) value(path string, depth int) *yaml.Node {
	start := int(t.dec.InputOffset())
	start += len(t.data[start:]) - len(bytes.TrimLeft(t.data[start:], ":, \t\r\n"))
	t.moveTo(start)
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: t.line + 1, Column: t.at - t.begin + 1}

	if !t.file && rawFields[path] {
		var v json.RawMessage
		_ = t.dec.Decode(&v)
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
		t.tooDeep = depth > MaxDepth
		path = path[:min(len(path), maxPath)]
		for !t.tooDeep && t.dec.More() {
			inner := path + "[]"
			if v == '{' {
				key := t.value("", depth+1)
				n.Content, inner = append(n.Content, key), path+"."+key.Value
			}
			n.Content = append(n.Content, t.value(inner, depth+1))
		}
		_, _ = t.dec.Token() // closing delimiter
	case string:
		n.Tag, n.Value, n.Style = "!!str", v, yaml.DoubleQuotedStyle
	case nil:
		n.Tag, n.Value = "!!null", "null"
	case bool:
		n.Tag, n.Value = "!!bool", fmt.Sprint(v)
	default: // numbers are the only untagged scalars
		n.Value = fmt.Sprint(v)
	}
	return n
}

// ParseOption parses the value of one run option from well-formed JSON.
func ParseOption(f runspec.OptionField, data []byte) (any, error) {
	p := &parser{name: f.Name}
	root, err := p.jsonDocument(data, false)
	if err != nil {
		return nil, err
	}
	value := f.Parse(yamlNodeDecoder{p, root})
	if len(p.errs) > 0 {
		return nil, errors.Unwrap(p.errs[0]) // omit the position
	}
	return value, nil
}
