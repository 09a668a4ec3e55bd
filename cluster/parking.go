package cluster

import (
	"fmt"
	"log/slog"
	"sync"
)

// nodeHaltState records whether and why a node has halted permanently ("parked").
//
// A node halts when its state could diverge: after an unreadable entry, a panic in
// Apply or lost log entries. The state stays readable but is never flushed again,
// because it may be partially updated.
type nodeHaltState struct {
	log    *slog.Logger
	parked chan struct{} // closed once reason is set

	mu     sync.Mutex
	reason error
}

func newNodeHaltState(log *slog.Logger) *nodeHaltState {
	return &nodeHaltState{log: log, parked: make(chan struct{})}
}

// park stops the node and returns the error for all later calls. The first cause wins.
func (p *nodeHaltState) park(cause error) error {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.reason == nil {
		p.reason = fmt.Errorf("%w: %w", ErrParked, cause)
		close(p.parked)
		p.log.Error("node halted; no further entries will be applied", keyError, cause)
	}
	return p.reason
}

func (p *nodeHaltState) err() error {
	select {
	case <-p.parked:
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.reason
	default:
		return nil
	}
}
