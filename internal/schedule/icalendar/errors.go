package icalendar

import "fmt"

// An Error describes an invalid iCalendar file.
type Error struct {
	Line  int    // 1-based, or 0 for the whole file
	Msg   string // never quotes the file
	Cause error  // optional; may quote the file
}

// Redacted returns the error without any of the file's contents.
func (e *Error) Redacted() error { return &Error{Line: e.Line, Msg: e.Msg} }

func (e *Error) Error() string {
	text := "iCalendar file: "
	if e.Line > 0 {
		text += fmt.Sprintf("line %d: ", e.Line)
	}
	text += e.Msg
	if e.Cause != nil {
		text += ": " + e.Cause.Error()
	}
	return text
}

// invalid returns an error that reports p's value as invalid. Call it only for standard
// iCalendar properties. [Error.Redacted] must hide all text from the file, but it keeps
// the property's name, so a custom name would leak.
func (p property) invalid(reason string) *Error {
	return &Error{Line: p.line, Msg: "invalid " + p.name + ": " + reason, Cause: fmt.Errorf("got %.64q", p.value)}
}
