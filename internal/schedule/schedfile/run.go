package schedfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/escapement-go/scheduler/internal/inputlimit"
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
func (f *RunOptionFields) Has(field string) bool {
	_, ok := f.Positions[field]
	return ok
}

// At returns a field's position in the file. For an omitted field, it returns f.Pos.
func (f *RunOptionFields) At(field string) Pos {
	if p, ok := f.Positions[field]; ok {
		return p
	}
	return f.Pos
}

// FieldError wraps err with a field's name and position. It returns nil for nil.
func (f *RunOptionFields) FieldError(field string, err error) error {
	if err == nil {
		return nil
	}
	return &Error{Pos: f.At(field), Err: err, Field: field}
}

// parseRunFields parses a mapping's task, input and run options into run. others holds the
// parsers for any additional keys.
func (p *parser) parseRunFields(n *yaml.Node, run *RunOptionFields, others map[string]func(*yaml.Node)) {
	run.Pos, run.Positions, run.Options = p.pos(n), make(map[string]Pos), make(runspec.OptionValues)
	for _, e := range p.mappingEntries(n, p.duplicateField) {
		name, read := e.key.Value, others[e.key.Value]
		if read == nil && !slices.Contains(runFieldNames, name) {
			p.unknownField(n, e, slices.AppendSeq(slices.Clone(runFieldNames), maps.Keys(others)))
			continue
		}

		at := p.pos(e.value)
		if e.value.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 {
			at.Column++ // skip the opening quote
		}
		run.Positions[name] = at
		if isNull(e.value) {
			run.Options[name] = nil // ignored unless it is a run option
			continue
		}

		outer := p.field // "steps" while parsing a step
		p.field = cmp.Or(outer, name)
		if read != nil {
			read(e.value)
		} else {
			p.parseRunField(name, e.value, run)
		}
		p.warnIfMisleading(name, resolveAlias(e.value), run.Options[name])
		p.field = outer
	}
}

var runFieldNames = func() []string {
	names := []string{"task", "input"}
	for i := range runspec.AllFields {
		names = append(names, runspec.AllFields[i].Name)
	}
	return names
}()

// parseRunField parses one of runFieldNames.
func (p *parser) parseRunField(name string, n *yaml.Node, run *RunOptionFields) {
	switch name {
	case "task":
		run.Task = p.parseString(n)
	case "input":
		run.Input = p.encodePayload(n)
	default:
		f, _ := runspec.Lookup(name)
		if err := f.Check(runspec.OnSchedule); err != nil {
			p.fail(n, err)
			return
		}
		run.Options[name] = f.Parse(yamlNodeDecoder{p, n})
	}
}

// warnIfMisleading warns about valid values that rarely mean what they appear to.
// option is the parsed value if the field is a run option.
func (p *parser) warnIfMisleading(field string, n *yaml.Node, option any) {
	switch field {
	case "attempts":
		if option == uint32(0) {
			p.warn(n, `attempts: 0 selects the default: write 1 for no retries, or "unlimited"`)
		}
	case "timeout", "total_timeout", "expire_after":
		if option == int64(0) {
			p.warn(n, `%s: 0 selects the default: write "none" for no timeout`, field)
		}
	case "id", "task", "queue", "tenant", "key":
		if strings.TrimSpace(n.Value) != n.Value {
			p.warn(n, "%s %.64q starts or ends with white space, which is part of the name", field, n.Value)
		}
	}
}

// MinStepBytes is the least that a step adds to the payload in which a schedule stores it.
const MinStepBytes = len(`{"name":"a","task":"t"},`)

// maxSteps is the number of steps that fit in the largest payload.
const maxSteps = 1 << 20 / MinStepBytes

// CheckStepCount returns an error if no schedule can hold n steps.
func CheckStepCount(n int) error {
	if n > maxSteps {
		return fmt.Errorf("%d steps exceed the largest payload, which holds at most %d", n, maxSteps)
	}
	return nil
}

func (p *parser) parseSteps(n *yaml.Node) []*WorkflowStep {
	if err := CheckStepCount(len(resolveAlias(n).Content)); err != nil {
		p.fail(n, err)
		return nil
	}
	return parseList(p, n, p.parseStep)
}

func (p *parser) parseStep(n *yaml.Node) *WorkflowStep {
	s := new(WorkflowStep)
	p.parseRunFields(n, &s.RunOptionFields, map[string]func(*yaml.Node){
		"name":     func(n *yaml.Node) { s.Name = p.parseString(n) },
		"from":     func(n *yaml.Node) { s.From = p.parseString(n) },
		"needs":    func(n *yaml.Node) { s.Needs = parseList(p, n, p.parseString) },
		"undo":     func(n *yaml.Node) { s.Undo = p.parseBool(n) },
		"finally":  func(n *yaml.Node) { s.Finally = p.parseBool(n) },
		"optional": func(n *yaml.Node) { s.Optional = p.parseBool(n) },

		"keep_dependents":   func(n *yaml.Node) { s.KeepDependents = p.parseBool(n) },
		"repeat_with_needs": func(n *yaml.Node) { s.RepeatWithNeeds = p.parseBool(n) },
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
func (d yamlNodeDecoder) Text() string                     { return d.p.parseString(d.n) }
func (d yamlNodeDecoder) Bool() bool                       { return d.p.parseBool(d.n) }
func (d yamlNodeDecoder) Count() int                       { return d.p.parseCount(d.n) }
func (d yamlNodeDecoder) Duration() time.Duration          { return d.p.parseDuration(d.n) }
func (d yamlNodeDecoder) Number(low, high float64) float64 { return d.p.parseNumber(d.n, low, high) }
func (d yamlNodeDecoder) StringMap() map[string]string     { return parseMap(d.p, d.n, d.p.parseString) }

func (d yamlNodeDecoder) CountMap() map[string]int { return parseMap(d.p, d.n, d.p.parseCount) }

func (d yamlNodeDecoder) ListMap() map[string][]string {
	lists := make(map[string][]string)
	for _, e := range d.p.mappingEntries(d.n, d.p.duplicateKey) {
		switch {
		case resolveAlias(e.value).Kind == yaml.SequenceNode:
			lists[e.key.Value] = parseList(d.p, e.value, d.p.parseString)
		case isNull(e.value): // an unset variable must not match every value
			d.p.fail(e.value, fmt.Errorf("got null for label %.64q; list its values, or write [] for any", e.key.Value))
		default:
			lists[e.key.Value] = []string{d.p.parseString(e.value)}
		}
	}
	if d.p.field != "steps" && !fitsEntry(lists) { // steps are stored as JSON
		d.p.fail(d.n, fmt.Errorf("the labels exceed %d bytes, counting a name once for each of its values", inputlimit.EntryBytes))
	}
	return lists
}

// fitsEntry reports whether labels may fit in a log entry. Encoding them to find out can take
// sixty times the memory of their text.
func fitsEntry(labels map[string][]string) bool {
	var size int64
	for name, values := range labels {
		distinct := slices.Compact(slices.Sorted(slices.Values(values)))
		size += int64(len(name)) * int64(len(distinct))
	}
	return size <= inputlimit.EntryBytes
}
