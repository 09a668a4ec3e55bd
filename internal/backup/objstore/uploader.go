package objstore

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/health"
)

// admissionRetry is how often a node that is shutting down asks again whether it may upload.
const admissionRetry = 500 * time.Millisecond

// An UploadPolicy specifies how often an [Uploader] writes and what it retains. All
// fields must be positive.
type UploadPolicy struct{ SyncInterval, SnapshotInterval, Retention time.Duration }

// An Uploader implements [backup.OffsiteUploader]. It uploads snapshots and the
// Raft log whenever its node is the leader.
//
// A slow object store cannot delay runs, because the Uploader only reads committed
// entries and holds none of the node's locks during a request. If log entries are
// compacted before they are uploaded, the backup starts over with a snapshot.
type Uploader struct {
	RestoreSource
	policy    UploadPolicy
	node      backup.NodeToBackUp
	directory string            // see [backup.Heartbeat]
	custodian *backup.Custodian // nil before Start; set under mu

	abort      context.CancelFunc // nil before Start
	closing    chan struct{}
	running    sync.WaitGroup
	writer     *leaderTermBackupWriter // nil unless leading; owned by run
	lastStream string                  // ID of the latest that it wrote; owned by run

	lacked []string // see unreadableFiles; owned by the writer's maintenance goroutine

	uploaded atomic.Uint64 // see Uploaded

	mu     sync.Mutex
	status uploadStatus
}

type uploadStatus struct {
	streaming        bool
	snapshot, synced time.Time
	errs             [numOperationKinds]error
}

// A backupOperationKind is a backup activity whose failures are tracked separately.
type backupOperationKind int

const (
	uploadingLog backupOperationKind = iota
	uploadingSnapshot
	pruning
	beating
	numOperationKinds
)

// NewUploader creates an uploader without starting it.
func NewUploader(b Bucket, p UploadPolicy) *Uploader {
	return &Uploader{RestoreSource: RestoreSource{Bucket: b}, policy: p}
}

// UseKeys implements [backup.OffsiteUploader].
func (u *Uploader) UseKeys(keys crypt.Keys) { u.Keys = keys }

// Start implements [backup.OffsiteUploader].
func (u *Uploader) Start(ctx context.Context, n backup.NodeToBackUp) {
	u.node, u.directory, u.closing = n, disk.Identity(n.DataDir), make(chan struct{})
	u.updateStatus(func(*uploadStatus) { u.custodian = backup.NewCustodian(u.RestoreSource, u.Keys, n.Clock, n.Logger) })
	ctx, u.abort = context.WithCancel(context.WithoutCancel(ctx))
	u.running.Go(func() { u.run(ctx) })
}

// Close implements [backup.OffsiteUploader].
func (u *Uploader) Close(ctx context.Context) {
	defer u.Bucket.CloseIdleConnections()
	if u.abort == nil {
		return
	}
	defer u.abort()
	unwatch := context.AfterFunc(ctx, u.abort)
	defer unwatch()
	close(u.closing)
	u.running.Wait()
}

// Uploaded returns the index up to which the Uploader no longer needs the Raft log.
func (u *Uploader) Uploaded() uint64 { return u.uploaded.Load() }

func (u *Uploader) run(ctx context.Context) {
	ticker := time.NewTicker(u.policy.SyncInterval)
	defer ticker.Stop()
	for {
		applied := u.node.Raft.Status().Applied
		result := u.sync(ctx)
		if u.recordResult(ctx, uploadingLog, result); result == nil {
			u.uploaded.Store(applied)
		}
		select {
		case <-ticker.C:
			continue
		case <-u.closing:
		}

		err := u.sync(ctx)
		for errors.Is(err, backup.ErrUndecided) && clock.Sleep(ctx, admissionRetry) { // it restarted after a crash
			err = u.sync(ctx)
		}
		if err == nil && u.writer != nil {
			err = u.writer.finishFirstSnapshot(ctx)
		}
		if err != nil {
			u.node.Logger.Error("latest changes are missing from the off-site backup", keyError, err)
		}
		u.endStream(ctx, err == nil)
		return
	}
}

// sync uploads new log entries, starting or stopping as leadership changes.
func (u *Uploader) sync(ctx context.Context) (err error) {
	if w := u.writer; w != nil {
		leading := u.leadsIn(w.term) // checked first, so that the last upload is complete
		err := w.uploadLog(ctx)
		switch {
		case errors.Is(err, cluster.ErrTruncated), errors.Is(err, errStreamLost):
			u.node.Logger.Warn("off-site backup has a gap; starting over with a snapshot", keyError, err)
		case leading && (err != nil || w.heartbeats.Load() < maxHeartbeats || w.uploadingSnapshot.Load()):
			return err
		}
		u.endStream(ctx, false) // the next stream covers what is left
	}

	if u.writer, err = u.startStream(ctx); u.writer == nil {
		return err
	}
	return u.writer.uploadLog(ctx)
}

func (u *Uploader) leadsIn(term uint64) bool {
	return u.node.Raft.Leading() && u.node.Raft.Term() == term
}

// endStream stops writing the current stream. complete means that the node is shutting
// down and has uploaded everything.
func (u *Uploader) endStream(ctx context.Context, complete bool) {
	if u.writer != nil {
		u.writer.stopMaintenance()
		u.writer.putLastHeartbeat(ctx, complete)
		u.writer = nil
		u.custodian.End()
	}
	u.updateStatus(func(s *uploadStatus) { *s = uploadStatus{} })
}

func (u *Uploader) updateStatus(change func(*uploadStatus)) {
	u.mu.Lock()
	defer u.mu.Unlock()
	change(&u.status)
}

func (u *Uploader) recordResult(ctx context.Context, kind backupOperationKind, err error) {
	if ctx.Err() != nil || errors.Is(err, backup.ErrUndecided) {
		return
	}
	u.updateStatus(func(s *uploadStatus) {
		if err != nil && s.errs[kind] == nil {
			u.node.Logger.Warn("off-site backup failed", keyError, err)
		} else if err == nil && s.errs[kind] != nil {
			u.node.Logger.Info("off-site backup uploads resumed")
		}
		s.errs[kind] = err
	})
}

// Status implements [backup.OffsiteUploader].
func (u *Uploader) Status() (status backup.OffsiteUploadStatus, problems []health.Problem) {
	u.mu.Lock()
	defer u.mu.Unlock()

	s := &u.status
	if err := cmp.Or(s.errs[:]...); err != nil {
		status.Error = err.Error()
		problems = append(problems, health.OffsiteFailed.New("", status.Error))
	}
	if !s.snapshot.IsZero() {
		status.Snapshot, status.Synced = s.snapshot, s.synced
	} else if s.streaming {
		problems = append(problems, health.OffsiteNeedsSnapshot.New(""))
	}
	if u.custodian != nil {
		problems = append(problems, u.custodian.Problems()...)
	}
	return status, problems
}

const (
	keyError  = "error"
	keyObject = "object"
)
