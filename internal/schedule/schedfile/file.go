package schedfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// MaxBytes is the maximum size of a schedule file.
const MaxBytes = 4 << 20

// Read reads up to limit+1 bytes of a regular file, so that the caller can detect
// an oversized one.
func Read(name string, limit int64) ([]byte, error) { return read(os.OpenFile, name, limit) }

// ReadWithin is like Read, but rejects paths and symlinks that escape dir.
func ReadWithin(dir, name string, limit int64) ([]byte, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	data, err := read(root.OpenFile, name, limit)
	return data, errors.Join(err, root.Close())
}

func read(open func(name string, flag int, perm os.FileMode) (*os.File, error), name string, limit int64) ([]byte, error) {
	f, err := open(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a FIFO would otherwise block
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	var data []byte
	if err == nil {
		data, err = io.ReadAll(io.LimitReader(f, limit+1))
	}
	return data, errors.Join(err, f.Close())
}

// A Pos is a position in a file. Lines and columns start at 1.
type Pos struct {
	File         string
	Line, Column int
}

// String returns "file:line:column".
func (p Pos) String() string { return fmt.Sprintf("%s:%d:%d", p.File, p.Line, p.Column) }

// An Error is a validation error with its position.
type Error struct {
	Pos   Pos
	Err   error
	Field string // the invalid schedule field, if there is exactly one
}

func (e *Error) Error() string { return fmt.Sprintf("%v: %v", e.Pos, e.Err) }

// Unwrap returns Err.
func (e *Error) Unwrap() error { return e.Err }

// A File is a parsed schedule file.
type File struct {
	OwnerAt    Pos
	Owner      string
	Generation uint64
	Prune      bool
	Schedules  []*Schedule
}

// A Schedule is an entry in a schedule file. Omitted fields are zero.
type Schedule struct {
	RunFields
	Steps []*Step // instead of a task

	Custom                  *Custom
	ID, Cron, Dialect       string
	Zone, DST, HashKey      string
	Every, After, Jitter    time.Duration
	Times                   []time.Time
	AfterAll                []string
	Start, End              time.Time
	Except                  []Except
	Overlap, CatchUp        string
	CatchUpAge, CatchUpPace time.Duration
	CatchUpCount, MaxRuns   int
	Paused                  bool
	Canary                  *Canary
	Note                    string
}

// Custom refers to a registered custom trigger.
type Custom struct {
	Name   string
	Params []byte // JSON, or nil
}

// Canary configures the gradual rollout of a change.
type Canary struct {
	Share      float64
	Failures   int
	MaxLatency time.Duration
	Runs       int
}

// Except is an exclusion. A valid one sets the fields of only one form.
type Except struct {
	Pos      Pos
	Days     []string
	Calendar string
	ICS      string // file path or inline data
	From, To time.Time
	Window   string // a cron expression
	Length   time.Duration
}

// Inline reports whether ICS holds iCalendar data rather than a path.
func (x *Except) Inline() bool { return strings.Contains(x.ICS, "BEGIN:VCALENDAR") }

// Parse parses a schedule file. The error joins [*Error] values.
func Parse(name string, data []byte) (*File, error) {
	p := &parser{name: name, anchors: make(map[*yaml.Node]int)}
	doc, err := p.document(data)
	if err != nil {
		return nil, err
	}

	f := new(File)
	p.fields(doc, map[string]func(*yaml.Node){
		"owner":      func(n *yaml.Node) { f.Owner, f.OwnerAt = p.text(n), p.pos(n) },
		"generation": func(n *yaml.Node) { f.Generation = uint64(p.count(n)) },
		"prune":      func(n *yaml.Node) { f.Prune = p.flag(n) },
		"schedules": func(n *yaml.Node) {
			for _, item := range p.items(n) {
				f.Schedules = append(f.Schedules, p.schedule(item, "id", "task"))
			}
		},
	})
	if err := errors.Join(p.errs...); err != nil {
		return nil, err
	}
	return f, nil
}

// document returns the root node of a YAML or JSON document.
func (p *parser) document(data []byte) (*yaml.Node, error) {
	if len(data) > MaxBytes {
		return nil, &Error{Pos: Pos{p.name, 1, 1}, Err: fmt.Errorf("the file has more than %d bytes", MaxBytes)}
	}
	if json.Valid(data) && utf8.Valid(data) { // encoding/json would replace invalid UTF-8; YAML rejects it
		return newJSONNodeBuilder(data, true).value(""), nil
	}
	dec := yaml.NewDecoder(bytes.NewReader(data))
	var doc, more yaml.Node
	switch err := dec.Decode(&doc); {
	case errors.Is(err, io.EOF):
		return nil, &Error{Pos: Pos{p.name, 1, 1}, Err: errors.New("the file is empty")}
	case err != nil:
		return nil, p.yamlSyntaxError(err)
	}

	switch err := dec.Decode(&more); {
	case err == nil:
		p.fail(&more, errors.New("only one YAML document is allowed"))
	case !errors.Is(err, io.EOF):
		return nil, p.yamlSyntaxError(err)
	}

	// Check the expanded size before following any alias.
	if p.expandedSize(&doc); len(p.errs) > 0 {
		return nil, p.errs[0]
	}
	timestampsToStrings(&doc)
	return doc.Content[0], nil
}

// timestampsToStrings keeps YAML from turning an input such as 2026-01-31 into
// 2026-01-31T00:00:00Z.
func timestampsToStrings(n *yaml.Node) {
	if n.Tag == "!!timestamp" {
		n.Tag = "!!str"
	}
	for _, child := range n.Content {
		timestampsToStrings(child)
	}
}

// A parser converts YAML nodes and collects all errors.
type parser struct {
	name    string
	nulls   bool   // allow null fields
	field   string // current top-level field of a schedule
	errs    []error
	anchors map[*yaml.Node]int // expanded size of each anchor
	aliased int                // total expanded size of the aliases so far
}

func (p *parser) pos(n *yaml.Node) Pos { return Pos{p.name, n.Line, n.Column} }

func (p *parser) fail(n *yaml.Node, err error) {
	p.errs = append(p.errs, &Error{Pos: p.pos(n), Err: err, Field: p.field})
}

// yamlSyntaxError extracts the line number from the YAML library's message.
func (p *parser) yamlSyntaxError(err error) error {
	at := Pos{p.name, 1, 1}
	var rest string
	if n, _ := fmt.Sscanf(err.Error(), "yaml: line %d: %s", &at.Line, &rest); n == 2 {
		_, text, _ := bytes.Cut([]byte(err.Error()), fmt.Appendf(nil, "line %d: ", at.Line))
		return &Error{Pos: at, Err: errors.New(string(text))}
	}
	return &Error{Pos: at, Err: err}
}

// schedule parses an entry and checks that the required fields are present.
func (p *parser) schedule(n *yaml.Node, required ...string) *Schedule {
	s := new(Schedule)
	text := func(to *string) func(*yaml.Node) { return func(n *yaml.Node) { *to = p.text(n) } }
	span := func(to *time.Duration) func(*yaml.Node) { return func(n *yaml.Node) { *to = p.duration(n) } }
	count := func(to *int) func(*yaml.Node) { return func(n *yaml.Node) { *to = p.count(n) } }
	moment := func(to *time.Time) func(*yaml.Node) { return func(n *yaml.Node) { *to = p.time(n) } }

	p.runFields(n, &s.RunFields, map[string]func(*yaml.Node){
		"id": text(&s.ID), "cron": text(&s.Cron), "dialect": text(&s.Dialect), "zone": text(&s.Zone), "dst": text(&s.DST), "hash_key": text(&s.HashKey),
		"every": span(&s.Every), "after": span(&s.After), "jitter": span(&s.Jitter), "start": moment(&s.Start), "end": moment(&s.End),
		"overlap": text(&s.Overlap), "catch_up": text(&s.CatchUp), "catch_up_age": span(&s.CatchUpAge),
		"catch_up_count": count(&s.CatchUpCount), "catch_up_pace": span(&s.CatchUpPace), "max_runs": count(&s.MaxRuns),
		"paused": func(n *yaml.Node) { s.Paused = p.flag(n) }, "note": text(&s.Note),
		"custom":    func(n *yaml.Node) { s.Custom = p.custom(n) },
		"canary":    func(n *yaml.Node) { s.Canary = p.canary(n) },
		"after_all": func(n *yaml.Node) { s.AfterAll = p.list(n) },
		"times": func(n *yaml.Node) {
			for _, item := range p.items(n) {
				s.Times = append(s.Times, p.time(item))
			}
		},
		"except": func(n *yaml.Node) {
			for _, item := range p.items(n) {
				s.Except = append(s.Except, p.except(item))
			}
		},
		"steps": func(n *yaml.Node) {
			for _, item := range p.items(n) {
				s.Steps = append(s.Steps, p.step(item))
			}
		},
	})
	for _, name := range required {
		if !s.Has(name) && n.Kind == yaml.MappingNode && !(name == "task" && s.Has("steps")) {
			p.fail(n, fmt.Errorf("the schedule has no %s", name))
		}
	}
	return s
}

func (p *parser) custom(n *yaml.Node) *Custom {
	c := new(Custom)
	p.fields(n, map[string]func(*yaml.Node){
		"name":   func(n *yaml.Node) { c.Name = p.text(n) },
		"params": func(n *yaml.Node) { c.Params = p.json(n) },
	})
	if c.Name == "" {
		p.fail(n, errors.New("the trigger has no name"))
	}
	return c
}

func (p *parser) canary(n *yaml.Node) *Canary {
	c := new(Canary)
	p.fields(n, map[string]func(*yaml.Node){
		"share":       func(n *yaml.Node) { c.Share = p.share(n) },
		"failures":    func(n *yaml.Node) { c.Failures = p.count(n) },
		"max_latency": func(n *yaml.Node) { c.MaxLatency = p.duration(n) },
		"runs":        func(n *yaml.Node) { c.Runs = p.count(n) },
	})
	if c.Share == 0 && n.Kind == yaml.MappingNode {
		p.fail(n, errors.New("canary share is required"))
	}
	return c
}

func (p *parser) except(n *yaml.Node) Except {
	x := Except{Pos: p.pos(n)}
	p.fields(n, map[string]func(*yaml.Node){
		"ics":      func(n *yaml.Node) { x.ICS = p.text(n) },
		"from":     func(n *yaml.Node) { x.From = p.time(n) },
		"to":       func(n *yaml.Node) { x.To = p.time(n) },
		"calendar": func(n *yaml.Node) { x.Calendar = p.text(n) },
		"window":   func(n *yaml.Node) { x.Window = p.text(n) },
		"length":   func(n *yaml.Node) { x.Length = p.duration(n) },
		"days":     func(n *yaml.Node) { x.Days = p.list(n) },
	})
	return x
}

// fields parses a mapping, rejecting unknown and duplicate keys.
func (p *parser) fields(n *yaml.Node, known map[string]func(*yaml.Node)) {
	if n = resolveAlias(n); n.Kind != yaml.MappingNode {
		p.fail(n, errors.New("want a mapping"))
		return
	}

	seen := make(map[string]bool)
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		read := known[key.Value]

		switch {
		case read == nil:
			p.fail(key, fmt.Errorf("unknown field %q", key.Value))
		case seen[key.Value]:
			p.fail(key, fmt.Errorf("duplicate field %q", key.Value))
		default:
			read(value)
		}
		seen[key.Value] = true
	}
}

// Nested aliases expand exponentially, so their total size is limited to maxAliased
// bytes. Each value counts as its length plus perValue.
const (
	maxAliased = 1 << 20
	perValue   = 16
)

// expandedSize estimates the size of n in bytes with all aliases expanded.
func (p *parser) expandedSize(n *yaml.Node) int {
	size := perValue + len(n.Value)
	if n.Kind == yaml.AliasNode {
		whole, closed := p.anchors[n.Alias]
		p.aliased += whole
		if !closed && len(p.errs) == 0 {
			p.fail(n, errors.New("the alias refers to itself"))
		}
		if p.aliased > maxAliased && len(p.errs) == 0 {
			p.fail(n, fmt.Errorf("YAML aliases expand to more than %d bytes", maxAliased))
		}
		size += whole
	}

	for _, child := range n.Content {
		size = min(size+p.expandedSize(child), maxAliased+1)
	}

	if n.Anchor != "" {
		p.anchors[n] = size
	}
	return size
}

func resolveAlias(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func (p *parser) items(n *yaml.Node) []*yaml.Node {
	if n = resolveAlias(n); n.Kind != yaml.SequenceNode {
		p.fail(n, errors.New("want a list"))
		return nil
	}
	return n.Content
}

// list parses a list of strings.
func (p *parser) list(n *yaml.Node) (all []string) {
	for _, item := range p.items(n) {
		all = append(all, p.text(item))
	}
	return all
}

func (p *parser) text(n *yaml.Node) string {
	if at := resolveAlias(n); at.Kind == yaml.ScalarNode && at.Tag != "!!null" {
		return at.Value
	}
	p.fail(n, errors.New("want a string"))
	return ""
}

func (p *parser) stringMap(n *yaml.Node) map[string]string {
	all := make(map[string]string)
	if n = resolveAlias(n); n.Kind != yaml.MappingNode {
		p.fail(n, errors.New("want a mapping"))
		return nil
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key := n.Content[i]
		if _, duplicate := all[key.Value]; duplicate {
			p.fail(key, fmt.Errorf("duplicate key %q", key.Value))
		}
		all[key.Value] = p.text(n.Content[i+1])
	}
	return all
}

func (p *parser) duration(n *yaml.Node) time.Duration {
	d, err := time.ParseDuration(p.text(n))
	if err != nil || d < 0 {
		p.fail(n, fmt.Errorf("%q is not a duration such as 90s or 1h30m", resolveAlias(n).Value))
	}
	return d
}

func (p *parser) time(n *yaml.Node) time.Time {
	t, err := time.Parse(time.RFC3339, p.text(n))
	if err != nil {
		p.fail(n, fmt.Errorf("%q is not a time such as 2026-01-31T09:00:00Z", resolveAlias(n).Value))
	}
	return t
}

func (p *parser) count(n *yaml.Node) int {
	v, err := strconv.ParseInt(p.text(n), 10, 32)
	if err != nil || v < 0 {
		p.fail(n, fmt.Errorf("%q is not a number from 0 to 2147483647", resolveAlias(n).Value))
	}
	return int(v)
}

func (p *parser) number(n *yaml.Node, low, high float64) float64 {
	v, err := strconv.ParseFloat(p.text(n), 64)
	if err != nil || !(v >= low && v <= high) {
		p.fail(n, fmt.Errorf("%q is not a number from %v to %v", resolveAlias(n).Value, low, high))
	}
	return v
}

func (p *parser) share(n *yaml.Node) float64 {
	v, err := strconv.ParseFloat(p.text(n), 64)
	if err != nil || !(v >= 0.001 && v <= 1) {
		p.fail(n, fmt.Errorf("%q is not a share from 0.001 to 1", resolveAlias(n).Value))
	}
	return v
}

func (p *parser) flag(n *yaml.Node) bool {
	var v bool
	if err := resolveAlias(n).Decode(&v); err != nil {
		p.fail(n, errors.New("want true or false"))
	}
	return v
}

// json encodes any value as JSON.
func (p *parser) json(n *yaml.Node) []byte {
	if n.Tag == rawTag {
		return []byte(n.Value)
	}
	if lossy := findLossyNumber(n); lossy != nil {
		p.fail(lossy, fmt.Errorf("the number %s would be altered by YAML: quote it", lossy.Value))
		return nil
	}
	var v any
	err := n.Decode(&v)
	var data []byte
	if err == nil {
		data, err = json.Marshal(v)
	}
	if err != nil {
		p.fail(n, fmt.Errorf("value cannot be encoded as JSON: %w", err))
	}
	return data
}

// findLossyNumber returns a number that YAML would alter, or nil. YAML reads 0042
// as 34 and 2026_01 as 202601, and rounds integers beyond 64 bits.
func findLossyNumber(n *yaml.Node) *yaml.Node {
	n = resolveAlias(n)
	whole := strings.Trim(n.Value, "-0123456789") == ""
	if n.Tag == "!!int" && !json.Valid([]byte(n.Value)) || n.Tag == "!!float" && whole {
		return n
	}
	for _, child := range n.Content {
		if lossy := findLossyNumber(child); lossy != nil {
			return lossy
		}
	}
	return nil
}
