package boltstore

import (
	"bytes"
	"errors"
	"fmt"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// maxRepairBytes limits the corrupt data that one repair holds in memory.
const maxRepairBytes = 32 << 20

// RepairRuns scans the whole file and replaces corrupt blocks of unfinished runs, in one
// transaction. It does nothing if cause, the error that prompted the repair, concerns
// other data. index must be the log index of the last commit.
//
// RepairRuns calls rebuild for each range of corrupt blocks, passing their raw bytes and
// the two run IDs that bound the range. rebuild must return all unfinished runs strictly
// between those IDs, with payloads, as they were at index.
//
// Errors: [ErrCorrupt] if the corruption cannot be repaired this way, [ErrClosed],
// I/O errors and those of rebuild.
func (s *Store) RepairRuns(cause error, index uint64, rebuild func(after, before store.RunID, data []byte) ([]*store.Run, error)) error {
	if c, ok := errors.AsType[*CorruptError](cause); ok && c.Bucket != "" && c.Bucket != runsBucket {
		return nil
	}
	s.writeMu.Lock()
	defer s.writeMu.Unlock()

	var repair corruptBlockRepairPlan
	err := s.checkBeforeRepair(index, func(tx *bbolt.Tx) error { return repair.scan(tx.Bucket([]byte(runsBucket))) })
	if err != nil || len(repair.ranges) == 0 {
		return err
	}

	for _, c := range repair.ranges {
		runs, err := rebuild(c.after, c.before, c.data)
		if err != nil {
			return err
		}
		for _, r := range runs {
			if r.Evicted() {
				return store.ErrEvicted
			}
			repair.runs = append(repair.runs, store.ChangedRun{ID: r.ID, Run: r})
		}
	}
	if got, want := repair.intact.runs+uint64(len(repair.runs)), s.header.sums[runsBucket].runs; got != want {
		return corruptf("cannot repair the database: it would have %d unfinished runs, expected %d", got, want)
	}

	next := databaseHeader{meta: s.header.meta, config: s.header.config, totals: s.header.totals}
	return s.update(next, repair.write)
}

// checkBeforeRepair verifies that the database is at the given log index and that its page tree
// can be rewritten, and then calls scan. The caller holds s.writeMu.
func (s *Store) checkBeforeRepair(index uint64, scan func(*bbolt.Tx) error) error {
	if s.header.meta.Index != index {
		return fmt.Errorf("database is at log index %d, expected %d", s.header.meta.Index, index)
	}
	return s.view(func(tx *bbolt.Tx) error {
		releasePages(tx) // only the cached copy may be corrupt
		disk.DropPageCache(s.path())
		summary, err := checkFile(s.file.f, nil)
		if err != nil {
			return err
		}
		if summary.KeyMismatch {
			return corruptf("the first key of a database page differs from its key in the parent page")
		}
		defer releasePages(tx)
		return scan(tx)
	})
}

// A corruptBlockRepairPlan lists corrupt blocks of unfinished runs and the rebuilt runs.
type corruptBlockRepairPlan struct {
	intact bucketChecksum // of the other blocks
	keys   [][]byte       // of the corrupt blocks
	ranges []*corruptRange
	runs   []store.ChangedRun // replace the corrupt blocks
}

// A corruptRange is a sequence of corrupt blocks of stored runs. Their keys may be
// corrupt too, so the intact runs on either side delimit it.
type corruptRange struct {
	after, before store.RunID
	data          []byte
}

func (r *corruptBlockRepairPlan) scan(b *bbolt.Bucket) error {
	var block []encodedRun
	size, next := 0, &corruptRange{before: lastRunKey}
	inRange := false
	return b.ForEach(func(key, row []byte) (err error) {
		switch block, err = decodeBlock(block[:0], runsBucket, key, row); {
		case err == nil:
			if inRange {
				next.before = store.RunID(key)
				next, inRange = &corruptRange{before: lastRunKey}, false
			}
			next.after = store.RunID(block[len(block)-1].id)
			r.intact.add(key, row)
			r.intact.runs += uint64(len(block))
			return nil
		case !errors.Is(err, ErrCorrupt):
			return err
		}

		if size += len(row); size > maxRepairBytes {
			return corruptf("more than %d MiB of unfinished runs fail their checksums", maxRepairBytes>>20)
		}
		if !inRange {
			r.ranges, inRange = append(r.ranges, next), true
		}
		r.keys, next.data = append(r.keys, bytes.Clone(key)), append(next.data, row...)
		return nil
	})
}

func (r *corruptBlockRepairPlan) write(w *stateWriteTransaction) error {
	t, err := w.openBucket(runsBucket, appendFill)
	if err != nil {
		return err
	}
	for _, key := range r.keys {
		if err := t.b.Delete(key); err != nil {
			return err
		}
	}
	t.sum = r.intact // the original hashes of the corrupt blocks are unknown
	return w.flush(&store.Flush{Runs: r.runs})
}
