package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

func (s *Store) repairSchedulesAfter(cause error, index uint64, source storebridge.ScheduleSource) (int, error) {
	c, _ := errors.AsType[*CorruptError](cause)
	if c == nil || c.Bucket != definitionsBucket && c.Bucket != slotsBucket {
		return 0, nil
	}
	return s.repairSchedules(index, source)
}

// repairSchedules implements RepairSchedules of [storebridge.BoltOperations]. It compares every page, because a
// stale one passes its row checksum, and recomputing the bucket's sum would then conceal it.
func (s *Store) repairSchedules(index uint64, source storebridge.ScheduleSource) (rows int, err error) {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	if err := s.prepareWrite(); err != nil {
		return 0, err
	}
	if err := s.checkBeforeRepair(index, func(*bbolt.Tx) error { return nil }); err != nil {
		return 0, err
	}

	r := &pageRepair{source: source}
	if err := s.editLocked(r.write); err != nil {
		return 0, err
	}
	return r.repaired, nil
}

// A pageRepair rebuilds the pages of schedules, one at a time.
type pageRepair struct {
	source   storebridge.ScheduleSource
	repaired int // rows

	splitter    schedtable.Splitter
	page        schedtable.StoredPage
	schedules   uint64 // in the pages so far
	values, buf []byte
}

func (r *pageRepair) write(w *stateWriteTransaction) error {
	definitions, err := w.openBucket(definitionsBucket, appendFill)
	if err != nil {
		return err
	}
	slots, err := w.openBucket(slotsBucket, appendFill)
	if err != nil {
		return err
	}

	// The original hashes of the corrupt rows are unknown, so the sums start over.
	want, last := slots.sum.runs, w.next.meta.Schedule/schedtable.StoredPageSize
	definitions.sum, slots.sum = bucketChecksum{}, bucketChecksum{runs: want}
	if err := errors.Join(r.deleteStrayRows(definitions, last), r.deleteStrayRows(slots, last)); err != nil {
		return err
	}

	for number := range last + 1 {
		if err := r.build(w.tx.Bucket([]byte(schedulesBucket)), number); err != nil {
			return err
		}
		if err := r.ensureRow(w, definitions, number, r.page.AppendDefinitions); err != nil {
			return err
		}
		if err := r.ensureRow(w, slots, number, r.page.AppendSlots); err != nil {
			return err
		}
	}
	if r.schedules != want {
		return corruptf("cannot repair the database: it would have %d schedules in pages, expected %d", r.schedules, want)
	}
	return nil
}

// deleteStrayRows deletes the rows whose keys are not page numbers up to last.
func (r *pageRepair) deleteStrayRows(b *checksummedBucket, last uint64) error {
	var stray [][]byte
	c := b.b.Cursor()
	for key, _ := c.First(); key != nil; key, _ = c.Next() {
		if len(key) != 8 || binary.BigEndian.Uint64(key) > last {
			stray = append(stray, bytes.Clone(key))
		}
	}

	for _, key := range stray {
		r.repaired++
		b.noteChange(key)
		if err := b.b.Delete(key); err != nil {
			return err
		}
	}
	return nil
}

// build fills r.page with the schedules of a page, except for those that have their own row.
func (r *pageRepair) build(rows *bbolt.Bucket, number uint64) (err error) {
	clear(r.page.Records[:])
	r.values = r.values[:0]
	for i := range r.page.Records {
		id, row := r.source(number*schedtable.StoredPageSize + uint64(i))
		if row == nil || rows.Get(stringKey(id)) != nil {
			continue
		}
		if r.page.Records[i], r.values, err = r.splitter.Split(r.values, row); err != nil {
			return err
		}
		r.schedules++
	}
	return nil
}

// ensureRow gives a page's row in b the right body, and adds it to the bucket's sum.
func (r *pageRepair) ensureRow(w *stateWriteTransaction, b *checksummedBucket, number uint64, appendBody func([]byte) []byte) error {
	key := numberKey(number)
	var row []byte // nil for an empty page
	if r.buf = appendBody(append(r.buf[:0], make([]byte, rowHeader)...)); len(r.buf) > rowHeader {
		row = r.buf
		writeRowHeader(key, row)
		b.sum.add(key, row)
	}
	if old := b.b.Get(key); bytes.Equal(old, row) && (old == nil) == (row == nil) {
		return nil
	}

	r.repaired++
	b.noteChange(key)
	if row == nil {
		return b.b.Delete(key)
	}
	return b.b.Put(key, w.rows.newRow(key, row[rowHeader:]))
}
