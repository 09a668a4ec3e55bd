//go:build unix

package disk_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/escapement-go/scheduler/internal/disk"
)

func TestCloseDeleted_ShrinksOnlyFilesWithoutName(t *testing.T) {
	const size = 40 << 20
	for name, tt := range map[string]struct {
		linked      bool
		interrupted error
		want        int64
	}{
		"deleted":     {want: 8 << 20},
		"hard link":   {linked: true, want: size},
		"interrupted": {interrupted: context.Canceled, want: size},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "file")
			f, err := os.Create(path)
			if err != nil {
				t.Fatal(err)
			}
			observer, err := os.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer observer.Close()
			if tt.linked {
				err = os.Link(path, path+".copy")
			}
			if err := errors.Join(err, f.Truncate(size), os.Remove(path)); err != nil {
				t.Fatal(err)
			}

			disk.CloseDeleted(f, func() error { return tt.interrupted })

			if info, err := observer.Stat(); err != nil || info.Size() != tt.want {
				t.Errorf("got %v, %v; want %d bytes", info, err, tt.want)
			}
			if err := f.Close(); !errors.Is(err, os.ErrClosed) {
				t.Errorf("second Close: got %v, want ErrClosed", err)
			}
		})
	}
}
