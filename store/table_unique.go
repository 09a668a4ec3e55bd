package store

import "container/heap"

// uniqueKeyTable maps unique keys to their holders. A key is held while its run is
// live, and optionally for some time afterward.
type uniqueKeyTable struct {
	*stateMachineContext
	runs *runTable

	byKey map[string]*Unique
	held  expiryHeap // keys of finished runs

	debounced debounceIndex
}

func newUniqueKeyTable(b *stateMachineContext, r *runTable) *uniqueKeyTable {
	return &uniqueKeyTable{stateMachineContext: b, runs: r, byKey: make(map[string]*Unique), debounced: newDebounceIndex()}
}

// load restores a unique key that a finished run still holds.
func (s *uniqueKeyTable) load(u *Unique) {
	s.byKey[u.Key] = u
	s.scheduleExpiry(u)
}

// loadRun indexes the unique and debounce keys of an unfinished run read from disk.
func (s *uniqueKeyTable) loadRun(r *Run) {
	if r.DebounceState() != nil {
		s.debounced.load(r)
	}
	if m := r.More; m != nil && m.Unique != "" {
		key := r.uniqueKey()
		s.byKey[key] = &Unique{Key: key, Holder: r.ID, Until: m.UniqueUntil}
	}
}

// UniqueHolder returns the run that holds a task's unique key at the given
// elapsed time. key is the result of [Spec.ScopeUnique].
func (s *uniqueKeyTable) UniqueHolder(task, key string, elapsed int64) (RunID, bool) {
	u := s.byKey[uniqueKey(task, key)]
	if u == nil || s.runs.LiveRun(u.Holder) == nil && u.Until <= elapsed && !s.meta.Leap.Passed(u.Until) {
		return RunID{}, false
	}
	return u.Holder, true
}

// hold assigns r its unique key. It modifies r, which must not be stored yet.
func (s *uniqueKeyTable) hold(r *Run) {
	key := r.uniqueKey()
	if r.Spec.UniqueFor > 0 && r.More.UniqueUntil == 0 {
		r.More.UniqueUntil = s.after(r.Spec.UniqueFor)
	}
	if old := s.byKey[key]; old != nil {
		s.dirty.Uniques[key] = nil // a row of an earlier holder, if there was one
	}
	s.byKey[key] = &Unique{Key: key, Holder: r.ID, Until: r.More.UniqueUntil}
}

// release frees the unique key of a run that is finishing. If the run's UniqueFor
// period has not ended, it schedules the key to expire later instead.
func (s *uniqueKeyTable) release(r *Run) {
	if r.More == nil || r.More.Unique == "" {
		return
	}
	r = s.correctFinishing(r)
	key := r.uniqueKey()
	u := s.byKey[key]
	if u == nil || u.Holder != r.ID {
		return
	}

	if !s.passed(r.More.UniqueUntil) {
		s.dirty.Uniques[key] = u
		s.scheduleExpiry(u)
		return
	}
	delete(s.byKey, key)
}

func (s *uniqueKeyTable) scheduleExpiry(u *Unique) {
	heap.Push(&s.held, uniqueKeyExpiry{u.Until, u.Key})
}

// UniquesOver reports whether a [Prune] command may find expired unique keys to delete.
func (s *uniqueKeyTable) UniquesOver() bool {
	return len(s.held) > 0 && s.passed(s.held[0].until)
}

// free deletes expired unique keys, in O(log held keys) each.
func (s *uniqueKeyTable) free() {
	for len(s.held) > 0 {
		// Drop stale entries regardless of their time. A loaded state lacks them,
		// so letting one block the heap during a leap would make replicas diverge.
		next := s.held[0]
		u := s.byKey[next.key]
		current := u != nil && u.Until == next.until && s.runs.LiveRun(u.Holder) == nil
		if current && !s.passed(next.until) {
			return
		}

		heap.Pop(&s.held)
		if current {
			delete(s.byKey, next.key)
			s.dirty.Uniques[next.key] = nil
		}
	}
}

// A uniqueKeyExpiry records when to release a unique key that a finished run still
// holds. The record is stale if the key has been acquired again since.
type uniqueKeyExpiry struct {
	until int64 // ns elapsed
	key   string
}

type expiryHeap []uniqueKeyExpiry

func (l expiryHeap) Len() int           { return len(l) }
func (l expiryHeap) Less(i, j int) bool { return l[i].until < l[j].until }
func (l expiryHeap) Swap(i, j int)      { l[i], l[j] = l[j], l[i] }

func (l *expiryHeap) Push(x any) { *l = append(*l, x.(uniqueKeyExpiry)) }

func (l *expiryHeap) Pop() any {
	last := (*l)[len(*l)-1]
	(*l)[len(*l)-1] = uniqueKeyExpiry{}
	*l = (*l)[:len(*l)-1]
	return last
}

func uniqueKey(task, key string) string { return task + "\x00" + key }

func (r *Run) uniqueKey() string { return uniqueKey(r.Spec.Task, r.Spec.ScopeUnique(r.More.Unique)) }

// ScopeUnique returns a unique key, prefixed with the tenant if UniquePerTenant is set.
func (s *Spec) ScopeUnique(key string) string {
	if s.UniquePerTenant && key != "" {
		return s.Tenant + "\x00" + key
	}
	return key
}
