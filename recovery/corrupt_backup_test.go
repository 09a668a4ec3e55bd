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

func TestLongWithBackups_CorruptDatabaseDoesNotReplaceUsableBackups(t *testing.T) {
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

func TestLongWithBackups_RepairOutlastsBackupOutage(t *testing.T) {
	for name, outage := range map[string]struct {
		pattern string
		replace func(path string) error
	}{
		"missing directory":    {"/*", func(string) error { return nil }},
		"empty mount point":    {"/*", func(path string) error { return os.Mkdir(path, 0o700) }},
		"unreadable directory": {"/*", func(path string) error { return os.WriteFile(path, nil, 0o600) }},
		"unreadable segment":   {"/*/*.log", func(path string) error { return os.Mkdir(path, 0o700) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, stateFile, backups := startWithBackups(t)
				id := enqueueAndCorrupt(t, s, stateFile, 2*time.Second)
				path := glob(t, backups+outage.pattern)[0]
				noError(t, os.Rename(path, path+".away"))
				noError(t, outage.replace(path))

				_, err := s.Get(t.Context(), id)
				apitest.WantErr(t, "Get during the outage", err, scheduler.ErrCorrupt)
				time.Sleep(20 * time.Second) // the run becomes due
				synctest.Wait()

				noError(t, os.RemoveAll(path))
				noError(t, os.Rename(path+".away", path))
				time.Sleep(2 * time.Minute)
				if r := apitest.Get(t, s, id); r.State != scheduler.Succeeded || string(r.Result) != `"pay 100"` {
					t.Errorf("got a %v run with result %s and error %q", r.State, r.Result, r.Error)
				}
			})
		})
	}
}

func TestWithBackups_RepairsInputNotYetArchived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stateFile, _ := startWithBackups(t)
		if r := apitest.Get(t, s, enqueueAndCorrupt(t, s, stateFile, 0)); string(r.Input) != `"pay 100"` {
			t.Errorf("got input %s and error %q", r.Input, r.Error)
		}
	})
}

func TestWithBackups_GivesUpInputIfArchiveIsCorruptToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, stateFile, backups := startWithBackups(t)
		id := enqueueAndCorrupt(t, s, stateFile, 2*time.Second)
		corruptInPlace(t, glob(t, backups+"/*/*.log")[0], "escapement log")
		time.Sleep(20 * time.Second)
		apitest.WantState(t, s, id, scheduler.Failed)
	})
}

// enqueueAndCorrupt enqueues a run that is due in ten seconds, and corrupts its
// stored input after the given delay.
func enqueueAndCorrupt(t *testing.T, s *scheduler.Scheduler, stateFile string, delay time.Duration) scheduler.RunID {
	t.Helper()
	synctest.Wait()
	id := apitest.Enqueue(t, s, apitest.Echo, "pay 100", scheduler.In(10*time.Second)).ID()
	noError(t, apitest.Root.Node(s).Replica.Raft().Flush(t.Context()))
	time.Sleep(delay)
	synctest.Wait()
	corruptInPlace(t, stateFile, "pay 100")
	return id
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
