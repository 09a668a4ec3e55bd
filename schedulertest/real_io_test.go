package schedulertest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/schedulertest"
)

// newBackend starts a server, and returns a function that calls it.
func newBackend(t *testing.T, h http.HandlerFunc) func(context.Context) error {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return func(ctx context.Context) error {
		resp, err := server.Client().Do(valueOf(http.NewRequestWithContext(ctx, http.MethodPost, server.URL, nil)))
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		return errorOf(io.Copy(io.Discard, resp.Body))
	}
}

func respondAtOnce(http.ResponseWriter, *http.Request) {}

func succeed(context.Context) error { return nil }

func ExampleRealIO() {
	_ = func(t *testing.T) { // a test function
		server := httptest.NewServer(http.NotFoundHandler())
		defer server.Close()

		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			s.Advance(3 * 24 * time.Hour)
			s.WantRuns(t, "ping", 3)
		}, schedulertest.RealIO(), scheduler.WithCron("ping", "0 6 * * *", func(context.Context) error {
			resp, err := http.Get(server.URL)
			if err != nil {
				return err
			}
			return resp.Body.Close()
		}))
	}
	// Output:
}

func TestRealIO_RejectedByNew(t *testing.T) {
	if _, err := scheduler.New(schedulertest.RealIO()); !errors.Is(err, scheduler.ErrInvalid) {
		t.Errorf("New() = %v, want ErrInvalid", err)
	}
}

func TestRealIO_HooksDoNotAllocateWithoutIt(t *testing.T) {
	ctx := t.Context()
	want := testing.AllocsPerRun(100, func() { time.NewTimer(time.Hour).Stop() })
	got := testing.AllocsPerRun(100, func() {
		clock := timeskip.From(ctx)
		clock.NoteChange()
		clock.Hold("")()
		clock.NewPoller("").Stop()
		working, endWork := clock.Work(ctx, "")
		_, endWait := clock.BeginWait(working, false)
		endWait()
		endWork()
		timer := clock.NewTimer(time.Hour)
		timer.Stop()
	})
	if got != want {
		t.Errorf("got %v allocations, want only the timer's %v", got, want)
	}
}

func TestRealIO_ParallelTestsHaveOwnClocks(t *testing.T) {
	request := newBackend(t, respondAtOnce)
	for _, year := range []int{2001, 2050} {
		t.Run("", func(t *testing.T) {
			t.Parallel()
			begin := time.Date(year, 5, 1, 0, 0, 0, 0, time.UTC)
			var recorded, deadline time.Time
			schedulertest.RunAt(t, begin, func(t *testing.T, s *schedulertest.Scheduler) {
				s.FailNext("subject", errFlaky)
				t.Run("outlives the function", func(t *testing.T) {
					t.Parallel()
					run := valueOf(subject.Enqueue(t.Context(), s, 0, scheduler.In(time.Hour), scheduler.Timeout(24*time.Hour)))
					if _, err := run.Wait(t.Context()); err != nil || s.Now().Sub(begin) != 70*time.Minute {
						t.Errorf("Wait() = %v after %v, want success after 70m", err, s.Now().Sub(begin))
					}
				})
			}, schedulertest.RealIO(), withSubject(func(ctx context.Context) error {
				recorded = valueOf(scheduler.Now(ctx, "now"))
				deadline, _ = ctx.Deadline()
				return request(ctx)
			}))

			if got := recorded.Sub(begin); got != time.Hour {
				t.Errorf("scheduler.Now() is %v after the start, want 1h", got)
			}
			if got := time.Until(deadline).Round(time.Hour); got != 24*time.Hour {
				t.Errorf("the deadline is in %v of real time, want 24h", got)
			}
		})
	}
}

func TestRealIO_WaitInHTTPHandlerSkipsTime(t *testing.T) {
	clients := make(chan scheduler.Client, 1)
	request := newBackend(t, func(_ http.ResponseWriter, r *http.Request) {
		valueOf(valueOf(subject.Enqueue(r.Context(), <-clients, 0, scheduler.In(time.Hour))).Wait(r.Context()))
	})
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		clients <- s.Scheduler
		begin := s.Now()
		if err := request(t.Context()); err != nil || s.Now().Sub(begin) != time.Hour {
			t.Errorf("request = %v after %v, want success after 1h", err, s.Now().Sub(begin))
		}
	}, schedulertest.RealIO(), withSubject(succeed))
}

// A tick hastens a retry that is pending, but not one that is running.
func TestRealIO_TickDoesNotRaceWithHandler(t *testing.T) {
	attempts := 0
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(35 * time.Minute)
		if attempts != 3 {
			t.Errorf("got %d attempts, want one every ten minutes", attempts)
		}
	}, schedulertest.RealIO(), scheduler.WithSchedule("subject", scheduler.Cron("*/10 * * * *"), subject.With(0)),
		withSubject(func(context.Context) error {
			attempts++
			return errFlaky
		}))
}

// On a busy machine, the dispatcher's request for a log entry can arrive after a jump.
func TestRealIO_LateKickChangesNoTimes(t *testing.T) {
	var expired []time.Time
	for _, kick := range []func(*schedulertest.Scheduler){func(*schedulertest.Scheduler) {}, schedulertest.Kick} {
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			runs := valueOf(subject.EnqueueMany(t.Context(), s, make([]int, 6), scheduler.InQueue("slow"), scheduler.ExpireAfter(200*time.Second)))
			s.Advance(200 * time.Second)
			kick(s)
			s.Advance(time.Second)
			expired = append(expired, valueOf(s.Get(t.Context(), runs[5].ID())).Finished)
		}, schedulertest.RealIO(), withSubject(succeed), scheduler.WithQueue("slow", scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Minute}}))
	}
	if expired[0].IsZero() || !expired[0].Equal(expired[1]) {
		t.Errorf("the run expired at %v, want the same time twice", expired)
	}
}

func TestRealIO_AdvanceAfterShutdown(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		begin := s.Now()
		err := s.Shutdown(t.Context())
		s.Advance(time.Hour)
		if err != nil || s.Now().Sub(begin) != time.Hour {
			t.Errorf("Shutdown() = %v, and %v passed; want 1h", err, s.Now().Sub(begin))
		}
	}, schedulertest.RealIO())
}

func TestRealIO_PollsScheduleFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "schedules.yaml")
	write := func(hour int) {
		if err := os.WriteFile(file, fmt.Appendf(nil, "schedules:\n  - id: daily\n    cron: 0 %d * * *\n    task: subject\n    input: 0\n", hour), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(3)
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Hour)
		write(2)
		s.Advance(3 * time.Hour)
		s.WantTicks(t, "daily", "Sat 2000-01-01 02:00 ran")
	}, schedulertest.RealIO(), scheduler.WithScheduleFile(file), withSubject(succeed))
}
