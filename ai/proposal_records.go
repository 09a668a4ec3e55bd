package ai

import (
	"context"
	"errors"
	"iter"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// proposalRecords presents the record spaces that hold proposals as one.
//
// Proposals with a filter have their own space, which the advisor of 0.7.0 does not read.
// In a mixed cluster it would ignore the filter, and drop it when it updates the record.
type proposalRecords struct {
	plain, filtered *records.Space[Proposal]
}

func (pr proposalRecords) spaceOf(p *Proposal) *records.Space[Proposal] {
	if p.hasFilter() {
		return pr.filtered
	}
	return pr.plain
}

func (pr proposalRecords) Get(ctx context.Context, id string) (records.Record[Proposal], error) {
	r, err := pr.filtered.Get(ctx, id)
	if errors.Is(err, scheduler.ErrNotFound) {
		return pr.plain.Get(ctx, id)
	}
	return r, err
}

func (pr proposalRecords) Put(ctx context.Context, id string, p Proposal, version uint64) (uint64, error) {
	return pr.spaceOf(&p).Put(ctx, id, p, version)
}

func (pr proposalRecords) All(ctx context.Context) iter.Seq2[records.Record[Proposal], error] {
	return func(yield func(records.Record[Proposal], error) bool) {
		for _, space := range []*records.Space[Proposal]{pr.filtered, pr.plain} {
			for r, err := range space.All(ctx) {
				if !yield(r, err) {
					return
				}
			}
		}
	}
}
