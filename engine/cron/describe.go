package cron

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"time"
)

// Lang selects the output language of [Expr.Describe].
type Lang string

// Supported languages.
const (
	English Lang = "en"
	Chinese Lang = "zh"
)

// Duration formats a non-negative duration: "1h30m", "1 小时 30 分钟". Unknown
// languages fall back to English.
func (l Lang) Duration(d time.Duration) string {
	if l == Chinese {
		return chineseDescriber{}.duration(d)
	}
	return englishDescriber{}.duration(d)
}

// Describe returns a description such as "at 09:00 on weekdays" or "工作日 09:00". A hashed
// field (H) appears as the value chosen for it. Unknown languages fall back to English.
func (e *Expr) Describe(lang Lang) string {
	var describer interface {
		interval(every string) string
		sentence(*timeMatcher) string
	} = englishDescriber{}
	if lang == Chinese {
		describer = chineseDescriber{}
	}
	if e.every > 0 {
		return describer.interval(lang.Duration(e.every))
	}
	return describer.sentence(&e.matcher)
}

func setBits(mask uint64) []int {
	vs := make([]int, 0, bits.OnesCount64(mask))
	for ; mask != 0; mask &= mask - 1 {
		vs = append(vs, bits.TrailingZeros64(mask))
	}
	return vs
}

// evenlySpaced reports whether the set bits of mask repeat at a constant step, like
// the minutes 5, 25 and 45. size is the number of values in the cron field. At
// least two bits must be set, and the step must also hold from the last value
// around to the first.
func evenlySpaced(mask uint64, size int) (start, step int, ok bool) {
	n := bits.OnesCount64(mask)
	if n < 2 || size%n != 0 {
		return 0, 0, false
	}
	start, step = bits.TrailingZeros64(mask), size/n
	for v := start; v < size; v += step {
		if mask>>v&1 == 0 {
			return 0, 0, false
		}
	}
	return start, step, start < step
}

// contiguous reports whether the set bits of mask form one range, and returns its ends.
// The range may wrap from bit size-1 to bit 0, like Friday to Monday.
func contiguous(mask uint64, size int) (from, to int, ok bool) {
	all := uint64(1)<<size - 1
	rotated := (mask<<1 | mask>>(size-1)) & all
	starts := mask &^ rotated
	if bits.OnesCount64(starts) != 1 {
		return 0, 0, false
	}
	from = bits.TrailingZeros64(starts)
	return from, (from + bits.OnesCount64(mask) - 1) % size, true
}

const (
	allSixty    = 1<<60 - 1
	allHours    = 1<<24 - 1
	allMonths   = 1<<13 - 2
	workingDays = 1<<time.Monday | 1<<time.Tuesday | 1<<time.Wednesday | 1<<time.Thursday | 1<<time.Friday
	weekend     = 1<<time.Saturday | 1<<time.Sunday
)

type timeDescriptionStyle uint8

const (
	styleTimes     timeDescriptionStyle = iota // a few times of day
	styleSeconds                               // some or all seconds of some minutes
	styleMinutes                               // some or all minutes of some hours
	styleHourly                                // one minute of every hour
	styleHourStep                              // one minute every few hours, evenly
	styleHourRange                             // one minute of each hour in a range
	styleHourList                              // one minute of many hours
)

func (tm *timeMatcher) descriptionStyle() timeDescriptionStyle {
	times := bits.OnesCount64(tm.minute) * bits.OnesCount32(tm.hour)
	_, _, even := evenlySpaced(uint64(tm.hour), 24)
	_, _, isRange := contiguous(uint64(tm.hour), 24)
	oneMinute := tm.minute&(tm.minute-1) == 0
	oneSecond := tm.second&(tm.second-1) == 0

	switch {
	case oneSecond && (times <= 3 || times <= 6 && oneMinute && !even && !isRange):
		return styleTimes
	case tm.second != 1:
		return styleSeconds
	case !oneMinute:
		return styleMinutes
	case tm.hour == allHours:
		return styleHourly
	case even:
		return styleHourStep
	case isRange:
		return styleHourRange
	default:
		return styleHourList
	}
}

// times returns the matching times of day, as 09:00 or 09:00:30.
func (tm *timeMatcher) times() []string {
	var ts []string
	for _, h := range setBits(uint64(tm.hour)) {
		for _, m := range setBits(tm.minute) {
			t := fmt.Sprintf("%02d:%02d", h, m)
			if s := bits.TrailingZeros64(tm.second); s > 0 {
				t += fmt.Sprintf(":%02d", s)
			}
			ts = append(ts, t)
		}
	}
	return ts
}

// yearRanges formats the matching years, as in "2026" or "2028–2030"; nil if all match.
func (tm *timeMatcher) yearRanges() []string {
	var ys []string
	for y := minYear; y <= maxYear; y++ {
		if !tm.hasYear(y) {
			continue
		}

		from := y
		for y < maxYear && tm.hasYear(y+1) {
			y++
		}

		switch {
		case from == minYear && y == maxYear:
			return nil
		case from == y:
			ys = append(ys, fmt.Sprint(y))
		default:
			ys = append(ys, fmt.Sprintf("%d–%d", from, y))
		}
	}

	return ys
}

func joinList(items []string, comma, and string) string {
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	last := len(items) - 1
	return strings.Join(items[:last], comma) + and + items[last]
}

func formatEach(vs []int, format func(int) string) []string {
	ws := make([]string, len(vs))
	for i, v := range vs {
		ws[i] = format(v)
	}
	return ws
}

func joinNonEmpty(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), " ")
}
