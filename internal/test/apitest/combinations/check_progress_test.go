package combinations_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// maxIdle exceeds every delay that a plan can cause, the longest being a breaker's.
const maxIdle = 15 * time.Minute

// settle ends the faults and pauses, and checks that every run then finishes.
func (w *world) settle() {
	w.probe()
	for _, p := range w.pauses {
		if p.to == never {
			w.resume(p)
		}
	}
	for _, s := range w.schedules {
		w.accepted(nil, "PauseSchedule "+s.id, w.client().PauseSchedule(w.context(), s.id), scheduler.ErrNotFound, scheduler.ErrOverloaded)
	}
	if w.release.strict {
		fixed := *w.release
		fixed.strict = false
		w.deploy(&fixed, 0)
	}
	w.awaitAll()
}

// awaitAll checks that all runs finish.
func (w *world) awaitAll() {
	settled, progressed, changes := now(), now(), 0
	for pause := time.Second; ; pause = min(pause*5/4, time.Minute) {
		w.sleep(pause)
		w.checkAlive()
		w.probe()
		live := w.list()
		if len(live) == 0 {
			return
		}
		if w.everStrict && slices.ContainsFunc(live, func(r *run) bool { return r.last.Attempt > 1 && time.Until(r.last.Due) > time.Minute }) {
			w.retryMany(scheduler.RunFilter{Retrying: true}) // decoding failures have lengthened their backoff
		}
		if n := w.progress(live); n != changes {
			progressed, changes = now(), n
		}
		if now()-progressed > maxIdle || now()-settled > 12*time.Hour {
			w.abort("finish", "runs %v do not finish; the last progress was at %v:%s", live, progressed, w.explainAll(live))
		}
	}
}

// progress returns a number that changes when a handler or one of the runs does anything.
func (w *world) progress(live []*run) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := w.changes<<20 + len(live)<<40
	for _, r := range live {
		n += int(r.last.Fence)
	}
	return n
}

func (w *world) explainAll(runs []*run) string {
	var b strings.Builder
	for _, r := range runs {
		fmt.Fprintf(&b, "\n\t%v: %s", r, w.explain(r).Reason)
	}
	return b.String()
}

func (w *world) explain(r *run) scheduler.Explanation {
	e, err := w.client().Explain(scheduler.Linearizable(w.context()), r.id)
	w.must("Explain", err)
	return e
}

// probe checks that each pending run waits for a reason. A run is reported only if
// it has none for several seconds in which nothing else happens.
func (w *world) probe() {
	var first map[*run]string
	var changes int
	for round := range 4 {
		if round > 0 {
			time.Sleep(time.Second)
		}
		if w.disturbed(span{now(), now()}) {
			return
		}

		live := w.list()
		suspects := make(map[*run]string)
		for _, r := range live {
			if round > 0 && first[r] == "" || r.last.State != scheduler.Ready && r.last.State != scheduler.Running {
				continue
			}
			e := w.explain(r)
			w.locked(func() {
				if complaint := w.needlessWait(e, live); complaint != "" {
					suspects[r] = complaint
				}
			})
		}
		n := w.progress(live)
		if len(suspects) == 0 || round > 0 && n != changes {
			return
		}
		first, changes = suspects, n
	}

	live := w.list()
	for _, r := range live {
		if first[r] != "" {
			w.abort("gates", "%v %s; unfinished are %v:%s", r, first[r], live, w.explainAll(live))
		}
	}
}

// needlessWait describes why the run should not be waiting, or returns "".
func (w *world) needlessWait(e scheduler.Explanation, live []*run) string {
	at := slices.IndexFunc(e.Gates, func(g scheduler.Gate) bool { return !g.Open })
	switch {
	case at < 0 && e.Run.State == scheduler.Ready:
		return "waits although all its gates are open"
	case at >= 0 && !w.justified(e.Gates[at], e.Run, live):
		return fmt.Sprintf("waits at the gate %s without cause", e.Gates[at].Name)
	}
	return ""
}

// justified reports whether the observations explain why a gate is closed for v.
func (w *world) justified(g scheduler.Gate, v scheduler.Run, live []*run) bool {
	count := func(conditions ...func(*run) bool) (n int) {
		for _, r := range live {
			if r.id != v.ID && !slices.ContainsFunc(conditions, func(f func(*run) bool) bool { return !f(r) }) {
				n++
			}
		}
		return n
	}
	inQueue := func(r *run) bool { return r.last.Queue == v.Queue }
	ofTenant := func(r *run) bool { return r.last.Tenant == v.Tenant }
	hasKey := func(r *run) bool { return inQueue(r) && ofTenant(r) && r.last.Key == v.Key }
	permitted := func(r *run) bool { return r.holdsPermit() || w.mayAwaitSlot(r) }
	permittedOrReserving := func(r *run) bool { return permitted(r) || w.mayReservePermits(r) }
	reaches := func(n, limit int) bool { return limit > 0 && n >= limit }
	timed := g.Until.After(time.Now().Add(-slack))
	q, t := w.current().queues[v.Queue], w.current().tenants[v.Tenant]

	switch g.Name {
	case "paused_on_failure":
		return v.Options["pause_on_failure"] != nil && (timed || v.Paused)
	case "paused", "tenant_paused":
		for r := w.runs[v.ID].parent; r != nil; r = r.parent {
			if !r.last.PausedUntil.IsZero() {
				return true
			}
		}
		return slices.ContainsFunc(w.pauses, func(p *pause) bool {
			return p.to == never && (p.run != nil || p.queue == v.Queue || p.tenant == v.Tenant)
		})
	case "queue_limit":
		return reaches(count(inQueue, permittedOrReserving)+w.stopping(inQueue), q.Limit)
	case "tenant_limit":
		return reaches(count(ofTenant, permittedOrReserving)+w.stopping(ofTenant), t.Limit)
	case "tenant_resources":
		return t.MaxUses != "" && count(ofTenant, (*run).usesResources) > 0
	case "key_limit":
		return reaches(count(hasKey, func(r *run) bool { return permitted(r) || r.mayBeCleaningUp() })+w.stopping(hasKey), q.KeyLimit)
	case "queue_active":
		return reaches(count(inQueue, w.mayBeActive), q.MaxActive)
	case "key_active":
		return reaches(count(hasKey, w.mayBeActive), q.KeyMaxActive)
	case "order":
		return q.Ordered && count(hasKey) > 0
	case "debounce":
		return count(func(r *run) bool { return r.last.DebounceKey == v.DebounceKey }) > 0
	case "overlap":
		return count(func(r *run) bool { return r.last.Schedule == v.Schedule })+w.stopping(func(r *run) bool { return r.id == g.By }) > 0
	case "queue_rate":
		return timed && q.Rate.N > 0
	case "key_rate":
		return timed && q.KeyRate.N > 0
	case "tenant_rate":
		return timed && t.Rate.N > 0
	case "breaker":
		return timed && q.Breaker != scheduler.Breaker{}
	case "key_breaker":
		return timed && q.KeyBreaker != scheduler.Breaker{}
	case "due":
		return timed
	case "handler", "labels", "resources": // the last host has everything, but a shard is tied to its own
		return v.Meta["scheduler.shard"] != ""
	case "worker":
		if v.Meta["scheduler.shard"] != "" || count((*run).usesResources) > 0 {
			return count((*run).holdsPermit)+count((*run).usesResources) > 0
		}
		last := w.hosts[len(w.hosts)-1]
		return count((*run).holdsPermit, func(r *run) bool { return r.last.Worker == last.name }) >= last.slots
	}
	return true // other gates are left to settle
}

// holdsPermit reports whether r is leased and its handler is not waiting.
func (r *run) holdsPermit() bool {
	if r.last.Worker == atSite { // also between its attempts
		return r.last.State == scheduler.Running || r.last.State == scheduler.Assigned
	}
	if n := len(r.executions); n > 0 && r.executions[n-1].view.Fence >= r.last.Fence {
		x := r.executions[n-1]
		return x.to == never && !x.waiting()
	}
	leased := r.last.State == scheduler.Running || r.last.State == scheduler.Assigned
	return leased && r.last.Fence > 0 && !r.last.Due.IsZero() // its handler has not been called yet
}

// mayAwaitSlot reports whether r's handler may have regained its permit, but no slot.
func (w *world) mayAwaitSlot(r *run) bool {
	if len(r.executions) == 0 {
		return false
	}
	x, busy := r.executions[len(r.executions)-1], 0
	for _, o := range w.executions {
		if o.process == x.process && o.to == never && !o.waiting() {
			busy++
		}
	}
	return x.waiting() && busy >= x.process.slots
}

// mayReservePermits reports whether r's handler may have reserved a permit of its queue
// and of its tenant, because it needs both to resume.
func (w *world) mayReservePermits(r *run) bool {
	n, limits := len(r.executions), w.current()
	return n > 0 && r.executions[n-1].waiting() && limits.queues[r.last.Queue].Limit > 0 && limits.tenants[r.last.Tenant].Limit > 0
}

func (r *run) mayBeCleaningUp() bool {
	n := len(r.executions)
	return r.last.Steps > 0 && (n == 0 || r.last.Canceled || r.last.TimedOut || r.executions[n-1].to != never)
}

func (r *run) usesResources() bool { return r.call == nil || r.call.opts.has("Uses") }

func (w *world) mayBeActive(r *run) bool {
	return r.last.Fence > 0 || slices.ContainsFunc(w.order, func(o *run) bool { return o.last.ContinuedAs == r.id })
}
