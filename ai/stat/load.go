package stat

import (
	"math"
	"slices"
)

// An Expectation is the predicted run count of an hour, with a 90% interval.
type Expectation struct{ Runs, Low, High float64 }

const (
	day  = 24
	week = 7 * day

	// MinHours is the length of history that [Expect] requires.
	MinHours = 4 * week
)

// Expect forecasts run counts for the given number of hours, from the hourly counts
// in past. It returns nil with less than four weeks of history.
//
// Each prediction is the median of the same hour of the week over six weeks, scaled
// to last week's volume. Intervals come from backtesting. Expect avoids Holt–Winters
// smoothing, which is no more accurate and stays skewed for days after a burst.
func Expect(past []float64, hours int) []Expectation {
	if len(past) < MinHours {
		return nil
	}
	errors := backtestErrors(past)
	mean := 0.0
	for _, n := range past {
		mean += n / float64(len(past))
	}

	list := make([]Expectation, hours)
	for i, n := range predict(past, hours) {
		off := errors[min(i/day, len(errors)-1)] * scale(n, mean)
		list[i] = Expectation{n, max(n-off, 0), n + off}
	}
	return list
}

func predict(past []float64, hours int) []float64 {
	baseline := func(at int) float64 { // median of the same hour in earlier weeks
		var same []float64
		for j := at - week; j >= 0 && len(same) < 6; j -= week {
			if j < len(past) {
				same = append(same, past[j])
			}
		}
		return median(same)
	}

	last, expected := 0.0, 0.0
	for i := len(past) - week; i < len(past); i++ {
		last += past[i]
		expected += baseline(i)
	}
	level := 1.0
	if expected > 0 {
		level = min(max(last/expected, 0.5), 2)
	}

	list := make([]float64, hours)
	for i := range list {
		list[i] = baseline(len(past)+i) * level
	}
	return list
}

// backtestErrors estimates how far off a forecast may be. It forecasts the last four
// weeks of hourly run counts from earlier data, and compares with the real counts. Each
// error is divided by [scale], to make busy and quiet hours comparable. Element i of the
// result is the 92nd percentile of those errors when forecasting i+1 days ahead.
// Using 92 rather than 90 gives a 90% prediction interval a safety margin.
func backtestErrors(past []float64) [7]float64 {
	var off [7][]float64
	for at := 2 * week; at < len(past); at += day {
		mean := 0.0
		for _, n := range past[:at] {
			mean += n / float64(at)
		}
		for i, n := range predict(past[:at], min(week, len(past)-at)) {
			off[i/day] = append(off[i/day], math.Abs(past[at+i]-n)/scale(n, mean))
		}
	}

	var most [7]float64
	for i, list := range off {
		list = slices.Clone(list[max(0, len(list)-4*week):])
		slices.Sort(list)
		most[i] = list[min(len(list)*92/100, len(list)-1)]
	}
	return most
}

// scale returns a divisor that makes forecast errors in busy and quiet hours
// comparable. Errors grow with the square root of the number of runs forecast for the
// hour. A very quiet hour is treated as having 5% of the hourly average (mean).
func scale(runs, mean float64) float64 { return math.Sqrt(max(runs, mean/20) + 1) }
