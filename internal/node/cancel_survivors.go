package node

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// ReportSurvivors logs and returns a warning if a run that a bulk cancel would select still matches
// q after it, and otherwise returns "". The cancel began at the given time, in ns wall, and left
// alone the runs for which skipped returns true.
//
// Such a run is not canceled, since a successor looks like the cleanup of a canceled handler.
func (n *Node) ReportSurvivors(ctx context.Context, q store.Query, began int64, skipped func(*store.Run) bool) string {
	// An older run may merely have entered a selected state, as when it takes a canceled run's slot.
	onlyNew := q.States != 0 || q.Retrying
	if !onlyNew {
		q.States = unfinishedStates
	}
	q.States &^= store.Final
	if q.States == 0 && !q.Retrying || n.Replica.AwaitAllWrites(ctx) != nil {
		return ""
	}

	for run, err := range n.Runs.List(ctx, &q) {
		if err != nil { // a warning never fails its call
			break
		}
		if onlyNew && run.Created <= began || isEnding(run) || skipped(run) {
			continue
		}
		n.cfg.Usage.Effect(run.Spec.Task, message.UsageCancelIncomplete, run.Spec.Task)
		return fmt.Sprintf(message.UsageCancelIncomplete, run.Spec.Task)
	}
	return ""
}

var unfinishedStates = store.StatesOf(store.Scheduled, store.Ready, store.Assigned, store.Running, store.Blocked)

// isEnding reports whether run may be unfinished although it was canceled. A lock ends only when
// its holder releases it.
func isEnding(run *store.Run) bool {
	return run.Becomes().Final() || run.AtSite() && run.More.Site.Cancel != "" || run.Spec.Task == store.Locks
}
