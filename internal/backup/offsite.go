package backup

import (
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// OffsiteUploader streams one node's snapshots and log to remote storage. It is an
// interface so that only programs that use it link the storage client.
type OffsiteUploader interface {
	RestoreSource
	HistoryFileSource

	// UseKeys sets the keys that encrypt and decrypt the backups. Call it first.
	UseKeys(keys crypt.Keys)
	// Start begins uploading in the background, until Close.
	Start(ctx context.Context, n NodeToBackUp)
	// Close uploads the remaining changes, giving up when ctx is done. It may
	// be called without Start.
	Close(ctx context.Context)
	// Status returns the progress and the current problems. It never blocks on I/O.
	Status() (status OffsiteUploadStatus, problems []health.Problem)
}

// A NodeToBackUp is the node being backed up.
type NodeToBackUp struct {
	DataDir       string // for temporary files
	Raft          *cluster.Node
	WriteSnapshot func(ctx context.Context, w io.Writer) (store.Meta, error) // see [ReplicaToBackUp]
	Clock         clock.Clock
	Logger        *slog.Logger

	// UnreadableFiles names the history files of which the node has no intact copy.
	UnreadableFiles func() []string
}

// OffsiteUploadStatus is the progress of the leader's uploads. It is zero on other nodes.
type OffsiteUploadStatus struct {
	Snapshot time.Time // of the latest uploaded snapshot
	Synced   time.Time // all writes acknowledged before this time are restorable
	Error    string
}
