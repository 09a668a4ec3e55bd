package boltstore

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// journalChunks is the number of bbolt buckets that share the event log's size limit.
// The log is trimmed by deleting its oldest bucket.
const journalChunks = 16

// journalChunkSpan limits the time that one bucket covers, so that the journal of a
// quiet cluster does not grow for years.
const journalChunkSpan = 7 * 24 * time.Hour

// writeEvents stores f's events and drops the oldest to stay within the journal's limits.
func (w *stateWriteTransaction) writeEvents(f *store.Flush) error {
	if len(f.Events) == 0 {
		return nil
	}

	chunks, total := w.journalChunks()
	var t *checksummedBucket
	for i, e := range f.Events {
		if last := len(chunks) - 1; last < 0 || w.currentChecksum(chunks[last]).bytes >= uint64(w.journalBytes/journalChunks) ||
			i == 0 && w.exceedsSpan(chunks[last], e) {
			chunks, t = append(chunks, journalBucket+"/"+string(numberKey(e.Index))), nil
		}

		if t == nil {
			var err error
			if t, err = w.openBucket(chunks[len(chunks)-1], appendFill); err != nil {
				return err
			}
		}

		key := numberKey(e.Index)
		row := w.rows.newRow(key, e.Data)
		if err := t.put(key, row); err != nil {
			return err
		}
		total += uint64(len(key) + len(row))
	}

	for len(chunks) > 1 && total > uint64(w.journalBytes) || len(chunks) > journalChunks+1 {
		total -= w.currentChecksum(chunks[0]).bytes
		if err := w.dropBucket(chunks[0]); err != nil {
			return err
		}
		chunks = chunks[1:]
	}
	return nil
}

// journalChunks returns the paths of the bbolt buckets that hold the event journal,
// oldest first, and their total size in bytes.
func (w *stateWriteTransaction) journalChunks() (chunks []string, total uint64) {
	for path, sum := range w.oldSums {
		if parent, _ := splitPath(path); parent == journalBucket {
			chunks = append(chunks, path)
			total += sum.bytes
		}
	}
	slices.Sort(chunks)
	return chunks, total
}

// exceedsSpan reports whether e is more than journalChunkSpan newer than the first event
// in the bucket at path. It returns false if either is unreadable.
func (w *stateWriteTransaction) exceedsSpan(path string, e store.PackedEvents) bool {
	b := bucketAt(w.tx, path)
	if b == nil {
		return false
	}
	key, row := b.Cursor().First()
	body, _ := verifyRow(path, key, row) // listings report corruption
	first, readable := eventTime(store.PackedEvents{Data: body})
	now, ok := eventTime(e)
	return readable && ok && now.Sub(first) > journalChunkSpan
}

func eventTime(packed store.PackedEvents) (_ time.Time, ok bool) {
	for e, err := range store.UnpackEvents(packed) {
		return time.Unix(0, e.Wall), err == nil
	}
	return time.Time{}, false
}
