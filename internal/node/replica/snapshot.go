package replica

import (
	"context"
	"io"

	"github.com/escapement-go/scheduler/internal/backup/parts"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// WriteSnapshot writes a snapshot of the applied state to w and returns its log position.
func (r *Replica) WriteSnapshot(ctx context.Context, w io.Writer) (at store.Meta, err error) {
	if err := r.raft.Flush(ctx); err != nil {
		return at, nodeerr.CallError(err)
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
	return at, nodeerr.WithRemedy(nodeerr.StorageError(err), "")
}

type writerFunc func(b []byte) (int, error)

func (w writerFunc) Write(b []byte) (int, error) { return w(b) }
