package schedulertest

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
)

// A deadline is real, and many tests use one only to guard a long skip, so it does not
// stop the clock. But a test of the deadline itself races with the skipping.

// trackDeadlinesLocked records where the deadlines of waits would be on the test's clock.
func (k *skipper) trackDeadlinesLocked(waits []*timeskip.Wait) {
	deadlines := make(map[*timeskip.Wait]time.Time)
	for _, w := range waits {
		if at, ok := w.Context.Deadline(); ok {
			deadlines[w] = cmp.Or(k.deadlines[w], k.clock.Now().Add(max(time.Until(at), 0)))
		}
	}
	k.deadlines = deadlines
}

// logSkippedDeadlinesLocked reports the deadlines that the clock has passed since before.
func (k *skipper) logSkippedDeadlinesLocked(before time.Time) {
	for w, at := range k.deadlines {
		if !before.After(at) && k.clock.Now().After(at) {
			k.logf("schedulertest: the wait at %s skipped further than its context's deadline, which is in real time. In production it would time out; "+
				"here that depends on the machine's speed. To test the timeout, see \"Deadlines and timeouts\" in the testing guide.", callSite(w.Stack))
		}
	}
}

// stackFrame matches a function and its position in a stack trace.
var stackFrame = regexp.MustCompile(`(?m)^(\S.*)\n\t(.+:\d+)`)

// callSite returns the position at which a stack enters the library.
func callSite(stack string) (position string) {
	for _, frame := range stackFrame.FindAllStringSubmatch(stack, -1) {
		position = frame[2]
		inLibrary := strings.HasPrefix(frame[1], "github.com/escapement-go/scheduler") || strings.HasPrefix(frame[1], "runtime")
		if !inLibrary || strings.Contains(position, "_test.go:") {
			break
		}
	}
	return position
}
