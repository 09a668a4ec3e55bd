package disk

import (
	"bytes"
	"maps"
	"math/bits"
	"os"
	"slices"
	"sync/atomic"
)

// A PartialBoltCheck is a [CheckBolt] that leaves the nested buckets for later. Such a bucket
// can be checked while bbolt writes to the file, as long as no transaction has opened it.
//
// Without a stored freelist, bbolt finds the free pages by reading every bucket, in a goroutine
// whose panics cannot be recovered. It does so when it opens a file for writing and when a commit
// fails. So call [PartialBoltCheck.EmptyFreelist] first, and make bbolt store its freelist until
// all buckets have passed. bbolt then writes only to new pages and to those that it has freed
// itself, so it cannot overwrite an unchecked page, whatever is corrupt.
type PartialBoltCheck struct {
	// BoltFileSummary counts no rows for the skipped buckets.
	BoltFileSummary

	meta  boltMetaPage
	seen  []atomic.Uint64
	roots map[string]uint64 // of the skipped buckets
}

// CheckBoltPartly is like [CheckBolt], but skips the nested buckets that have pages of their
// own, and the stored freelist.
func CheckBoltPartly(f *os.File, visit RowVisitor) (*PartialBoltCheck, error) {
	m, err := findMeta(f)
	if err != nil {
		return nil, err
	}
	c := newPageChecker(f, m, sparseBlockSize, visit)
	c.skipped = make(map[string]uint64)
	if err := c.checkTree("", m.root, nil, nil); err != nil {
		return nil, err
	}
	return &PartialBoltCheck{BoltFileSummary{c.rows, m.otherUnreadable, c.keyMismatch}, m, c.seen, c.skipped}, nil
}

// Skipped returns the sorted paths of the buckets that remain to be checked.
func (p *PartialBoltCheck) Skipped() []string { return slices.Sorted(maps.Keys(p.roots)) }

// CheckBucket validates a skipped bucket in f and counts its rows. Call it once for each path;
// different paths may be checked concurrently. Errors: [*CorruptError], I/O errors.
func (p *PartialBoltCheck) CheckBucket(f *os.File, path string, visit RowVisitor) (rows uint64, err error) {
	c := &pageChecker{
		pages: &pageCache{f: f, pageSize: p.meta.pageSize, blockSize: sparseBlockSize},
		end:   p.meta.end, seen: p.seen, rows: make(map[string]uint64), visit: visit,
	}
	err = c.checkTree(path, p.roots[path], nil, nil)
	return c.rows[path], err
}

// UnclaimedBytes returns the size of the pages that no check has reached. Once all buckets
// have passed, those are the pages that were free at the time of [CheckBoltPartly].
func (p *PartialBoltCheck) UnclaimedBytes() int64 {
	pages := int64(p.meta.end)
	for i := range p.seen {
		pages -= int64(bits.OnesCount64(p.seen[i].Load()))
	}
	return pages * int64(p.meta.pageSize)
}

// Describes reports whether f is still at the commit that was checked.
func (p *PartialBoltCheck) Describes(f *os.File) bool {
	m, err := findMeta(f)
	return err == nil && m == p.meta
}

// EmptyFreelist commits a transaction that changes no bucket and lists no page as free. The
// caller must hold the [Lock], and bbolt must not have f open. After a crash or an error, f
// is at that commit or the one before.
func (p *PartialBoltCheck) EmptyFreelist(f *os.File) error {
	id := p.meta.end
	if err := p.writePage(f, id, freelistFlag, nil); err != nil {
		return err
	}
	return p.commit(f, id, id+1)
}

// DropFreelist is like [PartialBoltCheck.EmptyFreelist], but removes any stored freelist, so
// that bbolt finds all free pages. Call it only once all buckets have passed.
func (p *PartialBoltCheck) DropFreelist(f *os.File) error {
	if p.meta.freelist == noFreelist {
		return nil
	}
	return p.commit(f, noFreelist, p.meta.end)
}

// commit overwrites the older meta page, as bbolt does.
func (p *PartialBoltCheck) commit(f *os.File, freelist, end uint64) error {
	body, sequence := bytes.Clone(p.meta.body[:]), p.meta.sequence+1
	byteOrder.PutUint64(body[32:], freelist)
	byteOrder.PutUint64(body[40:], end)
	byteOrder.PutUint64(body[48:], sequence)
	byteOrder.PutUint64(body[56:], metaChecksum(body))
	return p.writePage(f, sequence%2, metaFlag, body)
}

// writePage durably writes a page without elements.
func (p *PartialBoltCheck) writePage(f *os.File, id uint64, flags uint16, body []byte) error {
	page := make([]byte, p.meta.pageSize)
	byteOrder.PutUint64(page, id)
	byteOrder.PutUint16(page[8:], flags)
	copy(page[pageHeader:], body)
	if _, err := f.WriteAt(page, int64(id)*int64(len(page))); err != nil {
		return err
	}
	return f.Sync()
}
