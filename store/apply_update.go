package store

import "slices"

// auditUpdate is the action of an update's request in the audit log.
const auditUpdate = "update"

// request delivers the signal that carries an update's request, unless it is a duplicate.
func (h *workflowStepCommandHandler) request(r *Run, message Signal) Result {
	switch {
	case r.IsSignalWait():
		return Result{Code: CodeInvalid, Run: r.ID, Text: "an update is sent to a workflow, not to the step that waits for it"}
	case r.HasReceived(&message):
		return Result{}
	case r.HasEnded():
		return Result{Code: CodeFinal, Run: r.ID, N: uint64(r.Becomes())}
	case r.Waits().Requests.full():
		return Result{Code: CodeFull, Run: r.ID, Text: "1,000 updates are waiting for a reply"}
	}

	res := h.deliver(r, message)
	if res.Code == OK {
		h.finalizer.updateSteps(h.runs.LiveRun(r.ID), func(st *Steps) {
			w := st.editWaits()
			w.Requests = w.Requests.withOpen(message.Request)
		})
	}
	return res
}

// recordReplies closes the requests that the new steps reply to.
func (st *Steps) recordReplies(steps []NewStep) {
	for i := range steps {
		if reply := steps[i].Step.Reply(); reply != nil {
			w := st.editWaits()
			if !w.Requests.accepted(reply.Request) { // a restarted child workflow inherited it
				w.Requests = w.Requests.withOpen(reply.Request)
			}
			w.Requests = w.Requests.withOutcome(ClosedRequest{ID: reply.Request, Reply: steps[i].Run.ID})
		}
	}
}

// validUpdateRole reports whether n, if it waits for a request, is a signal wait, and if it
// is a reply, is created with its result.
func (n *NewStep) validUpdateRole() bool {
	if n.Step.IsUpdateWait() && n.Step.Kind != StepSignal {
		return false
	}
	return n.Step.Reply() == nil || n.Step.Kind == StepValue && n.Error == "" && n.Skipped == ""
}

func usesUpdates(c *Command) bool {
	return c.Signal != nil && c.Signal.Signal.Request != 0 || c.Enqueue != nil && c.Enqueue.Signal != nil && c.Enqueue.Signal.Request != 0
}

// usesUpdateTraces reports whether c sends a request with a trace, or passes one on.
func usesUpdateTraces(c *Command) bool {
	traced := func(s *Signal) bool { return s != nil && s.Trace != "" }
	switch {
	case c.Signal != nil:
		return traced(&c.Signal.Signal)
	case c.Enqueue != nil:
		return traced(c.Enqueue.Signal)
	case c.Steps == nil:
		return false
	}
	for i := range c.Steps.Steps {
		n := &c.Steps.Steps[i]
		if inherited := n.Step.Inherited(); traced(n.Answer) || inherited != nil && traced(inherited.Signal) {
			return true
		}
	}
	return c.Steps.Waits != nil && slices.ContainsFunc(c.Steps.Waits.Withdraw, func(w Withdrawal) bool { return traced(w.Signal) })
}
