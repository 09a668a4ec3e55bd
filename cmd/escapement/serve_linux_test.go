package main

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// mainVar makes the test binary act as the escapement command.
const mainVar = "ESCAPEMENT_TEST_MAIN"

// An operator runs the command in a directory of their own.
type operator struct {
	*testing.T
	ctx context.Context
	dir string
}

func (o *operator) command(args ...string) *exec.Cmd {
	self, err := os.Executable()
	apitest.NoError(o.T, err)
	cmd := exec.CommandContext(o.ctx, self, args...)
	cmd.Dir, cmd.Env = o.dir, []string{mainVar + "=1", "PATH=" + os.Getenv("PATH"), "WORKER_TOKEN=secret-of-the-workers"}
	return cmd
}

// A server is a running "escapement serve".
type server struct {
	*operator
	cmd           *exec.Cmd
	output        *bufio.Scanner
	url, password string
}

func (o *operator) serve(args ...string) *server {
	return o.start(o.command(append([]string{"serve", "--http-addr", "127.0.0.1:0"}, args...)...))
}

func (o *operator) start(cmd *exec.Cmd) *server {
	s := &server{operator: o, cmd: cmd}
	out, err := s.cmd.StdoutPipe()
	apitest.NoError(o.T, err)
	s.cmd.Stderr, s.output = s.cmd.Stdout, bufio.NewScanner(out)
	apitest.NoError(o.T, s.cmd.Start())
	o.Cleanup(func() {
		_ = s.cmd.Process.Kill() // it has exited, unless the test failed
		_ = s.cmd.Wait()
	})
	return s
}

// printed returns the rest of the next line of output that contains prefix.
func (s *server) printed(prefix string) string {
	for s.output.Scan() {
		s.Log(s.output.Text())
		if _, rest, found := strings.Cut(s.output.Text(), prefix); found {
			return rest
		}
	}
	s.Fatalf("serve exited without printing %q", prefix)
	return ""
}

func (s *server) readConsoleAccess() {
	s.url = strings.Fields(s.printed("Console:"))[0]
	s.password = strings.Fields(s.printed("Password:"))[0]
}

func (s *server) stop() {
	apitest.NoError(s.T, s.cmd.Process.Signal(syscall.SIGTERM))
	for s.output.Scan() {
		s.Log(s.output.Text())
	}
	apitest.NoError(s.T, s.cmd.Wait())
}

// await polls a path of the console until the response contains text, and returns it.
func (s *server) await(path, text string) []byte {
	for ; ; time.Sleep(20 * time.Millisecond) {
		r, err := http.NewRequestWithContext(s.ctx, http.MethodGet, s.url+path, nil)
		apitest.NoError(s.T, err)
		r.Close = true
		r.SetBasicAuth("operator", s.password)
		res, err := http.DefaultClient.Do(r)
		if err != nil {
			s.Fatalf("wait for %q: %v", text, err)
		}
		body, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err == nil && res.StatusCode == http.StatusOK && strings.Contains(string(body), text) {
			return body
		}
	}
}

// awaitOutput waits for a successful run, and for text in the log that its page shows.
func (s *server) awaitOutput(text string) {
	var list struct{ Runs []struct{ ID string } }
	apitest.NoError(s.T, json.Unmarshal(s.await("api/v1/runs?state=succeeded", `"succeeded"`), &list))
	s.await("runs/"+list.Runs[0].ID, "/app.js")
	s.await("api/v1/runs/"+list.Runs[0].ID+"/log?as=events", text)
}

func TestServe_RunsImportedCrontabAsProcess(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Skip("a crontab needs a named user")
	}
	o := &operator{t, apitest.Context(t), t.TempDir()}
	const want = "hello world, 100% done"

	importer := o.command("import", "-", "--zone", "Europe/Berlin", "--user", me.Username)
	importer.Stdin = strings.NewReader("WHO=world\n* * * * * echo \"hello $WHO, 100\\% done\"\n")
	out, err := importer.CombinedOutput()
	_, next, found := strings.Cut(string(out), "escapement serve")
	if err != nil || !found {
		t.Fatalf("import: %v\n%s\nwant the next step", err, out)
	}
	next, _, _ = strings.Cut(next, "\n")
	args := strings.Fields(next)

	// Tick every second, so that the test need not wait for a full minute.
	path := filepath.Join(o.dir, "schedules.yaml")
	schedules, err := os.ReadFile(path)
	apitest.NoError(t, err)
	apitest.NoError(t, os.WriteFile(path, []byte(strings.Replace(string(schedules), "* * * * *", "* * * * * *", 1)), 0o600))

	node := o.serve(args...)
	node.readConsoleAccess()
	node.awaitOutput(want)
	node.stop()

	// The log survives a restart, after which the node executes nothing.
	node = o.serve(append(args, "--concurrency", "0")...)
	node.readConsoleAccess()
	node.awaitOutput(want)
	node.stop()

	// A node without history leaves the job to a worker.
	node = o.serve(append(args, "--concurrency", "0", "--data-dir", "other", "--grpc-addr", "127.0.0.1:0")...)
	node.readConsoleAccess()
	address, _, _ := strings.Cut(node.printed(`"address":"`), `"`)
	worker := o.serve("--mode", "worker", "--nodes", address, "--commands", "commands.conf")
	node.awaitOutput(want)
	worker.stop()
	node.stop()
}
