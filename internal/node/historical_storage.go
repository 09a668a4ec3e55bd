package node

import (
	"context"
	"io"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// pastStorage is the storage of a node as it was when a piece of the archive began. What has happened from then on is in the state, as
// if no flush had taken it.
type pastStorage struct {
	Storage // of today
	upTo    uint64
	state   *store.State
	wall    int64
}

// Commit, Restore and Backup are refused, and the storage is not the past's to close.
func (*pastStorage) Commit(*store.Flush, []byte) error            { return errPast }
func (*pastStorage) Restore(io.Reader) error                      { return errPast }
func (*pastStorage) Backup(io.Writer) (store.Meta, []byte, error) { return store.Meta{}, nil, errPast }
func (*pastStorage) Close() error                                 { return nil }

// had reports whether a row of the history was there.
func (s *pastStorage) had(r *store.Run) bool { return r.State.Final() && r.Index <= s.upTo }

func (s *pastStorage) FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error) {
	r, at, err := s.Storage.FinalRun(id)
	if r != nil && !s.had(r) {
		return nil, store.SegmentKey{}, nil
	}
	return r, at, err
}

// Runs yields the live runs of the state, and the history of then.
func (s *pastStorage) Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		var live []*store.Run
		for r := range s.state.LiveRuns() { // it changes no more
			if q.Matches(r) {
				live = append(live, r)
			}
		}
		slices.SortFunc(live, func(a, b *store.Run) int { return b.ID.Compare(a.ID) })

		if q.Wants(store.Final) {
			ended := *q
			ended.Retrying = false
			if ended.States &= store.Final; ended.States == 0 {
				ended.States = store.Final
			}
			for r, err := range s.Storage.Runs(ctx, &ended) {
				for err == nil && len(live) > 0 && live[0].ID.Compare(r.ID) > 0 {
					if !yield(live[0], nil) {
						return
					}
					live = live[1:]
				}
				if (err != nil || s.had(r)) && !yield(r, err) {
					return
				}
			}
		}
		for _, r := range live {
			if !yield(r, nil) {
				return
			}
		}
	}
}

// Count looks at each run: the counts that are kept are today's.
func (s *pastStorage) Count(ctx context.Context, q *store.Query, by store.Field, but []store.Unflushed) (store.Tally, error) {
	tally := make(store.Tally)
	for r, err := range s.Runs(ctx, q) {
		if err != nil {
			return nil, err
		}
		_, recent := slices.BinarySearchFunc(but, r.ID, func(u store.Unflushed, id store.RunID) int { return id.Compare(u.ID) })
		if !recent {
			tally.Of(by.GroupOf(r, q.Wall, q.Elapsed)).Add(1, r.Took())
		}
	}
	return tally, nil
}

func (s *pastStorage) Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error] {
	return kept(s.Storage.Ticks(schedule, from, to, newestFirst), func(t *store.Tick) bool { return t.Index <= s.upTo })
}

func (s *pastStorage) Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error] {
	return kept(s.Storage.Versions(schedule), func(v *store.ScheduleVersion) bool { return v.At <= s.wall })
}

func (s *pastStorage) Events(from uint64) iter.Seq2[store.PackedEvents, error] {
	return kept(s.Storage.Events(from), func(e store.PackedEvents) bool { return e.Index <= s.upTo })
}

// kept yields the rows that had been written, and errors.
func kept[T any](rows iter.Seq2[T, error], had func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for row, err := range rows {
			if (err != nil || had(row)) && !yield(row, err) {
				return
			}
		}
	}
}
