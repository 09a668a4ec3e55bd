// Package setting lets a validation error name a setting as its user wrote it: as a
// Go option or field, or as a flag or variable of "escapement serve".
package setting

import (
	"errors"
	"fmt"
	"slices"
)

// A Name identifies a setting in the arguments of [Errorf].
type Name struct {
	Go       string // its name in errors for Go callers
	Variable string // its environment variable, without the prefix
}

// String returns the Go name.
func (n Name) String() string { return n.Go }

// A Source supplies settings from outside the program. Its methods take a [Name.Variable].
type Source interface {
	Get(variable string) string   // the value, or "" if it is not set
	Label(variable string) string // the flag or variable to name in an error
}

type namedError struct {
	error
	format string
	args   []any
}

func (e *namedError) Unwrap() error { return e.error }

// Errorf is like [fmt.Errorf], but [Relabel] can replace the arguments of type [Name].
// Relabel drops the text around the error, so it must be self-contained. Within one
// option, join it only with other results of Errorf.
func Errorf(format string, args ...any) error {
	return &namedError{fmt.Errorf(format, args...), format, args}
}

type relabeledError struct {
	error
	original error
}

func (e *relabeledError) Unwrap() error { return e.original }

// Relabel formats an error of scheduler.New, which joins its options' errors, with the
// labels of src. An option's error is unchanged if src supplied none of the settings that
// it names, since the option then came from Go code. The result wraps err.
func Relabel(err error, src Source) error {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return err
	}

	var lines []error
	for _, optionErr := range joined.Unwrap() {
		named := collect(optionErr)
		if !slices.ContainsFunc(named, func(e *namedError) bool { return e.concerns(src) }) {
			lines = append(lines, optionErr)
			continue
		}
		for _, e := range named {
			lines = append(lines, e.withLabels(src))
		}
	}
	return &relabeledError{errors.Join(lines...), err}
}

// collect returns the results of [Errorf] in err's tree.
func collect(err error) (named []*namedError) {
	switch e := err.(type) { //nolint:errorlint // errors.As would find only the first
	case *namedError:
		return []*namedError{e}
	case interface{ Unwrap() error }:
		return collect(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, cause := range e.Unwrap() {
			named = append(named, collect(cause)...)
		}
	}
	return named
}

func (e *namedError) concerns(src Source) bool {
	return slices.ContainsFunc(e.args, func(arg any) bool {
		name, ok := arg.(Name)
		return ok && src.Get(name.Variable) != ""
	})
}

func (e *namedError) withLabels(src Source) error {
	args := slices.Clone(e.args)
	for i, arg := range args {
		if name, ok := arg.(Name); ok {
			args[i] = src.Label(name.Variable)
		}
	}
	return fmt.Errorf(e.format, args...)
}
