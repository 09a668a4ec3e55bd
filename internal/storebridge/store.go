package storebridge

import "iter"

// StoreOperations is the table of package store. Its type parameters are named for the types
// of that package. No operation changes the state.
type StoreOperations[State, Image, Run, Spec, TaskDefaults, Schedule, ScheduleQuery, ScheduleRef any] struct {
	// CheckRunChange returns why the state would not give run the options of spec at the elapsed
	// time now, or "".
	CheckRunChange func(st *State, run *Run, spec *Spec, now int64) Refusal

	// PendingVariety describes how much the pending runs differ.
	PendingVariety func(st *State) PendingVariety

	// UnsettledRuns returns all groups of a kind, in no order, with at most sample runs of each.
	UnsettledRuns func(st *State, kind Unsettled, sample int) []UnsettledGroup

	// MayLiftAttempts reports whether the process that executes a workflow can lift its attempt limit.
	MayLiftAttempts func(run *Run) bool

	// EndlessRetries describes the retries that no attempt limit will end, or that block other runs.
	EndlessRetries func(st *State) EndlessRetries

	// Unreceived describes the oldest failed step or branch that the workflow run has not waited
	// for, and returns the elapsed time of that failure. final means that its handler has succeeded.
	// failure is empty if there is none, or if the workflow has failed too.
	Unreceived func(run *Run) (failure string, since int64, final bool)

	// WithUnreceived yields, in no order, the unfinished workflows with an Unreceived failure.
	WithUnreceived func(st *State) iter.Seq[*Run]

	// Stopping returns the canceled handlers that still count toward limits.
	Stopping func(st *State) StoppingHandlers[Run, Schedule]

	// Objectives returns the facts about the tasks that have an objective.
	Objectives func(st *State) Objectives

	// TaskChanges returns the recent and upcoming changes of the tasks' defaults.
	TaskChanges func(st *State) TaskChanges

	// ReviewPlacements decides, in order of task, which disagreements on a tenant or label are
	// between live processes. unsettled reports whether the state has any that are unconfirmed.
	ReviewPlacements func(st *State, presence func(session uint64) Presence) (verdicts []PlacementVerdict, unsettled bool)

	// DisputedOptions lists the varying options of task on which its processes still disagree.
	DisputedOptions func(st *State, task string) []string

	// Pinned returns a schedule's own options as if it had recorded the tenant and labels that it
	// keeps under defaults; see store.PlacementMark. The result must not be modified.
	Pinned func(defaults *TaskDefaults, own *Spec) *Spec

	// ScheduleUrgency returns the urgency of an existing schedule, without decoding it.
	ScheduleUrgency func(st *State, number uint64) Urgency

	// OlderRun returns the run that blocks sc if its task, input or options differ from the
	// schedule's, or else nil. lasting means that a tick would not change that.
	OlderRun func(st *State, sc *Schedule) (run *Run, lasting bool)

	// WithOlderRuns yields the IDs of the schedules that had an OlderRun after their last tick.
	WithOlderRuns func(st *State) iter.Seq[string]

	// SelectSchedules selects the matches of query. If query is nil, it selects the schedules and
	// tombstones that a bulk operation has left paused or deleted.
	SelectSchedules func(st *State, query *ScheduleQuery, operation [16]byte) ScheduleSelection[State, ScheduleRef]

	// RestorablePage is like the state's method SchedulePage for the tombstones of bulk deletions.
	RestorablePage func(st *State, query *ScheduleQuery) (page []ScheduleRef, next string)

	// DeletionSize returns the number of schedules that a bulk operation still keeps deleted.
	DeletionSize func(st *State, operation [16]byte) int

	// Tombstones yields the deleted schedules as of the given time, in no order and without decoding them.
	// It omits those that have outlived retention and remain until their period ends.
	Tombstones func(st *State, wall, elapsed int64) iter.Seq[Tombstone]

	// FlushedSchedule returns the schedule or tombstone with the given number as the last completed
	// flush left it, encoded. row is nil if there was none. The state's eviction must have its
	// backend as the source.
	FlushedSchedule func(st *State, number uint64) (id string, row []byte)

	// SetScheduleScan makes a state that loads img use scan instead of its Schedules, unless scan is nil.
	SetScheduleScan func(img *Image, scan ScheduleScan)
}

// EndlessRetries reads the retries that no attempt limit will end, or that block other runs.
// It is valid only under the state's lock.
type EndlessRetries interface {
	// HasStuckRuns reports whether a run of task keeps failing under a lifted attempt limit.
	HasStuckRuns(task string) bool

	// OverdueKeys counts the keys of a queue whose holds last longer than announced.
	OverdueKeys(queue string) int

	// BlockedKeys returns the number of an ordered queue's keys whose runs wait behind a failing
	// run, and up to limit of them, the one with the oldest such run first. Without tenants, it
	// covers all. Its cost does not depend on the number of keys.
	BlockedKeys(queue string, tenants []string, limit int) (oldest []BlockedKey, total int)
}

// PendingVariety reads the variety of the pending runs. It is valid only under the state's lock.
type PendingVariety interface {
	// Total returns that of all pending runs, in constant time.
	Total() Variety

	// CrowdedHours yields it by due hour, in no order. It omits the runs without a due time, and
	// does not visit the hours with less than a few hundred values.
	CrowdedHours() iter.Seq2[DueHour, Variety]
}

// A BlockedKey is a key of an ordered queue whose runs wait behind a failing run.
type BlockedKey struct {
	Key, Tenant string
	Holder      [16]byte // the run that they wait for
	Failing     [16]byte // Holder, or one of its steps
	Waiting     int
}
