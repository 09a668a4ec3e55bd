package schedulertest

import (
	"bufio"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// A Difference is a scheduling decision that differs between a [Replay] and the
// recorded original.
type Difference struct {
	Time      time.Time // time of the decision
	Schedule  string    // empty for an enqueued run
	Tick      time.Time // nominal time, if the decision concerns a tick
	Run       scheduler.RunID
	Task      string // of Run
	Then, Now string // recorded and replayed outcomes, such as "ran" and "missed"
}

// String returns a one-line description.
func (d Difference) String() string {
	what := fmt.Sprintf("run %v of %s", d.Run, d.Task)
	if d.Schedule != "" {
		what = "schedule " + d.Schedule
	}
	if !d.Tick.IsZero() {
		what += " at " + d.Tick.Format(time.DateTime)
	}
	return fmt.Sprintf("%s: %s, now %s", what, d.Then, d.Now)
}

// Replay replays a recording from [scheduler.Scheduler.Export] with the given
// options. It returns a read-only view of the final state and the decisions that
// changed. Use it to turn an incident into a test, or to check a release against
// production history.
//
// Calls are reissued at their recorded times, and ticks, retries, limits and expiry
// are recomputed. Timing differences under a second are ignored. Declared schedules
// and queues apply from the start; storage, cluster and backup options are ignored.
//
// Handlers are not called. Stubs reproduce each attempt's duration and outcome, and
// unrecorded attempts succeed after the task's typical duration. Replay therefore
// tests neither handlers nor how callers would react.
//
// The test fails if the file is unreadable or if this build derives a different
// state from the same log, in which case it must not be deployed.
func Replay(tb testing.TB, file string, opts ...scheduler.Option) (final *scheduler.Scheduler, changed []Difference) {
	tb.Helper()
	f, err := os.Open(file)
	if err != nil {
		tb.Fatal(err)
	}
	defer f.Close() //nolint:errcheck // it was only read

	final, all, err := internals.Replay(tb.Context(), bufio.NewReader(f), opts)
	if final == nil {
		tb.Fatalf("%s: %v", file, err)
	}
	if err != nil {
		tb.Errorf("%s: %v", file, err)
	}
	for _, d := range all {
		changed = append(changed, Difference{d.Time, d.Schedule, d.Tick, scheduler.RunID(d.Run), d.Task, d.Then, d.Now})
	}
	return final, changed
}
