package node

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// explainStoppingOverlap reports whether the run waits only for a canceled handler, of its
// schedule or of its own earlier attempt, and if so records that in e.
func (r *RunService) explainStoppingOverlap(e *RunStateExplanation) (blocked bool) {
	r.replica.View(func(st *store.State) {
		stopping := storeops.Table.Stopping(st)
		handlers := stopping.BlockingRetry(e.Run)
		if e.Run.More != nil && e.Run.Due == store.Never {
			if sc := st.Schedule(e.Run.More.Schedule); sc != nil && len(sc.Live) == 0 && len(handlers) == 0 {
				handlers = stopping.BlockingSchedule(sc)
			}
		}
		if blocked = len(handlers) > 0; blocked {
			e.setBlocked("overlap", fmt.Sprintf(message.HandlerStopping, handlers[0].ID))
			e.Gates[0].By = handlers[0].ID
		}
	})
	return blocked
}

// nameStoppingHandler adds to g, a closed gate of run, a canceled run that counts toward its limit.
func (r *RunService) nameStoppingHandler(g *dispatch.RunStartCheckResult, run *store.Run) {
	r.replica.View(func(st *store.State) {
		if handlers := stoppingAt(st, g.Name, run); len(handlers) > 0 {
			g.Reason, g.By = g.Reason+stoppingNote(handlers), handlers[0].ID
		}
	})
}

// stoppingAt returns the canceled handlers that count toward the limit behind a gate of run.
func stoppingAt(st *store.State, gate string, run *store.Run) []*store.Run {
	switch stopping := storeops.Table.Stopping(st); gate {
	case "queue_limit":
		return stopping.InQueue(run.Spec.Queue)
	case "tenant_limit":
		return stopping.InQueue(store.TenantQueue(run.Spec.Tenant))
	case "key_limit":
		return stopping.WithKeyOf(run)
	}
	return nil
}

// stoppingNote returns a clause that names the first of the handlers, or "".
func stoppingNote(handlers []*store.Run) string {
	if len(handlers) == 0 {
		return ""
	}
	return fmt.Sprintf("; "+message.HandlerStopping, handlers[0].ID)
}
