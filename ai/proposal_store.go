package ai

import (
	"cmp"
	"context"
	"encoding/json"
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

	records    proposalRecords
	selections *records.Space[selection] // by proposal ID
}

func newProposalStore(s *scheduler.Scheduler, log *slog.Logger) *proposalStore {
	return &proposalStore{
		sched: s, log: log,
		records:    proposalRecords{records.Open[Proposal](s, "advisor.proposals"), records.Open[Proposal](s, "advisor.filter-proposals")},
		selections: records.Open[selection](s, "advisor.selections"),
	}
}

// checkRoom returns [scheduler.ErrOverloaded] if c may not open another proposal.
func (ps *proposalStore) checkRoom(ctx context.Context, c Caller) error {
	own, all, err := ps.countOpen(ctx, c)
	switch {
	case err != nil:
		return err
	case own >= maxOpenPerAuthor:
		return fmt.Errorf("ai: propose: %q has %d open proposals, the limit per author; withdraw some or wait for their review. "+
			"One proposal with a filter can pause or resume many schedules: %w", c.Name, own, scheduler.ErrOverloaded)
	case all >= maxOpen:
		return fmt.Errorf("ai: propose: %d proposals are open, the limit for all authors; review them first: %w", all, scheduler.ErrOverloaded)
	}
	return nil
}

// countOpen returns the number of c's open proposals, and of everyone's.
func (ps *proposalStore) countOpen(ctx context.Context, c Caller) (own, all int, err error) {
	for p, err := range ps.list(ctx, Open) {
		if err != nil {
			return 0, 0, err
		}
		if time.Now().After(p.Expires) { // without [Advisor.Run], nothing closes it
			continue
		}
		all++
		if p.isBy(c) {
			own++
		}
	}
	return own, all, nil
}

// create stores p under a new ID. selected is nil unless p has a filter.
func (ps *proposalStore) create(ctx context.Context, p Proposal, selected *selection) (Proposal, error) {
	if data, _ := json.Marshal(p); len(data) > maxProposalBytes { // digest reports an invalid one
		return Proposal{}, fmt.Errorf("ai: propose: the proposal has %d bytes, and the limit is %d: %w", len(data), maxProposalBytes, scheduler.ErrInvalid)
	}

	var err error
	if p.ID, err = ps.unusedID(ctx); err != nil {
		return Proposal{}, err
	}
	p.Digest = p.digest()
	if selected != nil { // first, so that no proposal lacks its selection
		if _, err := ps.selections.Put(ctx, p.ID, *selected, 0); err != nil {
			return Proposal{}, err
		}
	}
	if _, err = ps.records.Put(ctx, p.ID, p, 0); err == nil {
		ps.logUpdate(ctx, &p, p.Author, "proposed")
	}
	return p, err
}

func (ps *proposalStore) unusedID(ctx context.Context) (string, error) {
	const letters = "23456789abcdefghjkmnpqrstuvwxyz"
	for {
		id := []byte("p-")
		for range 5 {
			id = append(id, letters[rand.IntN(len(letters))])
		}
		_, err := ps.records.Get(ctx, string(id))
		if errors.Is(err, scheduler.ErrNotFound) {
			return string(id), nil
		}
		if err != nil {
			return "", err
		}
	}
}

func (ps *proposalStore) get(ctx context.Context, id string) (Proposal, error) {
	r, err := ps.records.Get(ctx, id)
	return r.Value, err
}

// getVisible is like get, but hides the proposals of other tenants from c.
func (ps *proposalStore) getVisible(ctx context.Context, c Caller, id string) (Proposal, error) {
	p, err := ps.get(ctx, id)
	if errors.Is(err, scheduler.ErrNotFound) || err == nil && c.Tenant != "" && p.Tenant != c.Tenant {
		return Proposal{}, fmt.Errorf("proposal %q: %w", id, scheduler.ErrNotFound)
	}
	return p, err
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
		return r, fmt.Errorf("ai: decide %s: proposal is closed or expired (state %s, expiry %s): %w", id, p.State, formatTime(p.Expires), scheduler.ErrConflict)
	}
	return r, nil
}

// write stores a proposal and appends an event to its history. It fails if the
// proposal was modified after it was read.
func (ps *proposalStore) write(ctx context.Context, r records.Record[Proposal], by, what string) (records.Record[Proposal], error) {
	return ps.writeEntry(ctx, r, Entry{By: by, What: what})
}

// writeEntry stores r with one more entry in its log, whose time it sets.
func (ps *proposalStore) writeEntry(ctx context.Context, r records.Record[Proposal], e Entry) (records.Record[Proposal], error) {
	e.Time = time.Now().UTC().Round(0)
	r.Value.Log = append(slices.Clip(r.Value.Log), e)
	version, err := ps.records.Put(ctx, r.Key, r.Value, r.Version)
	if err != nil {
		return r, err
	}
	r.Version = version
	ps.logUpdate(ctx, &r.Value, e.By, e.What)
	return r, nil
}

func (ps *proposalStore) close(ctx context.Context, r records.Record[Proposal], to State, by, what string) (Proposal, error) {
	r.Value.State = to
	r, err := ps.write(ctx, r, by, what)
	if err == nil && r.Value.hasFilter() && !r.Value.isAppliedResume() {
		if selected, err := ps.selections.Get(ctx, r.Key); err == nil {
			_ = ps.selections.Delete(ctx, r.Key, selected.Version) // or else pruneSelections does
		}
	}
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
		case i >= maxProposals && !p.isPending() || now.Sub(p.Created) > proposalRetention:
			err = ps.records.spaceOf(&p).Delete(ctx, p.ID, r.Version)
		case p.State == Open && now.After(p.Expires):
			_, err = ps.close(ctx, r, Expired, "advisor", "expired without review")
		case p.State == Open && p.Schedule != "" && versions[p.Schedule] != p.Version:
			_, err = ps.close(ctx, r, Stale, "advisor", "the schedule has changed")
		}
		if err != nil && !errors.Is(err, scheduler.ErrConflict) { // a conflict is a concurrent update
			return err
		}
	}
	return ps.pruneSelections(ctx, now, all)
}

// pruneSelections deletes the selections that an interrupted call left behind, and those of old resumes.
func (ps *proposalStore) pruneSelections(ctx context.Context, now time.Time, all []records.Record[Proposal]) error {
	for r, err := range ps.selections.All(ctx) {
		if err != nil {
			return err
		}
		inUse := slices.ContainsFunc(all, func(p records.Record[Proposal]) bool {
			revertible := p.Value.State == Kept && p.Value.isAppliedResume() && now.Sub(p.Changed) < resumeRevertPeriod
			return p.Key == r.Key && (p.Value.isPending() || revertible)
		})
		if inUse || now.Sub(r.Changed) < time.Hour { // its proposal may be about to follow
			continue
		}
		if err := ps.selections.Delete(ctx, r.Key, r.Version); err != nil && !errors.Is(err, scheduler.ErrConflict) {
			return err
		}
	}
	return nil
}
