package store

// A started run keeps its input, because its handler may have used that under the run's
// idempotency key. So that a corrected input still takes effect, a tick that merges into such a
// run is noted in [RunMore].Merged. If the run succeeds, it has done that tick's work. If it fails
// again, the tick joins the schedule's backlog, and its new run replaces "merged" in the ledger.

// yieldToMergedTick cancels r in favor of its merged tick, if it has one. r has just been
// rescheduled after an error. A run that is paused or has since made progress continues.
func (h *scheduleCommandHandler) yieldToMergedTick(r *Run) {
	if r.More.Merged == nil || r.hasProgress() || h.runs.PausedBy(r) != nil {
		return
	}
	if sc := h.schedules.scheduleOf(r); sc == nil || !sc.owesMergedTick(r) {
		return
	}

	h.finalizer.cancel(h.runs.LiveRun(r.ID), replacedByLaterRun)
	n := *h.schedules.scheduleOf(r)
	n.queueMergedTick(r)
	h.schedules.publish(&n)
}

// owesMergedTick reports whether r has a merged tick that sc can run, still with another input.
func (sc *Schedule) owesMergedTick(r *Run) bool {
	tick := r.More.Merged
	if tick == nil || tick.Since != sc.Since {
		return false
	}
	return !r.hasInput(sc.Input) && !sc.reachedMaxRuns() && len(sc.Waiting) < maxWaiting
}

func (sc *Schedule) queueMergedTick(r *Run) {
	sc.queueStart(Wait{Kind: WaitQueued, From: r.More.Merged.At, To: r.More.Merged.At})
}
