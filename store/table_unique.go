package store

import (
	"container/heap"
	"strings"
)

// uniqueKeyTable maps unique keys to their holders. A key is held while its run is
// live, and optionally for some time afterward.
type uniqueKeyTable struct {
	*stateMachineContext
	runs *runTable

	byKey    map[string]*Unique
	expiries uniqueKeyExpiryHeap // keys of finished runs

	debounced debounceIndex
	outcomes  keyOutcomeTable
}

func newUniqueKeyTable(shared *stateMachineContext, r *runTable) *uniqueKeyTable {
	return &uniqueKeyTable{
		stateMachineContext: shared, runs: r, byKey: make(map[string]*Unique), debounced: newDebounceIndex(),
		outcomes: keyOutcomeTable{stateMachineContext: shared, byKey: make(map[keyDigest]keyOutcome)},
	}
}

// load restores a unique key that a finished run still holds.
func (t *uniqueKeyTable) load(u *Unique) {
	t.byKey[u.Key] = u
	t.scheduleExpiry(u)
}

// loadRun indexes the unique and debounce keys of an unfinished run read from disk.
func (t *uniqueKeyTable) loadRun(r *Run) {
	if r.DebounceState() != nil {
		t.debounced.load(r)
	}
	if m := r.More; m != nil && m.Unique != "" {
		key := r.uniqueKey()
		t.byKey[key] = &Unique{Key: key, Holder: r.ID, Until: m.UniqueUntil}
	}
}

// UniqueHolder returns the run that holds a task's unique key at the monotonic time
// elapsed (ns), and whether there is one. key must come from [Spec.ScopeUnique].
func (t *uniqueKeyTable) UniqueHolder(task, key string, elapsed int64) (RunID, bool) {
	u := t.findUnique(task, key)
	if u == nil || t.runs.LiveRun(u.Holder) == nil && u.Until <= elapsed && !t.meta.Leap.Passed(u.Until) {
		return RunID{}, false
	}
	return u.Holder, true
}

// holdsSharedKey reports whether a run of task holds a key without UniquePerTenant. It scans all keys.
func (t *uniqueKeyTable) holdsSharedKey(task string) bool {
	prefix := uniqueKey(task, "")
	for full := range t.byKey { // order does not matter
		key, ofTask := strings.CutPrefix(full, prefix)
		if !ofTask || strings.Contains(key, "\x00") {
			continue
		}
		if _, held := t.UniqueHolder(task, key, t.meta.Elapsed); held {
			return true
		}
	}
	return false
}

// findUnique returns the entry for [uniqueKey], or nil. It allocates only for long keys.
func (t *uniqueKeyTable) findUnique(task, key string) *Unique {
	var buf [128]byte
	return t.byKey[string(appendUniqueKey(buf[:0], task, key))]
}

// acquire makes r the holder of its unique key. It modifies r, so call it before storing.
func (t *uniqueKeyTable) acquire(r *Run) {
	key := r.uniqueKey()
	if r.Spec.UniqueFor > 0 && r.More.UniqueUntil == 0 {
		r.More.UniqueUntil = t.after(r.Spec.UniqueFor)
	}
	if old := t.byKey[key]; old != nil {
		t.dirty.Uniques[key] = nil // a row of an earlier holder, if there was one
	}
	t.byKey[key] = &Unique{Key: key, Holder: r.ID, Until: r.More.UniqueUntil}
}

// release frees the unique key of a run that is finishing. If the run's UniqueFor
// period has not ended, it schedules the key to expire later instead.
func (t *uniqueKeyTable) release(r *Run) {
	if r.More == nil || r.More.Unique == "" {
		return
	}
	r = t.correctFinishing(r)
	u := t.findUnique(r.Spec.Task, r.Spec.ScopeUnique(r.More.Unique))
	if u == nil || u.Holder != r.ID {
		return
	}

	if !t.passed(r.More.UniqueUntil) {
		t.dirty.Uniques[u.Key] = u
		t.scheduleExpiry(u)
		return
	}
	delete(t.byKey, u.Key)
}

func (t *uniqueKeyTable) scheduleExpiry(u *Unique) {
	heap.Push(&t.expiries, uniqueKeyExpiry{u.Until, u.Key})
}

// UniquesOver reports whether any unique key may have expired, so that a [Prune]
// command is worthwhile.
func (t *uniqueKeyTable) UniquesOver() bool {
	return len(t.expiries) > 0 && t.passed(t.expiries[0].until)
}

// deleteExpired deletes expired unique keys, in O(log held keys) each.
func (t *uniqueKeyTable) deleteExpired() {
	for len(t.expiries) > 0 {
		// Drop stale entries regardless of their time. A loaded state lacks them,
		// so letting one block the heap during a leap would make replicas diverge.
		next := t.expiries[0]
		u := t.byKey[next.key]
		current := u != nil && u.Until == next.until && t.runs.LiveRun(u.Holder) == nil
		if current && !t.passed(next.until) {
			return
		}

		heap.Pop(&t.expiries)
		if current {
			delete(t.byKey, next.key)
			t.dirty.Uniques[next.key] = nil
		}
	}
}

// A uniqueKeyExpiry records when to release a unique key that a finished run still
// holds. It becomes stale if the key is acquired again.
type uniqueKeyExpiry struct {
	until int64 // ns elapsed
	key   string
}

type uniqueKeyExpiryHeap []uniqueKeyExpiry

func (h uniqueKeyExpiryHeap) Len() int           { return len(h) }
func (h uniqueKeyExpiryHeap) Less(i, j int) bool { return h[i].until < h[j].until }
func (h uniqueKeyExpiryHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }

func (h *uniqueKeyExpiryHeap) Push(x any) { *h = append(*h, x.(uniqueKeyExpiry)) }

func (h *uniqueKeyExpiryHeap) Pop() any {
	last := (*h)[len(*h)-1]
	(*h)[len(*h)-1] = uniqueKeyExpiry{}
	*h = (*h)[:len(*h)-1]
	return last
}

func uniqueKey(task, key string) string {
	var buf [128]byte
	return string(appendUniqueKey(buf[:0], task, key))
}

func appendUniqueKey(b []byte, task, key string) []byte {
	return append(append(append(b, task...), 0), key...)
}

func (r *Run) uniqueKey() string { return uniqueKey(r.Spec.Task, r.Spec.ScopeUnique(r.More.Unique)) }

// ScopeUnique returns a unique key, prefixed with the tenant if UniquePerTenant is set.
func (s *Spec) ScopeUnique(key string) string {
	if s.UniquePerTenant && key != "" {
		return s.Tenant + "\x00" + key
	}
	return key
}
