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
		return r.ownTick(hub.ScheduledAt), true
	case m.Schedule != "":
		return r.ownTick(cmp.Or(m.Nominal, r.Created)), true
	}
	return RunTick{}, false
}

// ownTick returns the tick of a scheduled run. The period of a manual run is empty if later
// ticks succeeded while it was queued.
func (r *Run) ownTick(at int64) RunTick {
	tick := RunTick{At: at, Zone: r.Spec.Zone}
	if r.More.Since != 0 {
		tick.Since = min(r.More.Since, at)
	}
	return tick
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

	if !format.InheritedPeriods.Open(t) {
		tick.Since = 0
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
	oncePer := func(a AcceptedRun) bool { return a.New != nil && a.New.More != nil && a.New.More.OncePer }
	return c.Accept != nil && slices.ContainsFunc(c.Accept.Runs, oncePer) || hasCopiedTick(c, func(*RunTick) bool { return true })
}

// copiesPeriod reports whether c creates a run with the period of another.
func copiesPeriod(c *Command) bool {
	return hasCopiedTick(c, func(t *RunTick) bool { return t.Since != 0 })
}

func hasCopiedTick(c *Command, matches func(*RunTick) bool) bool {
	if c.Accept != nil {
		return slices.ContainsFunc(c.Accept.Runs, func(a AcceptedRun) bool {
			return a.New != nil && a.New.More != nil && a.New.More.Tick != nil && matches(a.New.More.Tick)
		})
	}
	return c.Enqueue != nil && slices.ContainsFunc(c.Enqueue.Runs, func(n NewRun) bool { return n.Tick != nil && matches(n.Tick) })
}
