package store

import (
	"cmp"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A tick that falls into the downtime of a deploy creates its run before the new release has
// registered the task. So a change of a task's defaults is passed on to the unstarted runs of
// the schedules that follow it.

// maxRefreshedSchedules bounds the time and memory that one change takes. The runs of further
// schedules keep their options.
const maxRefreshedSchedules = 50_000

// noteChange saves the defaults that task has before its versions are replaced.
func (t *taskDefaultsTable) noteChange(task string) {
	if _, noted := t.replaced[task]; noted || !format.UnstartedRunsFollow.Open(t) {
		return
	}
	t.replaced[task] = nil
	if all := t.byTask[task]; len(all) > 0 {
		t.replaced[task] = &all[0].Defaults
	}
}

// storeTakeovers removes the versions that others have replaced by now, as after a rollback.
// No command does that, so the change would otherwise not be noted.
func (t *taskDefaultsTable) storeTakeovers() {
	if len(t.contested) == 0 || !format.UnstartedRunsFollow.Open(t) {
		return
	}
	for task := range t.contested { // order does not matter
		if all := afterTakeover(t.byTask[task], t.meta.Elapsed); len(all) < len(t.byTask[task]) {
			t.store(task, slices.Clone(all))
			t.endReplacedMarks(task)
		}
	}
}

// taskChanges implements storebridge.TaskChanges.
type taskChanges struct{ s *State }

func (c taskChanges) Rescoped() []string {
	return slices.DeleteFunc(slices.Clone(c.s.taskDefaultsTable.rescoped), func(task string) bool { return !c.s.uniqueKeyTable.holdsSharedKey(task) })
}

func (c taskChanges) NextTakeover() (next int64) {
	t := c.s.taskDefaultsTable
	if len(t.contested) == 0 || !format.UnstartedRunsFollow.Open(t) {
		return 0
	}
	for task := range t.contested { // order does not matter
		if at := takeoverTime(t.byTask[task]); next == 0 || at < next {
			next = at
		}
	}
	return next
}

// completesLike reports whether d and other, which may be nil, give schedules the same options.
func (d *TaskDefaults) completesLike(other *TaskDefaults) bool {
	d, other = cmp.Or(d, new(TaskDefaults)), cmp.Or(other, new(TaskDefaults))
	variesAlike := slices.Equal(d.Varying, other.Varying) && d.marks().placesLike(other.marks())
	return variesAlike && sameEncoding(d.options(), other.options()) && slices.Equal(d.Meta, other.Meta)
}

// followTaskChanges passes the noted changes on to unstarted runs.
func (h *scheduleCommandHandler) followTaskChanges() {
	t := h.schedules.defaults
	if len(t.replaced) == 0 {
		return
	}
	defer clear(t.replaced)

	maps.DeleteFunc(t.replaced, func(task string, before *TaskDefaults) bool { return before.completesLike(t.TaskDefaults(task, 0)) })
	if len(t.replaced) == 0 {
		return
	}
	for _, number := range h.schedules.busyFollowers(t.replaced) {
		sc := h.schedules.at(h.schedules.slots.At(number))
		for _, id := range sc.Live {
			if r := h.runs.LiveRun(id); r != nil && r.State == Scheduled && !r.hasStarted() && r.Due != Never {
				h.followTaskChange(r, sc)
			}
		}
	}
}

// busyFollowers returns the sorted numbers of the schedules that follow one of the tasks and have
// unfinished runs, up to [maxRefreshedSchedules].
func (t *scheduleTable) busyFollowers(tasks map[string]*TaskDefaults) (numbers []uint64) {
	for ref := range t.active.All() {
		e := t.entry(ref)
		if _, listed := tasks[e.options().Task]; listed && e.options().follows() && e.flags&schedtable.Live != 0 {
			numbers = append(numbers, e.rec.Number)
		}
	}
	slices.Sort(numbers)
	return numbers[:min(len(numbers), maxRefreshedSchedules)]
}

// followTaskChange gives r, an unstarted run of sc, the current defaults of its task.
func (h *scheduleCommandHandler) followTaskChange(r *Run, sc *Schedule) {
	if sc.Canary != nil && r.More.Version == sc.Canary.Version {
		sc = sc.canaryDefinition()
	}
	t := h.schedules.defaults
	before, changed := t.replaced[sc.Spec.Task]
	own := sc
	if before != nil { // otherwise nothing had confirmed its assumed options
		own = t.OwnOptions(sc)
	}

	// A run that an operator has moved, or that predates an edit of the options, stays as it is.
	spec, meta := before.Complete(own.Spec, own.Meta)
	if !changed || !r.hasOptions(spec, meta) {
		return
	}

	next := r.mutableCopy()
	h.adoptOptions(&next, r, sc)
	if r.hasOptions(next.Spec, next.More.Meta) || h.leavesPause(r.Spec, next.Spec) {
		return
	}
	if t.TaskDefaults(sc.Spec.Task, 0).changesUnrecordedLabel(sc.Spec, r.Spec, next.Spec) {
		return
	}
	if next.Spec.Zone != r.Spec.Zone {
		spec := next.Spec.Copy()
		spec.Zone = r.Spec.Zone
		next.Spec = h.specs.internSpec(spec)
	}

	// See refreshUnstarted for the changes of Due.
	next.Due++
	if !sameRequirements(next.Spec, r.Spec) {
		next.Due = max(next.Due, h.now(r.Clock)+maxLeaseLead+1)
	}
	h.runs.publishMoved(r, &next)
}

// hasOptions ignores the zone, which belongs to the tick of the scheduled run r.
func (r *Run) hasOptions(spec *Spec, meta []Pair) bool {
	if spec.Zone != r.Spec.Zone {
		spec = spec.Copy()
		spec.Zone = r.Spec.Zone
	}
	return sameEncoding(spec, r.Spec) && slices.Equal(meta, r.More.Meta)
}

// changesUnrecordedLabel reports whether from and to differ in a varying label for which the
// schedule with the options own has recorded no value. The new one may be any region's.
func (d *TaskDefaults) changesUnrecordedLabel(own, from, to *Spec) bool {
	recorded := cmp.Or(d.pinned(own).Caller, new(CallerOptions)).Labels
	return slices.ContainsFunc(from.Labels, func(l Pair) bool {
		isRecorded := slices.ContainsFunc(recorded, func(other Pair) bool { return other.Key == l.Key })
		return d.varies(labelOption(l)) && !isRecorded && !slices.Contains(to.Labels, l)
	})
}

// leavesPause reports whether new options would take a run out of a paused queue or tenant.
func (h *scheduleCommandHandler) leavesPause(from, to *Spec) bool {
	paused := func(name string) bool {
		q := h.queues.entry(name).state
		return q != nil && q.Paused
	}
	return from.Queue != to.Queue && paused(from.Queue) || from.Tenant != to.Tenant && paused(TenantQueue(from.Tenant))
}
