package disk

import (
	"errors"
	"io"
)

// The sizes of one read. Pages adjacent in the tree are usually adjacent on disk, but a check
// of a few buckets must not read all that lies between their pages.
const (
	denseBlockSize  = 256 << 10
	sparseBlockSize = 16 << 10
)

// pageCache reads a file's pages through a small direct-mapped cache.
type pageCache struct {
	f         io.ReaderAt
	pageSize  int
	blockSize int64
	blocks    [16]cachedPages
	large     []byte
}

type cachedPages struct {
	data   []byte
	offset int64
}

// read returns n pages. They are valid until the next call.
func (p *pageCache) read(id, n uint64) ([]byte, error) {
	size := int64(n) * int64(p.pageSize)
	offset := int64(id) * int64(p.pageSize)
	start := offset - offset%p.blockSize
	if offset+size > start+p.blockSize {
		if int64(cap(p.large)) < size {
			p.large = make([]byte, size)
		}
		p.large = p.large[:size]
		return p.large, p.fill(p.large, offset)
	}
	b := &p.blocks[start/p.blockSize%int64(len(p.blocks))]
	if b.data == nil || b.offset != start {
		if b.data == nil {
			b.data = make([]byte, p.blockSize)
		}
		b.offset = -1
		if err := p.fill(b.data, start); err != nil {
			return nil, err
		}
		b.offset = start
	}
	return b.data[offset-start : offset-start+size], nil
}

func (p *pageCache) fill(b []byte, offset int64) error {
	n, err := p.f.ReadAt(b, offset)
	if errors.Is(err, io.EOF) {
		clear(b[n:])
		return nil
	}
	return err
}
