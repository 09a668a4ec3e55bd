package runs_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var fetchPage = scheduler.NewJob[string]("page.fetch")

// A batchWrapper replaces EnqueueMany. It has no Unwrap, but a promoted EnqueueEach.
type batchWrapper struct {
	*scheduler.Scheduler
	enqueue func(context.Context, []scheduler.Call) ([]scheduler.RunID, error)
}

func (w batchWrapper) EnqueueMany(ctx context.Context, calls []scheduler.Call) ([]scheduler.RunID, error) {
	return w.enqueue(ctx, calls)
}

// wantEachOutcome enqueues a batch with every outcome, and checks the tenant of its runs.
func wantEachOutcome(ctx context.Context, t *testing.T, c scheduler.Client, tenant string) {
	unique, debounced := fetchPage.With("", scheduler.Unique("home")), fetchPage.With("", scheduler.Debounce("feed", time.Hour))
	calls := []scheduler.Call{unique, unique, debounced, debounced}
	got, err := scheduler.EnqueueEach(ctx, c, calls)
	if err != nil {
		t.Errorf("EnqueueEach: %v", err)
		return
	}
	apitest.WantEqual(t, "results", got, []scheduler.EnqueueResult{
		{ID: got[0].ID, Outcome: scheduler.EnqueueCreated},
		{ID: got[0].ID, Outcome: scheduler.EnqueueDuplicate},
		{ID: got[2].ID, Outcome: scheduler.EnqueueCreated},
		{ID: got[2].ID, Outcome: scheduler.EnqueueMerged},
	})
	if run, err := c.Get(ctx, got[0].ID); err != nil || run.Tenant != tenant {
		t.Errorf("got tenant %q and error %v, want %q", run.Tenant, err, tenant)
	}

	apitest.WantErr(t, "EnqueueMany of the same calls", apitest.ErrOf(c.EnqueueMany(ctx, calls)), scheduler.ErrConflict)
	apitest.WantErr(t, "an invalid call", apitest.ErrOf(scheduler.EnqueueEach(ctx, c, []scheduler.Call{unique, {}})), scheduler.ErrInvalid)
}

func TestEnqueueEach_TakesAnyClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		wantEachOutcome(t.Context(), t, apitest.Start(t, scheduler.WithTasks(fetchPage.Name())), "")

		client, loseResponse := remotetest.NewClient(t, apitest.Start(t, scheduler.WithTasks(fetchPage.Name())))
		loseResponse()
		wantEachOutcome(t.Context(), t, client, "")

		recorder := schedulertest.NewClient(t)
		wantEachOutcome(t.Context(), t, recorder, "")
		apitest.WantEqual(t, "recorded runs", len(recorder.Runs()), 2)

		apitest.WantErr(t, "no client", apitest.ErrOf(scheduler.EnqueueEach(t.Context(), nil, nil)), scheduler.ErrInvalid)
	})
}

func TestEnqueueEach_KeepsTenantOfHandler(t *testing.T) {
	crawl := scheduler.NewJob[int]("crawl")
	for _, host := range []string{"node", "remote worker"} {
		for _, kind := range []string{"handler", "batch"} {
			t.Run(host+"/"+kind, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					handler := scheduler.WithFunc(crawl, func(ctx context.Context, _ int) error {
						wantEachOutcome(ctx, t, scheduler.Current(ctx).Client(), "acme")
						return nil
					})
					if kind == "batch" {
						handler = scheduler.WithBatch(crawl, 1, 0, func(ctx context.Context, in []int) ([]scheduler.None, error) {
							wantEachOutcome(ctx, t, scheduler.CurrentBatch(ctx)[0].Client(), "acme")
							return make([]scheduler.None, len(in)), nil
						})
					}

					opts := []scheduler.Option{scheduler.WithTasks(fetchPage.Name())}
					if host == "node" {
						opts = append(opts, handler)
					}
					s := apitest.Start(t, opts...)
					if host != "node" {
						remotetest.StartWorker(t, s, handler)
					}
					apitest.Wait(t, apitest.Enqueue(t, s, crawl, 0, scheduler.ForTenant("acme")))
				})
			})
		}
	}
}

func TestEnqueueEach_PassesThroughWrapper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithTasks(fetchPage.Name()))
		oneByOne := batchWrapper{s, func(ctx context.Context, calls []scheduler.Call) (ids []scheduler.RunID, _ error) {
			for _, call := range calls {
				id, err := s.Enqueue(ctx, call.With(scheduler.ForTenant("acme"), scheduler.Priority(scheduler.High)))
				if err != nil {
					return nil, err
				}
				ids = append(ids, id)
			}
			return ids, nil
		}}
		wantEachOutcome(t.Context(), t, oneByOne, "acme")
	})
}

// Like an outbox, this client stores the calls for later.
func TestEnqueueEach_ReportsNoOutcomeThatClientCannotKnow(t *testing.T) {
	ids := []scheduler.RunID{scheduler.NewRunID(), scheduler.NewRunID()}
	deferred := batchWrapper{enqueue: func(context.Context, []scheduler.Call) ([]scheduler.RunID, error) { return ids, nil }}

	got, err := scheduler.EnqueueEach(t.Context(), deferred, slices.Repeat([]scheduler.Call{fetchPage.With("", scheduler.Unique("home"))}, 2))
	apitest.NoError(t, err)
	apitest.WantEqual(t, "results", got, []scheduler.EnqueueResult{{ID: ids[0]}, {ID: ids[1]}})
}
