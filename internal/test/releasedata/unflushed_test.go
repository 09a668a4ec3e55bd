package releasedata_test

import (
	"archive/zip"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// writeEmptyDatabase gives dir the database of an a39920b node that was killed
// before its first flush.
func writeEmptyDatabase(t *testing.T, dir string) {
	t.Helper()
	z, err := zip.OpenReader("../../../store/boltstore/testdata/a39920b/history.zip")
	noError(t, err)
	defer z.Close()
	db, err := fs.ReadFile(z, "empty.db")
	noError(t, err)
	noError(t, os.WriteFile(filepath.Join(dir, "state.db"), db, 0o600))
}

func TestMigration_ReplaysWholeLogIntoEmptyDatabase(t *testing.T) {
	dir, written := extract(t, "a39920b", "killed-early")
	dir = filepath.Join(dir, "data")
	writeEmptyDatabase(t, dir)

	synctest.Test(t, func(t *testing.T) {
		a := &app{written: written, resume: make(chan struct{})}
		s := apitest.Start(t, append(a.options(time.Second), scheduler.WithDataDir(dir))...)
		a.checkContent(t, s)
		a.finishWork(t, s)
	})
}

func TestMigration_EmptyDatabaseWithoutLogIsNewNode(t *testing.T) {
	dir := t.TempDir()
	writeEmptyDatabase(t, dir)

	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(echo, apitest.Echoes))
		_, err := apitest.Enqueue(t, s, echo, "hello").Wait(t.Context())
		noError(t, err)
	})
}

// A kill after Start can leave the converted database, which still expects entries
// of a39920b, next to a log that continues with the final entry and new ones.
func TestLongMigration_ResumesAfterKill(t *testing.T) {
	dir, written := extract(t, "a39920b", "killed")
	dir = filepath.Join(dir, "data")

	synctest.Test(t, func(t *testing.T) {
		a := &app{written: written, resume: make(chan struct{})}
		s := apitest.Start(t, apitest.Quiet, apitest.WithClock(apitest.ClockAt(written.Taken)), scheduler.WithDataDir(dir))
		killed := apitest.CrashCopy(t, dir)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, append(a.options(time.Second), scheduler.WithDataDir(killed), apitest.TinyRunCache)...)
		a.checkContent(t, s)
		a.finishWork(t, s)
	})
}
