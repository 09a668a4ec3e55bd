package memstore

import "github.com/escapement-go/scheduler/store"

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
