package node

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A contendedResource is something that handlers can deadlock waiting for. One kind is a
// limit on active runs, such as MaxActive or a debounce key. The other kind is an awaited run. That is
// modeled as a lock (capacity 1) that the run holds until it finishes.
type contendedResource struct {
	limit    store.KeyID // only Queue is set for MaxActive; zero for a run
	run      store.RunID
	debounce store.RunID // for a debounce key, the run that has it
	capacity int

	concurrent bool // limit is a Limit or KeyLimit, rather than a limit on active runs
}

// String describes the limit for a deadlock error, as in `MaxActive (2) of queue "q"`.
func (r contendedResource) String() string {
	if !r.debounce.IsZero() {
		return "the limit of one started run per debounce key"
	}
	if r.concurrent {
		return r.describeConcurrency()
	}
	if r.limit.Key == "" {
		return fmt.Sprintf("MaxActive (%d) of queue %q", r.capacity, r.limit.Queue)
	}
	return fmt.Sprintf("the active run limit (%d) of key %q in queue %q", r.capacity, r.limit.Key, r.limit.Queue)
}

func (r contendedResource) describeConcurrency() string {
	if tenant, isTenant := (&store.Queue{Name: r.limit.Queue}).OfTenant(); isTenant {
		return fmt.Sprintf("Limit (%d) of tenant %q", r.capacity, tenant)
	}
	if r.limit.Key == "" {
		return fmt.Sprintf("Limit (%d) of queue %q", r.capacity, r.limit.Queue)
	}
	return fmt.Sprintf("KeyLimit (%d) of key %q in queue %q", r.capacity, r.limit.Key, r.limit.Queue)
}

// concurrencyLimits returns the limits on concurrent handlers that apply to run.
func concurrencyLimits(st *store.State, run *store.Run) (limits []contendedResource) {
	add := func(id store.KeyID, n uint32) {
		if n > 0 && n != store.Unlimited {
			limits = append(limits, contendedResource{limit: id, capacity: int(n), concurrent: true})
		}
	}
	q, tenant := st.Queue(run.Spec.Queue), store.TenantQueue(run.Spec.Tenant)
	add(store.KeyID{Queue: run.Spec.Queue}, q.Limit)
	add(store.KeyID{Queue: tenant}, st.Bounds(tenant).Limit)
	if run.Key != "" {
		add(run.KeyID(), q.KeyLimit)
	}
	return limits
}

// neededConcurrency returns the concurrency limits of run, unless it has a lease or can
// finish without another. run may be nil.
func neededConcurrency(st *store.State, run *store.Run) []contendedResource {
	if run == nil || run.State != store.Scheduled || run.Step != nil || run.Steps() != nil || hasDeadline(run) {
		return nil
	}
	return concurrencyLimits(st, run)
}

// reachedLimits returns the active run limits that apply to run and have no free permit.
func reachedLimits(st *store.State, run *store.Run) (limits []contendedResource) {
	if run.Step != nil && (run.More == nil || !run.More.OwnAdmission) {
		return nil
	}
	q := st.Queue(run.Spec.Queue)
	if n := int(q.MaxActive); n > 0 && st.Admission(q.Name).Active >= n {
		limits = append(limits, contendedResource{limit: store.KeyID{Queue: q.Name}, capacity: n})
	}

	perKey := int(q.KeyMaxActive)
	if q.Ordered {
		perKey = 1
	}
	if perKey > 0 && run.Key != "" && st.KeyActive(run.KeyID()) >= perKey {
		limits = append(limits, contendedResource{limit: run.KeyID(), capacity: perKey})
	}
	return limits
}

// blockingLimits returns the active run limits and debounce keys that could keep run from
// ever starting, and so deadlock a handler that awaits it. run may be nil.
func blockingLimits(st *store.State, run *store.Run) []contendedResource {
	// A workflow step or a run with a deadline can end without ever starting.
	if run == nil || run.Step != nil || !run.NeedsAdmission() || hasDeadline(run) {
		return nil
	}
	return neededToStart(st, run)
}

func hasDeadline(run *store.Run) bool {
	return run.More != nil && (run.More.ExpireAt != 0 || run.More.EndBy != 0)
}

// neededToStart returns the resources that the pending run needs and that are used up.
// In an ordered queue, a run also needs whatever the first run of its key needs.
func neededToStart(st *store.State, run *store.Run) []contendedResource {
	needs, line := reachedLimits(st, run), []*store.Run{run}
	if st.AwaitsTurn(run) {
		first, _ := st.OrderedBehind(run)
		if first := st.LiveRun(first); !hasDeadline(first) {
			line = append(line, first)
		}
	}
	for _, r := range line {
		if behind := r.DebouncedBehind(); !behind.IsZero() {
			needs = append(needs, contendedResource{debounce: behind, capacity: 1})
		}
	}
	return needs
}

// A waitGraph lists the handlers that are waiting for other runs, sorted by
// [compareAsVictims]. It also has nodes without a handler: their workflows that are
// suspended until any of several steps finishes, and the blocked steps of awaited workflows.
type waitGraph []*waitGraphNode

type waitGraphNode struct {
	runWaitEdge
	needs         []contendedResource // the wait cannot end while any of them is used up
	holds         []heldPermit        // until the wait ends
	hasTimeout    bool                // the run or an enclosing workflow has one
	interruptible bool                // an enclosing workflow may end the attempt

	// These runs can end the wait, unless they are stuck too.
	workflow store.RunID   // an enclosing workflow that also awaits other steps, or zero
	steps    []store.RunID // for such a workflow's own node, the steps that it awaits
}

// A heldPermit is one run's share of a resource. Several handlers hold the same one if
// they are steps of a workflow that cannot finish without any of them.
type heldPermit struct {
	of contendedResource
	by store.RunID
}

// compareAsVictims sorts last the handler whose wait should fail first: one with a
// timeout, which would otherwise end the wait later, and then the newest.
func compareAsVictims(a, b *waitGraphNode) int {
	switch {
	case a.hasTimeout == b.hasTimeout:
		return a.Run.Compare(b.Run)
	case a.hasTimeout:
		return 1
	}
	return -1
}

// A deadlockScope selects the deadlocks that a [waitGraph] contains.
type deadlockScope uint8

const (
	failingDeadlocks deadlockScope = iota // those that fail a wait
	allDeadlocks                          // also those that only cause a warning
)

// newWaitGraph builds the graph of the waits that are still in progress in st.
func newWaitGraph(st *store.State, waits []runWaitEdge, scope deadlockScope) (g waitGraph) {
	for _, w := range waits {
		run, awaited := st.LiveRun(w.Run), st.LiveRun(w.Awaited)
		if run == nil || awaited == nil || run.Becomes() != store.Running || run.Fence != w.Fence {
			continue
		}
		strict := w.Strict || scope == allDeadlocks
		if w.Lenient && !strict {
			continue
		}

		limits := append(blockingLimits(st, awaited), neededConcurrency(st, awaited)...)
		h := &waitGraphNode{runWaitEdge: w, needs: append(limits, contendedResource{run: awaited.ID, capacity: 1})}
		h.addHolder(st, run)
		if strict && w.KeepsPermit && run.Place == store.PlaceHeld {
			for _, limit := range concurrencyLimits(st, run) {
				h.holds = append(h.holds, heldPermit{limit, run.ID})
			}
		}
		g = append(g, h)
	}
	g = g.withBlockedSteps(st).withSuspendedWorkflows(st)

	// A remote worker that reconnects may briefly wait on two nodes.
	slices.SortFunc(g, compareAsVictims)
	return slices.CompactFunc(g, func(a, b *waitGraphNode) bool { return a.Run == b.Run })
}

// maxCheckedSteps limits the steps of one awaited workflow that a check examines.
const maxCheckedSteps = 1000

// withBlockedSteps adds the blocked steps of the awaited workflows.
func (g waitGraph) withBlockedSteps(st *store.State) waitGraph {
	seen := make(map[store.RunID]bool)
	for _, h := range g {
		if !seen[h.Awaited] {
			seen[h.Awaited] = true
			g = append(g, blockedSteps(st, st.LiveRun(h.Awaited))...)
		}
	}
	return g
}

// blockedSteps returns a node for each step of a suspended workflow that an active run
// limit keeps from starting. It omits steps that a deadline will end. run may be nil.
func blockedSteps(st *store.State, run *store.Run) (steps waitGraph) {
	if run == nil || !waitsForSteps(run) {
		return nil
	}
	examined := 0
	for step := range st.Tree(run.ID) {
		if examined++; examined > maxCheckedSteps {
			break
		}
		if step.Step == nil || !step.NeedsAdmission() || step.Due == store.Never || step.Deadline() != 0 {
			continue
		}
		h := &waitGraphNode{runWaitEdge: runWaitEdge{Run: step.ID}, needs: neededToStart(st, step)}
		if h.addHolder(st, step); len(h.needs) > 0 && !h.hasTimeout {
			steps = append(steps, h)
		}
	}
	return steps
}

func (h *waitGraphNode) isHandler() bool { return !h.Awaited.IsZero() }

// withSuspendedWorkflows adds a node for each enclosing workflow that awaits any of
// several steps. Such a workflow is stuck only if all of those steps are.
func (g waitGraph) withSuspendedWorkflows(st *store.State) waitGraph {
	added := make(map[store.RunID]bool)
	for i := 0; i < len(g); i++ { // the added workflows may be steps themselves
		id := g[i].workflow
		if id.IsZero() || added[id] {
			continue
		}
		added[id] = true
		run := st.LiveRun(id)
		awaited := run.Steps().Awaits
		h := &waitGraphNode{runWaitEdge: runWaitEdge{Run: id}, needs: []contendedResource{{run: awaited[0], capacity: 1}}, steps: awaited}
		h.addHolder(st, run)
		g = append(g, h)
	}
	return g
}

// addHolder records that the given run is stuck for as long as handler h waits. It adds
// that run, and the active run limits that it counts toward, to h.holds.
func (h *waitGraphNode) addHolder(st *store.State, run *store.Run) {
	h.holds = append(h.holds, heldPermit{contendedResource{run: run.ID, capacity: 1}, run.ID})
	if run.DebounceState() != nil {
		h.holds = append(h.holds, heldPermit{contendedResource{debounce: run.ID, capacity: 1}, run.ID})
	}
	if !run.NeedsAdmission() {
		for _, limit := range reachedLimits(st, run) {
			h.holds = append(h.holds, heldPermit{limit, run.ID})
		}
	}

	// A timeout does not rule out a deadlock: the run keeps its permits while it is
	// retried, and the next attempt would wait again.
	if timeout, _ := run.Timeout(); timeout > 0 && run.State == store.Running || run.More != nil && run.More.EndBy != 0 {
		h.hasTimeout = true
	}
	if run.Step == nil {
		return
	}

	// A parent workflow that cannot go on without the step is stuck too. One whose
	// handler has returned waits for all of its steps.
	parent := st.LiveRun(run.Step.Owner())
	if parent == nil || parent.State != store.Scheduled || !waitsForSteps(parent) {
		h.interruptible = true
		return
	}
	switch steps := parent.Steps(); {
	case steps.Ending == 0 && !slices.Contains(steps.Awaits, run.ID):
		h.interruptible = true
	case steps.Ending == 0 && steps.AwaitsAny && len(steps.Awaits) > 1:
		h.workflow = parent.ID
	default:
		h.addHolder(st, parent)
	}
}

// maxCyclesPerCheck limits the deadlocks resolved per pass. The rest wait for the next.
const maxCyclesPerCheck = 100

// chooseVictims breaks each deadlock by choosing one handler whose wait must fail.
// It maps each chosen wait to the concurrency limit that blocks it. It consumes g.
func (g waitGraph) chooseVictims() map[runWaitEdge]contendedResource {
	victims := make(map[runWaitEdge]contendedResource)

	// Interrupting a handler can unblock others, but cannot make its own wait succeed.
	g = slices.DeleteFunc(g, func(h *waitGraphNode) bool {
		blocker, blocksItself := h.findBlocker(waitGraph{h}.holders())
		if blocksItself && blocker.run.IsZero() && h.isHandler() {
			victims[h.runWaitEdge] = blocker
		}
		return blocksItself || h.interruptible
	})

	for cycles := 0; len(g) > 0 && cycles < maxCyclesPerCheck; {
		// Drop the handlers that may continue, until only deadlocked ones remain.
		holders, before := g.holders(), len(g)
		g = slices.DeleteFunc(g, func(h *waitGraphNode) bool {
			_, blocked := h.findBlocker(holders)
			return !blocked || h.mayBeWoken(holders)
		})
		if len(g) < before {
			continue
		}

		// Failing a handler that is merely queued behind the cycle would not break it.
		cycle := findCycle(g[len(g)-1], holders)
		if victim, limit := chooseVictim(cycle, holders); victim != nil {
			victims[victim.runWaitEdge] = limit
		}
		g = slices.DeleteFunc(g, func(h *waitGraphNode) bool { return slices.Contains(cycle, h) })
		cycles++
	}
	return victims
}

// chooseVictim returns the first handler in a cycle that a limit blocks, directly or
// through a step of the awaited workflow, and that limit. It returns nil if none is blocked.
func chooseVictim(cycle []*waitGraphNode, holders map[contendedResource]waitGraph) (*waitGraphNode, contendedResource) {
	for _, h := range cycle {
		for next := h; h.isHandler() && (next == h || !next.isHandler()); {
			blocker, _ := next.findBlocker(holders)
			if blocker.run.IsZero() {
				return h, blocker
			}
			if next = holders[blocker][len(holders[blocker])-1]; next == h {
				break
			}
		}
	}
	return nil, contendedResource{}
}

// holders returns, for each resource, one handler per permit that is stuck.
func (g waitGraph) holders() map[contendedResource]waitGraph {
	holders, counted := make(map[contendedResource]waitGraph), make(map[heldPermit]bool)
	for _, h := range g {
		for _, permit := range h.holds {
			if !counted[permit] {
				holders[permit.of], counted[permit] = append(holders[permit.of], h), true
			}
		}
	}
	return holders
}

// mayBeWoken reports whether a run that is not stuck can end h's wait.
func (h *waitGraphNode) mayBeWoken(holders map[contendedResource]waitGraph) bool {
	free := func(id store.RunID) bool { return len(holders[contendedResource{run: id, capacity: 1}]) == 0 }
	return !h.workflow.IsZero() && free(h.workflow) || slices.ContainsFunc(h.steps, free)
}

func (h *waitGraphNode) findBlocker(holders map[contendedResource]waitGraph) (_ contendedResource, ok bool) {
	for _, r := range h.needs {
		if len(holders[r]) >= r.capacity {
			return r, true
		}
	}
	return contendedResource{}, false
}

// findCycle returns a cycle of deadlocked handlers reachable from h, preferred
// victim first. Every handler in holders must itself be blocked.
func findCycle(h *waitGraphNode, holders map[contendedResource]waitGraph) (path []*waitGraphNode) {
	for !slices.Contains(path, h) {
		path = append(path, h)
		blocker, _ := h.findBlocker(holders)
		h = holders[blocker][len(holders[blocker])-1]
	}
	path = path[slices.Index(path, h):]
	slices.SortFunc(path, func(a, b *waitGraphNode) int { return compareAsVictims(b, a) })
	return path
}
