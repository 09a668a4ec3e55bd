package recovery_test

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/recovery"
)

// corruptInPlace changes each occurrence of text in a file that may be open.
func corruptInPlace(t *testing.T, path, text string) {
	t.Helper()
	data, err := os.ReadFile(path)
	noError(t, err)
	if !bytes.Contains(data, []byte(text)) {
		t.Fatalf("%s does not contain %q", path, text)
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	noError(t, err)
	defer f.Close()
	_, err = f.Write(bytes.ReplaceAll(data, []byte(text), []byte("X"+text[1:])))
	noError(t, err)
}

// startWithBackups returns a node with one finished and one pending run, which its
// first backup lacks. It retains two backups, a minute apart.
func startWithBackups(t *testing.T) (s *scheduler.Scheduler, stateFile, backups string) {
	dir, backups := t.TempDir(), t.TempDir()
	s = start(t, dir, scheduler.WithBackups(backups, time.Minute, 2))
	time.Sleep(time.Second)
	apitest.Enqueue(t, s, apitest.Echo, "finished input")
	enqueue(t, s, 1)
	time.Sleep(5 * time.Second)
	synctest.Wait()
	return s, filepath.Join(dir, "state.db"), backups
}

func TestWithBackups_CorruptDatabaseDoesNotReplaceUsableBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stateFile, backups := startWithBackups(t)
		noError(t, s.SetQueue(t.Context(), "corrupt-queue", scheduler.Queue{Limit: 1}))
		time.Sleep(5 * time.Second)
		synctest.Wait()
		corruptInPlace(t, stateFile, "corrupt-queue") // unlike a pending run, it is not repaired
		time.Sleep(2 * time.Minute)
		wantText(t, "`escapement verify", s.Health(t.Context()).Backup.Error)

		dir := t.TempDir()
		noError(t, scheduler.RestoreAt(dir, backups, time.Time{}, ""))
		wantRuns(t, start(t, dir), 2)
	})
}

func TestWithBackups_RepairsCorruptInput(t *testing.T) {
	for source, age := range map[string]time.Duration{"log": 0, "snapshot": time.Minute} {
		t.Run(source, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, stateFile, _ := startWithBackups(t)
				time.Sleep(age)
				synctest.Wait()
				corruptInPlace(t, stateFile, "pending input")
				wantRuns(t, s, 2)
			})
		})
	}
}

func TestVerify_FindsCorruptHistoryInBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, stateFile, backups := startWithBackups(t)
		corruptInPlace(t, stateFile, "finished input")
		time.Sleep(time.Minute)

		report, err := recovery.Verify(t.Context(), backups, recovery.Options{})
		apitest.WantErr(t, "verify", err, scheduler.ErrCorrupt)
		if report.UnfinishedRuns != 1 {
			t.Errorf("the pending run is not restorable: %+v", report)
		}
	})
}

func TestRestore_FallsBackToOlderBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, backups := startWithBackups(t)
		time.Sleep(time.Minute)
		newest := glob(t, backups+"/*/*.backup")[1]
		wantRestored := func() {
			t.Helper()
			report, err := recovery.Inspect(t.Context(), backups, recovery.Options{})
			if err != nil || report.UnfinishedRuns != 1 {
				t.Errorf("got %+v, %v; want one unfinished run", report, err)
			}
		}
		corruptInPlace(t, newest, "pending input")
		wantRestored()

		// Earlier releases gave copies of a corrupt database a valid checksum.
		data, err := os.ReadFile(newest)
		noError(t, err)
		database := data[:bytes.LastIndex(data, []byte("escapement copy"))]
		binary.LittleEndian.PutUint64(data[len(data)-8:], xxhash.Sum64(database))
		noError(t, os.WriteFile(newest, data, 0o600))
		wantRestored()
	})
}
