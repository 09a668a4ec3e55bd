package exec_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/prereq"
	"github.com/escapement-go/scheduler/worker/exec"
)

// printNameAndIdle prints the container's name and runs until it is stopped.
const printNameAndIdle = `echo escapement-$ESCAPEMENT_RUN_ID-$ESCAPEMENT_FENCE; while :; do sleep 0.05; done`

// testExternalStop checks that a container interrupted by an operator does not
// succeed, even if its program exits with 0 on SIGTERM.
func testExternalStop(t *testing.T, in exec.Container) {
	in.KillOnExternalStop = true
	for method, path := range map[string]string{http.MethodPost: "/stop?t=60", http.MethodDelete: "?force=1"} {
		task := exec.Command("t", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
		s, lines := start(t, exec.WithContainer(task, in, shell(`trap 'exit 0' TERM; `+printNameAndIdle)))
		future := apitest.Enqueue(t, s, task, exec.Args{})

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
		init        bool
		want        int
	}{
		"no handler":         {"localhost/busybox", "echo idle; exec sleep 60; ", time.Hour, false, 137},
		"no handler, busy":   {"localhost/busybox", "echo busy; while :; do :; done; ", time.Hour, false, 137},
		"no handler, init":   {"localhost/busybox", "", time.Minute, true, 143},
		"slow handler, init": {"localhost/busybox", "trap 'sleep 1; exit 7' TERM; ", time.Minute, true, 7},
		"image stop signal":  {"localhost/sighup", "trap 'exit 7' HUP; ", time.Minute, false, 7},
		"grace expires":      {"localhost/busybox", "trap '' TERM; ", 100 * time.Millisecond, false, 137},
	} {
		t.Run(name, func(t *testing.T) {
			if c.init {
				prereq.Program(t, "catatonit") // Podman's init
			}
			task, p := exec.Command("t"), shell(c.trap+printNameAndIdle)
			p.Grace = c.grace
			result := make(chan error, 1)
			s, lines := start(t, exec.WithContainer(task, exec.Container{Image: c.image, Socket: socket, Init: c.init}, p),
				sendAttemptErrors(result))
			future := apitest.Enqueue(t, s, task, exec.Args{})
			<-lines
			cancelRun(t, future)
			contains(t, "error", fmt.Sprint(<-result), fmt.Sprintf("stopped with exit code %d", c.want))
		})
	}
}

// testGracefulExternalStop checks that an operator's stop lets the program clean up
// and, if the engine reports stops, fails the attempt.
func testGracefulExternalStop(t *testing.T, in exec.Container, reported bool) {
	task := exec.Command("t", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, lines := start(t, exec.WithContainer(task, in, shell(`trap 'echo bye; exit 0' TERM; `+printNameAndIdle)))
	future := apitest.Enqueue(t, s, task, exec.Args{})
	_, _ = tryEngine(t.Context(), in.Socket, http.MethodPost, "/containers/"+<-lines+"/stop?t=60", "") // races with the removal
	contains(t, "output", <-lines, "bye")
	if _, err := future.Wait(t.Context()); reported {
		contains(t, "error", fmt.Sprint(err), "stopped externally")
	}
}

func TestContainer_FailsIfEngineReportsStop(t *testing.T) {
	for name, c := range map[string]struct {
		podman  bool
		report  string
		stopped bool
	}{
		"Docker stop":   {false, `{"Action": "kill", "Actor": {"Attributes": {"signal": "15"}}}`, true},
		"Docker reload": {false, `{"Action": "kill", "Actor": {"Attributes": {"signal": "1"}}} {"Action": "die"}`, false},
		"Podman stop":   {true, `{"State": {"StoppedByUser": true}}`, true},
		"Podman exit":   {true, `{"State": {}}`, false},
	} {
		e := newFakeEngine(t)
		e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
			if c.podman {
				w.Header().Set("Libpod-Api-Version", "5.0.0")
			}
			if call != "GET events" && !strings.Contains(r.URL.Path, "/libpod/") {
				return false
			}
			fmt.Fprint(w, c.report)
			return true
		}
		task := exec.Command("t", retryOnce)
		s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket}, shell("true")))
		if run, _, _ := runTask(t, s, task, exec.Args{}); strings.Contains(run.Error, "stopped externally") != c.stopped {
			t.Errorf("%s: error %q, want stopped = %v", name, run.Error, c.stopped)
		}
	}
}

func TestContainer_SkipsGraceOnlyWithoutSignalHandler(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ ps, want string }{ // state, caught, ignored, blocked, wchan
		"no handler":    {"S 0 0 0 hrtimer_nanosleep", "SIGKILL"},
		"handler":       {"S 4000 0 0 do_wait", "SIGTERM"},
		"signalfd":      {"S 0 0 4000 do_epoll_wait", "SIGTERM"},
		"sigtimedwait":  {"S 0 0 0 do_sigtimedwait", "SIGTERM"},
		"unknown sleep": {"S 0 0 0 -", "SIGTERM"},
		"other columns": {"root 0:00 sleep", "SIGTERM"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, waiting := newFakeEngine(t), make(chan struct{}, 3) // one per wait request
			var first atomic.Value
			e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
				switch {
				case call == "POST wait":
					waiting <- struct{}{}
				case call == "POST kill":
					first.CompareAndSwap(nil, r.URL.Query().Get("signal"))
				case call == "GET top", call == "GET json" && strings.Contains(r.URL.Path, "escapement-"):
					fmt.Fprintf(w, `{"Id": "c", "State": {"Pid": 7}, "Processes": [["7", "%s"]]}`, strings.ReplaceAll(c.ps, " ", `", "`))
					return true
				}
				return false
			}
			err := cancelWhen(t, waiting, e, exec.Program{Args: []string{"sleep", "600"}, Grace: time.Minute})
			if got := first.Load(); got != c.want {
				t.Errorf("first signal = %v (attempt: %v), want %s", got, err, c.want)
			}
		})
	}
}
