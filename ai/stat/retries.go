package stat

import (
	"slices"
	"time"
)

// A Retry is an attempt that followed a failure.
type Retry struct {
	Wait time.Duration // delay since the failure
	Good bool          // the retry succeeded
}

// candidateDelays are the retry delays that [Patience] may recommend.
var candidateDelays = []time.Duration{
	5 * time.Second, 10 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 10 * time.Minute, 30 * time.Minute, time.Hour,
}

// Patience finds how long a retry should wait to be significantly more likely to
// succeed. It returns that delay, the failure rate of retries that waited less
// (sooner) and the failure rate of the rest (later). The delay is 0 if waiting does
// not help or the sample is too small.
func Patience(retries []Retry) (wait time.Duration, sooner, later Share) {
	const minRetries, minPerSide, gain, minSignificance = 50, 15, 0.3, 15.0
	if len(retries) < minRetries {
		return 0, sooner, later
	}

	best := 0.0
	for _, w := range candidateDelays {
		var before, after Share
		for _, r := range retries {
			bad := 1
			if r.Good {
				bad = 0
			}
			if r.Wait < w {
				before = before.plus(bad, 1)
			} else {
				after = after.plus(bad, 1)
			}
		}
		if min(before.Of, after.Of) < minPerSide || before.rate()-after.rate() < gain {
			continue
		}
		if score := likelihoodRatio(before, after); score >= minSignificance && score > best {
			best, wait, sooner, later = score, w, before, after
		}
	}
	return wait, sooner, later
}

// Pace returns a worker's speed relative to the other workers; 0.5 is half as fast.
// The maps hold run durations by task, on that worker (here) and on the others
// (elsewhere). The result is the median across tasks, to ignore outliers. It is 1
// unless at least five tasks have 50 or more runs in each map.
func Pace(here, elsewhere map[string][]time.Duration) float64 {
	const minTasks, minTimes = 5, 50
	var paces []float64
	for task, took := range here {
		others := elsewhere[task]
		if len(took) >= minTimes && len(others) >= minTimes {
			paces = append(paces, float64(medianDuration(others))/float64(max(medianDuration(took), 1)))
		}
	}
	if len(paces) < minTasks {
		return 1
	}
	return median(paces)
}

func medianDuration(took []time.Duration) time.Duration {
	took = slices.Sorted(slices.Values(took))
	return took[len(took)/2]
}
