package schedulertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func formatTime(at time.Time) string {
	if at.Second() == 0 {
		return at.Format("Mon 2006-01-02 15:04")
	}
	return at.Format("Mon 2006-01-02 15:04:05")
}

// maxListed limits the runs per state in a failure message.
const maxListed = 20

// WantRuns fails the test unless the task exists and exactly n of its runs have
// succeeded. On failure it lists the latest runs in each state, with inputs and errors.
func (s *Scheduler) WantRuns(t *testing.T, task string, n int) {
	t.Helper()
	omitted := 0 // runs omitted from the list
	counts := make(map[scheduler.RunState]int)
	var list strings.Builder
	for r, err := range s.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{task}}) {
		if err == nil {
			r, err = r.Plain(t.Context(), s.Scheduler)
		}
		if err != nil {
			t.Fatalf("runs of %q: %v", task, err)
		}
		if counts[r.State]++; counts[r.State] > maxListed {
			omitted++
			continue
		}
		at := r.Created
		if !r.Nominal.IsZero() {
			at = r.Nominal
		}
		fmt.Fprintf(&list, "\n\t%s  %v  %s  %s", formatTime(at), r.State, r.Input, r.Error)
	}

	if err := internals.Node(s.Scheduler).Replica.CheckTask(task); err != nil && len(counts) == 0 {
		t.Errorf("want %d runs: %v", n, err)
		return
	}
	if counts[scheduler.Succeeded] == n {
		return
	}
	if len(counts) == 0 {
		list.WriteString(" none (WithRetention may have deleted some)")
	}
	if omitted > 0 {
		fmt.Fprintf(&list, "\n\t… and %d more", omitted)
	}
	t.Errorf("%d runs of %q succeeded, want %d. Latest runs:%s", counts[scheduler.Succeeded], task, n, list.String())
}

// WantTicks fails the test, with a diff, unless the schedule's ticks since the test
// began equal want. Each is a time in the schedule's zone and an outcome, such as
// "Sat 2000-01-01 06:00 ran". Seconds appear only if nonzero.
func (s *Scheduler) WantTicks(t *testing.T, schedule string, want ...string) {
	t.Helper()
	var got, reasons []string
	for tick, err := range s.Ticks(t.Context(), schedule, s.startTime, time.Time{}) {
		if err != nil {
			t.Fatalf("ticks of %q: %v", schedule, err)
		}
		got = append(got, formatTime(tick.Nominal)+" "+tick.Outcome.String())
		reasons = append(reasons, tick.Reason)
	}
	if slices.Equal(got, want) {
		return
	}

	// Both lists are chronological, so one pass produces the diff.
	var list strings.Builder
	for i, line := range got {
		switch at := slices.Index(want, line); {
		case at < 0:
			fmt.Fprintf(&list, "\n\t+ %s  %s", line, reasons[i])
		default:
			for _, missing := range want[:at] {
				fmt.Fprintf(&list, "\n\t- %s", missing)
			}
			want = want[at+1:]
			fmt.Fprintf(&list, "\n\t  %s", line)
		}
	}
	for _, missing := range want {
		fmt.Fprintf(&list, "\n\t- %s", missing)
	}
	t.Errorf("ticks of %q (-want +got):%s", schedule, list.String())
}
