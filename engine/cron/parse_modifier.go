package cron

import (
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// This file parses the day modifiers L, W and #. In the results, done means that
// the item uses a modifier, and ok that it is valid.

func (p *parser) rejectModifiers(w token) (done, ok bool) {
	end := w.text[len(w.text)-1]
	if end != 'L' && end != 'W' {
		return false, false
	}
	if strings.Trim(w.text, "0123456789LW") != "" {
		return false, false // a name such as JUL
	}
	return true, p.fail(KindBadModifier, w.pos+len(w.text)-1, fmt.Sprintf(message.CronModifierField, end), "")
}

// specialDay parses the day-of-month forms L, L-n, LW, L-nW and nW.
func (p *parser) specialDay(w token, inList bool) (n Node, done, ok bool) {
	body, nearest := strings.CutSuffix(w.text, "W")
	before, fromEnd := strings.CutPrefix(body, "L-")

	if nearest && inList && body != "W" {
		return nil, true, p.fail(KindBadModifier, w.pos, message.CronWInList, "")
	}

	switch {
	case w.text == "L":
		return Last{}, true, true
	case w.text == "W":
		return nil, true, p.fail(KindBadModifier, w.pos, message.CronWNoDay, fmt.Sprintf(message.HintUse, "15W"))
	case fromEnd || nearest && body == "L":
		n, ok = p.fromLast(w, before, body == "L", nearest)
		return n, true, ok
	case !nearest:
		return nil, false, false
	case strings.ContainsAny(body, "-/*"):
		return nil, true, p.fail(KindBadModifier, w.pos, message.CronWRange, "")
	}

	// The item is nW, or a word that ends in W.
	if _, digits := number(body); !digits {
		v, ok := p.value(w)
		return Value{v}, true, ok // value has recorded the error
	}

	v, ok := p.value(token{body, w.pos})
	return NearestWeekday{Day: v}, true, ok
}

// fromLast parses the end-of-month forms L-n, LW and L-nW.
func (p *parser) fromLast(w token, before string, plain, nearest bool) (Node, bool) {
	if !p.dialect.Has(Ext) {
		return nil, p.fail(KindBadModifier, w.pos, fmt.Sprintf(message.CronRequiresExt, w.text), "")
	}

	v := 0
	if !plain {
		var digits bool
		v, digits = number(before)
		if !digits {
			return nil, p.fail(KindBadModifier, w.pos+2, message.CronLNoOffset, message.HintLastOffset)
		}
		if v > 30 {
			return nil, p.fail(KindOutOfRange, w.pos+2, fmt.Sprintf(message.CronOutOfRange, before, 0, 30), "")
		}
	}

	if nearest {
		return NearestWeekday{Day: v, Last: true}, true
	}
	return Last{Before: v}, true
}

// specialWeekday parses the weekday forms day#n, day#L, dayL and Quartz's bare L.
func (p *parser) specialWeekday(w token, inList bool) (n Node, done, ok bool) {
	day, nth, sharp := strings.Cut(w.text, "#")
	if sharp {
		n, ok = p.nth(w, day, nth, inList)
		return n, true, ok
	}

	switch end := w.text[len(w.text)-1]; {
	case w.text == "L":
		if p.dialect.Has(quartzDays) && !inList {
			return Value{int(time.Saturday)}, true, true
		}
		return nil, true, p.fail(KindBadModifier, w.pos, message.CronBareL, message.HintLastFriday)
	case end == 'W':
		return nil, true, p.fail(KindBadModifier, w.pos+len(w.text)-1, message.CronWField, message.HintWeekdays)
	case end == 'L':
		n, ok = p.lastWeekday(token{w.text[:len(w.text)-1], w.pos}, inList)
		return n, true, ok
	}
	return nil, false, false
}

// nth parses the nth or last weekday of the month, as in FRI#2 and FRI#L.
func (p *parser) nth(w token, day, nth string, inList bool) (Node, bool) {
	if p.dialect.Has(quartzDays) && inList {
		return nil, p.fail(KindBadModifier, w.pos, message.CronQuartzNth, message.HintSeparateExpression)
	}
	if day == "" || strings.ContainsAny(day, "-*/") {
		return nil, p.fail(KindBadModifier, w.pos, message.CronNthWeekday, message.HintNthWeekday)
	}

	v, ok := p.value(token{day, w.pos})
	if !ok {
		return nil, false
	}

	at := w.pos + len(day) + 1
	if nth == "L" {
		return NthWeekday{time.Weekday(v % 7), LastWeek}, true
	}

	k, digits := number(nth)
	switch {
	case !digits:
		return nil, p.fail(KindBadModifier, at, message.CronNthNoNumber, message.HintNthWeekday)
	case k < 1 || k > 5:
		return nil, p.fail(KindOutOfRange, at, message.CronNthRange, message.HintLastOccurrence)
	}

	return NthWeekday{time.Weekday(v % 7), k}, true
}

// lastWeekday parses the weekday in a form such as 5L, the month's last Friday.
func (p *parser) lastWeekday(w token, inList bool) (Node, bool) {
	if strings.ContainsAny(w.text, "-*/") {
		return nil, p.fail(KindBadModifier, w.pos, message.CronLWeekday, "")
	}
	v, ok := p.value(w)
	if !ok {
		return nil, false
	}
	if p.dialect.Has(quartzDays) && inList {
		return nil, p.fail(KindBadModifier, w.pos, message.CronQuartzL, message.HintSeparateExpression)
	}
	return NthWeekday{time.Weekday(v % 7), LastWeek}, true
}
