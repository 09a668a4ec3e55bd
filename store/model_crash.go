package store

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// A Suspicion records what the leader concluded from a run's lost attempts. A process
// takes all its runs with it, so a loss alone does not show which run is at fault.
//
// Suspect, Group, Struck and Confined are written only by release 0.5.0; see [Quarantine].
// The record is obsolete while Run.Crashes is zero. It is immutable, and requires format
// level 4.
type Suspicion struct {
	Shared uint32 `msg:"s,omitempty"` // of Run.Crashes, those that are not charged to the run

	Suspect bool   `msg:"u,omitempty"` // its handler has not returned since
	Group   uint64 `msg:"g,omitempty"` // suspects with the same task and group are tried together
	Struck  bool   `msg:"k,omitempty"` // its last trial was lost within the window
	Window  int64  `msg:"w,omitempty"` // ns, if longer than MinTrialWindow

	// Confined is the time, in ns elapsed, until which the run is placed as if it might cost
	// the quorum, although it is no suspect: several nodes were lost with runs of its task.
	Confined int64 `msg:"c,omitempty"`

	// The latest trial, or probe of a held task.
	Fence uint64 `msg:"f,omitempty"`
	Since int64  `msg:"b,omitempty"` // ns elapsed
}

// MinTrialWindow is the length of a first trial's window, in ns; see [Suspicion].
const MinTrialWindow = int64(30 * time.Second)

// TrialEnd returns when the window of the latest trial ends, in ns elapsed.
func (s *Suspicion) TrialEnd() int64 { return s.Since + max(s.Window, MinTrialWindow) }

// Suspicion returns the run's current [Suspicion], which is zero for most runs.
func (r *Run) Suspicion() Suspicion {
	if r.More == nil || r.More.Suspicion == nil {
		return Suspicion{}
	}
	s := *r.More.Suspicion
	if r.Crashes == 0 { // it made progress or was retried
		return Suspicion{Window: s.Window, Fence: s.Fence, Since: s.Since}
	}
	return s
}

// TaskCrashes is the evidence that a task's runs crash their processes. Once two runs
// have done so, the task is held: one probe at a time starts, after a growing pause. Any
// later attempt whose handler returns ends the hold. It requires format level 4.
type TaskCrashes struct {
	Task  string `msg:"t"`
	Queue string `msg:"q"`           // of the latest run; resuming that queue deletes the record
	Fence uint64 `msg:"g"`           // attempts with a higher fencing token began after the latest crash
	At    int64  `msg:"a"`           // ns elapsed of the latest crash
	Lost  uint32 `msg:"l,omitempty"` // consecutive losses with [BlamePossible]

	Crashes uint32 `msg:"x,omitempty"` // recent ones that the task is blamed for
	Run     RunID  `msg:"r,omitzero"`  // the latest run to blame

	Pause int64 `msg:"p,omitempty"` // ns between probes; 0 unless the task is held
	Until int64 `msg:"u,omitempty"` // ns elapsed before which no probe starts

	Window    int64 `msg:"w,omitempty"`  // of its trials, if its crashes come late; see [Suspicion]
	LastPause int64 `msg:"lp,omitempty"` // Pause when a recent hold ended
}

// Probing reports whether the task's runs start one at a time, each as a trial.
func (c *TaskCrashes) Probing() bool { return c.Pause > 0 || c.Lost >= 2 }

// BlamedUntil returns when, in ns elapsed, the task stops being reported unless it
// crashes again. It returns 0 if the task has not been blamed.
func (c *TaskCrashes) BlamedUntil() int64 {
	if c.Crashes == 0 {
		return 0
	}
	return max(c.At, c.Until) + int64(time.Hour)
}

func findTaskCrashes(all []TaskCrashes, task string) (at int, found bool) {
	return slices.BinarySearchFunc(all, task, func(c TaskCrashes, task string) int { return strings.Compare(c.Task, task) })
}

func compareCrashEvidence(a, b TaskCrashes) int {
	return cmp.Or(cmp.Compare(a.Pause, b.Pause), cmp.Compare(a.At, b.At))
}
