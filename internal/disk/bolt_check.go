package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"sync/atomic"
)

// The layout is bbolt's file format 2, in the machine's byte order:
//
//	page    id u64, flags u16, count u16, overflow u32, elements, their data
//	branch  position u32, key size u32, page u64
//	leaf    flags u32, position u32, key size u32, value size u32
//	bucket  root page u64 (0: the page follows inline), sequence u64
//	meta    magic, version, page size, flags u32; root bucket; freelist, end, transaction, checksum u64
const (
	boltMagic   = 0xED0CDAED
	boltVersion = 2

	branchFlag   = 0x01
	leafFlag     = 0x02
	metaFlag     = 0x04
	freelistFlag = 0x10

	bucketFlag = 0x01

	pageHeader   = 16
	branchHeader = 16
	leafHeader   = 16
	bucketHeader = 16
	metaSize     = 64

	maxKeySize = 1 << 15
	noFreelist = ^uint64(0)
)

var byteOrder = binary.NativeEndian

// A RowVisitor receives each row that a check reads. It must not retain key or value.
// It may be nil.
type RowVisitor func(path string, key, value []byte)

type pageChecker struct {
	pages *pageCache
	end   uint64          // pages from here on are not in use
	seen  []atomic.Uint64 // bit set of the pages that are referred to
	rows  map[string]uint64
	visit RowVisitor

	// skipped receives the root pages of nested buckets, by path. If it is nil, they are checked.
	skipped map[string]uint64

	keyMismatch bool // see BoltFileSummary
}

func newPageChecker(f *os.File, m boltMetaPage, blockSize int64, visit RowVisitor) *pageChecker {
	c := &pageChecker{
		pages: &pageCache{f: f, pageSize: m.pageSize, blockSize: blockSize},
		end:   m.end,
		seen:  make([]atomic.Uint64, m.end/64+1),
		rows:  make(map[string]uint64),
		visit: visit,
	}
	c.seen[0].Store(0b11) // the meta pages
	return c
}

// A CorruptError describes a structural error in a bbolt file.
type CorruptError struct{ Reason string }

func (e *CorruptError) Error() string { return "bbolt file is corrupt: " + e.Reason }

// BoltFileSummary summarizes a valid bbolt file.
type BoltFileSummary struct {
	// Rows counts the rows by bucket path, such as "outer/inner".
	Rows map[string]uint64
	// Behind reports that one meta page is unreadable, so bbolt may lose the last
	// transaction.
	Behind bool
	// KeyMismatch reports that a page's first key differs from its key in the parent
	// page. bbolt can read such a page, but rewriting it corrupts the parent.
	KeyMismatch bool
}

// CheckBolt validates every page in use, and returns a summary, a [*CorruptError]
// or an I/O error. The caller must hold the [Lock].
func CheckBolt(f *os.File, visit RowVisitor) (BoltFileSummary, error) {
	m, err := findMeta(f)
	if err != nil {
		return BoltFileSummary{}, err
	}
	c := newPageChecker(f, m, denseBlockSize, visit)
	if err := c.checkTree("", m.root, nil, nil); err != nil {
		return BoltFileSummary{}, err
	}
	if err := c.checkFreelist(m.freelist); err != nil {
		return BoltFileSummary{}, err
	}
	return BoltFileSummary{c.rows, m.otherUnreadable, c.keyMismatch}, nil
}

func corruptf(format string, args ...any) error {
	return &CorruptError{fmt.Sprintf(format, args...)}
}

type boltMetaPage struct {
	pageSize                      int
	root, freelist, end, sequence uint64
	otherUnreadable               bool // the other meta page is unreadable
	body                          [metaSize]byte
}

// findMeta returns the newest intact meta page, as bbolt would choose it.
func findMeta(f *os.File) (boltMetaPage, error) {
	info, err := f.Stat()
	if err != nil {
		return boltMetaPage{}, err
	}
	size := info.Size()

	first, ok, err := readMeta(f, 0)
	if err != nil {
		return boltMetaPage{}, err
	}
	m := first
	if ok {
		second, secondOK, err := readMeta(f, int64(first.pageSize))
		if err != nil {
			return boltMetaPage{}, err
		}
		if secondOK && second.sequence > first.sequence {
			m = second
		}
		m.otherUnreadable = !secondOK
	}

	for n := int64(1024); !ok && n <= 1024<<14; n <<= 1 {
		m, ok, err = readMeta(f, n)
		if err != nil {
			return boltMetaPage{}, err
		}
		ok = ok && int64(m.pageSize) == n
		m.otherUnreadable = true
	}

	switch {
	case !ok:
		return boltMetaPage{}, corruptf("no valid meta page")
	case m.end > uint64(size)/uint64(m.pageSize):
		return boltMetaPage{}, corruptf("file is truncated: got %d bytes, want %d pages of %d bytes", size, m.end, m.pageSize)
	case m.end < 4:
		return boltMetaPage{}, corruptf("invalid meta page")
	}
	return m, nil
}

// readMeta returns the meta page at offset and whether it is valid. An I/O error is
// returned as such, because the file may be intact.
func readMeta(f *os.File, offset int64) (boltMetaPage, bool, error) {
	var b [pageHeader + metaSize]byte
	_, err := f.ReadAt(b[:], offset)
	if errors.Is(err, io.EOF) {
		return boltMetaPage{}, false, nil
	}
	if err != nil {
		return boltMetaPage{}, false, err
	}

	body := b[pageHeader:]
	m := boltMetaPage{
		body:     [metaSize]byte(body),
		pageSize: int(byteOrder.Uint32(body[8:])),
		root:     byteOrder.Uint64(body[16:]),
		freelist: byteOrder.Uint64(body[32:]),
		end:      byteOrder.Uint64(body[40:]),
		sequence: byteOrder.Uint64(body[48:]),
	}
	valid := byteOrder.Uint32(body) == boltMagic && byteOrder.Uint32(body[4:]) == boltVersion &&
		byteOrder.Uint64(body[56:]) == metaChecksum(body) &&
		m.pageSize >= 1024 && m.pageSize <= 1024<<14 && m.pageSize&(m.pageSize-1) == 0
	return m, valid, nil
}

func metaChecksum(body []byte) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(body[:56])
	return h.Sum64()
}

// checkTree validates the B+tree rooted at page id, which belongs to the bucket at path.
// All its keys must be in the range [low, high).
func (c *pageChecker) checkTree(path string, id uint64, low, high []byte) error {
	p, err := c.claimPage(id)
	if err != nil {
		return err
	}
	if byteOrder.Uint16(p[8:]) == branchFlag {
		return c.checkBranch(path, id, bytes.Clone(p), low, high)
	}
	return c.checkLeaf(path, id, p, low, high)
}

// claimPage returns a page with its overflow pages, and marks them as in use.
func (c *pageChecker) claimPage(id uint64) ([]byte, error) {
	if id < 2 || id >= c.end {
		return nil, corruptf("page %d is out of range (%d pages)", id, c.end)
	}

	head, err := c.pages.read(id, 1)
	if err != nil {
		return nil, err
	}
	flags, overflow := byteOrder.Uint16(head[8:]), uint64(byteOrder.Uint32(head[12:]))
	switch {
	case byteOrder.Uint64(head) != id:
		return nil, corruptf("found page %d at the position of page %d", byteOrder.Uint64(head), id)
	case flags != branchFlag && flags != leafFlag && flags != freelistFlag:
		return nil, corruptf("page %d has invalid flags %#x", id, flags)
	case overflow >= c.end-id:
		return nil, corruptf("page %d overflows the file", id)
	}

	for i := id; i <= id+overflow; i++ {
		if bit := uint64(1) << (i % 64); c.seen[i/64].Or(bit)&bit != 0 {
			return nil, corruptf("page %d is referred to twice", i)
		}
	}

	if overflow == 0 {
		return head, nil
	}
	return c.pages.read(id, overflow+1)
}

// checkBranch validates a branch page and its subtrees. p must be a copy, because
// reading the subtrees can overwrite the page cache.
func (c *pageChecker) checkBranch(path string, id uint64, p, low, high []byte) error {
	count := int(byteOrder.Uint16(p[10:]))
	offset := pageHeader + count*branchHeader // where the next element's key must be
	if count == 0 || offset > len(p) {
		return corruptf("branch page %d has an invalid element count of %d", id, count)
	}

	keys := make([][]byte, count+1)
	keys[count] = high
	for i := range count {
		e := pageHeader + i*branchHeader
		pos, size := int64(byteOrder.Uint32(p[e:])), int64(byteOrder.Uint32(p[e+4:]))
		if int64(e)+pos != int64(offset) || size == 0 || size > maxKeySize || int64(offset)+size > int64(len(p)) {
			return corruptf("branch page %d: element %d has an invalid offset", id, i)
		}

		keys[i] = p[offset : offset+int(size)]
		if low != nil && bytes.Compare(keys[i], low) < 0 || i > 0 && bytes.Equal(keys[i], low) {
			return corruptf("branch page %d: element %d is out of order", id, i)
		}
		if i == 0 && low != nil && !bytes.Equal(keys[i], low) {
			c.keyMismatch = true
		}
		low = keys[i]
		offset += int(size)
	}

	if high != nil && bytes.Compare(low, high) >= 0 {
		return corruptf("branch page %d: its last element is out of order", id)
	}

	for i := range count {
		child := byteOrder.Uint64(p[pageHeader+i*branchHeader+8:])
		if err := c.checkTree(path, child, keys[i], keys[i+1]); err != nil {
			return err
		}
	}
	return nil
}

func (c *pageChecker) checkLeaf(path string, id uint64, p, low, high []byte) error {
	if byteOrder.Uint16(p[8:]) != leafFlag {
		return corruptf("page %d is neither branch nor leaf", id)
	}

	count := int(byteOrder.Uint16(p[10:]))
	offset := pageHeader + count*leafHeader
	if offset > len(p) {
		return corruptf("leaf page %d has an invalid element count of %d", id, count)
	}
	if count > 0 && byteOrder.Uint32(p[pageHeader:]) == bucketFlag {
		p = bytes.Clone(p) // nested buckets may evict it from the cache
	}

	for i := range count {
		e := pageHeader + i*leafHeader
		flags, pos := byteOrder.Uint32(p[e:]), int64(byteOrder.Uint32(p[e+4:]))
		keySize, size := int64(byteOrder.Uint32(p[e+8:])), int64(byteOrder.Uint32(p[e+12:]))
		if int64(e)+pos != int64(offset) || keySize == 0 || keySize > maxKeySize || int64(offset)+keySize+size > int64(len(p)) {
			return corruptf("leaf page %d: element %d has an invalid offset", id, i)
		}

		key := p[offset : offset+int(keySize)]
		if low != nil && (bytes.Compare(key, low) < 0 || i > 0 && bytes.Equal(key, low)) ||
			high != nil && bytes.Compare(key, high) >= 0 {
			return corruptf("leaf page %d: element %d is out of order", id, i)
		}
		if i == 0 && low != nil && !bytes.Equal(key, low) {
			c.keyMismatch = true
		}

		value := p[offset+int(keySize) : offset+int(keySize+size)]
		if err := c.checkElement(path, flags, key, value); err != nil {
			return err
		}

		low = key
		offset += int(keySize + size)
	}
	return nil
}

func (c *pageChecker) checkElement(path string, flags uint32, key, value []byte) error {
	switch {
	case flags == 0 && path != "":
		c.rows[path]++
		if c.visit != nil {
			c.visit(path, key, value)
		}
		return nil
	case flags != bucketFlag || len(value) < bucketHeader:
		return corruptf("bucket %q: invalid element with flags %#x and %d bytes", path, flags, len(value))
	}
	child := string(key)
	if path != "" {
		child = path + "/" + child
	}
	c.rows[child] += 0
	root := byteOrder.Uint64(value)
	if root != 0 && path != "" && c.skipped != nil {
		c.skipped[child] = root
		return nil
	}
	if root != 0 {
		return c.checkTree(child, root, nil, nil)
	}
	inline := value[bucketHeader:]
	if len(inline) < pageHeader || byteOrder.Uint16(inline[8:]) != leafFlag {
		return corruptf("bucket %q: invalid inline page", child)
	}
	return c.checkLeaf(child, 0, inline, nil, nil)
}

// checkFreelist verifies that no page listed as free is in use. There is usually no
// list to check; see [PartialBoltCheck] for the exception.
func (c *pageChecker) checkFreelist(id uint64) error {
	if id == noFreelist {
		return nil
	}
	p, err := c.claimPage(id)
	if err != nil {
		return err
	}
	count, offset := uint64(byteOrder.Uint16(p[10:])), uint64(pageHeader)
	if count == 0xffff {
		count, offset = byteOrder.Uint64(p[pageHeader:]), offset+8
	}
	if byteOrder.Uint16(p[8:]) != freelistFlag || count > (uint64(len(p))-offset)/8 {
		return corruptf("invalid freelist page %d", id)
	}
	for i := range count {
		free := byteOrder.Uint64(p[offset+i*8:])
		if free < 2 || free >= c.end || c.seen[free/64].Load()&(1<<(free%64)) != 0 {
			return corruptf("freelist contains page %d, which is in use or out of range", free)
		}
	}
	return nil
}
