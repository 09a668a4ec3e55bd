package schedulertest_test

import (
	"bufio"
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

func blockUntilCanceled(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func inBranch(name string, f func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		return errorOf(scheduler.Go(ctx, name, func(ctx context.Context) (int, error) { return 0, f(ctx) }).Wait(ctx))
	}
}

func enqueueAndAdvance(t *testing.T, s *schedulertest.Scheduler) {
	valueOf(subject.Enqueue(t.Context(), s, 0))
	s.Advance(time.Minute)
}

func enqueueAndWait(t *testing.T, s *schedulertest.Scheduler) {
	if _, err := valueOf(subject.Enqueue(t.Context(), s, 0)).Wait(t.Context()); err != nil {
		t.Error(err)
	}
}

const childVariable = "SCHEDULERTEST_CHILD"

// childCommand returns a command that runs only t, with childVariable set.
func childCommand(t *testing.T) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.timeout=1m", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), childVariable+"=1")
	return cmd
}

// Each case runs in a process of its own, since most fail.
func TestLongRun_ExplainsHangs(t *testing.T) {
	respondSlowly := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close")
		time.Sleep(1500 * time.Millisecond) // several times the watchdog's shortened limit
	}
	for name, c := range map[string]struct {
		test func(t *testing.T)
		want string // in the output of the failure; empty if the test must pass
	}{
		"blocked handler in Advance": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndAdvance, schedulertest.RealIO(), withSubject(blockUntilCanceled))
		}, `Advance: task "subject" made no progress.*blockUntilCanceled`},
		"blocked handler in Wait": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndWait, schedulertest.RealIO(), withSubject(blockUntilCanceled))
		}, `task "subject" made no progress.*blockUntilCanceled`},
		"blocked callback": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndAdvance, schedulertest.RealIO(),
				withSubject(func(context.Context) error { return scheduler.Permanent(errFlaky) }),
				scheduler.WithOnFailed(func(ctx context.Context, _ scheduler.Run) { _ = blockUntilCanceled(ctx) }))
		}, `WithOnFailed made no progress.*blockUntilCanceled`},
		"branch on a channel": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndWait, withSubject(inBranch("reader", blockUntilCanceled)))
		}, `branch "reader" of task "subject" .* is blocking`},
		"branch on a mutex": {func(t *testing.T) {
			var mu sync.Mutex
			mu.Lock()
			schedulertest.Run(t, enqueueAndWait, withSubject(inBranch("writer", func(context.Context) error { mu.Lock(); return nil })))
		}, `branch "writer" of task "subject" .* is blocking`},
		"missing signal": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndWait, schedulertest.RealIO(), withSubject(func(ctx context.Context) error {
				return errorOf(approval.Receive(ctx, "approved").Wait(ctx))
			}))
		}, `still waiting after 2 days`},
		"blocked remote handler": {func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				connectWorker(t, s, withSubject(blockUntilCanceled))
				enqueueAndAdvance(t, s)
			}, schedulertest.RealIO())
		}, `task "subject" on worker .* made no progress`},

		"idle timeout of a server": {test: func(t *testing.T) {
			server := httptest.NewUnstartedServer(http.HandlerFunc(respondAtOnce))
			server.Config.IdleTimeout = 1500 * time.Millisecond
			server.Start()
			defer server.Close()
			schedulertest.Run(t, enqueueAndAdvance, withSubject(func(context.Context) error {
				return valueOf(server.Client().Get(server.URL)).Body.Close()
			}))
		}},
		"slow request of a handler": {test: func(t *testing.T) {
			schedulertest.Run(t, enqueueAndAdvance, withSubject(newBackend(t, respondSlowly)))
		}},
		"slow request in the background": {test: func(t *testing.T) {
			request := newBackend(t, respondSlowly)
			schedulertest.Run(t, enqueueAndAdvance, withSubject(succeed),
				scheduler.WithBackground(func(ctx context.Context, _ *scheduler.Scheduler) error { return request(ctx) }))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if os.Getenv(childVariable) != "" {
				schedulertest.ShortenLimits()
				c.test(t)
				return
			}

			t.Parallel()
			out, err := childCommand(t).CombinedOutput()
			if (err == nil) != (c.want == "") || !regexp.MustCompile("(?s)"+c.want).Match(out) {
				t.Errorf("got %v, want the failure %q. Output:\n%s", err, c.want, out)
			}
		})
	}
}

// Each case hangs in a process of its own, which is ended after its report.
func TestLongRun_ReportsStalledBubble(t *testing.T) {
	for name, c := range map[string]struct {
		test    func(*testing.T, *schedulertest.Scheduler)
		blocker string
	}{
		"unused connection":            {enqueueAndAdvance, "readLoop"},
		"unused connection at the end": {enqueueAndWait, "readLoop"},
		"listener": {func(t *testing.T, s *schedulertest.Scheduler) {
			newBackend(t, respondAtOnce)
			s.Advance(time.Minute)
		}, "Accept"},
	} {
		t.Run(name, func(t *testing.T) {
			if os.Getenv(childVariable) != "" {
				schedulertest.ShortenLimits()
				schedulertest.Run(t, c.test, withSubject(newBackend(t, respondAtOnce)))
				return
			}

			t.Parallel()
			cmd := childCommand(t)
			lines := bufio.NewScanner(valueOf(cmd.StderrPipe()))
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = cmd.Wait() }) // the test's context has killed it

			want := regexp.MustCompile(`(?s)pass schedulertest.RealIO\(\).*` + c.blocker)
			var out []byte
			for !want.Match(out) {
				if !lines.Scan() {
					t.Fatalf("the output does not match %q:\n%s", want, out)
				}
				out = append(out, lines.Text()+"\n"...)
			}
		})
	}
}
