package alerting

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
)

func TestFilter_RejectedCrashHoldHidesNoBacklog(t *testing.T) {
	held := []health.Problem{health.TaskCrashHold.New("resize", "resize", 5, time.Minute, "images")}
	quarantined := []health.Problem{health.TaskQuarantined.New("resize", "resize")}
	onlyQueues := func(a Alert) bool { return a.Kind == "queue" }
	for name, tc := range map[string]struct {
		problems []health.Problem
		filter   func(Alert) bool
		want     []string
	}{
		"no filter":           {held, nil, []string{"health"}},
		"accepted":            {quarantined, func(Alert) bool { return true }, []string{"health"}},
		"hold rejected":       {held, onlyQueues, []string{"queue"}},
		"quarantine rejected": {quarantined, onlyQueues, []string{"queue"}},
		"task muted":          {held, func(a Alert) bool { return a.Values.Task != "resize" }, nil},
		"unreported pause":    {nil, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			now := time.Date(2000, 1, 1, 3, 0, 0, 0, time.UTC)
			in := &Input{Now: now, Health: []node.MemberHealth{{Node: "a", OK: true, Problems: tc.problems}}, Queues: []Queue{{
				QueueStats: scheduler.QueueStats{Name: "images", Waiting: 3}, Gates: map[string]int{crashHoldGate: 3},
				Oldest: &scheduler.Run{Task: "resize", Due: now.Add(-time.Hour)},
			}}}

			var got []string
			for a := range maps.Values((&Evaluator{filter: tc.filter}).selectAlerts(t.Context(), in, allAlerts(in))) {
				got = append(got, a.Kind)
			}
			if !slices.Equal(got, tc.want) {
				t.Errorf("kinds sent: got %q, want %q", got, tc.want)
			}
		})
	}
}
