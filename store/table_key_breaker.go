package store

import (
	"fmt"
	"iter"
	"maps"
)

// KeyBreakerSpace is the [Record] namespace that stores tripped circuit breakers, one
// per concurrency key. The record's key is [KeyID.Name]; its data is an encoded [Shut].
const KeyBreakerSpace = "\x01key-breakers"

func (t *queueTable) putKeyBreaker(key KeyID, next Shut) {
	q := t.peek(key.Queue)
	if q.KeyBreaker.Min == 0 || key.Key == "" { // the breaker may have been removed
		return
	}
	if q.KeyBreaker.OnRetryAfter && next.Pause > 0 { // the leader only lets holds expire
		return
	}
	next.Fence = t.meta.Fence
	if current, tripped := q.trippedKeys[key]; tripped {
		next.Fence = current.Fence
	}
	t.setKeyBreaker(q, key, next)
}

func (t *queueTable) setKeyBreaker(q *queueState, key KeyID, next Shut) {
	row := keyBreakerRecord(key, next)
	if next.Pause == 0 {
		q.reset(key)
		t.dirty.Records[row.ID()] = nil
		return
	}
	q.trip(key, next)
	t.dirty.Records[row.ID()] = row
}

func (q *queueState) trip(key KeyID, state Shut) {
	if q.trippedKeys == nil {
		q.trippedKeys = make(map[KeyID]Shut)
	}
	if q.trippedKeys[key].Overdue {
		q.overdueKeys--
	}
	q.trippedKeys[key] = state
	if state.Overdue {
		q.overdueKeys++
	}
}

func (q *queueState) reset(key KeyID) {
	if q.trippedKeys[key].Overdue {
		q.overdueKeys--
	}
	delete(q.trippedKeys, key)
}

func (q *queueState) keyBreaker(r *Run) Shut {
	if len(q.trippedKeys) == 0 {
		return Shut{}
	}
	return q.trippedKeys[r.KeyID()]
}

func (t *queueTable) resetKeyBreakers(q *queueState) {
	for key := range q.trippedKeys { // order does not matter
		t.setKeyBreaker(q, key, Shut{})
	}
}

func (t *queueTable) loadKeyBreaker(r *Record) error {
	var state Shut
	if _, err := state.UnmarshalMsg(r.Data); err != nil {
		return fmt.Errorf("%w: circuit breaker of key %q: %v", ErrFormat, r.Key, err)
	}
	key := KeyNamed(r.Key)
	t.ensure(key.Queue).trip(key, state)
	return nil
}

func keyBreakerRecord(key KeyID, state Shut) *Record {
	data := mustEncode(state.MarshalMsg(nil))
	return &Record{Space: KeyBreakerSpace, Key: key.Name(), Data: data}
}

func (t *queueTable) keyBreakerRecords() (all []*Record) {
	for q := range t.states() { // order does not matter
		for key, state := range q.trippedKeys { // order does not matter
			all = append(all, keyBreakerRecord(key, state))
		}
	}
	return all
}

// KeyBreaker returns a concurrency key's circuit breaker state, zero unless it has tripped.
func (t *queueTable) KeyBreaker(key KeyID) Shut { return t.peek(key.Queue).trippedKeys[key] }

// TrippedKeys yields a queue's concurrency keys with a tripped breaker, in no order.
func (t *queueTable) TrippedKeys(queue string) iter.Seq[KeyID] {
	return maps.Keys(t.peek(queue).trippedKeys)
}
