package recovery_test

import (
	"crypto/sha256"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

var echoHandler = scheduler.WithHandler(apitest.Echo, apitest.Echoes)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, want string, got ...string) {
	t.Helper()
	if !strings.Contains(strings.Join(got, "\n"), want) {
		t.Errorf("got %q, want it to contain %q", got, want)
	}
}

func start(t *testing.T, dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	return apitest.Start(t, append(opts, echoHandler, apitest.TinyRunCache, scheduler.WithDataDir(dir))...)
}

// enqueue adds n runs that stay pending.
func enqueue(t *testing.T, s *scheduler.Scheduler, n int) {
	t.Helper()
	for range n {
		apitest.Enqueue(t, s, apitest.Echo, "pending input", scheduler.In(1000*time.Hour))
	}
}

// wantRuns checks the number of runs, and that their inputs survived eviction.
func wantRuns(t *testing.T, s *scheduler.Scheduler, want int) {
	t.Helper()
	runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))
	if len(runs) != want {
		t.Errorf("got %d runs, want %d", len(runs), want)
	}
	for _, r := range runs {
		wantText(t, " input", string(r.Input))
	}
}

// watchFiles returns a function that fails the test if a file in dir has changed.
func watchFiles(t *testing.T, dir string) (check func()) {
	t.Helper()
	hash := func() map[string][32]byte {
		sums := make(map[string][32]byte)
		noError(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			data, _ := os.ReadFile(path) // empty for a directory
			sums[path] = sha256.Sum256(data)
			return err
		}))
		return sums
	}
	before := hash()
	return func() {
		if !maps.Equal(before, hash()) {
			t.Errorf("%s was modified", dir)
		}
	}
}

// replaceInFiles replaces text in the files that match a pattern.
func replaceInFiles(t *testing.T, pattern, old, replacement string) {
	t.Helper()
	for _, path := range glob(t, pattern) {
		data, err := os.ReadFile(path)
		noError(t, err)
		noError(t, os.WriteFile(path, []byte(strings.ReplaceAll(string(data), old, replacement)), 0o600))
	}
}

func glob(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if len(paths) == 0 {
		t.Fatalf("nothing matches %s: %v", pattern, err)
	}
	return paths
}
