package exec_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/user"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/testmain"
	"github.com/escapement-go/scheduler/worker/exec"
)

// child, if set, is what this process does if a test has started it: it returns false for all others.
var child func() (bool, error)

func TestMain(m *testing.M) {
	if child != nil {
		if is, err := child(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		} else if is {
			return
		}
	}
	testmain.Run(m)
}

// me is who executes the programs of these tests.
func me() string {
	u, err := user.Current()
	if err != nil {
		panic(err)
	}
	return u.Uid
}

// sh is a program that a shell reads.
func sh(script string) exec.Program {
	return exec.Program{Path: "sh", Args: []string{"-c", script}, User: me()}
}

// soon is for tasks whose runs fail: what is retried is so at once, and once.
var soon = scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 2})

// said is a logger's handler that passes on what programs write, a line at a time.
type said chan string

func (s said) Enabled(context.Context, slog.Level) bool { return true }
func (s said) WithAttrs([]slog.Attr) slog.Handler       { return s }
func (s said) WithGroup(string) slog.Handler            { return s }

func (s said) Handle(ctx context.Context, r slog.Record) error {
	if r.Message == "output" {
		r.Attrs(func(a slog.Attr) bool {
			if a.Key == "text" {
				select {
				case s <- a.Value.String():
				default: // nobody reads so much
				}
			}
			return true
		})
	}
	return nil
}

// start returns a scheduler that lives until the test ends, and what its programs write.
func start(t *testing.T, opts ...scheduler.Option) (*scheduler.Scheduler, said) {
	t.Helper()
	lines := make(said, 100)
	s, err := scheduler.New(append([]scheduler.Option{scheduler.WithLogger(slog.New(lines))}, opts...)...)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		_, _ = s.CancelMany(ctx, scheduler.RunFilter{}) // a test that has failed may have left a program without an end
		if err := s.Shutdown(ctx); err != nil {
			t.Error(err)
		}
	})
	return s, lines
}

// do executes a task once and returns its run and its result.
func do[In, Out any](t *testing.T, s *scheduler.Scheduler, task scheduler.Task[In, Out], in In) (scheduler.Run, Out, error) {
	t.Helper()
	future, err := task.Enqueue(t.Context(), s, in)
	if err != nil {
		t.Fatal(err)
	}
	out, failed := future.Wait(t.Context())
	run, err := s.Get(t.Context(), future.ID())
	if err != nil {
		t.Fatal(err)
	}
	return run, out, failed
}

func contains(t *testing.T, what, text string, wanted ...string) {
	t.Helper()
	for _, w := range wanted {
		if !strings.Contains(text, w) {
			t.Errorf("%s: %q is not in %q", what, w, text)
		}
	}
}
