// Package breakage counts the stored work that a release of an application would break.
package breakage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
)

// A Problem describes the fault of one stored item. The zero value means none. Its messages
// hold names, but no values.
type Problem struct {
	Name          string // see [Name]; empty if it cannot be accepted
	Severity      cron.Severity
	Rule          cron.Rule
	Task          string
	Cause, Remedy string
}

// Found reports whether p is a problem.
func (p Problem) Found() bool { return p.Cause != "" }

// A Kind is a kind of stored item.
type Kind string

// The kinds of items.
const (
	Run      Kind = "run"
	Step     Kind = "step"
	Schedule Kind = "schedule"
	Workflow Kind = "workflow"
)

// A Finding summarizes the items of one kind that have the same problem.
type Finding struct {
	Problem
	Kind    Kind
	Count   int
	Example string // the ID of the first one
}

// maxCauses limits the findings of one task, kind and severity. A cause has the names of
// fields or steps, which may differ for every item.
const maxCauses = 20

// A Tally groups problems into findings, in bounded memory. The zero value is empty.
type Tally struct {
	Examined, Skipped Counts

	accepted map[string]bool // whether each acceptance has matched
	findings map[findingKey]*Finding
	causes   map[findingKey]int // by a key without Cause and Remedy
}

type findingKey struct {
	Problem
	kind Kind
}

// Add counts an item that has the problem p, if any. It calls id only for an example.
func (t *Tally) Add(p Problem, kind Kind, id func() string) {
	if !p.Found() {
		return
	}
	if t.findings == nil {
		t.findings, t.causes = make(map[findingKey]*Finding), make(map[findingKey]int)
	}

	if accepted := t.useAcceptances(p.Name); accepted {
		p.Severity = cron.Note
	}

	key := findingKey{p, kind}
	if t.findings[key] == nil {
		group := findingKey{Problem{Severity: p.Severity, Rule: p.Rule, Task: p.Task}, kind}
		if t.causes[group]++; t.causes[group] > maxCauses {
			key.Name, key.Cause, key.Remedy = "", fmt.Sprintf(message.LintMoreCauses, p.Task), "correct those first, and check again"
		}
	}
	if t.findings[key] == nil {
		t.findings[key] = &Finding{Problem: key.Problem, Kind: kind, Example: id()}
	}
	t.findings[key].Count++
}

// Findings returns the findings, the most severe first, and then by task.
func (t *Tally) Findings() []Finding {
	all := t.unusedAcceptances()
	for _, f := range t.findings {
		all = append(all, *f)
	}
	slices.SortFunc(all, func(a, b Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Task, b.Task), cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return all
}
