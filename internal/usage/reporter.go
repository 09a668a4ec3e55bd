// Package usage reports calls and options that are valid, but probably do not do what the
// application intends.
package usage

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/store"
)

// The lint rules of warnings.
const (
	RuleValue  = "value"
	RuleOption = "option"
	RuleEffect = "effect" // a note, since the effect may be intended
)

// maxWarnings limits the warnings of one format, since an application may derive the names
// of its signals or streams from data.
const maxWarnings = 100

const (
	keyRule    = "rule"
	keyProblem = "problem"
)

// A Warning is one probable mistake.
type Warning struct {
	Rule, Text string

	cause cause
}

// A cause identifies a warning without the cost of formatting it.
type cause struct{ format, name, field string }

// A Reporter logs each warning of a scheduler, worker or client once, and keeps it for Lint.
// The zero value is ready for concurrent use.
type Reporter struct {
	Strict bool // a loss is an error; set it before the first use

	mu       sync.Mutex
	log      *slog.Logger // nil before Start
	warnings []Warning
	causes   map[cause]bool // of warnings
	counts   map[string]int // of warnings, by format
	enqueues *enqueueHistory
}

// Start logs the warnings so far, and later ones as they occur.
func (r *Reporter) Start(log *slog.Logger) {
	r.mu.Lock()
	earlier := r.warnings
	r.log = log
	r.mu.Unlock()

	for _, w := range earlier {
		w.logTo(log)
	}
}

// Accept returns the JSON of e after [Reporter.Loss], or the error of its encoding.
func (r *Reporter) Accept(format, name string, e payload.Encoded) ([]byte, error) {
	if err := r.Loss(format, name, e.Loss); err != nil {
		return nil, err
	}
	return e.JSON, e.Err
}

// Loss warns of a loss, unless it is nil. format, such as message.LintInputChanged, takes name and the loss.
// A strict reporter also returns an error that wraps [store.ErrInvalid].
func (r *Reporter) Loss(format, name string, loss *payload.Loss) error {
	if loss == nil {
		return nil
	}
	r.warn(RuleValue, cause{format, name, loss.Field}, name, loss)
	if r.Strict {
		return &lossError{loss}
	}
	return nil
}

// Option warns of an option, once for each format and name.
func (r *Reporter) Option(name, format string, args ...any) {
	r.warn(RuleOption, cause{format: format, name: name}, args...)
}

// Effect warns of the unintended effect of a call, once for each format and name. r may be nil.
func (r *Reporter) Effect(name, format string, args ...any) {
	if r != nil {
		r.warn(RuleEffect, cause{format: format, name: name}, args...)
	}
}

// isNew reports whether [Reporter.Effect] would warn, which saves the cost of a check.
func (r *Reporter) isNew(name, format string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isNewLocked(cause{format: format, name: name})
}

func (r *Reporter) warn(rule string, c cause, args ...any) {
	r.mu.Lock()
	if !r.isNewLocked(c) {
		r.mu.Unlock()
		return
	}
	c.name = strings.Clone(c.name)
	w, log := Warning{rule, fmt.Sprintf(c.format, args...), c}, r.log
	r.warnings = append(r.warnings, w)
	if r.causes == nil {
		r.causes, r.counts = make(map[cause]bool), make(map[string]int)
	}
	r.causes[c] = true
	r.counts[c.format]++
	r.mu.Unlock()

	w.collect()
	if log != nil {
		w.logTo(log)
	}
}

func (r *Reporter) isNewLocked(c cause) bool {
	return !r.causes[c] && r.counts[c.format] < maxWarnings
}

// Warnings returns the warnings in the order of their first occurrence.
func (r *Reporter) Warnings() []Warning {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.warnings)
}

// DryRun returns a copy of r that logs nothing.
func (r *Reporter) DryRun() *Reporter {
	r.mu.Lock()
	defer r.mu.Unlock()
	return &Reporter{Strict: r.Strict, warnings: slices.Clone(r.warnings), causes: maps.Clone(r.causes), counts: maps.Clone(r.counts)}
}

func (w Warning) logTo(log *slog.Logger) {
	log.Warn("probable mistake in the application", keyRule, w.Rule, keyProblem, w.Text)
}

// IsLoss reports whether err comes from [Reporter.Loss].
func IsLoss(err error) bool {
	_, is := errors.AsType[*lossError](err)
	return is
}

type lossError struct{ loss *payload.Loss }

func (e *lossError) Error() string { return "WithStrictValues: " + e.loss.String() }
func (*lossError) Unwrap() error   { return store.ErrInvalid }
