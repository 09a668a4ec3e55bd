package schedtable

import "hash/maphash"

// An idIndex is a hash table of schedules by ID, with linear probing. It is sharded, and
// keeps the hashes, so that growing takes little time and reads no ID.
type idIndex struct {
	seed   maphash.Seed
	shards [256]idShard
}

type idShard struct {
	entries []idEntry // at most 7/8 are used
	used    int
}

type idEntry struct {
	hash uint32
	ref  Ref // 0 if unused
}

func (x *idIndex) shard(hash uint64) *idShard { return &x.shards[hash>>56] }

func (s *idShard) home(hash uint32) int { return int(uint64(hash) * uint64(len(s.entries)) >> 32) }

func (s *idShard) next(i int) int {
	if i+1 == len(s.entries) {
		return 0
	}
	return i + 1
}

func (x *idIndex) find(hash uint64, matches func(Ref) bool) Ref {
	s := x.shard(hash)
	if s.used == 0 {
		return 0
	}
	for i := s.home(uint32(hash)); s.entries[i].ref != 0; i = s.next(i) {
		if e := s.entries[i]; e.hash == uint32(hash) && matches(e.ref) {
			return e.ref
		}
	}
	return 0
}

func (x *idIndex) add(hash uint64, r Ref) {
	s := x.shard(hash)
	s.used++
	if s.used*8 > len(s.entries)*7 {
		s.resize()
	}
	s.put(idEntry{uint32(hash), r})
}

func (s *idShard) put(e idEntry) {
	i := s.home(e.hash)
	for s.entries[i].ref != 0 {
		i = s.next(i)
	}
	s.entries[i] = e
}

func (s *idShard) resize() {
	old := s.entries
	s.entries = make([]idEntry, s.used*3/2+2)
	for _, e := range old {
		if e.ref != 0 {
			s.put(e)
		}
	}
}

func (x *idIndex) remove(hash uint64, r Ref) {
	s := x.shard(hash)
	gap := s.home(uint32(hash))
	for s.entries[gap].ref != r {
		gap = s.next(gap)
	}

	// A search ends at an unused entry, so those after the gap must be placed again.
	s.entries[gap] = idEntry{}
	for i := s.next(gap); s.entries[i].ref != 0; i = s.next(i) {
		e := s.entries[i]
		s.entries[i] = idEntry{}
		s.put(e)
	}

	s.used--
	if s.used < len(s.entries)/4 {
		s.resize()
	}
}
