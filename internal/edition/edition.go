// Package edition lists the defaults that a program selects with scheduler.WithEdition.
//
// Code checks whether its process has a [Rule], and never compares years. An edition belongs
// to a process, and governs what that process accepts, declares and executes. The leader's
// edition decides nothing, so a rule that must outlive its process stores its effect.
package edition

import (
	"fmt"
	"slices"
	"strconv"
)

// A Rule is one default that an edition changes. Rules are never stored.
type Rule uint8

// The rules, which the manual describes under "Editions".
const (
	// UnlimitedWorkflowAttempts lifts the attempt limit of a workflow and its task steps,
	// unless the program chose one.
	UnlimitedWorkflowAttempts Rule = iota

	// RepeatedWorkGuard makes a replay that would repeat work wait for compatible code.
	RepeatedWorkGuard

	// DeferredSteps drops the ordinary steps that a handler declares while it exits to be
	// replayed, and gives deferred cleanup its latest input.
	DeferredSteps

	// BranchCancelsSteps cancels the task steps that a canceled branch waits for.
	BranchCancelsSteps

	// DefaultRetryStates makes a bulk retry without states select the same runs as it does over
	// HTTP.
	DefaultRetryStates

	// DeclaredChanges applies a declaration's change of a calendar, or of whether a schedule is paused.
	DeclaredChanges

	// RegisteredOptions takes the options that a task's definition leaves unset from the
	// registered task.
	RegisteredOptions

	// ContextCauses makes the cause of a handler's cancellation match an error of package context.
	ContextCauses

	// RetriedForbidden retries an HTTP task's 403 response if it has a Retry-After header.
	RetriedForbidden
	// CanceledHandlersCount makes the handler of a canceled or timed-out run count toward limits
	// and overlap policies until it returns.
	CanceledHandlersCount

	// ExplicitStorage requires a node to set a data directory, or to opt out of one explicitly.
	ExplicitStorage

	// RequiredTimeouts requires the task of each handler to have a timeout.
	RequiredTimeouts

	// ExplicitConsoleAccess requires a console to have credentials, or to allow local access
	// explicitly.
	ExplicitConsoleAccess

	// StrictOptions rejects an option that discards all or part of an earlier one.
	StrictOptions

	// LosslessInputs rejects an input that a JSON round trip would change.
	LosslessInputs

	// EnforcedMemoryLimit makes backpressure count the limit of a hidden parent cgroup, and a
	// limit that is lowered while the node runs.
	EnforcedMemoryLimit

	// UnfinishedLines logs a line of output that has stayed unfinished for a few seconds.
	UnfinishedLines

	// DetectedDeadlocks fails a deadlocked wait unless it has a deadline, also in a batch or
	// under a concurrency limit. A batch releases its worker slot while it waits.
	DetectedDeadlocks

	// ViableStandby makes a standby fail to start if its log store or schedule dependencies would
	// make its takeover fail.
	ViableStandby

	// DrainIsOutage applies CatchUpNone to the ticks that come due while a leader drains.
	DrainIsOutage

	ruleCount
)

// introduced holds the first edition that has each rule. A released edition never gains or
// loses one.
var introduced = [ruleCount]Edition{
	UnlimitedWorkflowAttempts: 2027,
	RepeatedWorkGuard:         2027,
	DeferredSteps:             2027,
	BranchCancelsSteps:        2027,
	DefaultRetryStates:        2027,
	DeclaredChanges:           2027,
	RegisteredOptions:         2027,
	ContextCauses:             2027,
	RetriedForbidden:          2027,
	CanceledHandlersCount:     2027,
	ExplicitStorage:           2027,
	RequiredTimeouts:          2027,
	ExplicitConsoleAccess:     2027,
	StrictOptions:             2027,
	LosslessInputs:            2027,
	EnforcedMemoryLimit:       2027,
	UnfinishedLines:           2027,
	DetectedDeadlocks:         2027,
	ViableStandby:             2027,
	DrainIsOutage:             2027,
}

// An Edition is a frozen set of rules, named by a year.
type Edition uint16

// None is the edition of a program that names none. It has no rules.
const None Edition = 0

// known lists the editions of this release, oldest first.
var known = [...]Edition{2027}

// Known returns the editions of this release, oldest first.
func Known() []Edition { return slices.Clone(known[:]) }

// Parse returns the edition of a year, or an error that lists the known ones.
func Parse(year int) (Edition, error) {
	for _, e := range known {
		if int(e) == year {
			return e, nil
		}
	}
	return None, fmt.Errorf("edition must be one of %v, got %d", known, year)
}

// ParseField is [Parse] for a field whose zero value selects [None].
func ParseField(year int) (Edition, error) {
	if year == 0 {
		return None, nil
	}
	return Parse(year)
}

// Has reports whether r applies under e.
func (e Edition) Has(r Rule) bool { return e >= introduced[r] }

// String returns the year, or "" for [None].
func (e Edition) String() string {
	if e == None {
		return ""
	}
	return strconv.Itoa(int(e))
}
