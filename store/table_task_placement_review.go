package store

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

// The session of a killed process outlives it, so a disagreement between two sessions may be a
// restart with a new label. Only the leader can tell. Until it does, schedules stay where they are.

func (t *sessionTable) reviewPlacements(presence func(uint64) storebridge.Presence) (verdicts []storebridge.PlacementVerdict, unsettled bool) {
	if !format.VaryingPlacement.Open(t) {
		return nil, false
	}

	var holders map[uint64]storebridge.Presence
	for task, all := range t.defaults.byTask { // order does not matter
		unconfirmed := t.defaults.unconfirmed[task]
		confirmed := withoutOptions(t.defaults.varying[task], unconfirmed)
		if len(unconfirmed)+len(withoutOptions(disagreements(all), confirmed)) == 0 {
			continue
		}
		if holders == nil {
			holders = t.presenceByVersion(presence)
		}

		among := func(least storebridge.Presence) []string {
			return disagreements(keepEntries(all, func(v TaskVersion) bool { return holders[v.ID] >= least }))
		}
		v := storebridge.PlacementVerdict{
			Task:      task,
			Confirmed: withoutOptions(among(storebridge.Connected), confirmed),
			Withdrawn: withoutOptions(unconfirmed, among(storebridge.Expected)),
		}
		if len(v.Confirmed)+len(v.Withdrawn) > 0 {
			verdicts = append(verdicts, v)
		}
		unsettled = unsettled || len(unconfirmed) > 0
	}
	slices.SortFunc(verdicts, func(a, b storebridge.PlacementVerdict) int { return cmp.Compare(a.Task, b.Task) })
	return verdicts, unsettled
}

// presenceByVersion returns the greatest presence among the holders of each task version.
func (t *sessionTable) presenceByVersion(presence func(uint64) storebridge.Presence) map[uint64]storebridge.Presence {
	holders := make(map[uint64]storebridge.Presence)
	for _, ses := range t.byID { // order does not matter
		if !ses.declaresPlacement() {
			continue
		}
		p := presence(ses.ID)
		for _, id := range ses.Defaults {
			holders[id] = max(holders[id], p)
		}
	}
	return holders
}

// disagreements returns the sorted parts of the placement in which versions differ, other than
// through a deploy. Comparing each with the first of every release finds them all.
func disagreements(versions []TaskVersion) (options []string) {
	if len(versions) < 2 {
		return nil
	}
	var releases []*TaskVersion
	for i := range versions {
		v := &versions[i]
		if !slices.ContainsFunc(releases, func(first *TaskVersion) bool { return first.App == v.App && first.Gen == v.Gen }) {
			releases = append(releases, v)
		}
		for _, first := range releases {
			if !v.isOtherGeneration(first) {
				options = withOptions(options, placementDifferences(v.Defaults.options(), first.Defaults.options()))
			}
		}
	}
	return options
}

func (t *sessionTable) settleVarying(c *SettleVarying) Result {
	d := t.defaults
	if len(d.byTask[c.Task]) == 0 {
		return Result{Code: CodeNotFound, Text: c.Task}
	}
	if len(c.Ended) > 0 {
		return t.endMarks(c.Task, c.Ended)
	}

	confirmed := withOptions(withoutOptions(d.varying[c.Task], d.unconfirmed[c.Task]), c.Confirmed)
	unconfirmed := withoutOptions(d.unconfirmed[c.Task], slices.Concat(c.Confirmed, c.Withdrawn))
	for _, option := range withoutOptions(confirmed, d.varying[c.Task]) {
		t.beginMark(c.Task, option, t.beforeDisagreement(c.Task), true)
	}
	d.setVarying(c.Task, withOptions(confirmed, unconfirmed), unconfirmed)
	d.endReplacedMarks(c.Task) // the last process may have reloaded while c was in flight
	t.recordOmittedLabels()
	return Result{}
}

// beforeDisagreement returns the defaults that task had when a disagreement began that is only
// noticed now, because a process was disconnected. They are the oldest of the current release.
func (t *sessionTable) beforeDisagreement(task string) *TaskDefaults {
	inForce := &t.defaults.byTask[task][0]
	oldest := inForce
	for _, v := range t.declaredVersions(task) {
		if v.Since < oldest.Since && !v.isOtherGeneration(inForce) {
			oldest = &v
		}
	}
	return &oldest.Defaults
}

// withOptions returns the sorted union of two lists.
func withOptions(options, added []string) []string {
	options = slices.Concat(options, added)
	slices.Sort(options)
	return slices.Compact(options)
}

func withoutOptions(options, removed []string) []string {
	return keepEntries(options, func(option string) bool { return !slices.Contains(removed, option) })
}
