package ai

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai/internal/cpubudget"
	"github.com/escapement-go/scheduler/records"
)

type proposalReviewer struct {
	sched     *scheduler.Scheduler
	budget    *cpubudget.Budget
	redact    *redactor
	proposals *proposalStore
	applier   *proposalApplier
	monitor   *regressionMonitor
}

func (rv *proposalReviewer) approve(ctx context.Context, id, digest, by string, try bool) (Proposal, error) {
	ctx = forWrite(ctx)
	r, err := rv.proposals.getOpen(ctx, id, by)
	if err != nil {
		return r.Value, err
	}
	if r.Value.Digest != digest {
		return r.Value, fmt.Errorf("ai: approve %s: %w", id, ErrDigest)
	}
	if r.Value.Author == by {
		return r.Value, fmt.Errorf("ai: approve %s: %q is the author and cannot approve it: %w", id, by, scheduler.ErrInvalid)
	}
	if try && !r.Value.MayTry {
		return r.Value, fmt.Errorf("ai: try %s: the proposal cannot be tested on a share of runs (a canary), because such a test can change only %s; approve or reject it instead: %w",
			id, strings.Join(canaryFields, ", "), scheduler.ErrInvalid)
	}
	if err := rv.checkNoOtherChange(throttle(ctx, rv.budget), &r.Value); err != nil {
		return r.Value, fmt.Errorf("ai: approve %s: %w", id, err)
	}
	if p, err := rv.checkTicks(ctx, r); err != nil {
		return p, fmt.Errorf("ai: approve %s: %w", id, err)
	}
	return rv.apply(ctx, r, by, try)
}

// checkTicks returns [ErrDigest] if applying a change now would repeat or drop a tick, and the
// reviewer has not seen that. It depends on the time, so the warning is added to the proposal.
func (rv *proposalReviewer) checkTicks(ctx context.Context, r records.Record[Proposal]) (Proposal, error) {
	p := r.Value
	if p.Action != nil || p.Version == 0 {
		return p, nil
	}
	_, found, err := rv.sched.PreviewSchedule(ctx, p.Schedule, p.Version, p.Set)
	if errors.Is(err, scheduler.ErrConflict) || errors.Is(err, scheduler.ErrNotFound) || errors.Is(err, scheduler.ErrInvalid) {
		return p, nil // applying it reports these
	}
	unseen := slices.ContainsFunc(found, func(f scheduler.Finding) bool {
		return (f.Rule == "tick_repeated" || f.Rule == "tick_dropped") && !slices.Contains(p.Effect.New, f.Finding.String())
	})
	if !unseen {
		return p, err
	}

	_, before, err := rv.sched.PreviewSchedule(ctx, p.Schedule, p.Version, json.RawMessage("{}"))
	if err != nil {
		return p, err
	}
	r.Value.Effect.New = subtractFindings(found, before)
	r.Value.Digest = r.Value.digest()
	if r, err = rv.proposals.write(ctx, r, "advisor", "added a warning about ticks"); err != nil {
		return p, err
	}
	return r.Value, fmt.Errorf("the change would now repeat or drop a tick: %w", ErrDigest)
}

// checkNoOtherChange returns [scheduler.ErrConflict] if another change to p's
// schedule or queue is being monitored, since a regression could then be due to either.
func (rv *proposalReviewer) checkNoOtherChange(ctx context.Context, p *Proposal) error {
	if p.Action != nil {
		return nil
	}
	for r, err := range rv.proposals.records.All(ctx) {
		if err != nil {
			return err
		}
		if !p.isTuning() { // it will not be monitored, and a customer's request cannot wait a week
			break
		}
		if r.Value.State != Watched || r.Value.Schedule != p.Schedule || r.Value.Queue != p.Queue {
			continue
		}
		opErr := rv.monitor.check(ctx, r, time.Now()) // its monitoring period may have ended since the last cycle
		is, err := rv.proposals.get(ctx, r.Key)
		if err == nil && is.State == Watched {
			err = fmt.Errorf("proposal %s already changed this schedule or queue, and its effect is still being monitored; wait until monitoring ends, or revert that proposal: %w", r.Key, scheduler.ErrConflict)
		}
		if err != nil {
			return errors.Join(err, opErr)
		}
	}
	if p.Queue != "" {
		return nil
	}

	// A change would silently end a canary, which the version check does not detect.
	sc, err := findSchedule(ctx, rv.sched, p.Schedule)
	if sc.Trial != 0 {
		return fmt.Errorf("a canary rollout of version %d of schedule %q is in progress; wait for it to finish or revert it first: %w", sc.Trial, p.Schedule, scheduler.ErrConflict)
	}
	if errors.Is(err, scheduler.ErrNotFound) {
		return nil // the schedule is new, or the proposal is stale
	}
	return err
}

func (rv *proposalReviewer) reject(ctx context.Context, id, by, why string) (Proposal, error) {
	ctx = forWrite(ctx)
	r, err := rv.proposals.getOpen(ctx, id, by)
	if err != nil {
		return r.Value, err
	}
	what := "rejected"
	if why != "" {
		what += ": " + rv.redact.excerpt(why, maxWhy)
	}
	return rv.proposals.close(ctx, r, Rejected, by, what)
}

func (rv *proposalReviewer) withdraw(ctx context.Context, id string, c Caller) (Proposal, error) {
	ctx = forWrite(ctx)
	p, err := rv.proposals.getVisible(ctx, c, id)
	if err != nil {
		return Proposal{}, err
	}
	if !p.isBy(c) {
		return Proposal{}, fmt.Errorf("ai: withdraw %s: only its author can withdraw a proposal: %w", id, scheduler.ErrInvalid)
	}
	r, err := rv.proposals.getOpen(ctx, id, c.Name)
	if err != nil {
		return r.Value, err
	}
	return rv.proposals.close(ctx, r, Withdrawn, c.Name, "withdrawn")
}

// apply records a proposal's approval and then applies the change. If the process
// crashes in between, [Advisor.Run] completes the change later. The schedule's
// version check prevents applying it twice.
func (rv *proposalReviewer) apply(ctx context.Context, r records.Record[Proposal], by string, try bool) (Proposal, error) {
	p := &r.Value
	if p.hasFilter() {
		p.State, p.Watch = Watched, &Watch{Since: time.Now().UTC().Round(0), By: by, Operation: scheduler.NewRunID()}
		r, err := rv.proposals.write(ctx, r, by, "approved")
		if err != nil {
			return r.Value, err
		}
		return rv.applier.activate(ctx, r)
	}
	if p.Action != nil {
		if err := rv.applier.checkUnchanged(ctx, p); errors.Is(err, ErrStale) {
			return rv.proposals.closeStale(ctx, r, err)
		} else if err != nil {
			return *p, err
		}

		p.State = Kept // actions are at-most-once
		r, err := rv.proposals.write(ctx, r, by, "approved")
		if err != nil {
			return r.Value, err
		}
		what, opErr := rv.applier.perform(ctx, p, by)
		if opErr != nil {
			what += ": " + opErr.Error()
		}
		ctx, cancel := detach(ctx)
		defer cancel()
		r, err = rv.proposals.writeEntry(ctx, r, Entry{By: by, What: rv.redact.excerpt(what, maxWhy), Failed: opErr != nil})
		return r.Value, errors.Join(opErr, err)
	}

	before, err := rv.monitor.health(throttle(ctx, rv.budget), p, p.Created.Add(-lastWeek), time.Now())
	if err != nil {
		return *p, err
	}
	p.State, p.Watch = Watched, &Watch{Since: time.Now().UTC().Round(0), Trial: try, By: by, Before: before}
	what := "approved"
	if try {
		what = "approved as a canary"
	}
	if r, err = rv.proposals.write(ctx, r, by, what); err != nil {
		return r.Value, err
	}
	return rv.applier.activate(ctx, r)
}

func (rv *proposalReviewer) revert(ctx context.Context, id, by string) (Proposal, error) {
	ctx = forWrite(ctx)
	r, err := rv.proposals.records.Get(ctx, id)
	if err != nil {
		return r.Value, err
	}
	p := &r.Value
	if by == "" {
		return *p, fmt.Errorf("ai: revert %s: reviewer name is required: %w", id, scheduler.ErrInvalid)
	}
	applied := (p.State == Watched || p.State == Kept) && p.Watch != nil
	if applied && p.hasFilter() {
		return rv.applier.revertFilter(ctx, r, by)
	}
	if !applied || p.Watch.Version == 0 || p.Version == 0 && p.Queue == "" {
		return *p, fmt.Errorf("ai: revert %s: no applied change to revert: %w", id, scheduler.ErrConflict)
	}
	return rv.applier.revert(ctx, r, by, "reverted")
}
