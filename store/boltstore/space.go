package boltstore

import "go.etcd.io/bbolt"

// Space describes a [Store]'s disk usage and remaining capacity.
type Space struct {
	Free         int64 // bytes available on the file system; see [Free]
	Reusable     int64 // bytes of free pages in the database file
	LiveRuns     int64 // number of unfinished runs
	LiveBytes    int64 // encoded size of unfinished runs
	HistoryBytes int64 // encoded size of the finished runs that are not yet sealed
}

// Space returns the store's disk usage as of the last commit. It may block on
// disk I/O.
func (s *Store) Space() Space {
	space := Space{Free: Free(s.dir)}
	_, space.Reusable, _ = s.pageUsage()

	s.mu.RLock()
	defer s.mu.RUnlock()
	for path, sum := range s.header.sums {
		switch parent, _ := splitPath(path); parent {
		case runsBucket:
			space.LiveRuns += int64(sum.runs)
			space.LiveBytes += int64(sum.bytes)
		case historyBucket:
			space.HistoryBytes += int64(sum.bytes)
		}
	}
	return space
}

// pageUsage returns the bytes in the used pages of state.db, in the free pages that commits
// can reuse, and in those that they cannot; see [deferredChecks].
func (s *Store) pageUsage() (used, free, idle int64) {
	_ = s.view(func(tx *bbolt.Tx) error {
		// Unlike FreeAlloc, these counts are set before the first commit.
		stats := s.file.db.Stats()
		free = int64(stats.FreePageN+stats.PendingPageN) * int64(s.file.pageSize)
		idle = s.file.deferred.idleBytes()
		used = tx.Size() - free - idle
		return nil
	})
	return used, free, idle
}
