package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster/seglog"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// An archive retains entries after the log has dropped them. It reads them with
// [Node.Entries] and reports its progress through [Setup].Archived.

// ErrTruncated means that an entry has been compacted out of the log.
var ErrTruncated = errors.New("log entry has been compacted")

// Entries returns the applied log entries that follow index after, in order, up to
// about the given number of bytes. It fails with [ErrTruncated], [ErrDamaged] or an
// error from the log.
func (n *Node) Entries(after uint64, bytes int) (entries []store.Entry, err error) {
	applied, inst := n.replica.visibleIndex(), n.inst.Load()
	if inst == nil || applied <= after {
		return nil, nil
	}

	for index := after + 1; index <= applied && bytes > 0; index++ {
		e, err := readEntry(inst.guard.inner, index)
		if err != nil && !errors.Is(err, ErrTruncated) {
			chansync.Notify(inst.guard.scrubNeeded)
		}
		if err != nil {
			return entries, err
		}
		entries = append(entries, e)
		bytes -= len(e.Data)
	}
	return entries, nil
}

func readEntry(log LogStore, index uint64) (store.Entry, error) {
	var l raft.Log
	err := log.GetLog(index, &l)
	switch {
	case errors.Is(err, raft.ErrLogNotFound):
		return store.Entry{}, ErrTruncated
	case errors.Is(err, seglog.ErrCorrupt):
		return store.Entry{}, corruptf("read log entry %d: %w", index, err)
	case err != nil:
		return store.Entry{}, fmt.Errorf("read log entry %d: %w", index, err)
	}

	e := store.Entry{Index: l.Index, Term: l.Term}
	if l.Type == raft.LogCommand {
		if !hasValidChecksum(&l) {
			return e, corruptf("entry %d: checksum mismatch", index)
		}
		e.Data = l.Data
	}
	return e, nil
}

// Image calls fn with the scheduler state held in Storage. Flushing and log
// truncation are blocked meanwhile, so fn must not wait for anything but local I/O.
// It returns the error of ctx, Storage or fn.
func (n *Node) Image(ctx context.Context, fn func(img *store.Image) error) error {
	if err := n.flusher.commitLock.Lock(ctx); err != nil {
		return err
	}
	defer n.flusher.unlock()
	img, err := n.cfg.Storage.Image()
	if err != nil {
		return err
	}
	return fn(img)
}

// TemporaryFiles is the [os.CreateTemp] pattern of files that a node deletes from
// its data directory at startup.
const TemporaryFiles = tempFilePattern

// MaxHeldBack limits the extra bytes of Raft log kept because they are not yet archived.
const MaxHeldBack = 1 << 30

// truncationLimit returns the index up to which the log may be truncated. flushed is the
// last index written to Storage, and previous the one before, to which a corrupt Storage
// may fall back. The result is lower if followers or the archive may need older entries,
// unless the archive's exceed [MaxHeldBack].
func (n *Node) truncationLimit(g *failStopLogStore, flushed, previous uint64) uint64 {
	limit := previous
	if n.conns != nil {
		limit = flushed - min(flushed, minTrailing)
	}
	if n.cfg.Archived == nil || g.inner.Bytes() > n.cfg.TrailingBytes+MaxHeldBack {
		return limit
	}
	return min(limit, n.cfg.Archived())
}
