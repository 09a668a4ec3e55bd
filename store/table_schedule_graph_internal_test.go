package store

import (
	"slices"
	"testing"
)

// There are two paths from a to d. The reported cycle must not depend on insertion
// order, and removed schedules must leave no nodes.
func TestScheduleGraph_IsIndependentOfHistory(t *testing.T) {
	for _, order := range [][]string{{"b", "c"}, {"c", "b"}} {
		var c scheduleDependencyGraph
		for _, id := range order {
			c.set(id, []string{"a"})
		}
		c.set("d", []string{"b", "c"})
		if got, want := c.set("a", []string{"d"}), []string{"d", "a", "b", "d"}; !slices.Equal(got, want) {
			t.Errorf("order %v: cycle = %v, want %v", order, got, want)
		}
		if got, want := c.set("e", []string{"e"}), []string{"e", "e"}; !slices.Equal(got, want) {
			t.Errorf("self-cycle = %v, want %v", got, want)
		}

		for _, id := range []string{"d", "c", "b"} {
			c.set(id, nil)
		}
		if n := c.graph.Len(); n != 0 {
			t.Errorf("%d schedules are left, want none", n)
		}
	}
}
