package exec_test

import (
	"context"
	"fmt"
	"net/http"
	osexec "os/exec"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

// printNameAndIdle prints the container's name and runs until it is stopped.
const printNameAndIdle = `echo escapement-$ESCAPEMENT_RUN_ID-$ESCAPEMENT_FENCE; while :; do sleep 0.05; done`

// testExternalStop checks that a container interrupted by an operator does not
// succeed, even if its program exits with 0 on SIGTERM.
func testExternalStop(t *testing.T, in exec.Container) {
	for method, path := range map[string]string{http.MethodPost: "/stop?t=60", http.MethodDelete: "?force=1"} {
		task := exec.Command("t", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		s, lines := start(t, exec.WithContainer(task, in, shell(`trap 'exit 0' TERM; `+printNameAndIdle)))
		future, err := task.Enqueue(t.Context(), s, exec.Args{})
		if err != nil {
			t.Fatal(err)
		}

		// The scheduler's own removal races with this request and can make it fail.
		_, stopErr := tryEngine(t.Context(), in.Socket, method, "/containers/"+<-lines+path, "")
		if _, err := future.Wait(t.Context()); err == nil {
			t.Errorf("run succeeded after %s %s (%v), want an error", method, path, stopErr)
		}
	}
}

// testStopSignals checks which signal ends a canceled container on a real engine.
func testStopSignals(t *testing.T, socket string) {
	for name, c := range map[string]struct {
		image, trap string
		grace       time.Duration
		want        int
	}{
		"no handler":        {"localhost/busybox", "", time.Minute, 143},
		"image stop signal": {"localhost/sighup", "trap 'exit 7' HUP; ", time.Minute, 7},
		"grace expires":     {"localhost/busybox", "trap '' TERM; ", 100 * time.Millisecond, 137},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := osexec.LookPath("catatonit"); err != nil && c.trap == "" {
				t.Skipf("requires Podman's init: %v", err)
			}
			task, p := exec.Command("t"), shell(c.trap+printNameAndIdle)
			p.Grace = c.grace
			result := make(chan error, 1)
			s, lines := start(t, exec.WithContainer(task, exec.Container{Image: c.image, Socket: socket}, p),
				scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
					err := next(ctx)
					result <- err
					return err
				}))
			future, err := task.Enqueue(t.Context(), s, exec.Args{})
			if err != nil {
				t.Fatal(err)
			}
			<-lines
			if err := future.Cancel(t.Context()); err != nil {
				t.Fatal(err)
			}
			contains(t, "error", fmt.Sprint(<-result), fmt.Sprintf("stopped with exit code %d", c.want))
		})
	}
}
