package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// A shop is what most tests look at.
type charge struct {
	Order  int    `json:"order"`
	Amount string `json:"amount"`
	Card   string `json:"card"`
}

var (
	pay   = scheduler.NewTask[charge, string]("billing.charge", scheduler.InQueue("billing"), scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Attempts: 2, Jitter: scheduler.NoJitter}))
	greet = scheduler.NewTask[string, string]("greet")
)

func charged(_ context.Context, c charge) (string, error) {
	if c.Order%2 == 1 {
		return "", errors.New(`Post "https://api:hunter2@pay.example/v2": certificate has expired`)
	}
	return "paid", nil
}

func greeted(_ context.Context, name string) (string, error) { return "hello " + name, nil }

// world is a scheduler with its console, in a bubble of virtual time.
type world struct {
	*testing.T
	s *scheduler.Scheduler
	h http.Handler
}

// inBubble runs a test with a scheduler in memory, whose time begins at midnight of January 1, 2000 and moves only while
// everything waits.
func inBubble(t *testing.T, c console.Config, f func(w *world), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t}
		w.s = start(t, opts...)
		w.h = console.New(w.s, c)
		f(w)
	})
}

// start starts a scheduler that lives until the test ends.
func start(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	t.Cleanup(func() { time.Sleep(time.Hour) }) // gives what was shut down time to go; virtual
	s, err := scheduler.New(append([]scheduler.Option{
		scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithNodeID("a"),
		scheduler.WithHandler(pay, charged), scheduler.WithHandler(greet, greeted),
	}, opts...)...)
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	if err := s.Start(t.Context()); err != nil {
		t.Fatalf("Start: %v", err)
	}
	t.Cleanup(func() {
		if err := s.Shutdown(context.WithoutCancel(t.Context())); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
	})
	return s
}

// request makes a request from this machine: call is "GET runs?limit=2", header is "Name: value".
func request(ctx context.Context, call, body string, header ...string) *http.Request {
	method, path, _ := strings.Cut(call, " ")
	if !strings.HasPrefix(path, "/") {
		path = "/api/v1/" + path
	}
	r := httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
	r.RemoteAddr, r.Host = "127.0.0.1:5000", "localhost:8080"
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for _, h := range header {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	return r
}

// do makes a call and returns its answer.
func (w *world) do(call, body string, header ...string) *http.Response {
	w.Helper()
	return w.send(request(w.Context(), call, body, header...))
}

func (w *world) send(r *http.Request) *http.Response {
	rec := httptest.NewRecorder()
	w.h.ServeHTTP(rec, r)
	return rec.Result()
}

// ask makes a call that has to succeed and reads its answer into v, if that is not nil.
func (w *world) ask(v any, call, body string, header ...string) *http.Response {
	w.Helper()
	res := w.do(call, body, header...)
	data := read(w.T, res)
	if res.StatusCode >= 300 {
		w.Fatalf("%s: %s: %s", call, res.Status, data)
	}
	if v != nil {
		if err := json.Unmarshal(data, v); err != nil {
			w.Fatalf("%s: %v in %s", call, err, data)
		}
	}
	return res
}

// problem makes a call that has to fail and returns its problem.
func (w *world) problem(call, body string, header ...string) *console.Problem {
	w.Helper()
	res := w.do(call, body, header...)
	data := read(w.T, res)
	p := new(console.Problem)
	if err := json.Unmarshal(data, p); err != nil || p.Status != res.StatusCode || res.StatusCode < 400 {
		w.Fatalf("%s: want a problem, got %s: %s", call, res.Status, data)
	}
	return p
}

func read(t *testing.T, res *http.Response) []byte {
	t.Helper()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return data
}
