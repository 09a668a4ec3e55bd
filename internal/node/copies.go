package node

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/throttle"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// copies writes copies of everything: to the application's writers, and by itself into a folder of backups.
type copies struct {
	*replica
	plan     Backups
	log      *slog.Logger
	calm     *throttle.Budget // of testing the archive
	inFolder bool             // the copies come from a data folder, which can be read again

	works   context.Context        //nolint:containedctx // ends with the node's work; set before the node is ready
	writing sync.WaitGroup         // copies that are being written
	last    atomic.Pointer[Backup] // nil without a plan
	archive *archiver
}

// Backup writes a consistent copy of everything that this node has acknowledged before the call, or any node, if ctx is
// [Linearizable].
func (n *Node) Backup(ctx context.Context, w io.Writer) error {
	if err := n.Read(ctx); err != nil {
		return err
	}
	_, err := n.copies.to(ctx, w)
	return err
}

// to writes a copy to w, and returns where in the log the copy is.
func (c *copies) to(ctx context.Context, w io.Writer) (at store.Meta, err error) {
	if !c.life.joins(&c.writing) {
		return at, errShutDown
	}
	defer c.writing.Done()

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(c.works, func() { cancel(errShutDown) }) //nolint:contextcheck // it ends with either
	defer stop()
	if err := c.raft.Flush(ctx); err != nil {
		return at, callError(err)
	}

	until := writer(func(b []byte) (int, error) {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		return w.Write(b)
	})
	at, _, err = c.storage.Backup(until)
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return at, err
}

type writer func(b []byte) (int, error)

func (w writer) Write(b []byte) (int, error) { return w(b) }

// toFile writes a durable copy into a file, reads it again, and returns where in the log it is.
func (c *copies) toFile(ctx context.Context, path string) (at store.Meta, err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return at, err
	}
	at, err = c.to(ctx, f)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return at, err
	}
	if !c.inFolder { // the simulator's disks have copies of their own kind
		return at, nil
	}
	return at, StorageError(boltstore.CheckCopy(path))
}

// await returns once nothing is written to anybody's writer any more, or one has hung for a second.
func (c *copies) await() {
	written := make(chan struct{})
	go func() { // ends when the writers do, which are the application's
		c.writing.Wait()
		close(written)
	}()
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	select {
	case <-written:
	case <-timer.C:
		c.log.Warn("the writer of a backup hangs")
	}
}
