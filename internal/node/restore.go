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

// Restore fills a folder, which is empty or does not exist, from what [Node.Backup] wrote. The folder belongs to one node, which is
// a cluster of its own. id names the node; if it is "" the node keeps the name that it had, unless there were several. After an
// error, or a crash, the folder cannot be opened, but restored again.
func Restore(dir string, r io.Reader, id string) error {
	return StorageError(restore(dir, r, id, new(since)))
}

// RestoreAt fills a folder, as [Restore] does, with what there was at a time, out of the folder of [Backups]. The zero time is the newest
// moment. Errors: [store.ErrNotFound] if the archive does not have the time, [store.ErrInvalid] if it has several clusters.
func RestoreAt(dir, backups string, t time.Time, id string) error {
	return restoreAt(backups, t, func(r io.Reader, after *since) error { return restore(dir, r, id, after) })
}

// RestoreInto is [RestoreAt] for a node that has no folder: the simulator has disks of its own.
func RestoreInto(db cluster.Storage, log cluster.LogStore, backups string, t time.Time, id string) error {
	return restoreAt(backups, t, func(r io.Reader, after *since) error {
		_, err := refill(db, r, id, after, func(at store.Meta, id string) ([]byte, error) { return cluster.RestoredLog(log, at, id) })
		return err
	})
}

// restoreAt calls restore with the copy that leads to a time, and what is known of the time after it.
func restoreAt(backups string, t time.Time, restore func(r io.Reader, after *since) error) error {
	if t.IsZero() {
		t = archive.Newest
	}
	last, all, err := archive.Find(backups)
	if err != nil {
		return StorageError(err)
	}
	at, _ := last.Reaching(t)
	from, index, err := at.Copy(t)
	if err != nil {
		return StorageError(err)
	}

	after := &since{archive: at, index: index}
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

// since is what is known of the time after a copy.
type since struct {
	archive        *archive.Archive // nil: nothing
	index          uint64           // up to which the state is to go on from the copy
	fence, session uint64           // none above these was given out
}

// catchUp applies the log to a restored copy.
func (s *since) catchUp(db cluster.Storage) error {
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

	const rows = 100_000 // in a transaction
	for e, err := range s.archive.Entries(img.Meta.Index) {
		if state.Meta().Index >= s.index { // what is missing or damaged may begin right here, and is not asked for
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

func restore(dir string, r io.Reader, id string, after *since) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	mark := filepath.Join(dir, restoringFile)
	if err := vacate(dir, mark); err != nil {
		return err
	}
	if err := os.WriteFile(mark, nil, 0o600); err != nil {
		return err
	}
	if err := fill(dir, r, id, after); err != nil {
		return err
	}
	return errors.Join(os.Remove(mark), disk.SyncDir(dir))
}

// leftovers are the names of what a restore may leave: the mark, the database, the log and the node's ID.
var leftovers = []string{restoringFile, "state.db", "state.new-*", "in-use-by", "log", nodeIDFile, nodeIDFile + ".new"}

// vacate removes what a restore has left that failed or was cut short. Any other file is in the way: it may be somebody's only backup.
// Errors: [store.ErrConflict]; [boltstore.ErrInUse] if that restore is still at work.
func vacate(dir, mark string) error {
	files, err := os.ReadDir(dir)
	files = slices.DeleteFunc(files, func(f os.DirEntry) bool { return f.Name() == disk.LostAndFound }) // of a new disk
	if err != nil || len(files) == 0 {
		return err
	}
	if _, err := os.Lstat(mark); err != nil {
		return fmt.Errorf("the folder is not empty: %w", store.ErrConflict)
	}
	for _, f := range files {
		left := func(pattern string) bool {
			is, _ := filepath.Match(pattern, f.Name())
			return is
		}
		if !slices.ContainsFunc(leftovers, left) {
			return fmt.Errorf("the folder has %s, which no restore has left: %w", f.Name(), store.ErrConflict)
		}
	}

	// A restore that is at work would remove the mark at its end, and what this one has filled by then would pass for everything.
	if db, err := boltstore.Open(dir, boltstore.Options{}); err == nil {
		_ = db.Close() // it is removed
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

// fill makes the files of a restored folder.
func fill(dir string, r io.Reader, id string, after *since) (err error) {
	st, err := boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, st.Close()) }()

	id, err = refill(st, r, id, after, func(at store.Meta, id string) ([]byte, error) { return cluster.Restored(dir, at, id) })
	if err != nil {
		return err
	}
	return writeID(filepath.Join(dir, nodeIDFile), id)
}

// refill fills a storage, and returns the name that the node gets. begin begins the node's log at a position, and returns the configuration
// of the new cluster.
func refill(db cluster.Storage, r io.Reader, id string, after *since, begin func(at store.Meta, id string) ([]byte, error)) (string, error) {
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

	meta := reborn(img.Meta, time.Now())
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

// reborn returns where a cluster begins that is restored from a copy now.
func reborn(was store.Meta, now time.Time) store.Meta {
	m := was
	m.Index++ // the restore is an entry of its own; at the copy's index nothing could be written
	m.Origin = &store.Origin{Cluster: was.Cluster, Index: was.Index}
	m.Cluster, m.Nodes = uuid.NewString(), nil

	// Nobody knows how many fences and sessions were given out since the copy was made,
	// by its cluster or by others that began with it. No cluster gives out 2²⁰ a second, so
	// the time is above all of them. The fraction tells restores within a second apart.
	second := uint64(max(now.Unix(), 0))
	first := second<<20 | uint64(now.Nanosecond())<<20/1e9
	m.Fence, m.Session = max(m.Fence, first), max(m.Session, first)
	return m
}
