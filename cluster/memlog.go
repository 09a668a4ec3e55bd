package cluster

import (
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// memoryLogStore is an in-memory LogStore. Unlike raft.InmemStore, it keeps working after
// being emptied. It shares entry data with Raft, which never modifies it.
type memoryLogStore struct {
	mu      sync.RWMutex
	first   uint64 // index of logs[0]
	logs    []raft.Log
	values  map[string][]byte
	numbers map[string]uint64
}

func newMemoryLogStore() *memoryLogStore {
	return &memoryLogStore{values: make(map[string][]byte), numbers: make(map[string]uint64)}
}

func (m *memoryLogStore) FirstIndex() (uint64, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if len(m.logs) == 0 {
		return 0, nil
	}
	return m.first, nil
}

func (m *memoryLogStore) LastIndex() (uint64, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.lastLocked(), nil
}

func (m *memoryLogStore) lastLocked() uint64 {
	if len(m.logs) == 0 {
		return 0
	}
	return m.first + uint64(len(m.logs)) - 1
}

func (m *memoryLogStore) GetLog(index uint64, log *raft.Log) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if len(m.logs) == 0 || index < m.first || index > m.lastLocked() {
		return raft.ErrLogNotFound
	}
	*log = m.logs[index-m.first]
	return nil
}

func (m *memoryLogStore) StoreLog(log *raft.Log) error { return m.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements [raft.LogStore], keeping the stored indexes consecutive. If the
// log holds entries 1 to 5, storing entry 4 replaces both 4 and 5. Storing entry 9
// would leave a gap, so the whole log is discarded and restarts at 9.
func (m *memoryLogStore) StoreLogs(logs []*raft.Log) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range logs {
		switch last := m.lastLocked(); {
		case len(m.logs) == 0 || l.Index > last+1 || l.Index < m.first:
			m.first, m.logs = l.Index, m.logs[:0]
		case l.Index <= last:
			m.logs = m.logs[:l.Index-m.first]
		}
		m.logs = append(m.logs, *l)
	}
	return nil
}

// DeleteRange implements [raft.LogStore] for a prefix or a suffix of the log,
// the only ranges Raft deletes.
func (m *memoryLogStore) DeleteRange(lo, hi uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	last := m.lastLocked()
	if lo = max(lo, m.first); len(m.logs) == 0 || lo > last || hi < lo {
		return nil
	}

	if hi >= last {
		clear(m.logs[lo-m.first:])
		m.logs = m.logs[:lo-m.first]
		return nil
	}

	deleted := hi - m.first + 1
	clear(m.logs[:deleted])
	m.logs = m.logs[deleted:] // a later append frees the prefix
	m.first = hi + 1
	return nil
}

func (m *memoryLogStore) Set(key, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values[string(key)] = slices.Clone(value)
	return nil
}

func (m *memoryLogStore) Get(key []byte) ([]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.values[string(key)], nil
}

func (m *memoryLogStore) SetUint64(key []byte, n uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.numbers[string(key)] = n
	return nil
}

func (m *memoryLogStore) GetUint64(key []byte) (uint64, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.numbers[string(key)], nil
}

func (m *memoryLogStore) Bytes() int64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var n int64
	for i := range m.logs {
		n += entryBytes(&m.logs[i])
	}
	return n
}

// Close implements [LogStore]. The contents remain for the next Raft instance.
func (m *memoryLogStore) Close() error { return nil }
