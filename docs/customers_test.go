package docs_test

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

var customerDigest = scheduler.NewJob[string]("digest", scheduler.Timeout(time.Minute))

type customer struct{ ID, Email, Cron, Zone string }

func saveDigest(ctx context.Context, client scheduler.Client, c customer) error {
	when := scheduler.Cron(c.Cron, scheduler.Zone(c.Zone))
	return scheduler.SchedulesOf(client).Set(ctx, "digest-"+c.ID, when, customerDigest.With(c.Email), scheduler.ForTenant(c.ID))
}

func formErrors(err error) map[string]string {
	if e, ok := errors.AsType[*cron.ZoneError](err); ok {
		return map[string]string{"zone": e.Error()}
	}
	if errors.Is(err, scheduler.ErrInvalid) {
		return map[string]string{"cron": errors.Unwrap(err).Error()} // without the operation and ID
	}
	return nil
}

func pauseDigest(ctx context.Context, client scheduler.Client, c customer) error {
	err := scheduler.SchedulesOf(client).Pause(ctx, "digest-"+c.ID)
	return err
}

func syncDigests(ctx context.Context, client scheduler.Client, customers []customer) error {
	var specs []scheduler.ScheduleSpec
	for _, c := range customers {
		call := customerDigest.With(c.Email, scheduler.ForTenant(c.ID))
		specs = append(specs, scheduler.ScheduleSpec{ID: "digest-" + c.ID, When: scheduler.Cron(c.Cron, scheduler.Zone(c.Zone)), Call: call})
	}
	results, err := scheduler.SchedulesOf(client).SetEach(ctx, specs)
	for _, r := range results {
		if r.Err != nil {
			slog.Warn("digest rejected", "error", r.Err)
		}
	}
	return err
}

func TestCustomers_SignUpWithoutNode(t *testing.T) {
	client := schedulertest.NewClient(t)
	err := saveDigest(t.Context(), client, customer{ID: "c42", Cron: "0 8 * * *", Zone: "Europe/Berlin"})
	apitest.NoError(t, err)
}

func TestCustomers_SeeTheirMistakes(t *testing.T) {
	client := schedulertest.NewClient(t)
	for _, tc := range []struct{ cron, zone, field, want string }{
		{"0 25 * * *", "UTC", "cron", "hour"},
		{"0 8 30 2 *", "UTC", "cron", "never fires"},
		{"0 8 * * *", "Mars/Base", "zone", "Mars/Base"},
	} {
		got := formErrors(saveDigest(t.Context(), client, customer{ID: "c42", Cron: tc.cron, Zone: tc.zone}))
		if !strings.Contains(got[tc.field], tc.want) || strings.Contains(got[tc.field], "c42") {
			t.Errorf("%q in %s: got %v, want %q beside %s", tc.cron, tc.zone, got, tc.want, tc.field)
		}
	}
}

func TestCustomers_ManageOnlyDigests(t *testing.T) {
	onlyDigests := remote.Authorize(func(_ context.Context, a remote.Access) error {
		if a.Schedule != "" && (a.Tenant == "" || a.Tasks[0] != "digest") {
			return errors.New("only customers' digests may be managed")
		}
		return nil
	})
	s := apitest.StartRealTime(t, scheduler.WithTasks("digest"))
	client, _ := remotetest.NewClient(t, s, remote.AllowSchedules(), onlyDigests)
	for id, want := range map[string]codes.Code{"c42": codes.OK, "": codes.PermissionDenied} {
		var opts []scheduler.ScheduleOption
		if id != "" {
			opts = append(opts, scheduler.ForTenant(id))
		}
		err := scheduler.SchedulesOf(client).Set(t.Context(), "digest-"+id, scheduler.Cron("@daily"), customerDigest.With(""), opts...)
		apitest.WantEqual(t, "status", status.Code(err), want)
	}
}
