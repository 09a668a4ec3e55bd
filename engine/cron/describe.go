package cron

import (
	"fmt"
	"math/bits"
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

// Describe returns a human-readable description: "at 09:00 on weekdays", "工作日
// 09:00". H appears as its resolved value. Unknown languages fall back to English.
func (e *Expr) Describe(lang Lang) string {
	var w interface {
		interval(every string) string
		sentence(*timeMatcher) string
	} = englishDescriber{}
	if lang == Chinese {
		w = chineseDescriber{}
	}
	if e.every > 0 {
		return w.interval(lang.Duration(e.every))
	}
	return w.sentence(&e.matcher)
}

func values(mask uint64) []int {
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

// contiguous reports whether mask is a single range, possibly wrapping, in a field
// of size values.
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

// timeDescriptionStyle selects how a description words the times of day.
type timeDescriptionStyle uint8

const (
	formTimes    timeDescriptionStyle = iota // a few times of day
	formSeconds                              // some or all seconds of some minutes
	formMinutes                              // some or all minutes of some hours
	formHourly                               // one minute of every hour
	formEvery                                // one minute every few hours, evenly
	formHourSpan                             // one minute of each hour in a range
	formHours                                // one minute of many hours
)

func (c *timeMatcher) form() timeDescriptionStyle {
	times := bits.OnesCount64(c.minute) * bits.OnesCount32(c.hour)
	_, _, even := evenlySpaced(uint64(c.hour), 24)
	_, _, isRange := contiguous(uint64(c.hour), 24)
	oneMinute := c.minute&(c.minute-1) == 0
	oneSecond := c.second&(c.second-1) == 0

	switch {
	case oneSecond && (times <= 3 || times <= 6 && oneMinute && !even && !isRange):
		return formTimes
	case c.second != 1:
		return formSeconds
	case !oneMinute:
		return formMinutes
	case c.hour == allHours:
		return formHourly
	case even:
		return formEvery
	case isRange:
		return formHourSpan
	default:
		return formHours
	}
}

// times returns the matching times of day, as 09:00 or 09:00:30.
func (c *timeMatcher) times() []string {
	var ts []string
	for _, h := range values(uint64(c.hour)) {
		for _, m := range values(c.minute) {
			t := fmt.Sprintf("%02d:%02d", h, m)
			if s := bits.TrailingZeros64(c.second); s > 0 {
				t += fmt.Sprintf(":%02d", s)
			}
			ts = append(ts, t)
		}
	}
	return ts
}

// yearsOf returns the years as ranges and single years; nil if there is no restriction.
func (c *timeMatcher) yearsOf() []string {
	var ys []string
	for y := minYear; y <= maxYear; y++ {
		if !c.hasYear(y) {
			continue
		}

		from := y
		for y < maxYear && c.hasYear(y+1) {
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

func formatEach(vs []int, word func(int) string) []string {
	ws := make([]string, len(vs))
	for i, v := range vs {
		ws[i] = word(v)
	}
	return ws
}

func phrase(parts ...string) string {
	kept := parts[:0]
	for _, p := range parts {
		if p != "" {
			kept = append(kept, p)
		}
	}
	return strings.Join(kept, " ")
}
