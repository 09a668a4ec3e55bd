package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

// charge is the input of pay, which fails for odd order numbers.
type charge struct {
	Order  int    `json:"order"`
	Amount string `json:"amount"`
	Card   string `json:"card"`
}

var (
	pay   = scheduler.NewTask[charge, string]("billing.charge", scheduler.InQueue("billing"), scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Attempts: 2, Jitter: scheduler.NoJitter}))
	greet = scheduler.NewTask[string, string]("greet")
)

func handleCharge(_ context.Context, c charge) (string, error) {
	if c.Order%2 == 1 {
		return "", errors.New(`Post "https://api:hunter2@pay.example/v2": certificate has expired`)
	}
	return "paid", nil
}

func handleGreet(_ context.Context, name string) (string, error) { return "hello " + name, nil }

// A fixture is a scheduler and its console, running in virtual time.
type fixture struct {
	*testing.T
	s *scheduler.Scheduler
	h http.Handler
}

// withConsole runs f with an in-memory scheduler under synctest, starting at
// 2000-01-01 00:00 UTC.
func withConsole(t *testing.T, c console.Config, f func(w *fixture), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &fixture{T: t}
		w.s = start(t, opts...)
		w.h = console.New(w.s, c)
		f(w)
	})
}

// start runs a scheduler until the test ends.
func start(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	defaults := []scheduler.Option{scheduler.WithNodeID("a"), scheduler.WithHandler(pay, handleCharge), scheduler.WithHandler(greet, handleGreet)}
	s := apitest.NewScheduler(t, append(defaults, opts...)...)
	if err := s.Start(t.Context()); err != nil {
		t.Fatalf("Start: %v", err)
	}
	t.Cleanup(func() { // without a deadline, since some handlers sleep for an hour
		if err := s.Shutdown(context.WithoutCancel(t.Context())); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
	})
	return s
}

// request builds a local request from a call such as "GET runs?limit=2" and headers
// such as "Name: value".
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

func (w *fixture) do(call, body string, header ...string) *http.Response {
	w.Helper()
	return w.send(request(w.Context(), call, body, header...))
}

func (w *fixture) send(r *http.Request) *http.Response {
	rec := httptest.NewRecorder()
	w.h.ServeHTTP(rec, r)
	return rec.Result()
}

// mustDo requires a successful response and decodes it into v, if not nil.
func (w *fixture) mustDo(v any, call, body string, header ...string) *http.Response {
	w.Helper()
	res := w.do(call, body, header...)
	data := readBody(w.T, res)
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

// problem requires an error response and decodes it.
func (w *fixture) problem(call, body string, header ...string) *console.Problem {
	w.Helper()
	res := w.do(call, body, header...)
	data := readBody(w.T, res)
	p := new(console.Problem)
	if err := json.Unmarshal(data, p); err != nil || p.Status != res.StatusCode || res.StatusCode < 400 {
		w.Fatalf("%s: want a problem, got %s: %s", call, res.Status, data)
	}
	return p
}

// wantProblem checks that a request fails with a problem of the given status.
func (w *fixture) wantProblem(want int, call, body string, header ...string) {
	w.Helper()
	if p := w.problem(call, body, header...); p.Status != want {
		w.Errorf("%s %.100s %q: got %d %s, want %d", call, body, header, p.Status, p.Detail, want)
	}
}

func readBody(t *testing.T, res *http.Response) []byte {
	t.Helper()
	data, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// deny returns an Authorize function that rejects only the given action.
func deny(denied console.Action) func(*http.Request, console.Action, console.Target) error {
	return func(_ *http.Request, a console.Action, _ console.Target) error {
		if a == denied {
			return errors.New("denied")
		}
		return nil
	}
}

func acmeScope(*http.Request) console.Scope { return console.Scope{Tenants: []string{"acme"}} }

func userHeader(r *http.Request) string { return r.Header.Get("User") }
