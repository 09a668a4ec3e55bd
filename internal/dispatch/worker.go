package dispatch

import "github.com/escapement-go/scheduler/store"

// maxEarly limits how many runs a worker may lease before they are due. Such runs do
// not count against the worker's capacity.
const maxEarly = 16384

// lastAttemptDivisor limits a worker's prefetching of runs on their last attempt to
// its slot count divided by this value. Prefetching hides the commit latency, but
// if the machine is lost those runs fail without having started.
const lastAttemptDivisor = 2

// workerState is an attached worker and its load.
type workerState struct {
	Worker
	session        uint64
	tasks          map[string]bool
	slots          int  // concurrency, excluding slots reserved for Critical runs
	effectiveSlots int  // slots, plus one per handler that has yielded its slot
	retired        bool // Apply rejected its session
	late           bool // it attached after [Dispatcher.Drain]
	health         int  // percent
	capacity       int
	reserved       int     // extra capacity for Critical runs
	held           int     // applied and proposed leases
	fragile        int     // of held; see fragileRuns
	loadedBytes    int     // see maxLoadedBytes
	early          []int64 // due times (elapsed ns) of grants that are not yet due

	prefetch prefetchPolicy // applies to all runs until the next grant pass; see [runStartCandidate.prefetchingWorkers]

	claims []*preemptionClaim

	capabilities *store.Session // labels, resources and stable name
	used         map[string]int // resources in use
	isolation    workerIsolation

	scores map[string]float64 // from the application's router, by task
}

// setSession sets w's capabilities. An updated session also overrides the tasks and slots
// that w attached with, which may predate the update.
func (w *workerState) setSession(ses *store.Session) {
	if w.capabilities = ses; ses.Updated {
		w.tasks = taskSet(ses.Tasks)
		w.slots = max(w.slots, int(ses.Slots))
	}
}

func taskSet(tasks []string) map[string]bool {
	set := make(map[string]bool, len(tasks))
	for _, name := range tasks {
		set[name] = true
	}
	return set
}

// expireEarly removes the due times that have passed from w.early. A run that was leased
// ahead of time counts toward w's capacity only once its entry is removed.
func (w *workerState) expireEarly(elapsed int64) {
	n := 0
	for _, due := range w.early {
		if due > elapsed {
			w.early[n] = due
			n++
		}
	}
	w.early = w.early[:n]
}

func (w *workerState) draining() bool { return w.retired || w.capacity == 0 }

func (w *workerState) accepts(l *runStartCandidate) bool {
	if l.at.task == store.Locks { // locks use no slot
		return !w.draining()
	}
	early := l.left() > 0
	hasResources := l.group.coordinates || w.hasFree(l.at.uses())
	if w.retired || !hasResources || l.isolated(w) {
		return false
	}
	if early && (len(w.early) >= maxEarly || w.loadedBytes >= maxLoadedBytes) {
		return false
	}
	limit, slots := w.capacity, w.effectiveSlots
	switch {
	case w.capabilities.Site == nil:
	case l.group.spreads && l.class != store.Critical:
		if w.held >= slots { // including runs that are not yet due
			return false
		}
	default: // the site queues them, so that they continue offline
		slots = w.slots
	}
	if l.class == store.Critical {
		limit, slots = limit+w.reserved, slots+w.reserved
	}
	if w.loadedBytes >= maxLoadedBytes {
		limit = min(limit, slots)
	}
	switch max(l.prefetch, w.prefetch) {
	case prefetchLimited:
		limit = min(limit, slots+slots/lastAttemptDivisor)
	case prefetchNone:
		limit = min(limit, slots)
	default:
	}
	if len(w.claims) > 0 {
		limit = w.limitAfterClaims(l, limit)
	}
	return limit > 0 && w.held-len(w.early) < limit
}
