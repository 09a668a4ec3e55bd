package cron

import "math/bits"

// A timeMatcher is an expression compiled to bit masks. It finds matching local times
// field by field, without regard to time zones.
type timeMatcher struct {
	second, minute      uint64 // bit n: value n
	hour                uint32
	firstTime, lastTime int32 // first and last matching second of the day
	month               uint16
	kinds               uint16 // bit leap*7 + weekday of January 1: such years have a match
	days                dayMatcher
	years               [4]uint64 // bit n: year minYear+n
}

// allKinds is a bit mask of all 14 year layouts: leap or not, starting on any weekday.
const allKinds = 1<<14 - 1

// next returns the first matching local time at or after l, or false if there is
// none in the supported years. Years without a match are skipped in one step.
func (c *timeMatcher) next(l int64) (r int64, ok bool) {
	if l < 0 {
		l = 0
	}
	if l >= localEnd {
		return 0, false
	}

	day, clock := int(l/daySeconds), int(l%daySeconds)
	y, m, d := civil(day)
	if clock <= int(c.lastTime) && c.matchesDate(y, m, d, day) {
		return int64(day)*daySeconds + int64(c.nextClock(clock)), true
	}

	day, ok = c.nextDay(y, m, d+1)
	return int64(day)*daySeconds + int64(c.firstTime), ok
}

// prev returns the last matching local time at or before l, or false if there is
// none since minYear.
func (c *timeMatcher) prev(l int64) (r int64, ok bool) {
	if l < 0 {
		return 0, false
	}
	if l >= localEnd {
		l = localEnd - 1
	}

	day, clock := int(l/daySeconds), int(l%daySeconds)
	y, m, d := civil(day)
	if clock >= int(c.firstTime) && c.matchesDate(y, m, d, day) {
		return int64(day)*daySeconds + int64(c.prevClock(clock)), true
	}

	day, ok = c.prevDay(y, m, d-1)
	return int64(day)*daySeconds + int64(c.lastTime), ok
}

// matchesDate reports whether the date y-m-d matches. day is the same date in days
// since the epoch.
func (c *timeMatcher) matchesDate(y, m, d, day int) bool {
	return c.month>>m&1 != 0 && c.hasYear(y) && c.daysOf(y, m, day-d+1)>>d&1 != 0
}

func (c *timeMatcher) hasYear(y int) bool {
	n := y - minYear
	return c.years[n>>6]>>(n&63)&1 != 0
}

// daysOf returns the matching days of month m in year y, as a bit mask. first is
// the first day of that month, in days since the epoch.
func (c *timeMatcher) daysOf(y, m, first int) uint32 {
	lp := leap(y)
	return c.days.inMonth(weekday(first), int(monthStart[lp][m+1]-monthStart[lp][m]))
}

// yearDays describes year y. start is January 1 in days since the epoch, lp is 1
// for a leap year and 0 otherwise, and ok reports whether any day of the year matches.
func (c *timeMatcher) yearDays(y int) (start, lp int, ok bool) {
	start, lp = yearStart(y), leap(y)
	return start, lp, c.hasYear(y) && c.kinds>>(lp*7+weekday(start))&1 != 0
}

// nextDay returns the first matching day on or after the date. d may be past the
// end of the month.
func (c *timeMatcher) nextDay(y, m, d int) (day int, ok bool) {
	from := ^uint64(0) << d
	for ; y <= maxYear; y, m, from = y+1, 1, ^uint64(0) {
		start, lp, ok := c.yearDays(y)
		if !ok {
			continue
		}

		// Visit the set bits from month m upward.
		for months := c.month >> m << m; months != 0; months &= months - 1 {
			n := bits.TrailingZeros16(months)
			if n != m {
				from = ^uint64(0)
			}

			first := start + int(monthStart[lp][n])
			set := uint64(c.days.inMonth(weekday(first), int(monthStart[lp][n+1]-monthStart[lp][n]))) & from
			if set != 0 {
				return first + bits.TrailingZeros64(set) - 1, true
			}
		}
	}

	return 0, false
}

// prevDay returns the last matching day on or before the date. d may be zero.
func (c *timeMatcher) prevDay(y, m, d int) (day int, ok bool) {
	upTo := uint64(1)<<(d+1) - 1
	for ; y >= minYear; y, m, upTo = y-1, 12, ^uint64(0) {
		start, lp, ok := c.yearDays(y)
		if !ok {
			continue
		}

		// Visit the set bits from month m downward.
		for months := c.month & (1<<(m+1) - 1); months != 0; {
			n := 15 - bits.LeadingZeros16(months)
			months &^= 1 << n
			if n != m {
				upTo = ^uint64(0)
			}

			first := start + int(monthStart[lp][n])
			set := uint64(c.days.inMonth(weekday(first), int(monthStart[lp][n+1]-monthStart[lp][n]))) & upTo
			if set != 0 {
				return first + 62 - bits.LeadingZeros64(set), true
			}
		}
	}

	return 0, false
}

// nextClock returns the first matching second of the day at or after clock. There
// must be one.
func (c *timeMatcher) nextClock(clock int) int {
	h, m, s := clock/3600, clock/60%60, clock%60

	// When a coarser field advances, the finer ones reset to their first values.
	if c.hour>>h&1 != 0 {
		if c.minute>>m&1 != 0 {
			if left := c.second >> s; left != 0 {
				return clock + bits.TrailingZeros64(left)
			}
		}
		if left := c.minute >> (m + 1); left != 0 {
			m += 1 + bits.TrailingZeros64(left)
			return h*3600 + m*60 + bits.TrailingZeros64(c.second)
		}
	}

	h += 1 + bits.TrailingZeros32(c.hour>>(h+1))
	return h*3600 + bits.TrailingZeros64(c.minute)*60 + bits.TrailingZeros64(c.second)
}

// prevClock returns the last matching second of the day at or before clock. There
// must be one.
func (c *timeMatcher) prevClock(clock int) int {
	h, m, s := clock/3600, clock/60%60, clock%60

	if c.hour>>h&1 != 0 {
		if c.minute>>m&1 != 0 {
			if left := c.second & (1<<(s+1) - 1); left != 0 {
				return h*3600 + m*60 + highestBit(left)
			}
		}
		if left := c.minute & (1<<m - 1); left != 0 {
			return h*3600 + highestBit(left)*60 + highestBit(c.second)
		}
	}

	h = highestBit(uint64(c.hour) & (1<<h - 1))
	return h*3600 + highestBit(c.minute)*60 + highestBit(c.second)
}

func highestBit(mask uint64) int { return 63 - bits.LeadingZeros64(mask) }

func (c *timeMatcher) precompute() {
	c.firstTime = int32(bits.TrailingZeros32(c.hour)*3600 + bits.TrailingZeros64(c.minute)*60 + bits.TrailingZeros64(c.second))
	c.lastTime = int32(highestBit(uint64(c.hour))*3600 + highestBit(c.minute)*60 + highestBit(c.second))
	c.kinds = allKinds

	if c.days.matchesEveryMonth() {
		return
	}
	c.kinds = 0
	for kind := range 14 {
		if c.matchesYearKind(kind/7, kind%7) {
			c.kinds |= 1 << kind
		}
	}
}

// matchesYearKind reports whether a year that starts on weekday jan1 has a matching
// day. lp is 1 for a leap year.
func (c *timeMatcher) matchesYearKind(lp, jan1 int) bool {
	for months := c.month; months != 0; months &= months - 1 {
		m := bits.TrailingZeros16(months)
		start := int(monthStart[lp][m])
		if c.days.inMonth((jan1+start)%7, int(monthStart[lp][m+1])-start) != 0 {
			return true
		}
	}
	return false
}
