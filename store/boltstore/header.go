package boltstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"sync"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// The layouts of the file that this build can read and write.
const (
	fileFormat = 1

	// convertingFormat is fileFormat with a pending [conversion]. Earlier releases would
	// misread such a file, and reject it because of this number.
	convertingFormat = 2
)

// databaseHeader is the database's metadata as of the last commit.
type databaseHeader struct {
	meta   store.Meta
	config []byte
	sums   map[string]bucketChecksum // by path
	totals bucketChecksum            // sum of the sums bucket
}

func initLayout(tx *bbolt.Tx) error {
	for _, name := range topBuckets() {
		if _, err := tx.CreateBucket([]byte(name)); err != nil {
			return err
		}
	}
	rows := rowArena{pool: new(sync.Pool)}
	format := rows.newRow(formatKey, binary.LittleEndian.AppendUint16(nil, fileFormat))
	if err := tx.Bucket([]byte(metaBucket)).Put(formatKey, format); err != nil {
		return err
	}
	return new(databaseHeader).write(tx, &rows)
}

func (h *databaseHeader) write(tx *bbolt.Tx, rows *rowArena) error {
	if h.config != nil {
		if err := tx.Bucket([]byte(configBucket)).Put(configKey, rows.newRow(configKey, h.config)); err != nil {
			return err
		}
	}

	state, err := rows.encode(stateKey, &h.meta)
	if err != nil {
		return err
	}
	meta := tx.Bucket([]byte(metaBucket))
	if err := meta.Put(totalsKey, rows.newRow(totalsKey, h.appendTotals(nil))); err != nil {
		return err
	}
	return meta.Put(stateKey, state)
}

// appendTotals encodes the database's overall checksum, log index and configuration
// checksum.
func (h *databaseHeader) appendTotals(b []byte) []byte {
	b = h.totals.append(b)
	b = append(b, 0)
	if h.config != nil {
		b[len(b)-1] = 1
	}
	b = binary.LittleEndian.AppendUint64(b, h.meta.Index)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(h.config, castagnoli))
}

// readHeader reads the database's metadata and checks each bucket against it.
// For the first release's layout, it returns the header with errLegacy.
func readHeader(f *databaseFile) (databaseHeader, error) {
	var h databaseHeader
	var layout error
	err := recoverFaults(func() error {
		return f.db.View(func(tx *bbolt.Tx) (err error) {
			// Versions come first: a newer layout may have other buckets.
			if err := checkFormat(tx); err != nil {
				return err
			}
			h.meta, err = readMetaRow(tx)
			if !errors.Is(err, ErrNewer) && isLegacy(tx) {
				layout = errLegacy
				return h.readLegacy(tx)
			}
			if err != nil {
				return err
			}

			for _, name := range topBuckets() {
				if tx.Bucket([]byte(name)) == nil {
					return corruptf("bucket %q is missing: not a scheduler database", name)
				}
			}
			if err := h.readChecksums(tx); err != nil {
				return err
			}
			_, err = allSealed(tx, &h)
			return err
		})
	})
	if err != nil {
		return databaseHeader{}, err
	}
	f.deferred.expect(h.sums, f.rows)
	return h, cmp.Or(h.checkBuckets(f.rows, f.contents), layout)
}

func checkFormat(tx *bbolt.Tx) error {
	if tx.Bucket([]byte(metaBucket)) == nil {
		return corruptf("bucket %q is missing: not a scheduler database", metaBucket)
	}
	body, err := lookup(tx.Bucket([]byte(metaBucket)), metaBucket, formatKey)
	if err != nil {
		return err
	}
	if len(body) < 2 {
		return corruptf("file format version is missing")
	}
	if format := binary.LittleEndian.Uint16(body); format > convertingFormat {
		return fmt.Errorf("%w: the file has format %d, this build reads up to %d", ErrNewer, format, convertingFormat)
	}
	return nil
}

// readMetaRow returns the stored Meta, which is zero before the first commit.
func readMetaRow(tx *bbolt.Tx) (m store.Meta, err error) {
	body, err := lookup(tx.Bucket([]byte(metaBucket)), metaBucket, stateKey)
	switch {
	case err != nil:
		return m, err
	case body == nil:
		return m, &CorruptError{Bucket: metaBucket, Reason: "state metadata is missing"}
	}

	if m, err = store.DecodeMeta(body); err != nil && !errors.Is(err, ErrNewer) {
		return m, corruptRow(metaBucket, stateKey, err)
	}
	return m, err
}

func (h *databaseHeader) readChecksums(tx *bbolt.Tx) error {
	h.sums = make(map[string]bucketChecksum)
	var got bucketChecksum
	err := tx.Bucket([]byte(sumsBucket)).ForEach(func(key, row []byte) error {
		body, err := verifyRow(sumsBucket, key, row)
		if err != nil {
			return err
		}
		if len(body) != checksumSize {
			return &CorruptError{Bucket: sumsBucket, Key: displayKey(key), Reason: "malformed bucket checksum"}
		}
		h.sums[string(key)] = parseChecksum(body)
		got.add(key, row)
		return nil
	})
	if err != nil {
		return err
	}

	totals, err := lookup(tx.Bucket([]byte(metaBucket)), metaBucket, totalsKey)
	if err != nil {
		return err
	}
	if config := tx.Bucket([]byte(configBucket)).Get(configKey); config != nil {
		body, err := verifyRow(configBucket, configKey, config)
		if err != nil {
			return err
		}
		h.config = bytes.Clone(body)
	}

	// This detects a stale page whose rows are individually valid.
	if h.totals = got; !bytes.Equal(totals, h.appendTotals(nil)) {
		return &CorruptError{Bucket: sumsBucket, Reason: "bucket checksums do not match the last commit"}
	}
	return nil
}

func (h *databaseHeader) checkBuckets(found map[string]uint64, contents foundContents) error {
	found = maps.Clone(found)
	for path, sum := range h.sums {
		if err := cmp.Or(checkRowCount(path, found[path], sum.rows), contents.check(path, sum)); err != nil {
			return err
		}
		delete(found, path)
	}

	for _, name := range []string{metaBucket, configBucket, sumsBucket, talliesBucket} {
		delete(found, name) // verified when read
	}

	for path, rows := range found {
		if rows > 0 {
			return &CorruptError{Bucket: displayPath(path), Reason: fmt.Sprintf("found %d rows, expected none", rows)}
		}
	}
	return nil
}
