package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// A sealedID identifies a sealed file. Its content never changes.
type sealedID struct {
	hour   uint32 // in which its runs were created
	serial uint64 // random
}

// name returns the file's path within the data directory, such as
// "history/2026-05-28T20-6f1c09d2e4b7a358.seg".
func (id sealedID) name() string {
	return fmt.Sprintf("%s/%s-%016x%s", sealedDirName, time.UnixMilli(int64(id.hour)*msPerHour).UTC().Format("2006-01-02T15"), id.serial, sealedSuffix)
}

// A sealedFile is a row of the bucket that lists the sealed files. A history segment consists
// of its bucket, which exists even if empty, and of any number of sealed files. Their ID ranges
// may overlap, but a run is current in only one of them: a commit that deletes or replaces a
// sealed run adds a tombstone here.
//
// The key is the segment's hour and part, and the serial number. The fields follow in
// order, the integers as uvarints.
type sealedFile struct {
	id   sealedID
	part uint32

	size, hash  uint64 // of the whole file
	tableOffset uint64
	stored      uint64 // runs in the file
	runs        uint64 // those without a tombstone; too high if tombstones were added while it was unreadable
	digest      uint64 // sum of the digests of those runs; likewise inexact
	steps       uint64 // stored runs that are steps
	states      store.States
	first, last store.RunID
	tombstones  []byte // run IDs, ascending; may alias the transaction's pages
}

const idSize = len(store.RunID{})

func (f *sealedFile) key() []byte {
	name := segmentName(f.id.hour, f.part)
	return binary.BigEndian.AppendUint64(name[:], f.id.serial)
}

func (f *sealedFile) segment() store.SegmentKey {
	return store.SegmentKey{Kind: store.RunSegment, Time: f.id.hour, Part: f.part}
}

func (f *sealedFile) append(b []byte) []byte {
	for _, n := range [...]uint64{f.size, f.hash, f.tableOffset, f.stored, f.runs, f.digest, f.steps, uint64(f.states)} {
		b = binary.AppendUvarint(b, n)
	}
	return append(append(append(b, f.first[:]...), f.last[:]...), f.tombstones...)
}

var errMalformedSealed = errors.New("malformed description of a sealed file")

func decodeSealedFile(key, row []byte) (*sealedFile, error) {
	body, err := verifyRow(sealedBucket, key, row)
	if err != nil {
		return nil, err
	}
	r := fieldReader{rest: body}
	f := &sealedFile{
		size: r.uvarint(), hash: r.uvarint(), tableOffset: r.uvarint(),
		stored: r.uvarint(), runs: r.uvarint(), digest: r.uvarint(), steps: r.uvarint(), states: store.States(r.uvarint()),
	}
	copy(f.first[:], r.take(uint64(idSize)))
	copy(f.last[:], r.take(uint64(idSize)))
	if f.tombstones = r.rest; r.malformed || len(key) != 16 || len(r.rest)%idSize != 0 || f.tableOffset > f.size {
		return nil, corruptRow(sealedBucket, key, errMalformedSealed)
	}
	f.id.hour, f.part = parseSegmentName(key)
	f.id.serial = binary.BigEndian.Uint64(key[8:])
	return f, nil
}

// covers reports whether id is in the file's range.
func (f *sealedFile) covers(id []byte) bool {
	return bytes.Compare(id, f.first[:]) >= 0 && bytes.Compare(id, f.last[:]) <= 0
}

func (f *sealedFile) numTombstones() int { return len(f.tombstones) / idSize }

func (f *sealedFile) hasTombstone(id []byte) bool {
	_, found := sort.Find(f.numTombstones(), func(i int) int { return bytes.Compare(id, f.tombstones[i*idSize:][:idSize]) })
	return found
}

// addTombstones adds tombstones for IDs, which must not have one yet.
func (f *sealedFile) addTombstones(ids [][]byte) {
	all := slices.AppendSeq(slices.Clone(ids), slices.Chunk(f.tombstones, idSize))
	slices.SortFunc(all, bytes.Compare)
	f.tombstones = slices.Concat(all...)
}

// withoutTombstones removes from a block of the file the runs that are no longer current.
func (f *sealedFile) withoutTombstones(runs []encodedRun) []encodedRun {
	if len(f.tombstones) == 0 {
		return runs
	}
	return slices.DeleteFunc(runs, func(r encodedRun) bool { return f.hasTombstone(r.id) })
}

// sealedFiles yields the files whose keys begin with prefix. The caller must not change the
// list concurrently.
func sealedFiles(tx *bbolt.Tx, prefix []byte) iter.Seq2[*sealedFile, error] {
	return func(yield func(*sealedFile, error) bool) {
		b := tx.Bucket([]byte(sealedBucket))
		if b == nil {
			return
		}
		c := b.Cursor()
		for key, row := c.Seek(prefix); key != nil && bytes.HasPrefix(key, prefix); key, row = c.Next() {
			if !yield(decodeSealedFile(key, row)) {
				return
			}
		}
	}
}

// sealedFilesAt is sealedFiles for the segment whose bucket has the given path. It yields
// nothing for other buckets.
func sealedFilesAt(tx *bbolt.Tx, path string) iter.Seq2[*sealedFile, error] {
	parent, name := splitPath(path)
	if parent != historyBucket {
		return func(func(*sealedFile, error) bool) {}
	}
	return sealedFiles(tx, []byte(name))
}

// collectSealed returns copies of the files that outlive the transaction.
func collectSealed(files iter.Seq2[*sealedFile, error]) (list []*sealedFile, _ error) {
	for f, err := range files {
		if err != nil {
			return nil, err
		}
		f.tombstones = bytes.Clone(f.tombstones)
		list = append(list, f)
	}
	return list, nil
}

// allSealed returns every sealed file, after verifying that the list is complete.
func allSealed(tx *bbolt.Tx, h *databaseHeader) ([]*sealedFile, error) {
	if err := verifyBucket(tx, sealedBucket, h.sums[sealedBucket], func() error { return nil }); err != nil {
		return nil, err
	}
	return collectSealed(sealedFiles(tx, nil))
}

func (s *Store) listSealed() (list []*sealedFile, err error) {
	err = s.longView(func(tx *bbolt.Tx, h *databaseHeader) (err error) {
		list, err = allSealed(tx, h)
		return err
	})
	return list, err
}

// currentSealed returns the present row of f, or nil if it is no longer listed.
func currentSealed(tx *bbolt.Tx, f *sealedFile) (*sealedFile, error) {
	list, err := collectSealed(sealedFiles(tx, f.key()))
	if len(list) == 0 {
		return nil, err
	}
	return list[0], nil
}

// addSealed lists a new file and stores its encoded run counts. A file without current
// runs stays unlisted.
func (w *stateWriteTransaction) addSealed(f *sealedFile, counts []byte) error {
	if f.runs == 0 {
		return nil
	}
	b, err := w.openBucket(countsBucket, randomFill)
	if err != nil {
		return err
	}
	key := numberKey(f.id.serial)
	if err := b.put(key, w.rows.newRow(key, counts)); err != nil {
		return err
	}
	return w.replaceSealed(nil, f)
}

// removeSealed takes a file off the list. [Store.sweep] deletes it later.
func (w *stateWriteTransaction) removeSealed(f *sealedFile) error {
	b, err := w.openBucket(countsBucket, randomFill)
	if err != nil {
		return err
	}
	if err := b.delete(numberKey(f.id.serial)); err != nil {
		return err
	}
	return w.replaceSealed(f, nil)
}

// replaceSealed replaces the row old with next. Either may be nil.
func (w *stateWriteTransaction) replaceSealed(old, next *sealedFile) error {
	b, err := w.openBucket(sealedBucket, appendFill)
	if err != nil {
		return err
	}
	if old != nil {
		b.sum.runs -= old.runs
	}
	if old != nil && (next == nil || next.part != old.part) {
		if err := b.delete(old.key()); err != nil {
			return err
		}
	}
	if next == nil {
		return nil
	}

	// Readers find a segment by its bucket.
	if path := segmentPath(next.segment()); bucketAt(w.tx, path) == nil {
		if _, err := w.openBucket(path, appendFill); err != nil {
			return err
		}
	}
	b.sum.runs += next.runs
	key := next.key()
	return b.put(key, w.rows.newRow(key, next.append(nil)))
}

// dropSealed takes the files of the segment at path off the list.
func (w *stateWriteTransaction) dropSealed(path string) error {
	files, err := collectSealed(sealedFilesAt(w.tx, path))
	for _, f := range files {
		if err := w.removeSealed(f); err != nil {
			return err
		}
	}
	return err
}

// supersedeSealed adds tombstones for the sealed runs that changes, which are ordered by ID,
// delete from or replace in the segment at path. mayExist reports whether a change is
// expected to have such an effect.
func (w *stateWriteTransaction) supersedeSealed(path string, changes []runChange, mayExist func(runChange) bool) error {
	files, err := collectSealed(sealedFilesAt(w.tx, path))
	if err != nil {
		return err
	}
	for _, f := range files {
		switch next := w.files.superseded(f, changes, mayExist); {
		case next == f:
		case next.runs == 0:
			err = w.removeSealed(f)
		default:
			err = w.replaceSealed(f, next)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// deletesOrReplaces reports whether c deletes a run, or writes one that had finished before.
func deletesOrReplaces(c runChange) bool {
	return c.run == nil || c.run.More != nil && c.run.More.Home != 0
}

func anyChange(runChange) bool { return true }

// superseded returns f with tombstones for its runs among changes, or f itself if no run is affected.
//
// An unreadable file must not fail a commit. It gets a tombstone for every change in its range
// that satisfies mayExist, which also tells a later repair not to bring those runs back.
func (d *sealedDir) superseded(f *sealedFile, changes []runChange, mayExist func(runChange) bool) *sealedFile {
	from, _ := slices.BinarySearchFunc(changes, f.first, func(c runChange, id store.RunID) int { return c.id.Compare(id) })
	next, unreadable := *f, d.isCorrupt(f.id)
	var ids [][]byte
	for _, c := range changes[from:] {
		id := c.id[:]
		if !f.covers(id) {
			break
		}
		if f.hasTombstone(id) {
			continue
		}

		var found *encodedRun
		if !unreadable {
			var err error
			found, err = d.findStored(f, id)
			unreadable = err != nil
		}
		if found != nil {
			next.runs, next.digest = next.runs-1, next.digest-found.digest()
		}
		if found != nil || unreadable && mayExist(c) {
			ids = append(ids, id)
		}
	}

	if len(ids) == 0 {
		return f
	}
	next.addTombstones(ids)
	return &next
}
