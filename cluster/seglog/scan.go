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
	s     *segment
	mem   *scanBuffers
	b     []byte // the whole file
	next  uint64 // expected first index of the next frame, or 0 for any
	limit uint64 // last index to scan, or 0 for no limit

	last int64 // offset of the last frame, or 0
	torn bool  // a torn write follows the last frame
}

func (c *segmentScanner) corrupt(off int64, format string, args ...any) error {
	return &CorruptError{c.s.name, off, fmt.Sprintf(format, args...)}
}

// load reads the segment into buf, growing it if needed, scans it and returns the
// buffer. It first checks for an empty segment with small reads, which avoids the
// page faults of a full-size buffer.
func (c *segmentScanner) load(buf []byte) ([]byte, error) {
	buf, err := c.mem.atLeast(buf, windowSize)
	if err != nil {
		return nil, err
	}
	blank, err := c.blank(buf[:windowSize])
	if err != nil || blank {
		c.s.end = pageSize
		return buf, err
	}

	if buf, err = c.mem.atLeast(buf, c.s.size); err != nil {
		return nil, err
	}
	c.b = buf[:c.s.size]
	if err := c.read(c.b, 0); err != nil {
		return buf, err
	}
	return buf, c.run()
}

const windowSize = 256 << 10

// scanBuffers tracks the off-heap buffers used by Open. Reading two segments on the
// Go heap would permanently grow it by 128 MiB or more.
type scanBuffers [][]byte

// atLeast returns b, or a new buffer if its capacity is below n.
func (m *scanBuffers) atLeast(b []byte, n int64) ([]byte, error) {
	if int64(cap(b)) >= n {
		return b, nil
	}

	b, err := allocate(n)
	if err != nil {
		return nil, fmt.Errorf("allocate segment buffer: %w", err)
	}
	*m = append(*m, b)
	return b, nil
}

// free releases all buffers, invalidating their contents.
func (m *scanBuffers) free() {
	for _, b := range *m {
		free(b)
	}
	*m = nil
}

// blank reports whether the segment is all zeros after its header.
func (c *segmentScanner) blank(window []byte) (bool, error) {
	for off := int64(pageSize); off < c.s.size; off += int64(len(window)) {
		part := window[:min(int64(len(window)), c.s.size-off)]
		if err := c.read(part, off); err != nil || !allZero(part) {
			return false, err
		}
	}
	return true, nil
}

func (c *segmentScanner) read(b []byte, off int64) error {
	if _, err := c.s.f.ReadAt(b, off); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %s: %w", c.s.name, err)
	}
	return nil
}

// run indexes the log entries in the segment file, or returns a CorruptError.
func (c *segmentScanner) run() error {
	off := int64(pageSize)
	for off+frameHeader <= c.s.size && (c.limit == 0 || c.next <= c.limit) {
		f, ok := parseFrame(c.b[off:], c.s.salt, off)
		if !ok {
			break
		}
		if c.next != 0 && f.first != c.next {
			return c.corrupt(off, "frame begins with entry %d instead of %d", f.first, c.next)
		}

		whole, err := c.frame(&f, off)
		if err != nil {
			return err
		}
		if !whole {
			c.torn, c.s.end = true, off
			return nil
		}

		c.last = off
		off += f.size()
	}

	c.s.end = off
	if c.limit != 0 {
		if c.next != c.limit+1 {
			return c.corrupt(off, "entries up to %d are missing", c.limit)
		}
		return nil
	}
	return c.tail(off)
}

// frame indexes the batch of log entries at file offset off. It returns false if
// the batch was only partly written.
func (c *segmentScanner) frame(f *batchFrame, off int64) (whole bool, err error) {
	end := off + frameHeader + int64(f.n)
	body := c.b[off+frameHeader : end]
	if crc32.Checksum(body, castagnoli) != f.sum {
		return false, c.checkTorn(f, off)
	}

	if len(c.s.spans) == 0 {
		c.s.base = f.first
	}

	var l raft.Log
	for i := range uint64(f.count) {
		rest, err := decodeEntry(body, f.first+i, &l)
		if err != nil {
			return false, c.corrupt(end-int64(len(body)), "%v", err)
		}
		if c.limit == 0 || f.first+i <= c.limit {
			n := len(body) - len(rest)
			sum := f.sum
			if f.count > 1 {
				sum = crc32.Checksum(body[:n], castagnoli)
			}
			c.s.spans = append(c.s.spans, entryLocation{uint32(end) - uint32(len(body)), uint32(n), sum})
			c.next = f.first + i + 1
		}
		body = rest
	}

	if len(body) > 0 {
		return false, c.corrupt(end-int64(len(body)), "frame has trailing bytes after its last log entry")
	}
	return true, nil
}

// checkTorn decides why a batch of log entries has a bad checksum. It returns nil
// for a write interrupted by a crash, and a CorruptError otherwise. An interrupted
// batch is the last in its file and has sectors that are unexpectedly still zero.
func (c *segmentScanner) checkTorn(f *batchFrame, off int64) error {
	if later, ok := c.frameAfter(off + frameHeader); ok {
		return c.corrupt(off, "corrupt frame in the middle of the log: another frame follows at byte %d", later)
	}
	if c.limit != 0 || countZeros(c.b[off:off+frameHeader+int64(f.n)], off) <= f.zeros {
		return c.corrupt(off, "checksum mismatch in a completely written frame")
	}
	return nil
}

// tail checks the rest of a segment file, from the end of the last valid batch at
// off. It returns a CorruptError unless the bytes are zeros or a torn write.
func (c *segmentScanner) tail(off int64) error {
	rest := c.b[off:]
	if allZero(rest) {
		return nil
	}
	if len(rest) >= frameHeader && !allZero(rest[:frameHeader]) {
		return c.corrupt(off, "corrupt frame header")
	}
	if later, ok := c.frameAfter(off); ok {
		return c.corrupt(off, "frame is missing, but a later frame starts at byte %d", later)
	}
	c.torn = true
	return nil
}

// frameAfter returns the file offset of the first valid batch header at or after
// off. Each batch is synced before the next is written, so finding a header proves
// that no earlier batch is a torn write.
func (c *segmentScanner) frameAfter(off int64) (int64, bool) {
	for ; off+frameHeader <= c.s.size; off += frameHeader {
		if _, ok := parseFrame(c.b[off:], c.s.salt, off); ok {
			return off, true
		}
	}
	return 0, false
}

// repairTail zeroes a torn write. It also rewrites the last batch of entries, which
// may exist only in the page cache if its sync failed.
func (c *segmentScanner) repairTail() error {
	if c.torn {
		end := c.s.size
		for end > c.s.end && c.b[end-1] == 0 {
			end--
		}
		clear(c.b[c.s.end:end])
		if err := c.rewrite(c.s.end, end); err != nil {
			return err
		}
	}

	if c.last != 0 {
		if err := c.rewrite(c.last, c.s.end); err != nil {
			return err
		}
	}

	if !c.torn && c.last == 0 {
		return nil
	}
	return c.s.f.Sync()
}

func (c *segmentScanner) rewrite(from, to int64) error {
	if _, err := c.s.f.WriteAt(c.b[from:to], from); err != nil {
		return fmt.Errorf("repair %s: %w", c.s.name, err)
	}
	return nil
}
