package cron

import (
	"fmt"
	"math/bits"
	"strings"
	"time"
	"unicode"

	"github.com/escapement-go/scheduler/internal/message"
)

// checkDayFields warns that if both day of month and day of week are restricted, a
// date needs to match only one of them.
func (l *linter) checkDayFields() {
	s := &l.e.matcher.days
	if s.both || s.anyDOM || s.anyDOW {
		return
	}

	dow := FieldDayOfWeek.format(l.e.opts.Dialect, l.ast.DayOfWeek)
	en := englishDescriber{}
	switch {
	case s.dow == 1<<7-1 || s.dom == 1<<32-2:
		l.add(Warning, RuleEitherDay, FieldDayOfWeek, nil,
			message.CronEitherDayAll, dow)
	case s.dom == 0xfe && bits.OnesCount8(s.dow) == 1 && !s.hasNth:
		l.add(Warning, RuleEitherDay, FieldDayOfWeek, nil,
			message.CronEitherDayFirstWeek, en.weekdays(s, ""), dayName(time.Weekday(bits.TrailingZeros8(s.dow))))
	default:
		l.add(Warning, RuleEitherDay, FieldDayOfWeek, nil,
			message.CronEitherDay, en.monthDays(s, "the month"), en.weekdays(s, "the month"), dow)
	}
}

// checkWildcardMinute warns about expressions such as "* 9 * * *", which fires 60 times.
func (l *linter) checkWildcardMinute() {
	fixed := func(n Node) bool {
		for _, item := range listItems(n) {
			if _, ok := item.(Value); !ok {
				return false
			}
		}
		return true
	}

	switch {
	case isWildcard(l.ast.Second) && fixed(l.ast.Minute):
		l.add(Warning, RuleStarMinute, FieldSecond, nil, message.CronStarSecond)
	case isWildcard(l.ast.Minute) && fixed(l.ast.Hour):
		l.add(Warning, RuleStarMinute, FieldMinute, nil, message.CronStarMinute)
	}
}

// checkWeekdayNumbers adds a lint finding for weekday numbers that are easy to misread: 1 is
// Monday in standard cron, but Sunday in Quartz and AWS. It checks expressions in
// those two dialects, and expressions whose "?" suggests that they were copied from there.
func (l *linter) checkWeekdayNumbers() {
	severity, text := Note, message.CronWeekdayNumbers
	if !l.e.opts.Dialect.Has(quartzDays) {
		if dom, _ := l.ast.DayOfMonth.(Wildcard); !dom.Question || l.ast.Second == nil && l.ast.Year == nil {
			return
		}
		severity, text = Warning, message.CronMaybeQuartz
	}

	for _, item := range l.sourceItems(FieldDayOfWeek) {
		day, _, _ := strings.Cut(item, "/")
		day, _, _ = strings.Cut(day, "#")
		if strings.ContainsAny(day, "1234567") && !strings.HasPrefix(day, "H") {
			l.add(severity, RuleWeekday, FieldDayOfWeek, nil, text, FieldDayOfWeek.format(l.e.opts.Dialect, l.ast.DayOfWeek))
			return
		}
	}
}

// checkNamedSteps warns about items such as MON/2 in the Quartz dialect. Quartz itself
// accepts them but ignores the step.
func (l *linter) checkNamedSteps() {
	if d := l.e.opts.Dialect; !d.Has(quartzDays) || d.isAWS() {
		return
	}
	for _, f := range []Field{FieldMonth, FieldDayOfWeek} {
		for _, item := range l.sourceItems(f) {
			start, step, hasStep := strings.Cut(item, "/")
			if hasStep && step != "1" && len(start) >= 3 && unicode.IsLetter(rune(start[0])) && unicode.IsLetter(rune(start[1])) {
				l.add(Warning, RuleNamedStep, f, nil, message.CronNamedStep, item, start)
			}
		}
	}
}

// sourceItems returns the list items of the month or weekday field as they were
// written, which the AST does not preserve. A macro has none.
func (l *linter) sourceItems(f Field) []string {
	if l.ast.Macro != "" {
		return nil
	}
	fields := strings.Fields(strings.TrimRight(l.e.Source(), ") \t"))
	i := len(fields) - 1 - int(FieldDayOfWeek-f)
	if l.ast.Year != nil {
		i--
	}
	return strings.Split(fields[i], ",")
}

func (l *linter) checkFieldItems() {
	for field, node := range l.ast.fields() {
		for _, item := range listItems(node) {
			l.checkStep(field, item)
			l.checkWraparound(field, item)
		}
		l.checkDuplicates(field, node)
	}
}

// checkStep warns about a step value, as in */7, that does not give a constant interval.
func (l *linter) checkStep(f Field, n Node) {
	s, ok := n.(Step)
	if !ok || !isWildcard(s.Of) || f == FieldYear {
		return
	}

	lo, hi := f.bounds()
	size := hi - lo + 1
	unit := f.displayName()
	if f.isDay() {
		unit = "day"
	}

	switch last := lo + (size-1)/s.N*s.N; {
	case s.N >= size && s.N > 1:
		l.add(Warning, RuleLongStep, f, nil, message.CronLongStep, s.N, lo, s.N, unit)
	case f == FieldDayOfMonth && s.N > 1:
		l.add(Note, RuleUnevenStep, f, nil, message.CronMonthStep, s.N)
	case size%s.N != 0:
		sev := Warning
		if f == FieldDayOfWeek {
			sev = Note
		}
		l.add(sev, RuleUnevenStep, f, nil, message.CronUnevenStep, s.N, size, last, lo, pluralize(size-(last-lo), unit), s.N)
	}
}

func pluralize(n int, unit string) string {
	if n != 1 {
		unit += "s"
	}
	return fmt.Sprintf("%d %s", n, unit)
}

func (l *linter) checkWraparound(f Field, n Node) {
	if s, ok := n.(Step); ok {
		n = s.Of
	}
	if r, ok := n.(Range); ok && r.From > r.To {
		l.add(Note, RuleWrap, f, nil, message.CronWraps, f.format(l.e.opts.Dialect, r))
	}
}

func (l *linter) checkDuplicates(f Field, n Node) {
	list, ok := n.(List)
	if !ok || f == FieldYear {
		return
	}

	var seen, twice uint64
	for _, item := range list.Items {
		switch item.(type) {
		case Last, DayOrLast, NearestWeekday, NthWeekday:
			continue
		}

		m := fieldMask(List{[]Node{item}}, f, l.e.opts.HashKey)
		if f == FieldDayOfWeek {
			m = m&0x7f | m>>7
		}
		twice |= seen & m
		seen |= m
	}

	if twice != 0 {
		l.add(Note, RuleDuplicate, f, nil, message.CronDuplicate, englishDescriber{}.list(formatEach(setBits(twice), func(v int) string { return f.format(l.e.opts.Dialect, Value{v}) })))
	}
}

func (l *linter) checkSkippedYears() {
	const nonLeapLayouts = 1<<7 - 1
	tm := &l.e.matcher
	switch {
	case tm.yearLayouts == allYearLayouts:
	case tm.yearLayouts&nonLeapLayouts == 0:
		l.add(Warning, RuleLeapYears, FieldDayOfMonth, l.e.NextN(l.from, 3), message.CronLeapYears)
	default:
		times := l.e.NextN(l.from, 3)
		var years []string
		for _, t := range times {
			years = append(years, fmt.Sprint(t.Year()))
		}
		l.add(Note, RuleRareYears, FieldExpression, times, message.CronRareYears, englishDescriber{}.list(years))
	}
}

// checkSkippedMonths flags selected months that lack a matching day, such as the 31st.
func (l *linter) checkSkippedMonths() {
	tm := &l.e.matcher
	if tm.days.matchesEveryMonth() || tm.yearLayouts != allYearLayouts {
		return
	}

	var never, sometimes []string
	for _, m := range setBits(uint64(tm.month)) {
		switch layouts := tm.matchingLayouts(1 << m); {
		case layouts == 0:
			never = append(never, time.Month(m).String())
		case layouts != allYearLayouts:
			sometimes = append(sometimes, time.Month(m).String())
		}
	}

	var parts []string
	if len(never) > 0 {
		parts = append(parts, fmt.Sprintf(message.CronNeverInMonths, englishDescriber{}.list(never)))
	}

	switch {
	case len(sometimes) > 6:
		parts = append(parts, message.CronSkipsMonths)
	case len(sometimes) > 0:
		parts = append(parts, fmt.Sprintf(message.CronSometimesSkips, englishDescriber{}.list(sometimes)))
	}

	if len(parts) > 0 {
		if days := &tm.days; days.anyDOW && days.dom != 0 {
			parts = append(parts, fmt.Sprintf(message.CronUseDayOrLast, bits.TrailingZeros32(days.dom)))
		}
		l.add(Warning, RuleMissingDays, FieldDayOfMonth, nil, "%s", strings.Join(parts, "; "))
	}
}
