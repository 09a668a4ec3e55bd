package docs_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
)

func run(ctx context.Context, s *scheduler.Scheduler, server *http.Server, port net.Listener) error {
	if err := s.Start(ctx); err != nil {
		return err
	}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(port) }()

	var err error
	select {
	case <-ctx.Done(): // SIGINT or SIGTERM
	case err = <-failed:
	}

	// 2 s for requests plus 5 s for handlers fits Docker's 10 s grace period.
	_ = within(2*time.Second, server.Shutdown) // open browser connections may outlast the deadline
	return errors.Join(err, within(5*time.Second, s.Shutdown))
}

func within(d time.Duration, stop func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	return stop(ctx)
}

func serve(ctx context.Context, s *scheduler.Scheduler, server *http.Server, port net.Listener) error {
	life, end := context.WithCancel(context.Background())
	defer end()
	served, ran := make(chan error, 1), make(chan error, 1)
	go func() { served <- server.Serve(port) }()
	go func() { ran <- s.Run(life) }()

	var err error
	select {
	case <-ctx.Done(): // SIGINT or SIGTERM
	case err = <-served:
	case err = <-ran: // the node halted
		return errors.Join(err, server.Close())
	}

	_ = within(2*time.Second, server.Shutdown)
	end()
	return errors.Join(err, <-ran)
}

// A pipe is an in-memory listener. A real socket would stall virtual time.
type pipe chan net.Conn

func (p pipe) Accept() (net.Conn, error) {
	if c, open := <-p; open {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipe) Close() error   { close(p); return nil }
func (p pipe) Addr() net.Addr { return &net.TCPAddr{} }

// A request in flight at shutdown can still enqueue a run and wait for it.
func TestRun_StopsServerBeforeScheduler(t *testing.T) {
	for name, run := range map[string]func(context.Context, *scheduler.Scheduler, *http.Server, net.Listener) error{"start first": run, "serve first": serve} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { answersTheLastRequest(t, run) }) })
	}
}

// answersTheLastRequest triggers shutdown while a request is in flight.
func answersTheLastRequest(t *testing.T, run func(context.Context, *scheduler.Scheduler, *http.Server, net.Listener) error) {
	t.Helper()
	s, err := scheduler.New(quiet, scheduler.WithHandler(Thumbnail, func(_ context.Context, image string) (string, error) {
		time.Sleep(time.Second)
		return "small " + image, nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		time.Sleep(500 * time.Millisecond) // shutdown begins here
		small, err := Thumbnail.Enqueue(r.Context(), s, "cat.png")
		if err == nil {
			_, err = small.Wait(r.Context())
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})}

	ctx, signal := context.WithCancel(t.Context())
	ended, port := make(chan error, 1), make(pipe)
	go func() { ended <- run(ctx, s, server, port) }()
	browser, conn := net.Pipe()
	port <- conn
	fmt.Fprint(browser, "GET / HTTP/1.1\r\nHost: shop\r\n\r\n")
	time.Sleep(100 * time.Millisecond)
	signal()

	answer, err := http.ReadResponse(bufio.NewReader(browser), nil)
	if err != nil {
		t.Fatal(err)
	}
	if answer.StatusCode != http.StatusOK {
		t.Errorf("status = %s, want 200 OK", answer.Status)
	}
	if err := answer.Body.Close(); err != nil {
		t.Error(err)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
	time.Sleep(time.Hour) // let remaining timers expire
}
