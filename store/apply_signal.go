package store

import (
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/format"
)

// A signal is buffered until it can be read: by its run until a step waits for
// that name, and by such a step until its needs have succeeded. An approval
// that arrives during the tests therefore starts nothing before they pass.

const (
	maxSignalKeys      = 1000 // idempotency keys that a run remembers
	maxRejectedSignals = 8
)

// signal delivers a signal unless its idempotency key was seen before.
func (h *workflowStepCommandHandler) signal(c *SendSignal, author *Author) Result {
	return h.sendSignal(c, author, false)
}

func (h *workflowStepCommandHandler) sendSignal(c *SendSignal, author *Author, starts bool) Result {
	r := h.runs.LiveRun(c.Run)
	if r == nil {
		return Result{Code: CodeNotFound, Run: c.Run}
	}
	if h.sessions.GoesToSite(r.Spec) {
		return unsupportedAtSite(signalsAndUpdates)
	}

	message := c.Signal
	if message.At = h.meta.Wall; author != nil {
		message.By = author.Name
	}
	message.Key, message.Direct = "", r.IsSignalWait() && h.AtLevel(Level2)
	if message.Index = 0; format.SignalIndex.Open(h) {
		message.Index = h.meta.Index
	}
	message.Starts = starts && format.StartingSignal.Open(h)
	if message.Request != 0 {
		return h.request(r, message)
	}
	if c.Signal.Key == "" {
		return h.deliver(r, message)
	}

	owner := r.ID
	if r.IsSignalWait() {
		owner = r.Step.Parent
	}
	if h.runs.LiveRun(owner).HasReceived(&c.Signal) {
		return Result{}
	}
	res := h.deliver(r, message)
	if res.Code == OK {
		h.finalizer.updateSteps(h.runs.LiveRun(owner), func(st *Steps) {
			w := st.editWaits()
			w.SignalKeys = appendLatest(w.SignalKeys, c.Signal.keyHash(), maxSignalKeys)
		})
	}
	return res
}

func (h *workflowStepCommandHandler) enqueueWithSignal(e *Enqueue, author *Author) Result {
	res := h.enqueuer.enqueue(e)
	if res.Code != OK || len(e.Runs) == 0 {
		return res
	}
	return h.sendSignal(&SendSignal{Run: e.Runs[0].ID, Signal: *e.Signal}, author, true)
}

// deliver completes the step that waits for a signal, or buffers the signal.
func (h *workflowStepCommandHandler) deliver(r *Run, message Signal) Result {
	if r.IsSignalWait() {
		switch {
		case r.Step.IsUpdateWait():
			return Result{Code: CodeInvalid, Run: r.ID, Text: fmt.Sprintf("it waits for update %q, not for a signal", r.Spec.Task)}
		case r.Spec.Task != message.Name:
			return Result{Code: CodeInvalid, Run: r.ID, Text: fmt.Sprintf("it waits for signal %q", r.Spec.Task)}
		case r.Answer() != nil:
			return Result{Code: CodeConflict, Run: r.ID, Text: "it was answered before"}
		case !r.Step.acceptsSignal(message.Value):
			return typeMismatch(r)
		case r.Step.node.unmet == 0:
			h.finalizer.receiveSignal(r, message)
			return Result{}
		}
		return h.buffer(r, message)
	}

	step, st := h.findWait(r.ID, &message), r.Steps()
	switch {
	case step == nil && st != nil && st.Ending != 0 && (!r.continuesAsNew() || r.Waits().Next.Canceled != ""): // nothing will read it
		return Result{Code: CodeFinal, Run: r.ID, N: uint64(st.Ending)}
	case step != nil && h.bypassesHandler(r, step) && !step.Step.acceptsSignal(message.Value):
		return typeMismatch(step)
	case step != nil && step.Step.node.unmet == 0:
		h.finalizer.receiveSignal(step, message)
		return Result{}
	}
	return h.buffer(r, message)
}

// bypassesHandler reports whether a signal for the step wait could take effect before
// the handler of its workflow, run, reads it, for example by starting other steps.
func (h *workflowStepCommandHandler) bypassesHandler(run, wait *Run) bool {
	return run.Steps().Ending != 0 || wait.Step.Guard() != GuardNone || h.stepIndex.hasDependents(wait)
}

// CheckSignal checks a signal's value against the type that the receiving run expects.
// It does not change the state. [State.Apply] cannot check a value encoded by a payload
// codec, so call CheckSignal with the plain value first. On success, set
// [Signal].CheckedFor to the returned [Result].Run, so that Apply can rely on the check.
func (s *State) CheckSignal(id RunID, name string, value []byte) Result {
	return s.CheckMessage(id, &Signal{Name: name, Value: value})
}

// CheckMessage is [State.CheckSignal] for a signal that may carry an update.
func (s *State) CheckMessage(id RunID, message *Signal) Result {
	wait := s.runTable.LiveRun(id)
	if run := wait; run != nil && !run.IsSignalWait() {
		// Leave the check to the handler where possible, because a deploy may change
		// the type that it expects.
		if wait = s.steps.findWait(id, message); wait != nil && !s.steps.bypassesHandler(run, wait) {
			return Result{}
		}
	}
	switch {
	case wait == nil || !wait.waitsFor(message):
	case !wait.Step.acceptsSignal(message.Value):
		return typeMismatch(wait)
	case wait.Step.Guard() != GuardNone && shapeCheckSuffices(message.Value):
		return Result{Run: wait.ID}
	}
	return Result{}
}

func typeMismatch(wait *Run) Result {
	return Result{Code: CodeInvalid, Run: wait.ID, Text: "the value does not match the signal's type, which has the form " + wait.Step.More.Shape}
}

func (h *workflowStepCommandHandler) buffer(r *Run, message Signal) Result {
	n := r.mutableCopy()
	st := n.editSteps()
	size := len(message.Value)
	for i := range st.Signals {
		size += len(st.Signals[i].Value)
	}
	switch {
	case len(st.Signals) >= maxSignals:
		return Result{Code: CodeFull, Run: r.ID, Text: "1,000 signals wait to be read"}
	case len(st.Signals) > 0 && size > maxInboxBytes:
		return Result{Code: CodeFull, Run: r.ID, Text: "the signals that wait to be read would take more than 8 MiB"}
	}
	st.Signals = append(slices.Clip(st.Signals), message)
	h.stepIndex.ensure(r.ID)
	h.runs.publish(r, &n, EventSteps)
	return Result{}
}

// findWait returns the run's first step that waits for a signal like message, or nil. It
// returns a step with unmet dependencies only if there is no other.
func (h *workflowStepCommandHandler) findWait(run RunID, message *Signal) (blocked *Run) {
	group := h.stepIndex.byParent[run]
	if group == nil || group.signals == 0 {
		return nil
	}
	for _, id := range group.steps {
		step := h.stepIndex.liveStep(id)
		if step == nil || !step.waitsFor(message) || step.Answer() != nil {
			continue
		}
		if step.Step.node.unmet == 0 {
			return step
		}
		blocked = step
	}
	return blocked
}

// receiveBuffered delivers a signal that arrived early, if any, to the step r, which
// is now ready for it. Signals of the wrong type move to the workflow's rejected list.
func (f *runFinalizer) receiveBuffered(r *Run) {
	if own := r.Answer(); own != nil {
		f.receiveSignal(r, *own)
		return
	}
	for {
		parent := f.runs.LiveRun(r.Step.Parent)
		at := slices.IndexFunc(parent.Steps().Signals, func(o Signal) bool { return r.waitsFor(&o) })
		if at < 0 {
			return
		}
		message := parent.Steps().Signals[at]
		accepted := r.Step.acceptsSignal(message.Value)
		f.updateSteps(parent, func(st *Steps) {
			if st.Signals = slices.Concat(st.Signals[:at], st.Signals[at+1:]); !accepted {
				st.editWaits().reject(message)
			}
		})
		if accepted {
			f.receiveSignal(r, message)
			return
		}
	}
}

func (f *runFinalizer) completeWait(r *Run, message Signal) {
	n := r.mutableCopy()
	n.State = Succeeded
	n.More.Result = nilIfEmpty(message.Value)
	message.Value = nil
	n.editSteps().Signals = []Signal{message}
	f.finish(r, &n, 0)
}

// IsSignalWait reports whether the run is a step that waits for a signal.
func (r *Run) IsSignalWait() bool { return r.Step != nil && r.Step.Kind == StepSignal }

// waitsFor reports whether the run is a step that waits for signals of message's name and kind.
func (r *Run) waitsFor(message *Signal) bool {
	return r.IsSignalWait() && r.Spec.Task == message.Name && r.Step.IsUpdateWait() == (message.Request != 0)
}

// Answer returns the signal that the waiting step r has received, or nil. Once the step
// has succeeded, the signal's Value is empty: it has become the step's result.
func (r *Run) Answer() *Signal {
	if st := r.Steps(); st != nil && r.IsSignalWait() && len(st.Signals) > 0 {
		return &st.Signals[0]
	}
	return nil
}

// HasReceived reports whether the run remembers accepting a signal with the
// same name and idempotency key.
func (r *Run) HasReceived(message *Signal) bool {
	if message.Request != 0 {
		return r.Waits().Requests.accepted(message.Request)
	}
	return message.Key != "" && slices.Contains(r.Waits().SignalKeys, message.keyHash())
}

func (s *Signal) keyHash() uint64 { return xxhash.Sum64String(s.Name + "\x00" + s.Key) }

func (w *Waits) reject(message Signal) {
	w.Rejected = appendLatest(w.Rejected, message, maxRejectedSignals)
	w.Requests = w.Requests.withOutcome(ClosedRequest{ID: message.Request, Undecodable: true})
}

func appendLatest[T any](list []T, v T, limit int) []T {
	return append(slices.Clip(list[max(len(list)+1-limit, 0):]), v)
}
