package disk_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/escapement-go/scheduler/internal/disk"
)

func TestReplace_IsAllOrNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	path := filepath.Join(dir, "file")
	wantOnly := func(want string) {
		t.Helper()
		if got, err := os.ReadFile(path); string(got) != want {
			t.Errorf("file holds %q (%v), want %q", got, err, want)
		}
		if files := disk.Glob(dir, "*"); len(files) != 1 {
			t.Errorf("got files %q, want one", files)
		}
	}

	err := errors.Join(
		disk.MkdirAll(dir),
		disk.Replace(path, []byte("first")),
		os.WriteFile(path+disk.TempSuffix, []byte("left by a crash"), 0o600),
		disk.Replace(path, []byte("second")),
	)
	if err != nil {
		t.Fatal(err)
	}
	wantOnly("second")

	failure := errors.New("interrupted")
	err = disk.ReplaceVia(path, path+".part", func(f *os.File) error {
		_, err := f.WriteString("thi")
		return errors.Join(err, failure)
	})
	if !errors.Is(err, failure) {
		t.Errorf("got %v, want the writer's error", err)
	}
	wantOnly("second")

	if err := disk.MkdirAll(path); err == nil {
		t.Error("MkdirAll accepted a regular file")
	}
}
