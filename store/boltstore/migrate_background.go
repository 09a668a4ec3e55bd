package boltstore

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/store"
)

// convertBatchBytes limits the runs converted in one transaction, for which commits wait.
var convertBatchBytes = threshold.New(1<<20, 8<<10)

// eventCost is how much longer events take to convert than runs of the same size, since
// each needs a lookup.
const eventCost = 8

// A conversion is the progress of rewriting the runs and events of the first release. It is
// stored after the version in the format row, by the transaction that makes the progress. The
// zero value means that nothing is left.
type conversion struct {
	// The blocks of runs from this bucket path and key on may be in the legacy layout.
	bucket string
	key    []byte

	// The events up to this log index are in the legacy layout. Unlike blocks, they do
	// not show it.
	lastEvent uint64
}

func (c conversion) done() bool { return c.bucket == "" && c.lastEvent == 0 }

func readConversion(tx *bbolt.Tx) (c conversion, _ error) {
	body, err := lookup(tx.Bucket([]byte(metaBucket)), metaBucket, formatKey)
	if err != nil || len(body) < 2 || binary.LittleEndian.Uint16(body) != convertingFormat {
		return c, err
	}
	r := fieldReader{rest: body[2:]}
	c = conversion{lastEvent: r.uvarint(), bucket: string(r.bytes())}
	if c.key = bytes.Clone(r.rest); r.malformed {
		return c, corruptRow(metaBucket, formatKey, errors.New("malformed progress of a migration"))
	}
	return c, nil
}

func (w *stateWriteTransaction) putConversion(c conversion) error {
	body := binary.LittleEndian.AppendUint16(nil, fileFormat)
	if !c.done() {
		body = binary.AppendUvarint(binary.LittleEndian.AppendUint16(nil, convertingFormat), c.lastEvent)
		body = append(append(binary.AppendUvarint(body, uint64(len(c.bucket))), c.bucket...), c.key...)
	}
	return w.tx.Bucket([]byte(metaBucket)).Put(formatKey, w.rows.newRow(formatKey, body))
}

// convert does one step of a pending conversion. It waits for sealing, which converts most
// runs without rewriting them in place, and for the checks, so that it meets no corrupt page.
func (m *maintainer) convert(ctx context.Context) error {
	s := m.store
	var c conversion
	err := s.view(func(tx *bbolt.Tx) (err error) {
		c, err = readConversion(tx)
		return err
	})
	if err != nil || c.done() || m.sealing || !s.deferredChecks().passed() {
		return err
	}

	if err := s.edit((*stateWriteTransaction).convertNext); err != nil {
		return err
	}
	m.runAgainBy(time.Now())
	return s.checkpoint(ctx)
}

// convertForOldReleases completes the conversion in a backup, whose header is h, if a member
// of an earlier release may have to read it.
func (s *Store) convertForOldReleases(backup *databaseFile, h *databaseHeader) error {
	for h.meta.Level < format.UnconvertedSnapshots.Level() {
		var c conversion
		err := backup.db.View(func(tx *bbolt.Tx) (err error) {
			c, err = readConversion(tx)
			return err
		})
		if err != nil || c.done() {
			return err
		}
		if err := s.checkOpen(); err != nil {
			return err
		}
		if err := s.editUnshared(backup, h, (*stateWriteTransaction).convertNext); err != nil {
			return err
		}
	}
	return nil
}

// convertNext converts a batch of runs or events. It leaves corrupt rows as they are.
func (w *stateWriteTransaction) convertNext() error {
	c, err := readConversion(w.tx)
	switch {
	case err != nil:
	case c.bucket != "":
		err = w.convertBlocks(&c)
	case c.lastEvent != 0:
		err = w.convertEvents(&c)
	}
	if err != nil {
		return err
	}
	return w.putConversion(c)
}

// nextRunBucket returns the first path from the given one on that holds runs, or "".
func (w *stateWriteTransaction) nextRunBucket(from string) (next string) {
	for path, sum := range w.oldSums {
		parent, _ := splitPath(path)
		if (parent == historyBucket || parent == runsBucket) && sum.rows > 0 && path >= from && (next == "" || path < next) {
			next = path
		}
	}
	return next
}

// A blockRange is a sequence of adjacent legacy blocks. Their runs are packed anew,
// because a converted block is larger and would not fit its page.
type blockRange struct {
	keys [][]byte
	runs []encodedRun
}

func (w *stateWriteTransaction) convertBlocks(c *conversion) error {
	path := w.nextRunBucket(c.bucket)
	if path != c.bucket {
		c.bucket, c.key = path, nil
	}
	if path == "" {
		return nil
	}
	b, err := w.openBucket(path, appendFill)
	if err != nil {
		return err
	}

	ranges := make([]blockRange, 1)
	var prefetcher filePrefetcher
	cursor := b.b.Cursor()
	key, row := cursor.Seek(c.key)
	for read := 0; key != nil && read < convertBatchBytes.Get(); key, row = cursor.Next() {
		prefetcher.visit(row)
		read += len(row)
		last := &ranges[len(ranges)-1]
		if runs := legacyRuns(key, row); runs != nil {
			last.keys, last.runs = append(last.keys, key), append(last.runs, runs...)
		} else if last.keys != nil {
			ranges = append(ranges, blockRange{})
		}
	}
	if c.key = bytes.Clone(key); key == nil {
		c.bucket += "\x00" // the lowest path after this one
	}

	for _, r := range ranges {
		if err := w.replaceBlocks(b, path, r); err != nil {
			return err
		}
	}
	return nil
}

func (w *stateWriteTransaction) replaceBlocks(b *checksummedBucket, path string, r blockRange) error {
	runs, err := convertLegacyRuns(path, r.runs)
	if err != nil {
		return err
	}
	for _, key := range r.keys {
		if err := b.delete(key); err != nil {
			return err
		}
	}
	return (&runBlockUpdater{rows: w.rows, merged: runs}).writeBlocks(b)
}

// convertEvents converts the newest legacy events.
func (w *stateWriteTransaction) convertEvents(c *conversion) error {
	last := numberKey(c.lastEvent)
	name, _ := seekAtOrBefore(w.tx.Bucket([]byte(journalBucket)).Cursor(), last)
	if len(name) != len(last) {
		c.lastEvent = 0
		return nil
	}
	path := journalBucket + "/" + string(name)
	b, err := w.openBucket(path, appendFill)
	if err != nil {
		return err
	}

	var batch []store.PackedEvents
	cursor := b.b.Cursor()
	key, row := seekAtOrBefore(cursor, last)
	for read := 0; key != nil && read < convertBatchBytes.Get()/eventCost; key, row = cursor.Prev() {
		if body, err := verifyRow(journalBucket, key, row); err == nil {
			batch, read = append(batch, store.PackedEvents{Index: binary.BigEndian.Uint64(key), Data: body}), read+len(row)
		}
	}
	if key == nil {
		c.lastEvent = max(binary.BigEndian.Uint64(name), 1) - 1 // a bucket is named for its first index
	} else {
		c.lastEvent = batch[len(batch)-1].Index - 1
	}

	converter := newEventConverter(w.tx, w.files)
	for _, e := range batch {
		data, err := converter.convert(e)
		if err != nil {
			return err
		}
		key := numberKey(e.Index)
		if err := b.put(key, w.rows.newRow(key, data)); err != nil {
			return err
		}
	}
	return nil
}
