package boltstore

import (
	"bytes"
	"errors"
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
	prefixes = slices.CompactFunc(prefixes, bytes.Equal)

	var runs []encodedRun
	for _, prefix := range prefixes {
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
			if err := w.moveSteps(path, runs, prefix, keep); err != nil {
				return err
			}
		}
	}
	return w.retainSealedSteps(path, prefixes, keep)
}

// retainSealedSteps is retainSteps for the sealed files of the segment at path.
//
// A corrupt file must neither fail the commit nor lose the steps, so it moves to the new
// segment as a whole, where it can still be repaired.
func (w *stateWriteTransaction) retainSealedSteps(path string, prefixes [][]byte, keep *store.Keep) error {
	files, err := collectSealed(sealedFilesAt(w.tx, path))
	if err != nil {
		return err
	}
	for _, f := range files {
		before := len(w.moved)
		err := w.moveSealedSteps(f, prefixes, keep)
		if errors.Is(err, ErrCorrupt) {
			moved := *f
			w.moved, moved.part = w.moved[:before], keep.To.Part
			err = w.replaceSealed(f, &moved)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (w *stateWriteTransaction) moveSealedSteps(f *sealedFile, prefixes [][]byte, keep *store.Keep) error {
	if f.steps == 0 {
		return nil
	}
	for _, prefix := range prefixes {
		low, high := store.RunID{}, lastRunKey
		copy(low[:], prefix)
		copy(high[:], prefix)
		runs, err := w.files.runsIn(f, low[:], high[:])
		if err != nil {
			return err
		}
		if err := w.moveSteps(sealedBucket, runs, prefix, keep); err != nil {
			return err
		}
	}
	return nil
}

// moveSteps adds to w.moved the runs with the given ID prefix that keep selects.
func (w *stateWriteTransaction) moveSteps(path string, runs []encodedRun, prefix []byte, keep *store.Keep) error {
	for i := range runs {
		if !bytes.HasPrefix(runs[i].id, prefix) {
			continue
		}
		r, err := w.stepReader.read(path, &runs[i])
		if err != nil {
			return err
		}
		if keep.Has(r) {
			w.moved = append(w.moved, store.ChangedRun{ID: r.ID, Run: r, Final: true, Segment: keep.To})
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
