package boltstore

import (
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// StoredRuns returns the committed run for each ID, or nil; see [store.RunSource]. It is
// fastest for consecutive IDs. Errors: [ErrCorrupt], [ErrClosed].
func (s *Store) StoredRuns(ids []store.RunID) ([]*store.Run, error) {
	runs := make([]*store.Run, 0, len(ids))
	for chunk := range slices.Chunk(ids, chunkRows) {
		err := s.view(func(tx *bbolt.Tx) error {
			f := runFinder{tx: tx, files: s.files, live: tx.Bucket([]byte(runsBucket)).Cursor()}
			for i := range chunk {
				r, err := f.find(&chunk[i])
				if err != nil {
					return err
				}
				runs = append(runs, r)
			}
			return nil
		})
		if err != nil {
			return runs, err
		}
	}
	return runs, nil
}

// A runFinder looks up stored runs by ID. When a run finishes, it moves from the bucket
// of unfinished runs to a bucket of finished runs. A runFinder searches both in one
// transaction, so it cannot miss a run that is moving between them.
type runFinder struct {
	tx         *bbolt.Tx
	files      *sealedDir
	live       *bbolt.Cursor
	block      []encodedRun // the last block of live runs read
	reader     runReader
	prefetcher filePrefetcher
}

// find looks for a run among the unfinished runs, then in the history. It may return nil.
func (f *runFinder) find(id *store.RunID) (r *store.Run, err error) {
	at, found := searchRun(f.block, id[:])
	if !found {
		if key, row := seekAtOrBefore(f.live, id[:]); key != nil {
			f.prefetcher.visit(row)
			if f.block, err = decodeBlock(f.block[:0], runsBucket, key, row); err != nil {
				return nil, err
			}
			at, found = searchRun(f.block, id[:])
		}
	}
	if found {
		return f.reader.read(runsBucket, &f.block[at])
	}
	r, _, err = f.files.findFinishedRun(f.tx, *id)
	return r, err
}
