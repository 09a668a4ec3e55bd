package boltstore

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/cespare/xxhash/v2"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// A part of an incremental backup starts with one of these bytes.
const (
	// rowsPart is followed by the DEFLATE of rows: bucket path, key and row, each with its length
	// as a uvarint. An empty key only creates the bucket.
	rowsPart = 'r'

	// filePart is followed by a [sealedHeader] and that sealed file.
	filePart = 'f'
)

var (
	// minSplitBytes is the size below which a database without sealed files is backed up whole.
	minSplitBytes = threshold.New(1<<20, 4<<10)

	// rowsPartBytes is two thirds of the mean size of a part's rows, before compression.
	rowsPartBytes = threshold.New(128<<10, 2<<10)
)

// worthSplitting reports whether a backup may, and should, be incremental.
func (s *Store) worthSplitting() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	var size uint64
	for _, sum := range s.header.sums {
		size += sum.bytes
	}
	return s.header.meta.Level >= format.IncrementalBackups.Level() && (size >= uint64(minSplitBytes.Get()) || s.header.sums[sealedBucket].rows > 0)
}

// backupParts adds the rows of the database and the sealed files to w. It stages the rows
// that w lacks in a temporary file, so that a slow w holds no transaction open.
func (s *Store) backupParts(w parts.Writer, running *runningBackup) (header *databaseHeader, err error) {
	temp, err := createTempFile(s.dir)
	if err != nil {
		return nil, err
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // the next Open removes leftovers
	defer temp.Close()           //nolint:errcheck // temporary file

	splitter := &rowSplitter{store: s, to: w, temp: temp}
	var files []*sealedFile
	err = s.longView(func(tx *bbolt.Tx, h *databaseHeader) (err error) {
		header = h
		if files, err = allSealed(tx, h); err != nil {
			return err
		}
		s.pin(running, files)
		return splitter.split(tx, h)
	})
	if err != nil {
		return nil, err
	}

	for _, p := range splitter.parts {
		data := make([]byte, p.size)
		if _, err := temp.ReadAt(data, p.offset); err != nil {
			return nil, err
		}
		if err := cmp.Or(s.checkOpen(), w.Add(p.digest, "", data)); err != nil {
			return nil, err
		}
	}
	for _, f := range files {
		if err := cmp.Or(s.checkOpen(), s.files.addPart(w, f)); err != nil {
			return nil, err
		}
	}
	return header, nil
}

// addPart adds a sealed file to a backup. It is read only if w lacks it, so an earlier intact
// copy is used instead of a corrupt file.
func (d *sealedDir) addPart(w parts.Writer, f *sealedFile) error {
	part := appendWriter{filePart}
	_ = binary.Write(&part, binary.LittleEndian, headerOf(f)) // it cannot fail
	digest := sha256.Sum256(part)
	if w.Has(digest) {
		return w.Add(digest, f.id.name(), nil)
	}

	headerSize := len(part)
	part = slices.Grow(part[:1], headerSize+int(f.size)+64) // w may append a checksum
	if err := d.send(&part, f); err != nil || len(part) == 1 {
		return err
	}
	if xxhash.Sum64(part[headerSize:]) != f.hash {
		digest = sha256.Sum256(part) // so that the repaired file is added later
	}
	return w.Add(digest, f.id.name(), part)
}

type appendWriter []byte

func (w *appendWriter) Write(p []byte) (int, error) {
	*w = append(*w, p...)
	return len(p), nil
}

// A rowSplitter divides the rows of a database into parts. Where a part ends depends on the
// rows' keys and not on their positions, so a change affects only the parts near it.
type rowSplitter struct {
	store *Store
	to    parts.Writer
	temp  *os.File

	parts        []stagedPart
	staged       int64 // bytes in temp
	rows, packed []byte
}

type stagedPart struct {
	digest       parts.Digest
	offset, size int64 // in the temporary file; empty if the part is already stored
}

// split stages every row. Like a [databaseCopy], it accepts corruption only in the history.
func (p *rowSplitter) split(tx *bbolt.Tx, h *databaseHeader) error {
	kindBytes := make(map[string]uint64)
	for path, sum := range h.sums {
		kind, _ := splitPath(path)
		kindBytes[kind] += sum.bytes
	}

	previous := ""
	for _, path := range slices.Sorted(maps.Keys(h.sums)) {
		if kind, _ := splitPath(path); kind != previous {
			if err := p.startKind(tx, kindBytes[kind]); err != nil {
				return err
			}
			previous = kind
		}

		var got bucketChecksum
		want := h.sums[path]
		p.appendRow(path, nil, nil)
		err := visitRows(tx, path, want, func(key, row []byte) error {
			got.add(key, row)
			return p.add(tx, path, key, row)
		})
		if err != nil {
			return err
		}
		if got.rows != want.rows || neededToStart(path) && !got.sameRows(want) {
			return checksumMismatch(path)
		}
	}

	if err := p.startKind(tx, 0); err != nil {
		return err
	}
	if err := visitHeaderRows(tx, func(bucket string, key, row []byte) error { return p.add(tx, bucket, key, row) }); err != nil {
		return err
	}
	return p.endPart(tx)
}

// startKind precedes the size bytes of rows under one top-level bucket. Kinds of rows change
// at different rates, so only small ones share a part. Otherwise, one changed queue would
// rewrite the backlog's first part in every backup.
func (p *rowSplitter) startKind(tx *bbolt.Tx, size uint64) error {
	if max(uint64(len(p.rows)), size) < uint64(rowsPartBytes.Get()/8) {
		return nil
	}
	return p.endPart(tx)
}

func (p *rowSplitter) appendRow(path string, key, row []byte) {
	for _, field := range [...][]byte{[]byte(path), key, row} {
		p.rows = append(binary.AppendUvarint(p.rows, uint64(len(field))), field...)
	}
}

func (p *rowSplitter) add(tx *bbolt.Tx, path string, key, row []byte) error {
	p.appendRow(path, key, row)
	n := rowsPartBytes.Get()
	if len(p.rows) < n/2 || len(p.rows) < 8*n && xxhash.Sum64(key)%uint64(n) >= uint64(len(key)+len(row)) {
		return nil
	}
	return p.endPart(tx)
}

func (p *rowSplitter) endPart(tx *bbolt.Tx) error {
	if len(p.rows) == 0 {
		return nil
	}
	part := stagedPart{digest: sha256.Sum256(p.rows), offset: p.staged}
	if !p.to.Has(part.digest) {
		p.packed = appendCompressed(append(p.packed[:0], rowsPart), p.rows)
		part.size = int64(len(p.packed))
		if err := p.store.checkRoom(p.staged + part.size); err != nil {
			return err
		}
		if _, err := p.temp.Write(p.packed); err != nil {
			return err
		}
	}

	p.parts, p.staged, p.rows = append(p.parts, part), p.staged+part.size, p.rows[:0]
	if len(p.parts)%16 == 0 {
		releasePages(tx)
	}
	return p.store.checkOpen()
}

// readParts is like [readWhole] for the joined parts of an incremental backup. It passes the
// compressed rows of each part to putRows.
func readParts(r io.Reader, putRows func([]byte) error, receive receiveFunc) error {
	for part, err := range parts.Split(r) {
		switch {
		case err != nil:
		case part[0] == rowsPart:
			err = putRows(part[1:])
		case part[0] == filePart:
			err = receiveFilePart(part[1:], receive)
		default:
			err = corruptf("backup has a part of the unknown kind %#x", part[0])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// loadParts durably writes the database of an incremental backup to the empty file temp, and
// closes it. The caller must validate the result.
func (d *sealedDir) loadParts(r io.Reader, temp *os.File, receive receiveFunc) error {
	db, err := openBolt(temp, 0)
	if err != nil {
		_ = temp.Close() // bbolt may have closed it
		return err
	}
	db.NoSync, db.NoGrowSync, db.AllocSize = true, true, minGrowth // the file is discarded after a crash

	if err = db.Update(initLayout); err == nil {
		err = readParts(r, func(packed []byte) error {
			return db.Update(func(tx *bbolt.Tx) error { return putRows(tx, packed) })
		}, receive)
	}
	if err == nil {
		err = finishUnsynced(db)
	}
	return errors.Join(err, db.Close())
}

// finishUnsynced makes a database that was written without syncs durable. If its newest meta
// page is corrupt, bbolt falls back to the previous transaction, so that one must be complete too.
func finishUnsynced(db *bbolt.DB) error {
	return errors.Join(db.Update(func(*bbolt.Tx) error { return nil }), db.Sync())
}

func putRows(tx *bbolt.Tx, packed []byte) error {
	rows, err := appendDecompressed(nil, packed)
	if err != nil {
		return corruptf("malformed part of a backup: %v", err)
	}

	defer releasePages(tx)
	for r := (fieldReader{rest: rows}); len(r.rest) > 0; {
		path, key, row := r.bytes(), r.bytes(), r.bytes()
		if r.malformed {
			return corruptf("malformed part of a backup")
		}
		b, err := createBucketAt(tx, string(path), appendFill)
		if err == nil && len(key) > 0 {
			err = b.Put(key, row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
