// Package health gives each problem in a node's health report an identity: a
// kind and a subject. Alerts, their suppression and their translation depend on
// that identity, so the English text can be reworded.
//
// To report a new problem, add its text to package message, define its kind in
// kinds.go, and call [Definition.New]. Pass a nested message as a [Detail].
package health

import (
	"cmp"
	"slices"
	"strings"
)

// A Problem is one entry of a health report. Nodes exchange it as JSON.
type Problem struct {
	Kind     string   `json:"kind"` // empty if it came from [FromReason]
	Subject  string   `json:"subject,omitempty"`
	Severity Severity `json:"severity"`
	Reason   string   `json:"reason"` // the English text

	Text Text `json:"structure,omitzero"` // Reason, for translation

	Run string `json:"run,omitempty"` // the ID of an affected run, if one is known
}

// Severity says whether a problem needs an operator.
type Severity string

// The severities.
const (
	Error   Severity = "error"   // the node is not ready
	Warning Severity = "warning" // the node works, but something needs attention
	Info    Severity = "info"    // expected, and raises no alert
)

// A Resource is the type of thing that a problem concerns.
type Resource uint8

// For every resource but Self and Cluster, the subject of a problem is its name or ID.
const (
	Self Resource = iota // the reporting node; a subject may tell several such problems apart
	Peer
	Task
	Schedule
	Queue
	Run
	Cluster // every node reports it
	Site    // the subject is its name, which a slash and details may follow
)

// A Definition binds a kind of problem to its text.
type Definition struct {
	id       string
	severity Severity
	resource Resource
	format   string
}

var definitions = make(map[string]*Definition) // by ID

// define registers a kind. If a kind has several texts, their IDs are "kind/variant".
func define(id string, severity Severity, resource Resource, format string) *Definition {
	d := &Definition{id, severity, resource, format}
	if definitions[id] != nil {
		panic("health: duplicate definition " + id)
	}
	definitions[id] = d
	return d
}

// Kind returns the name that identifies d's problems in the public API.
func (d *Definition) Kind() string {
	kind, _, _ := strings.Cut(d.id, "/")
	return kind
}

// New returns a problem whose text is d's format applied to args. The subject must
// stay the same while the problem lasts, and may be empty if the resource is [Self].
func (d *Definition) New(subject string, args ...any) Problem {
	text := newText(d.id, d.format, args)
	return Problem{Kind: d.Kind(), Subject: subject, Severity: d.severity, Reason: text.English, Text: text}
}

// With returns p with a further message of detailIDs, which takes no arguments, after
// its text.
func (p Problem) With(advice string) Problem {
	p.Text = Join(p.Text, Plain(advice))
	p.Reason = p.Text.English
	return p
}

// Is reports whether p has the kind of d.
func (p Problem) Is(d *Definition) bool { return p.Kind == d.Kind() }

// Blames reports whether p names a schedule or task as the cause of trouble, or as its
// victim. All nodes report it, and only an alert with the same error can replace it.
func (p Problem) Blames() bool {
	return p.Urgent() && p.Subject != "" || slices.ContainsFunc(blaming, p.Is)
}

// HasText reports whether p has the kind and the variant of d.
func (p Problem) HasText(d *Definition) bool { return p.Text.first().ID == d.id }

// Guessed reports whether p may be normal for its task, so that an objective makes it a notice.
func (p Problem) Guessed() bool { return slices.ContainsFunc(guessed, p.Is) }

// Urgent reports whether p's cause may kill the process, so that its alert cannot wait.
func (p Problem) Urgent() bool { return slices.ContainsFunc(urgent, p.Is) }

// Diagnostic reports whether p's text is the scheduler's own, apart from quotations. Other
// problems may contain an application's error.
func (p Problem) Diagnostic() bool { return slices.ContainsFunc(diagnostics, p.Is) }

// About returns the resource that p concerns, and its name. A kind that only a later
// release defines concerns [Self].
func (p Problem) About() (resource Resource, name string) {
	if p.Kind == "" {
		return resourceIn(p.Reason)
	}
	for _, d := range definitions {
		if p.Is(d) {
			return d.resource, p.Subject
		}
	}
	return Self, p.Subject
}

// Key identifies p for as long as it lasts, on every node and in every release.
func (p Problem) Key() string {
	if key, ok := p.releasedKey(); ok {
		return key
	}
	return p.Kind + "\x00" + p.Subject
}

// Reasons returns the text of each problem.
func Reasons(problems []Problem) (reasons []string) {
	for _, p := range problems {
		reasons = append(reasons, p.Reason)
	}
	return reasons
}

// MaxListed is the number of problems of one kind that [Summarize] keeps.
const MaxListed = 10

// Summarize sorts problems and keeps the first ten. It counts the rest in a problem
// of definition more, whose subject is that definition's variant.
func Summarize(problems []Problem, more *Definition) []Problem {
	return SummarizeSample(problems, 0, more)
}

// SummarizeSample is like [Summarize] for a list that already omits some problems.
func SummarizeSample(problems []Problem, omitted int, more *Definition) []Problem {
	slices.SortFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Reason, b.Reason) })
	kept := min(len(problems), MaxListed)
	if n := len(problems) - kept + omitted; n > 0 {
		_, variant, _ := strings.Cut(more.id, "/")
		problems = append(problems[:kept], more.New(variant, n))
	}
	return problems
}
