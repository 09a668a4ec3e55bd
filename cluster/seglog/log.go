package seglog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Log is a Raft log and stable store in one directory. It is safe for concurrent
// use. Appends are serialized, but reads and prefix deletions do not block them.
//
// Segments are zero-filled in advance, so an append normally changes no metadata
// and avoids a journal commit. The zeros also distinguish a torn write from
// corruption, which is why segments are deleted rather than recycled.
type Log struct {
	dir      logDirectory
	lock     io.Closer
	meta     manifestStore
	lastID   atomic.Uint64 // of the newest segment
	acked    atomic.Uint64 // last durable index, or 0
	writeErr atomic.Pointer[stickyWriteError]
	closed   atomic.Bool

	deleteMu sync.Mutex // held by DeleteRange and Compact; acquired before writeMu

	writeMu      sync.Mutex      // held during appends; acquired before mu
	buf          []byte          // frame being written
	locations    []entryLocation // entries in buf
	active       *segment        // append target, or nil
	avgFrameSize int64           // moving average of frame sizes, in bytes
	written      int64           // bytes appended since Open or Compact
	prealloc     segmentPreallocator

	scanMu sync.Mutex // held during a deferred scan; acquired before mu

	mu          sync.RWMutex // never held during I/O
	segments    []*segment   // in log order; some may be empty
	first, last uint64       // 0 if there are no entries
}

var (
	_ raft.LogStore          = (*Log)(nil)
	_ raft.StableStore       = (*Log)(nil)
	_ raft.MonotonicLogStore = (*Log)(nil)
	_ io.Closer              = (*Log)(nil)
)

func (l *Log) checkWritable() error {
	if l.closed.Load() {
		return ErrClosed
	}
	if p := l.writeErr.Load(); p != nil {
		return p
	}
	return nil
}

// fail makes all later writes fail with ErrPoisoned, and returns err.
func (l *Log) fail(err error) error {
	l.writeErr.CompareAndSwap(nil, &stickyWriteError{err})
	return err
}

// updateManifest durably updates the manifest, the file that lists the log's segments.
func (l *Log) updateManifest(change func(*manifest)) error {
	if err := l.checkWritable(); err != nil {
		return err
	}

	err := l.meta.commit(change)
	if err != nil && !errors.Is(err, ErrTooLarge) {
		return l.fail(err)
	}
	return err
}

// IsMonotonic implements [raft.MonotonicLogStore]: there are no gaps between entries.
func (l *Log) IsMonotonic() bool { return true }

// FirstIndex implements [raft.LogStore]. It returns 0 for an empty log and
// ErrClosed after Close.
func (l *Log) FirstIndex() (uint64, error) {
	first, _, err := l.bounds()
	return first, err
}

// LastIndex implements [raft.LogStore]. It returns 0 for an empty log and ErrClosed
// after Close.
func (l *Log) LastIndex() (uint64, error) {
	_, last, err := l.bounds()
	return last, err
}

func (l *Log) bounds() (first, last uint64, err error) {
	if l.closed.Load() {
		return 0, 0, ErrClosed
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.first, l.last, nil
}

// Bytes returns the size of the log's entries, in time linear in the number of
// segment files. Disk usage can be up to three segments larger, because of
// preallocated and partly deleted segments.
func (l *Log) Bytes() int64 {
	l.mu.RLock()
	defer l.mu.RUnlock()

	var n int64
	for _, s := range l.segments {
		n += s.bytesFrom(l.first)
	}
	return n
}

// GetLog implements [raft.LogStore] with one checksummed read. The caller owns the
// data. Errors include raft.ErrLogNotFound, CorruptError and ErrClosed.
func (l *Log) GetLog(index uint64, log *raft.Log) error {
	if l.closed.Load() {
		return ErrClosed
	}

	s, loc, ok := l.find(index)
	if !ok {
		return raft.ErrLogNotFound
	}

	if loc == (entryLocation{}) {
		if err := errors.Join(l.ensureScanned(s), s.release()); err != nil {
			return err
		}
		return l.GetLog(index, log)
	}

	err := s.read(loc, index, log)
	return errors.Join(err, s.release())
}

// find locates a log entry. The location is zero if its segment is not scanned yet. The
// caller must release the segment.
func (l *Log) find(index uint64) (*segment, entryLocation, bool) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.last == 0 || index < l.first || index > l.last {
		return nil, entryLocation{}, false
	}

	i := sort.Search(len(l.segments)-1, func(i int) bool { return l.segments[i].last() >= index })
	s := l.segments[i]
	s.acquire()
	if s.unscanned > 0 {
		return s, entryLocation{}, true
	}
	return s, s.locations[index-s.base], true
}

// StoreLog implements [raft.LogStore]; see StoreLogs.
func (l *Log) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements [raft.LogStore]. It blocks until the entries are durable,
// which may include waiting for a new segment. It does not retain its arguments.
//
// It fails with ErrNotNext, ErrTooLarge, ErrPoisoned, ErrClosed or an I/O error,
// and the entries cannot then be read. A failed write or sync poisons the log: later
// writes return ErrPoisoned. Only in that case may the entries appear after reopening.
// Lack of space for a new segment does not poison the log, so the call can be retried.
func (l *Log) StoreLogs(logs []*raft.Log) error {
	l.writeMu.Lock()
	defer l.writeMu.Unlock()

	if err := l.checkWritable(); err != nil || len(logs) == 0 {
		return err
	}
	if err := l.checkContiguous(logs); err != nil {
		return err
	}

	// Errors before the write are safe to retry.
	f, err := l.encode(logs)
	if err != nil {
		return err
	}

	s, skipped, err := l.segmentFor(f.size())
	if err != nil {
		return err
	}

	f.seal(l.buf[:frameHeader+int(f.n)], s)
	l.written += f.size()
	l.avgFrameSize += (f.size() - l.avgFrameSize) / 16
	l.buf = append(l.buf, make([]byte, s.zeroAhead(f.size(), l.avgFrameSize))...)
	if _, err := s.f.WriteAt(l.buf, s.end); err != nil {
		return l.fail(fmt.Errorf("write %s: %w", s.name, err))
	}
	if err := s.f.Sync(); err != nil {
		return l.fail(err)
	}
	l.publish(s, skipped, f)
	return nil
}

func (l *Log) checkContiguous(logs []*raft.Log) error {
	_, last, err := l.bounds()
	if err != nil {
		return err
	}

	want := last + 1
	if last == 0 {
		want = max(logs[0].Index, 1)
	}

	for _, e := range logs {
		if e.Index != want {
			return fmt.Errorf("%w: got index %d, expected %d", ErrNotNext, e.Index, want)
		}
		want++
	}
	return nil
}

// encode serializes logs into l.buf, leaving space for the batch header, and
// records each entry's position in l.locations.
func (l *Log) encode(logs []*raft.Log) (logBatchHeader, error) {
	need := int64(frameHeader)
	for _, e := range logs {
		need += int64(len(e.Data)) + int64(len(e.Extensions)) + maxEntryOverhead
	}
	if pageSize+need+frameHeader > maxSegment {
		return logBatchHeader{}, fmt.Errorf("%w: batch of log entries is %d bytes, limit %d", ErrTooLarge, need, maxFrame)
	}

	l.locations = l.locations[:0]
	b := slices.Grow(l.buf[:0], int(need)+frameHeader)[:frameHeader]
	for _, e := range logs {
		from := len(b)
		b = appendEntry(b, e)
		l.locations = append(l.locations, entryLocation{uint32(from), uint32(len(b) - from), crc32.Checksum(b[from:], castagnoli)})
	}

	body := b[frameHeader:]
	f := logBatchHeader{sum: l.locations[0].sum, n: uint32(len(body)), count: uint32(len(logs)), first: logs[0].Index}
	if f.count > 1 {
		f.sum = crc32.Checksum(body, castagnoli)
	}
	l.buf = append(b, make([]byte, f.size()-int64(len(b)))...)
	return f, nil
}

// segmentFor returns the segment file for an append of size bytes: the active one
// if it has space, or else a preallocated one. skipped lists the preallocated
// segments that were too small.
func (l *Log) segmentFor(size int64) (s *segment, skipped []*segment, err error) {
	if l.active != nil && l.active.end+size <= l.active.size {
		return l.active, nil, nil
	}
	return l.prealloc.take(size)
}

// maxRetainedBuffer is the largest buffer reused between appends.
const maxRetainedBuffer = 8 << 20

// publish makes durable entries visible to readers.
func (l *Log) publish(s *segment, skipped []*segment, f logBatchHeader) {
	last := f.first + uint64(f.count) - 1
	l.acked.Store(last)

	l.mu.Lock()
	for _, e := range skipped {
		e.base = f.first
	}
	if s != l.active {
		s.base = f.first
		l.segments = append(append(l.segments, skipped...), s)
		l.active = s
	}

	for _, loc := range l.locations {
		loc.off += uint32(s.end)
		s.locations = append(s.locations, loc)
	}

	l.last = last
	if l.first == 0 {
		l.first = f.first
	}

	l.mu.Unlock()
	s.end += f.size()

	if cap(l.buf) > maxRetainedBuffer {
		l.buf = nil
	}
}

// Close waits for pending writes and unlocks the directory. It is idempotent. It
// records the last index, so the next Open cannot mistake corruption of the last
// entries for a torn write.
func (l *Log) Close() error {
	l.deleteMu.Lock()
	defer l.deleteMu.Unlock()
	l.writeMu.Lock()
	defer l.writeMu.Unlock()

	if l.closed.Load() {
		return nil
	}

	errs := []error{l.prealloc.stop()}
	if l.writeErr.Load() == nil && l.acked.Load() != l.meta.current.Load().minLast {
		errs = append(errs, l.updateManifest(func(f *manifest) { f.minLast = l.acked.Load() }))
	}

	l.closed.Store(true)
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.segments {
		errs = append(errs, s.release())
	}
	l.segments, l.first, l.last = nil, 0, 0

	l.meta.mu.Lock()
	defer l.meta.mu.Unlock()
	return errors.Join(append(errs, l.meta.file.f.Close(), l.lock.Close())...)
}
