package remote_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// An nginxFixture is a node behind a real nginx, on loopback and in real time.
type nginxFixture struct {
	fixture
	cfg      remote.Config
	upstream *droppingListener
}

func behindNginx(t *testing.T, directives string) *nginxFixture {
	t.Helper()
	w := &nginxFixture{fixture: fixture{t: t}, upstream: &droppingListener{Listener: listenLoopback(t)}}
	w.s = apitest.StartRealTime(t, scheduler.WithConcurrency(scheduler.NoWorkers), scheduler.WithTasks(echo.Name(), block.Name(), filler.Name()))
	w.serveOn(w.upstream, w.s)

	proxy := apitest.StartNginx(t, "http2", fmt.Sprintf("location / { grpc_pass %s; %s }", w.upstream.Addr(), directives))
	w.cfg = remote.Config{Addresses: []string{proxy}, Patience: time.Hour}
	return w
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

func TestLongNginx_DeliversLargeBatches(t *testing.T) {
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

func TestLongNginx_LogsResumeAfterReset(t *testing.T) {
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
