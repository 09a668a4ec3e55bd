package disk_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/escapement-go/scheduler/internal/disk"
)

func TestGlob_DirectoryIsLiteral(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"data1", "data[1]", "data["} {
		dir := filepath.Join(root, name)
		if err := os.CopyFS(dir, fstest.MapFS{"a.tmp": {}, "state.db": {}}); err != nil {
			t.Fatal(err)
		}
		if got, want := disk.Glob(dir, "*.tmp"), []string{filepath.Join(dir, "a.tmp")}; !slices.Equal(got, want) {
			t.Errorf("Glob(%q) = %q, want %q", name, got, want)
		}
	}
}
