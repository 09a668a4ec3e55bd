package cron

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
	"time"
)

// chineseDescriber describes the years, months, days and time, in that order. Its
// methods mirror those of [englishDescriber].
type chineseDescriber struct{}

func (chineseDescriber) interval(every string) string { return "每 " + every }

func (chineseDescriber) duration(d time.Duration) string {
	if d <= 0 {
		return "0 秒"
	}

	var parts []string
	for _, u := range [...]struct {
		size time.Duration
		name string
	}{{time.Hour, "小时"}, {time.Minute, "分钟"}, {time.Second, "秒"}, {time.Millisecond, "毫秒"}, {time.Microsecond, "微秒"}, {time.Nanosecond, "纳秒"}} {
		if n := d / u.size; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, u.name))
			d -= n * u.size
		}
	}

	return strings.Join(parts, " ")
}

func (zh chineseDescriber) sentence(tm *timeMatcher) string {
	days := zh.days(tm)
	if days == "" && tm.descriptionStyle() == styleTimes {
		days = "每天"
	}
	years := zh.years(tm)
	if years == "" && tm.month != allMonths {
		years = "每年"
	}
	return joinNonEmpty(years, days, zh.timeOfDay(tm))
}

func (zh chineseDescriber) timeOfDay(tm *timeMatcher) string {
	minute, hours := bits.TrailingZeros64(tm.minute), uint64(tm.hour)
	switch tm.descriptionStyle() {
	case styleTimes:
		return zh.list(tm.times())
	case styleSeconds:
		return joinNonEmpty(zh.hours(tm), zh.enclosingMinutes(tm)+zh.secondsOrMinutes(tm.second, "秒", "秒"))
	case styleMinutes:
		return joinNonEmpty(zh.hours(tm), zh.perHour(tm)+zh.secondsOrMinutes(tm.minute, "分钟", "分"))
	case styleHourly:
		if minute == 0 {
			return "每小时整点"
		}
		return fmt.Sprintf("每小时第 %d 分", minute)
	case styleHourStep:
		start, step, _ := evenlySpaced(hours, 24)
		if start == 0 && minute == 0 {
			return fmt.Sprintf("每 %d 小时", step)
		}
		return fmt.Sprintf("从 %02d:%02d 起每 %d 小时", start, minute, step)
	case styleHourRange:
		from, to, _ := contiguous(hours, 24)
		return fmt.Sprintf("%02d:%02d 至 %02d:%02d 每小时", from, minute, to, minute)
	default:
		return fmt.Sprintf("%s第 %d 分", zh.hourList(hours), minute)
	}
}

// secondsOrMinutes describes the matching seconds or minutes. unit is the word for a duration
// (分钟), and name the word for a clock position (分).
func (zh chineseDescriber) secondsOrMinutes(mask uint64, unit, name string) string {
	start, step, even := evenlySpaced(mask, 60)
	from, to, isRange := contiguous(mask, 60)
	switch {
	case mask == allSixty:
		return "每" + unit
	case even && start == 0:
		return fmt.Sprintf("每 %d %s", step, unit)
	case even:
		return fmt.Sprintf("从第 %d %s起每 %d %s", start, name, step, unit)
	case isRange && from < to && to-from >= 2:
		return fmt.Sprintf("第 %d 至 %d %s", from, to, name)
	default:
		return fmt.Sprintf("第 %s %s", zh.list(formatEach(setBits(mask), strconv.Itoa)), name)
	}
}

// perHour returns "每小时" (every hour) if all hours match and the minutes are unevenly
// spaced. Otherwise it returns "".
func (zh chineseDescriber) perHour(tm *timeMatcher) string {
	if _, _, even := evenlySpaced(tm.minute, 60); even || tm.hour != allHours {
		return ""
	}
	return "每小时"
}

func (zh chineseDescriber) enclosingMinutes(tm *timeMatcher) string {
	_, _, even := evenlySpaced(tm.second, 60)
	switch {
	case tm.minute == allSixty && even:
		return ""
	case tm.minute == allSixty:
		return "每分钟"
	default:
		return zh.perHour(tm) + zh.secondsOrMinutes(tm.minute, "分钟", "分") + "的"
	}
}

func (zh chineseDescriber) hours(tm *timeMatcher) string {
	from, to, isRange := contiguous(uint64(tm.hour), 24)
	switch {
	case tm.hour == allHours:
		return ""
	case isRange:
		return fmt.Sprintf("%02d:00 至 %02d:59", from, to)
	default:
		return zh.hourList(uint64(tm.hour))
	}
}

func (zh chineseDescriber) hourList(hours uint64) string {
	return zh.list(formatEach(setBits(hours), strconv.Itoa)) + " 时"
}

func (zh chineseDescriber) days(tm *timeMatcher) string {
	s := &tm.days
	months := zh.months(tm)
	dow := zh.weekdays(s, months == "")

	switch {
	case s.anyDOM && s.anyDOW:
		if months != "" && tm.descriptionStyle() == styleTimes {
			return months + "每天"
		}
		return months
	case s.anyDOM && months == "":
		return dow
	case s.anyDOM:
		return months + "的" + dow
	}

	dom := months + zh.monthDays(s)
	if months == "" {
		dom = "每月" + dom
	}

	switch {
	case s.anyDOW:
		return dom
	case s.both:
		return dom + "且为" + zh.weekdayAlternatives(s)
	default:
		return dom + "以及" + dow
	}
}

func (zh chineseDescriber) monthDays(s *dayMatcher) string {
	var parts []string
	if from, to, ok := contiguous(uint64(s.dom>>1), 31); ok && to-from >= 2 {
		parts = append(parts, fmt.Sprintf(" %d 至 %d 日", from+1, to+1))
	} else if s.dom != 0 {
		parts = append(parts, " "+zh.list(formatEach(setBits(uint64(s.dom)), strconv.Itoa))+" 日")
	}

	for _, d := range setBits(uint64(s.orLast)) {
		parts = append(parts, fmt.Sprintf(" %d 日（当月没有这一天则为最后一天）", d))
	}
	for _, n := range setBits(uint64(s.last)) {
		if n == 0 {
			parts = append(parts, "最后一天")
		} else {
			parts = append(parts, fmt.Sprintf("倒数第 %d 天", n+1))
		}
	}

	switch {
	case s.nearestKind == nearestToDay:
		parts = append(parts, fmt.Sprintf("离 %d 日最近的工作日", s.nearest))
	case s.nearestKind == nearestToLast && s.nearest == 0:
		parts = append(parts, "最后一个工作日")
	case s.nearestKind == nearestToLast:
		parts = append(parts, fmt.Sprintf("离倒数第 %d 天最近的工作日", s.nearest+1))
	}

	return zh.list(parts)
}

func (zh chineseDescriber) weekdays(s *dayMatcher, everyMonth bool) string {
	var parts []string
	switch {
	case s.dow == workingDays:
		parts = append(parts, "工作日")
	case s.dow == weekend:
		parts = append(parts, "周末")
	case s.dow == 1<<7-1:
		parts = append(parts, "每周每天")
	case s.dow != 0:
		parts = append(parts, "每周"+zh.list(zh.numerals(s.dow)))
	}

	if s.hasNth && everyMonth {
		parts = append(parts, "每月"+zh.list(zh.nthWeekdays(s)))
	} else if s.hasNth {
		parts = append(parts, zh.list(zh.nthWeekdays(s)))
	}

	return strings.Join(parts, "以及")
}

func (zh chineseDescriber) weekdayAlternatives(s *dayMatcher) string {
	var parts []string
	switch {
	case s.dow == workingDays:
		parts = append(parts, "工作日")
	case s.dow == weekend:
		parts = append(parts, "周末")
	case s.dow != 0:
		parts = append(parts, "星期"+zh.list(zh.numerals(s.dow)))
	}
	return strings.Join(append(parts, zh.nthWeekdays(s)...), "或")
}

func (zh chineseDescriber) nthWeekdays(s *dayMatcher) []string {
	words := [...]string{"最后一个", "第一个", "第二个", "第三个", "第四个", "第五个"}
	var parts []string
	for _, n := range [...]int{1, 2, 3, 4, 5, 0} {
		for _, d := range zh.numerals(s.nth[n]) {
			parts = append(parts, words[n]+"星期"+d)
		}
	}
	return parts
}

// numerals returns the Chinese numerals of the weekdays in the mask dow, Monday first.
func (zh chineseDescriber) numerals(dow uint8) []string {
	var ds []string
	names := [...]string{"一", "二", "三", "四", "五", "六", "日"}
	if from, to, ok := contiguous(uint64(dow), 7); ok && bits.OnesCount8(dow) > 3 {
		return []string{names[(from+6)%7] + "至" + names[(to+6)%7]}
	}
	for i, d := range names {
		if dow>>((i+1)%7)&1 != 0 {
			ds = append(ds, d)
		}
	}
	return ds
}

func (zh chineseDescriber) months(tm *timeMatcher) string {
	if tm.month == allMonths {
		return ""
	}
	return zh.list(formatEach(setBits(uint64(tm.month)), strconv.Itoa)) + " 月"
}

func (zh chineseDescriber) years(tm *timeMatcher) string {
	ys := tm.yearRanges()
	if ys == nil {
		return ""
	}
	return zh.list(ys) + " 年"
}

func (chineseDescriber) list(items []string) string { return strings.Join(items, "、") }
