package ai

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/records"
)

// A proposal with a filter is [Watched] while it is applied, and then [Kept]. It is applied
// in batches, and its [selection] records the progress after each. So the leader can continue
// after a failure, and of two nodes that work at once, one stops at its next batch.

const (
	filterBatch   = 250
	takeoverDelay = time.Minute // for the approver's node to finish
)

// applyFilter pauses or resumes the schedules of an approved proposal that are still as they
// were previewed. It is safe to repeat.
func (ca *proposalApplier) applyFilter(ctx context.Context, r records.Record[Proposal]) (Proposal, error) {
	ctx = scheduler.Linearizable(cpubudget.Unmetered(ctx)) // a pause would outdate what was read
	p := &r.Value
	changed, err := ca.changeSelection(ctx, p)

	// Another node may have finished or reverted the proposal in the meantime.
	current, readErr := ca.proposals.records.Get(ctx, p.ID)
	switch {
	case readErr != nil:
		return *p, errors.Join(err, readErr)
	case current.Value.wasStopped():
		_, err := ca.undo(ctx, p, p.Watch.By) // the revert may have missed this node's last batch
		return current.Value, errors.Join(err, fmt.Errorf("ai: approve %s: it was reverted while being applied: %w", p.ID, scheduler.ErrConflict))
	case current.Value.State == Kept:
		return current.Value, nil
	case errors.Is(err, scheduler.ErrInvalid) && changed == 0:
		return ca.reopen(ctx, r, err)
	case err != nil:
		return *p, fmt.Errorf("ai: apply %s: interrupted after %d schedules; the advisor's background work continues it: %w", p.ID, changed, err)
	case changed == 0:
		return ca.proposals.closeStale(ctx, r, fmt.Errorf("ai: apply %s: %w", p.ID, ErrStale))
	}

	p.Watch.Version = 1 // as for a queue
	what := fmt.Sprintf("%sd %d of %d schedules", p.Action.Do, changed, p.Effect.Count)
	if left := p.Effect.Count - changed; left > 0 {
		what += fmt.Sprintf("; left alone %d that changed after the preview", left)
	}
	return ca.proposals.close(ctx, r, Kept, p.Watch.By, what)
}

// wasStopped reports whether a revert of p, which has a filter, has begun.
func (p *Proposal) wasStopped() bool {
	return p.State == Reverted || p.State == Kept && p.Watch.Version == 0
}

// changeSelection continues with p's selection, and returns how many schedules p has changed.
func (ca *proposalApplier) changeSelection(ctx context.Context, p *Proposal) (changed int, err error) {
	f, err := parseFilter(p.Action.Filter)
	if err != nil {
		return 0, err
	}
	r, err := ca.proposals.selections.Get(ctx, p.ID)
	if err != nil {
		return 0, err
	}

	selected, members := &r.Value, r.Value.members()
	conditions := f.conditions()
	conditions.Paused = new(p.Action.Do == "resume")
	conditions.Failing = false // the preview decided that
	for {
		var batch []string
		conditions.After = selected.After
		for sc, err := range ca.sched.FindSchedules(ctx, conditions) {
			if err != nil {
				return selected.Changed, err
			}
			if members[fingerprintOf(&sc)] {
				batch = append(batch, sc.ID)
			}
			if len(batch) == filterBatch {
				break
			}
		}

		touched, audited, err := ca.readAudit(ctx, p, selected.Index)
		selected.Changed = max(selected.Changed, audited) // an interrupted batch is only in the audit log
		if err != nil || len(batch) == 0 {
			return selected.Changed, err
		}

		selected.After = batch[len(batch)-1]
		n, err := ca.changeBatch(ctx, p, slices.DeleteFunc(batch, func(id string) bool { return touched[id] }))
		selected.Changed = min(selected.Changed+n, p.Effect.Count)
		if err == nil {
			r.Version, err = ca.proposals.selections.Put(ctx, r.Key, *selected, r.Version)
		}
		if err != nil {
			return selected.Changed, err
		}
	}
}

// readAudit returns the IDs of the schedules that others paused or resumed after the given
// log index, which leaves their versions as they were. It also counts the changes of p.
func (ca *proposalApplier) readAudit(ctx context.Context, p *Proposal, since uint64) (touched map[string]bool, own int, _ error) {
	touched = make(map[string]bool)
	for e, err := range ca.sched.Events(ctx, scheduler.EventFilter{After: since, Kinds: []string{"changed"}}) {
		switch {
		case err != nil:
			return nil, 0, err
		case e.Action != "pause schedule" && e.Action != "resume schedule":
		case e.Note == p.note():
			own += e.Count
		default:
			touched[e.Target] = true
		}
	}
	return touched, own, nil
}

// changeBatch pauses or resumes schedules as part of p's operation, and returns how many.
func (ca *proposalApplier) changeBatch(ctx context.Context, p *Proposal, ids []string) (changed int, err error) {
	change := ca.sched.ResumeSchedule
	if p.Action.Do == "pause" {
		change = ca.sched.PauseSchedule
	}
	ctx = scheduler.AsOperation(scheduler.By(ctx, p.Watch.By, p.note()), p.Watch.Operation)

	errs := make([]error, len(ids))
	var changing sync.WaitGroup
	for i, id := range ids { // concurrently, so that they share log entries
		changing.Go(func() { errs[i] = change(ctx, id) })
	}
	changing.Wait()

	for _, opErr := range errs {
		if opErr == nil {
			changed++
		} else if !errors.Is(opErr, scheduler.ErrNotFound) {
			err = opErr
		}
	}
	return changed, err
}

// revertFilter undoes a pause by filter, which may be unfinished. It is safe to repeat.
func (ca *proposalApplier) revertFilter(ctx context.Context, r records.Record[Proposal], by string) (Proposal, error) {
	p := &r.Value
	if p.Action.Do != "pause" {
		return *p, fmt.Errorf("ai: revert %s: a resume cannot be reverted; propose a pause instead: %w", p.ID, scheduler.ErrConflict)
	}
	if p.State == Watched { // keep the leader from continuing it
		if _, err := ca.proposals.close(ctx, r, Kept, by, "stopped before it was fully applied"); err != nil {
			return *p, err
		}
		var err error
		if r, err = ca.proposals.records.Get(ctx, p.ID); err != nil {
			return *p, err
		}
	}

	counts, err := ca.undo(ctx, p, by)
	if err != nil {
		return *p, err
	}
	return ca.proposals.close(ctx, r, Reverted, by, fmt.Sprintf("resumed %d of the schedules; any that others paused or edited stay paused", counts.Changed))
}

func (ca *proposalApplier) undo(ctx context.Context, p *Proposal, by string) (scheduler.ScheduleCounts, error) {
	counts, err := ca.sched.UndoSchedules(scheduler.By(ctx, by, p.revertNote()), p.Watch.Operation)
	if errors.Is(err, scheduler.ErrNotFound) { // already undone
		return counts, nil
	}
	return counts, err
}
