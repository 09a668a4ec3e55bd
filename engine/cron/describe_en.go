package cron

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"time"
)

// englishDescriber describes the time, days, months and years, in that order.
type englishDescriber struct{}

func (englishDescriber) interval(every string) string { return "every " + every }

func (englishDescriber) duration(d time.Duration) string {
	s := d.String()
	for _, zero := range [...]string{"m0s", "h0m"} {
		if strings.HasSuffix(s, zero) {
			s = s[:len(s)-2]
		}
	}
	return s
}

func (en englishDescriber) sentence(tm *timeMatcher) string {
	timeOfDay, days := en.timeOfDay(tm), en.days(tm)
	if days == "" && tm.descriptionStyle() == styleTimes {
		days = "every day"
	}
	return joinNonEmpty(timeOfDay, days, en.years(tm))
}

func (en englishDescriber) timeOfDay(tm *timeMatcher) string {
	minute, hours := bits.TrailingZeros64(tm.minute), uint64(tm.hour)
	switch tm.descriptionStyle() {
	case styleTimes:
		return "at " + en.list(tm.times())
	case styleSeconds:
		return joinNonEmpty(en.secondsOrMinutes(tm.second, "second"), en.enclosingMinutes(tm))
	case styleMinutes:
		return joinNonEmpty(en.secondsOrMinutes(tm.minute, "minute"), en.hours(tm))
	case styleHourly:
		if minute == 0 {
			return "every hour"
		}
		return fmt.Sprintf("at minute %d of every hour", minute)
	case styleHourStep:
		start, step, _ := evenlySpaced(hours, 24)
		if start == 0 && minute == 0 {
			return fmt.Sprintf("every %d hours", step)
		}
		return fmt.Sprintf("every %d hours from %02d:%02d", step, start, minute)
	case styleHourRange:
		from, to, _ := contiguous(hours, 24)
		return fmt.Sprintf("every hour from %02d:%02d to %02d:%02d", from, minute, to, minute)
	default:
		return fmt.Sprintf("at minute %d of %s", minute, en.hourList(hours))
	}
}

func (en englishDescriber) secondsOrMinutes(mask uint64, unit string) string {
	start, step, even := evenlySpaced(mask, 60)
	from, to, isRange := contiguous(mask, 60)
	switch {
	case mask == allSixty:
		return "every " + unit
	case even && start == 0:
		return fmt.Sprintf("every %d %ss", step, unit)
	case even:
		return fmt.Sprintf("every %d %ss from %s %d", step, unit, unit, start)
	case isRange && from < to && to-from >= 2:
		return fmt.Sprintf("at %ss %d to %d", unit, from, to)
	case mask&(mask-1) == 0:
		return fmt.Sprintf("at %s %d", unit, from)
	default:
		return fmt.Sprintf("at %ss %s", unit, en.list(formatEach(setBits(mask), strconv.Itoa)))
	}
}

// enclosingMinutes returns the phrase that follows the seconds in a description, such
// as "of every minute" in "at second 5 of every minute".
func (en englishDescriber) enclosingMinutes(tm *timeMatcher) string {
	if tm.minute == allSixty {
		if tm.second == allSixty || tm.hour != allHours {
			return en.hours(tm)
		}
		if _, _, even := evenlySpaced(tm.second, 60); even {
			return ""
		}
		return "of every minute"
	}
	if tm.hour == allHours {
		return "of " + strings.TrimPrefix(en.secondsOrMinutes(tm.minute, "minute"), "at ")
	}
	return joinNonEmpty("of "+strings.TrimPrefix(en.secondsOrMinutes(tm.minute, "minute"), "at "), en.hours(tm))
}

// hours describes the matching hours, such as "from 09:00 to 17:59".
func (en englishDescriber) hours(tm *timeMatcher) string {
	from, to, isRange := contiguous(uint64(tm.hour), 24)
	switch {
	case tm.hour != allHours && isRange:
		return fmt.Sprintf("from %02d:00 to %02d:59", from, to)
	case tm.hour != allHours:
		return "in " + en.hourList(uint64(tm.hour))
	}
	if _, _, even := evenlySpaced(tm.minute, 60); even {
		return ""
	}
	return "of every hour"
}

func (en englishDescriber) hourList(hours uint64) string {
	if start, step, even := evenlySpaced(hours, 24); even && start == 0 {
		return "every " + ordinal(step) + " hour"
	}
	return "the hours " + en.list(formatEach(setBits(hours), func(h int) string { return fmt.Sprintf("%02d", h) }))
}

// days describes the days and months, or returns "" for every day.
func (en englishDescriber) days(tm *timeMatcher) string {
	s := &tm.days
	months := en.months(tm)
	inMonths := ""
	if months != "" {
		inMonths = "in " + months
	} else {
		months = "every month"
	}

	dow := en.weekdays(s, months)

	switch {
	case s.anyDOM && s.anyDOW:
		if inMonths != "" && tm.descriptionStyle() == styleTimes {
			inMonths = "every day " + inMonths
		}
		return inMonths
	case s.anyDOM && s.hasNth:
		return dow
	case s.anyDOM:
		return joinNonEmpty(dow, inMonths)
	case s.anyDOW:
		return en.monthDays(s, months)
	case s.both:
		return en.monthDays(s, months) + " if it is " + en.weekdayAlternatives(s)
	default:
		return en.monthDays(s, months) + ", and also " + joinNonEmpty(dow, inMonths)
	}
}

func (en englishDescriber) monthDays(s *dayMatcher, months string) string {
	var parts []string
	if from, to, ok := contiguous(uint64(s.dom>>1), 31); ok && to-from >= 2 {
		parts = append(parts, fmt.Sprintf("days %d to %d", from+1, to+1))
	} else if bits.OnesCount32(s.dom) > 6 {
		parts = append(parts, "days "+en.list(formatEach(setBits(uint64(s.dom)), strconv.Itoa)))
	} else if s.dom != 0 {
		parts = append(parts, "the "+en.list(formatEach(setBits(uint64(s.dom)), ordinal)))
	}

	for _, d := range setBits(uint64(s.orLast)) {
		parts = append(parts, "the "+ordinal(d)+" (or the last day, if earlier)")
	}
	for _, n := range setBits(uint64(s.last)) {
		switch n {
		case 0:
			parts = append(parts, "the last day")
		case 1:
			parts = append(parts, "the day before the last day")
		default:
			parts = append(parts, fmt.Sprintf("the day %d days before the last day", n))
		}
	}

	switch {
	case s.nearestKind == nearestToDay:
		parts = append(parts, "the working day nearest to the "+ordinal(int(s.nearest)))
	case s.nearestKind == nearestToLast && s.nearest == 0:
		parts = append(parts, "the last working day")
	case s.nearestKind == nearestToLast:
		parts = append(parts, fmt.Sprintf("the working day nearest to %d days before the last day", s.nearest))
	}

	return "on " + en.list(parts) + " of " + months
}

// weekdays describes recurring weekdays: "on Mondays and Fridays".
func (en englishDescriber) weekdays(s *dayMatcher, months string) string {
	var parts []string
	switch from, to, isRange := contiguous(uint64(s.dow), 7); {
	case s.dow == workingDays:
		parts = append(parts, "weekdays")
	case s.dow == weekend:
		parts = append(parts, "weekends")
	case s.dow == 1<<7-1:
		return "every day of the week"
	case isRange && bits.OnesCount8(s.dow) > 3:
		parts = append(parts, fmt.Sprintf("%ss to %ss", time.Weekday(from), time.Weekday(to)))
	default:
		parts = formatEach(setBits(uint64(s.dow)), func(d int) string { return time.Weekday(d).String() + "s" })
	}

	if s.hasNth {
		parts = append(parts, en.list(en.nthWeekdays(s))+" of "+months)
	}

	return "on " + en.list(parts)
}

// weekdayAlternatives describes weekdays as alternatives: "a Monday or a Friday".
func (en englishDescriber) weekdayAlternatives(s *dayMatcher) string {
	var parts []string
	switch s.dow {
	case workingDays:
		parts = append(parts, "a weekday")
	case weekend:
		parts = append(parts, "on a weekend")
	default:
		parts = formatEach(setBits(uint64(s.dow)), func(d int) string { return "a " + time.Weekday(d).String() })
	}
	return joinList(append(parts, en.nthWeekdays(s)...), ", ", " or ")
}

// nthWeekdays describes numbered weekdays: "the second Friday".
func (en englishDescriber) nthWeekdays(s *dayMatcher) []string {
	words := [...]string{"last", "first", "second", "third", "fourth", "fifth"}
	var parts []string
	for _, n := range [...]int{1, 2, 3, 4, 5, 0} {
		for _, d := range setBits(uint64(s.nth[n])) {
			parts = append(parts, "the "+words[n]+" "+time.Weekday(d).String())
		}
	}
	return parts
}

func (en englishDescriber) months(tm *timeMatcher) string {
	if tm.month == allMonths {
		return ""
	}
	return en.list(formatEach(setBits(uint64(tm.month)), func(m int) string { return time.Month(m).String() }))
}

func (en englishDescriber) years(tm *timeMatcher) string {
	ys := tm.yearRanges()
	if ys == nil {
		return ""
	}
	return "in " + en.list(ys)
}

func (englishDescriber) list(items []string) string { return joinList(items, ", ", " and ") }

func ordinal(n int) string {
	suffix := "th"
	if n/10 != 1 {
		switch n % 10 {
		case 1:
			suffix = "st"
		case 2:
			suffix = "nd"
		case 3:
			suffix = "rd"
		}
	}
	return strconv.Itoa(n) + suffix
}
