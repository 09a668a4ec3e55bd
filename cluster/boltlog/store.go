package boltlog

import (
	"os"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// logStore delegates to a raft-boltdb store, which Compact replaces.
type logStore struct {
	path string

	deleteMu sync.Mutex   // held by Compact, so that the log only grows; acquired before mu
	mu       sync.RWMutex // write-locked to replace store
	store    *raftboltdb.BoltStore
}

func (l *logStore) FirstIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.FirstIndex()
}

func (l *logStore) LastIndex() (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.LastIndex()
}

func (l *logStore) GetLog(index uint64, log *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.GetLog(index, log)
}

func (l *logStore) StoreLog(log *raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.StoreLog(log)
}

func (l *logStore) StoreLogs(logs []*raft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.StoreLogs(logs)
}

func (l *logStore) DeleteRange(lo, hi uint64) error {
	l.deleteMu.Lock()
	defer l.deleteMu.Unlock()
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.DeleteRange(lo, hi)
}

func (l *logStore) Set(key, value []byte) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.Set(key, value)
}

func (l *logStore) Get(key []byte) ([]byte, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.Get(key)
}

func (l *logStore) SetUint64(key []byte, n uint64) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.SetUint64(key, n)
}

func (l *logStore) GetUint64(key []byte) (uint64, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.GetUint64(key)
}

func (l *logStore) Close() error {
	l.deleteMu.Lock()
	defer l.deleteMu.Unlock()
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.store.Close()
}

// Bytes returns the size of the log's database file.
func (l *logStore) Bytes() int64 {
	info, err := os.Stat(l.path)
	if err != nil {
		return 0 // affects only truncation timing
	}
	return info.Size()
}
