package dispatch

import (
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// heldDeadlines tracks the deadlines whose timers fired while the clock was in doubt (see
// [store.Leap]). Their timers are set again when the leap or the grace period changes.
//
// Deadlines fire in order, so the first one held is the earliest. A workflow's later
// timers and waits queue behind it, or an outage would change which of them wins a race.
type heldDeadlines struct {
	latest int64 // elapsed ns; 0 if none is held
	sleeps bool  // one of them is a workflow timer that waits for the grace period

	workflows map[store.RunID]*heldWorkflow // by top-level workflow
	firsts    map[store.RunID]store.RunID   // top-level workflow, by the run with its earliest held deadline
}

type heldWorkflow struct {
	deadline int64 // the earliest, elapsed ns
	behind   []runDeadline
}

type runDeadline struct {
	id store.RunID
	at int64 // elapsed ns
}

// holdDeadline reports whether the deadline of r, whose timer has fired, must not be
// enforced yet. If so, it records the hold. r may be nil.
func (a *timerQueue) holdDeadline(e *logEntryBuilder, r *store.Run) bool {
	trusted := a.leap == nil && e.b.Leap != store.LeapInDoubt
	if trusted || r == nil || r.Deadline() == 0 {
		return false
	}

	at, root := r.Deadline(), topLevelRun(e.st, r)
	earlier := a.deadlines.workflows[root]
	isWait := r.Step != nil && r.Step.Kind != store.StepTask
	queued := isWait && earlier != nil && earlier.deadline <= at
	if !queued && !a.doubtsDeadline(e, r) {
		return false
	}

	a.deadlines.latest = max(a.deadlines.latest, at)
	if isSleep(r) && !queued {
		a.deadlines.sleeps = true
	}
	switch {
	case !ofWorkflow(r):
	case earlier != nil:
		earlier.behind = append(earlier.behind, runDeadline{r.ID, at})
	default:
		if a.deadlines.workflows == nil {
			a.deadlines.workflows = make(map[store.RunID]*heldWorkflow)
			a.deadlines.firsts = make(map[store.RunID]store.RunID)
		}
		a.deadlines.workflows[root] = &heldWorkflow{deadline: at}
		a.deadlines.firsts[r.ID] = root
	}
	return true
}

// doubtsDeadline reports whether r's deadline may only seem to have passed.
func (a *timerQueue) doubtsDeadline(e *logEntryBuilder, r *store.Run) bool {
	switch {
	case e.b.Leap == store.LeapInDoubt: // the state does not have the leap yet
		return true
	case isSleep(r) && format.SleepAcrossLeap.Open(e.st):
		return a.hold.appliesTo(r) && (a.leap.Passed(r.Deadline()) || a.deadlines.sleeps)
	}
	return a.leap.Passed(r.Deadline()) || r.State == store.Scheduled && a.hold.covers(r)
}

// releaseBehind sets the timers that queued behind the deadline of run id, which has
// changed or no longer applies.
func (a *timerQueue) releaseBehind(id store.RunID) {
	root, ok := a.deadlines.firsts[id]
	if !ok {
		return
	}

	held := a.deadlines.workflows[root]
	delete(a.deadlines.workflows, root)
	delete(a.deadlines.firsts, id)
	for _, d := range held.behind {
		if _, watched := a.expiries[d.id]; !watched {
			a.setDeadline(d.id, d.at)
		}
	}
}

// releaseDeadlines sets the timers of all held deadlines again.
func (a *timerQueue) releaseDeadlines(st *store.State) {
	latest := a.deadlines.latest
	if latest == 0 {
		return
	}

	a.deadlines = heldDeadlines{}
	for r := range st.ScanRuns() {
		if at := r.Deadline(); at != 0 && at <= latest {
			a.watch(r)
		}
	}
}

func isSleep(r *store.Run) bool { return r.Step != nil && r.Step.Kind == store.StepSleep }

// topLevelRun returns the ID of r's outermost unfinished ancestor, or else r's own.
func topLevelRun(st *store.State, r *store.Run) store.RunID {
	for r.Step != nil {
		parent := st.LiveRun(r.Step.Parent)
		if parent == nil {
			break
		}
		r = parent
	}
	return r.ID
}
