package runs_test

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

// An enqueueWrapper overrides Enqueue with a function.
type enqueueWrapper struct {
	*scheduler.Scheduler
	enqueue func(context.Context, scheduler.Call) (scheduler.RunID, error)
}

func (c enqueueWrapper) Enqueue(ctx context.Context, call scheduler.Call) (scheduler.RunID, error) {
	return c.enqueue(ctx, call)
}

var (
	kiosk      = scheduler.NewJob[int]("kiosk")
	kioskBell  = scheduler.NewSignal[int]("bell")
	kioskOwner = scheduler.NewUpdate[int, string]("owner")
)

// startKiosk starts a scheduler on which kiosk takes a minute to reply with its tenant.
func startKiosk(t *testing.T) *scheduler.Scheduler {
	t.Helper()
	return apitest.Start(t, scheduler.WithFunc(kiosk, func(ctx context.Context, _ int) error {
		req, err := kioskOwner.Receive(ctx, "owner").Wait(ctx)
		if err != nil {
			return err
		}
		time.Sleep(time.Minute)
		x := scheduler.Current(ctx)
		run, err := x.Client().Get(ctx, x.ID())
		return req.Reply(ctx, run.Tenant, err)
	}))
}

func TestClient_WrapperSeesEveryStart(t *testing.T) {
	for _, inner := range []string{"scheduler", "remote", "recorder"} {
		t.Run(inner, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, s := t.Context(), startKiosk(t)
				c := tenantWrapper{s, "acme"}
				switch inner {
				case "remote":
					c.Client, _ = remotetest.NewClient(t, s)
				case "recorder":
					c.Client = schedulertest.NewClient(t)
				}

				signaled, err := kioskBell.SendOrStart(ctx, c, kiosk.With(0, scheduler.Unique("a")), 1)
				apitest.NoError(t, err)
				owner, called, err := kioskOwner.CallOrStart(ctx, c, kiosk.With(0, scheduler.Unique("b")), 1)
				if inner != "recorder" && (owner != "acme" || err != nil) {
					t.Errorf("CallOrStart() = %q, %v; want acme", owner, err)
				}
				for _, id := range []scheduler.RunID{signaled, called} {
					run, err := c.Get(ctx, id)
					apitest.NoError(t, err)
					apitest.WantEqual(t, "tenant", run.Tenant, "acme")
				}
			})
		})
	}
}

func TestClient_WrapperNeitherLosesNorRepeatsAStartingMessage(t *testing.T) {
	denied := errors.New("denied")
	for behavior, wantErr := range map[string]error{"deadline": nil, "repeat": nil, "batch": nil, "deny": denied, "drop": scheduler.ErrInvalid} {
		t.Run(behavior, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startKiosk(t)
				c := enqueueWrapper{s, func(ctx context.Context, call scheduler.Call) (id scheduler.RunID, _ error) {
					ctx, cancel := context.WithTimeout(ctx, time.Second) // shorter than the wait for the reply
					defer cancel()
					call = call.With(scheduler.ForTenant("acme"))
					switch behavior {
					case "repeat":
						apitest.NoError(t, apitest.ErrOf(s.Enqueue(ctx, call)))
					case "batch":
						return id, apitest.ErrOf(s.EnqueueEach(ctx, []scheduler.Call{call}))
					case "deny":
						return id, denied
					case "drop":
						return id, nil
					}
					return s.Enqueue(ctx, call)
				}}

				call := kiosk.With(0, scheduler.Unique("k"))
				id, sendErr := kioskBell.SendOrStart(t.Context(), c, call, 1)
				owner, _, callErr := kioskOwner.CallOrStart(t.Context(), c, call, 1)
				if !errors.Is(sendErr, wantErr) || !errors.Is(callErr, wantErr) {
					t.Fatalf("errors = %v and %v, want %v", sendErr, callErr, wantErr)
				}
				if wantErr != nil {
					apitest.WantEqual(t, "runs", apitest.Live(t, s), 0)
					return
				}
				apitest.WantEqual(t, "tenant", owner, "acme")
				apitest.WantEqual(t, "signals", len(apitest.Get(t, s, id).UnreadSignals), 1)
			})
		})
	}
}
