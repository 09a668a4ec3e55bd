package boltstore

import (
	"cmp"
	"math"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// Finished runs are stored in buckets by hour of creation.
const msPerHour = 3_600_000

const msPerMinute = 60_000

// FinalRun returns a finished run and the history segment that holds it, or nil. Check
// the [store.State] first: a retried run still appears finished here until the next
// flush. Errors: [ErrCorrupt] if a block that may hold the run is corrupt, [ErrClosed].
func (s *Store) FinalRun(id store.RunID) (run *store.Run, at store.SegmentKey, err error) {
	err = s.view(func(tx *bbolt.Tx) error {
		run, at, err = s.files.findFinishedRun(tx, id)
		return err
	})
	if err != nil {
		return nil, store.SegmentKey{}, err
	}
	return run, at, nil
}

// findFinishedRun reports corruption only if the run is in no intact part of the history.
func (d *sealedDir) findFinishedRun(tx *bbolt.Tx, id store.RunID) (_ *store.Run, _ store.SegmentKey, failure error) {
	hour := hourOf(id.Time().UnixMilli())
	for _, p := range periodCursors(tx.Bucket([]byte(historyBucket)), historyBucket, hour) {
		packed, err := d.findInSegment(p.b, p.path, id[:], nil)
		if packed != nil {
			run, err := new(runReader).read(p.path, packed)
			return run, store.SegmentKey{Kind: store.RunSegment, Time: hour, Part: p.part}, err
		}
		failure = cmp.Or(failure, err)
	}
	return nil, store.SegmentKey{}, failure
}

// findInSegment is [findRun] for the bucket b and its sealed files, except those for which skip,
// which may be nil, returns true. It returns an error only if it does not find the run.
func (d *sealedDir) findInSegment(b *bbolt.Bucket, path string, id []byte, skip func(*sealedFile) bool) (*encodedRun, error) {
	found, failure := findRun(b, path, id)
	if found != nil {
		return found, nil
	}
	for f, err := range sealedFilesAt(b.Tx(), path) {
		if err == nil && f.covers(id) && !f.hasTombstone(id) && (skip == nil || !skip(f)) {
			found, err = d.findStored(f, id)
		}
		if found != nil {
			return found, nil
		}
		failure = cmp.Or(failure, err)
	}
	return nil, failure
}

func hourOf(ms int64) uint32 { return uint32(min(max(ms, 0)/msPerHour, math.MaxUint32)) }
