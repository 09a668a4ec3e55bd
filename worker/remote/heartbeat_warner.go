package remote

import (
	"log/slog"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/session"
)

// A heartbeatWarner warns, once per stream, when a worker that does not enforce heartbeat
// timeouts gets a run with one. Withholding the run would stop tasks that no other worker has.
type heartbeatWarner struct {
	log    *slog.Logger
	worker atomic.Pointer[string] // its name; nil if it enforces them, or after the warning
}

const keyTask = "task"

func (h *heartbeatWarner) check(f session.Frame) {
	assigned, ok := f.(*session.RunAssignmentFrame)
	if !ok || h.worker.Load() == nil {
		return
	}
	for _, g := range assigned.Grants {
		if g.Run.Spec.HeartbeatTimeout == 0 {
			continue
		}
		if name := h.worker.Swap(nil); name != nil {
			h.log.Warn("worker does not enforce the heartbeat timeout; upgrade it, or set a timeout",
				keyWorker, *name, keyTask, g.Run.Spec.Task)
		}
		return
	}
}
