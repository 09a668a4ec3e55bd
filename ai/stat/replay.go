package stat

import (
	"slices"
	"time"
)

// A Start is a schedule's firing time and the actual or estimated duration of its run.
type Start struct {
	At   time.Time
	Took time.Duration
	Good bool // the run succeeded, so terminating it would be a loss
}

// A Policy is a schedule's overlap policy and timeout.
type Policy struct {
	Overlap string        // "skip", "queue", "allow" or "replace"
	Queue   int           // maximum queued ticks, for "queue"
	Timeout time.Duration // per run; 0 means none
}

// An Outcome is the result of [Replay].
type Outcome struct {
	Ran     int `json:"ran"`
	Skipped int `json:"skipped"`
	Ended   int `json:"ended"` // successful runs that would time out or be replaced
}

// Replay simulates a schedule's ticks, oldest first, under an overlap policy and timeout.
func Replay(ticks []Start, p Policy) (o Outcome) {
	var runs []simulatedActiveRun // active at the current tick, in start order
	end := func(good bool) {
		if good {
			o.Ended++
		}
	}
	for _, t := range ticks {
		runs = slices.DeleteFunc(runs, func(r simulatedActiveRun) bool { return !r.to.After(t.At) })
		start := t.At

		if len(runs) > 0 {
			switch last := &runs[len(runs)-1]; p.Overlap {
			case "allow":
			case "replace":
				end(last.good)
				runs = runs[:0]
			case "queue":
				start = last.to
			default:
				o.Skipped++
				continue
			}
			if p.Overlap == "queue" && len(runs) > p.Queue { // one is running and the rest are queued
				o.Skipped++
				continue
			}
		}

		took := t.Took
		if p.Timeout > 0 && took > p.Timeout {
			took = p.Timeout
			end(t.Good)
		}
		runs = append(runs, simulatedActiveRun{start.Add(took), t.Good})
		o.Ran++
	}
	return o
}

type simulatedActiveRun struct {
	to   time.Time
	good bool
}
