package store

import (
	"cmp"
	"hash/maphash"
	"slices"
)

// A concurrencyKeyIndex tracks each concurrency key's active run count and, in ordered queues,
// its run order. Keys may be as numerous as runs, so a key with a single run is
// stored without pointers to spare the garbage collector.
type concurrencyKeyIndex struct {
	seeds [2]maphash.Seed
	heads map[concurrencyKeyHash]concurrencyKeySummary
	rest  map[concurrencyKeyHash][]runSortKey // the runs after the first, sorted
}

// A concurrencyKeyHash is the hash of a concurrency key. With 128 randomly seeded bits, a
// collision is less likely than one between run IDs.
type concurrencyKeyHash [2]uint64

type concurrencyKeySummary struct {
	first  runSortKey // zero if length is 0
	length int32      // ordered runs, including active ones
	active int32
}

// A concurrencyKeyEntry is an editable copy of one concurrency key's run counts.
// Save changes with [concurrencyKeyIndex.put].
type concurrencyKeyEntry struct {
	concurrencyKeySummary
	hash concurrencyKeyHash
}

// A runSortKey orders the runs that share a concurrency key in an ordered queue.
type runSortKey struct {
	position int64
	id       RunID
}

func (k runSortKey) compare(o runSortKey) int {
	return cmp.Or(cmp.Compare(k.position, o.position), k.id.Compare(o.id))
}

// sortKeyOf returns the key that gives run r its place in an ordered queue. Runs sort
// by creation time, then by ID. An old run that joins the queue late must sort behind
// the runs already there, so its OrderOffset is added to its creation time.
func sortKeyOf(r *Run) runSortKey {
	if r.More != nil {
		return runSortKey{r.Created + r.More.OrderOffset, r.ID}
	}
	return runSortKey{r.Created, r.ID}
}

// setPosition sets r's position in its ordered queue, modifying r in place.
func (r *Run) setPosition(position int64) {
	if sortKeyOf(r).position != position {
		r.More = r.cloneMore()
		r.More.OrderOffset = position - r.Created
	}
}

func newConcurrencyKeyIndex() concurrencyKeyIndex {
	return concurrencyKeyIndex{[2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, make(map[concurrencyKeyHash]concurrencyKeySummary), make(map[concurrencyKeyHash][]runSortKey)}
}

func (x *concurrencyKeyIndex) get(key KeyID) concurrencyKeyEntry {
	hash := concurrencyKeyHash{maphash.Comparable(x.seeds[0], key), maphash.Comparable(x.seeds[1], key)}
	return concurrencyKeyEntry{x.heads[hash], hash}
}

func (x *concurrencyKeyIndex) put(k *concurrencyKeyEntry) {
	if k.length == 0 && k.active == 0 {
		delete(x.heads, k.hash)
	} else {
		x.heads[k.hash] = k.concurrencyKeySummary
	}
}

func (x *concurrencyKeyIndex) isNext(key KeyID, run RunID) bool {
	k := x.get(key)
	return k.active == 0 && k.first.id == run
}

// push appends the run with sort key e to the queue of concurrency key k. It
// returns e, increased if necessary to sort after the runs already queued.
func (x *concurrencyKeyIndex) push(k *concurrencyKeyEntry, e runSortKey) runSortKey {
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
func (x *concurrencyKeyIndex) remove(k *concurrencyKeyEntry, e runSortKey) {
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
	if len(rest) == 1 {
		delete(x.rest, k.hash)
	} else {
		x.rest[k.hash] = withoutSortKey(rest, at)
	}
}

// withoutSortKey removes list[at] in place, by moving the shorter side.
func withoutSortKey(list []runSortKey, at int) []runSortKey {
	if at < len(list)/2 {
		copy(list[1:], list[:at])
		return list[1:]
	}
	return slices.Delete(list, at, at+1)
}
