package runs_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

func TestRetention_KeepsReplacedFailuresSuperseded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := new(erasureApp).options(scheduler.WithDataDir(t.TempDir()), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour, FailedMaxAge: day}))
		s := apitest.Start(t, opts...)
		stale := finish(t, s, plain, "fail", scheduler.Debounce("replaced", time.Second))
		finish(t, s, plain, "ok", scheduler.Debounce("replaced", time.Second))
		apitest.NoError(t, s.RetryNow(t.Context(), stale)) // failing again does not make it the newest
		finish(t, s, plain, "fail", scheduler.Debounce("latest", time.Second))
		finish(t, s, plain, "fail", scheduler.Unique("replaced"))
		finish(t, s, plain, "ok", scheduler.Unique("replaced"))
		latest := finish(t, s, plain, "fail", scheduler.Unique("latest"))
		time.Sleep(3 * time.Hour)
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)

		apitest.WantErr(t, "Find of a replaced failure", apitest.ErrOf(plain.Find(t.Context(), s, "replaced")), scheduler.ErrNotFound)
		found, err := plain.Find(t.Context(), s, "latest")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "Find of the latest failure", found.ID(), latest)
		for range 2 {
			n, err := s.RetryMany(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}})
			apitest.NoError(t, err)
			apitest.WantEqual(t, "retried: all but the superseded debounced run", n, 3)
			time.Sleep(time.Minute)
		}
	})
}

func TestDeleteRun_KeepsIDOfUnfinishedChainInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(waits, func(ctx context.Context, in string) (string, error) {
			if in == "first" {
				return "", waits.ContinueAsNew(ctx, "second")
			}
			return answer.Receive(ctx, "answer").Wait(ctx)
		}))
		id := finish(t, s, waits, "first")
		apitest.NoError(t, s.DeleteRun(t.Context(), id))
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(waits.Enqueue(t.Context(), s, "other", scheduler.WithID(id))), scheduler.ErrConflict)

		last := apitest.Get(t, s, id).ID
		apitest.NoError(t, s.Cancel(t.Context(), id))
		apitest.Enqueue(t, s, waits, "other", scheduler.WithID(id))
		apitest.WantErr(t, "RetryNow of the earlier chain", s.RetryNow(t.Context(), last), scheduler.ErrConflict)
	})
}

func TestRetention_LeavesNoStepsToRunThatReusesID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, new(erasureApp).options(scheduler.WithDataDir(t.TempDir()))...)
		id := finish(t, s, outer, "fail", scheduler.RetainFailed(time.Hour))
		time.Sleep(3 * time.Hour)
		apitest.Enqueue(t, s, outer, "again", scheduler.WithID(id), scheduler.In(time.Hour))
		apitest.WantEqual(t, "steps before it starts", len(apitest.Steps(t, s, id)), 0)
	})
}

func TestDeleteRun_KeepsInputOfDependentSteps(t *testing.T) {
	join := scheduler.NewTask[scheduler.Future[string], string]("join")
	flow := scheduler.NewTask[scheduler.Future[string], string]("flow")
	synctest.Test(t, func(t *testing.T) {
		var source scheduler.Future[string]
		app := new(erasureApp)
		s := apitest.Start(t, app.options(
			scheduler.WithHandler(join, func(ctx context.Context, in scheduler.Future[string]) (string, error) {
				apitest.WantEqual(t, "ID of the future", in.ID(), source.ID())
				return in.Wait(ctx)
			}),
			scheduler.WithHandler(flow, func(ctx context.Context, in scheduler.Future[string]) (string, error) {
				later := scheduler.In(time.Hour)
				all, err := scheduler.WaitAll(ctx, []scheduler.Future[string]{
					plain.From(ctx, "from", in, later), join.Step(ctx, "join", in, later), plain.Step(ctx, "needs", "fail", scheduler.Needs(in), later),
				})
				return strings.Join(all, "; "), err
			}))...)
		source = apitest.Enqueue(t, s, plain, "x")
		apitest.Wait(t, source)
		id := apitest.Enqueue(t, s, flow, source).ID()
		time.Sleep(time.Minute)
		apitest.NoError(t, s.DeleteRun(t.Context(), source.ID()))
		time.Sleep(2 * time.Hour)

		app.fixed.Store(true)
		apitest.NoError(t, s.RetryNow(t.Context(), id))
		got, err := flow.Future(s, id).Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", got, "result of result of x; result of x; result of fail")
	})
}

func TestLongPurge_RedactsAuditRecordsOfEarlierLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		opts := new(erasureApp).options(scheduler.WithDataDir(dir), scheduler.WithRetention(scheduler.Retention{MaxAge: time.Hour}))
		s := apitest.Start(t, append(opts, apitest.WithMaxLevel(store.Level3))...)
		signalWithMarker(t, s)
		long := marker + strings.Repeat(" x", 400) // truncates the filter
		apitest.Enqueue(t, s, plain, long, scheduler.In(day), scheduler.Key(marker), scheduler.Meta("user", marker))
		apitest.NoError(t, apitest.ErrOf(s.CancelMany(t.Context(), scheduler.RunFilter{Text: long, Key: marker, Meta: map[string]string{"user": marker}})))
		time.Sleep(3 * time.Hour)
		apitest.NoError(t, s.Purge(t.Context()))
		apitest.Shutdown(t, s)

		s = apitest.Start(t, opts...)
		kept := apitest.Enqueue(t, s, waits, "")
		apitest.NoError(t, answer.Send(t.Context(), s, kept.ID(), "retained"))
		apitest.Wait(t, kept)
		apitest.NoError(t, s.Purge(t.Context()))
		wantErased(t, s, dir)

		var got []string
		for _, e := range apitest.Collect(t, s.Events(t.Context(), scheduler.EventFilter{Kinds: []string{"changed"}})) {
			got = append(got, e.Action+":"+e.Filter+e.Value)
		}
		apitest.WantLines(t, "audit log", got, "signal:", "cancel:key=… meta.user=… text=…", "purge:", `signal:"retained"`, "purge:")
	})
}
