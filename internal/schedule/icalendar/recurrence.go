package icalendar

import (
	"slices"
	"time"

	"github.com/teambition/rrule-go"
)

// A recurrenceEvaluator finds the days on which an RRULE occurs. It jumps directly to
// the requested dates, so its cost does not depend on the event's age. The rrule-go
// library instead iterates from the first occurrence, up to year 9999 if none match.
type recurrenceEvaluator struct {
	rrule.ROption
	first, last epochDay // inclusive bounds
	steps       int      // days examined so far
}

// An epochDay is a date in days since 1970-01-01.
type epochDay int64

func dateOf(t time.Time) epochDay {
	y, m, d := t.Date()
	return dateAt(y, m, d)
}

func dateAt(y int, m time.Month, d int) epochDay {
	return epochDay(time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix() / 86_400)
}

func (d epochDay) utc() time.Time { return time.Unix(int64(d)*86_400, 0).UTC() }

// weekday returns the day of the week with Monday as 0, as in rrule-go.
func (d epochDay) weekday() int { return int((d%7 + 10) % 7) }

// maxInterval caps an RRULE's INTERVAL. Even in days, it is longer than the supported
// range of dates, so the cap does not change any occurrence.
const maxInterval = 1 << 20

func newRecurrenceEvaluator(o rrule.ROption, first epochDay) *recurrenceEvaluator {
	r := &recurrenceEvaluator{ROption: o, first: first, last: dateOf(maxDate)}
	r.Interval = min(max(r.Interval, 1), maxInterval)
	if len(r.Byweekno)+len(r.Byyearday)+len(r.Bymonthday)+len(r.Byweekday) > 0 {
		return r
	}

	// Omitted parts default to those of the start date.
	begin := first.utc()
	switch r.Freq {
	case rrule.YEARLY:
		if len(r.Bymonth) == 0 {
			r.Bymonth = []int{int(begin.Month())}
		}
		r.Bymonthday = []int{begin.Day()}
	case rrule.MONTHLY:
		r.Bymonthday = []int{begin.Day()}
	case rrule.WEEKLY:
		r.Byweekday = []rrule.Weekday{[...]rrule.Weekday{rrule.MO, rrule.TU, rrule.WE, rrule.TH, rrule.FR, rrule.SA, rrule.SU}[first.weekday()]}
	default: // daily
	}
	return r
}

// period returns the days [from, to) of the rule's nth period, counting from 0. A period
// is one year, month, week or day, as set by FREQ. INTERVAL sets their spacing.
func (r *recurrenceEvaluator) period(n int) (from, to epochDay) {
	n *= r.Interval
	y, m, _ := r.first.utc().Date()
	switch r.Freq {
	case rrule.YEARLY:
		return dateAt(y+n, 1, 1), dateAt(y+n+1, 1, 1)
	case rrule.MONTHLY:
		return dateAt(y, m+time.Month(n), 1), dateAt(y, m+time.Month(n+1), 1)
	case rrule.WEEKLY:
		from = r.first - epochDay((r.first.weekday()-r.Wkst.Day()+7)%7) + epochDay(7*n)
		return from, from + 7
	default:
		return r.first + epochDay(n), r.first + epochDay(n+1)
	}
}

// periodIndex returns the number of whole recurrence intervals before the one that
// contains d. It requires d >= r.first.
func (r *recurrenceEvaluator) periodIndex(d epochDay) int {
	y, m, _ := r.first.utc().Date()
	date := d.utc()
	n := int(d - r.first)

	switch r.Freq {
	case rrule.YEARLY:
		n = date.Year() - y
	case rrule.MONTHLY:
		n = 12*(date.Year()-y) + int(date.Month()-m)
	case rrule.WEEKLY:
		begin, _ := r.period(0)
		n = int(d-begin) / 7
	default:
	}
	return n / r.Interval
}

// walk calls visit for each occurrence in [from, to], in order, until it returns false.
func (r *recurrenceEvaluator) walk(from, to epochDay, visit func(epochDay) bool) {
	from, to = max(from, r.first), min(to, r.last)
	if from > to {
		return
	}

	var days []epochDay
	for n := r.periodIndex(from); ; n++ {
		begin, end := r.period(n)
		if begin > to {
			return
		}

		if len(r.Bysetpos) == 0 {
			begin, end = max(begin, from), min(end, to+1)
		}

		days = r.appendMatchingDays(days[:0], begin, end)
		for i, d := range days {
			chosen := len(r.Bysetpos) == 0 || slices.Contains(r.Bysetpos, i+1) || slices.Contains(r.Bysetpos, i-len(days))
			if chosen && d >= from && d <= to && !visit(d) {
				return
			}
		}
	}
}

func (r *recurrenceEvaluator) appendMatchingDays(days []epochDay, from, to epochDay) []epochDay {
	for d := from; d < to; d++ {
		r.steps++
		t := d.utc()
		y, m, day := t.Date()
		month, year := daysInMonthAndYear(y, m)

		// Most rules match one day of one month, so skip ahead where possible.
		if len(r.Bymonth) > 0 && !slices.Contains(r.Bymonth, int(m)) || len(r.Bymonthday) == 1 && 0 < r.Bymonthday[0] && r.Bymonthday[0] < day {
			d += epochDay(month - day)
			continue
		}
		if len(r.Bymonthday) == 1 && r.Bymonthday[0] > day {
			d += epochDay(min(r.Bymonthday[0], month+1) - day - 1)
			continue
		}

		if matchesOrdinal(r.Bymonthday, day, month) && (len(r.Byyearday) == 0 || matchesOrdinal(r.Byyearday, t.YearDay(), year)) &&
			(len(r.Byweekno) == 0 || r.matchesByWeekNo(d)) && (len(r.Byweekday) == 0 || r.matchesByDay(d, t, month, year)) {
			days = append(days, d)
		}
	}
	return days
}

func daysInMonthAndYear(y int, m time.Month) (month, year int) {
	leap := 0
	if y%4 == 0 && (y%100 != 0 || y%400 == 0) {
		leap = 1
	}
	month = 30 + int(m+m/8)%2
	if m == time.February {
		month = 28 + leap
	}
	return month, 365 + leap
}

// matchesOrdinal reports whether list selects the nth of total items. Negative
// entries count from the end, and an empty list selects everything.
func matchesOrdinal(list []int, n, total int) bool {
	return len(list) == 0 || slices.Contains(list, n) || slices.Contains(list, n-total-1)
}

func (r *recurrenceEvaluator) matchesByDay(d epochDay, t time.Time, month, year int) bool {
	n, total := t.Day(), month
	if r.Freq == rrule.YEARLY && len(r.Bymonth) == 0 {
		n, total = t.YearDay(), year
	}
	for _, w := range r.Byweekday {
		if w.Day() != d.weekday() {
			continue
		}
		if w.N() == 0 || r.Freq > rrule.MONTHLY || w.N() == (n-1)/7+1 || w.N() == -((total-n)/7+1) {
			return true
		}
	}
	return false
}

// matchesByWeekNo reports whether d matches BYWEEKNO. A week belongs to the year that
// contains most of its days.
func (r *recurrenceEvaluator) matchesByWeekNo(d epochDay) bool {
	middle := (d - epochDay((d.weekday()-r.Wkst.Day()+7)%7) + 3).utc()
	last := dateAt(middle.Year(), 12, 28) // always in the last week
	last += 3 - epochDay((last.weekday()-r.Wkst.Day()+7)%7)
	return matchesOrdinal(r.Byweekno, (middle.YearDay()-1)/7+1, (last.utc().YearDay()-1)/7+1)
}
