package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// cancelingWriter cancels a context on its first write.
type cancelingWriter struct {
	cancel context.CancelFunc
	writes int
}

func (w *cancelingWriter) Write(b []byte) (int, error) {
	w.cancel()
	w.writes++
	return len(b), nil
}

func TestBackup_StopsWhenCanceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()))
		ctx, cancel := context.WithCancel(t.Context())
		to := &cancelingWriter{cancel: cancel}
		if err := s.Backup(ctx, to); !errors.Is(err, context.Canceled) || to.writes != 1 {
			t.Errorf("Backup() = %v after %d writes, want %v after 1", err, to.writes, context.Canceled)
		}
	})
}

// shutdownWriter shuts the scheduler down during its first write.
type shutdownWriter struct {
	t       *testing.T
	s       *scheduler.Scheduler
	writes  int
	stopped chan struct{}
}

func (w *shutdownWriter) Write(b []byte) (int, error) {
	if w.writes++; w.writes == 1 {
		go func() {
			apitest.Shutdown(w.t, w.s)
			close(w.stopped)
		}()
		time.Sleep(100 * time.Millisecond)
		select {
		case <-w.stopped:
			w.t.Error("Shutdown returned during a write")
		default:
		}
	}
	return len(b), nil
}

func TestBackup_StopsAtShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()))
		to := &shutdownWriter{t: t, s: s, stopped: make(chan struct{})}
		err := s.Backup(t.Context(), to)
		<-to.stopped
		if !errors.Is(err, scheduler.ErrClosed) || to.writes != 1 {
			t.Errorf("Backup() = %v after %d writes, want %v after 1", err, to.writes, scheduler.ErrClosed)
		}
		apitest.WantErr(t, "Backup after Shutdown", s.Backup(t.Context(), to), scheduler.ErrClosed)
	})
}

// clusterDir returns the only cluster directory in the backup directory.
func clusterDir(t *testing.T, dir string) string {
	t.Helper()
	all, err := os.ReadDir(dir)
	if err != nil || len(all) != 1 {
		t.Fatalf("cluster directories: %v, %v; want one", all, err)
	}
	return filepath.Join(dir, all[0].Name())
}

// backupsIn returns the names of node a's complete backups, oldest first.
func backupsIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	files, err := os.ReadDir(clusterDir(t, dir))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if strings.HasSuffix(f.Name(), "-a.backup") {
			names = append(names, f.Name())
		}
	}
	return names
}

func TestLongWithBackups_KeepsNewest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "backups")
		const orphaned = "20000101T000000Z-1-b.backup" // from a former member
		foreign := []string{"notes-1-a.backup", "a.txt"}
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(dir, time.Hour, 3))
		time.Sleep(time.Minute)
		for _, name := range append(foreign, orphaned, "a.unfinished") { // the last is left over from a crash
			apitest.NoError(t, os.WriteFile(filepath.Join(clusterDir(t, dir), name), []byte("old"), 0o600))
		}
		var last scheduler.RunID
		for range 5 {
			f := apitest.Enqueue(t, s, apitest.Echo, "x")
			apitest.Wait(t, f)
			last = f.ID()
			time.Sleep(time.Hour)
		}
		time.Sleep(time.Second) // let the last backup finish
		names := slices.DeleteFunc(backupsIn(t, dir), func(name string) bool { return slices.Contains(foreign, name) })
		var times []string
		for _, name := range names {
			at, _, _ := strings.Cut(name, "-")
			times = append(times, at)
		}
		apitest.WantLines(t, "backup times", times, "20000101T030000Z", "20000101T040000Z", "20000101T050000Z")
		newest := filepath.Join(clusterDir(t, dir), names[len(names)-1])
		if got, want := s.Health(t.Context()).Backup, (scheduler.BackupHealth{Time: apitest.Epoch.Add(5 * time.Hour), File: newest, Since: apitest.Epoch.Add(3*time.Hour + time.Second)}); got != want {
			t.Errorf("health: got %+v, want %+v", got, want)
		}

		file, err := os.Open(newest)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		again := filepath.Join(t.TempDir(), "restored")
		apitest.NoError(t, scheduler.Restore(again, file, ""))
		if r := apitest.Get(t, apitest.Start(t, scheduler.WithDataDir(again)), last); r.State != scheduler.Succeeded {
			t.Errorf("last run before the newest backup is %v, want succeeded", r.State)
		}
		for _, name := range foreign {
			if _, err := os.Stat(filepath.Join(clusterDir(t, dir), name)); err != nil {
				t.Errorf("unrelated file: %v", err)
			}
		}
		for _, name := range []string{"a.unfinished", orphaned} {
			if _, err := os.Stat(filepath.Join(clusterDir(t, dir), name)); err == nil {
				t.Errorf("%s was not removed", name)
			}
		}
	})
}

// Otherwise a deployment that renames every node would delete all backups.
func TestLongWithBackups_NewNodeKeepsPredecessorsBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "backups")
		apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithBackups(dir, time.Hour, 3))
		time.Sleep(time.Minute)
		before := filepath.Join(clusterDir(t, dir), "19991231T230000Z-1-b.backup")
		apitest.NoError(t, os.WriteFile(before, nil, 0o600))

		time.Sleep(time.Hour) // another backup is written
		if _, err := os.Stat(before); err != nil {
			t.Errorf("before the new node covers the retention period: %v", err)
		}
		time.Sleep(3 * time.Hour)
		apitest.WantErr(t, "after the new node covers the retention period", apitest.ErrOf(os.Stat(before)), os.ErrNotExist)
	})
}

// Otherwise frequent deployments would each write a backup and push out older ones.
func TestLongWithBackups_IntervalSurvivesRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		c := apitest.ClockAt(apitest.Epoch.Add(apitest.Year))
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithBackups(dir, time.Hour, 10), apitest.WithClock(c),
		}
		wantBackups := func(when string, want int) {
			t.Helper()
			if got := backupsIn(t, dir); len(got) != want {
				t.Errorf("%s: got %d backups, want %d", when, len(got), want)
			}
		}
		for range 3 {
			s := apitest.Start(t, opts...)
			time.Sleep(15 * time.Minute)
			apitest.Shutdown(t, s)
		}
		wantBackups("three starts within the interval", 1)
		s := apitest.Start(t, opts...)
		time.Sleep(16 * time.Minute)
		wantBackups("after the interval", 2)
		apitest.Shutdown(t, s)

		// The clock was a year ahead, so the age of the last backup is unknown.
		before := backupsIn(t, dir)
		c.Step(-apitest.Year)
		for range 3 {
			s := apitest.Start(t, opts...)
			time.Sleep(time.Second)
			if got, want := s.Health(t.Context()).Backup.Time, c.Now(); got.Sub(want).Abs() > time.Minute {
				t.Errorf("newest backup time = %v, want %v", got, want)
			}
			apitest.Shutdown(t, s)
		}
		wantBackups("three starts after the clock was corrected", 3)
		if names := backupsIn(t, dir); !slices.Equal(names[1:], before) {
			t.Errorf("newest backup is not named by the corrected time: %q", names)
		}
	})
}

func TestWithBackups_BadDirectoryDoesNotAffectRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "backups")
		apitest.NoError(t, os.WriteFile(dir, nil, 0o600)) // a file is in the way
		var log apitest.LogBuffer
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(dir, time.Hour, 1), log.Capture(slog.LevelWarn))
		time.Sleep(time.Second)
		if _, err := apitest.Enqueue(t, s, apitest.Echo, "x").Wait(t.Context()); err != nil {
			t.Error(err)
		}
		if h := s.Health(t.Context()); !h.OK || h.Backup.Error == "" || len(h.Reasons) != 2 || !strings.Contains(h.Reasons[0], dir) || !strings.Contains(h.Reasons[1], dir) {
			t.Errorf("Health() = %+v, want OK with backup and log archive errors", h)
		}
		if n := log.CountLines("backup failed"); n != 1 {
			t.Errorf("logged %d times, want 1", n)
		}

		apitest.NoError(t, os.Remove(dir))
		time.Sleep(6 * time.Minute)
		if h := s.Health(t.Context()); h.Backup.Error != "" || h.Backup.File == "" || len(backupsIn(t, dir)) != 1 {
			t.Errorf("Health() after fixing the directory = %+v, want a backup", h)
		}
	})
}

func TestWithBackups_ValidatesArguments(t *testing.T) {
	dir := t.TempDir()
	for name, o := range map[string]scheduler.Option{
		"no directory": scheduler.WithBackups("", time.Hour, 1),
		"no interval":  scheduler.WithBackups(dir, 0, 1),
		"keep zero":    scheduler.WithBackups(dir, time.Hour, 0),
	} {
		_, err := scheduler.New(scheduler.WithDataDir(dir), o)
		apitest.WantErr(t, name, err, scheduler.ErrInvalid)
	}
	_, err := scheduler.New(scheduler.WithBackups(dir, time.Hour, 1))
	apitest.WantErr(t, "in memory", err, scheduler.ErrInvalid)
}
