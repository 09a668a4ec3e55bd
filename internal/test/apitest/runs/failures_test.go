package runs_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// charge has two attempts, one second apart.
var charge = scheduler.NewTask[string, string]("charge",
	scheduler.Retry(scheduler.Backoff{Initial: time.Second, Jitter: scheduler.NoJitter, Attempts: 2}))

func declineCard(context.Context, string) (string, error) { return "", errors.New("card declined") }

func TestNew_DefaultLoggerReportsFailures(t *testing.T) {
	var out bytes.Buffer
	log.SetOutput(&out) // where slog.Default writes
	log.SetFlags(0)
	defer func() {
		log.SetOutput(os.Stderr)
		log.SetFlags(log.LstdFlags)
	}()
	synctest.Test(t, func(t *testing.T) {
		s, err := scheduler.New(scheduler.WithHandler(charge,
			func(ctx context.Context, in string) (string, error) {
				scheduler.Current(ctx).Logger().Info("charges")
				var paid map[string]bool
				if scheduler.Current(ctx).Attempt() == 2 {
					paid[in] = true //nolint:staticcheck // intentional panic
				}
				return declineCard(ctx, in)
			}))
		if err != nil {
			t.Fatal(err)
		}
		apitest.NoError(t, s.Start(t.Context()))
		f := apitest.Enqueue(t, s, charge, "the secret input")
		_, err = f.Wait(t.Context())
		if err == nil {
			t.Error("run succeeded, want failure")
		}
		apitest.Shutdown(t, s)

		id := f.ID().String()
		got := strings.Split(out.String(), "\n")
		last := got[min(3, len(got)-1)]
		apitest.WantLines(t, "log", slices.Delete(got, len(got)-2, len(got)),
			"INFO charges run_id="+id+" task=charge attempt=1 fence=1",
			"WARN attempt failed task=charge run_id="+id+` attempt=1 of=2 next=1s error="card declined"`,
			"INFO charges run_id="+id+" task=charge attempt=2 fence=2")
		want := "ERROR run failed permanently task=charge run_id=" + id + ` attempt=2 error="handler panicked: assignment to entry in nil map" stack="goroutine `
		if !strings.HasPrefix(last, want) || !strings.Contains(last, "failures_test.go") {
			t.Errorf("log: got  %s\nwant %s…", last, want)
		}
		if strings.Contains(out.String(), "secret") {
			t.Error("log contains the run's input")
		}
	})
}

// The leader reports failures, including those caused by a lost worker.
func TestLongWithOnFailed_CalledOncePerCluster(t *testing.T) {
	once := scheduler.NewTask[string, string]("once", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	var received, logged apitest.LineRecorder
	var started chan string // receives the executing node's ID
	var leader string       // its handler does not block
	opts := func(id string) []scheduler.Option {
		return []scheduler.Option{
			scheduler.WithHandler(charge, declineCard),
			scheduler.WithHandler(once, func(ctx context.Context, _ string) (string, error) {
				if started <- id; id == leader {
					time.Sleep(time.Second) // steer the next run to another node
					return "", nil
				}
				<-ctx.Done()
				return "", ctx.Err()
			}),
			scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
				if r.Level == slog.LevelError {
					logged.Add("%s", r.Message)
				}
			}))),
			scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) { received.Add("%s %v: %s", r.Task, r.State, r.Error) }),
		}
	}
	apitest.RunSimCluster(t, opts, func(w *apitest.SimCluster) {
		t := w.T
		started = make(chan string, 1) // must be created in the bubble
		time.Sleep(3 * time.Second)    // let all nodes connect
		for id, s := range w.Nodes {
			apitest.Enqueue(t, s, charge, id)
		}
		time.Sleep(10 * time.Second)
		apitest.WantLines(t, "alerts", received.Take(), slices.Repeat([]string{"charge failed: card declined"}, 3)...)

		leader = w.Leader()
		lost := leader
		for lost == leader {
			apitest.Enqueue(t, w.Nodes[leader], once, "")
			lost = <-started
		}
		logged.Take()
		received.Take()
		w.Isolate(lost)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "alerts", received.Take(), "once failed: worker lost: nobody knows how far it came; RetryNow runs it again, if that is safe")
		apitest.WantLines(t, "logged", logged.Take(), "run failed permanently")
		w.Net.Heal()
		time.Sleep(time.Minute) // let the handler notice its lost lease
	})
}

func TestWithOnFailed_SurvivesGoexit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var received apitest.LineRecorder
		s := apitest.Start(t, scheduler.WithHandler(failingTask, alwaysFail), scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
			received.Add("%v", r.State)
			runtime.Goexit()
		}))
		for range 3 {
			apitest.Enqueue(t, s, failingTask, "")
		}
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)
		apitest.WantLines(t, "alerts", received.Take(), "failed", "failed", "failed")
	})
}

func TestWithOnFailed_DoesNotBlockRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var received, logged apitest.LineRecorder
		unblock := make(chan struct{})
		s := apitest.Start(t, scheduler.WithHandler(failingTask, alwaysFail),
			scheduler.WithOnFailed(func(_ context.Context, r scheduler.Run) {
				<-unblock
				received.Add("%v", r.ID)
				if len(received.Lines) == 1 {
					panic("no mail server")
				}
			}),
			scheduler.WithLogger(slog.New(apitest.LogHandler(func(r slog.Record) {
				if strings.Contains(r.Message, "alert") {
					logged.Add("%s", r.Message)
				}
			}))))
		for _, n := range []int{1, 1000 + 5} { // block the callback, then overflow its queue
			if _, err := failingTask.EnqueueMany(t.Context(), s, make([]string, n)); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		time.Sleep(time.Minute)
		if n := apitest.Live(t, s); n != 0 {
			t.Errorf("%d runs are blocked by the callback", n)
		}
		close(unblock)
		synctest.Wait()
		if n := len(received.Take()); n != 1001 {
			t.Errorf("got %d alerts, want 1001", n)
		}
		apitest.WantLines(t, "logged", logged.Take(),
			"alert queue is full; dropping alerts", "alert callback panicked", "alerts dropped because a callback was too slow")
	})
}

func TestWithOnMissed_ReportsSkippedAndMissedTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var received apitest.LineRecorder
		opts := []scheduler.Option{
			scheduler.WithDataDir(t.TempDir()), scheduler.WithApp("app", 1),
			scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
				<-ctx.Done()
				return "", nil
			}),
			scheduler.WithOnMissed(func(_ context.Context, schedule string, tick scheduler.Tick) {
				span := ""
				if !tick.Until.IsZero() {
					span = tick.Until.Format("…15:04")
				}
				received.Add("%s %s%s %v: %s", schedule, tick.Nominal.Format("15:04"), span, tick.Outcome, tick.Reason)
			}),
		}
		s := apitest.Start(t, opts...)
		hourly := scheduler.Cron("@hourly", scheduler.Zone("Asia/Tokyo"))
		apitest.MustSchedule(t, s, "slow", hourly, scheduler.Timeout(90*time.Minute), scheduler.CatchUp{Policy: scheduler.CatchUpNone})
		apitest.MustSchedule(t, s, "latest", hourly, scheduler.Timeout(time.Minute))
		time.Sleep(150*time.Minute + time.Second)
		apitest.WantLines(t, "alerts", received.Take(), "slow 11:00 skipped: an earlier run has not ended")

		apitest.Shutdown(t, s)
		time.Sleep(4 * time.Hour)
		apitest.Start(t, opts...)
		synctest.Wait()
		apitest.WantLines(t, "alerts after an outage", received.Take(), "slow 12:00…15:00 missed: the scheduler was not running")
	})
}

func TestShutdown_WaitsForOnFailedUntilDeadline(t *testing.T) {
	for name, c := range map[string]struct{ duration, want time.Duration }{
		"in time":             {3 * time.Second, 3 * time.Second},
		"honors its context":  {time.Hour, 10 * time.Second},
		"ignores its context": {-time.Hour, 11 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s *scheduler.Scheduler
				var cause, call error
				s = apitest.NewScheduler(t, scheduler.WithHandler(charge, declineCard), scheduler.WithTasks("alert"),
					scheduler.WithOnFailed(func(ctx context.Context, r scheduler.Run) {
						if c.duration < 0 {
							time.Sleep(-c.duration)
							return
						}
						select {
						case <-time.After(c.duration):
						case <-ctx.Done():
							cause = context.Cause(ctx)
						}
						_, call = s.Get(context.WithoutCancel(ctx), r.ID)
					}))
				apitest.NoError(t, s.Start(t.Context()))
				_, _ = apitest.Enqueue(t, s, charge, "").Wait(t.Context())

				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				if err := s.Shutdown(ctx); err != nil {
					t.Errorf("Shutdown: %v", err)
				}
				if elapsed := time.Since(began); elapsed != c.want {
					t.Errorf("Shutdown took %v, want %v", elapsed, c.want)
				}
				if interrupted := c.duration > c.want; interrupted != errors.Is(cause, scheduler.ErrShutdown) || call != nil {
					t.Errorf("context cause = %v, Get error = %v", cause, call)
				}
			})
		})
	}
}

func TestWithMiddleware_WrapsEachAttempt(t *testing.T) {
	type key struct{}
	synctest.Test(t, func(t *testing.T) {
		var seen apitest.LineRecorder
		named := func(name string) scheduler.Option {
			return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) (err error) {
				seen.Add("%s: attempt %d", name, scheduler.Current(ctx).Attempt())
				defer func() {
					if v := recover(); v != nil {
						err = fmt.Errorf("%s caught %v", name, v)
					}
					seen.Add("%s: %v", name, err)
				}()
				outer, _ := ctx.Value(key{}).(string)
				return next(context.WithValue(ctx, key{}, outer+name))
			})
		}
		s := apitest.Start(t, named("a"), named("b"), scheduler.WithHandler(charge, func(ctx context.Context, in string) (string, error) {
			if scheduler.Current(ctx).Attempt() == 1 {
				panic("boom")
			}
			return fmt.Sprint(in, " in ", ctx.Value(key{})), nil
		}))
		out, err := apitest.Enqueue(t, s, charge, "done").Wait(t.Context())
		if out != "done in ab" || err != nil {
			t.Errorf("got %q, %v; want %q", out, err, "done in ab")
		}
		apitest.WantLines(t, "seen", seen.Take(), "a: attempt 1", "b: attempt 1", "b: b caught boom", "a: b caught boom",
			"a: attempt 2", "b: attempt 2", "b: <nil>", "a: <nil>")
	})
}

func TestWithMiddleware_ControlsOutcome(t *testing.T) {
	for name, c := range map[string]struct {
		f     func(ctx context.Context, next func(context.Context) error) error
		out   string
		state scheduler.RunState
	}{
		"calls next": {func(ctx context.Context, next func(context.Context) error) error { return next(ctx) }, "in", scheduler.Succeeded},
		"rejects":    {func(context.Context, func(context.Context) error) error { return scheduler.Permanent(errors.New("no")) }, "", scheduler.Failed},
		"skips next": {func(context.Context, func(context.Context) error) error { return nil }, "", scheduler.Succeeded},
		"fails after next": {func(ctx context.Context, next func(context.Context) error) error {
			return errors.Join(next(ctx), errors.New("no"))
		}, "", scheduler.Failed},
		"calls next twice": {func(ctx context.Context, next func(context.Context) error) error { _ = next(ctx); return next(ctx) }, "in", scheduler.Succeeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, scheduler.WithMiddleware(c.f), scheduler.WithHandler(charge, apitest.Echoes))
				f := apitest.Enqueue(t, s, charge, "in")
				if out, _ := f.Wait(t.Context()); out != c.out {
					t.Errorf("result %q, want %q", out, c.out)
				}
				apitest.WantState(t, s, f.ID(), c.state)
			})
		})
	}
}

func TestNew_RejectsNilFuncs(t *testing.T) {
	for name, o := range map[string]scheduler.Option{
		"WithMiddleware": scheduler.WithMiddleware(nil), "WithOnFailed": scheduler.WithOnFailed(nil), "WithOnMissed": scheduler.WithOnMissed(nil),
		"WithBackground": scheduler.WithBackground(nil),
	} {
		_, err := scheduler.New(o)
		apitest.WantErr(t, name, err, scheduler.ErrInvalid)
	}
}

func TestTotalTimeout_PreservesLastError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		call := scheduler.NewJob[string]("call")
		s := apitest.Start(t, scheduler.WithFunc(call, func(_ context.Context, text string) error { return errors.New(text) }))
		causes := make(map[string]bool)
		for _, text := range []string{"503 Service Unavailable", "connection refused"} {
			run := apitest.Enqueue(t, s, call, text, scheduler.TotalTimeout(time.Hour))
			_, err := run.Wait(t.Context())
			if !errors.Is(err, scheduler.ErrTimeout) || !strings.HasSuffix(err.Error(), text) {
				t.Errorf("got %v, want ErrTimeout with %q", err, text)
			}
			r := apitest.Get(t, s, run.ID())
			causes[r.Cause()] = true
		}
		if len(causes) != 2 {
			t.Errorf("got %d causes, want 2", len(causes))
		}
	})
}
