package workflows_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/recovery"
)

// retried appends 20 words and fails. Its second attempt appends 40 words, and another 20
// after a signal. Each part fills a page and leaves one open.
var retried = handle(flow, func(ctx context.Context) error {
	words := numbered(60)
	if scheduler.Current(ctx).Attempt() == 1 {
		return errors.Join(say(ctx, words[:20]...), errFlaky)
	}
	return errors.Join(say(ctx, words[:40]...), apitest.ErrOf(resume.Receive(ctx, "resume").Wait(ctx)), say(ctx, words[40:]...))
})

// A retriedPair holds two runs of [retried]: one has finished, and one waits for its signal.
type retriedPair struct{ finished, waiting scheduler.RunID }

func startRetriedPair(t *testing.T, s *scheduler.Scheduler) retriedPair {
	t.Helper()
	backoff := apitest.ExactBackoff(time.Second, 2)
	p := retriedPair{apitest.Enqueue(t, s, flow, "", backoff).ID(), apitest.Enqueue(t, s, flow, "", backoff).ID()}
	time.Sleep(10 * time.Second)
	apitest.NoError(t, resume.Send(t.Context(), s, p.finished, ""))
	wantRetriedItems(t, s, p.finished)
	return p
}

// resumeAndCheck lets the waiting run finish, and checks both streams on s.
func (p retriedPair) resumeAndCheck(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	apitest.NoError(t, resume.Send(t.Context(), s, p.waiting, ""))
	p.check(t, s)
}

func (p retriedPair) check(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	wantRetriedItems(t, s, p.finished)
	wantRetriedItems(t, s, p.waiting)
}

func wantRetriedItems(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) {
	t.Helper()
	items := read(t, s, id, 0)
	wantValues(t, items, slices.Concat(numbered(20), numbered(60)))
	for i, item := range items {
		if want := min(i/20+1, 2); item.Attempt != want || item.Run != id {
			t.Fatalf("item %d is from attempt %d of run %v, want %d of %v", i, item.Attempt, item.Run, want, id)
		}
	}
}

// deleteAndCheck deletes both runs, and checks that no page remains.
func (p retriedPair) deleteAndCheck(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	apitest.NoError(t, s.DeleteRun(t.Context(), p.finished))
	apitest.WantErr(t, "deleted run", readError(t, s, p.finished, 0), scheduler.ErrNotFound)
	wantRetriedItems(t, s, p.waiting)

	n, err := s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{flow.Name()}})
	apitest.NoError(t, err)
	apitest.WantEqual(t, "deleted runs", n, 1)
	time.Sleep(10 * time.Second)
	wantFinishedRuns(t, s, 0)
	apitest.WantEqual(t, "pages", storedPages(t, s), 0)
}

func TestLongStream_SurvivesBackupAndRestore(t *testing.T) {
	for name, sealed := range map[string]bool{"recent": false, "sealed": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir, backups := t.TempDir(), t.TempDir()
				s := apitest.Start(t, retried, scheduler.WithDataDir(dir), scheduler.WithBackups(backups, 10*time.Minute, 2))
				time.Sleep(time.Minute) // unless sealed, the items are only in the archived log
				p := startRetriedPair(t, s)
				if sealed {
					seal(t, s, dir, sealDelay)
				}
				var backup bytes.Buffer
				apitest.NoError(t, s.Backup(t.Context(), &backup))
				apitest.Shutdown(t, s)

				for _, restore := range []func(to string) error{
					func(to string) error { return scheduler.Restore(to, &backup, "") },
					func(to string) error { return scheduler.RestoreAt(to, backups, time.Time{}, "") },
					func(to string) error {
						return apitest.ErrOf(recovery.Recover(t.Context(), to, dir, recovery.Options{}))
					},
				} {
					to := t.TempDir()
					apitest.NoError(t, restore(to))
					restored := apitest.Start(t, retried, scheduler.WithDataDir(to))
					p.resumeAndCheck(t, restored)
					p.deleteAndCheck(t, restored)
				}
			})
		})
	}
}

func TestStream_SurvivesSealingAndRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, retried, scheduler.WithDataDir(dir))
		p := startRetriedPair(t, s)
		seal(t, s, dir, sealDelay)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, retried, scheduler.WithDataDir(dir))
		p.resumeAndCheck(t, s)
		seal(t, s, dir, sealDelay)
		p.check(t, s)
		p.deleteAndCheck(t, s)
		apitest.NoError(t, s.Purge(t.Context()))
		apitest.Shutdown(t, s)

		s = apitest.Start(t, scheduler.WithDataDir(dir))
		wantFinishedRuns(t, s, 0)
		apitest.WantEqual(t, "pages after a restart", storedPages(t, s), 0)
	})
}

func TestLongStream_ReachesJoiningNodeInSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shortLog := apitest.Root.Override(bridge.TestOverrides{TrailingBytes: 1})
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{retried, shortLog} })
		leader := c.Nodes[c.Leader()]
		p := startRetriedPair(t, leader)
		apitest.NoError(t, leader.Purge(t.Context())) // discards the log, so a new node needs a snapshot

		joined, err := scheduler.New(apitest.Quiet, retried, scheduler.WithDataDir(t.TempDir()), scheduler.WithCluster(cluster.Config{
			ID: "d", Bind: "d:1", Network: c.Net.Host("d"), Secret: apitest.Secret, Join: []string{"a:1"},
		}))
		apitest.NoError(t, err)
		c.Nodes["d"] = joined // stops it with the cluster
		apitest.NoError(t, joined.Start(apitest.Context(t)))
		p.resumeAndCheck(t, joined)
		p.check(t, leader)
		p.deleteAndCheck(t, joined)
		apitest.WantEqual(t, "pages on the leader", storedPages(t, leader), 0)
	})
}

func TestLongStream_SealedPagesAreRepairedFromPeer(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 }) // an idle cluster is costly to simulate
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return []scheduler.Option{retried} })
		p := startRetriedPair(t, c.Nodes["a"])
		seal(t, c.Nodes["a"], c.Dirs["b"], 10*time.Second)

		c.Stop("b")
		apitest.NoError(t, os.RemoveAll(filepath.Join(c.Dirs["b"], "history")))
		c.Nodes["b"] = c.Start("b")
		time.Sleep(time.Minute)
		p.resumeAndCheck(t, c.Nodes["b"])
	})
}
