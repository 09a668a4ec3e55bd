package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// A RestoreSource is a place to restore from: a backup file, a backup directory or an
// object store. Its methods never modify it.
type RestoreSource interface {
	// String returns the path or URL, without credentials.
	String() string

	// Histories lists the timelines that the source holds, oldest first.
	Histories(ctx context.Context) ([]RestoreTimeline, error)

	// Measure completes the snapshots in a result of Histories, which takes longer.
	Measure(ctx context.Context, histories []RestoreTimeline) error

	// Open prepares a restore to time t, or to the latest state if t is zero. An
	// empty history ID selects the only timeline that is Current.
	//
	// Errors: [store.ErrNotFound]; [store.ErrInvalid] if several are current.
	Open(ctx context.Context, history string, t time.Time) (*RestorePlan, error)

	// Verify reads every file or object, and returns an error for each corrupt one.
	Verify(ctx context.Context, progress ProgressFunc) (corrupt []error, err error)
}

// A HistoryEditor is a [RestoreSource] whose timelines can be deleted. Its methods
// return [store.ErrNotFound] for an unknown ID.
type HistoryEditor interface {
	// DeleteHistory deletes a timeline, except for the files that others need.
	DeleteHistory(ctx context.Context, id string) error
	// ReleaseHold lets a held timeline expire.
	ReleaseHold(ctx context.Context, id string) error
}

// A HistoryFileSource can supply single history files from its incremental backups.
type HistoryFileSource interface {
	// OpenHistoryFiles returns a backup that holds only the readable copies of the named files.
	OpenHistoryFiles(ctx context.Context, names []string) (io.ReadCloser, error)
}

// A RestorePlan is a snapshot and the log entries to apply to it.
type RestorePlan struct {
	Snapshot io.ReadCloser
	Entries  RaftEntryIteratorFunc // may be nil
	Issued   IDHighWaterMarks
	Warnings []string

	// Fallbacks open older snapshots, newest first, in case Snapshot is corrupt. The last
	// may be Snapshot again, without the history files that are unreadable.
	Fallbacks []func() (io.ReadCloser, error)
}

// A RaftEntryIteratorFunc yields the Raft log entries after the given position. Each is
// valid only until the next iteration.
type RaftEntryIteratorFunc func(after store.Meta) iter.Seq2[store.Entry, error]

// IDHighWaterMarks bounds the fencing tokens and session IDs issued so far. A
// restored cluster must issue higher ones, even if its clock is behind.
type IDHighWaterMarks struct{ Fence, Session uint64 }

// ProgressFunc receives the progress of one phase of a restore or verification.
// total is 0 if unknown. A nil ProgressFunc is valid.
type ProgressFunc func(step string, done, total int64)

// Report calls p unless it is nil.
func (p ProgressFunc) Report(step string, done, total int64) {
	if p != nil {
		p(step, done, total)
	}
}

// Reader returns a reader that reports the bytes read from r, and fails once ctx
// is done.
func (p ProgressFunc) Reader(ctx context.Context, step string, r io.Reader, total int64) io.Reader {
	var done int64
	return readerFunc(func(b []byte) (int, error) {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		n, err := r.Read(b)
		done += int64(n)
		p.Report(step, done, total)
		return n, err
	})
}

type readerFunc func(b []byte) (int, error)

func (r readerFunc) Read(b []byte) (int, error) { return r(b) }

// OpenSnapshot sets p.Snapshot. If the snapshot is corrupt from its first bytes, reading
// it returns the error, so that [RestorePlan.Apply] can fall back to an older one.
func (p *RestorePlan) OpenSnapshot(open func() (io.ReadCloser, error)) error {
	snapshot, err := open()
	if errors.Is(err, store.ErrCorrupt) {
		p.Snapshot = io.NopCloser(readerFunc(func([]byte) (int, error) { return 0, err }))
		return nil
	}
	p.Snapshot = snapshot
	return err
}

// Apply replaces the contents of db with p.Snapshot, then replays the log entries in
// p.Entries. It closes the snapshot and returns the number of entries replayed. It adds
// the history files that it could not read to p.Warnings.
func (p *RestorePlan) Apply(ctx context.Context, db cluster.Storage, progress ProgressFunc) (replayed uint64, err error) {
	replayed, loaded, err := p.applyFrom(ctx, p.Snapshot, db, progress)
	if loaded || !errors.Is(err, store.ErrCorrupt) {
		return replayed, err
	}

	for _, open := range p.Fallbacks {
		snapshot, fallbackErr := open()
		if fallbackErr == nil {
			replayed, loaded, fallbackErr = p.applyFrom(ctx, snapshot, db, progress)
		}
		if fallbackErr == nil {
			p.warnOfSkipped(SkippedParts(snapshot))
			return replayed, nil
		}
		if loaded || !errors.Is(fallbackErr, store.ErrCorrupt) {
			return 0, fmt.Errorf("%w; restoring from an older snapshot also failed: %w", err, fallbackErr)
		}
	}
	return 0, err
}

func (p *RestorePlan) warnOfSkipped(skipped []SkippedPart) {
	const maxListed = 10
	for _, part := range skipped[:min(len(skipped), maxListed)] {
		p.Warnings = append(p.Warnings, fmt.Sprintf("the finished runs in %s were not restored: %v", part.File, part.Err))
	}
	if len(skipped) > 0 {
		p.Warnings = append(p.Warnings, fmt.Sprintf("history files not restored: %d; run `escapement verify` on the backups for details; "+
			"a node that backs up to the same location keeps their parts, and fetches them once they are readable", len(skipped)))
	}
}

// applyFrom loads snapshot into db, closes the snapshot and replays the plan's log
// entries. An error with loaded == false occurred before the replay. The snapshot may
// then be corrupt despite a valid checksum, and the caller can try an older one.
func (p *RestorePlan) applyFrom(ctx context.Context, snapshot io.ReadCloser, db cluster.Storage, progress ProgressFunc) (replayed uint64, loaded bool, err error) {
	err = errors.Join(db.Restore(progress.Reader(ctx, "reading the snapshot", snapshot, 0)), snapshot.Close())
	if err != nil || p.Entries == nil {
		return 0, false, err
	}
	replayed, err = Replay(ctx, db, func(after store.Meta) iter.Seq2[store.Entry, error] {
		loaded = true
		return p.Entries(after)
	}, progress)
	return replayed, loaded, err
}

// Limits of one transaction of [Replay].
const (
	replayFlushRows  = 100_000
	replayFlushBytes = 32 << 20
)

// Replay applies entries to the state in db, and returns how many it applied.
func Replay(ctx context.Context, db cluster.Storage, entries RaftEntryIteratorFunc, progress ProgressFunc) (replayed uint64, err error) {
	progress.Report("loading the state", 0, 0)
	state, eviction, err := LoadState(db)
	if err != nil {
		return 0, err
	}

	for e, err := range entries(state.Meta()) {
		if err := errors.Join(err, ctx.Err()); err != nil {
			return 0, err
		}
		if next := state.Meta().Index + 1; e.Index != next {
			return 0, &store.CorruptError{Reason: fmt.Sprintf("log entry %d is missing", next)}
		}
		if err := state.Replay(e); err != nil {
			return 0, fmt.Errorf("entry %d: %w", e.Index, err)
		}
		if state.Unflushed() >= replayFlushRows || state.DirtyBytes() >= replayFlushBytes {
			if err := flushState(state, eviction, db); err != nil {
				return 0, err
			}
		}
		replayed++
		progress.Report("replaying the log", int64(replayed), 0)
	}
	return replayed, flushState(state, eviction, db)
}

// LoadState reads the state in db. Payloads beyond the default cache size stay on disk.
func LoadState(db cluster.Storage) (*store.State, *store.Eviction, error) {
	img, err := db.Image()
	if err != nil {
		return nil, nil, err
	}
	eviction := &store.Eviction{CacheBytes: store.DefaultCacheBytes}
	eviction.Source, _ = db.(store.RunSource)
	state := store.NewEvictingState(eviction)
	return state, eviction, state.Load(img)
}

func flushState(state *store.State, eviction *store.Eviction, db cluster.Storage) error {
	f := state.TakeFlush()
	if f == nil {
		return nil
	}
	loaded, err := eviction.LoadFlush(f)
	if err == nil {
		err = db.Commit(loaded, nil)
	}
	if err != nil {
		return err
	}

	f.Rest()
	state.Flushed(f)
	for more := true; more; {
		more = state.Evict(f)
	}
	return nil
}
