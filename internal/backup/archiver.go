package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/frames"
)

// A logArchiver appends applied Raft entries to the newest archive segment once a second.
//
// The scheduler's writes never wait for it. Unarchived entries stay in the Raft log;
// if the log has to be truncated anyway, the archive gets a gap and a new backup is
// requested.
type logArchiver struct {
	replica   ReplicaToBackUp
	clock     clock.Clock
	backupDir string
	keys      crypt.Keys
	dataDir   string
	freeBytes func(dir string) int64 // available bytes
	log       *slog.Logger

	safeIndex    atomic.Uint64 // the log may be truncated up to this index
	failure      atomic.Pointer[string]
	files        atomic.Pointer[archive.Archive] // as of the last segment or backup written
	started      chan struct{}                   // closed after the first attempt to archive
	backupNeeded chan struct{}                   // signaled when a new backup is needed

	stopped chan struct{} // closed when archiving stops

	writeLock  chan struct{} // cancelable lock for the fields below
	w          *archive.Writer
	rotatedAt  time.Time
	rotateCost time.Duration // time spent writing the newest segment's snapshot
	rotateErr  error

	diverged atomic.Pointer[error] // set if this node must not write to the archive

	synced, beatAt time.Time // for heartbeats; owned by run
	handedOver     atomic.Bool

	verifiedAt    time.Time // owned by the backup goroutine, like badSegment
	badSegment    string    // path of the segment that failed verification
	verifyFailure atomic.Pointer[health.Problem]
}

const (
	archiveInterval = time.Second
	readBatchBytes  = 1 << 20   // read at a time
	minFreeBytes    = 256 << 20 // free bytes reserved for the Raft log

	rotationCostRatio = 300 // spend at most 1/300 of the time writing segment snapshots
	failureBackoff    = 10 * time.Second

	verifyInterval = 23 * time.Hour // under a day, so that every daily backup triggers it
	maxVerifyBytes = 128 << 20      // largest segment to verify, since its state is loaded into memory
)

// archived returns the index up to which the Raft log may be truncated. If the disk
// is nearly full, it returns MaxUint64 to let even unarchived entries go: a gap in
// the archive loses some history, but a full disk stops the scheduler.
func (a *logArchiver) archived() uint64 {
	if a.freeBytes(a.dataDir) < minFreeBytes {
		return math.MaxUint64
	}
	return a.safeIndex.Load()
}

func (a *logArchiver) run(ctx context.Context) {
	ticker := time.NewTicker(archiveInterval)
	defer ticker.Stop()
	for started := false; ; {
		err := a.sync(ctx, true)
		if !started && (err != nil || a.safeIndex.Load() != 0) { // otherwise the cluster has no ID yet
			close(a.started)
			started = true
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			// Archive the final entries. Shutdown does not wait for this if the disk hangs.
			_ = a.sync(context.WithoutCancel(ctx), false) // already logged
			close(a.stopped)
			a.writeLock <- struct{}{}
			if a.w != nil {
				_ = a.w.Close() // already synced
			}
			return
		}
	}
}

// sync archives the new entries and writes a heartbeat. running is false at shutdown.
func (a *logArchiver) sync(ctx context.Context, running bool) error {
	started := a.clock.Now()
	err := a.catchUp(ctx)
	a.recordResult(ctx, cmp.Or(err, a.beat(started, err, running)))
	return err
}

func (a *logArchiver) recordResult(ctx context.Context, err error) {
	if ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) || errors.Is(err, store.ErrClosed) {
		return
	}
	if err == nil {
		if a.failure.Swap(nil) != nil {
			a.log.Info("log archiving recovered")
		}
		return
	}
	text := err.Error()
	if a.failure.Swap(&text) == nil {
		a.log.Warn("log archiving failed", keyError, err)
	}
}

// catchUp archives all Raft log entries applied so far.
func (a *logArchiver) catchUp(ctx context.Context) error {
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer func() { <-a.writeLock }()

	if ready, err := a.open(); !ready {
		return err
	}
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		entries, err := a.replica.Log().Entries(a.w.Last(), readBatchBytes)
		if a.w.Last() == 0 || errors.Is(err, cluster.ErrTruncated) {
			if err := a.beginSegment(ctx, false); err != nil {
				return err
			}
			a.rescan()
			a.requestBackup()
			continue
		}
		if err != nil {
			return err
		}

		if a.w.KeyChanged() { // from here on, a restore needs only the new key
			if err := a.beginSegment(ctx, true); err != nil {
				return err
			}
			a.rescan()
			a.requestBackup()
			continue
		}

		if err := a.w.Append(entries); err != nil {
			return err
		}
		a.safeIndex.Store(a.w.Last())
		if (a.w.Full() || a.precedesPurge()) && a.mayRotate() {
			if err := a.beginSegment(ctx, true); err != nil {
				return err
			}
		}
		if len(entries) == 0 {
			return nil
		}
	}
}

func (a *logArchiver) lock(ctx context.Context) error {
	select {
	case a.writeLock <- struct{}{}:
		return nil
	case <-a.stopped:
		return cluster.ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// open prepares to append to the existing archive. ready is false if that is not
// possible yet, as when the cluster has no ID.
func (a *logArchiver) open() (ready bool, err error) {
	if a.w != nil {
		return true, nil
	}
	dir := clusterDir(a.replica, a.backupDir)
	if dir == "" {
		return false, nil
	}

	if err := a.checkDetached(); err != nil {
		a.refuse(err)
		return false, err
	}

	w, err := archive.Resume(dir, a.replica.ID(), a.keys)
	if errors.Is(err, crypt.ErrKey) {
		a.refuse(err)
	}
	if errors.Is(err, store.ErrCorrupt) {
		a.log.Warn("newest archive segment is corrupt; starting a new one", keyError, err)
		w, err = archive.New(dir, a.replica.ID(), a.keys), nil
	}
	if err != nil {
		return false, err
	}

	ready, err = a.checkContinuity(w, dir)
	a.diverged.Store(nil)
	if err != nil {
		a.diverged.Store(&err)
	}
	if !ready {
		return false, errors.Join(err, w.Close())
	}
	a.w = w
	a.safeIndex.Store(w.Last())
	a.rescan()
	return true, nil
}

// refuse records why the node's configuration keeps it from writing to the archive. That
// lasts until a restart, so the Raft log is not retained meanwhile.
func (a *logArchiver) refuse(reason error) {
	a.diverged.Store(&reason)
	a.safeIndex.Store(math.MaxUint64)
}

// checkDetached fails if the cluster is a copy and the directory has its source's backups.
func (a *logArchiver) checkDetached() error {
	var origin *store.Origin
	a.replica.Log().View(func(st *store.State) { origin = st.Meta().Origin })
	if !archive.IsCopy(origin) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(a.backupDir, archive.DirName(origin.Cluster))); err == nil {
		return CopyError(a.backupDir, origin)
	}
	return nil
}

// checkContinuity reports whether archiving can resume. It returns false, nil if the
// node has yet to apply the last archived entry. It fails if the Raft log lacks that
// entry because it ends earlier or has a different one. That indicates a manual
// rollback of the data directory, and appending would mix two histories.
func (a *logArchiver) checkContinuity(w *archive.Writer, dir string) (ready bool, err error) {
	if w.Last() == 0 {
		return true, nil
	}
	last := a.replica.Log().Status().Last
	entries, err := a.replica.Log().Entries(w.Last()-1, 1)
	switch {
	case last < w.Last(), len(entries) > 0 && !w.MatchesLast(entries[0]):
		return false, fmt.Errorf(
			"%s has entries up to %d that are not in this node's log, which ends at %d; if the data directory was rolled back manually, remove this node's archive files, and use RestoreAt for rollbacks",
			dir, w.Last(), last)
	case errors.Is(err, cluster.ErrTruncated): // catchUp handles the gap
		return true, nil
	}
	return len(entries) > 0, err // empty if not applied yet
}

// beginSegment starts a new archive file with a snapshot of the state. If
// contiguous is true, it first extends the previous file up to the snapshot's log
// index, leaving no gap. The snapshot is staged in the data directory, because
// taking it blocks the node's storage and the archive's disk may be slow.
func (a *logArchiver) beginSegment(ctx context.Context, contiguous bool) (err error) {
	if a.rotateErr != nil && time.Since(a.rotatedAt) < failureBackoff { // back off; the disk is probably still full
		return a.rotateErr
	}
	defer func() {
		if ctx.Err() == nil { // a canceled caller is not an archive failure
			a.rotateErr = err
		}
	}()

	spool, err := os.CreateTemp(a.dataDir, cluster.TemporaryFiles)
	if err != nil {
		return err
	}
	defer os.Remove(spool.Name()) //nolint:errcheck // leftovers are deleted at startup
	defer spool.Close()           //nolint:errcheck // temporary file

	a.rotatedAt = time.Now()
	var at store.Meta
	err = a.replica.Log().Image(ctx, func(img *store.Image) error {
		at = img.Meta
		safe := at.Index // later entries are still needed
		if contiguous {
			safe = min(safe, a.w.Last())
		}
		a.safeIndex.Store(safe)
		start := time.Now()
		defer func() { a.rotateCost = time.Since(start) }()
		return frames.WriteLive(spool, img)
	})
	if err == nil && contiguous {
		err = a.appendUpTo(at.Index)
	}
	if err == nil {
		_, err = spool.Seek(0, io.SeekStart)
	}
	if err == nil {
		err = a.w.Begin(a.clock.Now(), at, spool)
	}
	return err
}

func (a *logArchiver) appendUpTo(index uint64) error {
	for a.w.Last() < index {
		entries, err := a.replica.Log().Entries(a.w.Last(), readBatchBytes)
		if err != nil {
			return err
		}
		if len(entries) == 0 { // they were applied, so the log must be closed
			return cluster.ErrClosed
		}
		if a.w.KeyChanged() { // the old file may be unencrypted
			entries = slices.DeleteFunc(entries, func(e store.Entry) bool { return e.Index > index })
		}
		if err := a.w.Append(entries); err != nil {
			return err
		}
	}
	return nil
}

// precedesPurge reports whether the current file began before the last purge request. It then
// holds deleted data, and must end so that it expires with the backups from before the purge.
func (a *logArchiver) precedesPurge() (precedes bool) {
	a.replica.Log().View(func(st *store.State) { precedes = a.w.Start() < st.Meta().Purge })
	return precedes
}

// mayRotate reports whether enough time has passed to start another archive file,
// given the cost of the state snapshot that begins it.
func (a *logArchiver) mayRotate() bool {
	return time.Since(a.rotatedAt) > rotationCostRatio*a.rotateCost
}

func (a *logArchiver) rescan() {
	if all, err := archive.Open(clusterDir(a.replica, a.backupDir), a.keys); err == nil {
		all.ResolveEnds(a.replica.ID())
		a.files.Store(all)
	}
}

// verify checks one random archive file a day, to detect disk corruption and builds
// that apply old logs differently. Each file holds a snapshot followed by log entries.
// Replaying the chosen file must produce the snapshot that begins the next file. If it
// does not, verify requests a new backup. It then chooses the same file every day,
// until that file passes or is deleted.
func (a *logArchiver) verify(ctx context.Context) {
	if !a.verifiedAt.IsZero() && time.Since(a.verifiedAt) < verifyInterval {
		return
	}
	all, err := archive.Open(clusterDir(a.replica, a.backupDir), a.keys)
	if err != nil {
		return // the next backup reports this error
	}
	if !slices.ContainsFunc(all.Segments, func(segment archive.Segment) bool { return segment.Path == a.badSegment }) { // it was deleted
		a.badSegment = ""
		a.verifyFailure.Store(nil)
	}
	segments := all.Verifiable(a.replica.ID(), maxVerifyBytes)
	if len(segments) == 0 {
		return
	}
	a.verifiedAt = time.Now()
	segment := &segments[rand.IntN(len(segments))]
	if i := slices.IndexFunc(segments, func(segment archive.Segment) bool { return segment.Path == a.badSegment }); i >= 0 {
		segment = &segments[i]
	}

	err = all.Verify(ctx, segment)
	if ctx.Err() != nil {
		return
	}
	if err == nil {
		a.badSegment = ""
		a.verifyFailure.Store(nil)
		return
	}
	problem := health.ArchiveUnverified.New("",
		segment.From.Format(time.RFC3339), segment.To.Format(time.RFC3339), err)
	a.badSegment = segment.Path
	a.verifyFailure.Store(&problem)
	a.log.Warn("daily archive verification failed", keyError, err)
	a.requestBackup()
}

// status returns the start of the unbroken restorable period that extends to the
// present (zero if there is none), and the archive's problems.
func (a *logArchiver) status() (since time.Time, problems []health.Problem) {
	if failure := a.failure.Load(); failure != nil {
		problems = append(problems, health.ArchivingFailed.New("", *failure))
	}
	if problem := a.verifyFailure.Load(); problem != nil {
		problems = append(problems, problem.With(message.VerifyBackups))
	}
	all := a.files.Load()
	if all == nil {
		return since, problems
	}

	for _, f := range all.BadSegments {
		problems = append(problems, health.ArchiveCorrupt.New("", f.Err.Error()).With(message.VerifyBackups))
	}
	spans := all.Spans()
	for i := 1; i < len(spans); i++ {
		problems = append(problems, health.ArchiveGap.New("",
			spans[i-1].To.Format(time.RFC3339), spans[i].From.Format(time.RFC3339)))
	}
	if restorable := all.Restorable(); len(restorable) > 0 && restorable[len(restorable)-1].To.IsZero() {
		since = restorable[len(restorable)-1].From
	} else if len(spans) > 1 {
		last := &problems[len(problems)-1]
		*last = last.With(message.ArchiveNeedsBackup)
	}
	return since, problems
}

// catchUpTo ensures that the archive extends to t.
func (a *logArchiver) catchUpTo(ctx context.Context, t time.Time) error {
	err := a.catchUp(ctx)
	if err == nil {
		return nil
	}
	if err := a.lock(ctx); err != nil {
		return err
	}
	defer func() { <-a.writeLock }()
	if a.w != nil && t.Before(a.w.Until()) {
		return nil
	}
	return fmt.Errorf("the log archive does not extend to the requested time: %w", err)
}

func (a *logArchiver) requestBackup() { chansync.Notify(a.backupNeeded) }
