package worker

// recentFencingTokens remembers acknowledged attempts, to drop duplicate assignments that
// were in flight. Fences are dense, so a direct-mapped table suffices.
type recentFencingTokens struct {
	fences [1 << 15]uint64 // 0 is never a valid fence
}

func (s *recentFencingTokens) add(fence uint64)      { s.fences[fence&(1<<15-1)] = fence }
func (s *recentFencingTokens) has(fence uint64) bool { return s.fences[fence&(1<<15-1)] == fence }
