package remote_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestHeartbeatTimeout_WarnsOfWorkerThatIgnoresIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LogBuffer
		w := &fixture{t: t, net: newNetwork()}
		w.s = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers), log.Capture(slog.LevelWarn))
		w.serve("a", w.s)
		limit, ctx := scheduler.HeartbeatTimeout(time.Minute), w.timeout(time.Minute)

		w.startWorker(w.config("current", "a"), scheduler.WithHandler(block, func(_ context.Context, n int) (int, error) { return n, nil }))
		apitest.Wait(t, apitest.Enqueue(t, w.s, block, 1, limit))

		c := w.rawClient("python", "a")
		open, err := c.Open(ctx, &pb.OpenRequest{Name: "python", Process: 1, Tasks: []string{echo.Name()}, Slots: 2})
		apitest.NoError(t, err)
		stream, err := c.Work(ctx)
		apitest.NoError(t, err)
		apitest.NoError(t, stream.Send(&pb.FromWorker{Frame: &pb.FromWorker_Attach{Attach: &pb.Attach{Session: open.Session, Credit: &pb.Credit{Any: 2}}}}))
		for range 2 {
			apitest.Enqueue(t, w.s, echo, "", limit)
			for assigned := false; !assigned; {
				m, err := stream.Recv()
				apitest.NoError(t, err)
				assigned = m.GetAssign() != nil
			}
		}

		synctest.Wait()
		if log.CountLines("does not enforce the heartbeat timeout") != 1 || log.CountLines("worker=python task=echo") != 1 {
			t.Errorf("want one warning, of the worker python, in:\n%s", log.String())
		}
	})
}
