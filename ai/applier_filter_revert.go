package ai

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/records"
)

// resumeRevertPeriod is the retention of the selection of an applied resume. All records
// share a size limit.
const resumeRevertPeriod = 14 * 24 * time.Hour

// isAppliedResume reports whether p resumed schedules by filter, or has begun to.
func (p *Proposal) isAppliedResume() bool {
	return p.hasFilter() && p.Action.Do == "resume" && p.Watch != nil
}

// revertFilter undoes a pause or resume by filter, which may be unfinished. It is safe to repeat.
func (ca *proposalApplier) revertFilter(ctx context.Context, r records.Record[Proposal], by string) (Proposal, error) {
	ctx = scheduler.Linearizable(cpubudget.Unmetered(ctx))
	p := &r.Value
	if p.State == Watched { // keep the leader from continuing it
		if _, err := ca.proposals.close(ctx, r, Kept, by, "stopped before it was fully applied"); err != nil {
			return *p, err
		}
		var err error
		if r, err = ca.proposals.records.Get(ctx, p.ID); err != nil {
			return *p, err
		}
	}

	n, err := ca.undo(ctx, p, by)
	if err != nil {
		return *p, fmt.Errorf("ai: revert %s: %w", p.ID, err)
	}
	what := fmt.Sprintf("resumed %d of the schedules; any that others paused or edited stay paused", n)
	if p.Action.Do == "resume" {
		what = fmt.Sprintf("paused %d of the schedules again; any that others resumed or edited were left alone", n)
	}
	return ca.proposals.close(ctx, r, Reverted, by, what)
}

// undo reverts the changes of p, and returns their number.
func (ca *proposalApplier) undo(ctx context.Context, p *Proposal, by string) (int, error) {
	ctx = scheduler.By(ctx, by, p.revertNote())
	if p.Action.Do == "resume" {
		return ca.pauseAgain(ctx, p)
	}
	counts, err := ca.sched.UndoSchedules(ctx, p.Watch.Operation)
	if errors.Is(err, scheduler.ErrNotFound) { // already undone
		return counts.Changed, nil
	}
	return counts.Changed, err
}

// pauseAgain pauses the schedules that p resumed, unless they have changed since.
func (ca *proposalApplier) pauseAgain(ctx context.Context, p *Proposal) (changed int, err error) {
	r, err := ca.proposals.selections.Get(ctx, p.ID)
	if errors.Is(err, scheduler.ErrNotFound) {
		return 0, fmt.Errorf("a resume can be reverted for only two weeks; propose a pause instead: %w", scheduler.ErrConflict)
	}
	if err != nil {
		return 0, err
	}
	conditions, err := conditionsOf(p, false)
	if err != nil {
		return 0, err
	}
	if ca.sched.Health(ctx).Level >= undoLevel {
		ctx = scheduler.AsOperation(ctx, scheduler.NewRunID()) // one entry in the audit log
	}

	members, begun := r.Value.members(), r.Value.begun()
	for {
		batch, err := ca.nextBatch(ctx, conditions, members)
		if err != nil || len(batch) == 0 {
			return changed, err
		}
		conditions.After = batch[len(batch)-1].ID
		audit, err := ca.readAudit(ctx, p, r.Value.Index)
		if err != nil {
			return changed, err
		}

		var ids []string
		for i := range batch {
			if _, touched := audit.others[batch[i].ID]; !touched && begun[fingerprintOf(&batch[i])] {
				ids = append(ids, batch[i].ID)
			}
		}
		n, err := ca.changeBatch(ctx, ids, true)
		changed += n
		if err != nil {
			return changed, err
		}
	}
}
