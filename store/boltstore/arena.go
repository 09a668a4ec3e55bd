package boltstore

import (
	"fmt"
	"slices"
	"sync"

	"github.com/tinylib/msgp/msgp"
)

// A rowArena allocates buffers for database values. bbolt references them until the
// transaction ends.
type rowArena struct {
	pool   *sync.Pool // recycled chunks
	chunks []*arenaChunk
	buf    []byte // its capacity is the unused part of the last chunk
}

type arenaChunk [1 << 20]byte

// release recycles the arena's memory. The bbolt transaction must have ended.
func (a *rowArena) release() {
	for _, c := range a.chunks {
		a.pool.Put(c)
	}
	a.chunks, a.buf = nil, nil
}

// begin returns a buffer in which to build a database value. The buffer starts with
// space for the checksum header, and has capacity to append n bytes.
func (a *rowArena) begin(n int) []byte {
	n += rowHeader
	if n > cap(a.buf) {
		if n > len(arenaChunk{})/4 {
			return make([]byte, rowHeader, n)
		}
		next, ok := a.pool.Get().(*arenaChunk)
		if !ok {
			next = new(arenaChunk)
		}
		a.chunks = append(a.chunks, next)
		a.buf = next[:0]
	}
	return a.buf[:rowHeader]
}

// end marks the arena memory of row, a buffer returned by begin, as used.
func (a *rowArena) end(row []byte) []byte {
	if cap(a.buf) == cap(row) { // still in buf
		a.buf = row[len(row):len(row):cap(row)]
	}
	return slices.Clip(row)
}

type sizedMarshaler interface {
	msgp.Marshaler
	msgp.Sizer
}

func (a *rowArena) encode(key []byte, rec sizedMarshaler) ([]byte, error) {
	row, err := rec.MarshalMsg(a.begin(rec.Msgsize()))
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", rec, err)
	}
	row = a.end(row)
	writeRowHeader(key, row)
	return row, nil
}

// newRow returns a database value: a checksum header followed by the encoded body.
func (a *rowArena) newRow(key, body []byte) []byte {
	row := a.end(append(a.begin(len(body)), body...))
	writeRowHeader(key, row)
	return row
}
