package node

import (
	"fmt"

	"github.com/escapement-go/scheduler/internal/load"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// moveReason explains why run was moved to another worker, or returns "".
func moveReason(run *store.Run) string {
	if run.More == nil || run.More.Move == nil {
		return ""
	}
	if run.More.Move.Fence == run.Fence && run.State != store.Scheduled { // it has not stopped, or finished instead
		return ""
	}
	return describeMove(run.More.Move)
}

func describeMove(m *store.Move) string {
	switch m.Cause {
	case load.CPU:
		return fmt.Sprintf(message.MovedForCPU, m.From)
	case load.Memory:
		return fmt.Sprintf(message.MovedForMemory, m.From)
	default:
		return fmt.Sprintf(message.MovedForLoad, m.From)
	}
}

// EventDetail explains an event with which a run moved to another worker. It returns "" for
// other events, and once the run is deleted.
func (r *RunService) EventDetail(e *store.EventRecord) string {
	if e.Outcome != store.OutcomeInterrupted {
		return ""
	}
	run, err := r.Find(e.Run)
	if err != nil || run.More == nil || run.More.Move == nil || run.More.Move.Fence != e.Fence {
		return ""
	}
	return describeMove(run.More.Move)
}
