package cron

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
)

// Concatenated three-letter names, in numeric order.
const (
	monthNames = "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC" // from 1
	dayNames   = "SUNMONTUEWEDTHUFRISAT"                // from 0
)

// number parses a decimal number, saturating at 1e9.
func number(s string) (n int, digits bool) {
	if s == "" {
		return 0, false
	}
	for i := range len(s) {
		c := s[i]
		if c < '0' || c > '9' {
			return 0, false
		}
		if n = n*10 + int(c-'0'); n > 1e9 {
			n = 1e9
		}
	}
	return n, true
}

// value parses and range-checks a number or name. Weekdays are returned as 0 to 7.
func (p *parser) value(w token) (int, bool) {
	if n, digits := number(w.text); digits {
		return p.inRange(w, n)
	}

	for i := range len(w.text) {
		if c := w.text[i] | 0x20; c < 'a' || c > 'z' {
			return 0, p.fail(KindShape, w.pos, fmt.Sprintf(message.CronBadValue, w.text), p.nameHint(w.text))
		}
	}

	if p.field == FieldMonth {
		if i := nameIndex(monthNames, w.text); i >= 0 {
			return i + 1, true
		}
	}
	if p.field == FieldDayOfWeek {
		if i := nameIndex(dayNames, w.text); i >= 0 {
			return i, true
		}
	}

	return 0, p.fail(KindBadName, w.pos, fmt.Sprintf(message.CronBadName, w.text), p.nameHint(w.text))
}

// inRange range-checks n and normalizes the dialect's weekday numbering.
func (p *parser) inRange(w token, n int) (int, bool) {
	lo, hi := p.field.bounds()
	shift := 0
	if p.field == FieldDayOfWeek {
		hi = 7
		if p.dialect.Has(quartzDays) {
			lo, shift = 1, 1
		}
	}
	if n < lo || n > hi {
		return 0, p.fail(KindOutOfRange, w.pos, fmt.Sprintf(message.CronOutOfRange, w.text, lo, hi), p.rangeHint(n))
	}
	return n - shift, true
}

// nameIndex returns the index of s among three-letter names, ignoring ASCII case, or -1.
func nameIndex(names, s string) int {
	if len(s) != 3 {
		return -1
	}
	a, b, c := s[0]&^0x20, s[1]&^0x20, s[2]&^0x20
	for i := 0; i < len(names); i += 3 {
		if names[i] == a && names[i+1] == b && names[i+2] == c {
			return i / 3
		}
	}
	return -1
}
