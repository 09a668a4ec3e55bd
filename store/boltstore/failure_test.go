package boltstore_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// flushOf returns a flush of n live runs with size bytes of input each.
func flushOf(index, first, n uint64, size int) *store.Flush {
	f := emptyFlush(index)
	for i := range n {
		addLive(f, benchRun(first+i, benchSpec, bytes.Repeat([]byte{7}, size), false))
	}
	return f
}

func TestOpen_RejectsLockedDirectory(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir)
	if _, err := boltstore.Open(dir, boltstore.Options{}); !errors.Is(err, boltstore.ErrInUse) {
		t.Errorf("second Open: %v, want ErrInUse", err)
	}
	if err := s.Commit(flushOf(1, 1, 3, 10), nil); err != nil {
		t.Errorf("the first store: %v", err)
	}
	noError(t, s.Close())
	if got := mustOpen(t, dir).Stats().LiveRuns; got != 3 {
		t.Errorf("%d live runs, want 3", got)
	}
}

func TestOpen_CreatesDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	mustOpen(t, dir)
	file := filepath.Join(t.TempDir(), "file")
	writeFile(t, file, nil, 0)
	_, err := boltstore.Open(filepath.Join(file, "dir"), boltstore.Options{})
	if _, ok := errors.AsType[*os.PathError](err); !ok {
		t.Errorf("Open below a file: %v, want an *os.PathError", err)
	}
}

// breakRow overwrites a row of the meta bucket with a valid checksum.
func breakRow(t *testing.T, dir, key string, version byte, body []byte) {
	t.Helper()
	editDatabase(t, dir, func(tx *bbolt.Tx) error {
		row := append([]byte{0, 0, 0, 0, version}, body...)
		sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
		_, _ = sum.Write(append([]byte(key), row[4:]...))
		binary.LittleEndian.PutUint32(row, sum.Sum32())
		return tx.Bucket([]byte("meta")).Put([]byte(key), row)
	})
}

func TestOpen_RejectsNewerFormat(t *testing.T) {
	meta := store.Meta{Format: store.FormatLevel + 1, Index: 4}
	state, _ := meta.MarshalMsg(nil)
	for _, c := range []struct {
		what, key string
		version   byte
		body      []byte
	}{
		{"layout", "format", 1, []byte{3, 0}},
		{"row version", "state", 2, []byte("whatever")},
		{"format level", "state", 1, state},
	} {
		dir := t.TempDir()
		noError(t, mustOpen(t, dir).Close())
		breakRow(t, dir, c.key, c.version, c.body)
		_, err := boltstore.Open(dir, boltstore.Options{})
		if !errors.Is(err, boltstore.ErrNewer) || errors.Is(err, boltstore.ErrCorrupt) {
			t.Errorf("newer %s: %v, want ErrNewer", c.what, err)
		}
	}
}

func TestOpen_RejectsForeignBoltFile(t *testing.T) {
	dir := t.TempDir()
	db, err := bbolt.Open(stateFile(dir), 0o600, &bbolt.Options{Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucket([]byte("theirs"))
		return err
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := boltstore.Open(dir, boltstore.Options{}); !errors.Is(err, boltstore.ErrCorrupt) {
		t.Errorf("Open: %v, want ErrCorrupt", err)
	}
}

// addFreePages leaves size bytes of free pages in a closed database.
func addFreePages(t *testing.T, dir string, size int) {
	t.Helper()
	name := []byte("filler")
	editDatabase(t, dir, func(tx *bbolt.Tx) error {
		bucket, err := tx.CreateBucket(name)
		if err != nil {
			return err
		}
		return bucket.Put(name, make([]byte, size))
	})
	editDatabase(t, dir, func(tx *bbolt.Tx) error { return tx.DeleteBucket(name) })
}

func TestCommit_CanBeRetriedAfterWriteError(t *testing.T) {
	dir := t.TempDir()
	noError(t, mustOpen(t, dir).Close())
	// On 32 bits, a commit that grows the file would fail to remap it before it writes.
	addFreePages(t, dir, 1<<20)
	s := mustOpen(t, dir)
	noError(t, s.Commit(flushOf(1, 1, 100, 100), []byte("one")))
	was := readAll(t, s, nil)
	for round := range uint64(3) {
		s.BreakFile()
		f := flushOf(2+round, 200*(round+1), 100, 100)
		err := s.Commit(f, []byte("two"))
		var commit *boltstore.CommitError
		if !errors.As(err, &commit) || commit.Index != f.Meta.Index || !errors.Is(err, os.ErrClosed) {
			t.Fatalf("Commit to a broken file: %v, want a CommitError that wraps the cause", err)
		}
		if got := readAll(t, s, nil); !maps.Equal(got, was) {
			t.Errorf("after the failure: %v, want %v", got, was)
		}
		if err := s.Commit(f, []byte("two")); err != nil {
			t.Fatalf("repeated: %v", err)
		}
		if got := s.Stats(); got.LiveRuns != int64(100*(round+2)) || got.Index != f.Meta.Index {
			t.Errorf("Stats() = %+v", got)
		}
		was = readAll(t, s, nil)
	}
	noError(t, s.Close())
	if got := readAll(t, mustOpen(t, dir), nil); !maps.Equal(got, was) {
		t.Errorf("after a restart: %v, want %v", got, was)
	}
}

func TestCommit_CanBeRetriedAfterFullDisk(t *testing.T) {
	dir := smallDisk(t)
	s := mustOpen(t, dir)
	defer s.Close()
	mustCommit(t, s, flushOf(1, 1, 100, 100))
	filler := filepath.Join(dir, "filler")
	writeFile(t, filler, make([]byte, 3<<20), 3<<20)
	was := readAll(t, s, nil)
	f := flushOf(2, 1_000, 1_200, 1_000)
	for range 2 {
		if err := s.Commit(f, nil); !errors.Is(err, errNoSpace) {
			t.Fatalf("Commit to a full disk: %v, want ENOSPC in it", err)
		}
		if got := readAll(t, s, nil); !maps.Equal(got, was) {
			t.Errorf("after the failure: %v, want %v", got, was)
		}
	}
	noError(t, os.Remove(filler))
	if err := s.Commit(f, nil); err != nil {
		t.Fatalf("Commit after freeing space: %v", err)
	}
	if got := s.Stats().LiveRuns; got != 1_300 {
		t.Errorf("%d live runs, want 1300", got)
	}
	noError(t, s.Close())
	if got := mustOpen(t, dir).Stats().LiveRuns; got != 1_300 {
		t.Errorf("after a restart: %d live runs, want 1300", got)
	}
}

func TestRestore_FailureKeepsDatabase(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	noError(t, s.Commit(flushOf(1, 1, 100, 100), []byte("config")))
	was := readAll(t, s, nil)
	failing := errors.New("connection lost")
	err := s.Restore(&failingReader{data: make([]byte, 50_000), err: failing})
	if !errors.Is(err, failing) {
		t.Errorf("Restore: %v, want the reader's error", err)
	}
	if got := readAll(t, s, nil); !maps.Equal(got, was) {
		t.Errorf("after failed Restore: %v, want %v", got, was)
	}
	if err := s.Commit(flushOf(2, 200, 1, 1), nil); err != nil {
		t.Errorf("Commit after failed Restore: %v", err)
	}
}

func TestRestore_WithoutRenamingOpenFiles(t *testing.T) {
	boltstore.RenameLikeWindows(t)
	source, s := mustOpen(t, t.TempDir()), mustOpen(t, t.TempDir())
	noError(t, source.Commit(flushOf(1, 1, 100, 100), []byte("config")))
	var backup bytes.Buffer
	if _, _, err := source.Backup(&backup); err != nil {
		t.Fatal(err)
	}
	noError(t, s.Restore(&backup))
	if got, want := readAll(t, s, nil), readAll(t, source, nil); !maps.Equal(got, want) {
		t.Errorf("after Restore: %v, want %v", got, want)
	}
	if err := s.Commit(flushOf(2, 200, 1, 1), nil); err != nil {
		t.Errorf("Commit after Restore: %v", err)
	}
}

type failingReader struct {
	data []byte
	err  error
}

func (r *failingReader) Read(p []byte) (int, error) {
	if len(r.data) == 0 {
		return 0, r.err
	}
	n := copy(p, r.data)
	r.data = r.data[n:]
	return n, nil
}

func TestBackup_OpensAsDatabase(t *testing.T) {
	s := mustOpen(t, t.TempDir())
	ids := populate(t, s, 8, 150, func(uint64) {})
	var copied bytes.Buffer
	if _, _, err := s.Backup(&copied); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	writeFile(t, stateFile(dir), copied.Bytes(), int64(copied.Len()))
	opened := mustOpen(t, dir)
	if got, want := readAll(t, opened, ids), readAll(t, s, ids); !maps.Equal(got, want) {
		t.Errorf("backup content = %v, want %v", got, want)
	}
	if err := opened.Commit(flushOf(10_000, 1, 50, 10), nil); err != nil {
		t.Errorf("Commit: %v", err)
	}
}

// The log usually shares the disk.
func TestBackup_ReservesDiskSpace(t *testing.T) {
	dir := smallDisk(t)
	s := mustOpen(t, dir)
	populate(t, s, 1, 50, func(uint64) {})
	var whole bytes.Buffer
	if _, _, err := s.Backup(&whole); err != nil {
		t.Fatal(err)
	}
	ballast, err := os.Create(filepath.Join(dir, "ballast"))
	if err != nil {
		t.Fatal(err)
	}
	defer ballast.Close()
	written := int64(0)
	for err == nil { // until the disk is full
		var n int
		n, err = ballast.Write(make([]byte, 4096))
		written += int64(n)
	}
	if err := ballast.Truncate(written - int64(whole.Len()) - pageSize); err != nil { // the backup alone would fit
		t.Fatalf("truncate %d bytes for a backup of %d: %v", written, whole.Len(), err)
	}

	if _, _, err := s.Backup(io.Discard); !errors.Is(err, errNoSpace) {
		t.Errorf("backup: got %v, want %v", err, errNoSpace)
	}
	noError(t, ballast.Truncate(0))
	if _, _, err := s.Backup(io.Discard); err != nil {
		t.Errorf("Backup after freeing space: %v", err)
	}
}
