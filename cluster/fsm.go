package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/cespare/xxhash/v2"
	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// fsm is the node as one instance of raft sees it. Its methods run on raft's
// apply goroutine, which outlives no instance; none of them panics.
type fsm struct {
	node  *Node
	guard *guard
}

var (
	_ raft.FSM                = (*fsm)(nil)
	_ raft.ConfigurationStore = (*fsm)(nil)
)

// checksum is what an entry carries beside its data. Neither raft nor a log notices a flipped
// bit, and a command that damage has changed would be applied.
func checksum(data []byte) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 0, 8), xxhash.Sum64(data))
}

// Apply applies an entry and returns nil, or the error that kept it from doing so.
func (f *fsm) Apply(l *raft.Log) any {
	n := f.node
	if f.guard.blind.Load() {
		return errPoisoned // an earlier entry was not read; this one will come again
	}
	if err := n.parking.err(); err != nil {
		return err
	}
	if l.Index <= n.replica.applied.Load() {
		return nil
	}

	own := n.batcher.claim(l.Data)
	b, err := f.batch(l, own)
	var results []store.Result
	if err == nil {
		results, err = n.replica.apply(l, b)
	}

	// The other nodes may well have applied this entry. To pass over it would make this state
	// another one than theirs, so the node stops.
	if err != nil {
		err = n.parking.park(fmt.Errorf("apply entry %d: %w", l.Index, err))
		if own != nil {
			own.fail(unknown(err))
		}
		return err
	}

	if own != nil {
		n.batcher.answer(own, results)
		n.commits.notify(logPosition{l.Index, l.Term})
	}
	return nil
}

// batch returns the batch of an entry. If this node has just encoded it, that is the batch that
// was encoded, which saves the decoding; otherwise it is decoded.
func (f *fsm) batch(l *raft.Log, own *batch) (b *store.Batch, err error) {
	if own != nil && asDecoded(&own.body) {
		return &own.body, nil
	}
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%w: decoding panics: %v", store.ErrFormat, r)
		}
	}()

	if own == nil && (len(l.Extensions) != 8 || binary.BigEndian.Uint64(l.Extensions) != xxhash.Sum64(l.Data)) {
		return nil, fmt.Errorf("%w: checksum differs", store.ErrFormat)
	}
	return store.DecodeBatch(l.Data)
}

// asDecoded reports whether applying b is known to do what applying its decoded
// form would. That is so for commands of plain values; those that carry records
// into the state, which may hold caches that only decoding fills, are decoded.
//
// What the state keeps of such a command, inputs and results for the most part, is
// the very memory of the caller. So callers never write to what they have handed over,
// not after a call has failed either: its entry may still be on its way.
func asDecoded(b *store.Batch) bool {
	for i := range b.Commands {
		if c := &b.Commands[i]; c.Steps != nil && c.Steps.Waits != nil && len(c.Steps.Waits.Resume) > 0 || c.Enqueue != nil && c.Enqueue.Signal != nil {
			return false
		}
		switch b.Commands[i].Kind {
		case store.KindEnqueue, store.KindLease, store.KindComplete, store.KindEndLease,
			store.KindCheckpoint, store.KindExpire, store.KindTick, store.KindYield, store.KindAddSteps:
		default:
			return false
		}
	}
	return true
}

// StoreConfiguration implements [raft.ConfigurationStore].
func (f *fsm) StoreConfiguration(index uint64, c raft.Configuration) {
	r := f.node.replica
	if f.guard.blind.Load() || f.node.parking.err() != nil || index <= r.applied.Load() {
		return
	}

	// Raft does not say the term of the entry, which the state keeps beside its index.
	var entry raft.Log
	if f.guard.inner.GetLog(index, &entry) != nil {
		entry.Term = 0
	}
	r.configure(index, entry.Term, c)
}

// Snapshot implements [raft.FSM].
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) { return reference{f.node}, nil }

// Restore implements [raft.FSM]: it replaces the state by what a leader sent.
func (f *fsm) Restore(r io.ReadCloser) error {
	err := f.node.parking.err()
	if err == nil {
		err = f.node.flusher.replace(r)
	}
	if err == nil {
		f.guard.replaced(f.node.replica.applied.Load())
	}
	return errors.Join(err, r.Close())
}
