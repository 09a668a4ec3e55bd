package schedulertest_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func realPost(context.Context, letter) error {
	return scheduler.Permanent(errors.New("the real handler ran"))
}
func fakePost(context.Context, letter) error { return nil }

func TestStub_ReplacesHandlerAndKeepsDefaults(t *testing.T) {
	original := scheduler.WithFunc(post, realPost)
	batch := func(f func(context.Context, letter) error) scheduler.Option {
		return scheduler.WithBatch(post, 2, time.Second, func(ctx context.Context, in []letter) ([]scheduler.None, error) { return nil, f(ctx, in[0]) })
	}
	stub := schedulertest.Stub(scheduler.WithFunc(scheduler.NewJob[letter](post.Name()), fakePost)) // without the defaults

	for name, opts := range map[string][]scheduler.Option{
		"after":      {original, stub},
		"before":     {stub, original},
		"added":      {stub, schedulertest.BeforeStart(func(s *scheduler.Scheduler) error { return s.Add(original) })},
		"last stub":  {original, schedulertest.Stub(original), stub},
		"of a batch": {batch(realPost), stub},
		"by a batch": {original, schedulertest.Stub(batch(fakePost))},
	} {
		t.Run(name, func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				// This schedule takes its defaults from the registered task.
				apitest.NoError(t, s.DefineSchedule(t.Context(), "daily", 0, []byte(`{"cron": "0 6 * * *", "task": "post", "input": {}}`)))
				s.Advance(7 * time.Hour)
				s.WantRuns(t, post.Name(), 1)
				apitest.WantEqual(t, "queue", apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))[0].Queue, "letters")
			}, opts...)
		})
	}
}

func TestStub_KeepsCronSchedule(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(48 * time.Hour)
		s.WantRuns(t, "nightly", 2)
	}, scheduler.WithCron("nightly", "0 3 * * *", func(ctx context.Context) error { return realPost(ctx, letter{}) }),
		schedulertest.Stub(scheduler.WithFunc(scheduler.NewJob[scheduler.None]("nightly"), func(context.Context, scheduler.None) error { return nil })))
}

func TestStub_OnRemoteWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks(post.Name()))
		remotetest.StartWorker(t, s, scheduler.WithFunc(post, realPost), schedulertest.Stub(scheduler.WithFunc(post, fakePost)))
		apitest.Wait(t, apitest.Enqueue(t, s, post, letter{}))
	})
}

func TestStub_Misuse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.NewScheduler(t, schedulertest.Stub(scheduler.WithFunc(post, fakePost)))
		apitest.WantErr(t, "Start without the original", s.Start(t.Context()), scheduler.ErrUnknownTask)
	})
	for name, o := range map[string]scheduler.Option{
		"nil":         nil,
		"nil handler": scheduler.WithFunc(post, nil),
		"setting":     scheduler.WithConcurrency(1),
		"schedule":    scheduler.WithCron("nightly", "@daily", func(context.Context) error { return nil }),
	} {
		apitest.WantErr(t, name, apitest.ErrOf(scheduler.New(schedulertest.Stub(o))), scheduler.ErrInvalid)
	}
}

func TestBeforeStart_RepeatsAfterOutage(t *testing.T) {
	wire := schedulertest.BeforeStart(func(s *scheduler.Scheduler) error {
		return s.Add(scheduler.WithFunc(post, fakePost), scheduler.WithCron("nightly", "0 3 * * *", func(ctx context.Context) error {
			return apitest.ErrOf(post.Enqueue(ctx, s, letter{}))
		}))
	})
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(24 * time.Hour)
		s.Outage(time.Hour)
		s.Advance(23 * time.Hour)
		s.WantRuns(t, post.Name(), 2)
	}, wire, scheduler.WithDataDir("data"))

	apitest.WantErr(t, "New", apitest.ErrOf(scheduler.New(wire)), scheduler.ErrInvalid)
}
