package docs_test

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

type tenantClient struct {
	scheduler.Client
	tenant string
}

func (c tenantClient) Unwrap() scheduler.Client { return c.Client }

func (c tenantClient) Enqueue(ctx context.Context, call scheduler.Call) (scheduler.RunID, error) {
	return c.Client.Enqueue(ctx, call.With(scheduler.ForTenant(c.tenant)))
}

func TestWrappedClient(t *testing.T) {
	job := scheduler.NewJob[int]("sync", scheduler.Timeout(time.Minute))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		c := tenantClient{s, "acme"}
		if _, err := job.Enqueue(t.Context(), c, 1, scheduler.Unique("k")); err != nil {
			t.Fatal(err)
		}
		if _, err := job.Find(t.Context(), c, "k", scheduler.ForTenant("acme")); err != nil {
			t.Error(err)
		}
	}, scheduler.WithEdition(2027), apitest.ProductionRetention, scheduler.WithTasks("sync"))
}
