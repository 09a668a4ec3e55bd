package docs_test

// This file compiles the short snippets of the guides that belong to no larger example.

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"go.opentelemetry.io/otel/exporters/prometheus"
	"go.opentelemetry.io/otel/sdk/metric"
	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/worker/remote"
)

// runs.md

var _ = func(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
	err := s.Cancel(ctx, id)
	return err
}

var _ = func(ctx context.Context, s *scheduler.Scheduler, card Card) (scheduler.RunID, error) {
	run, err := Charge.Enqueue(ctx, s, card, scheduler.In(time.Hour), scheduler.Priority(scheduler.High))
	return run.ID(), err
}

var _ = func(ctx context.Context, s *scheduler.Scheduler, visa, amex Card) ([]scheduler.RunID, error) {
	ids, err := s.EnqueueMany(ctx, []scheduler.Call{Charge.With(visa), Charge.With(amex)})
	return ids, err
}

var _ = []scheduler.Option{
	scheduler.WithCrashReports(),
}

// workflows.md

var (
	StartServer = scheduler.NewTask[string, string]("server.start", scheduler.Timeout(time.Minute))
	StopServer  = scheduler.NewTask[string, string]("server.stop", scheduler.Timeout(time.Minute))
	RunTests    = scheduler.NewTask[string, string]("server.test", scheduler.Timeout(time.Minute))
)

func startTrial(ctx context.Context, _ string) (string, error) {
	coupon, err := scheduler.Step(ctx, "create coupon", func(context.Context) (string, error) {
		return rand.Text(), nil // recorded, so the workflow has the same code after a restart
	})
	if err != nil {
		return "", err
	}
	return coupon, scheduler.Sleep(ctx, "trial period", 14*24*time.Hour)
}

func testOnServer(ctx context.Context, _ string) (string, error) {
	server := StartServer.Step(ctx, "start", "staging")
	StopServer.From(ctx, "stop", server, scheduler.Finally()) // whether or not the tests pass
	return RunTests.From(ctx, "test", server).Wait(ctx)
}

// schedules.md

var _ = []scheduler.Option{
	scheduler.WithCron("clean-up", "*/5 * * * *", cleanUp, scheduler.Overlap(scheduler.OverlapQueue(3))),
}

var _ = func() scheduler.Trigger {
	christmas := scheduler.BlackoutWindow("0 0 25 12 *", 24*time.Hour)
	daily := scheduler.Cron("0 9 * * *", scheduler.Except(christmas))
	return daily
}

var _ = func(ctx context.Context, s *scheduler.Scheduler) (int, error) {
	n, err := s.Backfill(ctx, "digest", time.Now().AddDate(0, 0, -7), time.Now(), time.Minute)
	return n, err
}

// operations.md

var _ = func(codec scheduler.Codec) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithCodec(codec),
	}
}

// console.md

var _ = func(config *console.Config, tenantOf func(*http.Request) string) {
	config.Scope = func(r *http.Request) console.Scope {
		return console.Scope{Tenants: []string{tenantOf(r)}} // from your login
	}
	config.Mask = func(_, field string) bool { return strings.EqualFold(field, "iban") }
}

// limits.md

var _ = func(w http.ResponseWriter, err error) {
	if e, ok := errors.AsType[*scheduler.OverloadedError](err); ok && e.RetryAfter > 0 {
		w.Header().Set("Retry-After", fmt.Sprint(math.Ceil(e.RetryAfter.Seconds())))
		http.Error(w, "too busy", http.StatusServiceUnavailable)
	}
}

var (
	Newsletter = scheduler.NewJob[string]("newsletter", scheduler.Timeout(time.Minute), scheduler.InQueue("bulk"), scheduler.Priority(scheduler.Low))
	Reset      = scheduler.NewJob[string]("reset", scheduler.Timeout(time.Minute), scheduler.Priority(scheduler.High))
)

var _ = func(ctx context.Context, s *scheduler.Scheduler) error {
	_, err := Newsletter.Enqueue(ctx, s, "mei@example.com", scheduler.StartWithin(24*time.Hour))
	return err
}

var _ = []scheduler.Option{
	scheduler.WithTenant("free", scheduler.Tenant{MaxWaiting: 1000, MaxSchedules: 10}),
}

// placement.md

var _ = func(ctx context.Context) []int {
	gpus := scheduler.Current(ctx).Units("gpu") // such as [4 5 6 7]
	return gpus
}

var (
	Tune    = scheduler.NewJob[string]("model.tune", scheduler.Timeout(12*time.Hour), scheduler.Uses("gpu", 8), scheduler.Preemptible())
	Predict = scheduler.NewJob[string]("model.predict", scheduler.Timeout(time.Minute), scheduler.Uses("gpu", 1), scheduler.Priority(scheduler.Critical))
)

// cluster.md

var _ = func(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) (scheduler.Run, error) {
	run, err := s.Get(scheduler.Linearizable(ctx), id)
	return run, err
}

// workers.md

var _ = func(mux *http.ServeMux, worker *remote.Worker) {
	mux.Handle("GET /readyz", worker.ReadinessHandler())
}

var _ = func(server *grpc.Server, s *scheduler.Scheduler) {
	remote.Register(server, s, remote.RequireToken(os.Getenv("WORKER_TOKEN")))
}

var _ = func(ctx context.Context, c *remote.Client) error {
	pay := scheduler.NewJob[string]("pay") // in a program that only enqueues
	_, err := pay.Enqueue(ctx, c, "Ada", scheduler.Priority(scheduler.High))
	return err
}

// monitoring.md

var _ = func(mux *http.ServeMux) (*scheduler.Scheduler, error) {
	exporter, err := prometheus.New()
	if err != nil {
		return nil, err
	}
	mux.Handle("GET /metrics", promhttp.Handler())
	provider := metric.NewMeterProvider(metric.WithReader(exporter), metric.WithCardinalityLimit(0))
	return scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"), scheduler.WithMeterProvider(provider))
}

// calendars.md

var _ = func() scheduler.Trigger {
	stocktaking := scheduler.Days("2027-01-09")
	trigger := scheduler.Cron("0 9 * * MON-FRI", scheduler.WorkingDays(stocktaking))
	return trigger
}

var _ = func() scheduler.Trigger {
	closed := scheduler.Days("2027-12-24", "2027-12-31")
	trigger := scheduler.Cron("0 9 * * MON-FRI", scheduler.Except(closed))
	return trigger
}
