package boltstore

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/escapement-go/scheduler/store"
)

// Commit atomically and durably stores a flush (a set of state changes) and the
// cluster configuration at its log index. A nil configuration means unchanged. The
// flush is not retained.
//
// Commit is idempotent, so a failed flush can be retried. After a failed write or
// fsync the file is reopened from disk rather than trusted.
//
// Errors: a *[CommitError] that wraps the cause, such as [ErrBehind] or [ErrClosed].
func (s *Store) Commit(f *store.Flush, configuration []byte) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.commit(f, configuration); err != nil {
		return &CommitError{Index: f.Meta.Index, Err: err}
	}
	return nil
}

func (s *Store) commit(f *store.Flush, configuration []byte) error {
	if f.Evicted() {
		return store.ErrEvicted
	}
	if s.retry {
		if err := s.reopen(false); err != nil {
			return err
		}
	}
	if s.file == nil { // safe to read while holding s.writing
		return s.err
	}

	next := databaseHeader{meta: f.Meta, config: s.header.config, totals: s.header.totals}
	if configuration != nil {
		next.config = bytes.Clone(configuration)
	}

	// A repeated flush can only change the configuration.
	known := s.header.meta.Index != 0
	switch {
	case known && f.Meta.Index < s.header.meta.Index:
		return ErrBehind
	case known && f.Meta.Index == s.header.meta.Index:
		if bytes.Equal(next.config, s.header.config) {
			return nil
		}
		f = &store.Flush{Meta: s.header.meta}
		next.meta = s.header.meta
	}

	return s.update(next, func(w *flushTransaction) error { return cmp.Or(w.flush(f), s.persistTallies(w, len(f.Runs))) })
}

// update calls change in a write transaction and commits it. On success, next
// becomes the database's header. The caller holds s.writing.
func (s *Store) update(next databaseHeader, change func(*flushTransaction) error) error {
	w, stuck, err := s.write(&next, change)
	if err != nil {
		s.retry = true
		_ = s.reopen(stuck) // if it fails, the next commit tries again
		return err
	}

	s.tallies.applyCommit(w)
	s.mu.Lock()
	defer s.mu.Unlock()
	next.sums = s.header.sums
	for path, t := range w.tables {
		if t == nil {
			delete(next.sums, path)
		} else {
			next.sums[path] = t.sum
		}
	}
	s.header = next
	return nil
}

// releasePagesEvery is the number of commits between calls to releasePages. It
// bounds resident memory while keeping page faults negligible.
const releasePagesEvery = 16

// write commits change in one transaction. stuck reports that a memory fault
// prevented the rollback, which leaves bbolt's locks held.
func (s *Store) write(next *databaseHeader, change func(*flushTransaction) error) (w *flushTransaction, stuck bool, err error) {
	w = &flushTransaction{
		rows: &rowArena{pool: &s.chunks}, known: s.header.sums, next: next,
		tables: make(map[string]*checksummedBucket), added: make(map[string][]runChange), journalBytes: s.opts.JournalBytes,
	}

	err = guard(func() error {
		tx, err := s.file.db.Begin(true)
		if err != nil {
			return err
		}
		defer func() { // a no-op after Commit
			_, stuck = errors.AsType[*mmapFaultError](guard(tx.Rollback))
		}()

		w.tx = tx
		if err := change(w); err != nil {
			return err
		}
		if s.commits++; s.commits%releasePagesEvery == 0 {
			releasePages(tx)
		}

		// Invalidate before committing, so that no reader caches stale live runs.
		s.tallies.invalidateLive(tx.ID(), w.hours)
		return tx.Commit()
	})
	if err != nil {
		return nil, stuck, err
	}

	w.rows.release()
	return w, false, nil
}

// A flushTransaction writes a set of state changes in one transaction. It maintains the
// bucket checksums, with which the next Open detects lost pages.
type flushTransaction struct {
	tx    *bbolt.Tx
	rows  *rowArena
	known map[string]bucketChecksum // before this transaction
	next  *databaseHeader
	// tables holds the buckets used so far, by path; nil if dropped.
	tables       map[string]*checksummedBucket
	journalBytes int64

	hours []uint32               // hours with changed live runs
	added map[string][]runChange // by path, for buckets that only gained runs
	moved []store.ChangedRun     // see retainSteps
}

func (w *flushTransaction) flush(f *store.Flush) error {
	if err := w.drop(f); err != nil {
		return err
	}
	for _, step := range []func(*store.Flush) error{w.runs, w.live, w.ticks, w.events} {
		if err := step(f); err != nil {
			return err
		}
	}
	if err := w.sums(); err != nil {
		return err
	}
	return w.next.write(w.tx, w.rows)
}

func (w *flushTransaction) table(path string, fill float64) (*checksummedBucket, error) {
	if t := w.tables[path]; t != nil {
		return t, nil
	}
	parent, child := split(path)
	b := w.tx.Bucket([]byte(parent))
	if child != "" {
		var err error
		if b, err = b.CreateBucketIfNotExists([]byte(child)); err != nil {
			return nil, err
		}
	}

	b.FillPercent = fill
	t := &checksummedBucket{b: b, sum: w.sum(path)}
	if k, _ := b.Cursor().Last(); k != nil {
		t.last = bytes.Clone(k)
	}

	w.tables[path] = t
	return t, nil
}

func (w *flushTransaction) drop(f *store.Flush) error {
	for _, key := range f.Dropped {
		if err := w.retainSteps(key, f.Keeps[key]); err != nil {
			return err
		}
		if err := w.dropBucket(segmentPath(key)); err != nil {
			return err
		}
	}

	for key, seg := range f.Segments {
		if seg == nil {
			if err := w.dropBucket(segmentPath(key)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *flushTransaction) dropBucket(path string) error {
	parent, child := split(path)
	err := w.tx.Bucket([]byte(parent)).DeleteBucket([]byte(child))
	if err != nil && !errors.Is(err, berrors.ErrBucketNotFound) {
		return err
	}
	w.tables[path] = nil
	if parent != historyBucket {
		return nil
	}
	kept := w.tx.Bucket([]byte(talliesBucket))
	return cmp.Or(kept.Delete([]byte(child)), kept.Delete(filterIndexKey([]byte(child))))
}

// sums writes the checksums of the buckets that this transaction used.
func (w *flushTransaction) sums() error {
	t := &checksummedBucket{b: w.tx.Bucket([]byte(sumsBucket)), sum: w.next.totals, last: []byte{0xff}}
	for _, path := range slices.Sorted(maps.Keys(w.tables)) {
		key := []byte(path)
		var err error
		if used := w.tables[path]; used == nil {
			err = t.delete(key)
		} else {
			err = t.put(key, w.rows.raw(key, used.sum.append(nil)))
		}
		if err != nil {
			return err
		}
	}
	w.next.totals = t.sum
	return nil
}
