package node

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// Restore creates the data directory of a new single-node cluster from the output
// of [Node.Backup]. dir must be empty or absent. If id is empty, a single node's
// backup keeps its ID and a cluster's gets a new one. After an error or crash, dir
// cannot be opened but can be restored again.
func Restore(dir string, r io.Reader, id string) error {
	return StorageError(restore(dir, r, id, new(recoveryPlan)))
}

// RestoreAt is like [Restore], but recovers the state at t from a backup directory.
// A zero t means the latest state.
//
// Errors: [store.ErrNotFound] if t is not archived; [store.ErrInvalid] if the
// directory holds unrelated clusters.
func RestoreAt(dir, backups string, t time.Time, id string) error {
	return restoreAt(backups, t, func(r io.Reader, after *recoveryPlan) error { return restore(dir, r, id, after) })
}

// RestoreInto is [RestoreAt] for simulated storage.
func RestoreInto(db cluster.Storage, log cluster.LogStore, backups string, t time.Time, id string) error {
	return restoreAt(backups, t, func(r io.Reader, after *recoveryPlan) error {
		_, err := restoreStorage(db, r, id, after, func(at store.Meta, id string) ([]byte, error) { return cluster.RestoredLog(log, at, id) })
		return err
	})
}

// restoreAt calls restore with the backup that precedes t and the plan to roll it forward.
func restoreAt(backups string, t time.Time, restore func(r io.Reader, after *recoveryPlan) error) error {
	if t.IsZero() {
		t = archive.Newest
	}
	last, all, err := archive.Find(backups)
	if err != nil {
		return StorageError(err)
	}
	at, _ := last.Covering(t)
	from, index, err := at.BackupFor(t)
	if err != nil {
		return StorageError(err)
	}

	after := &recoveryPlan{archive: at, index: index}
	for _, a := range all {
		fence, session := a.Highest()
		after.fence, after.session = max(after.fence, fence), max(after.session, session)
	}
	f, err := os.Open(from.Path)
	if err != nil {
		return err
	}
	return errors.Join(StorageError(restore(f, after)), f.Close())
}

// A recoveryPlan specifies how far to roll a restored backup forward.
type recoveryPlan struct {
	archive        *archive.Archive // nil means no replay
	index          uint64           // last entry to apply
	fence, session uint64           // upper bounds of those ever issued
}

// catchUp applies the archived log to a restored backup.
func (s *recoveryPlan) catchUp(db cluster.Storage) error {
	if s.archive == nil {
		return nil
	}
	img, err := db.Image()
	if err != nil {
		return err
	}
	state := store.NewState()
	if err := state.Load(img); err != nil {
		return err
	}
	flush := func() error {
		f := state.TakeFlush()
		if f == nil {
			return nil
		}
		if err := db.Commit(f, nil); err != nil {
			return err
		}
		f.Rest()
		state.Flushed(f)
		return nil
	}

	const rows = 100_000 // per transaction
	for e, err := range s.archive.Entries(img.Meta.Index) {
		if state.Meta().Index >= s.index { // ignore gaps and corruption past the target
			break
		}
		if err != nil {
			return err
		}
		if err := state.Replay(e); err != nil {
			return fmt.Errorf("entry %d: %w", e.Index, err)
		}
		if state.Unflushed() >= rows {
			if err := flush(); err != nil {
				return err
			}
		}
	}
	return flush()
}

func restore(dir string, r io.Reader, id string, after *recoveryPlan) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	mark := filepath.Join(dir, restoringFile)
	if err := removeLeftovers(dir, mark); err != nil {
		return err
	}
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		return err
	}
	if err := restoreFiles(dir, r, id, after); err != nil {
		return err
	}
	return errors.Join(os.Remove(mark), disk.SyncDir(dir))
}

// leftovers matches the files that an interrupted restore may leave.
var leftovers = []string{restoringFile, "state.db", "state.new-*", "in-use-by", "log", nodeIDFile, nodeIDFile + ".new"}

// removeLeftovers cleans up after an interrupted restore. It deletes nothing if
// there is any other file, which could be someone's only backup.
//
// Errors: [store.ErrConflict]; [boltstore.ErrInUse] if that restore is still running.
func removeLeftovers(dir, mark string) error {
	files, err := os.ReadDir(dir)
	files = slices.DeleteFunc(files, func(f os.DirEntry) bool { return f.Name() == disk.LostAndFound }) // present on a new volume
	if err != nil || len(files) == 0 {
		return err
	}
	if _, err := os.Lstat(mark); err != nil {
		return fmt.Errorf("directory is not empty: %w", store.ErrConflict)
	}
	for _, f := range files {
		left := func(pattern string) bool {
			ok, _ := filepath.Match(pattern, f.Name())
			return ok
		}
		if !slices.ContainsFunc(leftovers, left) {
			return fmt.Errorf("directory contains unexpected file %s: %w", f.Name(), store.ErrConflict)
		}
	}

	// A concurrent restore would remove the marker when it finishes, making this
	// one's partial output look complete.
	if db, err := boltstore.Open(dir, boltstore.Options{}); err == nil {
		_ = db.Close() // deleted below
	} else if errors.Is(err, boltstore.ErrInUse) {
		return err
	}

	for _, f := range files {
		if f.Name() != restoringFile {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, f.Name())))
		}
	}
	return err
}

// restoreFiles creates the database, log and node ID file.
func restoreFiles(dir string, r io.Reader, id string, after *recoveryPlan) (err error) {
	st, err := boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	id, err = restoreStorage(st, r, id, after, func(at store.Meta, id string) ([]byte, error) { return cluster.Restored(dir, at, id) })
	if err != nil {
		return err
	}
	return writeID(filepath.Join(dir, nodeIDFile), id)
}

// restoreStorage fills db and returns the node ID. begin initializes the log at a
// position and returns the new cluster's configuration.
func restoreStorage(db cluster.Storage, r io.Reader, id string, after *recoveryPlan, begin func(at store.Meta, id string) ([]byte, error)) (string, error) {
	if err := db.Restore(r); err != nil {
		return "", err
	}
	if err := after.catchUp(db); err != nil {
		return "", err
	}

	img, err := db.Image()
	if err != nil {
		return "", err
	}
	was, err := cluster.Alone(db.Configuration())
	if err != nil {
		return "", err
	}
	id = cmp.Or(id, was, newID())

	meta := restoredMeta(img.Meta, time.Now())
	meta.Fence, meta.Session = max(meta.Fence, after.fence), max(meta.Session, after.session) // the clock may be behind
	members, err := begin(meta, id)
	if errors.Is(err, cluster.ErrConflict) {
		return "", fmt.Errorf("%w: %w", store.ErrConflict, err)
	}
	if err != nil {
		return "", err
	}
	return id, db.Commit(&store.Flush{Meta: meta}, members)
}

// restoredMeta returns the initial metadata of a restored cluster.
func restoredMeta(was store.Meta, now time.Time) store.Meta {
	m := was
	m.Index++ // the restore needs its own index to be committed
	m.Origin = &store.Origin{Cluster: was.Cluster, Index: was.Index}
	m.Cluster, m.Nodes = uuid.NewString(), nil

	// An unknown number of fences and sessions were issued since the backup,
	// possibly by other restored clusters. No cluster issues 2²⁰ a second, so a
	// value derived from the time exceeds them all. The fraction orders restores
	// within a second.
	second := uint64(max(now.Unix(), 0))
	first := second<<20 | uint64(now.Nanosecond())<<20/1e9
	m.Fence, m.Session = max(m.Fence, first), max(m.Session, first)
	return m
}
