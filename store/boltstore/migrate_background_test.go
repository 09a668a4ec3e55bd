package boltstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// convertAll completes a migration, and calls after when a step has been committed.
func convertAll(t *testing.T, s *boltstore.Store, after func()) {
	t.Helper()
	for {
		converted, err := s.ConvertStep(t.Context())
		if noError(t, err); !converted {
			return
		}
		after()
	}
}

// layoutOf returns the version of the layout of the database in a closed store or a backup.
func layoutOf(t *testing.T, file []byte) (version byte) {
	t.Helper()
	editDatabase(t, dirWith(t, file), func(tx *bbolt.Tx) error {
		version = tx.Bucket([]byte("meta")).Get([]byte("format"))[5]
		return nil
	})
	return version
}

// answers returns the store's content, and the results of queries that use the filters
// and summaries that legacy blocks lack.
func answers(t *testing.T, s *boltstore.Store) content {
	t.Helper()
	var ids []store.RunID
	var task string
	for r, err := range s.Runs(t.Context(), &store.Query{}) {
		noError(t, err)
		ids, task = append(ids, r.ID), r.Spec.Task
	}
	c := readAll(t, s, ids)
	c["stats"] = fmt.Sprint(s.Stats().LiveRuns, s.Stats().FinalRuns, len(ids))

	for i, q := range []*store.Query{{}, {States: store.Final}, {Tasks: []string{task}}, {Took: 1}, {Retrying: true}} {
		counts, err := s.Count(t.Context(), q, store.ByState|store.ByTask, nil)
		noError(t, err)
		groups := make(map[string]int64)
		for group, n := range counts {
			groups[fmt.Sprint(group)] = n.N
		}
		c[fmt.Sprint("count ", i)] = fmt.Sprint(groups)
	}
	return c
}

func TestLongMigration_AnswersAlikeAtEveryStep(t *testing.T) {
	shrinkThresholds(t)
	dir := dirWith(t, legacyFile(t, legacyHistory, "half.db"))
	s := openDeferring(t, dir)
	want, steps := answers(t, s), 0

	// These come from a migration that rewrote every row before the first read.
	for part, hash := range map[string]string{"final": "47 rows deea9a121c411052", "journal": "309 rows d8fa0afafded8b4d", "ticks": "10 rows 77f381ac7a149d0e"} {
		if want[part] != hash {
			t.Errorf("%s: got %s, want %s", part, want[part], hash)
		}
	}

	noError(t, s.FinishChecks(t.Context()))
	convertAll(t, s, func() {
		if steps++; steps%4 == 0 {
			noError(t, s.Purge(t.Context()))
		}
		if diff := cmp.Diff(want, answers(t, s)); diff != "" {
			t.Fatalf("after step %d (-want +got):\n%s", steps, diff)
		}
	})
	noError(t, errors.Join(s.Verify(t.Context()), s.Close()))
	if got := layoutOf(t, mustRead(t, stateFile(dir))); got != 1 || steps < 5 || countLegacyBlocks(t, dir) > 0 {
		t.Errorf("got layout %d after %d steps, want 1 after several, and no legacy block", got, steps)
	}
}

func countLegacyBlocks(t *testing.T, dir string) (n int) {
	t.Helper()
	editDatabase(t, dir, func(tx *bbolt.Tx) error {
		n = boltstore.CountLegacyBlocks(tx)
		return nil
	})
	return n
}

func TestMigration_OpenLeavesRunsInPlace(t *testing.T) {
	dir := dirWith(t, legacyFile(t, legacyHistory, "full.db"))
	before := countLegacyBlocks(t, dir)
	noError(t, mustOpen(t, dir).Close())
	if got := countLegacyBlocks(t, dir); got < before/2 || got == 0 {
		t.Errorf("got %d legacy blocks of %d, want all but those of retried runs", got, before)
	}
	if got := layoutOf(t, mustRead(t, stateFile(dir))); got != 2 {
		t.Errorf("got layout %d, want 2, which earlier releases reject", got)
	}
}

func TestLongMigration_BackupSuitsTheClusterLevel(t *testing.T) {
	for level, layout := range map[uint16]byte{store.Level2: 1, store.FormatLevel: 2} {
		s := mustOpen(t, dirWith(t, legacyFile(t, legacyHistory, "half.db")))
		raiseLevel(t, s, level)
		backup, restored := mustBackup(t, s), mustOpen(t, t.TempDir())
		noError(t, restored.Restore(bytes.NewReader(backup)))
		if got := layoutOf(t, backup); got != layout || layout == 1 && countLegacyBlocks(t, dirWith(t, backup)) > 0 {
			t.Errorf("level %d: got layout %d, want %d, and legacy blocks only in layout 2", level, got, layout)
		}
		convertAll(t, restored, func() {})
		if diff := cmp.Diff(answers(t, s), answers(t, restored)); diff != "" {
			t.Errorf("level %d (-source +restored):\n%s", level, diff)
		}
	}
}

func raiseLevel(t *testing.T, s *boltstore.Store, level uint16) {
	t.Helper()
	img, err := s.Image()
	noError(t, err)
	f := &store.Flush{Meta: img.Meta}
	f.Meta.Index++
	f.Meta.Level, f.Meta.Format, f.Meta.Legacy = level, level, nil
	mustCommit(t, s, f)
}

func TestLongMigration_MaintainSealsAndConverts(t *testing.T) {
	shrinkThresholds(t)
	synctest.Test(t, func(t *testing.T) {
		dir := dirWith(t, legacyFile(t, legacyHistory, "full.db"))
		s := openDeferring(t, dir)
		raiseLevel(t, s, store.FormatLevel)
		want := answers(t, s)

		go s.Maintain(t.Context(), func(err error) { t.Error(err) })
		time.Sleep(time.Minute)
		if diff := cmp.Diff(want, answers(t, s)); diff != "" {
			t.Errorf("-before +after:\n%s", diff)
		}
		noError(t, errors.Join(s.Verify(t.Context()), s.Close()))
		sealed, _ := os.ReadDir(filepath.Join(dir, "history"))
		if got := layoutOf(t, mustRead(t, stateFile(dir))); got != 1 || len(sealed) == 0 {
			t.Errorf("got layout %d and %d sealed files, want 1 and some", got, len(sealed))
		}
	})
}

// The first release kept the row from before a retry if the run finished in another part.
func TestLongMigration_DeletesOutdatedRowInEarlierPart(t *testing.T) {
	db := legacyFile(t, legacyHistory, "full.db")
	want := answers(t, mustOpen(t, dirWith(t, db)))["stats"]

	dir := dirWith(t, db)
	var retried *store.Run
	var part store.SegmentKey
	editDatabase(t, dir, func(tx *bbolt.Tx) (err error) {
		retried, part, err = boltstore.RetryIntoNextPart(tx)
		return err
	})
	s := mustOpen(t, dir)
	if got := answers(t, s)["stats"]; got != want {
		t.Errorf("got live, finished and listed runs %s, want %s", got, want)
	}
	if _, at, err := s.FinalRun(retried.ID); at != part || err != nil {
		t.Errorf("got the run in %v (error %v), want %v", at, err, part)
	}
}

func TestMigration_KeepsCorruptBlockAndConvertsTheRest(t *testing.T) {
	dir := dirWith(t, legacyFile(t, legacyHistory, "half.db"))
	noError(t, mustOpen(t, dir).Close())
	var corrupt []byte
	editDatabase(t, dir, func(tx *bbolt.Tx) error {
		history := tx.Bucket([]byte("history"))
		name, _ := history.Cursor().First()
		key, row := history.Bucket(name).Cursor().Last()
		corrupt = bytes.Clone(row)
		corrupt[len(row)/2] ^= 1
		return history.Bucket(name).Put(key, corrupt)
	})

	s := mustOpen(t, dir)
	want := readAll(t, s, nil)
	convertAll(t, s, func() {})
	if diff := cmp.Diff(want, readAll(t, s, nil)); diff != "" || want["final"] != "corrupt" {
		t.Errorf("got finished runs %q, want corrupt; -before +after:\n%s", want["final"], diff)
	}
	if err := s.Verify(t.Context()); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("Verify: got %v, want ErrCorrupt", err)
	}
	if !bytes.Contains(mustBackup(t, s), corrupt) {
		t.Error("the corrupt block is gone")
	}
}
