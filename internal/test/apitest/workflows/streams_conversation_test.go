package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// The tests in this file use streams together with updates, typed errors, Find, Watch
// and ContinueAsNew, as a workflow behind a user interface does.

var (
	account  = scheduler.NewTask[int, int]("account")
	deposit  = scheduler.NewUpdate[int, int]("deposit")
	negative = scheduler.NewError[int]("negative")

	openAccount  = account.With(0, scheduler.Unique("savings"))
	keepsAccount = scheduler.WithHandler(account, keepAccount)
)

// keepAccount streams, publishes and replies with the balance after each deposit. It
// continues as new after three requests, and ends after a deposit of zero.
func keepAccount(ctx context.Context, balance int) (int, error) {
	for i := range 3 {
		req, err := deposit.Receive(ctx, strconv.Itoa(i)).Wait(ctx)
		if err != nil {
			return 0, err
		}
		switch {
		case req.Value == 0:
			return balance, req.Reply(ctx, balance, nil)
		case req.Value < 0:
			err = req.Reply(ctx, 0, negative.With(req.Value))
		default:
			balance += req.Value
			err = errors.Join(say(ctx, strconv.Itoa(balance)), scheduler.Publish(ctx, balance), req.Reply(ctx, balance, nil))
		}
		if err != nil {
			return 0, err
		}
	}
	return 0, account.ContinueAsNew(ctx, balance)
}

// followAccount watches an account and reads the streams of its chain. The returned
// function waits for the end, and checks that the balance rose by ones to want.
func followAccount(t *testing.T, c scheduler.Client, first scheduler.RunID) (finish func(want int)) {
	t.Helper()
	ctx := apitest.Context(t)
	var watched []int
	var streamed []string
	var readers sync.WaitGroup
	readers.Go(func() {
		for balance, err := range scheduler.Watch[int](ctx, c, first) {
			apitest.WantErr(t, "watch", err, nil)
			watched = append(watched, balance)
		}
	})
	readers.Go(func() {
		for id := first; !id.IsZero(); {
			for item, err := range tokens.Read(ctx, c, id, 0) {
				apitest.WantErr(t, "read", err, nil)
				streamed = append(streamed, item.Value)
			}
			run, err := c.Get(ctx, id)
			apitest.WantErr(t, "get", err, nil)
			id = run.ContinuedAs
		}
	})

	return func(want int) {
		t.Helper()
		readers.Wait()
		if !slices.IsSorted(watched) || !slices.Contains(watched, want) {
			t.Errorf("watched %v, want balances that rise to %d", watched, want)
		}
		var balances []string
		for i := range want {
			balances = append(balances, strconv.Itoa(i+1))
		}
		apitest.WantLines(t, "streamed balances", streamed, balances...)
	}
}

// depositOne makes the nth deposit of 1, or repeats it, and returns the run that got it.
func depositOne(t *testing.T, c scheduler.Client, n int) scheduler.RunID {
	t.Helper()
	for ctx := apitest.Context(t); ; {
		balance, id, err := deposit.WithKey(strconv.Itoa(n)).CallOrStart(ctx, c, openAccount, 1)
		if errors.Is(err, scheduler.ErrOutcomeUnknown) && ctx.Err() == nil {
			continue
		}
		if balance != n || err != nil {
			t.Errorf("deposit %d: got balance %d, %v", n, balance, err)
		}
		return id
	}
}

func closeAccount(t *testing.T, c scheduler.Client) {
	t.Helper()
	ctx := apitest.Context(t)
	run, err := account.Find(ctx, c, "savings")
	apitest.NoError(t, err)
	apitest.NoError(t, apitest.ErrOf(deposit.Call(ctx, c, run.ID(), 0)))
}

func TestConversation_SurvivesReplayAndContinueAsNew(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		s, c := start(keepsAccount, schedulertest.ForceReplay(t))
		ctx, first := apitest.Context(t), depositOne(t, c, 1)
		finish := followAccount(t, c, first)
		wantRejection := func(amount int) {
			t.Helper()
			_, err := deposit.WithKey("withdrawal").Call(ctx, c, first, amount)
			if got, _ := negative.Match(err); got != -5 || !errors.Is(err, scheduler.ErrRejected) {
				t.Errorf("got %v with payload %d, want the rejection of -5", err, got)
			}
		}
		wantRejection(-5)

		// Some of these requests are still unread when a run continues as new.
		var callers sync.WaitGroup
		for range 7 {
			callers.Go(func() { apitest.WantErr(t, "deposit", apitest.ErrOf(deposit.Call(ctx, c, first, 1)), nil) })
		}
		callers.Wait()
		wantRejection(1) // the key's first outcome
		closeAccount(t, c)
		finish(8)

		apitest.WantErr(t, "late deposit", apitest.ErrOf(deposit.Call(ctx, c, first, 1)), scheduler.ErrRunEnded)
		apitest.NoError(t, s.DeleteRun(ctx, first))
		apitest.WantErr(t, "offset in a deleted stream", readError(t, c, first, 1), scheduler.ErrNotFound)
		last, err := account.Find(ctx, c, "savings")
		apitest.NoError(t, err)
		apitest.Wait(t, last)
	})
}

func TestConversation_SurvivesCrashes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		restart := func() *scheduler.Scheduler {
			dir = apitest.CrashCopy(t, dir)
			return apitest.Start(t, keepsAccount, scheduler.WithCodec(reversingCodec{}), scheduler.WithDataDir(dir))
		}
		s := restart()
		first := depositOne(t, s, 1)
		for n := 2; n <= 4; n++ {
			s = restart()
			depositOne(t, s, n-1)
			depositOne(t, s, n)
		}
		closeAccount(t, s)
		followAccount(t, s, first)(4)
	})
}

func TestLongConversation_SurvivesFailover(t *testing.T) {
	opts := func(string) []scheduler.Option {
		return []scheduler.Option{keepsAccount, scheduler.WithCodec(reversingCodec{})}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t, leader, c := w.T, w.Leader(), w.Nodes[w.Followers()[0]]
		finish := followAccount(t, c, depositOne(t, c, 1))
		depositOne(t, c, 2)

		var caller sync.WaitGroup
		caller.Go(func() {
			for n := 3; n <= 7; n++ {
				depositOne(t, c, n)
			}
		})
		synctest.Wait() // the third request is in flight
		w.Kill(leader)
		caller.Wait()
		closeAccount(t, c)
		finish(7)
	})
}

func TestConversation_ResumesAfterRetryNow(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		repaired := make(chan struct{})
		s, c := start(handle(child, func(ctx context.Context) error {
			select {
			case <-repaired:
				return say(ctx, "booked")
			default:
				return scheduler.Permanent(negative.With(-1))
			}
		}), handle(flow, func(ctx context.Context) error {
			req, err := deposit.Receive(ctx, "request").Wait(ctx)
			if err != nil {
				return err
			}
			_ = say(ctx, "received")
			if _, err := child.Step(ctx, "book", "").Wait(ctx); err != nil {
				return scheduler.Permanent(fmt.Errorf("book: %w", err))
			}
			return errors.Join(say(ctx, "done"), req.Reply(ctx, req.Value, nil))
		}))
		ctx, id := apitest.Context(t), apitest.Enqueue(t, s, flow, "", scheduler.In(time.Second)).ID()
		apitest.WantErr(t, "first call", apitest.ErrOf(deposit.WithKey("key").Call(ctx, c, id, 7)), scheduler.ErrRunEnded)
		if got, _ := negative.Match(apitest.ErrOf(flow.Future(c, id).Wait(ctx))); got != -1 {
			t.Errorf("the workflow's error has payload %d, want that of its step", got)
		}

		close(repaired)
		apitest.NoError(t, s.RetryNow(ctx, id))
		got, err := deposit.WithKey("key").Call(ctx, c, id, 8)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "reply", got, 7)
		wantValues(t, read(t, c, id, 0), []string{"received", "booked", "done"})
	})
}
