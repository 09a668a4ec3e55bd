package boltstore_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/store"
)

func TestFormat1_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level1) }
func TestFormat2_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level2) }
func TestFormat3_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level3) }
func TestFormat4_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level4) }
func TestFormat5_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level5) }
func TestFormat6_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level6) }
func TestFormat7_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level7) }
func TestFormat8_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level8) }
func TestFormat9_DatabaseMatchesGolden(t *testing.T)  { checkGolden(t, store.Level9) }
func TestFormat10_DatabaseMatchesGolden(t *testing.T) { checkGolden(t, store.Level10) }

// checkGolden opens a state.db with rows of every kind and verifies its content. With
// -update it first writes the database, unless the level is frozen.
func checkGolden(t *testing.T, level int) {
	t.Helper()
	prereq.Fixtures(t)
	files := filepath.Join("testdata", fmt.Sprintf("format%d", level))
	if golden.UpdatesLevel(level) {
		writeGolden(t, files)
	}

	dir := t.TempDir()
	unzip(t, filepath.Join(files, "state.db.gz"), stateFile(dir))
	var want content
	noError(t, json.Unmarshal(mustRead(t, filepath.Join(files, "content.json")), &want))
	s := mustOpen(t, dir)
	if diff := cmp.Diff(want, readAll(t, s, nil)); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
	if err := s.Commit(flushOf(1_000_000, 1, 10, 10), nil); err != nil {
		t.Errorf("Commit: %v", err)
	}
}

func writeGolden(t *testing.T, files string) {
	t.Helper()
	dir := t.TempDir()
	s := mustOpen(t, dir)
	populate(t, s, 1, 90, func(uint64) {})
	text, err := json.MarshalIndent(readAll(t, s, nil), "", "\t")
	if err != nil {
		t.Fatal(err)
	}
	noError(t, s.Close())
	noError(t, os.WriteFile(filepath.Join(files, "content.json"), append(text, '\n'), 0o644))
	f, err := os.Create(filepath.Join(files, "state.db.gz"))
	if err != nil {
		t.Fatal(err)
	}
	w := gzip.NewWriter(f)
	if _, err := w.Write(trimZeroPages(mustRead(t, stateFile(dir)))); err != nil {
		t.Fatal(err)
	}
	noError(t, w.Close())
	noError(t, f.Close())
}

func unzip(t *testing.T, from, to string) {
	t.Helper()
	f, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	// Restore the trailing zero pages that were stripped.
	writeFile(t, to, b, int64(len(b))+64*pageSize)
}

func TestImage_ReadsRunsWithEitherMapHeader(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	f := emptyFlush(1)
	small := benchRun(1, benchSpec, nil, false)
	large := benchRun(2, benchSpec, []byte("input"), true) // too many fields for a fixmap
	large.State, large.Clock = store.Scheduled, store.Wall
	large.Failures, large.Crashes, large.Interrupts, large.Snoozes = 1, 2, 3, 4
	put := make(map[store.RunID]*store.Run)
	for _, r := range []*store.Run{small, large} {
		addLive(f, r)
		put[r.ID] = r
	}
	mustCommit(t, s, f)
	img, err := s.Image()
	if err != nil {
		t.Fatal(err)
	}
	n := 0
	err = img.Runs(func(r *store.Run) error {
		n++
		if encoded(t, r) != encoded(t, put[r.ID]) {
			t.Errorf("run %v: %+v, want %+v", r.ID, r, put[r.ID])
		}
		return nil
	})
	if err != nil || n != 2 {
		t.Errorf("%d runs, %v", n, err)
	}
}

// The golden file is a backup of the same order book. It is frozen.
func TestFormat3_SealedBackupMatchesGolden(t *testing.T) {
	prereq.Fixtures(t)
	file := filepath.Join("testdata", "format3", "sealed.backup.gz")
	b := newOrderBook(t, t.TempDir())
	b.sealFile(1, 200, 2)
	b.sealFile(2, 200, 2)
	b.retry(7)
	b.finish(200, 210, 1)

	r, err := gzip.NewReader(bytes.NewReader(mustRead(t, file)))
	noError(t, err)
	s := mustOpen(t, t.TempDir())
	noError(t, s.Restore(r))
	b.check(s)

	// The hashes of the index are part of the format too.
	q := store.Query{Tasks: []string{benchSpec.Task}, Key: "customer-42", Unique: "invoice-42", Meta: []store.Pair{{Key: "order", Value: "42"}}}
	if n := (&dayFixture{T: t}).count(s, q); n != 1 {
		t.Errorf("found %d runs by the index, want 1", n)
	}
}
