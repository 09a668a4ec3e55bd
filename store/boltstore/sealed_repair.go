package boltstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"os"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// A CorruptFile is a file of finished runs that is missing or corrupt. Only queries that may
// match its runs fail.
type CorruptFile struct {
	Name   string // path within the data directory
	Reason string

	// Its runs belong to Segment, and have IDs from First to Last, inclusive.
	Segment     store.SegmentKey
	First, Last store.RunID
}

// CorruptFiles returns the files that reads, backups or [Store.Maintain] have found corrupt, by
// name. It does not block. A file leaves the list once it is repaired, once an intact copy is
// put in its place, or once retention has dropped its runs.
func (s *Store) CorruptFiles() (list []CorruptFile) {
	for _, d := range s.files.knownCorrupt() {
		list = append(list, CorruptFile{Name: d.file.id.name(), Reason: d.reason, Segment: d.file.segment(), First: d.file.first, Last: d.file.last})
	}
	slices.SortFunc(list, func(a, b CorruptFile) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// A corruptionRegistry remembers which sealed files have failed a read. It is not persisted.
type corruptionRegistry struct {
	onCorruption func()

	mu       sync.Mutex
	files    map[uint64]corruption // by serial number
	repaired map[uint64]bool       // files that are intact again, until takeRepaired
}

type corruption struct {
	file   sealedFile // without tombstones
	reason string
	info   fs.FileInfo // when the corruption was found; nil if the file was missing
}

// corrupt adds f to the registry, and returns the error for it.
func (d *sealedDir) corrupt(f *sealedFile, reason string) error {
	found := corruption{file: *f, reason: reason}
	found.file.tombstones = nil
	found.info, _ = os.Stat(d.path(f.id))

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.files == nil {
		d.files, d.repaired = make(map[uint64]corruption), make(map[uint64]bool)
	}
	if _, known := d.files[f.id.serial]; !known {
		d.onCorruption()
	}
	d.files[f.id.serial] = found
	return &CorruptError{Bucket: f.id.name(), Reason: reason}
}

func (r *corruptionRegistry) isCorrupt(id sealedID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	_, found := r.files[id.serial]
	return found
}

func (r *corruptionRegistry) knownCorrupt() []corruption {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Values(r.files))
}

func (r *corruptionRegistry) clearCorruption(id sealedID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, known := r.files[id.serial]; known {
		delete(r.files, id.serial)
		r.repaired[id.serial] = true
	}
}

// takeRepaired returns the serial numbers of the files that became intact since the last call.
func (r *corruptionRegistry) takeRepaired() map[uint64]bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	repaired := maps.Clone(r.repaired)
	clear(r.repaired)
	return repaired
}

// retainCorruption forgets the files whose serial numbers are not in keep.
func (r *corruptionRegistry) retainCorruption(keep map[uint64]bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.files, func(serial uint64, _ corruption) bool { return !keep[serial] })
}

// checkSize detects a missing or truncated file without reading it. It verifies one that is too long.
func (d *sealedDir) checkSize(f *sealedFile) error {
	file, err := d.open(f)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	switch info, err := file.Stat(); {
	case err != nil:
		return err
	case uint64(info.Size()) < f.size:
		return d.corrupt(f, "file is truncated")
	case uint64(info.Size()) > f.size:
		return d.verifyHash(f)
	}
	return nil
}

// CheckFiles adds to [Store.CorruptFiles] the history files that are missing or truncated, or
// that a snapshot had corrupt copies of. It opens every file, but reads no intact one.
// [Store.Restore] and [Store.Maintain] do the same.
func (s *Store) CheckFiles() {
	files, _ := s.listSealed() // Maintain reports an error
	for _, f := range files {
		_ = s.files.checkSize(f) // corruption is recorded
	}
}

// verify compares the whole file, as it is on the disk, with its hash.
func (d *sealedDir) verify(f *sealedFile) error {
	if err := d.checkSize(f); err != nil {
		return err
	}
	return d.verifyHash(f)
}

func (d *sealedDir) verifyHash(f *sealedFile) error {
	file, err := d.open(f)
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	disk.DropPageCache(file.Name())
	defer disk.DropPageCache(file.Name())

	hash := xxhash.New()
	if _, err := io.CopyN(hash, file, int64(f.size)); err != nil {
		return d.corrupt(f, err.Error())
	}
	if hash.Sum64() != f.hash {
		return d.corrupt(f, "checksum does not match")
	}
	return nil
}

// reverify is verify, and also takes an intact file off the list of corrupt ones. The caller
// holds the store's maintenance lock; see [Store.RepairFile].
func (d *sealedDir) reverify(f *sealedFile) error {
	err := d.verify(f)
	if err == nil {
		d.clearCorruption(f.id)
	}
	return err
}

// recheckCorrupt verifies the corrupt files that someone has replaced or changed.
func (d *sealedDir) recheckCorrupt() {
	for _, known := range d.knownCorrupt() {
		now, err := os.Stat(d.path(known.file.id))
		was := known.info
		if err == nil && (was == nil || !os.SameFile(was, now) || !was.ModTime().Equal(now.ModTime()) || was.Mode() != now.Mode()) {
			_ = d.reverify(&known.file) // it stays listed on failure
		}
	}
}

// RepairFromBackup replaces the [Store.CorruptFiles] with their intact copies in a backup of this
// store, if it has any. Errors: [ErrCorrupt] or [ErrNewer] for the backup, [ErrClosed], I/O errors.
func (s *Store) RepairFromBackup(ctx context.Context, backup io.Reader) error {
	return s.maintain(ctx, func(ctx context.Context) error {
		defer s.files.recheckCorrupt()
		return scanBackup(backup, func(f *sealedFile, content io.Reader) error {
			if err := s.interrupted(ctx); err != nil || !s.files.isCorrupt(f.id) {
				return err
			}
			return s.files.receive(f, content)
		})
	})
}

// RepairFile replaces a [CorruptFile] with runs from another replica of the same log.
// Replicas divide their history into files differently, so no other has the file itself.
//
// fetch must yield, in batches, all runs of the file's segment and ID range. Each batch, even
// an empty one, must have been read at a log index of at least minIndex, and this store must
// have reached that index when the batch is yielded. After an error the batches so far are kept.
//
// Errors: [store.ErrNotFound] if the file is no longer corrupt, [ErrClosed], I/O errors, any error from fetch.
func (s *Store) RepairFile(ctx context.Context, name string, fetch func(file CorruptFile, minIndex uint64) iter.Seq2[[]*store.Run, error]) error {
	return s.maintain(ctx, func(ctx context.Context) error {
		// The file stays marked as corrupt while the maintenance lock is held, so every run
		// that leaves its range after minIndex gets a tombstone.
		s.writeMu.Lock()
		source, minIndex := s.file, s.header.meta.Index
		list, err := s.listSealed()
		at := slices.IndexFunc(list, func(f *sealedFile) bool { return f.id.name() == name && s.files.isCorrupt(f.id) })
		s.writeMu.Unlock()
		if at < 0 {
			return cmp.Or(err, fmt.Errorf("no corrupt file %s: %w", name, store.ErrNotFound))
		}
		f := list[at]

		// change does nothing once the file is unlisted, or belongs to a restored snapshot.
		obsolete := false
		change := func(apply func(*stateWriteTransaction, *sealedFile) error) error {
			return s.edit(func(w *stateWriteTransaction) error {
				now, err := currentSealed(w.tx, f)
				if obsolete = obsolete || now == nil || s.file != source; obsolete {
					return err
				}
				return apply(w, now)
			})
		}

		for runs, err := range fetch(CorruptFile{Name: name, Segment: f.segment(), First: f.first, Last: f.last}, minIndex) {
			if err == nil {
				err = change(func(w *stateWriteTransaction, now *sealedFile) error { return w.restoreRuns(now, runs) })
			}
			if err := cmp.Or(err, s.checkpoint(ctx)); err != nil {
				return err
			}
		}
		if err := change((*stateWriteTransaction).removeSealed); err != nil {
			return err
		}
		if obsolete {
			return fmt.Errorf("%s was dropped or replaced concurrently: %w", name, store.ErrNotFound)
		}
		_, err = s.sweep()
		return err
	})
}

// restoreRuns writes to the bucket of the corrupt file f those runs that are current, but
// that no intact part of its segment holds.
func (w *stateWriteTransaction) restoreRuns(f *sealedFile, runs []*store.Run) error {
	path := segmentPath(f.segment())
	b, err := w.openBucket(path, appendFill)
	if err != nil {
		return err
	}

	var lost []runChange
	for _, r := range runs {
		if !f.covers(r.ID[:]) || f.hasTombstone(r.ID[:]) {
			continue
		}
		// A run that is in a corrupt file, readable or not, moves to the bucket.
		found, err := w.files.findInSegment(b.b, path, r.ID[:], func(o *sealedFile) bool { return w.files.isCorrupt(o.id) })
		if err != nil {
			return err
		}
		if found == nil {
			lost = append(lost, runChange{&r.ID, r})
		}
	}
	slices.SortFunc(lost, func(a, b runChange) int { return a.id.Compare(*b.id) })
	lost = slices.CompactFunc(lost, func(a, b runChange) bool { return *a.id == *b.id })

	updater := &runBlockUpdater{rows: w.rows, specs: make(map[*store.Spec][]byte)}
	return errors.Join(w.supersedeSealed(path, lost, anyChange), updater.apply(b, path, lost))
}
