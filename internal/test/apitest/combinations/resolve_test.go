package combinations_test

import (
	"errors"
	"slices"

	"github.com/escapement-go/scheduler"
)

// drawResolutions adds actions that resolve a run. It is drawn last, so that it does not
// change the rest of a seed's plan.
func (p *plan) drawResolutions() {
	for range 4 {
		if p.use("resolve") {
			at := len(p.actions) - p.rng.IntN(len(p.actions)/2+1)
			p.actions = slices.Insert(p.actions, at, action{do: (*world).resolve})
		}
	}
}

// resolve resolves a failed run or step, and checks that it then has succeeded.
func (w *world) resolve() {
	w.list()
	var r *run
	var enclosing []*run
	c := change{kind: "retry"}
	w.locked(func() {
		failed := slices.DeleteFunc(slices.Clone(w.order), func(r *run) bool { return r.last.State != scheduler.Failed || r.call == nil })
		if len(failed) == 0 {
			return
		}
		r = failed[w.choices.IntN(len(failed))]
		for flow := r.parent; flow != nil; flow = flow.parent {
			if enclosing = append(enclosing, flow); !flow.last.State.Final() {
				break
			}
		}
		c.from, c.after = now(), len(w.executions)
	})
	if r == nil {
		return
	}

	continued, err := w.client().Resolve(w.context(), r.id, r.call.result())
	if w.accepted(r, "Resolve", err, scheduler.ErrConflict, scheduler.ErrInvalid, scheduler.ErrFormatLevel) {
		if v := w.get(r); v.State != scheduler.Succeeded || v.Resolution == nil || v.OutcomeUnknown {
			w.violate("outcomes", "%v is %v after Resolve, with the resolution %v", r, v.State, v.Resolution)
		}
	}
	if len(enclosing) > 0 && (continued || errors.Is(err, scheduler.ErrOutcomeUnknown)) {
		w.locked(func() {
			flow := enclosing[len(enclosing)-1]
			c.revived = continued && flow.last.State.Final()
			w.addChangeLocked(flow, c)
		})
	}
}
