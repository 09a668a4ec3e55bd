package breakage

import (
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/engine/cron"
)

// Name returns the name of a problem: its code, followed by the task and whatever else
// identifies it. Applications store names, so neither codes nor their parts may change.
func Name(code string, parts ...string) string { return code + ":" + strings.Join(parts, ":") }

// FieldsName is like [Name] for a problem with sorted fields.
func FieldsName(code, subject string, fields []string) string {
	return Name(code, subject, strings.Join(fields, "+"))
}

// NewStep returns the name of the problem that a workflow of a task would run a new step before
// or in place of a recorded one.
func NewStep(task, step string) string { return Name("new-step", task, step) }

// ReplayError returns the name of the problem that a workflow of a task fails before it has
// reached its last recorded step.
func ReplayError(task string) string { return Name("replay-error", task) }

// Matches reports whether an accepted name covers that of a problem. One that ends in "*" is a prefix.
func Matches(accepted, name string) bool {
	prefix, open := strings.CutSuffix(accepted, "*")
	return name == accepted || open && strings.HasPrefix(name, prefix)
}

// Accept downgrades the problems that the names match to notes, which do not fail the check.
// Call it before [Tally.Add].
func (t *Tally) Accept(names ...string) {
	t.accepted = make(map[string]bool)
	for _, name := range names {
		t.accepted[name] = false
	}
}

// useAcceptances reports whether a name is accepted, and marks the acceptances that match it.
func (t *Tally) useAcceptances(name string) (accepted bool) {
	for pattern := range t.accepted {
		if Matches(pattern, name) {
			t.accepted[pattern], accepted = true, true
		}
	}
	return accepted
}

func (t *Tally) unusedAcceptances() (found []Finding) {
	for name, used := range t.accepted {
		if !used {
			found = append(found, Finding{Problem: Problem{
				Severity: cron.Warning, Rule: "acceptance",
				Cause:  fmt.Sprintf("the accepted name %q matches no finding", name),
				Remedy: "correct the name, or remove it so that it cannot hide a later fault",
			}})
		}
	}
	return found
}
