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
	data []byte
	at   int64
}

// read returns n pages. They are valid until the next call.
func (p *pageCache) read(id, n uint64) ([]byte, error) {
	size := int64(n) * int64(p.pageSize)
	at := int64(id) * int64(p.pageSize)
	start := at - at%blockSize
	if at+size > start+blockSize {
		if int64(cap(p.large)) < size {
			p.large = make([]byte, size)
		}
		p.large = p.large[:size]
		return p.large, p.fill(p.large, at)
	}
	b := &p.blocks[start/blockSize%int64(len(p.blocks))]
	if b.data == nil || b.at != start {
		if b.data == nil {
			b.data = make([]byte, blockSize)
		}
		b.at = -1
		if err := p.fill(b.data, start); err != nil {
			return nil, err
		}
		b.at = start
	}
	return b.data[at-start : at-start+size], nil
}

// fill reads into b from offset at, zeroing any part beyond the end of the file.
func (p *pageCache) fill(b []byte, at int64) error {
	n, err := p.f.ReadAt(b, at)
	if errors.Is(err, io.EOF) {
		clear(b[n:])
		return nil
	}
	return err
}
