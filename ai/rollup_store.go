package ai

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/records"
)

// A rollupStore holds run statistics aggregated by hour or by day. The leader
// persists each aggregate once it is final, because a busy cluster retains the
// underlying runs for only hours. A missing aggregate is computed from the runs
// that remain.
type rollupStore[T any] struct {
	space      *records.Space[T]
	retention  time.Duration
	finalAfter time.Duration                                      // age at which an aggregate becomes final
	compute    func(ctx context.Context, at time.Time) (T, error) // aggregates the run history

	mu    sync.Mutex
	cache map[string]cachedStatsRollup[T] // guarded by mu
}

type cachedStatsRollup[T any] struct {
	value     T
	persisted bool // stored as a record
}

func newRollupStore[T any](s *scheduler.Scheduler, space string, keeps, settles time.Duration, read func(context.Context, time.Time) (T, error)) *rollupStore[T] {
	return &rollupStore[T]{space: records.Open[T](s, space), retention: keeps, finalAfter: settles, compute: read, cache: make(map[string]cachedStatsRollup[T])}
}

func periodKey(at time.Time) string { return at.UTC().Format("2006-01-02T15") }

func (m *rollupStore[T]) get(ctx context.Context, at time.Time) (T, error) {
	k, err := m.find(ctx, at)
	return k.value, err
}

func (m *rollupStore[T]) find(ctx context.Context, at time.Time) (k cachedStatsRollup[T], err error) {
	key := periodKey(at)
	m.mu.Lock()
	k, found := m.cache[key]
	m.mu.Unlock()
	if found {
		return k, nil
	}

	r, err := m.space.Get(ctx, key)
	switch {
	case err == nil:
		k = cachedStatsRollup[T]{r.Value, true}
	case !errors.Is(err, scheduler.ErrNotFound):
		return k, err
	default:
		if k.value, err = m.compute(ctx, at); err != nil || time.Since(at) < m.finalAfter {
			return k, err
		}
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.evictLocked(time.Now().Add(-24 * time.Hour)) // callers need the whole oldest day
	m.cache[key] = k
	return k, nil
}

// evictLocked drops cached statistics that are past their retention. It is also
// called on reads, because followers never run the periodic cleanup.
func (m *rollupStore[T]) evictLocked(now time.Time) {
	oldest := periodKey(now.Add(-m.retention))
	maps.DeleteFunc(m.cache, func(key string, _ cachedStatsRollup[T]) bool { return key < oldest })
}

// persist stores an hour's or day's run statistics once they are final.
func (m *rollupStore[T]) persist(ctx context.Context, at time.Time) error {
	k, err := m.find(ctx, at)
	if err != nil || k.persisted || time.Since(at) < m.finalAfter {
		return err
	}
	_, err = m.space.Put(ctx, periodKey(at), k.value, 0)
	if err != nil && !errors.Is(err, scheduler.ErrConflict) { // a conflict means another node stored it
		return err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.cache[periodKey(at)] = cachedStatsRollup[T]{k.value, true}
	return nil
}

func (m *rollupStore[T]) prune(ctx context.Context, now time.Time) error {
	oldest := periodKey(now.Add(-m.retention))
	m.mu.Lock()
	m.evictLocked(now)
	m.mu.Unlock()

	for r, err := range m.space.All(ctx) {
		if err != nil {
			return err
		}
		if r.Key >= oldest {
			return nil
		}
		if err := m.space.Delete(ctx, r.Key, r.Version); err != nil && !errors.Is(err, scheduler.ErrConflict) {
			return err
		}
	}
	return nil
}
