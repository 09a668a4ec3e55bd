package remote_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestLongWorker_FollowsHandlerFeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, second := scheduler.NewTask[int, int]("first"), scheduler.NewTask[int, int]("second")
		release := make(chan struct{})
		only := func(task scheduler.Task[int, int]) *node.HandlerSet {
			set, err := apitest.Root.HandlerSet([]scheduler.Option{scheduler.WithHandler(task, func(ctx context.Context, n int) (int, error) {
				<-release
				scheduler.Current(ctx).Logger().Info("finished")
				return n, nil
			})})
			apitest.NoError(t, err)
			return set
		}
		s := apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		feed := node.NewHandlerFeed(only(first))
		partition := remotetest.StartWorker(t, s, apitest.Root.HandlerFeed(feed), scheduler.WithConcurrency(1))
		time.Sleep(time.Second)
		running := apitest.Enqueue(t, s, first, 1)
		time.Sleep(time.Second)

		// The edit is made while the node is unreachable.
		partition(true)
		edited := only(second)
		edited.Slots = 2
		feed.Publish(edited)
		feed.Report([]health.Problem{health.CommandsRejected.New("", "line 3")})
		time.Sleep(2 * time.Second)
		partition(false)
		time.Sleep(15 * time.Second)
		reasons := func() string { return strings.Join(health.Reasons(apitest.Root.Node(s).Health().Problems), "\n") }
		if !strings.Contains(reasons(), "line 3") {
			t.Errorf("got health %q, want the worker's problem", reasons())
		}

		stranded := apitest.Enqueue(t, s, first, 2)
		added := apitest.Enqueue(t, s, second, 3)
		time.Sleep(time.Second)
		apitest.WantState(t, s, added.ID(), scheduler.Running)
		close(release)
		apitest.Wait(t, running)
		apitest.Wait(t, added)
		feed.Report(nil)
		time.Sleep(5 * time.Second)
		if strings.Contains(reasons(), "line 3") {
			t.Errorf("got health %q after the worker's problem ended", reasons())
		}
		apitest.WantEqual(t, "attempts of the running run", apitest.Get(t, s, running.ID()).Attempt, 1)
		apitest.WantEqual(t, "its log lines", len(apitest.Collect(t, s.Logs(t.Context(), running.ID(), scheduler.LogFilter{}))), 1)
		apitest.WantEqual(t, "attempts of the deleted task", apitest.Get(t, s, stranded.ID()).Attempt, 0)
	})
}
