package store

import (
	"iter"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/dag"
)

// scheduleDependencyGraph indexes the dependencies of [TriggerAfterAll] schedules. It is
// derived from the schedules and not stored.
//
// A cycle would stall silently, so a change that creates one is rejected. A
// dependency need not exist yet, because schedules are declared in any order.
type scheduleDependencyGraph struct{ graph *dag.Graph } // nil until the first dependency

// set replaces a schedule's dependencies. If that would create a cycle, it returns
// the cycle and changes nothing.
func (g *scheduleDependencyGraph) set(id string, after []string) (cycle []string) {
	if g.graph == nil {
		if len(after) == 0 {
			return nil
		}
		g.graph = dag.New()
	}
	before := slices.Collect(g.graph.Needs(id))
	if slices.Equal(before, after) {
		return nil
	}

	for _, other := range before {
		g.graph.Disconnect(other, id)
	}

	// Roll back at the first edge that would create a cycle.
	for i, other := range after {
		if g.graph.Connect(other, id) == nil {
			continue
		}
		cycle = append([]string{other}, g.path(id, other)...)
		for _, other := range after[:i] {
			g.graph.Disconnect(other, id)
		}
		for _, other := range before {
			_ = g.graph.Connect(other, id) // restores an acyclic graph
		}
		break
	}
	g.dropIsolated(slices.Concat([]string{id}, before, after))
	return cycle
}

func (g *scheduleDependencyGraph) dropIsolated(ids []string) {
	for _, id := range ids {
		if isEmpty(g.graph.Needs(id)) && isEmpty(g.graph.NeededBy(id)) {
			g.graph.Remove(id)
		}
	}
}

func isEmpty(list iter.Seq[string]) bool {
	for range list {
		return false
	}
	return true
}

// path returns the shortest path from a schedule to a dependent. Ties are broken by
// ID, because replicas may have inserted edges in different orders.
func (g *scheduleDependencyGraph) path(from, to string) (path []string) {
	previous := map[string]string{from: ""}
	for next := []string{from}; len(next) > 0 && previous[to] == "" && from != to; next = next[1:] {
		for _, id := range g.dependents(next[0]) {
			if _, seen := previous[id]; !seen {
				previous[id] = next[0]
				next = append(next, id)
			}
		}
	}
	for id := to; id != ""; id = previous[id] {
		path = append(path, id)
	}
	slices.Reverse(path)
	return path
}

// dependents returns a schedule's direct dependents, sorted for determinism.
func (g *scheduleDependencyGraph) dependents(id string) []string {
	if g.graph == nil || !g.graph.Has(id) {
		return nil
	}
	return slices.Sorted(g.graph.NeededBy(id))
}

// PathSeparator separates the IDs in the Text of a [CodeCycle] result. It cannot
// occur in an ID.
const PathSeparator = "\x00"

// setDependencies indexes schedule n's dependencies, rejecting cycles and duplicates.
func (h *scheduleCommandHandler) setDependencies(n *Schedule) Result {
	after := n.Trigger.After
	for i := range after {
		if after[i] == "" || i > 0 && after[i-1] >= after[i] {
			return Result{Code: CodeInvalid, Text: "the schedules that it ticks after are not in order"}
		}
	}
	if (n.Trigger.Kind == TriggerAfterAll) != (len(after) > 0) {
		return Result{Code: CodeInvalid, Text: "only a trigger of that kind ticks after other schedules"}
	}
	if cycle := h.schedules.graph.set(n.ID, after); cycle != nil {
		return Result{Code: CodeCycle, Text: strings.Join(cycle, PathSeparator)}
	}
	return Result{}
}

// A Lack is a schedule that cannot tick because its dependency After does not exist.
type Lack struct{ Schedule, After string }

// Lacks yields, in no order, each dependency on a schedule that does not exist.
func (t *scheduleTable) Lacks() iter.Seq[Lack] {
	var missing []Lack // the graph must not change while its edges are yielded
	if t.graph.graph != nil {
		for e := range t.graph.graph.Edges() {
			if t.find(e.From) == 0 {
				missing = append(missing, Lack{Schedule: e.To, After: e.From})
			}
		}
	}
	return slices.Values(missing)
}

// notifyDependents records a success of schedule id in each schedule that depends on it.
// A schedule whose dependencies have now all succeeded gets a tick. Pauses and the
// overlap and catch-up policies apply to that tick as usual.
func (h *scheduleCommandHandler) notifyDependents(id string) {
	h.notifyPrunedDependents(id)
	for _, next := range h.schedules.graph.dependents(id) {
		old := h.schedules.Schedule(next)
		if old == nil || old.reachedMaxRuns() || slices.Contains(old.Succeeded, id) {
			continue
		}
		n := *old
		n.Succeeded = append(slices.Clip(old.Succeeded), id)
		if len(n.Succeeded) < len(n.Trigger.After) {
			h.schedules.set(&n)
			continue
		}

		// A tick that is already armed, in a paused schedule, covers these successes too.
		if n.Succeeded = nil; n.Next == 0 {
			n.Next = h.nextAfterAll(&n)
		}
		h.schedules.publish(&n)
	}
}

// inheritSuccesses preserves the progress of a [TriggerAfterAll] schedule across an
// edit. old is the schedule before the edit, and n is the schedule after it. Suppose it
// waits for schedules A and B, and A has already succeeded. If the edit replaces B with
// C, only C must still succeed. If the edit removes B, n becomes due.
func (h *scheduleCommandHandler) inheritSuccesses(n, old *Schedule) {
	for _, id := range old.Succeeded {
		if slices.Contains(n.Trigger.After, id) {
			n.Succeeded = append(n.Succeeded, id)
		}
	}
	if len(n.Succeeded) == len(n.Trigger.After) {
		n.Succeeded, n.Next = nil, h.nextAfterAll(n)
	}
}

// nextAfterAll returns the time to fire a schedule whose dependencies have all
// succeeded. The result is on the monotonic clock. Normally it is the current time.
// If the trigger's start date (From) is in the future, the result is that date. If the
// tick would fall at or after the trigger's end date (Until), the result is 0.
func (h *scheduleCommandHandler) nextAfterAll(sc *Schedule) int64 {
	next, wallOffset := h.meta.Elapsed, h.meta.Wall-h.meta.Elapsed // From and Until are wall times
	if from := sc.Trigger.From; from != 0 {
		next = max(next, from-wallOffset)
	}
	if until := sc.Trigger.Until; until != 0 && next+wallOffset >= until {
		return 0
	}
	if d, decided := sc.DecidedAt(next); decided { // two entries may share a timestamp
		next = d.To + 1
	}
	return next
}
