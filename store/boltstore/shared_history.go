package boltstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"github.com/cespare/xxhash/v2"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// Replicas of a log have the same runs in each history segment, but seal them into different
// files. A snapshot can therefore omit the files of every segment whose runs the receiver has,
// and the receiver keeps its own bucket and files for that segment. Segments are compared by a
// digest that does not depend on where the runs are stored.

// digest returns the term that r adds to the digest of its file or segment.
func (r *encodedRun) digest() uint64 { return xxhash.Sum64(r.body) * (xxhash.Sum64(r.spec) | 1) }

// HistorySummary describes the store's intact sealed history to another replica of its log, for
// [Store.BackupFor]. It is empty if there is none, and takes 8 bytes for each hour and retention
// class. It reads no sealed file. Errors: [ErrCorrupt], [ErrClosed].
func (s *Store) HistorySummary() (summary []byte, err error) {
	err = s.longView(func(tx *bbolt.Tx, h *databaseHeader) error {
		files, err := allSealed(tx, h)
		for path, files := range bySegment(files) {
			if digest, ok := segmentDigest(tx, h, path, files); ok && s.files.seemIntact(files) {
				summary = binary.LittleEndian.AppendUint64(summary, digest)
			}
		}
		return err
	})
	return summary, err
}

// BackupFor is like [Store.Backup], but omits the sealed files whose runs are in the given
// [Store.HistorySummary] of another store. Only that store can restore the result, and only
// while it has those runs unchanged; otherwise its Restore fails and has no effect.
func (s *Store) BackupFor(w io.Writer, summary []byte) (store.Meta, []byte, error) {
	held := make(map[uint64]bool)
	for ; len(summary) >= 8; summary = summary[8:] {
		held[binary.LittleEndian.Uint64(summary)] = true
	}
	h, err := s.backup(w, held)
	if err != nil {
		return store.Meta{}, nil, fmt.Errorf("write snapshot: %w", err)
	}
	return h.meta, h.config, nil
}

// bySegment groups files by the path of their segment's bucket.
func bySegment(files []*sealedFile) map[string][]*sealedFile {
	segments := make(map[string][]*sealedFile)
	for _, f := range files {
		path := segmentPath(f.segment())
		segments[path] = append(segments[path], f)
	}
	return segments
}

// segmentDigest returns a hash of the current runs in the bucket at path and in its files. It
// returns false if corruption has made them unknown.
func segmentDigest(tx *bbolt.Tx, h *databaseHeader, path string, files []*sealedFile) (uint64, bool) {
	var sum, count uint64
	for _, f := range files {
		if f.runs+uint64(f.numTombstones()) != f.stored {
			return 0, false
		}
		sum, count = sum+f.digest, count+f.runs
	}

	var runs []encodedRun
	var got bucketChecksum
	err := visitRows(tx, path, h.sums[path], func(key, row []byte) (err error) {
		got.add(key, row)
		runs, err = decodeBlock(runs[:0], path, key, row)
		for i := range runs {
			sum, count = sum+runs[i].digest(), count+1
		}
		return err
	})
	if err != nil || !got.sameRows(h.sums[path]) {
		return 0, false
	}
	return xxhash.Sum64(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64([]byte(path), sum), count)), true
}

// seemIntact reports whether files exist and are not known to be corrupt.
func (d *sealedDir) seemIntact(files []*sealedFile) bool {
	return !slices.ContainsFunc(files, func(f *sealedFile) bool { return d.isCorrupt(f.id) || d.checkSize(f) != nil })
}

// omitHeld divides the files of a snapshot into those to send and those whose segments have
// a digest in held.
func omitHeld(tx *bbolt.Tx, h *databaseHeader, files []*sealedFile, held map[uint64]bool) (send, omit []*sealedFile) {
	if len(held) == 0 {
		return files, nil
	}
	segments := bySegment(files)
	for _, path := range slices.Sorted(maps.Keys(segments)) {
		if digest, ok := segmentDigest(tx, h, path, segments[path]); ok && held[digest] {
			omit = append(omit, segments[path]...)
		} else {
			send = append(send, segments[path]...)
		}
	}
	return send, omit
}

var errHistoryChanged = errors.New("the snapshot omits finished runs that this store no longer has unchanged")

// keepOwnHistory edits the received database at path. It replaces each segment that has an
// omitted file with this store's copy of that segment. The caller holds s.writeMu.
func (s *Store) keepOwnHistory(path string, omitted map[sealedID]bool) (err error) {
	f, err := openFile(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.close(false)) }()
	f.db.NoSync = true // the file is discarded after a crash

	received, err := readHeader(f)
	if err != nil {
		return err
	}
	var files []*sealedFile
	if err := f.db.View(func(tx *bbolt.Tx) (err error) { files, err = allSealed(tx, &received); return err }); err != nil {
		return err
	}

	var chunks sync.Pool
	for segment, files := range bySegment(files) {
		if !omitted[files[0].id] {
			continue
		}
		w := &stateWriteTransaction{rows: &rowArena{pool: &chunks}, oldSums: received.sums, next: &received, buckets: make(map[string]*checksummedBucket)}
		err := s.view(func(own *bbolt.Tx) error {
			return f.db.Update(func(tx *bbolt.Tx) error {
				w.tx = tx
				return s.copyEqualSegment(own, w, segment, files)
			})
		})
		if w.rows.release(); err != nil {
			return err
		}
		for path, b := range w.buckets {
			received.sums[path] = b.sum
		}
	}
	return finishUnsynced(f.db)
}

// copyEqualSegment replaces the segment at path in w, whose files are theirs, with the one in
// own. It fails unless both have the same runs.
func (s *Store) copyEqualSegment(own *bbolt.Tx, w *stateWriteTransaction, path string, theirs []*sealedFile) error {
	files, err := collectSealed(sealedFilesAt(own, path))
	if err != nil {
		return err
	}
	have, haveOK := segmentDigest(own, &s.header, path, files)
	want, wantOK := segmentDigest(w.tx, w.next, path, theirs)
	if !haveOK || !wantOK || have != want || !s.files.seemIntact(files) {
		return errHistoryChanged
	}

	if err := w.dropBucket(path); err != nil {
		return err
	}
	b, err := w.openBucket(path, appendFill)
	if err != nil {
		return err
	}
	b.sum.runs = s.header.sums[path].runs
	if err := visitRows(own, path, s.header.sums[path], b.put); err != nil {
		return err
	}

	for _, f := range files {
		counts, _ := lookup(own.Bucket([]byte(countsBucket)), countsBucket, numberKey(f.id.serial)) // without them, counting scans the file
		if err := w.addSealed(f, counts); err != nil {
			return err
		}
	}
	if err := w.writeChecksums(); err != nil {
		return err
	}
	return w.next.write(w.tx, w.rows)
}
