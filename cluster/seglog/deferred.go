package seglog

import "fmt"

// deferScan sets the index range of s without reading its entries, and reports whether it
// could. That needs the first entry of the next segment to be durable, at or below floor:
// s then ends just before that entry, and has no torn write.
func deferScan(s, next *segment, limit, floor uint64) (bool, error) {
	base, err := s.firstIndex()
	if err != nil {
		return false, err
	}
	end, err := next.firstIndex()
	if err != nil || base == 0 || end <= base || end > floor || limit != 0 && limit != end-1 {
		return false, err
	}
	s.base, s.unscanned = base, end-base
	return true, nil
}

// firstIndex returns the index in the segment's first frame header, or 0 if that is invalid.
func (s *segment) firstIndex() (uint64, error) {
	if s.size < pageSize+frameHeader {
		return 0, nil
	}
	b := make([]byte, frameHeader)
	if _, err := s.f.ReadAt(b, pageSize); err != nil {
		return 0, fmt.Errorf("read %s: %w", s.name, err)
	}
	f, _ := parseFrameHeader(b, s.salt, pageSize)
	return f.first, nil
}

// ensureScanned verifies and indexes s if Open deferred that. The caller holds a reference
// to s, but not l.mu.
func (l *Log) ensureScanned(s *segment) error {
	l.scanMu.Lock()
	defer l.scanMu.Unlock()

	l.mu.RLock()
	unscanned, base, last := s.unscanned, s.base, s.last()
	l.mu.RUnlock()
	if unscanned == 0 {
		return nil
	}

	var mem scanBuffers
	defer mem.free()
	scanned := newSegment(s.id, s.salt, s.size, s.f)
	scanner := &segmentScanner{seg: scanned, mem: &mem, next: base, limit: last}
	if _, err := scanner.load(nil); err != nil {
		return err
	}
	if uint64(len(scanned.locations)) != unscanned { // the file has been zeroed
		return scanner.corrupt(pageSize, "entries up to %d are missing", last)
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	s.locations, s.unscanned = scanned.locations[:s.unscanned], 0 // a suffix may have been deleted during the scan
	return nil
}
