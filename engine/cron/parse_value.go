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

// parseDigits parses a decimal number, saturating at 1e9.
func parseDigits(s string) (n int, digits bool) {
	for i := range len(s) {
		c := s[i]
		if c < '0' || c > '9' {
			return 0, false
		}
		n = int(min(int64(n)*10+int64(c-'0'), 1e9)) // int may have 32 bits
	}
	return n, s != ""
}

// parseValue parses and range-checks a number or name. Sunday is returned as 0 or 7.
func (p *parser) parseValue(tok token) (int, bool) {
	if n, digits := parseDigits(tok.text); digits {
		return p.checkRange(tok, n)
	}

	for i := range len(tok.text) {
		if c := tok.text[i] | 0x20; c < 'a' || c > 'z' {
			return 0, p.fail(KindShape, tok.pos, fmt.Sprintf(message.CronBadValue, tok.text), p.nameHint(tok.text))
		}
	}

	if p.field == FieldMonth {
		if i := nameIndex(monthNames, tok.text); i >= 0 {
			return i + 1, true
		}
	}
	if p.field == FieldDayOfWeek {
		if i := nameIndex(dayNames, tok.text); i >= 0 {
			return i, true
		}
	}

	return 0, p.fail(KindBadName, tok.pos, fmt.Sprintf(message.CronBadName, tok.text), p.nameHint(tok.text))
}

// checkRange range-checks n and normalizes the dialect's weekday numbering.
func (p *parser) checkRange(tok token, n int) (int, bool) {
	lo, hi := p.field.bounds()
	shift := 0
	if p.field == FieldDayOfWeek {
		hi = 7
		if p.dialect.Has(quartzDays) {
			lo, shift = 1, 1
		}
	}
	if n < lo || n > hi {
		return 0, p.fail(KindOutOfRange, tok.pos, fmt.Sprintf(message.CronOutOfRange, tok.text, lo, hi), p.rangeHint(n))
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
