package node

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// backupSource implements [backup.Replica] and tracks the backups in progress,
// so that shutdown can cancel and wait for them.
type backupSource struct {
	replica *Replica
	life    *life
	log     *slog.Logger
	onDisk  bool

	works   context.Context //nolint:containedctx // canceled at shutdown; set before the node is ready
	writing sync.WaitGroup
}

func (s *backupSource) ID() string      { return s.replica.id }
func (s *backupSource) Log() backup.Log { return s.replica.raft }

func (s *backupSource) ClusterID() (id string) {
	s.replica.View(func(st *store.State) { id = st.Meta().Cluster })
	return id
}

func (s *backupSource) VerifySnapshot(path string) error {
	if !s.onDisk { // simulated storage has its own format
		return nil
	}
	return StorageError(boltstore.CheckCopy(path))
}

// Backup writes a consistent copy of everything that this node has acknowledged before the call, or any node, if ctx is
// [Linearizable].
func (n *Node) Backup(ctx context.Context, w io.Writer) error {
	if err := n.Replica.Read(ctx); err != nil {
		return err
	}
	_, err := n.snapshots.WriteSnapshot(ctx, w)
	return err
}

// to writes a copy to w, and returns where in the log the copy is.
func (s *backupSource) WriteSnapshot(ctx context.Context, w io.Writer) (at store.Meta, err error) {
	if !s.life.joins(&s.writing) {
		return at, errShutDown
	}
	defer s.writing.Done()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(s.works, func() { cancel(errShutDown) }) //nolint:contextcheck // it ends with either
	defer stop()
	if err := s.replica.raft.Flush(ctx); err != nil {
		return at, callError(err)
	}

	until := writer(func(b []byte) (int, error) {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		return w.Write(b)
	})
	at, _, err = s.replica.storage.Backup(until)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return at, err
}

type writer func(b []byte) (int, error)

func (w writer) Write(b []byte) (int, error) { return w(b) }

// await returns once nothing is written to anybody's writer any more, or one has hung for a second.
func (s *backupSource) await() {
	written := make(chan struct{})
	go func() { // ends when the writers do, which are the application's
		s.writing.Wait()
		close(written)
	}()
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	select {
	case <-written:
	case <-timer.C:
		s.log.Warn("the writer of a backup hangs")
	}
}
