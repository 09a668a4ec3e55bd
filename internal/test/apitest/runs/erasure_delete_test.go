package runs_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// eachBackend runs test with and without a data directory.
func eachBackend(t *testing.T, test func(t *testing.T, s *scheduler.Scheduler)) {
	t.Helper()
	for name, opts := range map[string][]scheduler.Option{"disk": {scheduler.WithDataDir(t.TempDir())}, "memory": nil} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(t, apitest.Start(t, new(erasureApp).options(opts...)...)) })
		})
	}
}

func TestDeleteRun_DeletesAWorkflowWithItsSteps(t *testing.T) {
	eachBackend(t, func(t *testing.T, s *scheduler.Scheduler) {
		ctx := t.Context()
		kept, id := finish(t, s, outer, "ok"), finish(t, s, outer, "fail")
		pending := apitest.Enqueue(t, s, plain, "", scheduler.In(day)).ID()
		apitest.WantErr(t, "DeleteRun of a pending run", s.DeleteRun(ctx, pending), scheduler.ErrConflict)
		apitest.WantErr(t, "DeleteRun of a step", s.DeleteRun(ctx, apitest.Steps(t, s, id)["first"].ID), scheduler.ErrConflict)
		apitest.NoError(t, s.DeleteRun(ctx, id))

		for range 2 { // before and after the flush
			apitest.WantEqual(t, "deleted run exists", exists(t, s, id), false)
			apitest.WantEqual(t, "runs and steps", countListed(t, s, scheduler.RunFilter{}), 6)
			apitest.WantEqual(t, "steps of the other workflow", countSteps(t, s, kept), 4)
			apitest.WantEqual(t, "history", apitest.Stats(t, s).History, 5)
			apitest.WantErr(t, "RetryNow", s.RetryNow(ctx, id), scheduler.ErrNotFound)
			apitest.WantErr(t, "second DeleteRun", s.DeleteRun(ctx, id), scheduler.ErrNotFound)
			time.Sleep(time.Minute)
		}
	})
}

func TestDeleteRun_FreesTheID(t *testing.T) {
	eachBackend(t, func(t *testing.T, s *scheduler.Scheduler) {
		id := finish(t, s, plain, "fail")
		apitest.NoError(t, s.DeleteRun(t.Context(), id))
		finish(t, s, plain, "ok", scheduler.WithID(id))
		for range 2 {
			apitest.WantState(t, s, id, scheduler.Succeeded)
			apitest.WantEqual(t, "runs", countListed(t, s, scheduler.RunFilter{}), 1)
			time.Sleep(time.Minute)
		}
	})
}

func TestLongDeleteRun_RacesWithRetry(t *testing.T) {
	eachBackend(t, func(t *testing.T, s *scheduler.Scheduler) {
		for range 20 {
			id := finish(t, s, outer, "fail")
			var deleteErr error
			var both sync.WaitGroup
			both.Go(func() { _ = s.RetryNow(t.Context(), id) })
			both.Go(func() { deleteErr = s.DeleteRun(t.Context(), id) })
			both.Wait()
			time.Sleep(time.Minute)
			if deleteErr != nil {
				apitest.WantErr(t, "DeleteRun", deleteErr, scheduler.ErrConflict)
				apitest.NoError(t, s.DeleteRun(t.Context(), id))
			}
			apitest.WantEqual(t, "runs and steps", countListed(t, s, scheduler.RunFilter{}), 0)
		}
	})
}

func TestDeleteMany_SelectsFinishedRunsAndIsAudited(t *testing.T) {
	eachBackend(t, func(t *testing.T, s *scheduler.Scheduler) {
		ctx, acme := scheduler.By(t.Context(), "privacy", "erasure request"), scheduler.ForTenant("acme")
		enqueueMany(t, s, plain, "ok", 300, acme)
		finish(t, s, outer, "fail", acme)
		finish(t, s, outer, "ok")
		apitest.Enqueue(t, s, plain, "", acme, scheduler.In(day))
		time.Sleep(time.Minute)

		apitest.WantErr(t, "DeleteMany without a filter", apitest.ErrOf(s.DeleteMany(ctx, scheduler.RunFilter{Limit: 1})), scheduler.ErrInvalid)
		for _, tt := range []struct {
			filter scheduler.RunFilter
			want   int
		}{
			{scheduler.RunFilter{Tasks: []string{"inner"}}, 0}, // only steps
			{scheduler.RunFilter{Tenants: []string{"acme"}, Tasks: []string{"job"}, Limit: 2}, 2},
			{scheduler.RunFilter{Tenants: []string{"acme"}}, 299},
		} {
			n, err := s.DeleteMany(ctx, tt.filter)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "deleted", n, tt.want)
		}
		apitest.WantEqual(t, "runs and steps", countListed(t, s, scheduler.RunFilter{}), 6)

		changes := apitest.Collect(t, s.Events(ctx, scheduler.EventFilter{Kinds: []string{"changed"}}))
		last := changes[len(changes)-1]
		apitest.WantEqual(t, "audit record", []any{last.Action, last.Author, last.Filter, last.Count}, []any{"delete run", "privacy", "tenant=acme", 299})
	})
}

func TestDelete_RequiresLevel3(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, new(erasureApp).options(apitest.WithMaxLevel(store.Level2))...)
		id := finish(t, s, plain, "ok")
		apitest.WantErr(t, "DeleteRun", s.DeleteRun(t.Context(), id), scheduler.ErrFormatLevel)
		apitest.WantErr(t, "DeleteMany", apitest.ErrOf(s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"job"}})), scheduler.ErrFormatLevel)
		apitest.WantErr(t, "Purge", s.Purge(t.Context()), scheduler.ErrFormatLevel)
	})
}
