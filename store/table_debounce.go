package store

import (
	"encoding/binary"
	"hash/maphash"
	"time"
)

// debounceIndex maps debounce keys to their live runs. It holds no pointers, so the
// garbage collector does not scan it.
type debounceIndex struct {
	seeds [2]maphash.Seed
	byKey map[debounceKeyHash]debouncedRuns
}

// A debounceKeyHash identifies a debounce key within its task, queue and tenant. With
// 128 randomly seeded bits, collisions are negligible.
type debounceKeyHash [2]uint64

// debouncedRuns holds a debounce key's current run and the one queued behind it, if any.
type debouncedRuns struct{ current, followUp RunID }

func newDebounceIndex() debounceIndex {
	return debounceIndex{[2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, make(map[debounceKeyHash]debouncedRuns)}
}

// appendDebounceKey appends key, scoped to its task, queue and tenant, to b. The
// result never collides with a [uniqueKey].
func appendDebounceKey(b []byte, spec *Spec, key string) []byte {
	b = append(append(b, spec.Task...), 2)
	b = append(append(b, spec.Queue...), 0)
	b = append(append(b, spec.Tenant...), 0)
	return append(b, key...)
}

func (x *debounceIndex) hash(spec *Spec, key string) debounceKeyHash {
	b := appendDebounceKey(make([]byte, 0, 128), spec, key)
	return debounceKeyHash{maphash.Bytes(x.seeds[0], b), maphash.Bytes(x.seeds[1], b)}
}

func (x *debounceIndex) get(spec *Spec, key string) debouncedRuns { return x.byKey[x.hash(spec, key)] }

// load indexes a debounced run read from disk. Runs may be loaded in any order.
func (x *debounceIndex) load(r *Run) {
	d := r.More.Debounce
	h := x.hash(r.Spec, d.Key)
	if d.Behind.IsZero() {
		x.byKey[h] = debouncedRuns{r.ID, x.byKey[h].followUp}
	} else {
		x.byKey[h] = debouncedRuns{d.Behind, r.ID}
	}
}

// add indexes a run under its debounce key. If the key already has a current run, the
// new one is queued behind it, and add returns the current run's ID.
func (x *debounceIndex) add(spec *Spec, key string, id RunID) (behind RunID) {
	h := x.hash(spec, key)
	if behind = x.byKey[h].current; behind.IsZero() {
		x.byKey[h] = debouncedRuns{current: id}
	} else {
		x.byKey[h] = debouncedRuns{behind, id}
	}
	return behind
}

// remove takes run r out of the index. It returns the ID of the run queued behind r for
// the same debounce key, or zero. That run normally takes r's place. However, a
// workflow can end by handing over to a new run, whose ID is passed as successor. The
// successor then takes r's place, and the returned run stays queued.
func (x *debounceIndex) remove(r *Run, successor RunID) (followUp RunID) {
	h := x.hash(r.Spec, r.More.Debounce.Key)
	runs := x.byKey[h]
	switch {
	case r.ID == runs.followUp:
		x.byKey[h] = debouncedRuns{current: runs.current}
		return RunID{}
	case !successor.IsZero():
		x.byKey[h] = debouncedRuns{successor, runs.followUp}
	case !runs.followUp.IsZero():
		x.byKey[h] = debouncedRuns{current: runs.followUp}
	default:
		delete(x.byKey, h)
	}
	return runs.followUp
}

// A watermark records the newest enqueue request for a debounce key. Requests relayed
// from a database outbox table can arrive out of order, and the watermark keeps an
// older one from overwriting newer input. These durations, in ns, set how long a
// watermark is kept and how far in the future it may be.
const (
	watermarkLifetime = int64(24 * time.Hour) // minimum, since the key's last call
	watermarkSlack    = int64(time.Hour)      // added so that few calls have to move the expiry

	// maxCallSkew keeps a call with a far-future timestamp from outranking all later ones.
	maxCallSkew = int64(time.Minute)
)

// relayRank returns a sort key that orders debounced enqueue requests from a database
// outbox by their timestamp micros (Unix microseconds), then by id. The key has type
// RunID only so that [uniqueKeyTable] can store it.
func relayRank(micros int64, id RunID) (rank RunID) {
	// Leave the UUID version bits zero, so that the key never equals a real run's ID.
	// The table does not expire an entry while the run with that ID is unfinished.
	binary.BigEndian.PutUint64(rank[:8], uint64(micros)>>12<<16|uint64(micros)&0xfff)
	copy(rank[8:], id[:8])
	return rank
}

// watermark returns the sort key ([relayRank]) of the newest enqueue request recorded
// by raiseWatermark for a debounce key, or zero if there is none.
func (t *uniqueKeyTable) watermark(spec *Spec, key string) RunID {
	if u := t.byKey[string(appendDebounceKey(nil, spec, key))]; u != nil {
		return u.Holder
	}
	return RunID{}
}

// raiseWatermark records enqueue request n as the newest for its debounce key, so that
// older requests that arrive later cannot overwrite its input. It does nothing if a
// newer one is recorded, or if n is dated more than [maxCallSkew] in the future.
func (t *uniqueKeyTable) raiseWatermark(spec *Spec, n *NewRun) {
	d := n.Debounce
	rank := relayRank(d.Written, n.ID)
	if rank.Compare(t.watermark(spec, d.Key)) <= 0 || d.Written > (t.meta.Wall+maxCallSkew)/int64(time.Microsecond) {
		return
	}

	u := &Unique{Key: string(appendDebounceKey(nil, spec, d.Key)), Holder: rank}
	if old := t.byKey[u.Key]; old != nil && old.Until >= t.after(watermarkLifetime) {
		u.Until = old.Until
	} else {
		u.Until = t.after(watermarkLifetime + watermarkSlack)
		t.scheduleExpiry(u)
	}
	t.byKey[u.Key], t.dirty.Uniques[u.Key] = u, u
}
