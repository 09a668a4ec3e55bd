package boltstore

import "unsafe"

// readAheadBytes is the size and alignment of the ranges that are prefetched.
const readAheadBytes = 512 << 10

// A filePrefetcher prefetches the database file around values that are read in
// sequence, in either direction. bbolt disables the kernel's read-ahead, so a
// backlog that is not in the page cache would otherwise be read one page at a time.
type filePrefetcher struct {
	start uintptr // of the range that holds the last row
	rows  int     // consecutive rows in that range
}

// visit notes that a memory-mapped value is about to be read, to prefetch around it.
func (p *filePrefetcher) visit(row []byte) {
	if start := uintptr(unsafe.Pointer(unsafe.SliceData(row))) &^ (readAheadBytes - 1); start != p.start {
		p.start, p.rows = start, 0
	}

	// A leaf has at least two rows, so fewer than three do not show that the
	// leaves are adjacent.
	if p.rows++; p.rows == 3 {
		prefetch(p.start, readAheadBytes)
	}
	if len(row) > readAheadBytes/8 {
		prefetch(p.start, uintptr(readAheadBytes+len(row)))
	}
}
