package runs_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

type tenantWrapper struct {
	scheduler.Client
	tenant string
}

func (c tenantWrapper) Enqueue(ctx context.Context, call scheduler.Call) (scheduler.RunID, error) {
	return c.Client.Enqueue(ctx, call.With(scheduler.ForTenant(c.tenant)))
}

func (c tenantWrapper) Unwrap() scheduler.Client { return c.Client }

func TestClient_UnwrapReachesEveryOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		desk, lines := scheduler.NewJob[int]("desk"), scheduler.NewStream[int]("lines")
		open, double := scheduler.NewSignal[int]("open"), scheduler.NewUpdate[int, int]("double")
		s := apitest.Start(t, scheduler.WithFunc(desk, func(ctx context.Context, _ int) error {
			n, err := open.Receive(ctx, "open").Wait(ctx)
			if err != nil {
				return err
			}
			if err := lines.Append(ctx, n); err != nil {
				return err
			}
			request, err := double.Receive(ctx, "double").Wait(ctx)
			if err != nil {
				return err
			}
			return request.Reply(ctx, 2*n, nil)
		}))
		ctx, c := t.Context(), tenantWrapper{tenantWrapper{s, "acme"}, "overridden"}

		run, err := desk.Enqueue(ctx, c, 0, scheduler.Unique("k"))
		apitest.NoError(t, err)
		apitest.WantEqual(t, "tenant", apitest.Get(t, s, run.ID()).Tenant, "acme")
		found, err := desk.Find(ctx, c, "k")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "found run", found.ID(), run.ID())
		apitest.NoError(t, open.WithKey("once").Send(ctx, c, run.ID(), 4))
		reply, err := double.Call(ctx, c, run.ID(), 0)
		apitest.NoError(t, err)
		apitest.WantEqual(t, "reply", reply, 8)
		apitest.WantEqual(t, "items", len(apitest.Collect(t, lines.Read(ctx, c, run.ID(), 0))), 1)

		for _, opaque := range []scheduler.Client{struct{ scheduler.Client }{s}, tenantWrapper{}} {
			apitest.WantErr(t, "Find without a client to unwrap", apitest.ErrOf(desk.Find(ctx, opaque, "k")), scheduler.ErrInvalid)
		}
	})
}

func TestCall_WithLeavesTheOriginal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		call := apitest.Echo.With("x", scheduler.Key("k"))
		ids, err := s.EnqueueMany(t.Context(), []scheduler.Call{call.With(scheduler.ForTenant("acme"), scheduler.InQueue("mail")), call})
		apitest.NoError(t, err)
		for i, want := range []string{"acme/mail/k", "/default/k"} {
			r := apitest.Get(t, s, ids[i])
			apitest.WantEqual(t, "tenant, queue and key", r.Tenant+"/"+r.Queue+"/"+r.Key, want)
		}
		apitest.WantErr(t, "zero Call", apitest.ErrOf(s.Enqueue(t.Context(), scheduler.Call{}.With(scheduler.ForTenant("acme")))), scheduler.ErrInvalid)
	})
}
