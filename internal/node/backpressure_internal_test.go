package node

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/internal/node/replica"
)

// A green metric near its threshold must not mask a yellow one.
func TestBackpressure_UsesHighestLevel(t *testing.T) {
	log := overloadMetric{value: 3, yellow: 1, red: 10, resource: "the log"}
	memory := overloadMetric{value: 0.6, yellow: 0.7, red: 0.85, resource: "memory"}
	full := overloadMetric{value: 0.9, yellow: 0.7, red: 0.85, resource: "full memory"}
	for _, test := range []struct {
		all  []overloadMetric
		want string
	}{
		{[]overloadMetric{log, memory}, log.resource},
		{[]overloadMetric{memory, log}, log.resource},
		{[]overloadMetric{log, full}, full.resource},
	} {
		if got := worstMetric(test.all); got.resource != test.want {
			t.Errorf("worstMetric(%v) = %q, want %q", test.all, got.resource, test.want)
		}
	}
}

// Otherwise the timer would keep a node that stopped under memory pressure
// reachable forever.
func TestBackpressure_StopsSamplingWithNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		over := newLifecycle()
		p := &backpressureController{replica: replica.New(replica.Config{Lifecycle: over})} // sampling would panic without a log
		p.scheduleSample()
		time.Sleep(2 * sampleInterval)
		if p.sampleScheduled.Load() {
			t.Error("a sample is still scheduled")
		}
	})
}
