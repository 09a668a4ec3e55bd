package boltstore_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// bbolt finds a page in its parent by the page's first key. Rewriting a page in
// which that key is corrupt would leave the parent pointing to a freed page.
func TestRepairRuns_CorruptKeyDoesNotBreakPageTree(t *testing.T) {
	f, spec := emptyFlush(1), sharedSpec(t)
	for n := range uint64(8) {
		addLive(f, benchRun(1000*(n+1), spec, make([]byte, 20<<10), false)) // one block each
	}
	rebuild := func(after, before store.RunID, _ []byte) (runs []*store.Run, _ error) {
		for _, c := range f.Runs {
			if after.Compare(c.ID) < 0 && c.ID.Compare(before) < 0 {
				runs = append(runs, c.Run)
			}
		}
		return runs, nil
	}

	for i, c := range f.Runs[2:4] { // the first and second block of a page
		dir := t.TempDir()
		s := mustOpen(t, dir)
		mustCommit(t, s, f)
		data := mustRead(t, stateFile(dir))
		at := bytes.LastIndex(data[:bytes.LastIndex(data, c.ID[:])], c.ID[:]) // the key precedes the block, which repeats it
		setKey := func(key store.RunID) {
			file, err := os.OpenFile(stateFile(dir), os.O_WRONLY, 0)
			noError(t, err)
			_, err = file.WriteAt(key[:], int64(at))
			noError(t, errors.Join(err, file.Close()))
		}
		corrupt := c.ID
		corrupt[len(corrupt)-1]++
		setKey(corrupt)

		err := s.RepairRuns(store.ErrCorrupt, 1, rebuild)
		if errors.Is(err, store.ErrCorrupt) {
			setKey(c.ID) // a rejected repair must have changed nothing
		}
		if _, _, backupErr := s.Backup(io.Discard); backupErr != nil {
			t.Errorf("block %d: RepairRuns returned %v, and then Backup failed: %v", i, err, backupErr)
		}
	}
}

func TestRepairRuns_AcceptsIntactFile(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	populate(t, s, 1, 100, func(index uint64) { noError(t, s.RepairRuns(store.ErrCorrupt, index, nil)) })
}
