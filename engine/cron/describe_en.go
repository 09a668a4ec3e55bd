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

func (w englishDescriber) sentence(c *timeMatcher) string {
	clock, days := w.clock(c), w.days(c)
	if days == "" && c.form() == formTimes {
		days = "every day"
	}
	return phrase(clock, days, w.years(c))
}

func (w englishDescriber) clock(c *timeMatcher) string {
	minute, hours := bits.TrailingZeros64(c.minute), uint64(c.hour)
	switch c.form() {
	case formTimes:
		return "at " + w.list(c.times())
	case formSeconds:
		return phrase(w.ticks(c.second, "second"), w.within(c))
	case formMinutes:
		return phrase(w.ticks(c.minute, "minute"), w.hours(c))
	case formHourly:
		if minute == 0 {
			return "every hour"
		}
		return fmt.Sprintf("at minute %d of every hour", minute)
	case formEvery:
		start, step, _ := evenlySpaced(hours, 24)
		if start == 0 && minute == 0 {
			return fmt.Sprintf("every %d hours", step)
		}
		return fmt.Sprintf("every %d hours from %02d:%02d", step, start, minute)
	case formHourSpan:
		from, to, _ := contiguous(hours, 24)
		return fmt.Sprintf("every hour from %02d:%02d to %02d:%02d", from, minute, to, minute)
	default:
		return fmt.Sprintf("at minute %d of %s", minute, w.hourList(hours))
	}
}

// ticks describes the matching seconds or minutes.
func (w englishDescriber) ticks(mask uint64, unit string) string {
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
		return fmt.Sprintf("at %ss %s", unit, w.list(formatEach(values(mask), strconv.Itoa)))
	}
}

// within describes the minutes and hours in which an expression's seconds match,
// such as "of every minute".
func (w englishDescriber) within(c *timeMatcher) string {
	if c.minute == allSixty {
		if c.second == allSixty || c.hour != allHours {
			return w.hours(c)
		}
		if _, _, even := evenlySpaced(c.second, 60); even {
			return ""
		}
		return "of every minute"
	}
	if c.hour == allHours {
		return "of " + strings.TrimPrefix(w.ticks(c.minute, "minute"), "at ")
	}
	return phrase("of "+strings.TrimPrefix(w.ticks(c.minute, "minute"), "at "), w.hours(c))
}

// hours describes the matching hours, such as "from 09:00 to 17:59".
func (w englishDescriber) hours(c *timeMatcher) string {
	from, to, isRange := contiguous(uint64(c.hour), 24)
	switch {
	case c.hour != allHours && isRange:
		return fmt.Sprintf("from %02d:00 to %02d:59", from, to)
	case c.hour != allHours:
		return "in " + w.hourList(uint64(c.hour))
	}
	if _, _, even := evenlySpaced(c.minute, 60); even {
		return ""
	}
	return "of every hour"
}

func (w englishDescriber) hourList(hours uint64) string {
	if start, step, even := evenlySpaced(hours, 24); even && start == 0 {
		return "every " + ordinal(step) + " hour"
	}
	return "the hours " + w.list(formatEach(values(hours), func(h int) string { return fmt.Sprintf("%02d", h) }))
}

// days describes the days and months, or returns "" for every day.
func (w englishDescriber) days(c *timeMatcher) string {
	s := &c.days
	months := w.months(c)
	inMonths := ""
	if months != "" {
		inMonths = "in " + months
	} else {
		months = "every month"
	}

	dow := w.weekdays(s, months)

	switch {
	case s.anyDOM && s.anyDOW:
		if inMonths != "" && c.form() == formTimes {
			inMonths = "every day " + inMonths
		}
		return inMonths
	case s.anyDOM && s.hasNth:
		return dow
	case s.anyDOM:
		return phrase(dow, inMonths)
	case s.anyDOW:
		return w.monthDays(s, months)
	case s.both:
		return w.monthDays(s, months) + " if it is " + w.oneOf(s)
	default:
		return w.monthDays(s, months) + ", and also " + phrase(dow, inMonths)
	}
}

func (w englishDescriber) monthDays(s *dayMatcher, months string) string {
	var parts []string
	if from, to, ok := contiguous(uint64(s.dom>>1), 31); ok && to-from >= 2 {
		parts = append(parts, fmt.Sprintf("days %d to %d", from+1, to+1))
	} else if bits.OnesCount32(s.dom) > 6 {
		parts = append(parts, "days "+w.list(formatEach(values(uint64(s.dom)), strconv.Itoa)))
	} else if s.dom != 0 {
		parts = append(parts, "the "+w.list(formatEach(values(uint64(s.dom)), ordinal)))
	}

	for _, n := range values(uint64(s.last)) {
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

	return "on " + w.list(parts) + " of " + months
}

// weekdays describes recurring weekdays: "on Mondays and Fridays".
func (w englishDescriber) weekdays(s *dayMatcher, months string) string {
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
		parts = formatEach(values(uint64(s.dow)), func(d int) string { return time.Weekday(d).String() + "s" })
	}

	if s.hasNth {
		parts = append(parts, w.list(w.nths(s))+" of "+months)
	}

	return "on " + w.list(parts)
}

// oneOf describes weekdays as alternatives: "a Monday or a Friday".
func (w englishDescriber) oneOf(s *dayMatcher) string {
	var parts []string
	switch s.dow {
	case workingDays:
		parts = append(parts, "a weekday")
	case weekend:
		parts = append(parts, "on a weekend")
	default:
		parts = formatEach(values(uint64(s.dow)), func(d int) string { return "a " + time.Weekday(d).String() })
	}
	return joinList(append(parts, w.nths(s)...), ", ", " or ")
}

// nths describes numbered weekdays: "the second Friday".
func (w englishDescriber) nths(s *dayMatcher) []string {
	words := [...]string{"last", "first", "second", "third", "fourth", "fifth"}
	var parts []string
	for _, n := range [...]int{1, 2, 3, 4, 5, 0} {
		for _, d := range values(uint64(s.nth[n])) {
			parts = append(parts, "the "+words[n]+" "+time.Weekday(d).String())
		}
	}
	return parts
}

// months lists the matching months by name, or returns "" if all match.
func (w englishDescriber) months(c *timeMatcher) string {
	if c.month == allMonths {
		return ""
	}
	return w.list(formatEach(values(uint64(c.month)), func(m int) string { return time.Month(m).String() }))
}

func (w englishDescriber) years(c *timeMatcher) string {
	ys := c.yearsOf()
	if ys == nil {
		return ""
	}
	return "in " + w.list(ys)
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
