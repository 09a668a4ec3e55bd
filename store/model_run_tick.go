package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// Tick returns the tick of a scheduled run, or of the one that r is a step or copy of.
// ok is false for other runs.
func (r *Run) Tick() (tick RunTick, ok bool) {
	switch m, hub := r.More, r.HubSource(); {
	case m == nil:
	case m.Tick != nil:
		return *m.Tick, true
	case hub != nil && hub.Schedule != "":
		return RunTick{hub.ScheduledAt, r.Spec.Zone}, true
	case m.Schedule != "":
		return RunTick{cmp.Or(m.Nominal, r.Created), r.Spec.Zone}, true
	}
	return RunTick{}, false
}

// withTickOf returns inherited, which may be nil, or a copy of it with the tick that the steps
// of parent inherit.
func (t *runTable) withTickOf(parent *Run, inherited *RunMore) *RunMore {
	if !format.InheritedTicks.Open(t) {
		return inherited
	}
	tick, ok := parent.Tick()
	if !ok && parent.Step != nil { // it may have been added at an earlier level
		if root := t.LiveRun(parent.Step.root()); root != nil {
			tick, ok = root.Tick()
		}
	}
	if !ok {
		return inherited
	}

	var more RunMore
	if inherited != nil {
		more = *inherited
	}
	more.Tick, more.OncePer = new(tick), parent.More != nil && parent.More.OncePer
	return &more
}

// copiesTick reports whether c creates a run with the tick of another.
func copiesTick(c *Command) bool {
	if c.Accept != nil {
		return slices.ContainsFunc(c.Accept.Runs, func(a AcceptedRun) bool {
			return a.New != nil && a.New.More != nil && (a.New.More.Tick != nil || a.New.More.OncePer)
		})
	}
	return c.Enqueue != nil && slices.ContainsFunc(c.Enqueue.Runs, func(n NewRun) bool { return n.Tick != nil })
}
