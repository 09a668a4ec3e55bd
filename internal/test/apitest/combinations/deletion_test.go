package combinations_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// retentionByState makes successful runs expire long before the others. No seed lasts as
// long as either age, except in [world.expire].
var retentionByState = scheduler.Retention{MaxAge: 100 * time.Hour, FailedMaxAge: 1000 * time.Hour}

// drawDeletions inserts deletions among the actions of half of the seeds. It has its own
// generator, so that they leave the rest of the plan unchanged.
func (p *plan) drawDeletions(seed uint64) {
	rng := rand.New(rand.NewPCG(seed, 3))
	if rng.IntN(2) == 0 {
		return
	}
	if p.drawn["delete"] = true; len(p.hosts) == 1 && !p.dataDir { // others take too long to simulate for days
		p.drawn["WithRetention"] = true
	}
	for range 4 {
		state := []scheduler.RunState{scheduler.Succeeded, scheduler.Succeeded, scheduler.Failed, scheduler.Canceled}[rng.IntN(4)]
		p.actions = slices.Insert(p.actions, rng.IntN(len(p.actions)+1), action{do: func(w *world) { w.deleteIn(state) }})
	}
}

// deleteIn deletes the client's runs that have finished in a state. The checkers keep
// their last records, and expect of all other runs what they would have without it.
func (w *world) deleteIn(state scheduler.RunState) {
	if w.disturbed(span{now(), now()}) {
		return
	}
	var finished []*run
	live := w.list()
	w.locked(func() {
		for _, r := range w.order {
			busy := slices.ContainsFunc(live, func(o *run) bool { return o.outermost() == r }) ||
				slices.ContainsFunc(w.executions, func(x *execution) bool { return x.to == never && x.run.outermost() == r })
			if r.enqueue != nil && !r.deleted && r.last.State == state && !busy {
				finished = append(finished, r)
			}
		}
	})
	for _, r := range finished {
		if w.accepted(r, "DeleteRun", w.client().DeleteRun(w.context(), r.id), scheduler.ErrConflict) {
			w.locked(func() { r.deleted = true; w.coverage["deletions"]++ })
		}
	}
}

func (r *run) outermost() *run {
	for r.parent != nil {
		r = r.parent
	}
	return r
}

// gone reports whether the run was deleted, alone or with its workflow.
func (w *world) gone(r *run) (deleted bool) {
	w.locked(func() { deleted = r.outermost().deleted })
	return deleted
}

// expire lets the successful runs expire, and checks that no failure becomes the latest
// run of its key.
func (w *world) expire() {
	if !w.drawn["WithRetention"] {
		return
	}
	s, failed := w.client(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}
	lookUp := func() (found []scheduler.RunID) {
		for _, e := range w.enqueues {
			if v := e.run.last; v.UniqueKey != "" && v.Tenant != "" {
				f, err := e.call.taskOf().Find(w.context(), s, v.UniqueKey, scheduler.ForTenant(v.Tenant))
				if !errors.Is(err, scheduler.ErrNotFound) {
					w.must("Find", err)
				}
				found = append(found, f.ID())
			}
		}
		return found
	}
	before := lookUp()
	time.Sleep(retentionByState.MaxAge + 2*time.Hour)
	for i, id := range lookUp() {
		if was, is := w.runs[before[i]], w.runs[id]; is != nil && was != nil && is != was && is.last.State != scheduler.Succeeded &&
			is.last.Options["unique_per_tenant"] == was.last.Options["unique_per_tenant"] {
			w.violate("unique", "Find returned %v once %v had expired", is, was)
		}
	}

	w.retryMany(failed)
	w.sleep(time.Minute)
	w.locked(func() { w.coverage["expiries"]++; w.checkDebounce() })
}
