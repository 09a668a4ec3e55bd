package seglog

import (
	"errors"
	"fmt"
	"slices"
)

// DeleteRange implements [github.com/hashicorp/raft.LogStore]. It durably deletes a
// prefix, a suffix or the whole log. Bounds are inclusive and may extend beyond the log.
//
// Deleting a prefix does not block appends. After deleting a suffix, the next
// append starts a new segment. An empty log accepts any first index.
//
// It fails with ErrMiddle, ErrPoisoned, ErrClosed or an I/O error. A failed unlink
// does not poison the log: the entries are deleted, and the next Open removes the file.
func (l *Log) DeleteRange(lo, hi uint64) error {
	l.deleteMu.Lock()
	defer l.deleteMu.Unlock()
	if err := l.checkWritable(); err != nil {
		return err
	}

	first, last, err := l.bounds()
	switch {
	case err != nil:
		return err
	case last == 0 || lo > hi || hi < first || lo > last:
		return nil
	case lo <= first && hi < last:
		return l.deleteHead(hi + 1)
	}

	// Other deletions move the append position, so exclude writers and check the
	// range again.
	l.writeMu.Lock()
	defer l.writeMu.Unlock()
	if _, last, err = l.bounds(); err != nil {
		return err
	}

	switch {
	case hi < last && lo <= first: // entries were appended meanwhile
		return l.deleteHead(hi + 1)
	case hi < last:
		return fmt.Errorf("%w: cannot delete entries %d..%d from a log with %d..%d", ErrMiddle, lo, hi, first, last)
	case lo <= first:
		return l.deleteAll()
	}
	return l.deleteTail(lo - 1)
}

// deleteHead deletes the entries before index first, which must be in the log.
// The caller holds deleteMu.
func (l *Log) deleteHead(first uint64) error {
	l.mu.RLock()
	count := 0
	for l.segments[count].last() < first {
		count++
	}
	dropped := l.segments[:count:count]
	l.mu.RUnlock()

	err := l.updateManifest(func(m *manifest) {
		m.first, m.minLast = first, l.acked.Load()
		m.drop(dropped)
	})
	if err != nil {
		return err
	}

	l.mu.Lock()
	l.first = first
	l.segments = slices.Clone(l.segments[count:])
	l.mu.Unlock()
	return l.unlink(dropped)
}

// deleteTail deletes the entries after index last, which must be in the log. The
// caller holds deleteMu and writeMu.
func (l *Log) deleteTail(last uint64) error {
	l.mu.RLock()
	keep := len(l.segments)
	for l.segments[keep-1].base > last {
		keep--
	}
	end, dropped := l.segments[keep-1], l.segments[keep:]
	l.mu.RUnlock()

	err := l.updateManifest(func(m *manifest) {
		l.acked.Store(last) // inside commit, so a concurrent one cannot persist the old value
		m.minLast = last
		m.drop(dropped)
		m.truncateSegment(end.id, last)
	})
	if err != nil {
		return err
	}

	l.active = nil // never append over deleted frames

	l.mu.Lock()
	l.last = last
	end.truncate(last)
	l.segments = l.segments[:keep:keep]
	l.mu.Unlock()
	return l.unlink(dropped)
}

// deleteAll empties the log. The caller holds deleteMu and writeMu.
func (l *Log) deleteAll() error {
	l.mu.RLock()
	dropped := l.segments
	l.mu.RUnlock()

	err := l.updateManifest(func(m *manifest) {
		l.acked.Store(0)
		m.first, m.minLast = 0, 0
		m.drop(dropped)
	})
	if err != nil {
		return err
	}

	l.active = nil
	l.mu.Lock()
	l.segments, l.first, l.last = nil, 0, 0
	l.mu.Unlock()
	return l.unlink(dropped)
}

// unlink removes the files of dropped segments. Reads in progress are unaffected.
func (l *Log) unlink(segments []*segment) error {
	if len(segments) == 0 {
		return nil
	}

	var errs []error
	for _, s := range segments {
		errs = append(errs, l.dir.Remove(s.name), s.release())
	}
	return errors.Join(append(errs, l.dir.Sync())...)
}
