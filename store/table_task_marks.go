package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// Each entry of [TaskVersions].Varying has a [PlacementMark]. This file begins and ends marks.
// Neither rewrites a schedule, so the cost does not depend on their number.

// maxMarkedValues limits the lists of a [PlacementMark].
const maxMarkedValues = 256

// marks returns the marks of d, which may be nil.
func (d *TaskDefaults) marks() PlacementMarks {
	if d == nil || d.Marks == nil {
		return PlacementMarks{}
	}
	return *d.Marks
}

// pins reports whether m overrides the placement that a schedule has recorded. caller may be nil.
//
// A recorded value that no process declares was retired by a deploy. One that a process does
// declare is a region's, which was stopped or behind when the next region started.
func (m *PlacementMark) pins(tenant string, caller *CallerOptions) bool {
	caller = cmp.Or(caller, new(CallerOptions))
	if caller.Mark >= m.Number {
		return false
	}
	recorded := placementValue(m.Option, tenant, caller.Labels)
	unrecorded := m.Option != tenantOption && len(recorded.Labels) == 0
	return unrecorded || !slices.ContainsFunc(m.Regions, recorded.equal)
}

// pinned returns own as if it had recorded the values that the marks of d pin.
func (d *TaskDefaults) pinned(own *Spec) *Spec {
	s := own
	for _, m := range d.marks().All {
		switch {
		case !m.pins(own.Tenant, own.Caller):
		case m.Option != tenantOption:
			s = s.Copy()
			s.Caller = new(*cmp.Or(s.Caller, new(CallerOptions)))
			others := keepEntries(s.Caller.Labels, func(l Pair) bool { return labelOption(l) != m.Option })
			s.Caller.Labels = mergeEntries(m.Pinned.Labels, others, pairKey)
		case own.Own&ownTenant == 0:
			s = s.Copy()
			s.Tenant = m.Pinned.Tenant
		}
	}
	return s
}

// placesLike reports whether m and other give schedules the same values.
func (m PlacementMarks) placesLike(other PlacementMarks) bool {
	return slices.Equal(m.Omitted, other.Omitted) && slices.EqualFunc(m.All, other.All, func(a, b PlacementMark) bool {
		return a.Number == b.Number && len(a.Regions) == len(b.Regions)
	})
}

// tenantMark returns the mark of the tenant, or one that pins nothing.
func (d *TaskDefaults) tenantMark() PlacementMark {
	for _, m := range d.marks().All {
		if m.Option == tenantOption {
			return m
		}
	}
	return PlacementMark{}
}

// placementValue selects one part of a placement.
func placementValue(option, tenant string, labels []Pair) PlacementValue {
	if option == tenantOption {
		return PlacementValue{Tenant: tenant}
	}
	return PlacementValue{Labels: keepEntries(labels, func(l Pair) bool { return labelOption(l) == option })}
}

// valueOf returns what d, which may be nil, declares for one part of the placement.
func (d *TaskDefaults) valueOf(option string) PlacementValue {
	return placementValue(option, d.options().Tenant, d.options().Labels)
}

func (v PlacementValue) equal(other PlacementValue) bool {
	return v.Tenant == other.Tenant && slices.Equal(v.Labels, other.Labels)
}

// withValue returns values with v, unless they have it or are at their limit.
func withValue(values []PlacementValue, v PlacementValue) []PlacementValue {
	if len(values) == maxMarkedValues || slices.ContainsFunc(values, v.equal) {
		return values
	}
	return append(slices.Clip(values), v)
}

// editMarks replaces the marks of task with a copy, and returns it. The caller stores the task.
func (t *taskDefaultsTable) editMarks(task string) *PlacementMarks {
	marks := new(*cmp.Or(t.marks[task], new(PlacementMarks)))
	marks.All = slices.Clone(marks.All)
	t.marks[task] = marks
	return marks
}

// beginMark marks an option that is about to vary. Existing schedules keep its value in current
// or, if that is nil, the one that they have recorded. reconnected means that lost sessions count.
func (t *sessionTable) beginMark(task, option string, current *TaskDefaults, reconnected bool) {
	if !format.PlacementMarks.Open(t) {
		return
	}
	marks, m := t.defaults.editMarks(task), PlacementMark{Option: option}
	if current != nil {
		marks.Last++
		m.Number = marks.Last
		m.Pinned = current.valueOf(option)
	}

	for _, v := range t.declaredVersions(task) {
		m.Unreplaced = withValue(m.Unreplaced, v.Defaults.valueOf(option))
		if !t.defaults.isSuperseded(task, v.App, v.Gen) && (reconnected || t.hasLiveHolder(v.ID)) {
			m.Regions = withValue(m.Regions, v.Defaults.valueOf(option))
		}
	}

	marks.All = append(marks.All, m)
	slices.SortFunc(marks.All, func(a, b PlacementMark) int { return cmp.Compare(a.Option, b.Option) })
}

// isSuperseded reports whether a later generation of app supplies the defaults of task.
func (t *taskDefaultsTable) isSuperseded(task, app string, gen uint64) bool {
	inForce := &t.byTask[task][0]
	return app == inForce.App && gen < inForce.Gen
}

// declaredVersions returns the versions of task whose processes have not stopped. It includes
// lost ones, which may only be disconnected.
func (t *sessionTable) declaredVersions(task string) []TaskVersion {
	holders := t.presenceByVersion(func(uint64) storebridge.Presence { return storebridge.Connected })
	return keepEntries(t.defaults.byTask[task], func(v TaskVersion) bool { return holders[v.ID] == storebridge.Connected })
}

// markedDefaults returns what ses has registered for the tasks that have marks.
func (t *taskDefaultsTable) markedDefaults(ses *Session) map[string]*TaskDefaults {
	byTask := make(map[string]*TaskDefaults)
	for task := range t.marks { // order does not matter
		if d := t.SessionDefaults(ses, task); d != nil && ses.declaresPlacement() {
			byTask[task] = d
		}
	}
	return byTask
}

// recordValues adds the values of ses to the marks of its tasks. After a reload, replaced has its
// previous defaults, whose values are removed unless another process still has them.
func (t *sessionTable) recordValues(ses *Session, replaced map[string]*TaskDefaults) {
	for task, d := range t.defaults.markedDefaults(ses) { // order does not matter
		changed := false
		for i, m := range t.defaults.marks[task].All {
			next, value := m, d.valueOf(m.Option)
			complete := len(m.Unreplaced) < maxMarkedValues
			if old := replaced[task]; old != nil && complete && !t.isDeclared(task, m.Option, old) {
				next.Unreplaced = slices.DeleteFunc(slices.Clone(m.Unreplaced), old.valueOf(m.Option).equal)
			}
			next.Unreplaced = withValue(next.Unreplaced, value)
			if !t.defaults.isSuperseded(task, ses.App, ses.Gen) {
				next.Regions = withValue(m.Regions, value)
			}
			if !sameEncoding(&next, &m) {
				t.defaults.editMarks(task).All[i], changed = next, true
			}
		}
		if changed {
			t.defaults.storeMarks(task)
			t.defaults.endReplacedMarks(task)
		}
	}
}

// isDeclared reports whether a live process has the value that d, which may be nil, has for option.
func (t *sessionTable) isDeclared(task, option string, d *TaskDefaults) bool {
	value := d.valueOf(option)
	return slices.ContainsFunc(t.defaults.byTask[task], func(v TaskVersion) bool {
		return v.Defaults.valueOf(option).equal(value) && t.hasLiveHolder(v.ID)
	})
}

// recordOmittedLabels updates [PlacementMarks].Omitted after a change of sessions.
func (t *sessionTable) recordOmittedLabels() {
	for task, marks := range t.defaults.marks { // order does not matter
		omitted := keepEntries(t.defaults.varying[task], func(option string) bool {
			return option != tenantOption && t.isDeclared(task, option, nil)
		})
		if !slices.Equal(omitted, marks.Omitted) {
			t.defaults.editMarks(task).Omitted = omitted
			t.defaults.storeMarks(task)
		}
	}
}

// endReplacedMarks ends the marks whose only remaining value is in force. After an edit was
// reverted, that takes until the takeover.
func (t *taskDefaultsTable) endReplacedMarks(task string) {
	d := t.TaskDefaults(task, 0)
	for _, m := range d.marks().All {
		if len(m.Unreplaced) == 1 && m.Unreplaced[0].equal(d.valueOf(m.Option)) {
			t.unmark(task, m.Option)
		}
	}
}

// disputedOptions lists the varying options in which a process differs from the defaults in
// force. Generations do not matter here, since regions may be upgraded one at a time.
func (t *sessionTable) disputedOptions(task string) []string {
	d, versions := t.defaults.TaskDefaults(task, 0), t.declaredVersions(task)
	return keepEntries(t.defaults.varying[task], func(option string) bool {
		return slices.ContainsFunc(versions, func(v TaskVersion) bool { return !v.Defaults.valueOf(option).equal(d.valueOf(option)) })
	})
}

// endMarks executes an operator's request. A disputed option would be marked again at once, with
// all schedules in one region.
func (t *sessionTable) endMarks(task string, options []string) Result {
	if len(withoutOptions(options, t.disputedOptions(task))) < len(options) {
		return Result{Code: CodeConflict, Text: "the task's processes still disagree"}
	}
	t.defaults.unmark(task, options...)
	return Result{}
}

func (c *Command) endsMarks() bool { return c.Varying != nil && len(c.Varying.Ended) > 0 }

func (t *taskDefaultsTable) unmark(task string, options ...string) {
	t.setVarying(task, withoutOptions(t.varying[task], options), withoutOptions(t.unconfirmed[task], options))
}

// storeMarks stores task after a change of its marks or varying options.
func (t *taskDefaultsTable) storeMarks(task string) {
	if t.marks[task] != nil {
		varies := func(option string) bool { return slices.Contains(t.varying[task], option) }
		marks := t.editMarks(task)
		marks.All = keepEntries(marks.All, func(m PlacementMark) bool { return varies(m.Option) })
		marks.Omitted = keepEntries(marks.Omitted, varies)
	}
	t.completed = nil
	t.store(task, slices.Clone(t.byTask[task]))
}
