package runs_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/metric"
	"go.opentelemetry.io/otel/metric/noop"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// chanMutex blocks application code, such as a logger, while it is held. Unlike
// sync.Mutex, waiting on it lets virtual time advance.
type chanMutex chan struct{}

func newChanMutex() chanMutex { return make(chanMutex, 1) }

func (m chanMutex) lock()   { m <- struct{}{} }
func (m chanMutex) unlock() { <-m }

func (m chanMutex) wait() {
	m.lock()
	defer m.unlock()
}

// blockingLogHandler blocks on a chanMutex, optionally in Enabled too.
type blockingLogHandler struct {
	chanMutex
	blockEnabled bool
}

func (h blockingLogHandler) Enabled(context.Context, slog.Level) bool {
	if h.blockEnabled {
		h.wait()
	}
	return true
}

func (h blockingLogHandler) Handle(context.Context, slog.Record) error {
	h.wait()
	return nil
}

func (h blockingLogHandler) WithAttrs([]slog.Attr) slog.Handler {
	h.wait()
	return h
}

func (h blockingLogHandler) WithGroup(string) slog.Handler { return h }

// stuckMeters provides histograms that block on a chanMutex.
type (
	stuckMeters struct {
		noop.MeterProvider
		chanMutex
	}
	stuckMeter struct {
		noop.Meter
		chanMutex
	}
	stuckHistogram struct {
		noop.Float64Histogram
		chanMutex
	}
)

func (m stuckMeters) Meter(string, ...metric.MeterOption) metric.Meter {
	return stuckMeter{chanMutex: m.chanMutex}
}

func (m stuckMeter) Float64Histogram(string, ...metric.Float64HistogramOption) (metric.Float64Histogram, error) {
	return stuckHistogram{chanMutex: m.chanMutex}, nil
}

func (h stuckHistogram) Record(context.Context, float64, ...metric.RecordOption) { h.wait() }

var failingTask = scheduler.NewTask[string, string]("doomed", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 2}))

// mustFail enqueues runs that log a failure and waits for them.
func mustFail(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx := apitest.Context(t)
	for range 20 {
		f, err := failingTask.Enqueue(ctx, s, "")
		if err != nil {
			t.Fatalf("Enqueue: %v", err)
		}
		if _, err := f.Wait(ctx); err == nil || ctx.Err() != nil {
			t.Fatalf("Wait: got %v, want the error of the run", err)
		}
	}
}

func alwaysFail(context.Context, string) (string, error) { return "", errors.New("expected failure") }

func TestScheduler_ToleratesBlockedTelemetry(t *testing.T) {
	for name, option := range map[string]func(chanMutex) scheduler.Option{
		"logger": func(s chanMutex) scheduler.Option {
			return scheduler.WithLogger(slog.New(blockingLogHandler{s, false}))
		},
		"logger Enabled": func(s chanMutex) scheduler.Option { return scheduler.WithLogger(slog.New(blockingLogHandler{s, true})) },
		"meters":         func(s chanMutex) scheduler.Option { return scheduler.WithMeterProvider(stuckMeters{chanMutex: s}) },
	} {
		t.Run(name, func(t *testing.T) {
			blocker := newChanMutex()
			s, err := scheduler.New(scheduler.WithHandler(failingTask, alwaysFail), option(blocker))
			if err != nil {
				t.Fatal(err)
			}
			blocker.lock()
			release := sync.OnceFunc(blocker.unlock)
			defer release()
			apitest.NoError(t, s.Start(apitest.Context(t)))
			mustFail(t, s)
			release() // else Shutdown waits a second
			apitest.Shutdown(t, s)
		})
	}
}

func TestLongCluster_ToleratesBlockedLeaderLogger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := map[string]chanMutex{"a": newChanMutex(), "b": newChanMutex(), "c": newChanMutex()}
		c := apitest.StartDiskCluster(t, func(id string) []scheduler.Option {
			return []scheduler.Option{scheduler.WithHandler(failingTask, alwaysFail), scheduler.WithLogger(slog.New(blockingLogHandler{logs[id], false}))}
		})
		leader := c.Leader()
		logs[leader].lock()
		defer logs[leader].unlock()
		for _, s := range c.Nodes {
			mustFail(t, s)
		}
	})
}

func TestShutdown_WaitsASecondForTheLogger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unblock := make(chan struct{})
		s := apitest.Start(t, scheduler.WithLogger(slog.New(apitest.LogHandler(func(slog.Record) { <-unblock }))))
		began := time.Now()
		apitest.Shutdown(t, s)
		if got := time.Since(began); got != time.Second {
			t.Errorf("Shutdown took %v, want 1s", got)
		}
		close(unblock)
	})
}

// An application may enqueue a run for each logged error.
func TestWithLogger_MayCallTheScheduler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		var alerts apitest.LineRecorder
		alert := scheduler.NewTask[string, string]("alert")
		s = apitest.NewScheduler(t,
			scheduler.WithHandler(failingTask, alwaysFail),
			scheduler.WithHandler(alert, func(_ context.Context, text string) (string, error) {
				alerts.Add("%s", text)
				return "", nil
			}),
			scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
				if r.Level == slog.LevelError {
					apitest.Enqueue(t, s, alert, r.Message)
				}
			}))),
		)
		apitest.NoError(t, s.Start(t.Context()))
		apitest.Enqueue(t, s, failingTask, "")
		time.Sleep(time.Minute)
		synctest.Wait()
		apitest.WantLines(t, "alerts", alerts.Take(), "run failed permanently")
		apitest.Shutdown(t, s)
	})
}
