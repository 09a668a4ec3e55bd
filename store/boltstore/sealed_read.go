package boltstore

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// The directory of the sealed files within the data directory, and their extension.
const (
	sealedDirName = "history"
	sealedSuffix  = ".seg"
)

var (
	// indexCacheBytes holds the tables and the Bloom filters of ten million runs.
	indexCacheBytes = threshold.New(40<<20, 4<<10)
	frameCacheBytes = threshold.New(2<<20, 4<<10)
)

// A sealedDir reads sealed files, verifying every section that it reads. It keeps no file open.
// It is safe for concurrent use.
//
// A file is deleted only after the commit that unlists it, and commits wait for [Store.view].
// Files can therefore be read inside a view, or while holding the store's writeMu or
// maintenance lock.
type sealedDir struct {
	dataDir         string
	indexes, frames sectionCache
	corruptionRegistry
}

func newSealedDir(dataDir string, onCorruption func()) *sealedDir {
	return &sealedDir{
		dataDir: dataDir, indexes: sectionCache{limit: indexCacheBytes}, frames: sectionCache{limit: frameCacheBytes},
		corruptionRegistry: corruptionRegistry{onCorruption: onCorruption},
	}
}

func (d *sealedDir) dir() string { return filepath.Join(d.dataDir, sealedDirName) }

func (d *sealedDir) path(id sealedID) string {
	return filepath.Join(d.dataDir, filepath.FromSlash(id.name()))
}

// open opens a file. An error that may pass, such as a lack of descriptors, is not corruption.
func (d *sealedDir) open(f *sealedFile) (*os.File, error) {
	file, err := disk.OpenRemovable(d.path(f.id), os.O_RDONLY)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, d.corrupt(f, "file is missing")
	case errors.Is(err, fs.ErrPermission):
		return nil, d.corrupt(f, err.Error())
	}
	return file, err
}

// read returns the verified body of the section in [from, to).
func (d *sealedDir) read(f *sealedFile, from, to uint64) ([]byte, error) {
	file, err := d.open(f)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // read-only

	row := make([]byte, to-from)
	if _, err := file.ReadAt(row, int64(from)); errors.Is(err, io.EOF) {
		return nil, d.corrupt(f, "file is truncated")
	} else if err != nil {
		return nil, d.corrupt(f, err.Error())
	}
	body, err := verifyRow("", sectionKey(f.id, from), row)
	if errors.Is(err, ErrCorrupt) {
		return nil, d.corrupt(f, "checksum does not match")
	}
	return body, err
}

// A sealedTable locates the sections of a sealed file. They are numbered in order.
type sealedTable struct {
	frames  []frameSummary
	pages   int
	offsets []uint64 // of each section, and of the table
}

const tableSection = -1

func (t *sealedTable) idFilter() int   { return len(t.frames) + t.pages }
func (t *sealedTable) termFilter() int { return t.idFilter() + 1 }

// frameOf returns the last frame that begins at or before id, or -1.
func (t *sealedTable) frameOf(id []byte) int {
	return sort.Search(len(t.frames), func(i int) bool { return bytes.Compare(t.frames[i].first[:], id) > 0 }) - 1
}

func (d *sealedDir) table(f *sealedFile) (*sealedTable, error) {
	return cached(&d.indexes, f.id, tableSection, func() (*sealedTable, int, error) {
		body, err := d.read(f, f.tableOffset, f.size)
		if err != nil {
			return nil, 0, err
		}
		t := decodeTable(body, f.tableOffset)
		if t == nil {
			return nil, 0, d.corrupt(f, "malformed table of contents")
		}
		return t, 32 * len(t.offsets), nil
	})
}

// decodeTable returns nil unless body describes sections that end at the given offset.
func decodeTable(body []byte, end uint64) *sealedTable {
	r := fieldReader{rest: body}
	frames, pages := r.uvarint(), r.uvarint()
	if pages == 0 || max(frames, pages) > uint64(len(body)) {
		return nil
	}

	t := &sealedTable{frames: make([]frameSummary, frames), pages: int(pages), offsets: []uint64{uint64(len(sealedMagic))}}
	for i := range t.termFilter() + 1 {
		t.offsets = append(t.offsets, t.offsets[i]+min(r.uvarint(), end))
	}
	for i := range t.frames {
		f := &t.frames[i]
		copy(f.first[:], r.take(uint64(idSize)))
		f.states, f.longest = store.States(r.uvarint()), uint16(r.uvarint())
	}
	if r.malformed || t.offsets[len(t.offsets)-1] != end {
		return nil
	}
	return t
}

func (d *sealedDir) readSection(f *sealedFile, t *sealedTable, n int) ([]byte, error) {
	return d.read(f, t.offsets[n], t.offsets[n+1])
}

func (d *sealedDir) cachedSection(f *sealedFile, t *sealedTable, n int) ([]byte, error) {
	return cached(&d.indexes, f.id, n, func() ([]byte, int, error) {
		body, err := d.readSection(f, t, n)
		return body, len(body), err
	})
}

// A sealedBlock is a block of runs from a sealed file. It is shared and must not be changed.
type sealedBlock struct{ key, row []byte }

func (d *sealedDir) frame(f *sealedFile, t *sealedTable, n int) ([]sealedBlock, error) {
	return cached(&d.frames, f.id, n, func() ([]sealedBlock, int, error) {
		blocks, data, err := d.readFrame(f, t, n, nil)
		return blocks, cap(data), err
	})
}

// readFrame decompresses a frame into buf, and returns its blocks and the memory that they alias.
func (d *sealedDir) readFrame(f *sealedFile, t *sealedTable, n int, buf []byte) (blocks []sealedBlock, data []byte, _ error) {
	body, err := d.readSection(f, t, n)
	if err != nil {
		return nil, nil, err
	}

	data, err = appendDecompressed(slices.Grow(buf[:0], frameBytes.Get()*5/4), body)
	r := fieldReader{rest: data, malformed: err != nil}
	for len(r.rest) > 0 {
		blocks = append(blocks, sealedBlock{r.take(uint64(idSize)), r.bytes()})
	}
	if r.malformed || len(blocks) == 0 {
		return nil, nil, d.corrupt(f, "malformed frame")
	}
	return blocks, data, nil
}

// allBlocks yields the blocks of f in order, bypassing the cache. Each is valid until the next.
// An error ends the sequence.
func (d *sealedDir) allBlocks(f *sealedFile) iter.Seq2[sealedBlock, error] {
	return func(yield func(sealedBlock, error) bool) {
		t, err := d.table(f)
		var blocks []sealedBlock
		var buf []byte
		for n := 0; err == nil && n < len(t.frames); n++ {
			blocks, buf, err = d.readFrame(f, t, n, buf)
			for _, b := range blocks {
				if !yield(b, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(sealedBlock{}, err)
		}
	}
}

// blocksIn returns the blocks of f that may hold IDs from low to high, inclusive.
func (d *sealedDir) blocksIn(f *sealedFile, low, high []byte) (found []sealedBlock, _ error) {
	if bytes.Compare(high, f.first[:]) < 0 || bytes.Compare(low, f.last[:]) > 0 {
		return nil, nil
	}
	t, err := d.table(f)
	if err != nil {
		return nil, err
	}
	for n, last := max(t.frameOf(low), 0), t.frameOf(high); n <= last; n++ {
		blocks, err := d.frame(f, t, n)
		if err != nil {
			return nil, err
		}
		for _, b := range blocks {
			if bytes.Compare(b.key, low) <= 0 {
				found = found[:0]
			}
			if bytes.Compare(b.key, high) <= 0 {
				found = append(found, b)
			}
		}
	}
	return found, nil
}

// findStored returns the run with the given ID even if it has a tombstone, or nil.
func (d *sealedDir) findStored(f *sealedFile, id []byte) (*encodedRun, error) {
	if !f.covers(id) {
		return nil, nil
	}
	t, err := d.table(f)
	if err != nil {
		return nil, err
	}
	filter, err := d.cachedSection(f, t, t.idFilter())
	if err != nil || !fileFilterHas(filter, xxhash.Sum64(id)) {
		return nil, err
	}
	blocks, err := d.blocksIn(f, id, id)
	if len(blocks) == 0 {
		return nil, err
	}
	return findInBlock(sealedBucket, blocks[0].key, blocks[0].row, id)
}

// A sectionCache holds decoded sections of sealed files. It evicts at random, which unlike LRU
// still gives hits when a search passes more files than fit.
type sectionCache struct {
	limit *threshold.Limit // in bytes

	mu      sync.Mutex
	entries map[cacheKey]cacheEntry
	bytes   int
}

type cacheKey struct {
	serial  uint64
	section int
}

type cacheEntry struct {
	value any
	bytes int
}

// cached returns a section from c, or else calls load, which also returns the section's size.
func cached[T any](c *sectionCache, id sealedID, section int, load func() (T, int, error)) (T, error) {
	key := cacheKey{id.serial, section}
	c.mu.Lock()
	e, found := c.entries[key]
	c.mu.Unlock()
	if found {
		return e.value.(T), nil
	}

	value, size, err := load()
	if err == nil {
		c.put(key, cacheEntry{value, size})
	}
	return value, err
}

func (c *sectionCache) put(key cacheKey, e cacheEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, found := c.entries[key]; found || e.bytes > c.limit.Get() {
		return
	}
	c.bytes += e.bytes
	for k, old := range c.entries {
		if c.bytes <= c.limit.Get() {
			break
		}
		c.bytes -= old.bytes
		delete(c.entries, k)
	}
	if c.entries == nil {
		c.entries = make(map[cacheKey]cacheEntry)
	}
	c.entries[key] = e
}

// retain evicts the sections of files whose serial numbers are not in keep.
func (c *sectionCache) retain(keep map[uint64]bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for k, e := range c.entries {
		if !keep[k.serial] {
			c.bytes -= e.bytes
			delete(c.entries, k)
		}
	}
}
