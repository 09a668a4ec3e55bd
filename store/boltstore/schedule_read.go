package boltstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"iter"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A scheduleReader reads the schedules of an [store.Image].
type scheduleReader struct {
	store *Store
	index uint64 // log index of the image
}

// encoded implements [store.Image].Schedules.
func (r scheduleReader) encoded(yield func([]byte) error) error {
	var buf []byte
	return r.scan(yield, func(rec *schedtable.Record) error {
		buf = rec.AppendRow(buf[:0])
		return yield(buf)
	})
}

// scan implements [storebridge.ScheduleScan].
func (r scheduleReader) scan(row func([]byte) error, packed func(*schedtable.Record) error) error {
	// Moving a schedule to its page does not change the log index.
	r.store.scheduleMoves.RLock()
	defer r.store.scheduleMoves.RUnlock()
	if err := iterateBodies(r.store, r.index, schedulesBucket)(row); err != nil {
		return err
	}

	nextSlots, stop := iter.Pull2(r.rowsOf(slotsBucket))
	defer stop()
	var page schedtable.StoredPage
	for definitions, err := range r.rowsOf(definitionsBucket) {
		slots, slotsErr, _ := nextSlots()
		if err := errors.Join(err, slotsErr); err != nil {
			return err
		}
		if err := decodePage(&page, definitions, slots); err != nil {
			return err
		}
		for i := range page.Records {
			if !page.Records[i].Used() {
				continue
			}
			if err := packed(&page.Records[i]); err != nil {
				return err
			}
		}
	}

	slots, err, more := nextSlots() // which verifies the bucket's checksum
	if err == nil && more {
		err = corruptRow(slotsBucket, slots.key, errUnpairedPage)
	}
	return err
}

var errUnpairedPage = errors.New("a page of schedules lacks its slots or its definitions")

func decodePage(page *schedtable.StoredPage, definitions, slots pageRow) error {
	err := errUnpairedPage
	if len(slots.key) == 8 && bytes.Equal(definitions.key, slots.key) {
		err = page.Decode(binary.BigEndian.Uint64(slots.key), definitions.body, slots.body)
	}
	if err == nil {
		err = page.Check()
	}
	if err != nil {
		return corruptRow(definitionsBucket, definitions.key, err)
	}
	return nil
}

type pageRow struct{ key, body []byte }

var errStopped = errors.New("the iteration was stopped")

// rowsOf yields the verified rows of a bucket. Each is valid until the next.
func (r scheduleReader) rowsOf(bucket string) iter.Seq2[pageRow, error] {
	return func(yield func(pageRow, error) bool) {
		var buf []byte // holds one chunk
		err := iterateRows(r.store, r.index, bucket, func(key, row []byte) (pageRow, error) {
			body, err := verifyRow(bucket, key, row)
			at := len(buf)
			buf = append(append(buf, key...), body...)
			return pageRow{buf[at : at+len(key)], buf[at+len(key):]}, err
		})(func(row pageRow) error {
			buf = buf[:0] // reused only after the whole chunk is yielded
			if !yield(row, nil) {
				return errStopped
			}
			return nil
		})
		if err != nil && !errors.Is(err, errStopped) {
			yield(pageRow{}, err)
		}
	}
}
