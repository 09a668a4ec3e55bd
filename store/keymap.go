package store

import (
	"hash/maphash"
	"iter"
	"strings"
)

// A KeyID is a run's concurrency key, scoped to its queue and tenant. Zero means none.
type KeyID struct{ Queue, Tenant, Key string }

// KeyID returns the run's concurrency key, scoped to its queue and tenant.
func (r *Run) KeyID() KeyID {
	return r.Spec.KeyID(r.Key)
}

// KeyID scopes a concurrency key to the queue and tenant in these run options.
func (s *Spec) KeyID(key string) KeyID {
	if key == "" {
		return KeyID{}
	}
	return KeyID{s.Queue, s.Tenant, key}
}

// Name returns the string under which the concurrency key's rate limiter is stored.
func (k KeyID) Name() string {
	if k.Key == "" {
		return k.Queue
	}
	return k.Queue + "\x00" + k.Tenant + "\x00" + k.Key
}

// KeyNamed parses the "queue\x00tenant\x00key" form that [KeyID.Name] returns. A
// [TenantQueue] name, which starts with NUL, is instead returned whole as the Queue.
func KeyNamed(name string) KeyID {
	if strings.IndexByte(name, 0) <= 0 {
		return KeyID{Queue: name}
	}
	queue, rest, _ := strings.Cut(name, "\x00")
	tenant, key, _ := strings.Cut(rest, "\x00")
	return KeyID{queue, tenant, key}
}

// A KeyMap is a hash map for short-lived state per concurrency key. Most keys come and
// go with a single run, so the map reuses deleted values and accepts precomputed
// hashes. It uses linear probing and is at most half full.
type KeyMap[T any, P keyMapValueConstraint[T]] struct {
	seed  maphash.Seed
	slots []hashTableSlot[T] // length is a power of two
	n     int
	spare []*T // deleted values for reuse
}

type hashTableSlot[T any] struct {
	hash  uint32
	value *T // nil: the slot is free
}

// Keyed must be embedded in the values of a [KeyMap].
type Keyed struct {
	KeyID
	hash uint32
}

func (k *Keyed) keyed() *Keyed { return k }

type keyMapValueConstraint[T any] interface {
	*T
	keyed() *Keyed
}

const (
	initialSlots    = 64
	shrinkThreshold = 1 << 14 // never shrink at or below this size
	maxSpare        = 4096
)

// Len returns the number of keys.
func (m *KeyMap[T, P]) Len() int { return m.n }

// Hash returns a key's nonzero hash, for use with At.
func (m *KeyMap[T, P]) Hash(id KeyID) uint32 {
	if m.slots == nil {
		m.seed, m.slots = maphash.MakeSeed(), make([]hashTableSlot[T], initialSlots)
	}
	return uint32(maphash.Comparable(m.seed, id)) | 1<<31
}

// Get returns a key's value, or nil.
func (m *KeyMap[T, P]) Get(id KeyID) *T {
	if m.n == 0 {
		return nil
	}
	return m.slots[m.find(m.Hash(id), id)].value
}

// At returns a key's value, inserting a zero one if needed. hash must be Hash(id).
func (m *KeyMap[T, P]) At(hash uint32, id KeyID) *T {
	if 2*m.n >= len(m.slots) {
		m.resize(2 * len(m.slots))
	}
	s := &m.slots[m.find(hash, id)]
	if s.value != nil {
		return s.value
	}

	var value *T
	if last := len(m.spare) - 1; last >= 0 {
		value, m.spare = m.spare[last], m.spare[:last]
	} else {
		value = new(T)
	}
	*P(value).keyed() = Keyed{id, hash}
	s.hash, s.value = hash, value
	m.n++
	return value
}

// Delete removes a value, which must be in the map. The value is zeroed and may be
// reused for another key.
func (m *KeyMap[T, P]) Delete(value *T) {
	mask := uint32(len(m.slots) - 1)
	hole := P(value).keyed().hash & mask
	for m.slots[hole].value != value {
		hole = (hole + 1) & mask
	}

	// Shift later entries back, but never before their home slot.
	for at := (hole + 1) & mask; m.slots[at].value != nil; at = (at + 1) & mask {
		if (at-m.slots[at].hash)&mask >= (at-hole)&mask {
			m.slots[hole] = m.slots[at]
			hole = at
		}
	}
	m.slots[hole] = hashTableSlot[T]{}

	var zero T
	if *value = zero; len(m.spare) < maxSpare {
		m.spare = append(m.spare, value)
	}
	if m.n--; len(m.slots) > shrinkThreshold && 16*m.n < len(m.slots) { // shrink after a burst
		m.resize(len(m.slots) / 4)
	}
}

// All yields the values in no order. The map must not change during iteration.
func (m *KeyMap[T, P]) All() iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for i := range m.slots {
			if value := m.slots[i].value; value != nil && !yield(value) {
				return
			}
		}
	}
}

// find returns the hash table index of a key, or the free one where it belongs.
func (m *KeyMap[T, P]) find(hash uint32, id KeyID) uint32 {
	mask := uint32(len(m.slots) - 1)
	for at := hash & mask; ; at = (at + 1) & mask {
		if s := &m.slots[at]; s.value == nil || s.hash == hash && P(s.value).keyed().KeyID == id {
			return at
		}
	}
}

func (m *KeyMap[T, P]) resize(slots int) {
	old, mask := m.slots, uint32(slots-1)
	m.slots = make([]hashTableSlot[T], slots)
	for _, s := range old {
		if s.value == nil {
			continue
		}
		at := s.hash & mask
		for m.slots[at].value != nil {
			at = (at + 1) & mask
		}
		m.slots[at] = s
	}
}
