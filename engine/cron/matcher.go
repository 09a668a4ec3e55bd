package cron

import "math/bits"

// A timeMatcher is an expression compiled to bit masks. It finds matching local times
// field by field, without regard to time zones.
type timeMatcher struct {
	second, minute      uint64 // bit n: value n
	hour                uint32
	firstTime, lastTime int32 // first and last matching second of the day
	month               uint16
	yearLayouts         uint16 // layouts with a matching day; see allYearLayouts
	days                dayMatcher
	years               [4]uint64 // bit n: year minYear+n
}

// allYearLayouts is a bit mask of the 14 calendars that a year can have. The bit number
// is the weekday of January 1, plus 7 in a leap year.
const allYearLayouts = 1<<14 - 1

// next returns the first matching local time at or after l, or false if there is
// none in the supported years. Both times are local seconds since the epoch.
func (tm *timeMatcher) next(l int64) (r int64, ok bool) {
	l = max(l, 0)
	if l >= localEnd {
		return 0, false
	}

	day, clock := int(l/daySeconds), int(l%daySeconds)
	y, m, d := civilDate(day)
	if clock <= int(tm.lastTime) && tm.matchesDate(y, m, d, day) {
		return int64(day)*daySeconds + int64(tm.nextTimeOfDay(clock)), true
	}

	day, ok = tm.nextDay(y, m, d+1)
	return int64(day)*daySeconds + int64(tm.firstTime), ok
}

// prev returns the last matching local time at or before l, or false if there is
// none since minYear.
func (tm *timeMatcher) prev(l int64) (r int64, ok bool) {
	if l < 0 {
		return 0, false
	}
	l = min(l, localEnd-1)

	day, clock := int(l/daySeconds), int(l%daySeconds)
	y, m, d := civilDate(day)
	if clock >= int(tm.firstTime) && tm.matchesDate(y, m, d, day) {
		return int64(day)*daySeconds + int64(tm.prevTimeOfDay(clock)), true
	}

	day, ok = tm.prevDay(y, m, d-1)
	return int64(day)*daySeconds + int64(tm.lastTime), ok
}

// matchesDate reports whether the date y-m-d matches. day is the same date in days
// since the epoch.
func (tm *timeMatcher) matchesDate(y, m, d, day int) bool {
	return tm.month>>m&1 != 0 && tm.hasYear(y) && tm.daysOf(y, m, day-d+1)>>d&1 != 0
}

func (tm *timeMatcher) hasYear(y int) bool {
	n := y - minYear
	return tm.years[n>>6]>>(n&63)&1 != 0
}

// daysOf returns the matching days of month m in year y, as a bit mask. first is
// the first day of that month, in days since the epoch.
func (tm *timeMatcher) daysOf(y, m, first int) uint32 {
	lp := leapDays(y)
	return tm.days.inMonth(weekday(first), int(monthStart[lp][m+1]-monthStart[lp][m]))
}

// yearInfo describes year y. start is January 1 in days since the epoch, lp is 1
// for a leap year and 0 otherwise, and ok reports whether any day of the year matches.
func (tm *timeMatcher) yearInfo(y int) (start, lp int, ok bool) {
	start, lp = yearStart(y), leapDays(y)
	return start, lp, tm.hasYear(y) && tm.yearLayouts>>(lp*7+weekday(start))&1 != 0
}

// nextDay returns the first matching day on or after y-m-d, in days since the
// epoch. d may be past the end of the month.
func (tm *timeMatcher) nextDay(y, m, d int) (day int, ok bool) {
	from := ^uint64(0) << d
	for ; y <= maxYear; y, m, from = y+1, 1, ^uint64(0) {
		start, lp, ok := tm.yearInfo(y)
		if !ok {
			continue
		}

		// Visit the set bits from month m upward.
		for months := tm.month >> m << m; months != 0; months &= months - 1 {
			n := bits.TrailingZeros16(months)
			if n != m {
				from = ^uint64(0)
			}

			first := start + int(monthStart[lp][n])
			set := uint64(tm.days.inMonth(weekday(first), int(monthStart[lp][n+1]-monthStart[lp][n]))) & from
			if set != 0 {
				return first + bits.TrailingZeros64(set) - 1, true
			}
		}
	}

	return 0, false
}

// prevDay returns the last matching day on or before y-m-d, in days since the
// epoch. If d is zero, the search starts in the previous month.
func (tm *timeMatcher) prevDay(y, m, d int) (day int, ok bool) {
	upTo := uint64(1)<<(d+1) - 1
	for ; y >= minYear; y, m, upTo = y-1, 12, ^uint64(0) {
		start, lp, ok := tm.yearInfo(y)
		if !ok {
			continue
		}

		// Visit the set bits from month m downward.
		for months := tm.month & (1<<(m+1) - 1); months != 0; {
			n := 15 - bits.LeadingZeros16(months)
			months &^= 1 << n
			if n != m {
				upTo = ^uint64(0)
			}

			first := start + int(monthStart[lp][n])
			set := uint64(tm.days.inMonth(weekday(first), int(monthStart[lp][n+1]-monthStart[lp][n]))) & upTo
			if set != 0 {
				return first + 62 - bits.LeadingZeros64(set), true
			}
		}
	}

	return 0, false
}

// nextTimeOfDay returns the first matching time at or after clock, in seconds since
// midnight. The caller must ensure that one exists.
func (tm *timeMatcher) nextTimeOfDay(clock int) int {
	h, m, s := clock/3600, clock/60%60, clock%60

	// When a coarser field advances, the finer ones reset to their first values.
	if tm.hour>>h&1 != 0 {
		if tm.minute>>m&1 != 0 {
			if remaining := tm.second >> s; remaining != 0 {
				return clock + bits.TrailingZeros64(remaining)
			}
		}
		if remaining := tm.minute >> (m + 1); remaining != 0 {
			m += 1 + bits.TrailingZeros64(remaining)
			return h*3600 + m*60 + bits.TrailingZeros64(tm.second)
		}
	}

	h += 1 + bits.TrailingZeros32(tm.hour>>(h+1))
	return h*3600 + bits.TrailingZeros64(tm.minute)*60 + bits.TrailingZeros64(tm.second)
}

// prevTimeOfDay returns the last matching time at or before clock, in seconds since
// midnight. The caller must ensure that one exists.
func (tm *timeMatcher) prevTimeOfDay(clock int) int {
	h, m, s := clock/3600, clock/60%60, clock%60

	if tm.hour>>h&1 != 0 {
		if tm.minute>>m&1 != 0 {
			if remaining := tm.second & (1<<(s+1) - 1); remaining != 0 {
				return h*3600 + m*60 + highestBit(remaining)
			}
		}
		if remaining := tm.minute & (1<<m - 1); remaining != 0 {
			return h*3600 + highestBit(remaining)*60 + highestBit(tm.second)
		}
	}

	h = highestBit(uint64(tm.hour) & (1<<h - 1))
	return h*3600 + highestBit(tm.minute)*60 + highestBit(tm.second)
}

func highestBit(mask uint64) int { return 63 - bits.LeadingZeros64(mask) }

func (tm *timeMatcher) precompute() {
	tm.firstTime = int32(bits.TrailingZeros32(tm.hour)*3600 + bits.TrailingZeros64(tm.minute)*60 + bits.TrailingZeros64(tm.second))
	tm.lastTime = int32(highestBit(uint64(tm.hour))*3600 + highestBit(tm.minute)*60 + highestBit(tm.second))

	tm.yearLayouts = allYearLayouts
	if !tm.days.matchesEveryMonth() {
		tm.yearLayouts = tm.matchingLayouts(tm.month)
	}
}

// matchingLayouts returns the kinds of year in which the cron expression matches at
// least one day. There are 14 kinds, called layouts: a year starts on one of seven
// weekdays, and is either a leap year or not. Only the months set in the bit mask
// months are searched. The result has one bit per layout; see [allYearLayouts].
func (tm *timeMatcher) matchingLayouts(months uint16) (layouts uint16) {
	for layout := range 14 {
		lp, jan1 := layout/7, layout%7
		for rest := months; rest != 0; rest &= rest - 1 {
			m := bits.TrailingZeros16(rest)
			start := int(monthStart[lp][m])
			if tm.days.inMonth((jan1+start)%7, int(monthStart[lp][m+1])-start) != 0 {
				layouts |= 1 << layout
				break
			}
		}
	}
	return layouts
}
