package docs_test

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler"
)

var _ = func() {
	scheduler.WithRetention(scheduler.Retention{MaxAge: 24 * time.Hour, FailedMaxAge: 30 * 24 * time.Hour, MaxRuns: 1_000_000, MaxBytes: 8 << 30})

	payroll := scheduler.NewJob[string]("payroll", scheduler.Timeout(time.Hour), scheduler.Retain(400*24*time.Hour))
	ping := scheduler.NewJob[string]("ping", scheduler.Timeout(10*time.Second), scheduler.Retain(time.Hour), scheduler.RetainFailed(72*time.Hour))
	_, _ = payroll, ping
}

var _ = func(ctx context.Context, s *scheduler.Scheduler) (int, error) {
	n, err := s.DeleteMany(ctx, scheduler.RunFilter{Tasks: []string{"ping"}})
	if err == nil {
		err = s.Purge(ctx)
	}
	return n, err
}

var _ = func(ctx context.Context, s *scheduler.Scheduler) (scheduler.Erasure, error) {
	erased, err := s.EraseTenant(ctx, "Acme, Inc.")
	return erased, err
}
