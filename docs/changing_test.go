package docs_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/golden"
	"github.com/escapement-go/scheduler/schedulertest"
)

type Fee struct {
	AmountCents int `json:"Cents"`
}

var (
	ChargeFee      = scheduler.NewJob[Fee]("fee", scheduler.Timeout(time.Minute))
	EmailSummary   = scheduler.NewJob[string]("summary.email", scheduler.Timeout(time.Minute))
	Collection     = scheduler.NewTask[scheduler.None, int]("collect", scheduler.Timeout(time.Minute))
	InvoicePaid    = scheduler.NewSignal[int]("paid")
	InvoiceSettled = scheduler.NewSignal[int]("settled")
)

func emailSummary(context.Context, string) error { return nil }

func awaitPayment(ctx context.Context) (int, error) {
	version, err := scheduler.Version(ctx, "settled", 1)
	if err != nil {
		return 0, err
	}
	if version == 0 {
		return InvoicePaid.Next(ctx).Wait(ctx)
	}
	return InvoiceSettled.Next(ctx).Wait(ctx)
}

// releaseOptions has renamed a field, a task and a signal since testdata/release.backup.
func releaseOptions() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(ChargeFee, func(context.Context, Fee) error { return nil }),
		scheduler.WithFunc(EmailSummary, emailSummary),
		scheduler.WithFunc(scheduler.NewJob[string]("summary", scheduler.Timeout(time.Minute)), emailSummary), // its former name
		scheduler.WithHandler(Collection, func(ctx context.Context, _ scheduler.None) (int, error) { return awaitPayment(ctx) }),
	}
}

func TestRelease_KeepsStoredWork(t *testing.T) {
	opts := append(releaseOptions(), scheduler.WithWorkflowCheck())
	if _, err := scheduler.Check(t.Context(), "testdata/release.backup", opts...); err != nil {
		t.Fatal(err) // lists the faults
	}
}

func TestRelease_FailsWithPlainRenames(t *testing.T) {
	found, err := scheduler.Check(t.Context(), "testdata/release.backup", scheduler.WithWorkflowCheck(),
		scheduler.WithFunc(scheduler.NewJob[struct{ AmountCents int }]("fee", scheduler.Timeout(time.Minute)), func(context.Context, struct{ AmountCents int }) error { return nil }),
		scheduler.WithFunc(EmailSummary, emailSummary),
		scheduler.WithHandler(Collection, func(ctx context.Context, _ scheduler.None) (int, error) { return InvoiceSettled.Next(ctx).Wait(ctx) }),
	)
	if !errors.Is(err, scheduler.ErrConflict) || len(found) != 3 {
		t.Errorf("got %v and error %v, want a fault for each of the three tasks", found, err)
	}
}

func TestRelease_WritesBackup(t *testing.T) {
	path := t.TempDir() + "/release.backup"
	if *golden.Update {
		path = "testdata/release.backup"
	}
	type oldFee struct{ Cents int }
	fee, summary := scheduler.NewJob[oldFee]("fee", scheduler.Timeout(time.Minute)), scheduler.NewJob[string]("summary", scheduler.Timeout(time.Minute))
	deployed := []scheduler.Option{
		scheduler.WithFunc(fee, func(context.Context, oldFee) error { return nil }),
		scheduler.WithFunc(summary, emailSummary),
		scheduler.WithHandler(Collection, func(ctx context.Context, _ scheduler.None) (int, error) { return InvoicePaid.Next(ctx).Wait(ctx) }),
	}
	samples := []scheduler.Call{
		fee.With(oldFee{900}, scheduler.In(24*time.Hour)), summary.With("ada", scheduler.In(24*time.Hour)), Collection.With(scheduler.None{}),
	}

	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		_, err := s.EnqueueMany(t.Context(), samples) // delayed runs, and workflows
		s.Advance(time.Hour)                          // until the workflows wait
		f, createErr := os.Create(path)
		if err := errors.Join(err, createErr, s.Backup(t.Context(), f), f.Close()); err != nil {
			t.Fatal(err)
		}
	}, append(deployed, scheduler.WithDataDir(t.TempDir()))...)

	if _, err := scheduler.Check(t.Context(), path, releaseOptions()...); err != nil {
		t.Error(err)
	}
}
