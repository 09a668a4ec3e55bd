package runs_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestUnique_WarnsHandlerThatHoldsTheKey(t *testing.T) {
	poll := scheduler.NewJob[string]("poll")
	handler := scheduler.WithFunc(poll, func(ctx context.Context, key string) error {
		client, call := scheduler.Current(ctx).Client(), poll.With(key, scheduler.Unique(key))
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(client.Enqueue(ctx, call)), scheduler.ErrConflict)
		return apitest.ErrOf(scheduler.EnqueueEach(ctx, client, []scheduler.Call{call, call}))
	})

	for _, isRemote := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var log apitest.LogBuffer
			var s *scheduler.Scheduler
			if isRemote {
				s = apitest.Start(t)
				remotetest.StartWorker(t, s, handler, log.Capture(slog.LevelWarn))
				time.Sleep(time.Second)
			} else {
				s = apitest.Start(t, handler, log.Capture(slog.LevelWarn))
			}
			apitest.Enqueue(t, s, poll, "", scheduler.Unique("other"), scheduler.In(time.Hour))

			for key, want := range map[string]int{"own": 2, "other": 0} {
				log.Reset()
				apitest.Wait(t, apitest.Enqueue(t, s, poll, key, scheduler.Unique("own")))
				time.Sleep(time.Second)
				apitest.WantEqual(t, "warnings for key "+key, log.CountLines("holds the unique key"), want)
			}
		})
	}
}
