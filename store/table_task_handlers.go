package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

// This file stores the baseline for checking an application's next release: which kinds of
// processes handle a task, and which input fields its earlier handlers read.

// maxEarlierVersions limits [TaskVersions].Earlier.
const maxEarlierVersions = 4

// describesHandlers reports whether c, which may be nil, has a [HandlerInfo].
func (c *SetDefaults) describesHandlers() bool {
	return c != nil && slices.ContainsFunc(c.Tasks, func(d TaskDefaults) bool { return d.Handler != nil })
}

// namesEdition reports whether c, which may be nil, has an edition.
func (c *SetDefaults) namesEdition() bool { return c != nil && c.Edition != 0 }

// countsCanceled reports whether c, which may be nil, has CountsCanceled.
func (c *SetDefaults) countsCanceled() bool { return c != nil && c.CountsCanceled }

// describesNullable reports whether c, which may be nil, has a [HandlerInfo] with Nullable.
func (c *SetDefaults) describesNullable() bool {
	return c != nil && slices.ContainsFunc(c.Tasks, func(d TaskDefaults) bool { return d.Handler != nil && len(d.Handler.Nullable) > 0 })
}

// noteRole records the kind of session that has registered the version id of task.
func (t *taskDefaultsTable) noteRole(ses *Session, task string, id uint64) {
	i := slices.IndexFunc(t.byTask[task], func(v TaskVersion) bool { return v.ID == id })
	if i < 0 || !format.HandlerInfo.Open(t) {
		return
	}
	all := slices.Clone(t.byTask[task])
	role := &all[i].OnNode
	if ses.Worker || ses.Site != nil {
		role = &all[i].OnWorker
	}
	if !*role {
		*role = true
		t.store(task, all)
	}
}

// retire adds the versions of task that next lacks to the earlier ones. A version replaces
// an earlier one that reads the same fields, so that releases which change nothing do not
// displace the others. Versions without a [HandlerInfo], as below level 7, are dropped.
func (t *taskDefaultsTable) retire(task string, next []TaskVersion) {
	for _, v := range slices.Backward(t.byTask[task]) {
		if !slices.ContainsFunc(next, func(kept TaskVersion) bool { return kept.ID == v.ID }) {
			t.earlier[task] = withRetired(t.earlier[task], v)
			if format.VaryingPlacement.Open(t) {
				t.recent[task] = withRecent(t.recent[task], v)
			}
			if len(t.varying[task]) > 0 && format.PlacementMarks.Open(t) {
				t.editMarks(task).LeftAt = t.meta.Elapsed
			}
		}
	}
}

func withRetired(earlier []TaskVersion, v TaskVersion) []TaskVersion {
	h := v.Defaults.Handler
	if h == nil {
		return earlier
	}
	v.Defaults, v.Last = TaskDefaults{Task: v.Defaults.Task, Handler: h}, nil
	list := []TaskVersion{v}
	for _, old := range earlier {
		if len(list) < maxEarlierVersions && !h.Equal(old.Defaults.Handler) {
			list = append(list, old)
		}
	}
	return list
}

// Equal reports whether h and other, which may be nil, describe the same fields. It ignores
// Nullable.
func (h *HandlerInfo) Equal(other *HandlerInfo) bool {
	if h == nil || other == nil {
		return h == other
	}
	return h.Input == other.Input && slices.Equal(h.Fields, other.Fields)
}

// TaskVersions returns the versions of a task at the elapsed time now. The caller must not
// modify them.
func (t *taskDefaultsTable) TaskVersions(task string, now int64) TaskVersions {
	stored := t.byTask[task]
	versions := TaskVersions{All: afterTakeover(stored, max(now, t.meta.Elapsed)), First: t.first[task], Earlier: t.earlier[task], Marks: t.marks[task]}
	versions.Recent, versions.Varying, versions.Unconfirmed = t.recent[task], t.varying[task], t.unconfirmed[task]
	if len(versions.All) < len(stored) {
		versions.Earlier = withRetired(versions.Earlier, stored[0])
		versions.Recent = withRecent(versions.Recent, stored[0])
	}
	return versions
}
