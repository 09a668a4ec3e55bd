package textparse

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	spacedDuration = regexp.MustCompile(`^(?:[\d.]+ ?[a-zµμ]+ ?)+$`)
	isoDuration    = regexp.MustCompile(`^P(?:0D|([\d.]+[DW]))?(?:T((?:[\d.]+H)?(?:[\d.]+M)?(?:[\d.]+S)?))?$`)
	leadingDays    = regexp.MustCompile(`^([\d.]+)(d|days?|w|weeks?)(\d.*)?$`)
)

// Duration parses a non-negative duration in Go syntax, with optional spaces
// ("1m 30s"), or in ISO 8601 syntax ("PT1M30S"). Days and weeks are rejected
// because their length depends on daylight saving time; the error gives the
// equivalent in hours.
func Duration(text string) (time.Duration, error) {
	d, err := SignedDuration(text)
	if d < 0 {
		return 0, fmt.Errorf("%.64q is negative: want a duration such as 90s or 1h30m", text)
	}
	return d, err
}

// SignedDuration is like [Duration], but also accepts a negative Go duration.
func SignedDuration(text string) (time.Duration, error) {
	s := collapseSpace(text)
	if m := isoDuration.FindStringSubmatch(s); m != nil {
		s = strings.ToLower(m[1] + m[2])
	} else if spacedDuration.MatchString(s) {
		s = strings.ReplaceAll(s, " ", "")
	}

	if d, err := time.ParseDuration(s); err == nil {
		return d, nil
	}
	if hours, ok := daysToHours(s); ok {
		return 0, fmt.Errorf("%.64q is not a duration, since days vary in length: write %s", text, hours)
	}
	return 0, fmt.Errorf("%.64q is not a duration such as 90s or 1h30m", text)
}

// daysToHours rewrites a duration that starts with days or weeks in hours, such as
// "2d" to "48h". It returns false if s is not such a duration.
func daysToHours(s string) (string, bool) {
	m := leadingDays.FindStringSubmatch(s)
	if m == nil {
		return "", false
	}
	days, err := strconv.ParseFloat(m[1], 64)
	if err != nil {
		return "", false
	}
	if m[2][0] == 'w' {
		days *= 7
	}
	d, err := time.ParseDuration(fmt.Sprintf("%fh%s", 24*days, m[3]))
	return strings.Replace(d.String(), "h0m0s", "h", 1), err == nil
}
