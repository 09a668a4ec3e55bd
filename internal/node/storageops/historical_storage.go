package storageops

import (
	"cmp"
	"context"
	"io"
	"iter"
	"slices"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// pointInTimeStorage is a read-only Storage that shows the data as of Raft log index
// upTo. It reads history from the embedded Storage and hides anything recorded later.
// Runs that were unfinished at upTo come from state, the state machine as it was then.
type pointInTimeStorage struct {
	replica.Storage
	upTo  uint64
	state *store.State
	wall  int64

	eviction *store.Eviction // of state; may be nil
}

// Commit, Restore and Backup fail. Close leaves the live node's storage open.
func (*pointInTimeStorage) Commit(*store.Flush, []byte) error { return nodeerr.ErrReadOnly }
func (*pointInTimeStorage) Restore(io.Reader) error           { return nodeerr.ErrReadOnly }
func (*pointInTimeStorage) Backup(io.Writer) (store.Meta, []byte, error) {
	return store.Meta{}, nil, nodeerr.ErrReadOnly
}
func (*pointInTimeStorage) Close() error { return nil }

func (s *pointInTimeStorage) hadFinished(r *store.Run) bool {
	return r.State.Final() && r.Index <= s.upTo
}

func (s *pointInTimeStorage) FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error) {
	r, at, err := s.Storage.FinalRun(id)
	if r != nil && !s.hadFinished(r) {
		return nil, store.SegmentKey{}, nil
	}
	return r, at, err
}

// Runs yields the matching runs, finished or not, as of the viewed point in time.
func (s *pointInTimeStorage) Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return s.scan(ctx, q, true)
}

// scan implements Runs. Unless withPayloads is set, the runs may lack their payloads.
func (s *pointInTimeStorage) scan(ctx context.Context, q *store.Query, withPayloads bool) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		next, stop := iter.Pull2(s.finished(ctx, q))
		defer stop()
		row, rowErr, more := next()
		yieldFinishedAbove := func(id store.RunID) bool {
			for ; more && (rowErr != nil || row.ID.Compare(id) >= 0); row, rowErr, more = next() {
				if !yield(row, rowErr) {
					return false
				}
			}
			return true
		}

		for live := range s.state.NewestRuns() { // immutable, so no lock is needed
			if err := ctx.Err(); err != nil {
				yield(nil, err)
				return
			}
			r, err := replica.MatchRun(s.eviction.Load, live, q, withPayloads)
			if !yieldFinishedAbove(live.ID) || (r != nil || err != nil) && !yield(r, err) {
				return
			}
		}
		yieldFinishedAbove(store.RunID{})
	}
}

// finished yields the matching runs that had finished by log index s.upTo.
func (s *pointInTimeStorage) finished(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	if !q.Wants(store.Final) {
		return func(func(*store.Run, error) bool) {}
	}
	finalQuery := *q
	finalQuery.Retrying = false
	finalQuery.States = cmp.Or(q.States&store.Final, store.Final)
	return filterRows(s.Storage.Runs(ctx, &finalQuery), s.hadFinished)
}

// Count scans the runs, because stored counts reflect the present.
func (s *pointInTimeStorage) Count(ctx context.Context, q *store.Query, by store.Field, exclude []store.Unflushed) (store.Tally, error) {
	tally := make(store.Tally)
	for r, err := range s.scan(ctx, q, by&store.ByCause != 0) {
		if err != nil {
			return nil, err
		}
		_, recent := slices.BinarySearchFunc(exclude, r.ID, func(u store.Unflushed, id store.RunID) int { return id.Compare(u.ID) })
		if !recent {
			tally.Of(by.GroupOf(r, q.Wall, q.Elapsed)).AddRun(1, r)
		}
	}
	return tally, nil
}

func (s *pointInTimeStorage) Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error] {
	return filterRows(s.Storage.Ticks(schedule, from, to, newestFirst), func(t *store.Tick) bool { return t.Index <= s.upTo })
}

func (s *pointInTimeStorage) Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error] {
	return filterRows(s.Storage.Versions(schedule), func(v *store.ScheduleVersion) bool { return v.At <= s.wall })
}

func (s *pointInTimeStorage) Events(from uint64) iter.Seq2[store.PackedEvents, error] {
	return filterRows(s.Storage.Events(from), func(e store.PackedEvents) bool { return e.Index <= s.upTo })
}

func filterRows[T any](rows iter.Seq2[T, error], keep func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for row, err := range rows {
			if (err != nil || keep(row)) && !yield(row, err) {
				return
			}
		}
	}
}
