package cron

import (
	"math/bits"
	"time"
)

// A dayMatcher combines the day-of-month and day-of-week fields.
type dayMatcher struct {
	dom    uint32 // bit d: day d
	last   uint32 // bit n: n days before the last day
	orLast uint32 // bit d: day d, or the last day of a shorter month

	nearest     uint8 // the day of nW, or n of L-nW; there is at most one such item
	nearestKind nearestWeekdayMode

	dow uint8    // bit w: each weekday w
	nth [6]uint8 // bit w of nth[n]: nth weekday w; nth[0] is for the last

	anyDOM, anyDOW bool // the field is * or ?
	hasNth         bool // nth is not empty
	both           bool // AND the two fields instead of ORing them
}

type nearestWeekdayMode uint8

const (
	nearestNone nearestWeekdayMode = iota
	nearestToDay
	nearestToLast
)

// inMonth returns the matching days of a month as a bit mask, with bit d set for
// day d. first is the weekday of the 1st, and size is the number of days in the month.
func (dm *dayMatcher) inMonth(first, size int) uint32 {
	month := uint32(1)<<(size+1) - 2
	switch {
	case dm.anyDOM && dm.anyDOW:
		return month
	case dm.anyDOM:
		return dm.weekdays(first, size) & month
	case dm.anyDOW:
		return dm.monthDays(first, size) & month
	case dm.both:
		return dm.monthDays(first, size) & dm.weekdays(first, size) & month
	default:
		return (dm.monthDays(first, size) | dm.weekdays(first, size)) & month
	}
}

func (dm *dayMatcher) monthDays(first, size int) uint32 {
	set := dm.dom | dm.orLast
	if dm.orLast>>size != 0 {
		set |= 1 << size
	}
	if dm.last != 0 {
		set |= bits.Reverse32(dm.last) >> (31 - size)
	}
	switch dm.nearestKind {
	case nearestToDay:
		set |= nearestWeekday(int(dm.nearest), first, size)
	case nearestToLast:
		set |= nearestWeekday(size-int(dm.nearest), first, size)
	}
	return set
}

// nearestWeekday implements the W modifier, as in "15W". It finds the Monday to
// Friday nearest to day within the month, and returns a mask with that day's bit
// set. first is the weekday of the 1st, and size is the month's length. It returns
// 0 if day is outside the month.
func nearestWeekday(day, first, size int) uint32 {
	if day < 1 || day > size {
		return 0
	}

	// Move to the adjacent working day, without leaving the month.
	switch time.Weekday((first + day - 1) % 7) {
	case time.Saturday:
		if day == 1 {
			day = 3
		} else {
			day--
		}
	case time.Sunday:
		if day == size {
			day -= 2
		} else {
			day++
		}
	}

	return 1 << day
}

func (dm *dayMatcher) weekdays(first, size int) uint32 {
	set := weekdaysToDays(dm.dow, first)
	if !dm.hasNth {
		return set
	}
	for n := 1; n <= 5; n++ {
		week := uint32(0xfe) << (7 * (n - 1)) // days 7n-6 to 7n
		set |= weekdaysToDays(dm.nth[n], first) & week
	}
	lastWeek := uint32(0x7f) << (size - 6)
	return set | weekdaysToDays(dm.nth[0], first)&lastWeek
}

// weekdaysToDays converts a bit mask of weekdays to a bit mask of days of the month, given
// the weekday of the 1st.
func weekdaysToDays(dow uint8, first int) uint32 {
	const weeks = 1 | 1<<7 | 1<<14 | 1<<21 | 1<<28 | 1<<35
	return uint32(uint64(dow)*weeks>>first) << 1
}

// matchesEveryMonth returns true only if every month is sure to have a matching day.
func (dm *dayMatcher) matchesEveryMonth() bool {
	const inEveryMonth = 1<<29 - 2 // days 1 to 28
	dom := dm.anyDOM || dm.dom&inEveryMonth != 0 || dm.orLast != 0 || dm.last&(1<<28-1) != 0 ||
		dm.nearestKind == nearestToDay && dm.nearest <= 28 || dm.nearestKind == nearestToLast && dm.nearest <= 27
	dow := dm.anyDOW || dm.dow != 0 || dm.nth[0]|dm.nth[1]|dm.nth[2]|dm.nth[3]|dm.nth[4] != 0
	if dm.anyDOM || dm.anyDOW {
		return dom && dow
	}
	return !dm.both && (dom || dow)
}
