package node

import (
	"testing"
	"testing/synctest"
	"time"
)

// A measure that is green hides no other, however near to its threshold it is.
func TestPressure_goes_by_the_highest_level(t *testing.T) {
	log := measure{value: 3, yellow: 1, red: 10, why: "the log"}
	memory := measure{value: 0.6, yellow: 0.7, red: 0.85, why: "memory"}
	full := measure{value: 0.9, yellow: 0.7, red: 0.85, why: "full memory"}
	for _, test := range []struct {
		all  []measure
		want string
	}{
		{[]measure{log, memory}, log.why},
		{[]measure{memory, log}, log.why},
		{[]measure{log, full}, full.why},
	} {
		if got := worstOf(test.all); got.why != test.want {
			t.Errorf("of %v: got %q, want %q", test.all, got.why, test.want)
		}
	}
}

// A node that does not work measures nothing. Else one that was shut down while memory was short would look again each second for ever, and
// keep its whole state in that memory.
func TestPressure_ends_with_its_node(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		over := newLife()
		p := &pressure{replica: &Replica{life: over}} // it has no log: to look would panic
		p.arm()
		time.Sleep(2 * lookEvery)
		if p.armed.Load() {
			t.Error("the node is over, and will be looked at again")
		}
	})
}
