package seglog

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/hashicorp/raft"
)

// segmentScanner indexes and verifies the entries of one log file.
type segmentScanner struct {
	seg   *segment
	mem   *scanBuffers
	b     []byte // the whole file
	next  uint64 // expected first index of the next frame, or 0 for any
	limit uint64 // last index to scan, or 0 for no limit

	lastFrame int64 // offset of the last frame, or 0
	torn      bool  // a torn write follows the last frame
}

func (sc *segmentScanner) corrupt(off int64, format string, args ...any) error {
	return &CorruptError{sc.seg.name, off, fmt.Sprintf(format, args...)}
}

// load reads the segment file into buf, indexes its entries and returns the buffer,
// grown if needed. An empty segment is detected first, with small reads, to avoid
// the page faults of a full-size buffer.
func (sc *segmentScanner) load(buf []byte) ([]byte, error) {
	buf, err := sc.mem.ensureCapacity(buf, windowSize)
	if err != nil {
		return nil, err
	}
	isEmpty, err := sc.isEmpty(buf[:windowSize])
	if err != nil || isEmpty {
		sc.seg.end = pageSize
		return buf, err
	}

	if buf, err = sc.mem.ensureCapacity(buf, sc.seg.size); err != nil {
		return nil, err
	}
	sc.b = buf[:sc.seg.size]
	if err := sc.read(sc.b, 0); err != nil {
		return buf, err
	}
	return buf, sc.scan()
}

const windowSize = 256 << 10

// scanBuffers tracks the off-heap buffers used by Open. Reading two segments on the
// Go heap would permanently grow it by 128 MiB or more.
type scanBuffers [][]byte

func (seg *scanBuffers) ensureCapacity(b []byte, n int64) ([]byte, error) {
	if int64(cap(b)) >= n {
		return b, nil
	}

	b, err := allocate(n)
	if err != nil {
		return nil, fmt.Errorf("allocate segment buffer: %w", err)
	}
	*seg = append(*seg, b)
	return b, nil
}

// free releases all buffers, invalidating their contents.
func (seg *scanBuffers) free() {
	for _, b := range *seg {
		free(b)
	}
	*seg = nil
}

// isEmpty reports whether the segment is all zeros after its header.
func (sc *segmentScanner) isEmpty(window []byte) (bool, error) {
	for off := int64(pageSize); off < sc.seg.size; off += int64(len(window)) {
		part := window[:min(int64(len(window)), sc.seg.size-off)]
		if err := sc.read(part, off); err != nil || !allZero(part) {
			return false, err
		}
	}
	return true, nil
}

func (sc *segmentScanner) read(b []byte, off int64) error {
	if _, err := sc.seg.f.ReadAt(b, off); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", sc.seg.name, err)
	}
	return nil
}

// scan indexes the log entries in the segment file, or returns a CorruptError.
func (sc *segmentScanner) scan() error {
	off := int64(pageSize)
	for off+frameHeader <= sc.seg.size && (sc.limit == 0 || sc.next <= sc.limit) {
		f, ok := parseFrame(sc.b[off:], sc.seg.salt, off)
		if !ok {
			break
		}
		if sc.next != 0 && f.first != sc.next {
			return sc.corrupt(off, "frame begins with entry %d instead of %d", f.first, sc.next)
		}

		complete, err := sc.scanFrame(&f, off)
		if err != nil {
			return err
		}
		if !complete {
			sc.torn, sc.seg.end = true, off
			return nil
		}

		sc.lastFrame = off
		off += f.size()
	}

	sc.seg.end = off
	if sc.limit != 0 {
		if sc.next != sc.limit+1 {
			return sc.corrupt(off, "entries up to %d are missing", sc.limit)
		}
		return nil
	}
	return sc.checkTail(off)
}

// scanFrame indexes the batch of log entries at file offset off. It returns false if
// the batch was only partly written.
func (sc *segmentScanner) scanFrame(f *logBatchHeader, off int64) (complete bool, err error) {
	end := off + frameHeader + int64(f.n)
	body := sc.b[off+frameHeader : end]
	if crc32.Checksum(body, castagnoli) != f.sum {
		return false, sc.checkTorn(f, off)
	}

	if len(sc.seg.locations) == 0 {
		sc.seg.base = f.first
	}

	var l raft.Log
	for i := range uint64(f.count) {
		rest, err := decodeEntry(body, f.first+i, &l)
		if err != nil {
			return false, sc.corrupt(end-int64(len(body)), "%v", err)
		}
		if sc.limit == 0 || f.first+i <= sc.limit {
			n := len(body) - len(rest)
			sum := f.sum
			if f.count > 1 {
				sum = crc32.Checksum(body[:n], castagnoli)
			}
			sc.seg.locations = append(sc.seg.locations, entryLocation{uint32(end) - uint32(len(body)), uint32(n), sum})
			sc.next = f.first + i + 1
		}
		body = rest
	}

	if len(body) > 0 {
		return false, sc.corrupt(end-int64(len(body)), "frame has trailing bytes after its last log entry")
	}
	return true, nil
}

// checkTorn decides why a batch of log entries has a bad checksum. It returns nil
// for a write interrupted by a crash, and a CorruptError otherwise. An interrupted
// batch is the last in its file and has sectors that are unexpectedly still zero.
func (sc *segmentScanner) checkTorn(f *logBatchHeader, off int64) error {
	if later, ok := sc.frameAfter(off + frameHeader); ok {
		return sc.corrupt(off, "corrupt frame in the middle of the log: another frame follows at byte %d", later)
	}
	if sc.limit != 0 || countZeroSectors(sc.b[off:off+frameHeader+int64(f.n)], off) <= f.zeroSectors {
		return sc.corrupt(off, "checksum mismatch in a completely written frame")
	}
	return nil
}

// checkTail checks the rest of a segment file, from the end of the last valid batch at
// off. It returns a CorruptError unless the bytes are zeros or a torn write.
func (sc *segmentScanner) checkTail(off int64) error {
	rest := sc.b[off:]
	if allZero(rest) {
		return nil
	}
	if len(rest) >= frameHeader && !allZero(rest[:frameHeader]) {
		return sc.corrupt(off, "corrupt frame header")
	}
	if later, ok := sc.frameAfter(off); ok {
		return sc.corrupt(off, "frame is missing, but a later frame starts at byte %d", later)
	}
	sc.torn = true
	return nil
}

// frameAfter returns the offset of the first frame (batch of log entries) at or after
// off, or false if there is none. Callers use it to tell corruption from an interrupted
// write. Each frame is synced before the next is written, so a crash can damage only
// the last one. Damage that is followed by another frame must be corruption.
func (sc *segmentScanner) frameAfter(off int64) (int64, bool) {
	for ; off+frameHeader <= sc.seg.size; off += frameHeader {
		if _, ok := parseFrame(sc.b[off:], sc.seg.salt, off); ok {
			return off, true
		}
	}
	return 0, false
}

// repairTail zeroes a torn write at the end of the segment file. It also rewrites the
// last complete batch, which may exist only in the page cache if its sync failed.
func (sc *segmentScanner) repairTail() error {
	if sc.torn {
		end := sc.seg.size
		for end > sc.seg.end && sc.b[end-1] == 0 {
			end--
		}
		clear(sc.b[sc.seg.end:end])
		if err := sc.rewrite(sc.seg.end, end); err != nil {
			return err
		}
	}

	if sc.lastFrame != 0 {
		if err := sc.rewrite(sc.lastFrame, sc.seg.end); err != nil {
			return err
		}
	}

	if !sc.torn && sc.lastFrame == 0 {
		return nil
	}
	return sc.seg.f.Sync()
}

func (sc *segmentScanner) rewrite(from, to int64) error {
	if _, err := sc.seg.f.WriteAt(sc.b[from:to], from); err != nil {
		return fmt.Errorf("repair %s: %w", sc.seg.name, err)
	}
	return nil
}
