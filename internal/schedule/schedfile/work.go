package schedfile

import (
	"cmp"
	"errors"
	"maps"
	"time"

	"go.yaml.in/yaml/v3"
)

// Work is what an entry says of the runs that it asks for: those of a schedule, or that of a step.
type Work struct {
	Pos    Pos
	Places map[string]Pos // of the values, by field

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

// A Step is one of those that a schedule has in the place of a task.
type Step struct {
	Work
	Name                    string
	From                    string   // the step whose result is its input; "" if it has an input of its own
	Needs                   []string // the steps that it waits for besides
	Undo, Finally, Optional bool
}

// Has reports whether a field is written, even as null.
func (w *Work) Has(field string) bool {
	_, ok := w.Places[field]
	return ok
}

// At returns where a field is written; where the entry begins if it is not.
func (w *Work) At(field string) Pos {
	if p, ok := w.Places[field]; ok {
		return p
	}
	return w.Pos
}

// work reads an entry that has other fields besides those of its runs.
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
				at.Column++ // of the text itself
			}
			w.Places[name] = at
			if p.nulls && follow(n).Tag == "!!null" {
				return
			}
			outer := p.field // of a schedule, if this is one of its steps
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
