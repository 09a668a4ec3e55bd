package remote_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

const nginxConfig = `
daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
	server {
		listen %s http2;
		location / { grpc_pass %s; %s }
	}
}
`

// An nginxFixture is a node behind a real nginx, on loopback and in real time.
type nginxFixture struct {
	fixture
	cfg      remote.Config
	upstream *droppingListener
}

func behindNginx(t *testing.T, directives string) *nginxFixture {
	t.Helper()
	binary, err := exec.LookPath("nginx")
	if err != nil {
		if binary, err = exec.LookPath("/usr/sbin/nginx"); err != nil {
			t.Skip("this test needs a real reverse proxy; install nginx to run it")
		}
	}

	w := &nginxFixture{fixture: fixture{t: t}, upstream: &droppingListener{Listener: listenLoopback(t)}}
	w.s, err = scheduler.New(apitest.Quiet, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name(), block.Name(), filler.Name()))
	if err == nil {
		err = w.s.Start(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { apitest.Shutdown(t, w.s) })
	w.serveOn(w.upstream, w.s)

	for range 3 { // another process may take the port before nginx binds it
		free := listenLoopback(t)
		free.Close()
		if startNginx(t, binary, fmt.Sprintf(nginxConfig, free.Addr(), w.upstream.Addr(), directives)) {
			w.cfg = remote.Config{Addresses: []string{free.Addr().String()}, Patience: time.Hour}
			return w
		}
	}
	t.Fatal("nginx did not start")
	return nil
}

// startNginx runs nginx until the test's cleanup, and reports whether it started.
func startNginx(t *testing.T, binary, config string) bool {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(t.Context())) // workers drain through it
	cmd := exec.CommandContext(ctx, binary, "-p", dir, "-c", "nginx.conf")
	cmd.Stderr = t.Output()
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		t.Log("nginx exited:", cmd.Run())
	}()
	t.Cleanup(func() { stop(); <-exited })

	for { // nginx writes its PID file once it is listening
		if _, err := os.Stat(filepath.Join(dir, "nginx.pid")); err == nil {
			return true
		}
		select {
		case <-exited:
			return false
		case <-time.After(5 * time.Millisecond):
		}
	}
}

func listenLoopback(t *testing.T) net.Listener {
	t.Helper()
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return lis
}

// A droppingListener can close the connections that it has accepted.
type droppingListener struct {
	net.Listener
	conns sync.Map
}

func (l *droppingListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err == nil {
		l.conns.Store(conn, nil)
	}
	return conn, err
}

func (l *droppingListener) drop() {
	for conn := range l.conns.Range {
		conn.(net.Conn).Close()
	}
}

// filler returns a result of the requested size.
var (
	filler        = scheduler.NewTask[int, string]("filler")
	fillerHandler = scheduler.WithHandler(filler, func(_ context.Context, n int) (string, error) { return strings.Repeat("x", n), nil })
)

func TestNginx_DeliversLargeBatches(t *testing.T) {
	for name, directives := range map[string]string{"default limit": "", "low limit": "client_max_body_size 128k;"} {
		t.Run(name, func(t *testing.T) {
			const runs, size, lines = 280, 8000, 200
			w := behindNginx(t, directives)
			w.startWorker(w.cfg, scheduler.WithConcurrency(runs), fillerHandler, logsLines(size))
			fs, err := filler.EnqueueMany(t.Context(), w.s, slices.Repeat([]int{size}, runs))
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range fs {
				if got, err := f.Wait(w.timeout(time.Minute)); err != nil || len(got) != size {
					t.Fatalf("result: got %d bytes, %v; want %d", len(got), err, size)
				}
			}
			w.awaitLines(apitest.Enqueue(t, w.s, block, lines).ID(), lines, time.Minute)
		})
	}
}

func TestNginx_ExplainsSizeLimit(t *testing.T) {
	w := behindNginx(t, "client_max_body_size 128k;")
	worker := w.startWorker(w.cfg, fillerHandler)

	_, err := apitest.Enqueue(t, w.s, filler, 200<<10).Wait(w.timeout(time.Minute))
	if err == nil || !strings.Contains(err.Error(), "client_max_body_size") {
		t.Errorf("oversized result: got %v, want the name of the setting", err)
	}
	_, err = echo.Enqueue(w.timeout(time.Minute), worker.Client(), strings.Repeat("x", 200<<10))
	apitest.WantErr(t, "oversized input", err, scheduler.ErrPayloadTooLarge)
}

func TestNginx_LogsResumeAfterReset(t *testing.T) {
	w := behindNginx(t, "")
	dropped := make(chan struct{})
	w.startWorker(w.cfg, scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
		fmt.Fprintln(scheduler.Current(ctx).Output(), "before")
		select {
		case <-dropped:
		case <-t.Context().Done():
		}
		fmt.Fprintln(scheduler.Current(ctx).Output(), "after")
		<-t.Context().Done()
		return 0, nil
	}))

	var got []string
	id := apitest.Enqueue(t, w.s, block, 0).ID()
	for line, err := range w.clientWith(w.cfg).Logs(w.timeout(time.Minute), id, scheduler.LogFilter{Follow: true}) {
		if err != nil {
			t.Fatal(err)
		}
		if got = append(got, line.Text); len(got) == 2 {
			break
		}
		w.upstream.drop()
		close(dropped)
	}
	if want := []string{"before", "after"}; !slices.Equal(got, want) {
		t.Errorf("lines = %q, want %q", got, want)
	}
}
