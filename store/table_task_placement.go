package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// A task's placement is its tenant and the labels that it requires. Processes may differ in it
// on purpose, as when each requires its own region. This file detects that, and retains the
// options of recent releases; see [TaskVersions].

// maxRecentVersions limits [TaskVersions].Recent.
const maxRecentVersions = 8

// tenantOption and labelOption name the entries of [TaskVersions].Varying.
const tenantOption = "tenant"

func labelOption(l Pair) string { return "requires=" + l.Key }

// placementDifferences lists the parts of the placement in which a and b differ, possibly
// more than once.
func placementDifferences(a, b *Spec) (options []string) {
	if a.Tenant != b.Tenant {
		options = append(options, tenantOption)
	}
	for _, l := range slices.Concat(a.Labels, b.Labels) {
		if slices.Contains(a.Labels, l) != slices.Contains(b.Labels, l) {
			options = append(options, labelOption(l))
		}
	}
	return options
}

// varies reports whether d, which may be nil, lists option as varying by process.
func (d *TaskDefaults) varies(option string) bool {
	return d != nil && slices.Contains(d.Varying, option)
}

// inheritedLabels returns the labels that a schedule with the options own takes from d.
func (d *TaskDefaults) inheritedLabels(own *Spec) []Pair {
	labels := d.options().Labels
	if omitted := d.marks().Omitted; len(omitted) > 0 {
		labels = keepEntries(labels, func(l Pair) bool { return !slices.Contains(omitted, labelOption(l)) })
	}
	if own.Caller == nil {
		return labels
	}
	kept := keepEntries(own.Caller.Labels, func(l Pair) bool { return d.varies(labelOption(l)) })
	return mergeEntries(kept, labels, pairKey)
}

// registerDefaults replaces the task defaults of ses. reload means that its process has changed them.
func (t *sessionTable) registerDefaults(ses *Session, c *SetDefaults, reload bool) {
	var replaced map[string]*TaskDefaults
	if reload {
		replaced = t.defaults.markedDefaults(ses)
	}
	ses.Edition, ses.CountsCanceled = c.Edition, c.CountsCanceled
	t.defaults.register(ses, c)
	t.recordValues(ses, replaced)
	t.comparePlacements(ses, t.defaults.beforeCommand)
}

// beforeCommand returns the defaults that task had before the current command.
func (t *taskDefaultsTable) beforeCommand(task string) *TaskDefaults {
	return cmp.Or(t.replaced[task], t.TaskDefaults(task, 0))
}

// comparePlacements records in what the placements of the tasks of ses differ from those of
// the other sessions, until the leader decides; see [SettleVarying]. current returns the argument
// of [sessionTable.beginMark].
func (t *sessionTable) comparePlacements(ses *Session, current func(task string) *TaskDefaults) {
	if !format.VaryingPlacement.Open(t) || !ses.declaresPlacement() || ses.Lost {
		return
	}
	for _, id := range ses.Defaults {
		task := t.defaults.taskOf[id]
		all := t.defaults.byTask[task]
		i := slices.IndexFunc(all, func(v TaskVersion) bool { return v.ID == id })
		if i < 0 {
			continue
		}

		own := &all[i].Defaults
		for _, other := range all {
			if other.isOtherGeneration(&all[i]) {
				continue
			}
			options := slices.DeleteFunc(placementDifferences(own.options(), other.Defaults.options()), own.varies)
			if len(options) > 0 && t.hasLiveHolder(other.ID) {
				t.markVarying(task, options, current(task))
			}
		}
	}
}

// isOtherGeneration reports whether a difference between v and other is a deploy.
func (v *TaskVersion) isOtherGeneration(other *TaskVersion) bool {
	return v.App == other.App && v.Gen != other.Gen
}

// compareAllPlacements covers the sessions that were opened at an earlier format level. Their
// disagreements are not new, so the defaults in force may be any region's.
func (t *sessionTable) compareAllPlacements() {
	for _, ses := range t.byID { // order does not matter
		t.comparePlacements(&ses.Session, func(string) *TaskDefaults { return nil })
	}
}

// declaresPlacement is false for a site, since the schedules of sites do not follow their tasks.
func (ses *Session) declaresPlacement() bool { return !ses.Ended && !ses.Stops && ses.Site == nil }

func (t *sessionTable) hasLiveHolder(version uint64) bool {
	for _, ses := range t.byID { // order does not matter
		if _, holds := slices.BinarySearch(ses.Defaults, version); holds && ses.declaresPlacement() && !ses.Lost {
			return true
		}
	}
	return false
}

func (t *sessionTable) markVarying(task string, options []string, current *TaskDefaults) {
	d := t.defaults
	varying := withOptions(d.varying[task], options)
	for _, option := range withoutOptions(varying, d.varying[task]) {
		t.beginMark(task, option, current, false)
	}
	d.setVarying(task, varying, withOptions(d.unconfirmed[task], options))
}

func (t *taskDefaultsTable) setVarying(task string, varying, unconfirmed []string) {
	t.varying[task], t.unconfirmed[task] = varying, unconfirmed
	t.storeMarks(task)
}

// withRecent adds v to a [TaskVersions].Recent. It replaces a version with the same options, so
// that neither regions nor releases that change nothing displace the others.
func withRecent(recent []TaskVersion, v TaskVersion) []TaskVersion {
	d := &v.Defaults
	shared := func(of *TaskDefaults) *TaskDefaults {
		spec := of.options().Copy()
		spec.Task = d.Task
		spec.Labels = keepEntries(spec.Labels, func(l Pair) bool { return !d.varies(labelOption(l)) })
		if d.varies(tenantOption) {
			spec.Tenant = ""
		}
		return &TaskDefaults{Spec: spec, Meta: of.Meta}
	}

	list := []TaskVersion{{Defaults: TaskDefaults{Task: d.Task, Spec: d.Spec, Meta: d.Meta}, App: v.App, Gen: v.Gen}}
	for _, old := range recent {
		if len(list) < maxRecentVersions && !sameEncoding(shared(d), shared(&old.Defaults)) {
			list = append(list, old)
		}
	}
	return list
}
