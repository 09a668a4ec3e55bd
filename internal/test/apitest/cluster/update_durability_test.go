package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/threshold"
)

var (
	account        = scheduler.NewTask[int, int]("account")
	withdrawal     = scheduler.NewTask[int, int]("withdrawal")
	accountOrder   = scheduler.NewUpdate[string, int]("order")
	accountRelease = scheduler.NewSignal[int]("order")
	overdrawn      = scheduler.NewError[int]("overdrawn")
)

var accountHandlers = []scheduler.Option{
	echoHandler,
	scheduler.WithHandler(account, runAccount),
	scheduler.WithHandler(withdrawal, func(_ context.Context, n int) (int, error) { return 0, scheduler.Permanent(overdrawn.With(n)) }),
}

// runAccount replies to each order with its number, so a repeated delivery shifts later replies.
func runAccount(ctx context.Context, n int) (int, error) {
	_, failure := withdrawal.Step(ctx, "withdraw", 7).Wait(ctx)
	_, inline := scheduler.Step(ctx, "check", func(context.Context) (int, error) { return 0, overdrawn.With(8) })
	for _, err := range []error{failure, inline} {
		if _, ok := overdrawn.Match(err); !ok {
			return 0, fmt.Errorf("no typed error in: %w", err)
		}
	}

	for {
		n++
		req, err := accountOrder.Receive(ctx, fmt.Sprint("order ", n)).Wait(ctx)
		if err == nil && req.Value == "hold" {
			_, err = accountRelease.Next(ctx).Wait(ctx)
		}
		if err != nil {
			return 0, err
		}
		switch req.Value {
		case "fail":
			return 0, scheduler.Permanent(failure)
		case "reject":
			err = overdrawn.With(n)
		}
		if err := req.Reply(ctx, n, err); err != nil {
			return 0, err
		}
		if req.Value == "continue" {
			return 0, account.ContinueAsNew(ctx, n)
		}
	}
}

// accounts holds workflows with requests in every state. Each has continued as new.
type accounts struct{ failed, holding, idle scheduler.RunID }

func openAccounts(t *testing.T, s *scheduler.Scheduler) (a accounts) {
	t.Helper()
	for _, id := range []*scheduler.RunID{&a.failed, &a.holding, &a.idle} {
		*id = apitest.Enqueue(t, s, account, 0).ID()
		for i, order := range []string{"continue", "reject", "accept"} {
			wantOrder(t, s, *id, order, order, i+1)
		}
	}
	_, err := accountOrder.WithKey("fail").Call(apitest.Context(t), s, a.failed, "fail")
	apitest.WantErr(t, "last order", err, scheduler.ErrRunEnded)
	for _, order := range []string{"hold", "unread"} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		_, err := accountOrder.WithKey(order).Call(ctx, s, a.holding, order)
		apitest.WantErr(t, order, err, scheduler.ErrOutcomeUnknown)
		cancel()
	}
	time.Sleep(2 * time.Minute) // the handlers are suspended
	return a
}

// wantOrder expects the reply want, or for the key "reject" a rejection with that payload.
func wantOrder(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, key, order string, want int) {
	t.Helper()
	got, err := accountOrder.WithKey(key).Call(apitest.Context(t), s, id, order)
	if key == "reject" {
		apitest.WantErr(t, key, err, scheduler.ErrRejected)
		got, _ = overdrawn.Match(err)
		err = nil
	}
	if got != want || err != nil {
		t.Fatalf("order with key %q = %d, %v; want %d", key, got, err, want)
	}
}

// verify checks that s has all replies and typed errors, and completes the open requests.
func (a accounts) verify(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx := apitest.Context(t)
	for _, id := range []scheduler.RunID{a.failed, a.holding, a.idle} {
		for i, key := range []string{"continue", "reject", "accept"} {
			wantOrder(t, s, id, key, "other", i+1)
		}
	}
	apitest.WantErr(t, "unanswered order", apitest.ErrOf(accountOrder.WithKey("fail").Call(ctx, s, a.failed, "other")), scheduler.ErrRunEnded)
	apitest.WantErr(t, "signal to an update's wait", accountRelease.Send(ctx, s, apitest.Steps(t, s, apitest.Get(t, s, a.idle).ContinuedAs)["order 4"].ID, 0), scheduler.ErrInvalid)
	wantOrder(t, s, a.idle, "new", "accept", 4)

	apitest.NoError(t, accountRelease.Send(ctx, s, a.holding, 0))
	for i, key := range []string{"hold", "unread", "new"} {
		wantOrder(t, s, a.holding, key, "other", 4+i)
	}

	// The second error comes from a replay, which reads it from the stored step.
	apitest.WantErr(t, "last order", apitest.ErrOf(accountOrder.Call(ctx, s, a.holding, "fail")), scheduler.ErrRunEnded)
	for _, id := range []scheduler.RunID{a.failed, a.holding} {
		_, err := account.Future(s, id).Wait(ctx)
		if n, _ := overdrawn.Match(err); n != 7 || !errors.As(err, new(*scheduler.RunError)) {
			t.Errorf("got error %v with payload %d, want 7", err, n)
		}
	}
}

func TestLongUpdate_SurvivesSealingAndRestore(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 })
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		start := func(dir string, opts ...scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, append(append(opts, accountHandlers...), scheduler.WithDataDir(dir))...)
		}
		dir, backups := t.TempDir(), t.TempDir()
		s := start(dir, scheduler.WithBackups(backups, time.Hour, 2))
		a := openAccounts(t, s)
		var full bytes.Buffer
		apitest.NoError(t, s.Backup(t.Context(), &full))
		apitest.Shutdown(t, s)
		fromFull, fromArchive, fromSealed := t.TempDir(), t.TempDir(), t.TempDir()
		apitest.NoError(t, scheduler.Restore(fromFull, &full, ""))
		apitest.NoError(t, scheduler.RestoreAt(fromArchive, backups, time.Time{}, ""))

		s = start(dir, scheduler.WithBackups(backups, time.Hour, 2))
		finishAndSeal(t, s, time.Hour)
		apitest.Shutdown(t, s)
		apitest.NoError(t, scheduler.RestoreAt(fromSealed, backups, time.Time{}, ""))
		wantSealed(t, dir, a.failed)

		for _, dir := range []string{fromFull, fromArchive, fromSealed, dir} {
			s := start(dir)
			a.verify(t, s)
			apitest.Shutdown(t, s)
		}
	})
}

// wantSealed checks that a run in the stopped node's dir cannot be read without the history files.
func wantSealed(t *testing.T, dir string, id scheduler.RunID) {
	t.Helper()
	dir = apitest.CrashCopy(t, dir)
	for _, path := range historyFiles(dir) {
		apitest.NoError(t, os.Remove(path))
	}
	s := apitest.Start(t, scheduler.WithDataDir(dir))
	apitest.WantErr(t, "Get without history files", apitest.ErrOf(s.Get(t.Context(), id)), scheduler.ErrCorrupt)
	apitest.Shutdown(t, s)
}

func TestLongUpdate_SurvivesSnapshotOfJoiningNode(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 })
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		opts := accountHandlers
		c := apitest.StartDiskCluster(t, func(string) []scheduler.Option { return opts })
		leader := c.Nodes[c.Leader()]
		joiner := map[bool]string{true: "b", false: "c"}[c.Leader() == "c"]
		c.Stop(joiner)
		a := openAccounts(t, leader)
		finishAndSeal(t, leader, 5*time.Second)
		apitest.WantErr(t, "Purge", leader.Purge(t.Context()), scheduler.ErrOutcomeUnknown) // discards the log

		c.Dirs[joiner] = t.TempDir()
		c.Nodes[joiner] = c.Start(joiner)
		time.Sleep(30 * time.Second)

		// Only the node that installed the snapshot replays the workflows.
		opts = nil
		for _, p := range c.Peers {
			if p.ID != joiner {
				c.Stop(p.ID)
				c.Nodes[p.ID] = c.Start(p.ID)
			}
		}
		a.verify(t, c.Nodes[joiner])
		c.Stop(joiner) // first, because it needs a quorum to suspend its handlers
	})
}
