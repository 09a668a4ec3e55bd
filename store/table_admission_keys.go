package store

import (
	"cmp"
	"hash/maphash"
	"slices"
)

// A keyIndex tracks each concurrency key's active run count and, in ordered queues,
// its run order. Keys may be as numerous as runs, so a key with a single run is
// stored without pointers to spare the garbage collector.
type keyIndex struct {
	seeds [2]maphash.Seed
	heads map[keyHash]keyStateHeader
	rest  map[keyHash][]runSortKey // the runs after the first, sorted
}

// A keyHash is the hash of a concurrency key. With 128 randomly seeded bits, a
// collision is less likely than one between run IDs.
type keyHash [2]uint64

// A keyStateHeader holds a concurrency key's run counts and its first run.
type keyStateHeader struct {
	first  runSortKey // zero if length is 0
	length int32      // ordered runs, including active ones
	active int32
}

// A keyIndexEntry is a copy of a concurrency key's run counts; [keyIndex.put] stores it.
type keyIndexEntry struct {
	keyStateHeader
	hash keyHash
}

// A runSortKey is a run's position among those with its key in an ordered queue.
type runSortKey struct {
	position int64
	id       RunID
}

func (e runSortKey) compare(o runSortKey) int {
	return cmp.Or(cmp.Compare(e.position, o.position), e.id.Compare(o.id))
}

// orderOf returns a run's position in an ordered queue: its creation time and ID,
// plus a stored offset in the rare case that these disagree with the log order.
func orderOf(r *Run) runSortKey {
	if r.More != nil {
		return runSortKey{r.Created + r.More.OrderOffset, r.ID}
	}
	return runSortKey{r.Created, r.ID}
}

// setPosition sets r's position in its ordered queue, modifying r in place.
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

// isNext reports whether a run is first for its concurrency key, with none active.
func (x *keyIndex) isNext(key KeyID, run RunID) bool {
	k := x.get(key)
	return k.active == 0 && k.first.id == run
}

// push queues run e for concurrency key k and returns it, adjusted if needed to sort last.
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

// remove removes run e from its concurrency key's queue, in O(distance to the nearer end).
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
