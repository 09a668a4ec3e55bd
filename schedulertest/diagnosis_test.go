package schedulertest_test

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

func blockUntilCanceled(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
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

// Each case runs in a process of its own, since most fail.
func TestLongRun_ExplainsHangs(t *testing.T) {
	const childVariable = "SCHEDULERTEST_CHILD"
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
		"missing signal": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndWait, schedulertest.RealIO(), withSubject(func(ctx context.Context) error {
				return errorOf(approval.Receive(ctx, "approved").Wait(ctx))
			}))
		}, `still waiting after 2 days`},

		"unused connection in a bubble": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndAdvance, withSubject(newBackend(t, respondAtOnce)))
		}, `RealIO\(\).*readLoop.*panic: schedulertest`},
		"unused connection after a bubble": {func(t *testing.T) {
			schedulertest.Run(t, enqueueAndWait, withSubject(newBackend(t, respondAtOnce)))
		}, `RealIO\(\).*readLoop.*panic: schedulertest`},
		"listener in a bubble": {func(t *testing.T) {
			schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
				newBackend(t, respondAtOnce)
				s.Advance(time.Minute)
			})
		}, `RealIO\(\).*Accept.*panic: schedulertest`},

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
			cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.timeout=1m", "-test.run=^"+t.Name()+"$")
			cmd.Env = append(os.Environ(), childVariable+"=1")
			out, err := cmd.CombinedOutput()
			if (err == nil) != (c.want == "") || !regexp.MustCompile("(?s)"+c.want).Match(out) {
				t.Errorf("got %v, want the failure %q. Output:\n%s", err, c.want, out)
			}
		})
	}
}
