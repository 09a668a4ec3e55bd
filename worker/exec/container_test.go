package exec_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// callEngine sends a request to an engine and returns the response body.
func callEngine(t *testing.T, socket, method, path, body string) []byte {
	t.Helper()
	text, err := tryEngine(context.WithoutCancel(t.Context()), socket, method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// tryEngine is callEngine for requests that may fail.
func tryEngine(ctx context.Context, socket, method, path, body string) ([]byte, error) {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}}
	r, err := http.NewRequestWithContext(ctx, method, "http://engine/v1.41"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := client.Do(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode >= 400 {
		return nil, fmt.Errorf("%s %s: %s %v", method, path, text, err)
	}
	return text, nil
}

// noContainers asserts that the engine has no containers.
func noContainers(t *testing.T, socket string) {
	t.Helper()
	var containers []struct{ ID string }
	if err := json.Unmarshal(callEngine(t, socket, "GET", "/containers/json?all=1", ""), &containers); err != nil || len(containers) > 0 {
		t.Errorf("containers = %v, %v; want none", containers, err)
	}
}

// shell returns a Program that runs script in the test image.
func shell(script string) exec.Program {
	return exec.Program{Args: []string{"sh", "-c", script}}
}

func TestLongContainer(t *testing.T) {
	t.Parallel()
	for name, engine := range map[string]func(t *testing.T) string{
		"fake":   func(t *testing.T) string { t.Helper(); return newFakeEngine(t).socket },
		"podman": newPodman,
		"docker": newDocker,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			socket := engine(t)
			in := exec.Container{Image: "localhost/busybox", Socket: socket}

			t.Run("passes args, env and stdin", func(t *testing.T) {
				task := exec.Command("t")
				p := shell(`cat; echo "$0 $GREETING $ESCAPEMENT_PARAM_NAME $KEY"`)
				p.Args = append(p.Args, "--for={name}")
				p.Params, p.Stdin = exec.Params{"name": exec.Word}, true
				p.Env, p.Secrets = map[string]string{"GREETING": "hello"}, map[string]exec.Secret{"KEY": secret("s3cr3t")}
				s, _ := start(t, exec.WithContainer(task, in, p))
				_, exit, err := runTask(t, s, task, exec.Args{Params: map[string]string{"name": "ada"}, Stdin: "input\n"})
				if diff := cmp.Diff(exec.Exit{Output: "input\n--for=ada hello ada ***\n"}, exit); diff != "" || err != nil {
					t.Error(err, diff)
				}
				noContainers(t, socket)
			})

			t.Run("classifies exit codes", func(t *testing.T) {
				again, never := exec.Command("again", retryOnce), exec.Command("never", retryOnce)
				s, _ := start(t, exec.WithContainer(again, in, shell("echo broken >&2; exit 3")), exec.WithContainer(never, in, shell("exit 64")))
				run, _, _ := runTask(t, s, again, exec.Args{})
				if run.Attempt != 2 || run.Error != "exit code 3: broken" {
					t.Errorf("after %d attempts: %q", run.Attempt, run.Error)
				}
				run, _, _ = runTask(t, s, never, exec.Args{})
				if run.Attempt != 1 || run.Error != "exit code 64" {
					t.Errorf("after %d attempts: %q", run.Attempt, run.Error)
				}
				noContainers(t, socket)
			})

			t.Run("fails if it cannot start", func(t *testing.T) {
				task := exec.Command("t", retryOnce)
				s, _ := start(t, exec.WithContainer(task, in, exec.Program{Path: "/no/such/program"}))
				run, _, err := runTask(t, s, task, exec.Args{})
				if err == nil {
					t.Error("run succeeded, want an error")
				}
				contains(t, "error", run.Error, "container engine: ", "/no/such/program")
				noContainers(t, socket)
			})

			t.Run("stops on cancel", func(t *testing.T) {
				task := exec.Command("t")
				p := shell(`trap 'echo bye; exit 0' TERM; echo ready; while :; do sleep 0.01; done`)
				s, lines := start(t, exec.WithContainer(task, in, p))
				future := apitest.Enqueue(t, s, task, exec.Args{})
				<-lines
				cancelRun(t, future)
				if line := <-lines; line != "bye" {
					t.Errorf("line = %q, want bye", line)
				}
				apitest.Shutdown(t, s)
				noContainers(t, socket)
			})

			t.Run("removes earlier attempts' containers", func(t *testing.T) {
				id := scheduler.NewRunID()
				task := exec.Command("t", retryOnce)
				s, _ := start(t, exec.WithContainer(task, in, shell("exit 1")))
				callEngine(t, socket, "POST", "/containers/create", fmt.Sprintf(`{"Image": "localhost/busybox", "Cmd": ["true"], "Labels": {"escapement.run": %q}}`, id))
				future := apitest.Enqueue(t, s, task, exec.Args{}, scheduler.WithID(id))
				if _, err := future.Wait(t.Context()); err == nil {
					t.Error("run succeeded, want an error")
				}
				noContainers(t, socket)
			})

			t.Run("fails if stopped externally", func(t *testing.T) { testExternalStop(t, in) })

			if name == "fake" {
				return // the fake provides no isolation
			}
			t.Run("gets grace when stopped externally", func(t *testing.T) { testGracefulExternalStop(t, in, name == "docker") })
			t.Run("signals the program", func(t *testing.T) { testStopSignals(t, socket) })

			t.Run("is isolated and PID 1", func(t *testing.T) {
				task := exec.Command("t")
				s, _ := start(t, exec.WithContainer(task, in, shell(`echo $$; touch /here 2>/dev/null && echo writes; echo x > /tmp/file && cat /tmp/file; ls /sys/class/net; grep CapEff /proc/self/status`)))
				_, exit, err := runTask(t, s, task, exec.Args{})
				if want := "1\nx\nlo\nCapEff:\t0000000000000000\n"; exit.Output != want || err != nil {
					t.Errorf("got %q and %v, want %q", exit.Output, err, want)
				}
			})
		})
	}
}

func TestLongContainer_RecoversFromEngineFaults(t *testing.T) {
	t.Parallel()
	type resp = func(w http.ResponseWriter, r *http.Request) bool
	lost := func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) }
	responds := func(text string) resp {
		return func(w http.ResponseWriter, _ *http.Request) bool {
			_, err := io.WriteString(w, text)
			return err == nil
		}
	}
	fails := func(status int, text string) resp {
		return func(w http.ResponseWriter, _ *http.Request) bool { writeError(w, status, text); return true }
	}

	for name, c := range map[string]struct {
		call     string
		first    resp // handles the first matching call only
		attempts int
		want     string // error of the first attempt
	}{
		"not an engine":            {"GET _ping", responds("hello"), 2, "missing Api-Version"},
		"disconnect during create": {"POST create", lost, 2, "EOF"},
		"create has no effect":     {"POST create", responds("{}"), 2, "no such container"},
		"malformed response":       {"POST wait", responds("<html>"), 1, ""},
		"disconnect during attach": {"POST attach", lost, 2, "EOF"},
		"start fails":              {"POST start", fails(500, "no space left"), 2, "container engine: no space left"},
		"disconnect during wait":   {"POST wait", lost, 1, ""},
		"wait reports an error":    {"POST wait", responds(`{"StatusCode": 0, "Error": {"Message": "removed"}}`), 2, "wait: removed"},
		"wait has no exit code":    {"POST wait", responds("{}"), 2, "no exit code"},
		"wait has an empty error":  {"POST wait", responds(`{"StatusCode": 0, "Error": {"Message": ""}}`), 1, ""},
		"image missing":            {"POST create", fails(404, "no such image"), 1, ""},
		"remove fails":             {"DELETE", fails(500, "busy"), 1, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newFakeEngine(t)
			var calls atomic.Int32
			e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, "/images/create") {
					return responds(`{"status": "pulling"}{"status": "done"}`)(w, r)
				}
				return call == c.call && calls.Add(1) == 1 && c.first(w, r)
			}
			errs := make(chan error, 10)
			task := exec.Command("t", retryOnce)
			s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket}, shell("echo done")),
				sendAttemptErrors(errs))
			run, exit, err := runTask(t, s, task, exec.Args{})
			if err != nil || exit.Output != "done\n" || run.Attempt != c.attempts {
				t.Errorf("after %d attempts, want %d: %+v, %v", run.Attempt, c.attempts, exit, err)
			}
			if first := <-errs; c.want != "" {
				contains(t, "first error", fmt.Sprint(first), c.want)
			}
		})
	}
}

func TestContainer_ReportsPullError(t *testing.T) {
	for _, failure := range []string{`{"error": "denied"}`, `{"errorDetail": {"message": "denied"}}`} {
		e := newFakeEngine(t)
		e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
			if strings.HasSuffix(r.URL.Path, "/images/create") {
				fmt.Fprint(w, `{"status": "pulling"}`, failure)
			} else if call == "POST create" {
				writeError(w, http.StatusNotFound, "no such image")
			}
			return call == "POST create"
		}
		task := exec.Command("t", retryOnce)
		s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket}, shell("true")))
		run, _, _ := runTask(t, s, task, exec.Args{})
		contains(t, failure, run.Error, "pull i:latest: denied")
	}
}

func TestContainer_RequestsExecutableTmpAndOnlyChosenOptions(t *testing.T) {
	for _, chosen := range []bool{false, true} {
		e := newFakeEngine(t)
		e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
			if call != "POST create" {
				return false
			}
			spec, _ := io.ReadAll(r.Body)
			contains(t, "create request", string(spec), `"Tmpfs":{"/tmp":"exec"}`)
			for _, field := range []string{`"Init"`, `"StopSignal"`} {
				if strings.Contains(string(spec), field) != chosen {
					t.Errorf("create request %s, want contains %s = %v", spec, field, chosen)
				}
			}
			writeError(w, http.StatusInternalServerError, "checked")
			return true
		}
		task := exec.Command("t", retryOnce)
		s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket, Init: chosen, KillOnExternalStop: chosen}, shell("true")))
		run, _, _ := runTask(t, s, task, exec.Args{})
		contains(t, "error", run.Error, "checked")
	}
}

// Without a tag, Docker would pull every version of the image.
func TestContainer_PullsSingleTag(t *testing.T) {
	digest := "render@sha256:" + strings.Repeat("0", 64)
	for image, want := range map[string]string{
		"busybox": "busybox:latest", "registry.internal:5000/render": "registry.internal:5000/render:latest", "render:7": "render:7", digest: digest,
	} {
		t.Run(image, func(t *testing.T) {
			e := newFakeEngine(t)
			var pulled atomic.Value
			e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
				if strings.HasSuffix(r.URL.Path, "/images/create") {
					pulled.Store(r.URL.Query().Get("fromImage"))
					return true
				}
				missing := call == "POST create" && pulled.Load() == nil
				if missing {
					writeError(w, http.StatusNotFound, "no such image")
				}
				return missing
			}
			task := exec.Command("t", retryOnce)
			s, _ := start(t, exec.WithContainer(task, exec.Container{Image: image, Socket: e.socket}, shell("true")))
			if _, _, err := runTask(t, s, task, exec.Args{}); err != nil || pulled.Load() != want {
				t.Errorf("pulled %v, %v; want %s", pulled.Load(), err, want)
			}
		})
	}
}

func TestContainer_CancelInterruptsStalledEngine(t *testing.T) {
	for _, stalls := range []string{"POST create", "POST attach", "POST start"} {
		t.Run(stalls, func(t *testing.T) {
			e := newFakeEngine(t)
			stalled := make(chan struct{})
			e.intercept = func(call string, _ http.ResponseWriter, r *http.Request) bool {
				if call != stalls {
					return false
				}
				_, _ = io.Copy(io.Discard, r.Body)
				close(stalled)
				<-r.Context().Done()
				return true
			}
			err := cancelWhen(t, stalled, e, exec.Program{Path: "true"})
			contains(t, "error", fmt.Sprint(err), "canceled")
		})
	}
}

// A cancellation just after the exit must not discard finished work.
func TestContainer_ExitBeforeCancelSucceeds(t *testing.T) {
	e := newFakeEngine(t)
	ended := make(chan struct{})
	var calls atomic.Int32
	e.intercept = func(call string, _ http.ResponseWriter, r *http.Request) bool {
		if call != "POST wait" || calls.Add(1) > 1 {
			return false
		}
		e.mu.Lock()
		c := e.containers[strings.Split(r.URL.Path, "/")[3]]
		e.mu.Unlock()
		<-c.ended
		close(ended)
		<-r.Context().Done() // delay the response
		return true
	}
	if err := cancelWhen(t, ended, e, exec.Program{Path: "true"}); err != nil {
		t.Errorf("attempt error = %v, want nil", err)
	}
}

// cancelWhen cancels a run once now is closed and returns the attempt's error.
func cancelWhen(t *testing.T, now <-chan struct{}, e *fakeEngine, p exec.Program) (output error) {
	t.Helper()
	task := exec.Command("t")
	s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket}, p),
		scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
			output = next(ctx)
			return output
		}))
	future := apitest.Enqueue(t, s, task, exec.Args{})
	<-now
	cancelRun(t, future)
	apitest.Shutdown(t, s)
	return output
}

// A run waits for the removal of its own orphans and tolerates those of others.
func TestContainer_OrphansDoNotFailRun(t *testing.T) {
	id := scheduler.NewRunID()
	namespace, _ := os.Readlink("/proc/self/ns/pid") // other systems detect only the run's own orphans
	for name, c := range map[string]struct {
		labels string
		status int
	}{
		"own removal in progress": {fmt.Sprintf(`{"escapement.run": %q}`, id), http.StatusConflict},
		"other removal fails":     {fmt.Sprintf(`{"escapement.run": "another", "escapement.mark": "%s.1.never.1"}`, strings.Trim(namespace, "pid:[]")), http.StatusInternalServerError},
	} {
		t.Run(name, func(t *testing.T) {
			e := newFakeEngine(t)
			var calls atomic.Int32
			e.intercept = func(call string, w http.ResponseWriter, _ *http.Request) bool {
				if call != "DELETE" || calls.Add(1) > 1 {
					return false
				}
				writeError(w, c.status, "not now")
				return true
			}
			callEngine(t, e.socket, "POST", "/containers/create", fmt.Sprintf(`{"Cmd": ["true"], "Labels": %s}`, c.labels))
			task := exec.Command("t", retryOnce)
			s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket}, shell("true")))
			future := apitest.Enqueue(t, s, task, exec.Args{}, scheduler.WithID(id))
			if _, err := future.Wait(t.Context()); err != nil {
				t.Error(err)
			}
			if run, err := s.Get(t.Context(), id); err != nil || run.Attempt != 1 {
				t.Errorf("after %d attempts: %v", run.Attempt, err)
			}
		})
	}
}

func TestContainer_FailedOOMCheckDoesNotRetry(t *testing.T) {
	e := newFakeEngine(t)
	e.intercept = func(call string, w http.ResponseWriter, r *http.Request) bool {
		if call != "GET json" || strings.HasSuffix(r.URL.Path, "/containers/json") {
			return false
		}
		writeError(w, http.StatusInternalServerError, "busy")
		return true
	}
	p := shell("echo done")
	p.Limits.Memory = 1 << 30
	task := exec.Command("t", retryOnce)
	s, _ := start(t, exec.WithContainer(task, exec.Container{Image: "i", Socket: e.socket}, p))
	if run, exit, err := runTask(t, s, task, exec.Args{}); err != nil || exit.Output != "done\n" || run.Attempt != 1 {
		t.Errorf("after %d attempts: %+v, %v", run.Attempt, exit, err)
	}
}

func TestWithContainer_RejectsInvalidContainer(t *testing.T) {
	for name, in := range map[string]exec.Container{"no image": {}, "a relative socket": {Image: "i", Socket: "docker.sock"}} {
		_, err := scheduler.New(exec.WithContainer(exec.Command("t"), in, exec.Program{}))
		if !errors.Is(err, scheduler.ErrInvalid) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
