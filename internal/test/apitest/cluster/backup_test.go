package cluster_test

import (
	"context"
	"errors"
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

// ending is a writer whose first write ends a context.
type ending struct {
	end    context.CancelFunc
	writes int
}

func (e *ending) Write(b []byte) (int, error) {
	e.end()
	e.writes++
	return len(b), nil
}

func TestBackup_ends_with_its_context(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()))
		ctx, cancel := context.WithCancel(t.Context())
		to := &ending{end: cancel}
		if err := s.Backup(ctx, to); !errors.Is(err, context.Canceled) || to.writes != 1 {
			t.Errorf("backup: got %v after %d writes, want %v after the first", err, to.writes, context.Canceled)
		}
	})
}

// stopping is a writer during whose first write the scheduler is shut down.
type stopping struct {
	t       *testing.T
	s       *scheduler.Scheduler
	writes  int
	stopped chan struct{}
}

func (w *stopping) Write(b []byte) (int, error) {
	if w.writes++; w.writes == 1 {
		go func() {
			apitest.Shutdown(w.t, w.s)
			close(w.stopped)
		}()
		time.Sleep(100 * time.Millisecond)
		select {
		case <-w.stopped:
			w.t.Error("the shutdown is over while something is written")
		default:
		}
	}
	return len(b), nil
}

func TestBackup_writes_nothing_after_a_shutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()))
		to := &stopping{t: t, s: s, stopped: make(chan struct{})}
		err := s.Backup(t.Context(), to)
		<-to.stopped
		if !errors.Is(err, scheduler.ErrClosed) || to.writes != 1 {
			t.Errorf("backup: got %v after %d writes, want %v after the first", err, to.writes, scheduler.ErrClosed)
		}
		apitest.WantErr(t, "another backup", s.Backup(t.Context(), to), scheduler.ErrClosed)
	})
}

// clusterFolder returns the only folder of a cluster among the backups.
func clusterFolder(t *testing.T, dir string) string {
	t.Helper()
	all, err := os.ReadDir(dir)
	if err != nil || len(all) != 1 {
		t.Fatalf("folders of clusters: %v, %v", all, err)
	}
	return filepath.Join(dir, all[0].Name())
}

// backupsIn returns the names of the complete backups of the only cluster in a folder, the oldest first.
func backupsIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	files, err := os.ReadDir(clusterFolder(t, dir))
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

func TestWithBackups_keeps_the_newest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "backups")
		const gone = "20000101T000000Z-1-b.backup" // of a node that is no member any more
		foreign := []string{"notes-1-a.backup", "a.txt"}
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(dir, time.Hour, 3))
		time.Sleep(time.Minute)
		for _, name := range append(foreign, gone, "a.unfinished") { // the last is what a crash has left
			if err := os.WriteFile(filepath.Join(clusterFolder(t, dir), name), []byte("old"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		var last scheduler.RunID
		for range 5 {
			f := apitest.Enqueue(t, s, apitest.Echo, "x")
			if _, err := f.Wait(t.Context()); err != nil {
				t.Fatal(err)
			}
			last = f.ID()
			time.Sleep(time.Hour)
		}
		time.Sleep(time.Second) // the last one is written
		names := slices.DeleteFunc(backupsIn(t, dir), func(name string) bool { return slices.Contains(foreign, name) })
		var times []string
		for _, name := range names {
			at, _, _ := strings.Cut(name, "-")
			times = append(times, at)
		}
		apitest.WantLines(t, "times of the backups", times, "20000101T030000Z", "20000101T040000Z", "20000101T050000Z")
		newest := filepath.Join(clusterFolder(t, dir), names[len(names)-1])
		if got, want := s.Health(t.Context()).Backup, (scheduler.BackupHealth{Time: apitest.Epoch.Add(5 * time.Hour), File: newest, Since: apitest.Epoch.Add(3*time.Hour + time.Second)}); got != want {
			t.Errorf("health: got %+v, want %+v", got, want)
		}

		file, err := os.Open(newest)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		again := filepath.Join(t.TempDir(), "restored")
		if err := scheduler.Restore(again, file, ""); err != nil {
			t.Fatal(err)
		}
		if r := apitest.Get(t, apitest.Start(t, scheduler.WithDataDir(again)), last); r.State != scheduler.Succeeded {
			t.Errorf("the last run before the newest backup: got %v", r.State)
		}
		for _, name := range foreign {
			if _, err := os.Stat(filepath.Join(clusterFolder(t, dir), name)); err != nil {
				t.Errorf("what it has not written: %v", err)
			}
		}
		for _, name := range []string{"a.unfinished", gone} {
			if _, err := os.Stat(filepath.Join(clusterFolder(t, dir), name)); err == nil {
				t.Errorf("%s is left", name)
			}
		}
	})
}

// Else a deploy that gives each node a new name would cost all backups.
func TestWithBackups_a_new_node_keeps_those_of_the_one_before(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "backups")
		apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithBackups(dir, time.Hour, 3))
		time.Sleep(time.Minute)
		before := filepath.Join(clusterFolder(t, dir), "19991231T230000Z-1-b.backup")
		if err := os.WriteFile(before, nil, 0o600); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Hour) // another backup is written
		if _, err := os.Stat(before); err != nil {
			t.Errorf("while the new node has no backups as old as planned: %v", err)
		}
		time.Sleep(3 * time.Hour)
		if _, err := os.Stat(before); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("when the new node has them: %v", err)
		}
	})
}

// Else a program that is deployed often would write one each time, and lose the older ones.
func TestWithBackups_a_restart_goes_on_with_the_interval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		c := apitest.At(apitest.Epoch.Add(apitest.Year))
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithBackups(dir, time.Hour, 10), apitest.WithClock(c),
		}
		count := func(when string, want int) {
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
		count("three starts within the interval", 1)
		s := apitest.Start(t, opts...)
		time.Sleep(16 * time.Minute)
		count("once the interval is over", 2)
		apitest.Shutdown(t, s)

		// The clock was a year ahead: nobody knows how old the last one is.
		before := backupsIn(t, dir)
		c.Step(-apitest.Year)
		for range 3 {
			s := apitest.Start(t, opts...)
			time.Sleep(time.Second)
			if got, want := s.Health(t.Context()).Backup.Time, c.Now(); got.Sub(want).Abs() > time.Minute {
				t.Errorf("time of the newest: got %v, want %v", got, want)
			}
			apitest.Shutdown(t, s)
		}
		count("three starts after the clock was set right", 3)
		if names := backupsIn(t, dir); !slices.Equal(names[:2], before) {
			t.Errorf("the newest is not the last by name: %q", names)
		}
	})
}

func TestWithBackups_a_faulty_folder_costs_no_run(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "backups")
		if err := os.WriteFile(dir, nil, 0o600); err != nil { // a file is in the way
			t.Fatal(err)
		}
		var log notebook
		s := apitest.Start(t, scheduler.WithDataDir(t.TempDir()), scheduler.WithNodeID("a"), scheduler.WithHandler(apitest.Echo, apitest.Echoes),
			scheduler.WithBackups(dir, time.Hour, 1), log.option())
		time.Sleep(time.Second)
		if _, err := apitest.Enqueue(t, s, apitest.Echo, "x").Wait(t.Context()); err != nil {
			t.Error(err)
		}
		if h := s.Health(t.Context()); !h.OK || h.Backup.Error == "" || len(h.Reasons) != 2 || !strings.Contains(h.Reasons[0], dir) || !strings.Contains(h.Reasons[1], dir) {
			t.Errorf("health: got %+v, want OK with the faults of the backup and of the log", h)
		}
		if n := log.count("backup fails"); n != 1 {
			t.Errorf("the log says so %d times, want once", n)
		}

		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		time.Sleep(6 * time.Minute)
		if h := s.Health(t.Context()); h.Backup.Error != "" || h.Backup.File == "" || len(backupsIn(t, dir)) != 1 {
			t.Errorf("health once the folder can be made: got %+v, want a backup", h)
		}
	})
}

func TestWithBackups_checks_its_arguments(t *testing.T) {
	dir := t.TempDir()
	for name, o := range map[string]scheduler.Option{
		"no folder":    scheduler.WithBackups("", time.Hour, 1),
		"no interval":  scheduler.WithBackups(dir, 0, 1),
		"none to keep": scheduler.WithBackups(dir, time.Hour, 0),
	} {
		_, err := scheduler.New(scheduler.WithDataDir(dir), o)
		apitest.WantErr(t, name, err, scheduler.ErrInvalid)
	}
	_, err := scheduler.New(scheduler.WithBackups(dir, time.Hour, 1))
	apitest.WantErr(t, "in memory", err, scheduler.ErrInvalid)
}
