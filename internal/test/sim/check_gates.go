package sim

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A Claim is what the leader has said of a due run in the calm: which gate holds it.
type Claim struct {
	Run   store.RunID
	Gate  string
	Index uint64 // of the leader's state before it was asked
	At    time.Time
}

// checkGates: a gate that is said to hold a run does so, by a count of our own. The leader may be ahead of the log by what it is about to
// write.
func checkGates(s *Story) (b Breaches) {
	w := &gateWorld{set: make(bounds), busy: make(map[string]int), has: make(map[store.RunID]bool), began: make(map[string]int64)}
	claims := s.Claims
	var open []Claim
	for i := range s.Applied {
		a := &s.Applied[i]
		for len(claims) > 0 && claims[0].Index < a.Index { // the state that it was about, or one before
			if !w.holds(s, &claims[0]) {
				open = append(open, claims[0])
			}
			claims = claims[1:]
		}

		for j := range a.Events {
			w.follow(&a.Events[j], a.Elapsed)
		}
		w.term = a.Term

		still := open[:0]
		for _, c := range open {
			switch {
			case w.holds(s, &c):
			case a.At.Sub(c.At) > startsWithin:
				b.add("run %v was said to wait for %q at %v, which does not hold it", c.Run, c.Gate, c.At.Format(clockFormat))
			default:
				still = append(still, c)
			}
		}
		open = still
	}
	return b
}

// gateWorld is what there is of queues, tenants and keys.
type gateWorld struct {
	set   bounds
	busy  map[string]int // runs that are at work, or want to go on
	has   map[store.RunID]bool
	began map[string]int64 // the last start, ns elapsed
	work  int              // all leases
	term  uint64
}

func places(r *store.Run) []string {
	in := []string{r.Spec.Queue, store.TenantQueue(r.Spec.Tenant)}
	if key := r.KeyID().Name(); r.Key != "" {
		in = append(in, key)
	}
	return in
}

func (w *gateWorld) follow(e *store.Event, now int64) {
	w.set.follow(e)
	if e.Run == nil {
		return
	}

	has := e.Run.State == store.Running && e.Run.Place != store.PlaceYielded
	if has != w.has[e.Run.ID] {
		by := -1
		if has {
			by = +1
		}
		w.work += by
		for _, name := range places(e.Run) {
			w.busy[name] += by
		}
	}
	if w.has[e.Run.ID] = has; !has {
		delete(w.has, e.Run.ID)
	}

	if e.Kind == store.EventLeased {
		for _, name := range places(e.Run) {
			w.began[name] = now
		}
	}
}

// holds reports whether a gate may hold a run.
func (w *gateWorld) holds(s *Story, c *Claim) bool {
	r := s.last[c.Run]
	if r == nil || r.Spec.Task == store.Locks {
		return true
	}
	own, tenant, key := w.set[r.Spec.Queue], w.set.of(store.TenantQueue(r.Spec.Tenant)), r.KeyID().Name()
	full := func(name string, limit uint32) bool { return limit > 0 && w.busy[name] >= int(limit) }
	soon := func(name string, rate store.Rate) bool {
		last, known := w.began[name]
		return known && rate.N > 0 && time.Duration(s.elapsedAt(w.term, c.At)-last) < time.Duration(rate.Per/int64(rate.N))+agreeing
	}

	switch c.Gate {
	case "paused":
		return own.Paused
	case "tenant_paused":
		return tenant.Paused
	case "breaker":
		return own.Shut.Pause > 0
	case "queue_limit":
		return full(r.Spec.Queue, own.Limit)
	case "tenant_limit":
		return full(store.TenantQueue(r.Spec.Tenant), tenant.Limit)
	case "key_limit":
		return full(key, own.KeyLimit)
	case "queue_rate":
		return soon(r.Spec.Queue, own.Rate)
	case "tenant_rate":
		return soon(store.TenantQueue(r.Spec.Tenant), tenant.Rate)
	case "key_rate":
		return soon(key, own.KeyRate)
	case "worker":
		return w.work > 0
	case "handler", "labels", "resources":
		return false // all nodes are up, and alike
	}
	return true // of the run itself
}
