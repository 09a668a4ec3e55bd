package runs_test

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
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

// startChains starts a scheduler on which waits continues as new once per "+" in its input.
func startChains(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	return apitest.Start(t, append(opts, scheduler.WithHandler(waits, func(ctx context.Context, in string) (string, error) {
		if rest, found := strings.CutPrefix(in, "+"); found {
			return "", waits.ContinueAsNew(ctx, rest)
		}
		return answer.Receive(ctx, "answer").Wait(ctx)
	}))...)
}

// enqueueChain returns the four IDs of a chain whose last run waits for answer.
func enqueueChain(t *testing.T, s *scheduler.Scheduler, opts ...scheduler.RunOption) (ids []scheduler.RunID) {
	t.Helper()
	id := apitest.Enqueue(t, s, waits, "+++", opts...).ID()
	for time.Sleep(time.Second); !id.IsZero(); id = apitest.Get(t, s, id).ContinuedAs {
		ids = append(ids, id)
	}
	return ids
}

func TestDeleteRun_KeepsChainsWithOneFirstIDApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), startChains(t)
		old := enqueueChain(t, s)
		apitest.NoError(t, answer.Send(ctx, s, old[0], "old"))
		time.Sleep(time.Second)
		apitest.NoError(t, s.DeleteRun(ctx, old[0]))
		apitest.NoError(t, s.DeleteRun(ctx, old[1]))

		current := enqueueChain(t, s, scheduler.WithID(old[0]))
		apitest.WantErr(t, "Get of a deleted run", apitest.ErrOf(s.Get(ctx, old[1])), scheduler.ErrNotFound)
		for id, want := range map[scheduler.RunID]error{old[1]: scheduler.ErrNotFound, old[2]: scheduler.ErrConflict, old[3]: scheduler.ErrConflict} {
			apitest.WantErr(t, "Send", answer.Send(ctx, s, id, "misdirected"), want)
			apitest.WantErr(t, "Cancel", s.Cancel(ctx, id), want)
		}

		apitest.NoError(t, s.DeleteRun(ctx, current[1]))
		apitest.NoError(t, answer.Send(ctx, s, current[1], "current"))
		for id, want := range map[scheduler.RunID]string{old[2]: "old", current[2]: "current"} {
			got, err := waits.Future(s, id).Wait(ctx)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "result", got, want)
		}
	})
}

func TestDeleteRun_KeepsChainFromRunThatReusesLaterID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, s := t.Context(), startChains(t)
		ids := enqueueChain(t, s)
		apitest.NoError(t, answer.Send(ctx, s, ids[0], "done"))
		time.Sleep(time.Second)
		apitest.NoError(t, s.DeleteRun(ctx, ids[1]))

		apitest.Enqueue(t, s, waits, "unrelated", scheduler.WithID(ids[1]))
		apitest.WantErr(t, "Cancel", s.Cancel(ctx, ids[0]), scheduler.ErrConflict)
		if state := apitest.Get(t, s, ids[1]).State; state.Final() {
			t.Errorf("the unrelated run is %v", state)
		}
	})
}

func TestContinueAsNew_ChainOfEarlierLevelKeepsItsIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startChains(t, apitest.WithMaxLevel(store.Level3))
		ids := enqueueChain(t, s)
		apitest.NoError(t, s.DeleteRun(t.Context(), ids[1]))
		apitest.WantEqual(t, "run", apitest.Get(t, s, ids[1]).ID, ids[3])
		apitest.WantEqual(t, "stored bound", apitest.Root.Node(s).Runs.InMemory(store.RunID(ids[3])).Waits().LowestID, store.RunID{})
	})
}

func TestLongSendOrStart_OnPartlyDeletedChain(t *testing.T) {
	for _, by := range []string{"first ID", "second ID", "key", "held key"} {
		for _, finished := range []bool{false, true} {
			t.Run(fmt.Sprint(by, " finished=", finished), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := startChains(t)
					for deleted := range 1 << 4 { // a bit for each run
						if finished || deleted < 1<<3 {
							checkSendOrStart(t, s, by, finished, deleted)
						}
					}
				})
			})
		}
	}
}

func checkSendOrStart(t *testing.T, s *scheduler.Scheduler, by string, finished bool, deleted int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	key := fmt.Sprint("key", deleted)
	opts := map[string][]scheduler.RunOption{"key": {scheduler.Unique(key)}, "held key": {scheduler.Unique(key), scheduler.UniqueFor(day)}}[by]
	ids := enqueueChain(t, s, opts...)
	if finished {
		apitest.NoError(t, answer.Send(ctx, s, ids[3], "earlier"))
		time.Sleep(time.Second)
	}
	for i, id := range ids {
		if deleted&(1<<i) != 0 {
			apitest.NoError(t, s.DeleteRun(ctx, id))
		}
	}

	inUse := by == "held key"
	if i := slices.Index([]string{"first ID", "second ID"}, by); i >= 0 {
		opts, inUse = []scheduler.RunOption{scheduler.WithID(ids[i])}, deleted&(1<<i) == 0
	}
	what := fmt.Sprintf("deleted %04b", deleted)
	recipient, err := answer.SendOrStart(ctx, s, waits.With("new", opts...), "sent")
	if finished && inUse {
		apitest.WantErr(t, what, err, scheduler.ErrConflict)
		return
	}
	apitest.NoError(t, err)
	apitest.WantEqual(t, what+": sent to the chain", recipient == ids[3], !finished)
	got, err := waits.Future(s, recipient).Wait(ctx)
	apitest.NoError(t, err)
	apitest.WantEqual(t, what+": result", got, "sent")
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

func TestLongPurge_RedactsOperationRecordsOfEarlierRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir))
		operations := records.Open[map[string]any](s, node.OperationRecords)
		omitted := url.QueryEscape("…")
		filters := map[string]string{
			"state=failed&text=" + marker:                     "state=failed&text=" + omitted,
			"key=" + marker + "&meta.user=<" + marker + ">":   "key=" + omitted + "&meta.user=" + omitted,
			"task=job&text=%zz" + marker + "&text=;" + marker: "task=job",
			"task=job": "task=job",
		}
		operation := func(filter string) map[string]any {
			return map[string]any{"action": "cancel", "filter": filter, "done": 3.0}
		}
		for i, filter := range slices.Sorted(maps.Keys(filters)) {
			apitest.NoError(t, apitest.ErrOf(operations.Put(t.Context(), fmt.Sprint(i), operation(filter), 0)))
		}

		apitest.NoError(t, s.Purge(t.Context()))
		wantErased(t, s, dir)
		for i, filter := range slices.Sorted(maps.Keys(filters)) {
			got, err := operations.Get(t.Context(), fmt.Sprint(i))
			apitest.NoError(t, err)
			apitest.WantEqual(t, filter, got.Value, operation(filters[filter]))
		}
	})
}
