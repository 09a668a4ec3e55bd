package stat

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// A Window summarizes run durations over several hours.
type Window struct {
	Runs   int
	Median time.Duration
}

const (
	minRuns = 60 // minimum sample size per window
	minDays = 5
)

// Changed detects whether runs have become slower or faster. It returns the current
// median duration divided by the typical one, or 0 if there is no change.
//
// The window function returns the statistics for a given hour. To cancel out daily
// patterns, Changed compares an hour with the same hour on each of the previous
// seven days. The median must differ from all of them by at least the given factor,
// both in the given hour and in the one before.
func Changed(window func(hour int) Window, hour int, factor float64) (times float64) {
	now, before := ratioToBaseline(window, hour, factor), ratioToBaseline(window, hour-1, factor)
	if now == 0 || before == 0 || (now > 1) != (before > 1) {
		return 0
	}
	return now
}

func ratioToBaseline(window func(hour int) Window, hour int, factor float64) (times float64) {
	now := window(hour)
	if now.Runs < minRuns {
		return 0
	}

	var baseline []float64
	slower, faster := 0, 0
	for d := 1; d <= 7; d++ {
		w := window(hour - d*day)
		if w.Runs < minRuns {
			continue
		}
		baseline = append(baseline, float64(w.Median))
		if float64(now.Median) >= factor*float64(w.Median) {
			slower++
		}
		if float64(w.Median) >= factor*float64(now.Median) {
			faster++
		}
	}

	if len(baseline) < minDays || slower < len(baseline) && faster < len(baseline) {
		return 0
	}
	return float64(now.Median) / max(median(baseline), 1)
}

// Outgrown detects a slowdown in a task that runs too rarely for [Changed]. took
// lists run durations, newest first. The result is the slowdown factor: the
// shortest of the latest three runs divided by the longest of the 20 runs before
// them. It is 0 if that factor is below 1.25 or there are too few runs.
func Outgrown(took []time.Duration) float64 {
	const last, past = 3, 20
	if len(took) < last+past {
		return 0
	}
	times := float64(slices.Min(took[:last])) / float64(max(slices.Max(took[last:last+past]), 1))
	if times < 1.25 {
		return 0
	}
	return times
}

// Slowed detects a large slowdown for as long as history reaches back before it. now is the
// current duration, and history lists earlier ones, newest first: of runs, or the medians
// of days. The baseline is the upper quartile of up to 20 durations before the slow ones.
// The result is now divided by it, or 0 if that is below 5 or fewer than three remain.
func Slowed(now time.Duration, history []time.Duration) float64 {
	const minPast, maxPast, factor = 3, 20, 5
	for len(history) > 0 && history[0] >= now/3 {
		history = history[1:]
	}
	if len(history) < minPast {
		return 0
	}
	past := slices.Sorted(slices.Values(history[:min(len(history), maxPast)]))
	if times := float64(now) / float64(max(past[3*len(past)/4], 1)); times >= factor {
		return times
	}
	return 0
}

// MinRuns is the sample size that [Timeout] requires.
const MinRuns = 1000

// Timeout suggests an attempt timeout, given the 99.5th percentile and the maximum
// of past run durations. The result is at least ten seconds. On average, at most
// four in 10,000 future runs exceed it.
func Timeout(p995, longest time.Duration) time.Duration {
	d := max(3*p995, longest+longest/2, 10*time.Second)
	for _, round := range []struct{ step, until time.Duration }{
		{5 * time.Second, time.Minute}, {30 * time.Second, 10 * time.Minute}, {5 * time.Minute, time.Hour}, {30 * time.Minute, math.MaxInt64},
	} {
		if d <= round.until {
			return (d + round.step - 1) / round.step * round.step
		}
	}
	return d
}

// Trend returns the daily slope of a series, using the outlier-resistant
// Theil–Sen estimator. It returns 0 for fewer than 21 days or if the
// Mann–Kendall test is not significant at 1%.
func Trend(days []float64) float64 {
	n := len(days)
	if n < 21 {
		return 0
	}

	order := 0
	var slopes []float64
	for i := range days {
		for j := i + 1; j < n; j++ {
			order += cmp.Compare(days[j], days[i])
			slopes = append(slopes, (days[j]-days[i])/float64(j-i))
		}
	}
	if z := float64(order) / math.Sqrt(float64(n*(n-1)*(2*n+5))/18); math.Abs(z) < 2.58 {
		return 0
	}
	return median(slopes)
}

func median(values []float64) float64 {
	n := len(values)
	if n == 0 {
		return 0
	}
	slices.Sort(values)
	return (values[(n-1)/2] + values[n/2]) / 2
}
