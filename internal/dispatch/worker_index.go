package dispatch

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// A workerIndex maps tasks and requirements to the workers that can execute them.
type workerIndex struct {
	canaries *canaryTracker
	trials   *trialPlanner
	crashing crashingTasks
	failures failureTracker
	sites    siteIndex

	workers      []*workerState // sorted by session
	workerSlots  int            // total
	resources    map[string]int // total, by name
	slotsOnly    bool           // see [Config].NoDominantShares
	groups       []*workerGroup
	isolated     []*workerGroup          // those of groups whose runs the [trialPlanner] places
	groupOf      map[string]*workerGroup // by task, for runs without requirements
	interned     map[string]*workerRequirements
	internedLeft int // size after the last pruneRequirements
}

func (x *workerIndex) setWorkers(workers map[uint64]*workerState) {
	x.workers = slices.SortedFunc(maps.Values(workers), func(v, w *workerState) int { return cmp.Compare(v.session, w.session) })
	x.workerSlots = 0
	x.resources = make(map[string]int)
	for _, w := range x.workers {
		x.workerSlots += w.slots
		for _, r := range w.capabilities.Resources {
			x.resources[r.Name] += int(r.N)
		}
	}
}

func (x *workerIndex) resetGroups() {
	x.groups, x.isolated, x.groupOf = nil, nil, make(map[string]*workerGroup)
	for _, n := range x.interned {
		n.groupOf = make(map[string]*workerGroup)
	}
}

func (x *workerIndex) group(task string, n *workerRequirements) *workerGroup {
	known := x.groupOf
	if n != nil {
		known = n.groupOf
	}
	if c := known[task]; c != nil {
		return c
	}

	workers := x.eligible(task, n, true)
	if len(workers) == 0 {
		workers = x.eligible(task, n, false)
	}
	coordinates := x.sites.needsNode(task, n, len(workers) > 0)
	if coordinates {
		workers = slices.DeleteFunc(x.eligible(format.StepsTask, nil, false), func(w *workerState) bool { return w.capabilities.Worker })
	}
	spreads := len(workers) > 0 && x.sites.spreads(task, n)
	workers = x.failures.of(task).withoutPaused(workers)
	var uses []store.Use
	if n != nil && len(workers) > 0 && !coordinates { // unschedulable runs share one group
		uses = sizeClass(n.uses)
	}

	locks := task == store.Locks
	class, restriction := x.crashing.classify(task, (&runPartitionKey{requires: n}).isolation())
	i := slices.IndexFunc(x.groups, func(c *workerGroup) bool {
		sameKind := c.locks == locks && c.class == class && c.spreads == spreads && c.coordinates == coordinates
		return sameKind && slices.Equal(c.workers, workers) && slices.Equal(c.sizeClass, uses)
	})
	if i < 0 {
		i = len(x.groups)
		x.groups = append(x.groups, &workerGroup{workers: workers, sizeClass: uses, locks: locks, class: class, restriction: restriction, trials: x.trials})
		x.groups[i].spreads, x.groups[i].coordinates = spreads, coordinates
		if len(uses) > 0 && !x.slotsOnly {
			x.groups[i].measure = dominantShare
		}
		if class.needsTrial() {
			x.isolated = append(x.isolated, x.groups[i])
		}
	}
	known[task], x.groups[i].failures = x.groups[i], &x.failures
	return x.groups[i]
}

// tiers yields every [priorityTier] that has pending runs.
func (x *workerIndex) tiers() iter.Seq[*priorityTier] {
	return func(yield func(*priorityTier) bool) {
		for _, c := range x.groups {
			for t := range c.tiers() {
				if !yield(t) {
					return
				}
			}
		}
	}
}

func (c *workerGroup) tiers() iter.Seq[*priorityTier] {
	return func(yield func(*priorityTier) bool) {
		for _, l := range c.aging {
			for class := range l.tiers {
				for i := range l.tiers[class] {
					if t := &l.tiers[class][i]; len(t.groups)+len(t.held) > 0 && !yield(t) {
						return
					}
				}
			}
		}
	}
}

// eligible returns the workers that have a handler for task and meet the requirements n.
//
// During a canary rollout, n may require either the new or the stable handler version.
// That requirement applies only if byRelease is true. When it applies, draining workers
// are omitted too, since a run could otherwise wait hours for such a worker to leave.
func (x *workerIndex) eligible(task string, n *workerRequirements, byRelease bool) (workers []*workerState) {
	c := x.canaries.byTask[task]
	byRelease = byRelease && c != nil && n != nil && n.release != anyRelease
	for _, w := range x.candidates(n) {
		if w.tasks[task] && x.sites.satisfies(w.capabilities, n) && (!byRelease || !w.draining() && c.of(w.capabilities) == (n.release == canaryRelease)) {
			workers = append(workers, w)
		}
	}
	return workers
}

// candidates returns the workers that may meet n. A broadcast has a shard for each worker, so
// checking them all would take quadratic time.
func (x *workerIndex) candidates(n *workerRequirements) []*workerState {
	if n == nil {
		return x.workers
	}
	session, pinned := runspec.PinnedSession(n.labels)
	if !pinned {
		return x.workers
	}
	i, _ := slices.BinarySearchFunc(x.workers, session, func(w *workerState, id uint64) int { return cmp.Compare(w.session, id) })
	return x.workers[i:min(i+1, len(x.workers))]
}

// A workerGroup is a set of workers and the pending runs that they can execute. Runs
// share a group if they have the same eligible workers and similar resource needs (see
// [sizeClass]). Groups are rebuilt when a worker attaches or detaches.
type workerGroup struct {
	workers   []*workerState // by session
	sizeClass []store.Use    // nil if the runs need only a slot
	measure   usageMeasure   // orders the tenants
	locks     bool           // lock runs need no slot, so they must not queue behind runs that do
	aging     []*priorityAgingGroup

	spreads     bool // see [siteIndex.spreads]
	coordinates bool // see [siteIndex.needsNode]; the runs need only a slot

	class       isolationClass
	restriction taskRestriction // zero unless the runs need a trial
	trials      *trialPlanner

	partitions int
	failures   *failureTracker
}

// A priorityAgingGroup holds runs whose priority rises at the same rate as they wait.
// Waiting therefore does not change their order.
type priorityAgingGroup struct {
	within int64 // [store.Spec.Within]
	tiers  [store.NumPriorities][numPrefetchPolicies]priorityTier
}

func (c *workerGroup) tier(w *runHeap) *priorityTier {
	for _, l := range c.aging {
		if l.within == w.partition.at.within {
			return &l.tiers[w.class][w.prefetch()]
		}
	}
	l := &priorityAgingGroup{within: w.partition.at.within}
	c.aging = append(c.aging, l)
	return &l.tiers[w.class][w.prefetch()]
}

// workerRequirements are the labels and resources that runs need from a worker. Values
// are interned, and nil means none. They determine the [workerGroup].
type workerRequirements struct {
	labels  []store.Pair
	uses    []store.Use
	release canaryOrStable          // see [CanaryRollout]
	groupOf map[string]*workerGroup // by task

	isolation isolationClass // see isolationOf
	broadcast siteBroadcastPhase

	index *workerIndex
}

func (x *workerIndex) requirementsOfRun(r *store.Run) *workerRequirements {
	return x.requirementsOf(r.Spec, r.ID, isolationOf(r), r.Steps() != nil)
}

// requirementsOf returns the interned requirements of a run.
func (x *workerIndex) requirementsOf(spec *store.Spec, id store.RunID, class isolationClass, hasSteps bool) *workerRequirements {
	of := x.canaries.releaseOf(spec, id)
	if len(spec.Labels)+len(spec.Uses) == 0 && of == anyRelease && class.kind == ordinaryRuns {
		return nil
	}

	broadcast := siteBroadcastPhaseOf(spec, hasSteps)
	name := []byte{byte(of), byte(class.kind), byte(broadcast)}
	if class.needsTrial() {
		name = append(name, fmt.Sprintf("%v\x02", class)...)
	}
	for _, l := range spec.Labels {
		name = append(append(append(append(name, l.Key...), 0), l.Value...), 0)
	}
	for _, u := range spec.Uses {
		name = strconv.AppendUint(append(append(append(name, 1), u.Name...), 0), uint64(u.N), 10)
	}
	n := x.interned[string(name)]
	if n == nil {
		n = &workerRequirements{labels: spec.Labels, uses: spec.Uses, release: of, isolation: class, broadcast: broadcast, groupOf: make(map[string]*workerGroup), index: x}
		x.interned[string(name)] = n
	}
	return n
}

// maxInterned is how many worker requirements, or worker groups, may be cached before
// unused ones are pruned.
var maxInterned = threshold.New(256, 1)

// sizeClass truncates resource amounts to two significant digits, so that runs with
// similar needs share a [workerGroup] and there are few groups. Within a class, a
// smaller run does not overtake a larger one. Each run is still charged its exact amounts.
func sizeClass(uses []store.Use) []store.Use {
	class := slices.Clone(uses)
	for i, u := range class {
		step := uint32(1)
		for u.N/step >= 100 {
			step *= 10
		}
		class[i].N -= u.N % step
	}
	return class
}

func (w *workerState) hasFree(uses []store.Use) bool {
	for _, u := range uses {
		if w.used[u.Name]+int(u.N) > w.capabilities.Has(u.Name) {
			return false
		}
	}
	return true
}

func (w *workerState) count(l *leaseState, n int) {
	w.held += n
	if l.fragile {
		w.fragile += n
	}
	w.loadedBytes += n * int(l.loadedBytes)
	for _, u := range l.uses {
		if w.used == nil {
			w.used = make(map[string]int)
		}
		w.used[u.Name] += n * int(u.N)
	}
}

// lackedGate returns the gate at which a run without an eligible worker waits: "handler",
// "labels" or "resources". It returns "" if the run has such a worker.
func (l *runStartCandidate) lackedGate() string {
	n := l.at.requires
	switch {
	case len(l.group.workers) > 0:
		return ""
	case l.lacksSiteLabel():
		return "labels"
	case n == nil || !slices.ContainsFunc(n.index.workers, func(w *workerState) bool { return w.tasks[l.at.task] }):
		return "handler"
	case l.at.queue == store.Locks || !slices.ContainsFunc(n.index.workers, l.hasTaskAndLabels):
		return "labels"
	}
	return "resources"
}

// hasTaskAndLabels must be called only for a run with requirements.
func (l *runStartCandidate) hasTaskAndLabels(w *workerState) bool {
	n := l.at.requires
	return w.tasks[l.at.task] && n.index.sites.labeled(w.capabilities, n.labels)
}

// lacking describes the unmet requirement of a run without an eligible worker.
func (l *runStartCandidate) lacking() health.Text {
	n := l.at.requires
	switch gate := l.lackedGate(); {
	case gate == "handler":
		return health.Detail(message.NoHandler, l.at.task)
	case l.lacksSiteLabel():
		return health.Plain(message.RunLacksSiteLabel)
	case l.at.queue == store.Locks:
		return health.Plain(message.LockRequesterLost)
	case gate == "labels":
		return n.unmatchedReason(l.at.task)
	}

	for _, u := range n.uses {
		limit := 0
		for _, w := range n.index.workers {
			if l.hasTaskAndLabels(w) {
				limit = max(limit, w.capabilities.Has(u.Name))
			}
		}
		if limit < int(u.N) {
			return health.Detail(message.ResourceTooLarge, u.N, u.Name, limit)
		}
	}
	return health.Detail(message.NoMatchingWorker, useText(n.uses))
}

// lacksSiteLabel reports whether the run requires no site, although only sites handle its
// task. Disconnected workers and sites count too, since they may return.
func (l *runStartCandidate) lacksSiteLabel() bool {
	if n := l.at.requires; n != nil {
		_, pinned := runspec.PinnedSession(n.labels)
		if pinned || runspec.RequiresSite(n.labels) {
			return false
		}
	}

	handled := false
	for _, ses := range l.group.failures.tracker.sessions {
		if ses.Ended || !slices.Contains(ses.Tasks, l.at.task) {
			continue
		}
		if ses.Site == nil {
			return false
		}
		handled = true
	}
	return handled
}

func (n *workerRequirements) unmatchedReason(task string) health.Text {
	if _, pinned := runspec.PinnedSession(n.labels); pinned {
		return health.Plain(message.ShardWorkerUnreachable)
	}
	own := &workerRequirements{labels: runspec.ReplaceLabel(n.labels, runspec.BroadcastLabel)}
	if len(n.index.eligible(task, own, false)) > 0 {
		return health.Plain(message.NoBroadcastSupport)
	}
	return health.Detail(message.NoMatchingWorker, labelText(own.labels))
}

// lacks returns a function that reports whether a run has no eligible worker for the
// reason that gate names: a missing "handler", "labels" or "resources".
func lacks(gate string) func(*runStartCandidate) bool {
	return func(l *runStartCandidate) bool {
		if len(l.group.workers) > 0 { // nearly always
			return false
		}
		return l.lackedGate() == gate
	}
}

func lackingReason(l *runStartCandidate) string {
	return l.lacking().English
}

// needsResources reports whether the run would find a free worker if it did not
// require resources, such as GPUs. It is false for a run that requires none.
func (l *runStartCandidate) needsResources() bool {
	if len(l.at.uses()) == 0 {
		return false
	}
	bare := *l
	bare.at.requires = nil
	return bare.choose() != nil
}

// labelText formats labels as "gpu = a100 or h100, and zone = eu".
func labelText(labels []store.Pair) string {
	var text strings.Builder
	for i, l := range labels {
		switch {
		case i > 0 && labels[i-1].Key == l.Key:
			text.WriteString(" or " + l.Value)
			continue
		case i > 0:
			text.WriteString(", and ")
		}
		if text.WriteString(l.Key); l.Value != "" {
			text.WriteString(" = " + l.Value)
		}
	}
	return text.String()
}

// useText formats resources as "4 gpu and 100 memory_mb".
func useText(uses []store.Use) string {
	each := make([]string, len(uses))
	for i, u := range uses {
		each[i] = fmt.Sprintf("%d %s", u.N, u.Name)
	}
	return strings.Join(each, " and ")
}
