package runlog

import (
	"bytes"
	"slices"
)

// A kvTable is an ordered key-value map, in bbolt or in memory. Slices returned by
// a cursor are valid until the next write.
type kvTable interface {
	Get(key []byte) (value []byte) // nil if there is none
	Put(key, value []byte) error
	Delete(key []byte) error
	cursor() kvCursor

	// The sequence is a counter stored with the table.
	Sequence() uint64
	SetSequence(n uint64) error
}

// A kvCursor iterates over a kvTable. It returns a nil key past either end.
type kvCursor interface {
	First() (key, value []byte)
	Last() (key, value []byte)
	Seek(to []byte) (key, value []byte) // first key >= to
	Next() (key, value []byte)
	Prev() (key, value []byte)
}

type memoryTable struct {
	rows     []kvPair
	bytes    int64
	sequence uint64
}

type kvPair struct{ key, value []byte }

func (r kvPair) size() int64 { return int64(len(r.key) + len(r.value)) }

func (m *memoryTable) find(key []byte) (at int, found bool) {
	return slices.BinarySearchFunc(m.rows, key, func(r kvPair, key []byte) int { return bytes.Compare(r.key, key) })
}

func (m *memoryTable) Get(key []byte) []byte {
	if at, found := m.find(key); found {
		return m.rows[at].value
	}
	return nil
}

func (m *memoryTable) Put(key, value []byte) error {
	at, found := m.find(key)
	if found {
		m.bytes -= m.rows[at].size()
	} else {
		m.rows = slices.Insert(m.rows, at, kvPair{})
	}
	m.rows[at] = kvPair{key, value}
	m.bytes += m.rows[at].size()
	return nil
}

func (m *memoryTable) Delete(key []byte) error {
	at, found := m.find(key)
	if !found {
		return nil
	}
	m.bytes -= m.rows[at].size()
	if at == 0 { // fast path for eviction
		m.rows[0] = kvPair{}
		m.rows = m.rows[1:]
		return nil
	}
	m.rows = slices.Delete(m.rows, at, at+1)
	return nil
}

func (m *memoryTable) Sequence() uint64 { return m.sequence }

func (m *memoryTable) SetSequence(n uint64) error {
	m.sequence = n
	return nil
}

func (m *memoryTable) cursor() kvCursor { return &memoryCursor{memoryTable: m} }

type memoryCursor struct {
	*memoryTable
	at int
}

func (c *memoryCursor) current() (key, value []byte) {
	if c.at < 0 || c.at >= len(c.rows) {
		return nil, nil
	}
	return c.rows[c.at].key, c.rows[c.at].value
}

func (c *memoryCursor) First() (key, value []byte) {
	c.at = 0
	return c.current()
}

func (c *memoryCursor) Last() (key, value []byte) {
	c.at = len(c.rows) - 1
	return c.current()
}

func (c *memoryCursor) Seek(to []byte) (key, value []byte) {
	c.at, _ = c.find(to)
	return c.current()
}

func (c *memoryCursor) Next() (key, value []byte) {
	c.at++
	return c.current()
}

func (c *memoryCursor) Prev() (key, value []byte) {
	c.at--
	return c.current()
}
