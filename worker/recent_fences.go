package worker

// recentFencingTokens stores the fencing tokens of recently finished attempts, to
// detect late duplicate assignments. Tokens are nearly consecutive, so they index
// the array modulo its size.
type recentFencingTokens struct {
	fences [1 << 15]uint64 // 0 is never a valid fence
}

func (s *recentFencingTokens) add(fence uint64)      { s.fences[fence&(1<<15-1)] = fence }
func (s *recentFencingTokens) has(fence uint64) bool { return s.fences[fence&(1<<15-1)] == fence }
