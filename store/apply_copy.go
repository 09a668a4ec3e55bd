package store

import "github.com/escapement-go/scheduler/internal/format"

// isCopy reports whether the cluster was restored as a copy, which shares no log with its source.
func (m *Meta) isCopy() bool { return m.Origin != nil && m.Origin.Cluster != "" && m.Origin.Index == 0 }

// keepPausedQueue returns next, a mutable copy of the pending run r with new options, to the
// queue of r if that is paused and the cluster is a restored copy. Only that pause keeps the
// copy from executing its source's work.
func (h *scheduleCommandHandler) keepPausedQueue(next, r *Run) {
	movesInCopy := next.Spec.Queue != r.Spec.Queue && h.meta.isCopy()
	if !movesInCopy || !format.CopyKeepsQueues.Open(h) || !h.queues.peek(r.Spec.Queue).Paused {
		return
	}
	spec := next.Spec.Copy()
	spec.Queue = r.Spec.Queue
	next.Spec = h.specs.internSpec(spec)
}
