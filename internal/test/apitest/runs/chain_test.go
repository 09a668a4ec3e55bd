package runs_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

var (
	counter   = scheduler.NewTask[int, int]("counter", apitest.ExactBackoff(24*time.Hour, 5))
	increment = scheduler.NewSignal[int]("increment")
)

// count adds up signals, one per run, until it receives zero.
func count(ctx context.Context, sum int) (int, error) {
	n, err := increment.Receive(ctx, "increment").Wait(ctx)
	if err != nil || n == 0 {
		return sum, err
	}
	if n < 0 && scheduler.Current(ctx).Attempt() < 3 {
		return 0, errors.New("not yet")
	}
	return 0, counter.ContinueAsNew(ctx, sum+n)
}

func TestLongContinueAsNew_AnyIDAddressesLiveChain(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		for _, remote := range []bool{false, true} {
			for position := range 2 {
				t.Run(fmt.Sprintf("deleted=%t/remote=%t/position=%d", deleted, remote, position), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { testChainID(t, deleted, remote, position) })
				})
			}
		}
	}
}

func testChainID(t *testing.T, deleted, remote bool, position int) {
	t.Helper()
	ctx, settle := t.Context(), func() { time.Sleep(5 * time.Second) }
	opts := []scheduler.Option{apitest.Quiet, scheduler.WithCodec(new(offloadingCodec)), scheduler.WithHandler(counter, count)}
	if remote {
		opts = []scheduler.Option{apitest.Quiet, scheduler.WithTasks(counter.Name())}
	}
	if deleted {
		opts = append(opts, scheduler.WithRetention(scheduler.Retention{MaxAge: time.Minute}))
	}
	s := apitest.Start(t, opts...)
	if remote {
		remotetest.StartWorker(t, s, apitest.Quiet, scheduler.WithHandler(counter, count))
	}

	var ids []scheduler.RunID
	for range 3 {
		id, err := increment.SendOrStart(ctx, s, counter.With(0, scheduler.Unique("c")), 1)
		apitest.NoError(t, err)
		ids = append(ids, id)
		settle()
	}
	id := ids[position]
	if deleted {
		time.Sleep(3 * time.Hour)
		apitest.WantEqual(t, "finished runs", len(apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}))), 0)
	}
	current := func() scheduler.Run {
		return apitest.Collect(t, s.Runs(ctx, scheduler.RunFilter{Tasks: []string{counter.Name()}, Limit: 1}))[0]
	}

	described := id
	if deleted {
		described = current().ID
	}
	apitest.WantEqual(t, "run returned by Get", apitest.Get(t, s, id).ID, described)
	why, err := s.Explain(ctx, id)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "run returned by Explain", why.Run.ID, described)

	apitest.NoError(t, s.PauseRun(ctx, id))
	apitest.WantEqual(t, "paused", current().Paused, true)
	apitest.NoError(t, s.ResumeRun(ctx, id))
	apitest.WantEqual(t, "paused", current().Paused, false)

	// The run fails twice, and each backoff is a day.
	apitest.NoError(t, increment.Send(ctx, s, id, -10))
	settle()
	apitest.NoError(t, s.Reschedule(ctx, id, scheduler.In(time.Second)))
	settle()
	apitest.WantEqual(t, "attempts", current().Attempt, 2)
	failing := current().ID
	apitest.NoError(t, s.RetryNow(ctx, id))
	settle()
	apitest.WantEqual(t, "run continued", current().ID != failing, true)

	go func() {
		settle()
		if err := increment.Send(ctx, s, id, 0); err != nil {
			t.Error(err)
		}
	}()
	sum, err := counter.Future(s, id).Wait(ctx)
	apitest.NoError(t, err)
	apitest.WantEqual(t, "sum", sum, -7)

	apitest.WantErr(t, "PauseRun after the chain finished", s.PauseRun(ctx, id), scheduler.ErrConflict)
}

func TestContinueAsNew_PauseWhileRunningCanBeResumed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(counter, func(ctx context.Context, n int) (int, error) {
			if time.Sleep(time.Minute); n == 0 {
				return 0, counter.ContinueAsNew(ctx, 1)
			}
			return n, nil
		}))
		f := apitest.Enqueue(t, s, counter, 0)
		time.Sleep(time.Second)
		apitest.NoError(t, s.PauseRun(t.Context(), f.ID()))
		time.Sleep(time.Hour)
		apitest.WantEqual(t, "successor is paused", apitest.Get(t, s, apitest.Get(t, s, f.ID()).ContinuedAs).Paused, true)

		apitest.NoError(t, s.ResumeRun(t.Context(), f.ID()))
		apitest.Wait(t, f)
	})
}
