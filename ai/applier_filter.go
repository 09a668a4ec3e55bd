package ai

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/records"
)

// A proposal with a filter is [Watched] while it is applied, and then [Kept]. It is applied
// in batches, and its [selection] records the progress before each. So the leader can continue
// after a failure, and of two nodes that work at once, one stops at its next batch.

const (
	filterBatch   = 250
	takeoverDelay = time.Minute // for the approver's node to finish

	actionPause, actionResume = "pause schedule", "resume schedule" // in the audit log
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

// changeSelection continues with p's selection, and returns the number of schedules p has changed.
func (ca *proposalApplier) changeSelection(ctx context.Context, p *Proposal) (changed int, err error) {
	conditions, err := conditionsOf(p, p.Action.Do == "resume")
	if err != nil {
		return 0, err
	}
	r, err := ca.proposals.selections.Get(ctx, p.ID)
	if err != nil {
		return 0, err
	}

	selected, members := &r.Value, r.Value.members()
	for {
		conditions.After = selected.After
		batch, err := ca.nextBatch(ctx, conditions, members)
		if err != nil {
			return selected.Changed, err
		}
		audit, err := ca.readAudit(ctx, p, selected.Index)
		if err == nil {
			err = ca.restoreOverwritten(ctx, p, selected, &audit)
		}
		selected.Changed = max(selected.Changed, audit.own) // an interrupted batch is only in the audit log
		if err != nil || len(batch) == 0 {
			return min(selected.Changed, p.Effect.Count) - audit.restored, err
		}

		var ids []string
		for i := range batch {
			if _, touched := audit.others[batch[i].ID]; !touched {
				selected.begin(members[fingerprintOf(&batch[i])])
				ids = append(ids, batch[i].ID)
			}
		}
		if r.Version, err = ca.proposals.selections.Put(ctx, r.Key, *selected, r.Version); err != nil {
			return selected.Changed, err
		}
		// A revert that begins after this check finds the batch in the selection.
		if current, err := ca.proposals.get(ctx, p.ID); err != nil || current.State != Watched {
			return selected.Changed, err
		}
		if ca.beforeBatch != nil {
			ca.beforeBatch()
		}

		op := scheduler.AsOperation(scheduler.By(ctx, p.Watch.By, p.note()), p.Watch.Operation)
		n, err := ca.changeBatch(op, ids, p.Action.Do == "pause")
		selected.After, selected.Changed = batch[len(batch)-1].ID, min(selected.Changed+n, p.Effect.Count)
		if err != nil {
			return selected.Changed, err
		}
	}
}

// conditionsOf returns a filter for the paused or unpaused schedules that p may have previewed.
func conditionsOf(p *Proposal, paused bool) (scheduler.ScheduleFilter, error) {
	f, err := parseFilter(p.Action.Filter)
	if err != nil {
		return scheduler.ScheduleFilter{}, err
	}
	conditions := f.conditions()
	conditions.Paused, conditions.Failing = &paused, false // the preview decided which were failing
	return conditions, nil
}

// nextBatch returns the first matches that are still as they were previewed.
func (ca *proposalApplier) nextBatch(ctx context.Context, f scheduler.ScheduleFilter, members map[fingerprint]int) (batch []scheduler.Schedule, _ error) {
	for sc, err := range ca.sched.FindSchedules(ctx, f) {
		if err != nil {
			return nil, err
		}
		if _, ok := members[fingerprintOf(&sc)]; ok {
			batch = append(batch, sc)
		}
		if len(batch) == filterBatch {
			break
		}
	}
	return batch, nil
}

// A pauseAudit summarizes the pauses and resumes since a proposal's preview. They leave the
// versions of schedules as they were.
type pauseAudit struct {
	others   map[string]scheduler.Event // the last one of each schedule that is not the proposal's
	own      int                        // changes that the proposal made
	restored int                        // those of them that it took back in favor of others
}

func (ca *proposalApplier) readAudit(ctx context.Context, p *Proposal, since uint64) (pauseAudit, error) {
	audit := pauseAudit{others: make(map[string]scheduler.Event)}
	for e, err := range ca.sched.Events(ctx, scheduler.EventFilter{After: since, Kinds: []string{"changed"}}) {
		switch {
		case err != nil:
			return pauseAudit{}, err
		case e.Action != actionPause && e.Action != actionResume, e.Note == p.revertNote():
		case e.Note == p.note():
			audit.own += e.Count
		case e.Note == p.restoreNote():
			audit.restored++
		default:
			audit.others[e.Target] = e
		}
	}
	return audit, nil
}

// restoreOverwritten repeats the pauses and resumes that others made between the check of a
// batch and its write, such as a customer's opt-out. A version check would not detect them.
func (ca *proposalApplier) restoreOverwritten(ctx context.Context, p *Proposal, selected *selection, audit *pauseAudit) error {
	if len(audit.others) == 0 || len(selected.Begun) == 0 {
		return nil
	}
	begun, paused := selected.begun(), p.Action.Do == "pause"
	for sc, err := range ca.sched.Schedules(ctx, slices.Sorted(maps.Keys(audit.others))...) {
		if err != nil {
			return err
		}
		last := audit.others[sc.ID]
		opposed := (last.Action == actionPause) != paused
		if !opposed || sc.Paused != paused || !begun[fingerprintOf(&sc)] {
			continue
		}
		n, err := ca.changeBatch(scheduler.By(ctx, cmp.Or(last.Author, p.Watch.By), p.restoreNote()), []string{sc.ID}, !paused)
		if err != nil {
			return err
		}
		audit.restored += n
	}
	return nil
}

// restoreNote returns the note on the changes of restoreOverwritten. It must not change.
func (p *Proposal) restoreNote() string { return "restored after proposal " + p.ID }

// changeBatch pauses or resumes schedules, and returns their number.
func (ca *proposalApplier) changeBatch(ctx context.Context, ids []string, pause bool) (changed int, err error) {
	change := ca.sched.ResumeSchedule
	if pause {
		change = ca.sched.PauseSchedule
	}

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
