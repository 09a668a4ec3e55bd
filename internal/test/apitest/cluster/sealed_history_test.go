package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/recovery"
)

func historyFiles(dir string) []string { return disk.Glob(filepath.Join(dir, "history"), "*.seg") }

// finishAndSeal finishes enough runs for a file, and waits until every node has sealed them.
// idle is the time after which nodes do that.
func finishAndSeal(t *testing.T, s *scheduler.Scheduler, idle time.Duration) (ids []scheduler.RunID) {
	t.Helper()
	for i := range 30 {
		f := apitest.Enqueue(t, s, apitest.Echo, fmt.Sprintf("order %d %s", i, strings.Repeat("x", 20_000)))
		apitest.Wait(t, f)
		ids = append(ids, f.ID())
	}
	time.Sleep(idle)
	apitest.NoError(t, s.SetQueue(t.Context(), "other", scheduler.Queue{Limit: 1})) // a commit after the idle time
	time.Sleep(5 * time.Second)
	synctest.Wait()
	return ids
}

func wantSealedRuns(t *testing.T, s *scheduler.Scheduler, ids []scheduler.RunID) {
	t.Helper()
	runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}))
	apitest.WantEqual(t, "listed runs", len(runs), len(ids))
	for i, id := range ids {
		if r := apitest.Get(t, s, id); !strings.HasPrefix(string(r.Result), fmt.Sprintf(`"order %d x`, i)) {
			t.Errorf("run %d has the result %.20s", i, r.Result)
		}
	}
}

func namesFile(t *testing.T, s *scheduler.Scheduler, path string) bool {
	t.Helper()
	h := s.Health(t.Context())
	if !h.OK {
		t.Errorf("node is not ready: %v", h.Reasons)
	}
	return slices.ContainsFunc(h.Reasons, func(reason string) bool { return strings.Contains(reason, filepath.Base(path)) })
}

var echoHandler = scheduler.WithHandler(apitest.Echo, apitest.Echoes)

func TestLongSealedHistory_IsRepairedFromPeer(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 })
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{echoHandler} })
		ids := finishAndSeal(t, c.Nodes[c.Leader()], 5*time.Second)

		// The first peer that b asks has lost its copy too.
		var lost []string
		for _, id := range []string{"a", "b"} {
			c.Stop(id)
			lost = historyFiles(c.Dirs[id])
			apitest.NoError(t, os.RemoveAll(filepath.Join(c.Dirs[id], "history")))
			c.Nodes[id] = c.Start(id)
		}
		synctest.Wait()
		if len(lost) == 0 || !namesFile(t, c.Nodes["b"], lost[0]) {
			t.Fatalf("Health does not name the lost files %v", lost)
		}
		apitest.Wait(t, apitest.Enqueue(t, c.Nodes["b"], apitest.Echo, "order 30 x"))

		time.Sleep(45 * time.Second)
		if namesFile(t, c.Nodes["b"], "history") {
			t.Fatalf("not repaired: %v", c.Nodes["b"].Health(t.Context()).Reasons)
		}
		for _, s := range c.Nodes {
			newest := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Limit: 1}))
			wantSealedRuns(t, s, append(ids, newest[0].ID))
		}
	})
}

func TestLongSealedHistory_IsRepairedFromBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, backups := t.TempDir(), t.TempDir()
		opts := []scheduler.Option{echoHandler, scheduler.WithDataDir(dir), scheduler.WithBackups(backups, time.Hour, 2)}
		s := apitest.Start(t, opts...)
		ids := finishAndSeal(t, s, 11*time.Minute)
		time.Sleep(time.Hour)
		apitest.Shutdown(t, s)

		restored := t.TempDir()
		apitest.NoError(t, scheduler.RestoreAt(restored, backups, time.Time{}, ""))
		wantSealedRuns(t, apitest.Start(t, scheduler.WithDataDir(restored)), ids)

		path := historyFiles(dir)[0]
		apitest.NoError(t, os.Truncate(path, 100))
		_, err := recovery.Verify(t.Context(), dir, recovery.Options{})
		if apitest.WantErr(t, "Verify", err, scheduler.ErrCorrupt); !strings.Contains(fmt.Sprint(err), filepath.Base(path)) {
			t.Errorf("Verify: %v, want the name of %s", err, path)
		}

		s = apitest.Start(t, opts...)
		apitest.WantErr(t, "Get", apitest.ErrOf(s.Get(t.Context(), ids[0])), scheduler.ErrCorrupt)
		if !namesFile(t, s, path) {
			t.Errorf("Health does not name %s", path)
		}
		time.Sleep(time.Minute)
		wantSealedRuns(t, s, ids)
	})
}

func TestLongSealedHistory_IsRepairedFromLaterBackupHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, backups := t.TempDir(), t.TempDir()
		start := func(dir string) *scheduler.Scheduler {
			s := apitest.Start(t, echoHandler, scheduler.WithDataDir(dir), scheduler.WithBackups(backups, 10*time.Minute, 2))
			time.Sleep(5 * time.Second)
			return s
		}
		apitest.Shutdown(t, start(dir))

		// A copy continues the first backup history, so the original begins another.
		s := start(apitest.CrashCopy(t, dir))
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "only in the copy"))
		apitest.Shutdown(t, s)
		s = start(dir)
		ids := finishAndSeal(t, s, 11*time.Minute)
		apitest.Shutdown(t, s)
		apitest.WantEqual(t, "backup histories", len(disk.Glob(backups, "*")), 2)

		apitest.NoError(t, os.Truncate(historyFiles(dir)[0], 100))
		s = start(dir)
		time.Sleep(time.Minute)
		wantSealedRuns(t, s, ids)
	})
}

func TestSealedHistory_SurvivesRecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, recovered := t.TempDir(), t.TempDir()
		s := apitest.Start(t, echoHandler, scheduler.WithDataDir(dir))
		ids := finishAndSeal(t, s, 11*time.Minute)
		apitest.Shutdown(t, s)

		report, err := recovery.Recover(t.Context(), recovered, dir, recovery.Options{})
		apitest.NoError(t, err)
		if len(report.Problems) > 0 || len(historyFiles(recovered)) == 0 {
			t.Errorf("problems: %v; files: %v", report.Problems, historyFiles(recovered))
		}
		wantSealedRuns(t, apitest.Start(t, scheduler.WithDataDir(recovered)), ids)
	})
}

func TestLongSealedHistory_IsKeptByFollowerThatInstallsSnapshot(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 })
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Hour - 30*time.Second)
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{echoHandler} })
		first := finishAndSeal(t, c.Nodes[c.Leader()], 5*time.Second)
		follower := map[bool]string{true: "b", false: "a"}[c.Leader() == "a"]
		c.Stop(follower)
		own := historyFiles(c.Dirs[follower])

		// In the next hour, a purge discards the log that the follower needs.
		time.Sleep(30 * time.Second)
		leader := c.Nodes[c.Leader()]
		second := finishAndSeal(t, leader, 5*time.Second)
		apitest.WantErr(t, "Purge", leader.Purge(t.Context()), scheduler.ErrOutcomeUnknown)
		c.Nodes[follower] = c.Start(follower)
		time.Sleep(30 * time.Second)

		names := func(id string) (list []string) {
			for _, path := range historyFiles(c.Dirs[id]) {
				list = append(list, filepath.Base(path))
			}
			return list
		}
		files, leaders := historyFiles(c.Dirs[follower]), names(c.Leader())
		if len(own) == 0 || len(files) <= len(own) || !slices.Equal(files[:len(own)], own) || !slices.Contains(leaders, filepath.Base(files[len(own)])) {
			t.Errorf("the follower has %v, want its own %v and the second hour's of %v", files, own, leaders)
		}
		for _, id := range append(first, second...) {
			apitest.WantState(t, c.Nodes[follower], id, scheduler.Succeeded)
		}
	})
}

func TestLongStart_ReportsCorruptEventsLater(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 })
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := []scheduler.Option{echoHandler, scheduler.WithDataDir(dir)}
		s := apitest.Start(t, opts...)
		finishAndSeal(t, s, 5*time.Second)
		apitest.Shutdown(t, s)

		opts = append(opts, apitest.WithClock(apitest.ClockAt(time.Now().AddDate(0, 0, 8)))) // later events go to another bucket
		s = apitest.Start(t, opts...)
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "a week later"))
		apitest.Shutdown(t, s)
		corruptOldestEvents(t, filepath.Join(dir, "state.db"))

		s = apitest.Start(t, opts...)
		apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, "after the corruption"))
		time.Sleep(time.Minute)
		if got := s.Health(t.Context()).Problems; !slices.ContainsFunc(got, func(p scheduler.HealthProblem) bool { return p.Kind == "database_corrupt" }) {
			t.Errorf("got problems %+v, want database_corrupt", got)
		}
		apitest.Shutdown(t, s)
		apitest.WantErr(t, "Verify", apitest.ErrOf(recovery.Verify(t.Context(), dir, recovery.Options{})), scheduler.ErrCorrupt)
	})
}

// corruptOldestEvents zeroes the header of the root page of the journal's first bucket.
func corruptOldestEvents(t *testing.T, path string) {
	t.Helper()
	file, err := os.ReadFile(path)
	apitest.NoError(t, err)
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true})
	apitest.NoError(t, err)
	apitest.NoError(t, db.View(func(tx *bbolt.Tx) error {
		journal := tx.Bucket([]byte("journal"))
		name, _ := journal.Cursor().First()
		clear(file[int(journal.Bucket(name).Root())*db.Info().PageSize:][:16])
		return nil
	}))
	apitest.NoError(t, db.Close())
	apitest.NoError(t, os.WriteFile(path, file, 0o600))
}
