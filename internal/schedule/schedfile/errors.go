package schedfile

import (
	"bytes"
	"fmt"
	"strings"
)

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

// A Warning reports input that is accepted but probably not what its author meant.
type Warning struct {
	Pos      Pos
	Schedule string // ID, or "" for the file as a whole
	Text     string
}

// MaxReported is the number of errors that a message lists.
const MaxReported = 20

// maxErrors is the number of errors at which the parser stops reading lists.
const maxErrors = 50_000

// Join is like errors.Join, but its message lists only the first [MaxReported]
// errors and counts the rest. It flattens the results of earlier calls.
func Join(errs ...error) error {
	var all errorList
	for _, err := range errs {
		if list, ok := err.(*errorList); ok { //nolint:errorlint // flattening a wrapped list would drop its wrapper
			all = append(all, *list...)
		} else if err != nil {
			all = append(all, err)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return &all
}

type errorList []error

func (l *errorList) Unwrap() []error { return *l }

func (l *errorList) Error() string {
	var lines []string
	for _, err := range (*l)[:min(len(*l), MaxReported)] {
		lines = append(lines, err.Error())
	}
	switch more := len(*l) - MaxReported; {
	case len(*l) >= maxErrors:
		lines = append(lines, fmt.Sprintf("and at least %d more", more))
	case more > 0:
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

// errorAfter adds a line and column to err. prefix is the file's content up to the error.
func (p *parser) errorAfter(prefix []byte, err error) *Error {
	line, column := bytes.Count(prefix, []byte("\n"))+1, len(prefix)-bytes.LastIndexByte(prefix, '\n')
	return &Error{Pos: Pos{p.name, line, column}, Err: err}
}
