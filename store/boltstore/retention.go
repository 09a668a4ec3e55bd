package boltstore

import (
	"bytes"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// retainSteps saves workflow steps from a history segment that is being deleted. keep
// selects the steps, and they are added to w.moved. A step's ID starts with the same
// timestamp as its workflow's, so only the blocks with those ID prefixes are read.
func (w *stateWriteTransaction) retainSteps(key store.SegmentKey, keep *store.Keep) error {
	// Rows moved here by an earlier drop in this flush move again.
	var movedAgain []store.ChangedRun
	w.moved = slices.DeleteFunc(w.moved, func(c store.ChangedRun) bool {
		if c.Segment == key && keep.Has(c.Run) {
			movedAgain = append(movedAgain, store.ChangedRun{ID: c.ID, Run: c.Run, Final: true, Segment: keep.To})
		}
		return c.Segment == key
	})
	w.moved = append(w.moved, movedAgain...)
	if keep == nil {
		return nil
	}

	path := segmentPath(key)
	b := bucketAt(w.tx, path)
	if b == nil {
		return nil
	}
	var prefixes [][]byte // ID prefixes of the workflows
	for id := range keep.Parents {
		prefixes = append(prefixes, bytes.Clone(id[:timeBytes]))
	}
	slices.SortFunc(prefixes, bytes.Compare)

	var reader runReader
	var runs []encodedRun
	for _, prefix := range slices.CompactFunc(prefixes, bytes.Equal) {
		c := b.Cursor()
		k, row := seekBefore(c, prefix) // the previous block may contain the prefix
		if k == nil {
			k, row = c.First()
		}

		for ; k != nil && bytes.Compare(k[:timeBytes], prefix) <= 0; k, row = c.Next() {
			var err error
			if runs, err = decodeBlock(runs[:0], path, k, row); err != nil {
				return err
			}
			for i := range runs {
				if !bytes.Equal(runs[i].id[:timeBytes], prefix) {
					continue
				}
				r, err := reader.read(path, &runs[i])
				if err != nil {
					return err
				}
				if keep.Has(r) {
					w.moved = append(w.moved, store.ChangedRun{ID: r.ID, Run: r, Final: true, Segment: keep.To})
				}
			}
		}
	}
	return nil
}

// timeBytes is the length of the timestamp in a run ID.
const timeBytes = 6

// withMoved returns the run records to write: w.moved followed by the runs argument.
// w.moved holds workflow steps rescued from deleted history segments. They come first so
// that any newer record of the same step overrides them.
func (w *stateWriteTransaction) withMoved(runs []store.ChangedRun) []store.ChangedRun {
	if len(w.moved) == 0 {
		return runs
	}
	return slices.Concat(w.moved, runs)
}
