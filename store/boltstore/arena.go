package boltstore

import (
	"fmt"
	"slices"
	"sync"

	"github.com/tinylib/msgp/msgp"
)

// An arena allocates a transaction's rows, which bbolt references until it ends.
type arena struct {
	pool   *sync.Pool // recycled chunks
	chunks []*chunk
	buf    []byte // its capacity is the unused part of the last chunk
}

type chunk [1 << 20]byte

// release recycles the memory. The transaction must have ended.
func (a *arena) release() {
	for _, c := range a.chunks {
		a.pool.Put(c)
	}
	a.chunks, a.buf = nil, nil
}

// begin returns a row header with capacity for an n-byte body.
func (a *arena) begin(n int) []byte {
	n += rowHeader
	if n > cap(a.buf) {
		if n > len(chunk{})/4 {
			return make([]byte, rowHeader, n)
		}
		next, used := a.pool.Get().(*chunk)
		if !used {
			next = new(chunk)
		}
		a.chunks = append(a.chunks, next)
		a.buf = next[:0]
	}
	return a.buf[:rowHeader]
}

// end commits the allocation of a row that was started with begin.
func (a *arena) end(row []byte) []byte {
	if cap(a.buf) == cap(row) { // still in buf
		a.buf = row[len(row):len(row):cap(row)]
	}
	return slices.Clip(row)
}

// encodable is a record that can be encoded.
type encodable interface {
	msgp.Marshaler
	msgp.Sizer
}

// encode returns the row of a record.
func (a *arena) encode(key []byte, rec encodable) ([]byte, error) {
	row, err := rec.MarshalMsg(a.begin(rec.Msgsize()))
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", rec, err)
	}
	row = a.end(row)
	seal(key, row)
	return row, nil
}

// raw returns the row of a body that is encoded already.
func (a *arena) raw(key, body []byte) []byte {
	row := a.end(append(a.begin(len(body)), body...))
	seal(key, row)
	return row
}
