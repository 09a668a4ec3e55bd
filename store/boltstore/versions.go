package boltstore

import (
	"bytes"
	"iter"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// Versions yields the retained versions of the schedule with the given Number,
// oldest first, from one transaction. Errors: [ErrCorrupt], [ErrClosed].
func (s *Store) Versions(schedule uint64) iter.Seq2[*store.ScheduleVersion, error] {
	return func(yield func(*store.ScheduleVersion, error) bool) {
		var rows []*store.ScheduleVersion
		prefix := numberKey(schedule)

		err := s.view(func(tx *bbolt.Tx) error {
			b := tx.Bucket([]byte(versionsBucket))
			if err := checkNeighbors(b, versionsBucket, prefix, numberKey(schedule+1)); err != nil {
				return err
			}

			c := b.Cursor()
			for k, row := c.Seek(prefix); bytes.HasPrefix(k, prefix); k, row = c.Next() {
				v, err := decodeRow[store.ScheduleVersion](versionsBucket, k, row)
				if err != nil {
					return err
				}
				rows = append(rows, v)
			}
			return nil
		})
		if err != nil {
			yield(nil, err)
			return
		}

		for _, v := range rows {
			if !yield(v, nil) {
				return
			}
		}
	}
}
