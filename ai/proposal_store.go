package ai

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// proposalStore persists proposals as replicated records, with optimistic locking.
type proposalStore struct {
	sched *scheduler.Scheduler
	log   *slog.Logger

	records *records.Space[Proposal]
}

func (ps *proposalStore) create(ctx context.Context, p Proposal) (Proposal, error) {
	const letters = "23456789abcdefghjkmnpqrstuvwxyz"
	for {
		id := []byte("p-")
		for range 5 {
			id = append(id, letters[rand.IntN(len(letters))])
		}
		p.ID = string(id)
		p.Digest = p.digest()
		_, err := ps.records.Put(ctx, p.ID, p, 0)
		if errors.Is(err, scheduler.ErrConflict) {
			if _, taken := ps.records.Get(ctx, p.ID); taken == nil {
				continue
			}
		}
		if err == nil {
			ps.logUpdate(ctx, &p, p.Author, "proposed")
		}
		return p, err
	}
}

func (ps *proposalStore) get(ctx context.Context, id string) (Proposal, error) {
	r, err := ps.records.Get(ctx, id)
	return r.Value, err
}

func (ps *proposalStore) list(ctx context.Context, states ...State) iter.Seq2[Proposal, error] {
	return func(yield func(Proposal, error) bool) {
		var found []Proposal
		for r, err := range ps.records.All(ctx) {
			if err != nil {
				yield(Proposal{}, fmt.Errorf("ai: list proposals: %w", err))
				return
			}
			if len(states) == 0 || slices.Contains(states, r.Value.State) {
				found = append(found, r.Value)
			}
		}
		slices.SortFunc(found, func(x, y Proposal) int { return cmp.Or(y.Created.Compare(x.Created), cmp.Compare(x.ID, y.ID)) })
		for _, p := range found {
			if !yield(p, nil) {
				return
			}
		}
	}
}

// getOpen returns a proposal that awaits review. It fails if the proposal is closed
// or expired, or if by, the reviewer's name, is empty.
func (ps *proposalStore) getOpen(ctx context.Context, id, by string) (r records.Record[Proposal], err error) {
	if r, err = ps.records.Get(ctx, id); err != nil {
		return r, err
	}
	if by == "" {
		return r, fmt.Errorf("ai: decide %s: reviewer name is required: %w", id, scheduler.ErrInvalid)
	}
	if p := &r.Value; p.State != Open || time.Now().After(p.Expires) {
		return r, fmt.Errorf("ai: decide %s: proposal is closed or expired (state %s, expiry %s): %w", id, p.State, p.Expires.Format(time.DateTime), scheduler.ErrConflict)
	}
	return r, nil
}

// write stores a proposal and appends an event to its history. It fails if the
// proposal was modified after it was read.
func (ps *proposalStore) write(ctx context.Context, r records.Record[Proposal], by, what string) (records.Record[Proposal], error) {
	r.Value.Log = append(slices.Clip(r.Value.Log), Entry{time.Now().UTC().Round(0), by, what})
	version, err := ps.records.Put(ctx, r.Key, r.Value, r.Version)
	if err != nil {
		return r, err
	}
	r.Version = version
	ps.logUpdate(ctx, &r.Value, by, what)
	return r, nil
}

func (ps *proposalStore) close(ctx context.Context, r records.Record[Proposal], to State, by, what string) (Proposal, error) {
	r.Value.State = to
	r, err := ps.write(ctx, r, by, what)
	return r.Value, err
}

func (ps *proposalStore) closeStale(ctx context.Context, r records.Record[Proposal], err error) (Proposal, error) {
	p, opErr := ps.close(ctx, r, Stale, "advisor", "the schedule changed before the proposal was applied")
	return p, errors.Join(err, opErr)
}

func (ps *proposalStore) logUpdate(ctx context.Context, p *Proposal, by, what string) {
	ps.log.InfoContext(ctx, "proposal updated", slog.String(keyProposal, p.ID), slog.String(keyScheduleID, p.Schedule),
		slog.String(keyState, string(p.State)), slog.String(keyBy, by), slog.String(keyWhat, what))
}

// prune closes expired and stale proposals and deletes old ones.
func (ps *proposalStore) prune(ctx context.Context, now time.Time) error {
	var all []records.Record[Proposal]
	for r, err := range ps.records.All(ctx) {
		if err != nil {
			return err
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(x, y records.Record[Proposal]) int { return y.Value.Created.Compare(x.Value.Created) })

	versions := make(map[string]int) // read second, so that a new proposal is never mistaken for stale
	for _, r := range all {
		for sc, err := range ps.sched.Schedules(ctx, r.Value.Schedule) {
			if err != nil {
				return err
			}
			versions[sc.ID] = sc.Version
		}
	}

	for i, r := range all {
		p := r.Value
		var err error
		switch {
		case i >= maxProposals || now.Sub(p.Created) > proposalRetention:
			err = ps.records.Delete(ctx, p.ID, r.Version)
		case p.State == Open && now.After(p.Expires):
			_, err = ps.close(ctx, r, Expired, "advisor", "expired without review")
		case p.State == Open && p.Schedule != "" && versions[p.Schedule] != p.Version:
			_, err = ps.close(ctx, r, Stale, "advisor", "the schedule has changed")
		}
		if err != nil && !errors.Is(err, scheduler.ErrConflict) { // a conflict is a concurrent update
			return err
		}
	}
	return nil
}
