package storageops

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/chansync"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// backupSource implements [backup.ReplicaToBackUp] and tracks the backups in progress,
// so that shutdown can cancel and wait for them.
type backupSource struct {
	replica   *replica.Replica
	lifecycle Lifecycle
	onDisk    bool

	runCtx  context.Context //nolint:containedctx // canceled at shutdown; set before the node is ready
	writing sync.WaitGroup
}

func (s *backupSource) ID() string                { return s.replica.ID() }
func (s *backupSource) Log() backup.RaftLogReader { return s.replica.Raft() }

func (s *backupSource) ClusterID() string { return s.replica.Meta().Cluster }

func (s *backupSource) VerifySnapshot(path string) error {
	if !s.onDisk { // simulated storage has its own format
		return nil
	}
	return nodeerr.StorageError(boltstore.CheckCopy(path))
}

// Backup writes a consistent snapshot of every write acknowledged by this node or,
// if ctx is [replica.Linearizable], by any node.
func (s *Service) Backup(ctx context.Context, w io.Writer) error {
	if err := s.replica.Read(ctx); err != nil {
		return err
	}
	write := s.snapshots.WriteSnapshot
	if s.lifecycle.Starting() { // waiting for a quorum
		write = s.replica.WriteSnapshot
	}
	return s.cfg.BackupKeys.Write(w, func(w io.Writer) error {
		_, err := write(ctx, w)
		return err
	})
}

// WriteSnapshot writes a snapshot to w and returns its log position. Shutdown cancels it.
func (s *backupSource) WriteSnapshot(ctx context.Context, w io.Writer) (at store.Meta, err error) {
	if !s.lifecycle.TryAdd(&s.writing) {
		return at, nodeerr.ErrShutDown
	}
	defer s.writing.Done()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(s.runCtx, func() { cancel(nodeerr.ErrShutDown) }) //nolint:contextcheck // merges two contexts
	defer stop()
	return s.replica.WriteSnapshot(ctx, w)
}

// AwaitBackups waits briefly for the backups in progress, which shutdown has canceled.
func (s *Service) AwaitBackups() {
	written := make(chan struct{})
	go func() { // outlives the call only if a writer hangs
		s.snapshots.writing.Wait()
		close(written)
	}()
	if !chansync.Wait(written, time.Second) {
		s.log.Warn("a backup is still being written; shutting down without waiting for it")
	}
}
