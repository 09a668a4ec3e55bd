package store

import (
	"cmp"
	"hash/maphash"
	"slices"
)

// A keyIndex holds each key's number of active runs and, in ordered queues, its
// runs in order. There may be a key per pending run, so a key with one run has no
// pointer for the garbage collector to follow.
type keyIndex struct {
	seeds [2]maphash.Seed
	heads map[keyHash]keyStateHeader
	rest  map[keyHash][]runSortKey // the runs after the first, sorted
}

// A keyHash identifies a key. With 128 randomly seeded bits, a collision is less
// likely than one between run IDs.
type keyHash [2]uint64

// A keyStateHeader is the fixed-size part of a key's state.
type keyStateHeader struct {
	first  runSortKey // zero if length is 0
	length int32      // ordered runs, including active ones
	active int32
}

// A keyIndexEntry is a copy of a key's state. Store changes with [keyIndex.put].
type keyIndexEntry struct {
	keyStateHeader
	hash keyHash
}

// A runSortKey is a run's sort key among the runs of an ordered key.
type runSortKey struct {
	position int64
	id       RunID
}

func (e runSortKey) compare(o runSortKey) int {
	return cmp.Or(cmp.Compare(e.position, o.position), e.id.Compare(o.id))
}

// orderOf returns a run's sort key. Creation time and ID nearly always follow the
// log order, so a position is stored only where they do not.
func orderOf(r *Run) runSortKey {
	if r.More != nil {
		return runSortKey{r.Created + r.More.OrderOffset, r.ID}
	}
	return runSortKey{r.Created, r.ID}
}

// setPosition modifies r in place.
func (r *Run) setPosition(position int64) {
	if orderOf(r).position != position {
		r.More = r.more()
		r.More.OrderOffset = position - r.Created
	}
}

func newKeyIndex() keyIndex {
	return keyIndex{[2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, make(map[keyHash]keyStateHeader), make(map[keyHash][]runSortKey)}
}

func (x *keyIndex) get(key KeyID) keyIndexEntry {
	hash := keyHash{maphash.Comparable(x.seeds[0], key), maphash.Comparable(x.seeds[1], key)}
	return keyIndexEntry{x.heads[hash], hash}
}

func (x *keyIndex) put(k *keyIndexEntry) {
	if k.length == 0 && k.active == 0 {
		delete(x.heads, k.hash)
	} else {
		x.heads[k.hash] = k.keyStateHeader
	}
}

// isNext reports whether a run is the first of a key that has no active run.
func (x *keyIndex) isNext(key KeyID, run RunID) bool {
	k := x.get(key)
	return k.active == 0 && k.first.id == run
}

// push appends e and returns it, with a higher position if it did not sort last.
func (x *keyIndex) push(k *keyIndexEntry, e runSortKey) runSortKey {
	if k.length++; k.length == 1 {
		k.first = e
		return e
	}
	last, rest := k.first, x.rest[k.hash]
	if len(rest) > 0 {
		last = rest[len(rest)-1]
	}
	if e.compare(last) < 0 {
		e.position = last.position + 1
	}
	x.rest[k.hash] = append(rest, e)
	return e
}

// remove removes e, in time proportional to its distance from the nearer end.
func (x *keyIndex) remove(k *keyIndexEntry, e runSortKey) {
	if k.length--; k.length == 0 {
		k.first = runSortKey{}
		return
	}

	rest, at := x.rest[k.hash], 0
	if k.first == e {
		k.first = rest[0]
	} else {
		at, _ = slices.BinarySearchFunc(rest, e, runSortKey.compare)
	}
	switch {
	case len(rest) == 1:
		delete(x.rest, k.hash)
	case at < len(rest)/2:
		copy(rest[1:], rest[:at])
		x.rest[k.hash] = rest[1:]
	default:
		x.rest[k.hash] = slices.Delete(rest, at, at+1)
	}
}
