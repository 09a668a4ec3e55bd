package seglog

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
)

type manifestStore struct {
	current atomic.Pointer[manifest]

	mu   sync.Mutex // held while writing file
	file *twoCopyAtomicFile
}

const manifestName = "meta"

// commit persists a modified copy of the manifest. After ErrTooLarge nothing was
// written; after other errors either version may be on disk.
func (m *manifestStore) commit(change func(*manifest)) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	next := m.current.Load().clone()
	change(next)

	b := next.encode()
	if len(b) > maxSlotValue {
		return fmt.Errorf("%w: manifest is %d bytes, limit %d", ErrTooLarge, len(b), maxSlotValue)
	}

	if err := m.file.write(b); err != nil {
		return err
	}
	m.current.Store(next)
	return nil
}

// Set implements [github.com/hashicorp/raft.StableStore]. It copies its arguments.
// Keys and values may total about 60 KiB. Errors include ErrTooLarge, ErrPoisoned
// and ErrClosed.
func (l *Log) Set(key, value []byte) error {
	return l.updateManifest(func(m *manifest) { m.values[string(key)] = slices.Clone(value) })
}

// Get implements [github.com/hashicorp/raft.StableStore]. It returns a copy of the
// value, ErrKeyNotFound or ErrClosed.
func (l *Log) Get(key []byte) ([]byte, error) {
	if l.closed.Load() {
		return nil, ErrClosed
	}
	value, ok := l.meta.current.Load().values[string(key)]
	if !ok {
		return nil, ErrKeyNotFound
	}
	return slices.Clone(value), nil
}

// SetUint64 implements [github.com/hashicorp/raft.StableStore]; see Set.
func (l *Log) SetUint64(key []byte, n uint64) error {
	return l.Set(key, binary.BigEndian.AppendUint64(nil, n))
}

// GetUint64 implements [github.com/hashicorp/raft.StableStore]. It fails like Get,
// or if the value is not 8 bytes long.
func (l *Log) GetUint64(key []byte) (uint64, error) {
	value, err := l.Get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("stable store value %q has %d bytes, expected 8", key, len(value))
	}
	return binary.BigEndian.Uint64(value), nil
}
