package importer

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	randomItem = regexp.MustCompile(`^(\d*)~(\d*)$`)
	rangeItem  = regexp.MustCompile(`^(\w+)-(\w+)`)
	fullName   = regexp.MustCompile(`(?i)\b(` + strings.Join(slices.Concat(monthNames, weekdayNames), "|") + `)[a-z]+`)

	monthNames   = strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec")
	weekdayNames = strings.Fields("sun mon tue wed thu fri sat")
)

const weekdayField = 4

// crontabExpression converts a crontab's time fields to this scheduler's cron syntax.
func crontabExpression(expr string) string {
	fields := strings.Fields(expr)
	if len(fields) != 5 {
		return expr
	}
	for i, bounds := range [][2]string{{"0", "59"}, {"0", "23"}, {"1", "28"}, {"1", "12"}, {"0", "6"}} {
		fields[i] = fullName.ReplaceAllString(fields[i], "$1")
		if m := randomItem.FindStringSubmatch(fields[i]); m != nil {
			fields[i] = fmt.Sprintf("H(%s-%s)", cmp.Or(m[1], bounds[0]), cmp.Or(m[2], bounds[1]))
		}
	}
	// cron requires both day fields to match if either starts with "*", as in */2.
	if day, weekday := fields[2], fields[4]; day != "*" && weekday != "*" && (day[0] == '*' || weekday[0] == '*') {
		fields[4] = "+" + weekday
	}
	return strings.Join(fields, " ")
}

// findReversedRange returns the first range in expr that ends before it starts, or "".
// A range of weekdays may end on Sunday.
func findReversedRange(expr string) string {
	for i, field := range strings.Fields(expr) {
		for item := range strings.SplitSeq(strings.TrimPrefix(field, "+"), ",") {
			m := rangeItem.FindStringSubmatch(item)
			if m == nil {
				continue
			}
			if from, to := fieldValue(m[1]), fieldValue(m[2]); from > to && (i != weekdayField || to != 0) {
				return m[0]
			}
		}
	}
	return ""
}

// fieldValue returns the value of a number, month or weekday.
func fieldValue(text string) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	text = strings.ToLower(text)
	return max(slices.Index(monthNames, text)+1, slices.Index(weekdayNames, text))
}
