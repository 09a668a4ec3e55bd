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

// A stuck is code of the application that does not return while somebody holds the lock: a logger that writes to a pipe
// which nobody reads, meters that wait for a collector.
// It is a channel, for which virtual time does not wait.
type stuck chan struct{}

func newStuck() stuck { return make(stuck, 1) }

func (s stuck) lock()   { s <- struct{}{} }
func (s stuck) unlock() { <-s }

func (s stuck) pass() {
	s.lock()
	defer s.unlock()
}

// pipe is a slog.Handler on a stuck; asks says that its Enabled is as stuck as the rest.
type pipe struct {
	stuck
	asks bool
}

func (p pipe) Enabled(context.Context, slog.Level) bool {
	if p.asks {
		p.pass()
	}
	return true
}

func (p pipe) Handle(context.Context, slog.Record) error {
	p.pass()
	return nil
}

func (p pipe) WithAttrs([]slog.Attr) slog.Handler {
	p.pass()
	return p
}

func (p pipe) WithGroup(string) slog.Handler { return p }

// stuckMeters have histograms on a stuck.
type (
	stuckMeters struct {
		noop.MeterProvider
		stuck
	}
	stuckMeter struct {
		noop.Meter
		stuck
	}
	stuckHistogram struct {
		noop.Float64Histogram
		stuck
	}
)

func (m stuckMeters) Meter(string, ...metric.MeterOption) metric.Meter {
	return stuckMeter{stuck: m.stuck}
}

func (m stuckMeter) Float64Histogram(string, ...metric.Float64HistogramOption) (metric.Float64Histogram, error) {
	return stuckHistogram{stuck: m.stuck}, nil
}

func (h stuckHistogram) Record(context.Context, float64, ...metric.RecordOption) { h.pass() }

var doomed = scheduler.NewTask[string, string]("doomed", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 2}))

// mustFail asks for runs that fail, of which the log tells, and waits for their ends.
func mustFail(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx := apitest.Within(t)
	for range 20 {
		f, err := doomed.Enqueue(ctx, s, "")
		if err != nil {
			t.Fatalf("Enqueue: %v", err)
		}
		if _, err := f.Wait(ctx); err == nil || ctx.Err() != nil {
			t.Fatalf("Wait: got %v, want the error of the run", err)
		}
	}
}

func fails(context.Context, string) (string, error) { return "", errors.New("as it must") }

func TestScheduler_works_while_code_of_the_application_hangs(t *testing.T) {
	for name, with := range map[string]func(stuck) scheduler.Option{
		"logger":               func(s stuck) scheduler.Option { return scheduler.WithLogger(slog.New(pipe{s, false})) },
		"question for a level": func(s stuck) scheduler.Option { return scheduler.WithLogger(slog.New(pipe{s, true})) },
		"meters":               func(s stuck) scheduler.Option { return scheduler.WithMeterProvider(stuckMeters{stuck: s}) },
	} {
		t.Run(name, func(t *testing.T) {
			hangs := newStuck()
			s, err := scheduler.New(scheduler.WithHandler(doomed, fails), with(hangs))
			if err != nil {
				t.Fatal(err)
			}
			hangs.lock()
			release := sync.OnceFunc(hangs.unlock)
			defer release()
			if err := s.Start(apitest.Within(t)); err != nil {
				t.Fatal(err)
			}
			mustFail(t, s)
			release() // else Shutdown waits a second
			apitest.Shutdown(t, s)
		})
	}
}

// Nobody has to take over from a leader whose logger hangs.
func TestSeveral_work_while_the_logger_of_the_leader_hangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		logs := map[string]stuck{"a": newStuck(), "b": newStuck(), "c": newStuck()}
		c := apitest.StartSeveral(t, func(id string) []scheduler.Option {
			return []scheduler.Option{scheduler.WithHandler(doomed, fails), scheduler.WithLogger(slog.New(pipe{logs[id], false}))}
		})
		leader := c.Leader()
		logs[leader].lock()
		defer logs[leader].unlock()
		for _, s := range c.Nodes {
			mustFail(t, s)
		}
	})
}

// A logger that is full of lines keeps Shutdown waiting for a second, and no longer.
func TestShutdown_WaitsASecondForTheLogger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := make(chan struct{})
		s := apitest.Start(t, scheduler.WithLogger(slog.New(apitest.Handle(func(slog.Record) { <-reads }))))
		began := time.Now()
		apitest.Shutdown(t, s)
		if got := time.Since(began); got != time.Second {
			t.Errorf("Shutdown took %v, want 1s", got)
		}
		close(reads)
	})
}

// An application may make a run of each error that is logged.
func TestWithLogger_MayCallTheScheduler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		var alerts apitest.Journal
		alert := scheduler.NewTask[string, string]("alert")
		s = apitest.NewScheduler(t,
			scheduler.WithHandler(doomed, fails),
			scheduler.WithHandler(alert, func(_ context.Context, text string) (string, error) {
				alerts.Add("%s", text)
				return "", nil
			}),
			scheduler.WithLogger(slog.New(apitest.Handle(func(r slog.Record) {
				if r.Level == slog.LevelError {
					apitest.Enqueue(t, s, alert, r.Message)
				}
			}))),
		)
		if err := s.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		apitest.Enqueue(t, s, doomed, "")
		time.Sleep(time.Minute)
		synctest.Wait()
		apitest.WantLines(t, "alerts", alerts.Take(), "run failed permanently")
		apitest.Shutdown(t, s)
	})
}
