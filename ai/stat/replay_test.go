package stat_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/ai/stat"
)

// Ticks are a minute apart, and the second run takes 150 seconds.
func TestReplay(t *testing.T) {
	var ticks []stat.Start
	for i, took := range []time.Duration{10 * time.Second, 150 * time.Second, 10 * time.Second, 10 * time.Second, 10 * time.Second} {
		ticks = append(ticks, stat.Start{At: time.Unix(0, 0).Add(time.Duration(i) * time.Minute), Took: took, Good: true})
	}
	for name, x := range map[string]struct {
		policy stat.Policy
		want   stat.Outcome
	}{
		"skip":          {stat.Policy{Overlap: "skip"}, stat.Outcome{Ran: 3, Skipped: 2}},
		"timeout":       {stat.Policy{Timeout: time.Minute}, stat.Outcome{Ran: 5, Ended: 1}},
		"allow":         {stat.Policy{Overlap: "allow"}, stat.Outcome{Ran: 5}},
		"replace":       {stat.Policy{Overlap: "replace"}, stat.Outcome{Ran: 5, Ended: 1}},
		"queue":         {stat.Policy{Overlap: "queue", Queue: 2}, stat.Outcome{Ran: 5}},
		"a short queue": {stat.Policy{Overlap: "queue", Queue: 1}, stat.Outcome{Ran: 4, Skipped: 1}},
	} {
		if diff := cmp.Diff(x.want, stat.Replay(ticks, x.policy)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
