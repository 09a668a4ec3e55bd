package cron

import (
	"errors"
	"fmt"
)

// Sentinel errors for use with errors.Is.
var (
	// ErrSyntax is wrapped by [SyntaxError].
	ErrSyntax = errors.New("cron: not a valid expression")
	// ErrUnknownZone is wrapped by [ZoneError].
	ErrUnknownZone = errors.New("cron: unknown time zone")
	// ErrOption is wrapped by [OptionError].
	ErrOption = errors.New("cron: unknown option")
)

// Field identifies a field of an expression.
type Field uint8

// Fields, in expression order.
const (
	FieldExpression Field = iota // the expression as a whole
	FieldSecond
	FieldMinute
	FieldHour
	FieldDayOfMonth
	FieldMonth
	FieldDayOfWeek
	FieldYear
)

// String returns the name in snake case: "day_of_month".
func (f Field) String() string {
	names := [...]string{"expression", "second", "minute", "hour", "day_of_month", "month", "day_of_week", "year"}
	if int(f) >= len(names) {
		return fmt.Sprintf("field_%d", uint8(f))
	}
	return names[f]
}

// MarshalText implements [encoding.TextMarshaler].
func (f Field) MarshalText() ([]byte, error) { return []byte(f.String()), nil }

func (f Field) displayName() string {
	switch f {
	case FieldDayOfMonth:
		return "day-of-month"
	case FieldDayOfWeek:
		return "day-of-week"
	default:
		return f.String()
	}
}

// Kind is the machine-readable category of a [SyntaxError].
type Kind string

// Syntax error kinds.
const (
	KindEmpty            Kind = "empty"             // empty or only whitespace
	KindTooLong          Kind = "too_long"          // source or canonical form exceeds MaxLength
	KindFieldCount       Kind = "field_count"       // too few or too many fields
	KindBadChar          Kind = "bad_char"          // invalid character
	KindBadMacro         Kind = "bad_macro"         // unknown macro
	KindUnsupportedMacro Kind = "unsupported_macro" // recognized but unsupported macro
	KindBadDuration      Kind = "bad_duration"      // @every without a valid duration
	KindBadName          Kind = "bad_name"          // invalid name for the field
	KindOutOfRange       Kind = "out_of_range"      // number out of range
	KindBadRange         Kind = "bad_range"         // reversed or incomplete range
	KindBadStep          Kind = "bad_step"          // zero, non-numeric or misplaced step
	KindBadModifier      Kind = "bad_modifier"      // misplaced L, W, # or +
	KindBadQuestion      Kind = "bad_question"      // misplaced or missing ?
	KindBadHash          Kind = "bad_hash"          // H without a key, or with a malformed range
	KindShape            Kind = "syntax"            // other malformed input
)

// SyntaxError describes an invalid expression. It unwraps to ErrSyntax.
type SyntaxError struct {
	Expr  string // the source, truncated to MaxLength bytes
	Field Field  // the invalid field
	Pos   int    // byte offset of the error in Expr
	Kind  Kind   // error category
	Msg   string // human-readable description
	Hint  string // suggested fix, if any
}

// Error returns a message such as `cron: parse "0 25 * * *": hour at offset 2: 25 is
// outside 0-23`, followed by Hint if it is set.
func (e *SyntaxError) Error() string {
	s := fmt.Sprintf("cron: parse %q: %s at offset %d: %s", e.Expr, e.Field.displayName(), e.Pos, e.Msg)
	if e.Hint != "" {
		s += "; " + e.Hint
	}
	return s
}

// Unwrap returns ErrSyntax.
func (e *SyntaxError) Unwrap() error { return ErrSyntax }

// ZoneError reports an unknown or unsupported time zone. It unwraps to ErrUnknownZone.
type ZoneError struct {
	Zone string // the name as given
	Pos  int    // byte offset in the expression, or -1 if the zone was an option
	Msg  string // human-readable description
	Hint string // suggested fix, if any
}

// Error returns a message such as `cron: zone "Mars/Olympus": unknown zone`, followed
// by Hint if it is set.
func (e *ZoneError) Error() string {
	s := fmt.Sprintf("cron: zone %q: %s", e.Zone, e.Msg)
	if e.Hint != "" {
		s += "; " + e.Hint
	}
	return s
}

// Unwrap returns ErrUnknownZone.
func (e *ZoneError) Unwrap() error { return ErrUnknownZone }

// OptionError reports an unsupported option, typically one stored by a newer
// release. It unwraps to ErrOption.
type OptionError struct {
	Option string // "dialect" or "dst"
	Msg    string
}

// Error returns a message such as `cron: option dialect: unknown flags 0x8000`.
func (e *OptionError) Error() string { return "cron: option " + e.Option + ": " + e.Msg }

// Unwrap returns ErrOption.
func (e *OptionError) Unwrap() error { return ErrOption }
