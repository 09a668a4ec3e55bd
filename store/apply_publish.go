package store

// Published returns the value that the run's handler last exposed to queries, or nil.
func (r *Run) Published() *Published {
	if st := r.Steps(); st != nil {
		return st.Published
	}
	return nil
}

// publishState replaces the value that a running handler exposes to queries. A
// duplicate that arrives after a newer value is ignored.
func (h *workflowStepCommandHandler) publishState(r *Run, p Published) Result {
	p.Fence = r.Fence
	if last := r.Published(); last == nil || last.Fence != p.Fence || last.Seq < p.Seq {
		h.stepIndex.ensure(r.ID)
		h.finalizer.updateSteps(r, func(st *Steps) { st.Published = &p })
	}
	return Result{}
}
