package disk_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
)

// newFile creates a database with branch pages, a nested bucket and an overflow page.
func newFile(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "test.db")
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoFreelistSync: true})
	if err != nil {
		t.Fatal(err)
	}
	for part := range 4 {
		err = errors.Join(err, db.Update(func(tx *bbolt.Tx) error {
			many, err := tx.CreateBucketIfNotExists([]byte("many"))
			if err != nil {
				return err
			}
			for i := range 200 {
				err = errors.Join(err, many.Put(fmt.Appendf(nil, "%d-%04d", part, i), make([]byte, 100)))
			}
			inner, inErr := many.CreateBucketIfNotExists([]byte("inner"))
			if inErr != nil {
				return inErr
			}
			return errors.Join(err, inner.Put(fmt.Appendf(nil, "%d", part), []byte("x")))
		}))
	}
	err = errors.Join(err, db.Update(func(tx *bbolt.Tx) error {
		b, err := tx.CreateBucket([]byte("large"))
		if err != nil {
			return err
		}
		return b.Put([]byte("k"), make([]byte, 20_000))
	}), db.Close())
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func check(t *testing.T, path string) (disk.BoltFileSummary, error) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	return disk.CheckBolt(f, nil)
}

// change flips a bit in the file.
func change(t *testing.T, path string, at int64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var b [1]byte
	if _, err := f.ReadAt(b[:], at); err != nil {
		t.Fatal(err)
	}
	b[0] ^= 0x10
	if _, err := f.WriteAt(b[:], at); err != nil {
		t.Fatal(err)
	}
}

func TestCheckBolt_CountsRows(t *testing.T) {
	got, err := check(t, newFile(t))
	want := disk.BoltFileSummary{Rows: map[string]uint64{"many": 800, "many/inner": 4, "large": 1}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("check: %v, (-want +got)\n%s", err, diff)
	}
}

func TestCheckBolt_DetectsLostMetaPage(t *testing.T) {
	size := int64(os.Getpagesize())
	for _, meta := range []int64{0, 1} {
		path := newFile(t)
		change(t, path, meta*size+16+40)
		if got, err := check(t, path); err != nil || !got.Behind {
			t.Errorf("meta page %d unreadable: got %+v, %v, want it to be behind", meta, got, err)
		}
		change(t, path, (1-meta)*size+16+40)
		var damage *disk.CorruptError
		if got, err := check(t, path); !errors.As(err, &damage) {
			t.Errorf("both meta pages unreadable: got %+v, %v, want a CorruptError", got, err)
		}
	}
}

func TestLongCheckBolt_AcceptsOnlyReadableFiles(t *testing.T) {
	path := newFile(t)
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for at := 0; at < len(content); at += 1021 {
		bad := filepath.Join(t.TempDir(), "bad.db")
		harmed := append([]byte(nil), content...)
		harmed[at] ^= 1 << (at % 8)
		if at%3 == 0 {
			harmed = harmed[:at]
		}
		if err := os.WriteFile(bad, harmed, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := check(t, bad); err != nil {
			found++
			continue
		}
		db, err := bbolt.Open(bad, 0o600, &bbolt.Options{NoFreelistSync: true}) // panics on corruption
		if err != nil {
			t.Errorf("accepted a change at %d, but bbolt failed: %v", at, err)
			continue
		}
		err = db.View(func(tx *bbolt.Tx) error {
			return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error {
				return b.ForEach(func(_, _ []byte) error { return nil })
			})
		})
		if err := errors.Join(err, db.Close()); err != nil {
			t.Errorf("accepted a change at %d, but bbolt failed: %v", at, err)
		}
	}
	if found == 0 {
		t.Error("no corruption was detected")
	}
}

func TestCheckBolt_RejectsOtherFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "text")
	if err := os.WriteFile(path, []byte(strings.Repeat("text", 10_000)), 0o600); err != nil {
		t.Fatal(err)
	}
	var damage *disk.CorruptError
	if _, err := check(t, path); !errors.As(err, &damage) {
		t.Errorf("check: got %v, want a CorruptError", err)
	}
}

func TestLock_IsExclusive(t *testing.T) {
	path := newFile(t)
	one, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer one.Close()
	two, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer two.Close()
	if err := disk.Lock(one); err != nil {
		t.Fatal(err)
	}
	switch err := disk.Lock(two); {
	case err == nil:
		t.Skip("on this system bbolt alone locks")
	case !errors.Is(err, disk.ErrLocked):
		t.Errorf("second lock: got %v, want %v", err, disk.ErrLocked)
	}
	if err := errors.Join(disk.Unlock(one), disk.Lock(two)); err != nil {
		t.Errorf("lock once it is free: %v", err)
	}
}

func TestCheckBolt_ReadErrorIsNotCorruption(t *testing.T) {
	unreadable, err := os.OpenFile(filepath.Join(t.TempDir(), "db"), os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer unreadable.Close()

	_, err = disk.CheckBolt(unreadable, nil)
	if _, ok := errors.AsType[*os.PathError](err); !ok {
		t.Errorf("got %v, want the error of the read", err)
	}
}
