package store

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// These limit [Meta].Exits, which every flush writes.
const (
	maxRecentExits = 16
	exitRetention  = int64(time.Hour)
)

// openSession opens a session, and applies the record that its predecessor left.
func (h *attemptCommandHandler) openSession(o *OpenSession) Result {
	res := h.sessions.open(o)
	if res.Code == OK && o.Exit != nil && o.Exit.Session < res.N {
		h.recordExit(o)
	}
	return res
}

func (h *attemptCommandHandler) recordExit(o *OpenSession) {
	exit := *o.Exit
	exit.Node, exit.Until = o.Node, h.after(exitRetention)
	ses := h.sessions.byID[exit.Session]
	repeated := slices.ContainsFunc(h.meta.Exits, func(e ProcessExit) bool { return e.Session == exit.Session })
	if repeated || ses != nil && ses.Worker != o.Worker {
		return
	}

	if ses != nil {
		ses.Exit = &exit
		h.sessions.dirtySessions[ses.ID] = struct{}{}
	}
	if exit.Cause == ExitCrash || exit.Cause == ExitOutOfMemory {
		brief := exit
		brief.Report = ""
		h.meta.Exits = appendLatest(h.meta.Exits, brief, maxRecentExits)
	}
	if exit.Task != "" {
		h.chargeCulprit(&exit)
	}
}

// chargeCulprit charges a crash to the attempt that caused it, or else only to its task.
func (h *attemptCommandHandler) chargeCulprit(exit *ProcessExit) {
	r := h.runs.LiveRun(exit.Run)
	live := r != nil && r.Spec.Task == exit.Task
	switch {
	case live && r.State == Running && r.Fence == exit.Fence && r.Session == exit.Session:
		h.endLease(&EndLease{Run: r.ID, Fence: r.Fence, Reason: WorkerLost, Blame: BlameRun, Quarantine: exit.quarantine()})
	case live && r.findLoss(exit.Fence) >= 0:
		h.chargeRevoked(r, exit)
	default:
		// A batch, or a goroutine that outlived its attempt. No crash budget stops the latter,
		// so a second such run must hold the task.
		blame := BlameRun
		if exit.Run.IsZero() {
			blame = BlameTask
		}
		h.blameTask(&Run{ID: exit.Run, Spec: &Spec{Task: exit.Task, Queue: exit.Queue}}, blame, 0)
	}
}

func (e *ProcessExit) quarantine() *Quarantine {
	return &Quarantine{Suspect: true, Guard: true, Group: e.Fence}
}

// chargeRevoked charges r for an attempt whose lease was revoked before the record arrived.
func (h *attemptCommandHandler) chargeRevoked(r *Run, exit *ProcessExit) {
	n := r.mutableCopy()
	n.More.Lost = slices.Clone(r.More.Lost)
	loss := &n.More.Lost[r.findLoss(exit.Fence)]
	if loss.Error != "" {
		return
	}
	if n.More.LostFence == exit.Fence { // a worker delivers its late results before this record
		n.More.LostFence = 0
	}
	if !loss.Blamed {
		h.blameTask(r, BlameRun, 0)
	}

	// The counts are zero if the run has made progress since.
	suspicion := r.Suspicion()
	switch {
	case loss.Shared && suspicion.Shared > 0:
		suspicion.Shared--
	case loss.Interrupted && r.Interrupts > 0:
		n.Interrupts--
		n.Crashes++
	}
	n.setSuspicion(suspicion)
	loss.Error, _ = exit.describe(WorkerLost, r.Spec.Task, exit.Fence)

	awaitsRetry := r.State == Scheduled && r.Fence == exit.Fence && r.Due != Never && !r.Becomes().Final()
	if !awaitsRetry { // a later attempt may succeed; if it is lost, the budget applies
		h.runs.replace(r, &n)
		return
	}
	n.More.Error, n.More.Panicked, n.More.Typed = loss.Error, true, nil
	n.setQuarantine(exit.quarantine())
	switch {
	case n.Crashes-suspicion.Shared < r.Spec.CrashBudget():
		h.runs.requeue(r, &n, 0)
	case !h.finalizer.pauseOnFailure(r, &n, 0):
		n.State = Failed
		h.finalizer.finish(r, &n, 0)
	}
}

// recordLoss notes in n, the updated copy of r, how e counted the lost attempt.
func (h *attemptCommandHandler) recordLoss(r, n *Run, e *EndLease) {
	if !format.CrashEvidence.Open(h) {
		return
	}
	loss := LostAttempt{
		Fence:       r.Fence,
		Shared:      n.Suspicion().Shared > r.Suspicion().Shared,
		Interrupted: n.Interrupts > r.Interrupts,
		Blamed:      e.Blame == BlameRun,
	}
	n.More = n.cloneMore()
	n.More.Lost = appendLatest(n.More.Lost, loss, maxRetainedAttempts)
}

// findLoss returns the index of an attempt in [RunMore].Lost, or -1.
func (r *Run) findLoss(fence uint64) int {
	if r.More == nil {
		return -1
	}
	return slices.IndexFunc(r.More.Lost, func(l LostAttempt) bool { return l.Fence == fence })
}

// describe returns the error of an attempt that was lost with the process, and whether it
// ends with a stack. Other runs do not get the panic, which may quote an input. e may be nil.
func (e *ProcessExit) describe(reason, task string, fence uint64) (text string, hasStack bool) {
	switch {
	case e == nil:
	case e.Task == task && e.Fence == fence:
		return reason + ": this run crashed the process: " + e.Report, true
	case e.Task == task && e.Run.IsZero():
		return reason + ": a batch of this task crashed the process: " + e.Report, true
	case e.Task != "":
		return fmt.Sprintf("%s: a run of task %q crashed the process", reason, e.Task), false
	case e.Cause == ExitCrash:
		return reason + ": the process crashed outside any run", false
	case e.Cause == ExitOutOfMemory:
		return reason + ": the process ran out of memory", false
	case e.Cause == ExitReboot:
		return reason + ": the machine was restarted or replaced", false
	}
	return reason, false
}

func (s *stateMachineContext) expireExits() {
	for len(s.meta.Exits) > 0 && s.meta.Exits[0].Until <= s.meta.Elapsed {
		s.meta.Exits = s.meta.Exits[1:]
	}
	if len(s.meta.Exits) == 0 {
		s.meta.Exits = nil // as after loading
	}
}

// eraseExits removes the panics that are stored apart from their runs, if erased returns
// true for the run. Its ID is zero if no single run caused the crash.
func (t *sessionTable) eraseExits(erased func(RunID) bool) {
	t.meta.Exits = slices.Clone(t.meta.Exits) // shared with copies of Meta
	for i := range t.meta.Exits {
		if erased(t.meta.Exits[i].Run) {
			t.meta.Exits[i].Summary = ""
		}
	}
	for id, ses := range t.byID { // order does not matter
		if ses.Exit != nil && erased(ses.Exit.Run) {
			ses.Exit = new(*ses.Exit)
			ses.Exit.Summary, ses.Exit.Report = "", ""
			t.dirtySessions[id] = struct{}{}
		}
	}
}
