package boltstore

import (
	"bytes"
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// chunkRows and chunkBytes limit how much a database scan reads per transaction.
const (
	chunkRows  = 1024
	chunkBytes = 1 << 20
)

// Image returns the last committed state, without finished runs, past ticks or
// events. Meta is zero if nothing was committed. The iterators read lazily, verify
// every row and bucket, and fail after a later commit. Both Image and the iterators
// can return [ErrCorrupt] and [ErrClosed].
func (s *Store) Image() (*store.Image, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.file == nil {
		return nil, s.err
	}

	meta := s.header.meta
	schedules := scheduleReader{s, meta.Index}
	img := &store.Image{
		Meta:      meta,
		Runs:      iterateRuns(s, meta.Index),
		ScanRuns:  scanLiveRuns(s, meta.Index),
		Schedules: schedules.encoded, NumSchedules: int(s.header.sums[schedulesBucket].rows + s.header.sums[slotsBucket].runs),
		Queues:    iterateRecords[store.Queue](s, meta.Index, queuesBucket),
		Sessions:  iterateRecords[store.Session](s, meta.Index, sessionsBucket),
		Uniques:   iterateRecords[store.Unique](s, meta.Index, uniquesBucket),
		Paces:     iterateRecords[store.Rated](s, meta.Index, pacesBucket),
		Calendars: iterateRecords[store.Calendar](s, meta.Index, calendarsBucket),
		Records:   iterateRecords[store.Record](s, meta.Index, recordsBucket),
		Segments:  iterateRecords[store.Segment](s, meta.Index, segmentsBucket),
		Arrivals:  iterateRecords[store.Arrivals](s, meta.Index, arrivalsBucket),
		Tasks: iterateRows(s, meta.Index, tasksBucket, func(key, row []byte) (string, error) {
			name, err := verifyRow(tasksBucket, key, row)
			return string(name), err
		}),
	}
	if s.scansSchedules {
		storeops.Table.SetScheduleScan(img, schedules.scan)
	}
	return img, nil
}

func iterateRecords[T any, P msgpUnmarshaler[T]](s *Store, index uint64, bucket string) func(func(*T) error) error {
	return iterateRows(s, index, bucket, func(key, row []byte) (*T, error) { return decodeRow[T, P](bucket, key, row) })
}

// iterateBodies returns an iterator over a bucket's encoded values. Each is valid only
// until yield returns.
func iterateBodies(s *Store, index uint64, bucket string) func(func([]byte) error) error {
	var buf []byte // holds one chunk
	rows := iterateRows(s, index, bucket, func(key, row []byte) ([]byte, error) {
		body, err := verifyRow(bucket, key, row)
		at := len(buf)
		buf = append(buf, body...)
		return buf[at:], err
	})
	return func(yield func([]byte) error) error {
		return rows(func(body []byte) error {
			buf = buf[:0] // reused only after the whole chunk is yielded
			return yield(body)
		})
	}
}

func iterateRuns(s *Store, index uint64) func(func(*store.Run) error) error {
	return func(yield func(*store.Run) error) error {
		return scanLiveRuns(s, index)(func(r *store.Run) error {
			clone := *r
			clone.Input = bytes.Clone(r.Input)
			return yield(&clone)
		})
	}
}

// iterateRows returns an iterator over a bucket's decoded rows. The iterator fails if
// the database is no longer at the given log index.
func iterateRows[T any](s *Store, index uint64, bucket string, decode func(key, row []byte) (T, error)) func(func(T) error) error {
	return func(yield func(T) error) error {
		r := rowReader[T]{decode: decode}
		for !r.done {
			err := s.view(func(tx *bbolt.Tx) error {
				if s.header.meta.Index != index {
					return fmt.Errorf("state at log index %d was overwritten by index %d while being read", index, s.header.meta.Index)
				}
				if err := r.read(tx.Bucket([]byte(bucket))); err != nil || !r.done {
					return err
				}

				// The sum detects missing and stale rows, which row checksums cannot.
				want := s.header.sums[bucket]
				if want.runs = 0; r.sum != want {
					return &CorruptError{Bucket: bucket, Reason: "rows do not match the bucket's checksum"}
				}
				return nil
			})
			if err != nil {
				return err
			}

			for _, rec := range r.chunk {
				if err := yield(rec); err != nil {
					return err
				}
			}
		}
		return nil
	}
}

type rowReader[T any] struct {
	decode func(key, row []byte) (T, error)
	chunk  []T
	sum    bucketChecksum // of the rows so far
	after  []byte         // the last key; nil: none yet
	done   bool

	resident int // bytes read since the mapped pages were released
}

// read reads the next chunk of b, which is nil if the bucket has not been created.
func (r *rowReader[T]) read(b *bbolt.Bucket) error {
	if b == nil {
		r.chunk, r.done = nil, true
		return nil
	}
	c := b.Cursor()
	k, row := c.First()
	if r.after != nil {
		if k, row = c.Seek(r.after); bytes.Equal(k, r.after) {
			k, row = c.Next()
		}
	}

	clear(r.chunk) // drop references to the previous records
	r.chunk = r.chunk[:0]
	for bytesRead := 0; k != nil && len(r.chunk) < chunkRows && bytesRead < chunkBytes; k, row = c.Next() {
		rec, err := r.decode(k, row)
		if err != nil {
			return err
		}
		r.sum.add(k, row)
		r.chunk = append(r.chunk, rec)
		r.after = append(r.after[:0], k...)
		bytesRead += len(row)
		r.resident += len(row)
	}

	r.done = k == nil
	if r.done || r.resident >= scanResidentBytes {
		releasePages(b.Tx())
		r.resident = 0
	}
	return nil
}
