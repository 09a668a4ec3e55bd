package boltstore

import (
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
		run, at, err = findFinishedRun(tx, id)
		return err
	})
	if err != nil {
		return nil, store.SegmentKey{}, err
	}
	return run, at, nil
}

func findFinishedRun(tx *bbolt.Tx, id store.RunID) (*store.Run, store.SegmentKey, error) {
	hour := hourOf(id.Time().UnixMilli())
	for _, p := range periodCursors(tx.Bucket([]byte(historyBucket)), historyBucket, hour) {
		packed, err := findRun(p.b, p.path, id[:])
		if err != nil {
			return nil, store.SegmentKey{}, err
		}
		if packed != nil {
			run, err := new(runReader).read(p.path, packed)
			return run, store.SegmentKey{Kind: store.RunSegment, Time: hour, Part: p.part}, err
		}
	}
	return nil, store.SegmentKey{}, nil
}

func hourOf(ms int64) uint32 { return uint32(min(max(ms, 0)/msPerHour, math.MaxUint32)) }
