package disk

import (
	"errors"
	"io"
)

// blockSize is the read size; pages adjacent in the tree are usually adjacent on disk.
const blockSize = 256 << 10

// pageCache reads a file's pages through a small direct-mapped cache.
type pageCache struct {
	f        io.ReaderAt
	pageSize int
	blocks   [16]cachedPages
	large    []byte
}

type cachedPages struct {
	data   []byte
	offset int64
}

// read returns n pages. They are valid until the next call.
func (p *pageCache) read(id, n uint64) ([]byte, error) {
	size := int64(n) * int64(p.pageSize)
	offset := int64(id) * int64(p.pageSize)
	start := offset - offset%blockSize
	if offset+size > start+blockSize {
		if int64(cap(p.large)) < size {
			p.large = make([]byte, size)
		}
		p.large = p.large[:size]
		return p.large, p.fill(p.large, offset)
	}
	b := &p.blocks[start/blockSize%int64(len(p.blocks))]
	if b.data == nil || b.offset != start {
		if b.data == nil {
			b.data = make([]byte, blockSize)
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
