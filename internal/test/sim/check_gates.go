package sim

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A BlockedRunReport records the limit that Explain gave as the reason why a due run
// had not started. Reports are collected only after fault injection ends.
type BlockedRunReport struct {
	Run   store.RunID
	Gate  string
	Index uint64 // leader's applied index before the query
	At    time.Time
}

// checkGates verifies that whenever Explain reported a run as blocked by a limit, the
// Raft log shows that limit being reached. The log may lag the report by up to
// maxStartDelay, because Explain also sees the leader's uncommitted decisions.
func checkGates(s *Trace) (b Violations) {
	w := &concurrencyUsageModel{
		set: make(queueAndTenantSettings), busy: make(map[string]int), has: make(map[store.RunID]bool),
		runs: make(map[store.RunID]*store.Run), began: make(map[string]int64),
	}
	claims := s.GateReports
	var open []BlockedRunReport
	for i := range s.Applied {
		a := &s.Applied[i]
		for len(claims) > 0 && claims[0].Index < a.Index { // made at or before the current state
			if !w.blocks(s, &claims[0]) {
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
			case w.blocks(s, &c):
			case a.At.Sub(c.At) > maxStartDelay:
				b.add("run %v was reported blocked by %q at %v, but that limit was not reached", c.Run, c.Gate, c.At.Format(clockFormat))
			default:
				still = append(still, c)
			}
		}
		open = still
	}
	return b
}

type concurrencyUsageModel struct {
	set   queueAndTenantSettings
	busy  map[string]int // running or resuming runs
	has   map[store.RunID]bool
	runs  map[store.RunID]*store.Run // latest records, since a run can change its queue
	began map[string]int64           // last start, elapsed ns
	work  int                        // total permits in use
	term  uint64
}

func limitScopes(r *store.Run) []string {
	in := []string{r.Spec.Queue, store.TenantQueue(r.Spec.Tenant)}
	if key := r.KeyID().Name(); r.Key != "" {
		in = append(in, key)
	}
	return in
}

func (w *concurrencyUsageModel) follow(e *store.Event, now int64) {
	w.set.follow(e)
	if e.Run == nil {
		return
	}
	w.runs[e.Run.ID] = e.Run

	has := e.Run.State == store.Running && e.Run.Place != store.PlaceYielded
	if has != w.has[e.Run.ID] {
		by := -1
		if has {
			by = +1
		}
		w.work += by
		for _, name := range limitScopes(e.Run) {
			w.busy[name] += by
		}
	}
	if w.has[e.Run.ID] = has; !has {
		delete(w.has, e.Run.ID)
	}

	if e.Kind == store.EventLeased {
		for _, name := range limitScopes(e.Run) {
			w.began[name] = now
		}
	}
}

// blocks reports whether the scheduler's explanation for a blocked run is plausible.
// The report c names the limit that supposedly kept the run from starting. blocks
// returns false only if the model contradicts c, for example if a "full" queue had room.
func (w *concurrencyUsageModel) blocks(s *Trace, c *BlockedRunReport) bool {
	r := cmp.Or(w.runs[c.Run], s.last[c.Run])
	if r == nil || r.Spec.Task == store.Locks {
		return true
	}
	own, tenant, key := w.set[r.Spec.Queue], w.set.of(store.TenantQueue(r.Spec.Tenant)), r.KeyID().Name()
	full := func(name string, limit uint32) bool { return limit > 0 && w.busy[name] >= int(limit) }
	soon := func(name string, rate store.Rate) bool {
		last, known := w.began[name]
		if r.Spec.Queue == weightedQueue {
			rate = rate.Scaled(maxCost)
		}
		return known && rate.N > 0 && time.Duration(s.elapsedAt(w.term, c.At)-last) < time.Duration(rate.Per/int64(rate.N))+clockTolerance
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
		return false // all nodes are up and identical
	}
	return true // run-level gates are not modeled
}
