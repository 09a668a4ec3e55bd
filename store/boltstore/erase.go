package boltstore

import (
	"encoding/binary"

	"github.com/escapement-go/scheduler/store"
)

// obsoleteRow returns the segment from which a change deletes the run's row, if any.
func obsoleteRow(c *store.ChangedRun) (at store.SegmentKey, ok bool) {
	if c.Deleted {
		return c.Segment, true
	}
	return c.Before()
}

// redactEvents removes the signal values of deleted runs from the journal, which it
// reads in full. It skips corrupt rows: they must not block commits.
func (w *stateWriteTransaction) redactEvents(f *store.Flush) error {
	if len(f.Redacted) == 0 {
		return nil
	}

	legacy, err := readConversion(w.tx) // the first release had no signals
	if err != nil {
		return err
	}

	var redacted []store.PackedEvents
	var paths []string // of their buckets
	journal := w.tx.Bucket([]byte(journalBucket))
	chunks := journal.Cursor()
	for name, _ := chunks.First(); name != nil; name, _ = chunks.Next() {
		path := journalBucket + "/" + string(name)
		c := bucketAt(w.tx, path).Cursor()
		for key, row := c.Seek(numberKey(legacy.lastEvent + 1)); key != nil; key, row = c.Next() {
			body, err := verifyRow(journalBucket, key, row)
			if err != nil {
				continue
			}
			index := binary.BigEndian.Uint64(key)
			if data := f.RedactEvents(store.PackedEvents{Index: index, Data: body}); data != nil {
				redacted, paths = append(redacted, store.PackedEvents{Index: index, Data: data}), append(paths, path)
			}
		}
	}

	for i, e := range redacted {
		t, err := w.openBucket(paths[i], appendFill)
		if err != nil {
			return err
		}
		key := numberKey(e.Index)
		if err := t.put(key, w.rows.newRow(key, e.Data)); err != nil {
			return err
		}
	}
	return nil
}
