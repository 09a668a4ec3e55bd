package store

import (
	"slices"
	"strings"
)

// A Quarantine records the losses of processes that executed one run, or runs of one
// task. The leader uses it to test whether that run or task kills its process.
//
// A suspect is withheld for a pause, and its next attempt is a trial. Times and durations
// are in ns elapsed. The record is immutable, and requires format level 5.
type Quarantine struct {
	Losses uint32 `msg:"n,omitempty"` // without progress in between
	At     int64  `msg:"a,omitempty"` // of the latest loss

	// Process identifies the process of the latest loss; see [Acquit]. It requires format level 6.
	Process uint64 `msg:"w,omitempty"`

	Suspect bool   `msg:"u,omitempty"`
	Group   uint64 `msg:"g,omitempty"` // suspects of one task and group share a trial
	Guard   bool   `msg:"d,omitempty"` // runs that fail with their process wait for the trial
	Pause   int64  `msg:"p,omitempty"` // before the next trial

	// The observations since it became a suspect. Before that, Shortest and Longest hold the
	// ages at which another loss would be suspicious.
	Trials   uint32 `msg:"t,omitempty"` // that were lost
	Alone    uint32 `msg:"o,omitempty"` // of Trials, those without another suspect
	Shortest int64  `msg:"s,omitempty"` // time from the start of an attempt to its loss
	Longest  int64  `msg:"l,omitempty"`
	Control  int64  `msg:"c,omitempty"` // total time that processes survived without it
	Baseline uint64 `msg:"b,omitempty"` // [LossHistory].Unexplained, less the losses without it

	// The run's latest attempt, or the task's first one after the latest loss.
	Fence uint64 `msg:"f,omitempty"`
	Since int64  `msg:"e,omitempty"`

	// Set only in the record of a task.
	Task     string `msg:"k,omitempty"`
	Returned bool   `msg:"r,omitempty"` // handlers returned between the losses
}

// Quarantine returns the run's [Quarantine], which is zero unless it has lost a process
// since it last made progress.
func (r *Run) Quarantine() Quarantine {
	if r.More == nil || r.More.Quarantine == nil || r.Crashes+r.Interrupts == 0 {
		return Quarantine{}
	}
	return *r.More.Quarantine
}

// A LossHistory summarizes the worker processes that a cluster has lost. It is immutable,
// and requires format level 5.
type LossHistory struct {
	Unexplained uint64       `msg:"n,omitempty"` // all losses that no run accounted for
	Recent      []int64      `msg:"r,omitempty"` // when the latest of those happened, ns elapsed
	Tasks       []Quarantine `msg:"t,omitempty"` // sorted by task

	// After a trial has reproduced a crash, processes stay without suspects for a while.
	CrashedAt int64 `msg:"c,omitempty"` // ns elapsed
	Cooldown  int64 `msg:"d,omitempty"` // ns
}

// Task returns the record of a task, which is zero for most. h may be nil.
func (h *LossHistory) Task(name string) Quarantine {
	if h == nil {
		return Quarantine{}
	}
	at, found := h.find(name)
	if !found {
		return Quarantine{}
	}
	return h.Tasks[at]
}

func (h *LossHistory) find(task string) (at int, found bool) {
	return slices.BinarySearchFunc(h.Tasks, task, func(q Quarantine, task string) int { return strings.Compare(q.Task, task) })
}

// LoseSession adds the loss of a worker's process to the [LossHistory]. It is rejected if
// the session was already lost and has had no lease since. It requires format level 5.
type LoseSession struct {
	ID        uint64       `msg:"i"`
	At        int64        `msg:"a,omitempty"` // ns elapsed
	Explained bool         `msg:"x,omitempty"` // a run accounts for it
	Cooldown  int64        `msg:"d,omitempty"` // ns, if a trial reproduced a crash
	Tasks     []Quarantine `msg:"t,omitempty"` // new records; one without losses is deleted
}

// Acquit reports that a process which counted as lost is alive. It deletes the [Quarantine] of
// each task and listed run whose latest loss was that one, which ends its pause. It is
// idempotent, and requires format level 6.
type Acquit struct {
	Process uint64  `msg:"p"`
	Runs    []RunID `msg:"r,omitempty"`
}
