package cron

import (
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// This file parses the day modifiers L, W and #. In the results, handled means
// that the item uses a modifier, and ok that it is valid.

func (p *parser) rejectModifiers(tok token) (handled, ok bool) {
	end := tok.text[len(tok.text)-1]
	if end != 'L' && end != 'W' {
		return false, false
	}
	if strings.Trim(tok.text, "0123456789LW") != "" {
		return false, false // a name such as JUL
	}
	return true, p.fail(KindBadModifier, tok.pos+len(tok.text)-1, fmt.Sprintf(message.CronModifierField, end), "")
}

// parseDayModifier parses the day-of-month forms L (last day), L-n, LW, L-nW, nL (day n
// or else the last) and nW (weekday nearest day n). handled is false if tok has none of these forms.
func (p *parser) parseDayModifier(tok token, inList bool) (n Node, handled, ok bool) {
	body, nearest := strings.CutSuffix(tok.text, "W")
	before, fromEnd := strings.CutPrefix(body, "L-")

	if nearest && inList && body != "W" {
		return nil, true, p.fail(KindBadModifier, tok.pos, message.CronWInList, "")
	}

	switch {
	case tok.text == "L":
		return Last{}, true, true
	case tok.text == "W":
		return nil, true, p.fail(KindBadModifier, tok.pos, message.CronWNoDay, fmt.Sprintf(message.HintUse, "15W"))
	case fromEnd || nearest && body == "L":
		n, ok = p.parseLastDay(tok, before, body == "L", nearest)
		return n, true, ok
	case !nearest:
		return p.parseDayOrLast(tok)
	case strings.ContainsAny(body, "-/*"):
		return nil, true, p.fail(KindBadModifier, tok.pos, message.CronWRange, "")
	}

	// The item is nW, or a word that ends in W.
	if _, digits := parseDigits(body); !digits {
		v, ok := p.parseValue(tok)
		return Value{v}, true, ok // parseValue has recorded the error
	}

	v, ok := p.parseValue(token{body, tok.pos})
	return NearestWeekday{Day: v}, true, ok
}

// parseDayOrLast parses nL. handled is false if tok has another form.
func (p *parser) parseDayOrLast(tok token) (n Node, handled, ok bool) {
	day, orLast := strings.CutSuffix(tok.text, "L")
	if _, digits := parseDigits(day); !orLast || !digits {
		return nil, false, false
	}
	if !p.dialect.Has(Ext) {
		return nil, true, p.fail(KindBadModifier, tok.pos, fmt.Sprintf(message.CronRequiresExt, tok.text), "")
	}
	v, ok := p.parseValue(token{day, tok.pos})
	return DayOrLast{v}, true, ok
}

// parseLastDay parses L-n (n days before the month's last day), and LW and L-nW
// (the weekday nearest to L or L-n).
func (p *parser) parseLastDay(tok token, before string, noOffset, nearest bool) (Node, bool) {
	if !p.dialect.Has(Ext) {
		return nil, p.fail(KindBadModifier, tok.pos, fmt.Sprintf(message.CronRequiresExt, tok.text), "")
	}

	v := 0
	if !noOffset {
		var digits bool
		v, digits = parseDigits(before)
		if !digits {
			return nil, p.fail(KindBadModifier, tok.pos+2, message.CronLNoOffset, message.HintLastOffset)
		}
		if v > 30 {
			return nil, p.fail(KindOutOfRange, tok.pos+2, fmt.Sprintf(message.CronOutOfRange, before, 0, 30), "")
		}
	}

	if nearest {
		return NearestWeekday{Day: v, Last: true}, true
	}
	return Last{Before: v}, true
}

// parseWeekdayModifier parses forms such as FRI#2 (second Friday), FRI#L or 5L (last
// Friday), and Quartz's bare L (Saturday). handled is false for any other form.
func (p *parser) parseWeekdayModifier(tok token, inList bool) (n Node, handled, ok bool) {
	day, nth, hasNth := strings.Cut(tok.text, "#")
	if hasNth {
		n, ok = p.parseNthWeekday(tok, day, nth, inList)
		return n, true, ok
	}

	switch end := tok.text[len(tok.text)-1]; {
	case tok.text == "L":
		if p.dialect.Has(quartzDays) && !inList {
			return Value{int(time.Saturday)}, true, true
		}
		return nil, true, p.fail(KindBadModifier, tok.pos, message.CronBareL, message.HintLastFriday)
	case end == 'W':
		return nil, true, p.fail(KindBadModifier, tok.pos+len(tok.text)-1, message.CronWField, message.HintWeekdays)
	case end == 'L':
		n, ok = p.parseLastWeekday(token{tok.text[:len(tok.text)-1], tok.pos}, inList)
		return n, true, ok
	}
	return nil, false, false
}

// parseNthWeekday parses the nth or last weekday of the month, as in FRI#2 and FRI#L.
func (p *parser) parseNthWeekday(tok token, day, nth string, inList bool) (Node, bool) {
	if p.dialect.Has(quartzDays) && inList {
		return nil, p.fail(KindBadModifier, tok.pos, message.CronQuartzNth, message.HintSeparateExpression)
	}
	if day == "" || strings.ContainsAny(day, "-*/") {
		return nil, p.fail(KindBadModifier, tok.pos, message.CronNthWeekday, message.HintNthWeekday)
	}

	v, ok := p.parseValue(token{day, tok.pos})
	if !ok {
		return nil, false
	}

	at := tok.pos + len(day) + 1
	if nth == "L" {
		return NthWeekday{time.Weekday(v % 7), LastWeek}, true
	}

	k, digits := parseDigits(nth)
	switch {
	case !digits:
		return nil, p.fail(KindBadModifier, at, message.CronNthNoNumber, message.HintNthWeekday)
	case k < 1 || k > 5:
		return nil, p.fail(KindOutOfRange, at, message.CronNthRange, message.HintLastOccurrence)
	}

	return NthWeekday{time.Weekday(v % 7), k}, true
}

// parseLastWeekday parses the weekday in a form such as 5L, the month's last Friday.
func (p *parser) parseLastWeekday(tok token, inList bool) (Node, bool) {
	if strings.ContainsAny(tok.text, "-*/") {
		return nil, p.fail(KindBadModifier, tok.pos, message.CronLWeekday, "")
	}
	v, ok := p.parseValue(tok)
	if !ok {
		return nil, false
	}
	if p.dialect.Has(quartzDays) && inList {
		return nil, p.fail(KindBadModifier, tok.pos, message.CronQuartzL, message.HintSeparateExpression)
	}
	return NthWeekday{time.Weekday(v % 7), LastWeek}, true
}
