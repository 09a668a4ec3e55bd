package boltstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// Events yields the stored events from fromIndex on, one item per log entry, in order.
// A corrupt item yields an error with its index, and the listing continues. If unread
// events are pruned during the listing, it ends with [store.ErrNotFound].
func (s *Store) Events(fromIndex uint64) iter.Seq2[store.PackedEvents, error] {
	return func(yield func(store.PackedEvents, error) bool) {
		for next, more := fromIndex, true; more; {
			var chunk []eventScanResult
			err := s.view(func(tx *bbolt.Tx) error {
				chunk = readEvents(tx.Bucket([]byte(journalBucket)), next, next == fromIndex)
				if next != fromIndex && eventsWereTrimmed(tx, chunk, next) {
					return fmt.Errorf("events up to log index %d were deleted while being read: %w", chunk[0].Index, store.ErrNotFound)
				}
				return convertListed(tx, s.files, chunk)
			})
			if err != nil {
				yield(store.PackedEvents{}, err)
				return
			}

			for _, e := range chunk {
				if !yield(e.PackedEvents, e.err) {
					return
				}
				next = e.Index + 1
			}
			more = len(chunk) > 0 && next != 0
		}
	}
}

// eventsWereTrimmed reports whether retention may have deleted events before a reader reached
// them. next is the log index that the reader expected, and chunk is what it read.
func eventsWereTrimmed(tx *bbolt.Tx, chunk []eventScanResult, next uint64) bool {
	if len(chunk) == 0 || chunk[0].err != nil || chunk[0].Index == next {
		return false
	}
	first, _ := journalBounds(tx)
	return chunk[0].Index == first
}

type eventScanResult struct {
	store.PackedEvents
	err error
}

// readEvents reads a batch of stored events, starting at the given log index. Events are
// keyed by log index, so a corrupt key could make an event sort before the start and be
// missed. Set first on a listing's first batch to verify the preceding row too.
func readEvents(journal *bbolt.Bucket, from uint64, first bool) (chunk []eventScanResult) {
	seek := numberKey(from)
	buckets := journal.Cursor()
	name, _ := seekAtOrBefore(buckets, seek) // an earlier bucket may overlap the range
	if name == nil {
		name, _ = buckets.First()
	}

	bytesRead := 0
	for ; name != nil; name, _ = buckets.Next() {
		path := displayPath(journalBucket + "/" + string(name))
		b := journalChunk(journal, name)
		if first {
			if err := checkNeighbors(b, path, seek, nil); err != nil {
				chunk = append(chunk, eventScanResult{store.PackedEvents{Index: from}, err})
			}
			first = false
		}

		c := b.Cursor()
		for k, row := c.Seek(seek); k != nil; k, row = c.Next() {
			var e eventScanResult
			var body []byte
			body, e.err = verifyRow(path, k, row)
			if len(k) == 8 {
				e.Index = binary.BigEndian.Uint64(k)
			}

			e.Data = bytes.Clone(body)
			chunk = append(chunk, e)
			if bytesRead += len(row); len(chunk) >= chunkRows || bytesRead >= chunkBytes {
				return chunk
			}
		}
	}
	return chunk
}

// journalBounds returns the first and last log index with stored events, or zeros.
func journalBounds(tx *bbolt.Tx) (first, last uint64) {
	journal := tx.Bucket([]byte(journalBucket))
	c := journal.Cursor()
	if name, _ := c.First(); name != nil {
		if k, _ := journalChunk(journal, name).Cursor().First(); len(k) == 8 {
			first = binary.BigEndian.Uint64(k)
		}
	}
	if name, _ := c.Last(); name != nil {
		if k, _ := journalChunk(journal, name).Cursor().Last(); len(k) == 8 {
			last = binary.BigEndian.Uint64(k)
		}
	}
	return first, last
}

func journalChunk(journal *bbolt.Bucket, name []byte) *bbolt.Bucket {
	return bucketAt(journal.Tx(), journalBucket+"/"+string(name))
}
