package node

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// backupSource implements [backup.ReplicaToBackUp] and tracks the backups in progress,
// so that shutdown can cancel and wait for them.
type backupSource struct {
	replica   *Replica
	lifecycle *lifecycle
	log       *slog.Logger
	onDisk    bool

	runCtx  context.Context //nolint:containedctx // canceled at shutdown; set before the node is ready
	writing sync.WaitGroup

	startedEmpty bool // the data directory held no data at startup
}

func (s *backupSource) ID() string                { return s.replica.id }
func (s *backupSource) Log() backup.RaftLogReader { return s.replica.raft }

func (s *backupSource) ClusterID() string { return s.replica.meta().Cluster }

func (s *backupSource) VerifySnapshot(path string) error {
	if !s.onDisk { // simulated storage has its own format
		return nil
	}
	return StorageError(boltstore.CheckCopy(path))
}

// Backup writes a consistent snapshot of every write acknowledged by this node or,
// if ctx is [Linearizable], by any node.
func (n *Node) Backup(ctx context.Context, w io.Writer) error {
	if err := n.Replica.Read(ctx); err != nil {
		return err
	}
	write := n.snapshots.WriteSnapshot
	if phase, _ := n.lifecycle.status(); phase == starting { // waiting for a quorum
		write = n.Replica.WriteSnapshot
	}
	return n.cfg.BackupKeys.Write(w, func(w io.Writer) error {
		_, err := write(ctx, w)
		return err
	})
}

// WriteSnapshot writes a snapshot to w and returns its log position. Shutdown cancels it.
func (s *backupSource) WriteSnapshot(ctx context.Context, w io.Writer) (at store.Meta, err error) {
	if !s.lifecycle.tryAdd(&s.writing) {
		return at, errShutDown
	}
	defer s.writing.Done()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(s.runCtx, func() { cancel(errShutDown) }) //nolint:contextcheck // merges two contexts
	defer stop()
	return s.replica.WriteSnapshot(ctx, w)
}

// WriteSnapshot writes a snapshot of the applied state to w and returns its log position.
func (r *Replica) WriteSnapshot(ctx context.Context, w io.Writer) (at store.Meta, err error) {
	if err := r.raft.Flush(ctx); err != nil {
		return at, callError(err)
	}

	var cancelable io.Writer = writerFunc(func(b []byte) (int, error) {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		return w.Write(b)
	})
	if _, incremental := w.(parts.Writer); incremental { // it observes the cancellation itself
		cancelable = w
	}
	if at, _, err = r.storage.Backup(cancelable); r.raft.Repair(ctx, err) { // Backup verifies before it writes
		at, _, err = r.storage.Backup(cancelable)
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return at, WithRemedy(StorageError(err), "")
}

type writerFunc func(b []byte) (int, error)

func (w writerFunc) Write(b []byte) (int, error) { return w(b) }

func (s *backupSource) awaitWriters() {
	written := make(chan struct{})
	go func() { // outlives the call only if a writer hangs
		s.writing.Wait()
		close(written)
	}()
	if !chansync.Wait(written, time.Second) {
		s.log.Warn("a backup is still being written; shutting down without waiting for it")
	}
}
