package ai

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// proposalApplier applies and reverts approved proposals. It is the only part of the
// advisor that changes schedules, queues or runs.
type proposalApplier struct {
	sched     *scheduler.Scheduler
	redact    *redactor
	console   *consoleReader
	proposals *proposalStore

	beforeBatch func() // lets tests act between the check of a batch and its write
}

// activate applies an approved change to its schedule or queue. It is idempotent.
func (ca *proposalApplier) activate(ctx context.Context, r records.Record[Proposal]) (Proposal, error) {
	p := &r.Value
	if p.hasFilter() {
		return ca.applyFilter(ctx, r)
	}
	set, as := p.Set, "applied as version"
	version, err := 1, error(nil)
	if p.Watch.Trial {
		as = "canary started as version"
		if set, err = ca.withCanary(ctx, p); err != nil {
			return *p, err // the next cycle retries
		}
	}
	if p.Queue != "" { // queues have no versions
		as, err = "applied as change", ca.setLimit(ctx, p, p.Back, p.Set, p.note(), p.Watch.By)
	} else {
		version, err = ca.changeSchedule(ctx, p, p.Version, set, p.note(), p.Watch.By)
	}
	switch {
	case errors.Is(err, ErrStale):
		return ca.proposals.closeStale(ctx, r, err)
	case errors.Is(err, scheduler.ErrInvalid):
		return ca.reopen(ctx, r, err)
	case err != nil:
		return *p, err // the next cycle retries
	}

	p.Watch.Version = version
	isNew := p.Version == 0 && p.Queue == "" // it starts paused, so there is nothing to monitor
	if isNew || !p.isTuning() {
		p.State = Kept
	}
	r, err = ca.proposals.write(ctx, r, p.Watch.By, fmt.Sprintf("%s %d", as, version))
	if errors.Is(err, scheduler.ErrConflict) { // the leader may have activated it concurrently
		if is, opErr := ca.proposals.records.Get(scheduler.Linearizable(ctx), r.Key); opErr == nil && is.Value.Watch != nil && is.Value.Watch.Version == version {
			return is.Value, nil
		}
	}
	return r.Value, err
}

// reopen returns a proposal to review after an error that retrying cannot fix.
func (ca *proposalApplier) reopen(ctx context.Context, r records.Record[Proposal], cause error) (Proposal, error) {
	r.Value.State, r.Value.Watch = Open, nil
	r, err := ca.proposals.write(ctx, r, "advisor", ca.redact.excerpt("cannot be applied: "+cause.Error(), maxWhy))
	return r.Value, errors.Join(cause, err)
}

// revert undoes a proposal's schedule or queue change and closes the proposal.
func (ca *proposalApplier) revert(ctx context.Context, r records.Record[Proposal], by, why string) (Proposal, error) {
	ctx = forWrite(ctx)
	p := &r.Value
	if p.Queue != "" {
		if err := ca.setLimit(ctx, p, p.Set, p.Back, p.revertNote(), by); err != nil {
			return *p, err
		}
		return ca.proposals.close(ctx, r, Reverted, by, why)
	}

	sc, err := findSchedule(ctx, ca.sched, p.Schedule)
	switch {
	case err != nil && !errors.Is(err, scheduler.ErrNotFound):
		return *p, err
	case sc.Trial != 0 && sc.Trial == p.Watch.Version:
		err = ca.sched.RevertSchedule(scheduler.By(ctx, by, p.revertNote()), p.Schedule)
	default:
		_, err = ca.changeSchedule(ctx, p, p.Watch.Version, p.Back, p.revertNote(), by)
	}
	if err != nil {
		return *p, err
	}
	return ca.proposals.close(ctx, r, Reverted, by, why)
}

// changeSchedule applies the JSON patch "set" to p's schedule and returns the new
// version. It returns [ErrStale] unless the schedule's current version equals "at".
//
// The call is idempotent: if a later version already carries the same note,
// changeSchedule returns that version.
func (ca *proposalApplier) changeSchedule(ctx context.Context, p *Proposal, at int, set json.RawMessage, note, by string) (version int, err error) {
	if version, err := ca.versionWithNote(ctx, p.Schedule, at, note); version > 0 || err != nil {
		return version, err
	}

	if _, err := findSchedule(ctx, ca.sched, p.Schedule); at == 0 && err == nil {
		return 0, fmt.Errorf("ai: schedule %q already exists: %w", p.Schedule, ErrStale)
	}
	err = ca.sched.DefineSchedule(scheduler.By(ctx, by, note), p.Schedule, at, set)
	if errors.Is(err, scheduler.ErrConflict) || errors.Is(err, scheduler.ErrNotFound) {
		// The approver's node and the leader may have raced to apply the same change.
		if version, err := ca.versionWithNote(scheduler.Linearizable(ctx), p.Schedule, at, note); version > 0 || err != nil {
			return version, err
		}
		return 0, fmt.Errorf("ai: schedule %q is not at version %d: %w", p.Schedule, at, ErrStale)
	}
	if err != nil {
		return 0, err
	}
	return ca.versionWithNote(ctx, p.Schedule, at, note)
}

// versionWithNote returns the newest schedule version that is greater than after
// and has the given change note, or 0 if there is none.
func (ca *proposalApplier) versionWithNote(ctx context.Context, id string, after int, note string) (version int, err error) {
	for v, err := range ca.sched.ScheduleVersions(ctx, id) {
		if errors.Is(err, scheduler.ErrNotFound) {
			return 0, nil
		}
		if err != nil {
			return 0, err
		}
		if v.Version > after && v.Note == note {
			version = v.Version
		}
	}
	return version, nil
}

// setLimit changes the concurrency limit of p's queue. The JSON objects "from" and
// "to" hold the expected limit and the new one. It returns [ErrStale] if the
// current limit is neither.
func (ca *proposalApplier) setLimit(ctx context.Context, p *Proposal, from, to json.RawMessage, note, by string) error {
	q, err := findQueue(scheduler.Linearizable(ctx), ca.sched, p.Queue) // preserve other settings, even if just changed elsewhere
	if err != nil {
		return err
	}
	if q.Limit == limitOf(to) {
		return nil // already applied before a crash
	}
	if q.Limit != limitOf(from) {
		return fmt.Errorf("ai: the concurrency limit of queue %q has since changed to %d: %w", p.Queue, q.Limit, ErrStale)
	}
	q.Limit = limitOf(to)
	return ca.sched.SetQueue(scheduler.By(ctx, by, note), p.Queue, q)
}

// checkUnchanged returns [ErrStale] if p's schedule has changed since p was proposed.
func (ca *proposalApplier) checkUnchanged(ctx context.Context, p *Proposal) error {
	if p.Schedule == "" {
		return nil
	}
	sc, err := findSchedule(ctx, ca.sched, p.Schedule)
	if err == nil && sc.Version != p.Version || errors.Is(err, scheduler.ErrNotFound) {
		return fmt.Errorf("ai: schedule %q is not at version %d: %w", p.Schedule, p.Version, ErrStale)
	}
	return err
}

// perform carries out a proposal's one-time action on behalf of by, and describes the outcome.
func (ca *proposalApplier) perform(ctx context.Context, p *Proposal, by string) (outcome string, _ error) {
	if p.retriesWithOptions() {
		return ca.retryWithOptions(ctx, p, by)
	}
	if p.changesRuns() {
		return ca.changeRuns(ctx, p, by)
	}
	done, err := ca.execute(scheduler.By(ctx, by, p.note()), p)
	return fmt.Sprintf("%d succeeded", done), err
}

// execute performs an action on a schedule or a list of runs, and returns
// the number of successes. One failure does not stop the rest.
func (ca *proposalApplier) execute(ctx context.Context, p *Proposal) (done int, err error) {
	s, id := ca.sched, p.Schedule
	switch p.Action.Do {
	case "retry", "cancel":
		do := s.RetryNow
		if p.Action.Do == "cancel" {
			do = s.Cancel
		}
		runs, err := ca.orderRuns(scheduler.Linearizable(ctx), p.Action)
		if err != nil {
			return 0, err
		}
		for _, run := range runs {
			opErr := do(ctx, run)
			if opErr == nil {
				done++
			}
			err = errors.Join(err, opErr)
		}
		return done, err

	case "pause":
		err = s.PauseSchedule(ctx, id)
	case "resume":
		err = s.ResumeSchedule(ctx, id)
	case "run":
		_, err = s.RunNow(ctx, id)
	case "backfill":
		return s.Backfill(ctx, id, p.Action.From, p.Action.To, 0)
	}

	if err == nil {
		done = 1
	}
	return done, err
}

// revertNote returns the change note for the schedule version that reverts p. The
// note is stored and matched by text, so it must not change.
func (p *Proposal) revertNote() string { return "proposal " + p.ID + " taken back" }
