package worker

import "hash/maphash"

// recentFencingTokens stores the leases of recently finished attempts, to detect late
// duplicate assignments. Tokens are nearly consecutive, so they index the array modulo
// its size. An entry hashes the run too, because a cluster that starts over with an
// empty state issues the same tokens again.
type recentFencingTokens struct {
	hashes [1 << 15]uint64
}

var leaseSeed = maphash.MakeSeed()

func (s *recentFencingTokens) add(l Lease) {
	s.hashes[l.Fence&(1<<15-1)] = maphash.Comparable(leaseSeed, l)
}

func (s *recentFencingTokens) has(l Lease) bool {
	return s.hashes[l.Fence&(1<<15-1)] == maphash.Comparable(leaseSeed, l)
}
