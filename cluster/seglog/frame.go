package seglog

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
)

// A logBatchHeader precedes the entries written by one StoreLogs call. It is 32 bytes
// long, and the entries are zero-padded to a multiple of 32. A header thus never spans
// disk sectors, so a torn write leaves it complete or all zero. Field sizes in bytes:
//
//	header CRC32C 4 | entries' CRC32C 4 | entries' length 4 | entry count 4 |
//	first index 8 | count of all-zero sectors 4 | high half of the salt 4
//
// The header CRC is seeded with the header's file offset and a random per-segment
// salt, so that user data and misplaced writes cannot pass as a header.
type logBatchHeader struct {
	sum         uint32 // checksum of the entries
	n           uint32 // length of the entries
	count       uint32
	first       uint64
	zeroSectors uint32 // sectors written as all zeros; see countZeroSectors
}

const (
	formatVersion = 1

	sectorSize  = 512
	pageSize    = 4096
	frameHeader = 32
	maxFrame    = 1 << 30
	maxSegment  = maxFrame
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// size returns the batch's length on disk, including header and padding.
func (f *logBatchHeader) size() int64 { return roundUp(frameHeader+int64(f.n), frameHeader) }

func headerChecksum(b []byte, salt uint64, off int64) uint32 {
	return crc32.Update(uint32(salt)^uint32(off/frameHeader), castagnoli, b[4:frameHeader])
}

// putHeader encodes the batch's header into b. off is its offset in the segment file.
func (f *logBatchHeader) putHeader(b []byte, salt uint64, off int64) {
	binary.LittleEndian.PutUint32(b[4:], f.sum)
	binary.LittleEndian.PutUint32(b[8:], f.n)
	binary.LittleEndian.PutUint32(b[12:], f.count)
	binary.LittleEndian.PutUint64(b[16:], f.first)
	binary.LittleEndian.PutUint32(b[24:], f.zeroSectors)
	binary.LittleEndian.PutUint32(b[28:], uint32(salt>>32))
	binary.LittleEndian.PutUint32(b, headerChecksum(b, salt, off))
}

// seal completes the header of the batch in b, which is about to be appended to s.
func (f *logBatchHeader) seal(b []byte, s *segment) {
	// Write the header first so that its sector is not counted as zero, then again
	// with the count.
	f.putHeader(b, s.salt, s.end)
	f.zeroSectors = countZeroSectors(b, s.end)
	f.putHeader(b, s.salt, s.end)
}

// parseFrame parses and validates the header of a batch of log entries. b holds the
// segment file from the header's offset, off, to its end.
func parseFrame(b []byte, salt uint64, off int64) (f logBatchHeader, ok bool) {
	f, ok = parseFrameHeader(b, salt, off)
	return f, ok && frameHeader+int64(f.n) <= int64(len(b))
}

// parseFrameHeader is like parseFrame, but b may end after the header.
func parseFrameHeader(b []byte, salt uint64, off int64) (f logBatchHeader, ok bool) {
	if len(b) < frameHeader || binary.LittleEndian.Uint32(b[28:]) != uint32(salt>>32) ||
		binary.LittleEndian.Uint32(b) != headerChecksum(b, salt, off) {
		return logBatchHeader{}, false
	}
	f = logBatchHeader{
		sum:         binary.LittleEndian.Uint32(b[4:]),
		n:           binary.LittleEndian.Uint32(b[8:]),
		count:       binary.LittleEndian.Uint32(b[12:]),
		first:       binary.LittleEndian.Uint64(b[16:]),
		zeroSectors: binary.LittleEndian.Uint32(b[24:]),
	}
	return f, f.n > 0 && f.count > 0 && f.first > 0
}

// countZeroSectors counts the all-zero disk sectors in b, which starts at file offset off.
//
// The count distinguishes a torn write from later corruption. Log files start out
// zeroed, and each batch header stores the batch's count. Finding more zero sectors
// than that means that some were never written.
func countZeroSectors(b []byte, off int64) (n uint32) {
	for len(b) > 0 {
		part := min(int64(len(b)), sectorSize-off%sectorSize)
		if allZero(b[:part]) {
			n++
		}
		b, off = b[part:], off+part
	}
	return n
}

var zeroPage [pageSize]byte

func allZero(b []byte) bool {
	for len(b) > pageSize {
		if !bytes.Equal(b[:pageSize], zeroPage[:]) {
			return false
		}
		b = b[pageSize:]
	}
	return bytes.Equal(b, zeroPage[:len(b)])
}
