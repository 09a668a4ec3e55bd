package seglog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// segment is a fixed-size log file: a header page, entry batches, then zeros.
//
//	header:  magic 8 | version 4 | zero 4 | id 8 | salt 8 | size 8 | CRC32C of these 4
type segment struct {
	id   uint64
	salt uint64
	size int64
	name string
	f    fileHandle
	refs atomic.Int32 // references to f, including the log's

	// Used only by the writer.
	end       int64 // append offset
	unwritten int64 // bytes at the end of the file that are allocated but not written

	// Guarded by Log.mu once the segment is in Log.segments.
	base      uint64 // index of locations[0], even if it is empty
	locations []entryLocation
	unscanned uint64 // number of entries while locations is not loaded; see [WithDeferredScan]
}

type entryLocation struct {
	off uint32
	n   uint32
	sum uint32 // CRC32C
}

const (
	segmentMagic  = "ESCSEGM\n"
	segmentHeader = 44
	segmentSuffix = ".seg"
)

func segmentName(id uint64) string { return fmt.Sprintf("%016x%s", id, segmentSuffix) }

func isSegment(name string) bool { return strings.HasSuffix(name, segmentSuffix) }

func newSegment(id, salt uint64, size int64, f fileHandle) *segment {
	s := &segment{id: id, salt: salt, size: size, name: segmentName(id), f: f, end: pageSize}
	s.refs.Store(1)
	return s
}

func (s *segment) header() []byte {
	b := append(make([]byte, 0, segmentHeader), segmentMagic...)
	b = binary.LittleEndian.AppendUint32(b, formatVersion)
	b = binary.LittleEndian.AppendUint32(b, 0)
	b = binary.LittleEndian.AppendUint64(b, s.id)
	b = binary.LittleEndian.AppendUint64(b, s.salt)
	b = binary.LittleEndian.AppendUint64(b, uint64(s.size))
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func openSegment(dir logDirectory, id uint64) (*segment, error) {
	f, err := dir.Open(segmentName(id))
	if err != nil {
		return nil, err
	}
	s, err := readSegment(f, id)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return s, nil
}

func readSegment(f fileHandle, id uint64) (*segment, error) {
	name := segmentName(id)
	size, err := f.Size()
	if err != nil {
		return nil, fmt.Errorf("stat segment %s: %w", name, err)
	}
	if size < pageSize {
		return nil, &CorruptError{name, size, "file is truncated"}
	}

	b := make([]byte, segmentHeader)
	if _, err := f.ReadAt(b, 0); err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	if string(b[:8]) != segmentMagic || crc32.Checksum(b[:40], castagnoli) != binary.LittleEndian.Uint32(b[40:]) {
		return nil, &CorruptError{name, 0, "corrupt segment header"}
	}

	if v := binary.LittleEndian.Uint32(b[8:]); v != formatVersion {
		return nil, &VersionError{name, v}
	}
	if got := binary.LittleEndian.Uint64(b[16:]); got != id {
		return nil, &CorruptError{name, 16, fmt.Sprintf("segment header has unexpected segment ID %d", got)}
	}
	if want := int64(binary.LittleEndian.Uint64(b[32:])); want != size {
		return nil, &CorruptError{name, min(size, want), fmt.Sprintf("file has %d bytes, expected %d", size, want)}
	}
	return newSegment(id, binary.LittleEndian.Uint64(b[24:]), size, f), nil
}

// These sizes control how the log zeroes file space before using it. The first write
// to a disk block is slow to sync. An append therefore writes up to zeroAheadBytes of
// zeros after its data, to speed up later appends. If appends average largeAppend
// bytes or more, no zeros are written, because they would cost more than they save.
const (
	zeroAheadBytes = 512 << 10
	largeAppend    = 128 << 10
)

// zeroAhead returns how many zeros to write after an append of n bytes, and marks
// that space as written. The first write to preallocated space costs a file system
// journal commit, so writing zeros now makes later appends cheaper. It returns 0 if
// avgSize, the average size of recent appends, is too large to benefit.
func (s *segment) zeroAhead(n, avgSize int64) (zeros int64) {
	free := s.size - s.end - n
	if free >= s.unwritten {
		return 0
	}
	if avgSize < largeAppend {
		zeros = min(zeroAheadBytes, free)
	}
	s.unwritten = free - zeros
	return zeros
}

// last returns the index of the last entry, base-1 if there is none. The caller holds Log.mu.
func (s *segment) last() uint64 { return s.base + uint64(len(s.locations)) + s.unscanned - 1 }

// truncate drops the entries after index last. The caller holds Log.mu.
func (s *segment) truncate(last uint64) {
	if s.unscanned > 0 {
		s.unscanned = last + 1 - s.base
	} else {
		s.locations = s.locations[:last+1-s.base]
	}
}

// bytesFrom returns the size of the entries from index on, which is an estimate if s is
// not scanned. The caller holds Log.mu.
func (s *segment) bytesFrom(index uint64) int64 {
	if s.unscanned > 0 && index <= s.last() {
		return (s.size - pageSize) * int64(s.last()+1-max(index, s.base)) / int64(s.unscanned)
	}
	if len(s.locations) == 0 || index > s.last() {
		return 0
	}
	from := s.locations[max(index, s.base)-s.base]
	to := s.locations[len(s.locations)-1]
	return int64(to.off) + int64(to.n) - int64(from.off)
}

func (s *segment) read(loc entryLocation, index uint64, l *raft.Log) error {
	b, err := s.readEncoded(loc, index)
	if err == nil {
		_, err = decodeEntry(b, index, l)
	}
	return err
}

func (s *segment) readEncoded(loc entryLocation, index uint64) ([]byte, error) {
	b := make([]byte, loc.n)
	if _, err := s.f.ReadAt(b, int64(loc.off)); err != nil {
		return nil, fmt.Errorf("read %s: %w", s.name, err)
	}
	if crc32.Checksum(b, castagnoli) != loc.sum {
		return nil, &CorruptError{s.name, int64(loc.off), fmt.Sprintf("entry %d is corrupt", index)}
	}
	return b, nil
}

// acquire keeps the file open until release.
func (s *segment) acquire() { s.refs.Add(1) }

func (s *segment) release() error {
	if s.refs.Add(-1) > 0 {
		return nil
	}
	return s.f.Close()
}
