package schedfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/yamllimit"
)

// ParseFields parses a partial schedule from a JSON object. A field set to null
// gets its zero value, but [RunOptionFields.Has] still reports it as present. The
// returned error wraps one [*Error] per problem.
func ParseFields(name string, data []byte) (*Schedule, error) {
	p := &parser{name: name}
	switch {
	case len(data) > MaxBytes:
		return nil, &Error{Pos: Pos{name, 1, 1}, Err: fmt.Errorf("the schedule definition exceeds %d bytes", MaxBytes)}
	case yamllimit.CountEntries(data, true) > MaxEntries:
		return nil, p.errorAfter(nil, errTooManyEntries)
	case !json.Valid(data):
		return nil, p.jsonSyntaxError(data)
	}

	root, err := p.parseJSON(data, false)
	if err != nil {
		return nil, err
	}
	s := p.parseSchedule(root)
	if err := Join(p.errs...); err != nil {
		return nil, err
	}
	return s, nil
}

func (p *parser) jsonSyntaxError(data []byte) *Error {
	var discard any
	err := json.Unmarshal(data, &discard)
	at := 0
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		at = max(int(syntax.Offset)-1, 0)
	}
	if bytes.HasPrefix(data[at:], []byte("//")) || bytes.HasPrefix(data[at:], []byte("/*")) {
		return p.errorAfter(data[:at], errors.New("JSON does not allow comments: remove the comment"))
	}
	return p.errorAfter(data[:at], fmt.Errorf("want a JSON object: %w", err))
}

// A jsonToYAMLConverter converts JSON to YAML nodes, so that both formats share a
// parser. The YAML library itself rejects some valid JSON and rounds long numbers.
// [json.Decoder.Token] would take half the time of loading a schedule.
type jsonToYAMLConverter struct {
	data   []byte
	rest   []byte // the part of data that is not converted yet
	isFile bool   // data is a file rather than a single schedule

	option *optionCompactor // nil unless data is one run option

	at, line, lineStart int  // last value's offset, 0-based line, and line start
	tooDeep             bool // conversion stopped at MaxDepth
}

// parseJSON returns the root node of data, which must be valid JSON.
func (p *parser) parseJSON(data []byte, isFile bool) (*yaml.Node, error) {
	return p.convert(&jsonToYAMLConverter{data: data, rest: data, isFile: isFile})
}

func (p *parser) convert(b *jsonToYAMLConverter) (*yaml.Node, error) {
	p.isJSON = true
	root := b.nextNode("", 1)
	if b.tooDeep {
		return nil, p.errorAfter(b.data[:b.at], yamllimit.ErrTooDeep)
	}
	return root, nil
}

func (b *jsonToYAMLConverter) moveTo(at int) {
	for ; b.at < at; b.at++ {
		if b.data[b.at] == '\n' {
			b.line, b.lineStart = b.line+1, b.at+1
		}
	}
}

// rawTag marks a node whose value is encoded JSON.
const rawTag = "!json"

// rawFields lists the schedule fields that may hold any JSON value. ParseFields keeps
// their key order, since reordering would make the schedule look changed.
var rawFields = map[string]bool{".input": true, ".custom.params": true, ".steps[].input": true}

// maxPath is the length at which JSON paths such as ".custom.params" are truncated, to
// avoid copying huge keys. Paths are only compared with the shorter ones in rawFields.
const maxPath = 32

// nextNode converts the next JSON value. path identifies its field.
func (b *jsonToYAMLConverter) nextNode(path string, depth int) *yaml.Node {
	first := b.peek()
	b.moveTo(len(b.data) - len(b.rest))
	n := &yaml.Node{Kind: yaml.ScalarNode, Line: b.line + 1, Column: b.at - b.lineStart + 1}

	if !b.isFile && rawFields[path] {
		var v json.RawMessage
		_ = json.NewDecoder(bytes.NewReader(b.rest)).Decode(&v)
		b.take(len(v))
		text, _ := json.Marshal(v) // stored JSON is always compact
		if n.Tag, n.Value = rawTag, string(text); n.Value == "null" {
			n.Tag = "!!null"
		}
		return n
	}

	switch first {
	case '{', '[':
		b.take(1)
		n.Kind = yaml.SequenceNode
		if first == '{' {
			n.Kind = yaml.MappingNode
		}
		b.tooDeep = depth > MaxDepth
		path = path[:min(len(path), maxPath)]
		for !b.tooDeep && b.peek() != '}' && b.peek() != ']' {
			inner := path + "[]"
			if first == '{' {
				key := b.nextNode("", depth+1)
				n.Content, inner = append(n.Content, key), path+"."+key.Value
			}
			n.Content = append(n.Content, b.nextNode(inner, depth+1))
		}
		b.take(1) // closing delimiter
	case '"':
		n.Tag, n.Value, n.Style = "!!str", b.takeString(), yaml.DoubleQuotedStyle
	case 'n':
		n.Tag, n.Value = "!!null", b.takeLiteral()
	case 't', 'f':
		n.Tag, n.Value = "!!bool", b.takeLiteral()
	default: // numbers are the only untagged scalars
		n.Value = b.takeLiteral()
	}
	if b.option != nil {
		return b.option.compact(n, depth)
	}
	return n
}

const jsonSeparators = ":, \t\r\n"

// peek skips separators, and returns the first byte of the next token.
func (b *jsonToYAMLConverter) peek() byte {
	b.rest = bytes.TrimLeft(b.rest, jsonSeparators)
	return b.rest[0]
}

func (b *jsonToYAMLConverter) take(n int) (token []byte) {
	token, b.rest = b.rest[:n], b.rest[n:]
	return token
}

func (b *jsonToYAMLConverter) takeLiteral() string {
	n := bytes.IndexAny(b.rest, jsonSeparators+"]}")
	if n < 0 {
		n = len(b.rest)
	}
	return string(b.take(n))
}

func (b *jsonToYAMLConverter) takeString() string {
	end := 1
	for ; b.rest[end] != '"'; end++ {
		if b.rest[end] == '\\' {
			end++
		}
	}
	quoted := b.take(end + 1)
	if !bytes.ContainsRune(quoted, '\\') && utf8.Valid(quoted) {
		return string(quoted[1:end])
	}

	var text string
	_ = json.Unmarshal(quoted, &text) // it is valid
	return text
}

// ParseOption parses the value of one run option from JSON.
func ParseOption(f runspec.RunOptionField, data []byte) (any, error) {
	p := &parser{name: f.Name}
	if !json.Valid(data) {
		return nil, p.jsonSyntaxError(data)
	}
	root, err := p.convert(&jsonToYAMLConverter{data: data, rest: data, option: new(optionCompactor)})
	if err != nil {
		return nil, err
	}
	return ParseOptionNode(f, root)
}

// ParseOptionNode is like [ParseOption] for a node of a YAML document that has passed
// a [yamllimit.Checker].
func ParseOptionNode(f runspec.RunOptionField, n *yaml.Node) (any, error) {
	p := &parser{name: f.Name}
	value := f.Parse(yamlNodeDecoder{p, n})
	if len(p.errs) > 0 {
		return nil, errors.Unwrap(p.errs[0]) // omit the position
	}
	return value, nil
}
