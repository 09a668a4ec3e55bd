package runs_test

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestUniquePerTenant_SeparatesTenants(t *testing.T) {
	run(t, func(f *fixture) {
		ctx := f.t.Context()
		invoice := func(tenant string) scheduler.Call {
			return save.With(tenant, scheduler.ForTenant(tenant), scheduler.Unique("7"), scheduler.UniquePerTenant(), scheduler.UniqueFor(time.Hour))
		}
		ids, err := f.EnqueueMany(ctx, []scheduler.Call{invoice("a"), invoice("b")})
		f.must(err)
		f.wantExplained(ids[0], "", `unique key "7"`)
		if got, err := f.SendSignal(ctx, scheduler.SignalRequest{Name: "paid", Start: new(invoice("b"))}); got != ids[1] {
			f.t.Errorf("signal went to %v, %v, want %v", got, err, ids[1])
		}

		f.Advance(2 * time.Minute)
		f.Outage(time.Second)
		apitest.WantErr(f.t, "same tenant", apitest.ErrOf(f.Enqueue(ctx, invoice("a"))), scheduler.ErrConflict)
		f.must(apitest.ErrOf(f.Enqueue(ctx, invoice("c"))))
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestEnqueueEach_ReportsOutcomes(t *testing.T) {
	for _, via := range []string{"scheduler", "remote", "remote with a lost response"} {
		t.Run(via, func(t *testing.T) {
			run(t, func(f *fixture) {
				enqueueEach := f.EnqueueEach
				if via != "scheduler" {
					client, loseResponse := remotetest.NewClient(f.t, f.Scheduler.Scheduler)
					if enqueueEach = client.EnqueueEach; via != "remote" {
						loseResponse()
					}
				}
				finished := f.enqueue("finished")
				f.Advance(2 * time.Minute)
				later, doc := scheduler.In(time.Hour), scheduler.Debounce("doc", time.Hour)
				holder := f.enqueue("holder", scheduler.Unique("old"), later)

				got, err := enqueueEach(f.t.Context(), []scheduler.Call{
					save.With("", scheduler.Unique("old")), save.With("", scheduler.WithID(finished)),
					save.With("", scheduler.Unique("new"), later), save.With("", scheduler.Unique("new")),
					save.With("a", doc), save.With("b", doc),
				})
				f.must(err)
				want := []scheduler.EnqueueResult{
					{ID: holder, Outcome: scheduler.EnqueueDuplicate},
					{ID: finished, Outcome: scheduler.EnqueueDuplicate},
					{ID: got[2].ID, Outcome: scheduler.EnqueueCreated},
					{ID: got[2].ID, Outcome: scheduler.EnqueueDuplicate},
					{ID: got[4].ID, Outcome: scheduler.EnqueueCreated},
					{ID: got[4].ID, Outcome: scheduler.EnqueueMerged},
				}
				if input := f.get(got[4].ID).Input; !slices.Equal(got, want) || string(input) != `"b"` {
					f.t.Errorf("got %v with input %s, want %v with b", got, input, want)
				}

				_, err = enqueueEach(f.t.Context(), []scheduler.Call{save.With("", scheduler.Unique("old")), save.With("")})
				apitest.WantErr(f.t, "full queue", err, scheduler.ErrOverloaded)
				f.wantStarts("finished at 0s")
			}, scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{MaxWaiting: 3}))
		})
	}
}

func TestRemoteDebounce_ReturnsRunsAfterLostResponse(t *testing.T) {
	run(t, func(f *fixture) {
		client, loseResponse := remotetest.NewClient(f.t, f.Scheduler.Scheduler)
		doc, other := scheduler.Debounce("doc", time.Hour), scheduler.Debounce("other", time.Hour)
		pending := f.enqueue("a", doc)
		loseResponse()
		ids, err := client.EnqueueMany(f.t.Context(), []scheduler.Call{save.With("b", doc), save.With("c", other)})
		f.must(err)
		if ids[0] != pending || string(f.get(pending).Input) != `"b"` || string(f.get(ids[1]).Input) != `"c"` {
			f.t.Errorf("got runs %v, want %v with input b, then one with c", ids, pending)
		}
	})
}

func TestRemoteDebounce_RetryReturnsFinishedRun(t *testing.T) {
	run(t, func(f *fixture) {
		client, loseResponse := remotetest.NewClient(f.t, f.Scheduler.Scheduler)
		doc := scheduler.Debounce("doc", time.Hour)
		want := f.enqueue("a", doc)

		loseResponse()
		var retry sync.WaitGroup
		retry.Go(func() {
			if got, err := client.Enqueue(f.t.Context(), save.With("b", doc)); err != nil || got != want {
				f.t.Errorf("Enqueue = %v, %v, want %v", got, err, want)
			}
		})
		for f.get(want).DebouncedCalls < 2 {
			f.Advance(time.Millisecond) // less than the client's backoff
		}
		f.must(f.Cancel(f.t.Context(), want))
		retry.Wait()
	})
}

func TestEnqueueEach_IdentifiesMergedRunAfterRestart(t *testing.T) {
	run(t, func(f *fixture) {
		doc, repeated := scheduler.Debounce("doc", time.Hour), scheduler.WithID(scheduler.NewRunID())
		id := f.enqueue("a", doc)
		f.enqueue("b", doc, repeated)
		for range 200 { // more than a page of recent IDs
			f.enqueue("c", doc)
		}
		f.must(f.Cancel(f.t.Context(), id))
		f.Outage(time.Second)

		got, err := f.EnqueueEach(f.t.Context(), []scheduler.Call{save.With("b", doc, repeated)})
		f.must(err)
		if want := (scheduler.EnqueueResult{ID: id, Outcome: scheduler.EnqueueDuplicate}); got[0] != want {
			f.t.Errorf("got %v, want %v", got[0], want)
		}
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestRemoteDebounce_RetryKeepsNewerInput(t *testing.T) {
	for name, finished := range map[string]bool{"pending": false, "finished": true} {
		t.Run(name, func(t *testing.T) {
			run(t, func(f *fixture) {
				client, loseResponse := remotetest.NewClient(f.t, f.Scheduler.Scheduler)
				doc := scheduler.Debounce("doc", time.Hour)
				id := f.enqueue("a", doc)

				loseResponse()
				var retry sync.WaitGroup
				retry.Go(func() {
					got, err := client.EnqueueEach(f.t.Context(), []scheduler.Call{save.With("b", doc)})
					if err != nil || got[0].Outcome != scheduler.EnqueueMerged || got[0].ID != id {
						f.t.Errorf("EnqueueEach = %v, %v, want a merge into %v", got, err, id)
					}
				})
				for f.get(id).DebouncedCalls < 2 {
					f.Advance(time.Millisecond) // less than the client's backoff
				}
				f.enqueue("c", doc)
				if finished {
					f.must(f.Cancel(f.t.Context(), id))
				}
				retry.Wait()

				runs := apitest.Collect(f.t, f.Runs(f.t.Context(), scheduler.RunFilter{}))
				if input := f.get(id).Input; len(runs) != 1 || string(input) != `"c"` {
					f.t.Errorf("got %d runs, the first with input %s, want one with c", len(runs), input)
				}
			})
		})
	}
}
