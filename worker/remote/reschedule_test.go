package remote_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestNamedReschedule_ChangesOnlyWhatItNames(t *testing.T) {
	var accesses apitest.LineRecorder
	denied := false
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("worker"), scheduler.WithHandler(echo, apitest.Echoes))
		run := apitest.Enqueue(t, w.s, echo, "reminder", scheduler.In(time.Hour))
		id, updates := run.ID(), pb.NewNamedRunUpdatesClient(w.rawConn())
		reschedule := func(q *pb.NamedRescheduleRequest) codes.Code {
			q.Run = id[:]
			return status.Code(apitest.ErrOf(updates.Reschedule(t.Context(), q)))
		}

		at := apitest.Epoch.Add(48 * time.Hour)
		apitest.WantEqual(t, "at", reschedule(&pb.NamedRescheduleRequest{At: at.UnixNano()}), codes.OK)
		apitest.WantEqual(t, "priority and queue", reschedule(&pb.NamedRescheduleRequest{Priority: "high", Queue: "late"}), codes.OK)
		apitest.WantLines(t, "accesses", accesses.Take(), "Reschedule", "Reschedule")

		for name, q := range map[string]*pb.NamedRescheduleRequest{
			"nothing": {}, "two times": {At: 1, Delay: 1}, "priority": {Priority: "urgent"}, "queue": {Queue: "\x01"},
		} {
			apitest.WantEqual(t, name, reschedule(q), codes.InvalidArgument)
		}
		denied = true
		apitest.WantEqual(t, "denied", reschedule(&pb.NamedRescheduleRequest{DueNow: true}), codes.PermissionDenied)
		denied = false
		if got := apitest.Get(t, w.s, id); !got.Due.Equal(at) || got.Priority != scheduler.High || got.Queue != "late" {
			t.Errorf("run = %+v, want it due at %v with high priority in queue late", got, at)
		}

		apitest.WantEqual(t, "now", reschedule(&pb.NamedRescheduleRequest{DueNow: true}), codes.OK)
		apitest.WantEqual(t, "result", result(w, run), "reminder")
	}, remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Worker != "" {
			return nil
		}
		if accesses.Add("%s", a.Method); denied {
			return errors.New("denied")
		}
		return nil
	}))
}

func TestReschedule_OnOlderNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := serveNode(t, grpc.UnaryInterceptor(func(context.Context, any, *grpc.UnaryServerInfo, grpc.UnaryHandler) (any, error) {
			return nil, status.Error(codes.Unimplemented, "unknown service")
		}))
		err := echo.Future(w.client(), scheduler.NewRunID()).Reschedule(t.Context(), scheduler.In(time.Hour))
		apitest.WantErr(t, "Reschedule", err, scheduler.ErrFormatLevel)
	})
}

// Each call goes to another node than the one before.
func TestLongReminder_MovesThroughAnyNode(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		ctx, clients := apitest.Context(t), []scheduler.Client{w.client("a"), w.client("b"), w.client("c")}
		for i := range clients {
			key, at := fmt.Sprint("renewal-", i), apitest.Epoch.Add(48*time.Hour)
			var ids []scheduler.RunID
			for _, tenant := range []string{"acme", "zeta"} {
				run, err := echo.Enqueue(ctx, clients[i], "", scheduler.Unique(key), scheduler.UniquePerTenant(), scheduler.ForTenant(tenant), scheduler.In(time.Hour))
				apitest.NoError(t, err)
				ids = append(ids, run.ID())
			}
			found, err := echo.Find(ctx, clients[(i+1)%3], key, scheduler.ForTenant("acme"))
			apitest.NoError(t, err)
			apitest.NoError(t, found.Reschedule(ctx, scheduler.At(at)))

			for k, id := range ids {
				run, err := clients[(i+2)%3].Get(ctx, id)
				apitest.NoError(t, err)
				apitest.WantEqual(t, "moved the run of "+run.Tenant, run.Due.Equal(at), k == 0)
			}
			apitest.NoError(t, found.Cancel(ctx))
			apitest.WantErr(t, "canceled run", echo.Future(clients[i], ids[0]).Reschedule(ctx, scheduler.In(0)), scheduler.ErrConflict)
		}
	})
}
