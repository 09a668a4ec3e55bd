package seglog

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
)

// Compact removes the bytes of a deleted prefix from the log's files, by rewriting the
// one segment that still has some. It also releases preallocated space that is large
// compared with what was written since the previous call. Appends and reads continue
// meanwhile, but DeleteRange waits.
//
// It fails with ErrPoisoned, ErrClosed, a CorruptError or an I/O error. The entries are
// unchanged in any case, and the call can be repeated.
func (l *Log) Compact() error {
	l.deleteMu.Lock()
	defer l.deleteMu.Unlock()
	if err := l.checkWritable(); err != nil {
		return err
	}

	head, first, err := l.sealHead()
	if head == nil || err != nil {
		return err
	}
	if err := l.ensureScanned(head); err != nil {
		return err
	}
	s, err := l.copyFrom(head, first)
	if err != nil {
		return err
	}

	err = l.updateManifest(func(m *manifest) {
		m.segments[slices.IndexFunc(m.segments, func(listed manifestSegment) bool { return listed.id == head.id })] = manifestSegment{id: s.id}
		m.nextID, m.minLast = max(m.nextID, s.id+1), l.acked.Load()
	})
	if err != nil {
		return errors.Join(err, s.release()) // the manifest may list the file, so keep it
	}

	l.mu.Lock()
	l.segments[0] = s
	l.mu.Unlock()
	return l.unlink([]*segment{head})
}

// sealHead returns the first segment if it begins with deleted entries, and the log's
// first index. Nothing is appended to that segment afterward.
func (l *Log) sealHead() (head *segment, first uint64, err error) {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()

	l.mu.RLock()
	if first = l.first; len(l.segments) > 0 && l.segments[0].base < first {
		head = l.segments[0]
	}
	l.mu.RUnlock()
	if head == l.active {
		l.active = nil
	}

	oversized := l.prealloc.resize(max(l.written, l.Bytes()))
	l.written = 0
	if len(oversized) > 0 {
		if err = l.updateManifest(func(m *manifest) { m.drop(oversized) }); err != nil {
			l.prealloc.queue = append(l.prealloc.queue, oversized...) // so that Close releases them
			return nil, 0, err
		}
		err = l.unlink(oversized)
	}
	l.prealloc.requestNext()
	return head, first, err
}

// copyFrameBytes is the size at which a compaction ends a frame and syncs it.
const copyFrameBytes = 1 << 20

// copyFrom durably writes the entries of old from index first on to a new segment file
// without free space. The caller must add it to the manifest.
func (l *Log) copyFrom(old *segment, first uint64) (s *segment, err error) {
	id := l.nextID()
	f, err := l.dir.Create(segmentName(id))
	if err != nil {
		return nil, fmt.Errorf("create segment: %w", err)
	}
	s = newSegment(id, newSalt(), 0, f)
	s.base = first

	for rest := old.locations[first-old.base:]; len(rest) > 0 && err == nil; {
		var n int
		n, err = s.copyFrame(old, rest)
		rest = rest[n:]
	}
	if err == nil {
		s.size = roundUp(s.end, pageSize)
		_, err = f.WriteAt(make([]byte, s.size-s.end), s.end)
	}
	if err == nil {
		_, err = f.WriteAt(s.header(), 0)
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = l.dir.Sync()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("compact segment %s: %w", old.name, err), f.Close(), l.dir.Remove(s.name))
	}
	return s, nil
}

// copyFrame appends the first n of the given entries of old to s, as one frame.
func (s *segment) copyFrame(old *segment, entries []entryLocation) (n int, err error) {
	first := s.last() + 1
	b := make([]byte, frameHeader)
	for ; n < len(entries) && len(b) < copyFrameBytes; n++ {
		loc := entries[n]
		entry, err := old.readEncoded(loc, s.last()+1)
		if err != nil {
			return n, err
		}
		loc.off = uint32(s.end) + uint32(len(b))
		s.locations, b = append(s.locations, loc), append(b, entry...)
	}

	f := logBatchHeader{sum: crc32.Checksum(b[frameHeader:], castagnoli), n: uint32(len(b) - frameHeader), count: uint32(n), first: first}
	f.seal(b, s)
	if _, err := s.f.WriteAt(append(b, make([]byte, f.size()-int64(len(b)))...), s.end); err != nil {
		return n, err
	}
	s.end += f.size()
	return n, s.f.Sync()
}

func newSalt() uint64 {
	var salt [8]byte
	_, _ = rand.Read(salt[:]) // never fails
	return binary.LittleEndian.Uint64(salt[:]) | 1<<63
}
