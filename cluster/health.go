package cluster

import (
	"sync"
	"time"
)

// faultClearDelay is how long the log and Storage must work before a fault is
// cleared. Both are retried at least once in that time.
const faultClearDelay = 5 * time.Second

// diskHealth tracks the disk fault that a node reports. The fault is cleared only
// faultClearDelay after recovery, because a full disk accepts occasional writes.
type diskHealth struct {
	mu          sync.Mutex
	first       *StorageError // nil if healthy
	failing     int           // failing components: log, Storage or both
	recoveredAt time.Time     // time of the last recovery
}

// recordFailure records that the log or Storage has started failing.
func (h *diskHealth) recordFailure(fault *StorageError) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.clearedLocked() {
		h.first = fault
	}
	h.failing++
}

// recordRecovery records that the log or Storage works again after recordFailure.
func (h *diskHealth) recordRecovery() {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.failing--
	h.recoveredAt = time.Now()
}

// fault returns the current or recent disk fault, or nil if the disk is healthy.
func (h *diskHealth) fault() *StorageError {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.clearedLocked() {
		h.first = nil
	}
	return h.first
}

func (h *diskHealth) clearedLocked() bool {
	return h.first == nil || h.failing == 0 && time.Since(h.recoveredAt) >= faultClearDelay
}
