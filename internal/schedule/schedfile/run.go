package schedfile

import (
	"cmp"
	"errors"
	"maps"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/runspec"
)

// RunOptionFields holds the task, input and run options of a schedule or step.
type RunOptionFields struct {
	Pos       Pos
	Positions map[string]Pos // of each field's value

	Task    string
	Input   []byte // JSON
	Options runspec.OptionValues
}

// A WorkflowStep is one step of a schedule's workflow.
type WorkflowStep struct {
	RunOptionFields
	Name                    string
	From                    string   // step whose result is the input, if any
	Needs                   []string // additional dependencies
	Undo, Finally, Optional bool
	KeepDependents          bool
	RepeatWithNeeds         bool
}

// Has reports whether a field is present, even as null.
func (w *RunOptionFields) Has(field string) bool {
	_, ok := w.Positions[field]
	return ok
}

// At returns a field's file position, or its parent's if the field is absent.
func (w *RunOptionFields) At(field string) Pos {
	if p, ok := w.Positions[field]; ok {
		return p
	}
	return w.Pos
}

// FieldError wraps err with a field's name and position. It returns nil for nil.
func (w *RunOptionFields) FieldError(field string, err error) error {
	if err == nil {
		return nil
	}
	return &Error{Pos: w.At(field), Err: err, Field: field}
}

// runFields parses a mapping's task, input and run options into w. others holds the
// parsers for any additional keys.
func (p *parser) runFields(n *yaml.Node, w *RunOptionFields, others map[string]func(*yaml.Node)) {
	w.Pos, w.Positions, w.Options = p.pos(n), make(map[string]Pos), make(runspec.OptionValues)
	known := map[string]func(*yaml.Node){
		"task":  func(n *yaml.Node) { w.Task = p.text(n) },
		"input": func(n *yaml.Node) { w.Input = p.json(n) },
	}
	for _, f := range runspec.Fields {
		known[f.Name] = func(n *yaml.Node) { w.Options[f.Name] = f.Parse(yamlNodeDecoder{p, n}) }
	}
	maps.Copy(known, others)

	for name, read := range known {
		known[name] = func(n *yaml.Node) {
			at := p.pos(n)
			if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 {
				at.Column++ // skip the opening quote
			}
			w.Positions[name] = at
			if isNull(n) {
				w.Options[name] = nil // ignored unless it is a run option
				return
			}
			outer := p.field // "steps" while parsing a step
			p.field = cmp.Or(outer, name)
			read(n)
			p.warnIfMisleading(name, resolveAlias(n), w.Options[name])
			p.field = outer
		}
	}
	p.fields(n, known)
}

// warnIfMisleading warns about valid values that rarely mean what they appear to.
// option is the parsed value if the field is a run option.
func (p *parser) warnIfMisleading(field string, n *yaml.Node, option any) {
	switch field {
	case "attempts":
		if option == uint32(0) {
			p.warn(n, `attempts: 0 selects the default: write 1 for no retries, or "unlimited"`)
		}
	case "timeout":
		if option == int64(0) {
			p.warn(n, `timeout: 0 selects the default: write "none" for no timeout`)
		}
	case "id", "task", "queue", "tenant", "key":
		if strings.TrimSpace(n.Value) != n.Value {
			p.warn(n, "%s %.64q starts or ends with white space, which is part of the name", field, n.Value)
		}
	}
}

func (p *parser) step(n *yaml.Node) *WorkflowStep {
	s := new(WorkflowStep)
	p.runFields(n, &s.RunOptionFields, map[string]func(*yaml.Node){
		"name":     func(n *yaml.Node) { s.Name = p.text(n) },
		"from":     func(n *yaml.Node) { s.From = p.text(n) },
		"needs":    func(n *yaml.Node) { s.Needs = p.list(n) },
		"undo":     func(n *yaml.Node) { s.Undo = p.flag(n) },
		"finally":  func(n *yaml.Node) { s.Finally = p.flag(n) },
		"optional": func(n *yaml.Node) { s.Optional = p.flag(n) },

		"keep_dependents":   func(n *yaml.Node) { s.KeepDependents = p.flag(n) },
		"repeat_with_needs": func(n *yaml.Node) { s.RepeatWithNeeds = p.flag(n) },
	})
	if resolveAlias(n).Kind == yaml.MappingNode && (s.Name == "" || s.Task == "") {
		p.fail(n, errors.New("a step requires a name and a task"))
	}
	return s
}

type yamlNodeDecoder struct {
	p *parser
	n *yaml.Node
}

func (d yamlNodeDecoder) Is(keyword string) bool           { return resolveAlias(d.n).Value == keyword }
func (d yamlNodeDecoder) Text() string                     { return d.p.text(d.n) }
func (d yamlNodeDecoder) Bool() bool                       { return d.p.flag(d.n) }
func (d yamlNodeDecoder) Count() int                       { return d.p.count(d.n) }
func (d yamlNodeDecoder) Duration() time.Duration          { return d.p.duration(d.n) }
func (d yamlNodeDecoder) Number(low, high float64) float64 { return d.p.number(d.n, low, high) }
func (d yamlNodeDecoder) StringMap() map[string]string     { return d.p.stringMap(d.n) }
