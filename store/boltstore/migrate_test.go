package boltstore_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tinylib/msgp/msgp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

const legacyHistory = "testdata/a39920b/history.zip"

var legacyHistories = flag.String("legacy", legacyHistory, "glob of archives written by testdata/a39920b/generate.go")

func legacyFile(t *testing.T, archive, name string) []byte {
	t.Helper()
	prereq.Fixtures(t)
	z, err := zip.OpenReader(archive)
	noError(t, err)
	defer z.Close()
	data, err := fs.ReadFile(z, name)
	noError(t, err)
	return data
}

// dirWith returns a data directory that contains the given database.
func dirWith(t *testing.T, db []byte) string {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, stateFile(dir), db, int64(len(db)))
	return dir
}

// replayLegacy applies the part of the log that s lacks, checks each result
// against that of a39920b, and finishes the migration.
func replayLegacy(t *testing.T, s *boltstore.Store, log []byte) *store.State {
	t.Helper()
	img, err := s.Image()
	noError(t, err)
	state := store.NewState()
	noError(t, state.Load(img))

	for index := uint64(1); len(log) > 0; index++ {
		var data []byte
		data, log, err = msgp.ReadBytesBytes(log, nil)
		noError(t, err)
		b, err := store.DecodeBatch(data)
		noError(t, err)

		got, _ := state.Apply(index, 1, b)
		for i, c := range b.Commands {
			var want store.Result
			log, err = want.UnmarshalMsg(log)
			noError(t, err)
			if index > img.Meta.Index && fmt.Sprint(got[i]) != fmt.Sprint(want) {
				t.Fatalf("entry %d, kind %d: got %+v, want %+v", index, c.Kind, got[i], want)
			}
		}
	}

	m := state.Meta()
	state.Apply(m.Index+1, 2, m.Legacy.FinalEntry(m))
	f := state.TakeFlush()
	noError(t, s.Commit(f, nil))
	state.Flushed(f)
	return state
}

// historyRows lists the stored history, without the two fields that only
// replayed rows are guaranteed to have.
func historyRows(t *testing.T, s *boltstore.Store, schedules uint64) (rows []string) {
	t.Helper()
	for r, err := range s.Runs(t.Context(), &store.Query{States: store.Final}) {
		noError(t, err)
		rows = append(rows, encoded(t, r))
	}
	for n := range schedules + 1 {
		for tick, err := range s.Ticks(n, math.MinInt64, math.MaxInt64, false) {
			noError(t, err)
			tick.Index = 0
			rows = append(rows, fmt.Sprint(tick))
		}
		for v, err := range s.Versions(n) {
			noError(t, err)
			row, err := v.MarshalMsg(nil)
			noError(t, err)
			rows = append(rows, string(row))
		}
	}
	for row, err := range s.Events(0) {
		noError(t, err)
		for e, err := range store.UnpackEvents(row) {
			noError(t, err)
			e.Task = ""
			rows = append(rows, fmt.Sprint(e))
		}
	}
	return rows
}

// Cluster members have flushed different prefixes of the log. They must all
// reach the state that a39920b computed.
func TestLongMigration_ResultIsIndependentOfFlushedPrefix(t *testing.T) {
	prereq.Fixtures(t)
	archives, _ := filepath.Glob(*legacyHistories)
	if len(archives) == 0 {
		t.Fatalf("nothing matches %s", *legacyHistories)
	}
	for _, archive := range archives {
		t.Run(filepath.Base(archive), func(t *testing.T) {
			var want []string
			for _, name := range []string{"full.db", "half.db", "empty.db"} {
				s, err := boltstore.Open(dirWith(t, legacyFile(t, archive, name)), boltstore.Options{}) // retains the whole journal
				noError(t, err)
				t.Cleanup(func() { noError(t, s.Close()) })
				state := replayLegacy(t, s, legacyFile(t, archive, "log"))
				checkMigrated(t, s, state)

				got := append(historyRows(t, s, state.Meta().Schedule), fmt.Sprint("digest ", state.Digest()), readAll(t, s, nil)["live"])
				if want == nil {
					want = got
				} else if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("-full.db +%s:\n%s", name, diff)
				}
			}
		})
	}
}

// checkMigrated checks the invariants that level 1 relies on and a39920b lacks.
func checkMigrated(t *testing.T, s *boltstore.Store, state *store.State) {
	t.Helper()
	for r := range state.LiveRuns() {
		if r.Spec.Retry.Attempts > store.Unlimited || r.Attempt > 0 && r.More != nil && r.More.ExpireAt != 0 {
			t.Errorf("run %v was not converted: %+v, %+v", r.ID, r.Spec, r.More)
		}
		if r.More == nil || r.More.Home == 0 {
			continue
		}
		if stale, _, err := s.FinalRun(r.ID); stale != nil || err != nil {
			t.Errorf("retried run %v is still in the history (error %v)", r.ID, err)
		}
	}
	for ref := range state.Schedules() {
		sc := ref.Schedule()
		for _, w := range sc.Waiting {
			if w.Kind.OfRun() && state.LiveRun(w.Run) == nil {
				t.Errorf("schedule %s: %+v has no run", sc.ID, w)
			}
		}
		for _, id := range sc.Live {
			if state.LiveRun(id) == nil {
				t.Errorf("schedule %s: run %v is not live", sc.ID, id)
			}
		}
	}
}

func TestMigration_RestoresLegacyBackup(t *testing.T) {
	db := legacyFile(t, legacyHistory, "half.db")
	s := mustOpen(t, t.TempDir())
	noError(t, s.Restore(bytes.NewReader(db)))
	if diff := cmp.Diff(readAll(t, mustOpen(t, dirWith(t, db)), nil), readAll(t, s, nil)); diff != "" {
		t.Errorf("-opened +restored:\n%s", diff)
	}
}

func TestMigration_RejectsCorruptRowsAndKeepsFile(t *testing.T) {
	for _, bucket := range []string{"runs", "schedules", "tasks"} {
		dir := dirWith(t, legacyFile(t, legacyHistory, "half.db"))
		editDatabase(t, dir, func(tx *bbolt.Tx) error {
			b := tx.Bucket([]byte(bucket))
			key, row := b.Cursor().First()
			row = bytes.Clone(row)
			row[len(row)-1] ^= 1
			return b.Put(key, boltstore.Reseal(key, row)) // only the bucket's sum reveals it
		})

		before := mustRead(t, stateFile(dir))
		if _, err := boltstore.Open(dir, boltstore.Options{}); !errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("%s: got %v, want ErrCorrupt", bucket, err)
		}
		if !bytes.Equal(before, mustRead(t, stateFile(dir))) {
			t.Errorf("%s: the database changed", bucket)
		}
	}
}

func TestOpen_ChecksVersionBeforeLayout(t *testing.T) {
	// The index has a type that this build cannot decode.
	meta, err := msgp.AppendIntf(nil, map[string]any{"i": "text", "f": uint16(store.FormatLevel + 1)})
	noError(t, err)

	for key, body := range map[string][]byte{"format": {3, 0}, "state": meta} {
		dir := t.TempDir()
		noError(t, mustOpen(t, dir).Close())
		breakRow(t, dir, key, 1, body)
		editDatabase(t, dir, func(tx *bbolt.Tx) error { return tx.DeleteBucket([]byte("runs")) })
		if _, err := boltstore.Open(dir, boltstore.Options{}); !errors.Is(err, boltstore.ErrNewer) || errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("newer %s row: got %v, want ErrNewer", key, err)
		}
	}
}

func TestRestore_RejectsNewerBackupVersion(t *testing.T) {
	backup := bytes.Replace(legacyFile(t, legacyHistory, "empty.db"), []byte("escapement copy\x01"), []byte("escapement copy\x03"), 1)
	if err := mustOpen(t, t.TempDir()).Restore(bytes.NewReader(backup)); !errors.Is(err, boltstore.ErrNewer) {
		t.Errorf("got %v, want ErrNewer", err)
	}
}
