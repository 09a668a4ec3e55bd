package remote_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

func TestSchedules_OlderNodeIgnoresHandlerTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		older := serveNode(t, grpc.UnaryInterceptor(func(context.Context, any, *grpc.UnaryServerInfo, grpc.UnaryHandler) (any, error) {
			return &pb.EditSchedulesResponse{Results: []*pb.ScheduleResult{{Outcome: "created"}, {Outcome: "created"}}}, nil
		}))
		schedules := scheduler.SchedulesOf(older.client())

		var log apitest.LogBuffer
		s := apitest.Start(t, log.Capture(slog.LevelWarn), scheduler.WithHandler(echo, func(ctx context.Context, _ string) (string, error) {
			results, err := schedules.SetEach(ctx, []scheduler.ScheduleSpec{
				{ID: "unnamed", When: scheduler.Cron("@daily"), Call: echo.With("")},
				{ID: "named", When: scheduler.Cron("@daily"), Call: echo.With("", scheduler.ForTenant("oak"))},
			})
			var warned strings.Builder
			for i, r := range results {
				for kind := range r.Warnings.All() {
					fmt.Fprint(&warned, i, " ", kind)
				}
			}
			return warned.String(), err
		}))

		for tenant, want := range map[string]string{"oak": "0 tenant_ignored", "": ""} {
			var opts []scheduler.RunOption
			if tenant != "" {
				opts = append(opts, scheduler.ForTenant(tenant))
			}
			got, err := apitest.Enqueue(t, s, echo, "", opts...).Wait(t.Context())
			apitest.NoError(t, err)
			apitest.WantEqual(t, "warnings for tenant "+tenant, got, want)
		}
		synctest.Wait()
		apitest.WantEqual(t, "log lines", log.CountLines("tenant_ignored"), 1)
	})
}
