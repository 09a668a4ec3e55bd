package schedfile

import (
	"cmp"
	"errors"
	"maps"
	"time"

	"go.yaml.in/yaml/v3"
)

// RunFields holds the task, input and run options of a schedule or step.
type Work struct {
	Pos    Pos
	Places map[string]Pos // of each field's value

	Task, Queue, Tenant, Key, Priority string
	Input                              []byte // JSON
	Timeout, ExpireAfter               time.Duration
	TotalTimeout                       time.Duration
	Exclusive                          bool
	Attempts                           uint32 // math.MaxInt32 is no bound
	Backoff, MaxBackoff                time.Duration
	BackoffFactor, BackoffJitter       float64
	Meta                               map[string]string
}

// A Step is one step of a schedule's workflow.
type Step struct {
	Work
	Name                    string
	From                    string   // step whose result is the input, if any
	Needs                   []string // additional dependencies
	Undo, Finally, Optional bool
}

// Has reports whether a field is present, even as null.
func (w *Work) Has(field string) bool {
	_, ok := w.Places[field]
	return ok
}

// At returns a field's position, or the entry's if the field is absent.
func (w *Work) At(field string) Pos {
	if p, ok := w.Places[field]; ok {
		return p
	}
	return w.Pos
}

// runFields parses a mapping of the run fields and the given others.
func (p *parser) work(n *yaml.Node, w *Work, others map[string]func(*yaml.Node)) {
	w.Pos, w.Places = p.pos(n), make(map[string]Pos)
	text := func(to *string) func(*yaml.Node) { return func(n *yaml.Node) { *to = p.text(n) } }
	span := func(to *time.Duration) func(*yaml.Node) { return func(n *yaml.Node) { *to = p.duration(n) } }
	known := map[string]func(*yaml.Node){
		"task": text(&w.Task), "queue": text(&w.Queue), "tenant": text(&w.Tenant), "key": text(&w.Key), "priority": text(&w.Priority),
		"timeout": func(n *yaml.Node) { w.Timeout = p.timeout(n) }, "total_timeout": span(&w.TotalTimeout), "expire_after": span(&w.ExpireAfter),
		"attempts": func(n *yaml.Node) { w.Attempts = p.attempts(n) }, "backoff": span(&w.Backoff), "max_backoff": span(&w.MaxBackoff),
		"backoff_factor": func(n *yaml.Node) { w.BackoffFactor = p.number(n, 1, 1e300) },
		"backoff_jitter": func(n *yaml.Node) { w.BackoffJitter = max(p.number(n, 0, 1), 1e-300) },
		"exclusive":      func(n *yaml.Node) { w.Exclusive = p.flag(n) },
		"input":          func(n *yaml.Node) { w.Input = p.json(n) },
		"meta":           func(n *yaml.Node) { w.Meta = p.texts(n) },
	}
	maps.Copy(known, others)

	for name, read := range known {
		known[name] = func(n *yaml.Node) {
			at := p.pos(n)
			if n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) != 0 {
				at.Column++ // skip the opening quote
			}
			w.Places[name] = at
			if p.nulls && follow(n).Tag == "!!null" {
				return
			}
			outer := p.field // "steps" while parsing a step
			p.field = cmp.Or(outer, name)
			read(n)
			p.field = outer
		}
	}
	p.fields(n, known)
}

func (p *parser) step(n *yaml.Node) *Step {
	s := new(Step)
	p.work(n, &s.Work, map[string]func(*yaml.Node){
		"name":     func(n *yaml.Node) { s.Name = p.text(n) },
		"from":     func(n *yaml.Node) { s.From = p.text(n) },
		"needs":    func(n *yaml.Node) { s.Needs = p.list(n) },
		"undo":     func(n *yaml.Node) { s.Undo = p.flag(n) },
		"finally":  func(n *yaml.Node) { s.Finally = p.flag(n) },
		"optional": func(n *yaml.Node) { s.Optional = p.flag(n) },
	})
	if follow(n).Kind == yaml.MappingNode && (s.Name == "" || s.Task == "") {
		p.fault(n, errors.New("a step has a name and a task"))
	}
	return s
}
