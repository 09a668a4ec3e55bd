package memstore

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

const (
	msPerHour = 3_600_000
	nsPerDay  = 86_400_000_000_000
)

func hourOf(ms int64) uint32 { return uint32(min(max(ms, 0)/msPerHour, math.MaxUint32)) }

// FinalRun returns a finished run and the history segment that holds it, or nil. Check
// the [store.State] first: if the run was requeued after finishing, FinalRun still
// returns it until the next [Store.Commit]. Errors: [store.ErrClosed].
func (s *Store) FinalRun(id store.RunID) (*store.Run, store.SegmentKey, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return nil, store.SegmentKey{}, store.ErrClosed
	}
	r, at, _ := s.db.history.newest(store.RunSegment, hourOf(id.Time().UnixMilli()), id)
	return r, at, nil
}

// StoredRuns implements [store.RunSource]. Errors: [store.ErrClosed].
func (s *Store) StoredRuns(ids []store.RunID) ([]*store.Run, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.closed {
		return nil, store.ErrClosed
	}

	runs := make([]*store.Run, len(ids))
	for i, id := range ids {
		if runs[i] = s.db.runs[id]; runs[i] == nil {
			runs[i], _, _ = s.db.history.newest(store.RunSegment, hourOf(id.Time().UnixMilli()), id)
		}
	}
	return runs, nil
}

// Runs yields the committed runs, live and finished, that match q, by descending
// ID. If ctx is done, it ends with ctx.Err(). Cost: O(all runs).
func (s *Store) Runs(ctx context.Context, q *store.Query) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		s.mu.RLock()
		closed := s.closed
		var found []*store.Run
		for _, r := range s.db.runs {
			if q.Matches(r) {
				found = append(found, r)
			}
		}
		for _, r := range s.db.history.all() {
			if q.Matches(r) {
				found = append(found, r)
			}
		}
		s.mu.RUnlock()
		if closed {
			yield(nil, store.ErrClosed)
			return
		}

		slices.SortFunc(found, func(a, b *store.Run) int { return b.ID.Compare(a.ID) })
		for _, r := range found {
			if ctx.Err() != nil {
				yield(nil, ctx.Err())
				return
			}
			if !yield(r, nil) {
				return
			}
		}
	}
}

// Count counts the committed runs that match q and are not in exclude, grouped by the
// fields set in by. Errors: [store.ErrClosed], ctx.Err().
func (s *Store) Count(ctx context.Context, q *store.Query, by store.Field, exclude []store.Unflushed) (store.Tally, error) {
	excluded := make(map[store.RunID]bool, len(exclude))
	for _, c := range exclude {
		excluded[c.ID] = true
	}

	tally := make(store.Tally)
	for r, err := range s.Runs(ctx, q) {
		if err != nil {
			return nil, err
		}
		if !excluded[r.ID] {
			tally.Of(by.GroupOf(r, q.Wall, q.Elapsed)).AddRun(1, r)
		}
	}
	return tally, nil
}

// Ticks yields a schedule's tick records that overlap [from, to), in ns. Each record
// holds the outcome of a range of ticks, and records are ordered by the end of that
// range. The result may also include records of backfills that start at or after to.
func (s *Store) Ticks(schedule uint64, from, to int64, newestFirst bool) iter.Seq2[*store.Tick, error] {
	return func(yield func(*store.Tick, error) bool) {
		rows, closed := s.ticks(schedule, from, to)
		if newestFirst {
			slices.Reverse(rows)
		}
		yieldRows(rows, closed, yield)
	}
}

func (s *Store) ticks(schedule uint64, from, to int64) (found []*store.Tick, closed bool) {
	s.mu.Lock() // between sorts lazily
	defer s.mu.Unlock()
	if s.closed || from >= to {
		return nil, s.closed
	}

	for _, period := range s.db.ticks.periods() {
		if period < uint32(max(from, 0)/nsPerDay) {
			continue
		}

		rows := s.db.ticks.between(period, scheduleTickKey{schedule: schedule, to: from}, scheduleTickKey{schedule: schedule + 1, to: math.MinInt64})
		for _, t := range rows {
			if t.From >= to && !t.Backfill {
				return found, false
			}
			found = append(found, t)
		}
	}
	return found, false
}

// Versions yields the retained versions of the schedule with this Number, oldest first.
func (s *Store) Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error] {
	return func(yield func(*store.ScheduleVersion, error) bool) {
		s.mu.RLock()
		closed := s.closed
		var rows []*store.ScheduleVersion
		for key, v := range s.db.versions {
			if key.Number == schedule {
				rows = append(rows, v)
			}
		}
		s.mu.RUnlock()

		slices.SortFunc(rows, func(a, b *store.ScheduleVersion) int { return cmp.Compare(a.Version, b.Version) })
		yieldRows(rows, closed, yield)
	}
}

// Events yields the retained events from a log index on, in order.
func (s *Store) Events(fromIndex uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		s.mu.RLock()
		closed := s.closed
		at, _ := slices.BinarySearchFunc(s.db.journal, fromIndex, func(e store.PackedEvents, index uint64) int {
			return cmp.Compare(e.Index, index)
		})
		rows := slices.Clone(s.db.journal[at:])
		s.mu.RUnlock()

		yieldRows(rows, closed, yield)
	}
}

func yieldRows[T any](rows []T, closed bool, yield func(T, error) bool) {
	if closed {
		var zero T
		yield(zero, store.ErrClosed)
		return
	}
	for _, row := range rows {
		if !yield(row, nil) {
			return
		}
	}
}
