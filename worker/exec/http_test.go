package exec_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker/exec"
)

// loopback allows requests to the test servers.
var loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}

func secret(value string) exec.Secret {
	return func(context.Context) (string, error) { return value, nil }
}

// serve starts a test server and returns its URL.
func serve(t *testing.T, f http.HandlerFunc) string {
	t.Helper()
	service := httptest.NewServer(f)
	t.Cleanup(service.Close)
	return service.URL
}

func TestHTTP_EscapesParameters(t *testing.T) {
	anything := regexp.MustCompile(`(?s).*`)
	type call struct{ Method, URI, Body, Key, Type, ID string }
	calls := make(chan call, 1)
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		calls <- call{r.Method, r.RequestURI, string(body), r.Header.Get("X-Key"), r.Header.Get("Content-Type"), r.Header.Get("Idempotency-Key")}
		if fence := r.Header.Get("Escapement-Fence"); fence == "" || fence == "0" {
			t.Errorf("fence = %q, want nonzero", fence)
		}
		fmt.Fprintf(w, `{"paid": true, "key": %q}`, r.Header.Get("X-Key"))
	})

	task := exec.HTTP("invoice")
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{
		URL:    address + "/v1/{customer}?note={note}",
		Header: map[string]string{"x-key": "Key {key}"},
		Body:   `{"note": "{note}", "key": "{key}", "amount": {amount}}`,
		Params: exec.Params{"customer": anything, "note": anything, "amount": anything}, Secrets: map[string]exec.Secret{"key": secret("s3cr3t")},
		Allow: loopback,
	}))
	run, response, err := runTask(t, s, task, exec.Request{Params: map[string]string{"customer": "a/b?c", "note": `"&x=1` + "\n", "amount": "1.5"}})
	if err != nil {
		t.Fatal(err)
	}
	want := call{
		"POST", "/v1/a%2Fb%3Fc?note=%22%26x%3D1%0A", `{"note": "\"\u0026x=1\n", "key": "s3cr3t", "amount": 1.5}`,
		"Key s3cr3t", "application/json", run.ID.String(),
	}
	if diff := cmp.Diff(want, <-calls); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(exec.Response{Status: 200, Body: []byte(`{"paid":true,"key":"Key ***"}`)}, response); diff != "" {
		t.Error(diff)
	}
}

func TestHTTP_TruncatesLongResponse(t *testing.T) {
	long := strings.Repeat("x", 64<<10-3)
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, long+"s3cr3t"+long) })
	task := exec.HTTP("t")
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Secrets: map[string]exec.Secret{"key": secret("s3cr3t")}, Allow: loopback}))
	_, response, err := runTask(t, s, task, exec.Request{})
	if err != nil || !strings.HasPrefix(string(response.Body), `"`+long) || strings.Contains(string(response.Body), "s3") {
		t.Errorf("got %d bytes, which end with %q, and %v", len(response.Body), response.Body[max(len(response.Body)-10, 0):], err)
	}
}

// PHP, for example, aborts a streaming script when its client disconnects.
func TestHTTP_DrainsLongResponse(t *testing.T) {
	const parts = 32 // exceeds the socket buffers
	written := make(chan int, 1)
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		n := 0
		for part := make([]byte, 1<<20); n < parts; n++ {
			if _, err := w.Write(part); err != nil {
				break
			}
		}
		written <- n
	})
	task := exec.HTTP("t")
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Allow: loopback}))
	if _, _, err := runTask(t, s, task, exec.Request{}); err != nil {
		t.Error(err)
	}
	if n := <-written; n != parts {
		t.Errorf("parts written = %d, want %d", n, parts)
	}
}

func TestHTTP_BinaryResponseFitsResult(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 100_000)) })
	task := exec.HTTP("t")
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Allow: loopback}))
	if _, response, err := runTask(t, s, task, exec.Request{}); err != nil || len(response.Body) < 60_000 {
		t.Errorf("got %d bytes and %v", len(response.Body), err)
	}
}

// A payment may already have been made when the connection breaks.
func TestHTTP_SendsOncePerAttempt(t *testing.T) {
	var calls atomic.Int64
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Idempotency-Key") == "" {
			t.Error("the call has no Idempotency-Key")
		}
		if calls.Add(1) > 1 {
			panic(http.ErrAbortHandler)
		}
	})
	task := exec.HTTP("pay", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Allow: loopback, Transport: new(http.Transport)})) // enables connection reuse
	if _, _, err := runTask(t, s, task, exec.Request{}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := runTask(t, s, task, exec.Request{}); err == nil || calls.Load() != 2 {
		t.Errorf("got %v after %d calls, want an error after the second", err, calls.Load())
	}
}

func TestHTTP_OverridesHost(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "%q", r.Host) })
	task := exec.HTTP("t")
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Header: map[string]string{"host": "billing.test"}, Allow: loopback}))
	if _, response, err := runTask(t, s, task, exec.Request{}); err != nil || string(response.Body) != `"billing.test"` {
		t.Errorf("got %s and %v", response.Body, err)
	}
}

func TestHTTP_SendsCallerBody(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(w, io.MultiReader(strings.NewReader("got "), r.Body))
	})
	task := exec.HTTP("echo")
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{Method: "PUT", URL: address, Allow: loopback}))
	_, response, err := runTask(t, s, task, exec.Request{Body: json.RawMessage(`{"a":1}`)})
	if want := `"got {\"a\":1}"`; err != nil || string(response.Body) != want {
		t.Errorf("got %s and %v, want %s", response.Body, err, want)
	}
}

func TestHTTP_ClassifiesResponse(t *testing.T) {
	for name, c := range map[string]struct {
		first    int // first status; the second is 200
		header   string
		attempts int
		want     string // "" for success
	}{
		"2xx is success":               {201, "", 1, ""},
		"3xx is permanent":             {302, "", 1, "returned 302 Found: redirects are not followed"},
		"4xx is permanent":             {404, "", 1, "returned 404 Not Found: because"},
		"first 409 is permanent":       {409, "", 1, "returned 409 Conflict"},
		"409 with Retry-After":         {409, "0", 2, ""},
		"425 is retried":               {425, "", 2, ""},
		"5xx is retried":               {500, "", 2, ""},
		"a lost connection is retried": {0, "", 2, ""},
		"Retry-After in seconds":       {429, "0", 2, ""},
		"Retry-After as a date":        {503, "Mon, 02 Jan 2006 15:04:05 GMT", 2, ""},
	} {
		t.Run(name, func(t *testing.T) {
			var responses atomic.Int32
			address := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				if responses.Add(1) > 1 {
					return
				}
				if c.first == 0 {
					panic(http.ErrAbortHandler)
				}
				w.Header().Set("Retry-After", c.header)
				w.Header().Set("Location", "/moved")
				w.WriteHeader(c.first)
				fmt.Fprint(w, "because")
			})
			backoff := scheduler.Backoff{Initial: time.Millisecond, Attempts: 2}
			task := exec.HTTP("t", scheduler.Retry(backoff))
			s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Allow: loopback}))
			run, _, err := runTask(t, s, task, exec.Request{})
			if (err == nil) != (c.want == "") || !strings.Contains(run.Error, c.want) || run.Attempt != c.attempts {
				t.Errorf("got %d attempts, %v, run error %q; want %d and %q", run.Attempt, err, run.Error, c.attempts, c.want)
			}
		})
	}
}

func TestHTTP_RetriesForbiddenWithEdition(t *testing.T) {
	for name, c := range map[string]struct {
		header   string
		edition  bool
		attempts int
	}{
		"with Retry-After":    {"0", true, 2},
		"without Retry-After": {"", true, 1},
		"without the edition": {"0", false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			var responses atomic.Int32
			address := serve(t, func(w http.ResponseWriter, _ *http.Request) {
				if responses.Add(1) == 1 {
					w.Header().Set("Retry-After", c.header)
					w.WriteHeader(http.StatusForbidden)
				}
			})
			task := exec.HTTP("t", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 2}))
			opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), exec.WithHTTP(task, exec.Endpoint{URL: address, Allow: loopback})}
			if c.edition {
				opts = append(opts, scheduler.WithEdition(2027))
			}
			s, _ := start(t, opts...)
			if run, _, err := runTask(t, s, task, exec.Request{}); (err == nil) != (c.attempts == 2) || run.Attempt != c.attempts {
				t.Errorf("got %v after %d attempts, want %d", err, run.Attempt, c.attempts)
			}
		})
	}
}

// A service returns 409 while it is still processing the first request.
func TestHTTP_RetriesConflictWithEarlierAttempt(t *testing.T) {
	var calls atomic.Int32
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) {
		switch calls.Add(1) {
		case 1:
			panic(http.ErrAbortHandler)
		case 2:
			w.WriteHeader(http.StatusConflict)
		}
	})
	task := exec.HTTP("charge", scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Attempts: 3}))
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: address, Allow: loopback}))
	if run, _, err := runTask(t, s, task, exec.Request{}); err != nil || run.Attempt != 3 {
		t.Errorf("got %v after %d attempts, want success after 3", err, run.Attempt)
	}
}

func TestHTTP_RetryDelay(t *testing.T) {
	const backoff = 10 * time.Minute
	busy := errors.New("busy")
	for name, c := range map[string]struct {
		header string
		judged error // nil for the default Judge
		want   time.Duration
	}{
		"zero":             {"0", nil, backoff},
		"malformed":        {"soon", nil, backoff},
		"below backoff":    {"1", nil, backoff},
		"above backoff":    {"1800", nil, 30 * time.Minute},
		"decimal":          {"1800.0", nil, 30 * time.Minute},
		"exponent":         {"18e2", nil, backoff},
		"above limit":      {"3601", nil, time.Hour},
		"overflow":         {"99999999999999999999", nil, time.Hour},
		"past date":        {"Mon, 02 Jan 2006 14:00:00 GMT", nil, backoff},
		"skewed clock":     {"Mon, 02 Jan 2006 15:30:00 GMT", nil, 30 * time.Minute},
		"Judge retries":    {"1800", busy, 30 * time.Minute},
		"Judge sets delay": {"1800", scheduler.RetryAfter(busy, 2*time.Hour), 2 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			endpoint := exec.Endpoint{Allow: loopback, URL: serve(t, func(w http.ResponseWriter, _ *http.Request) {
				w.Header().Set("Date", "Mon, 02 Jan 2006 15:00:00 GMT")
				w.Header().Set("Retry-After", c.header)
				w.WriteHeader(http.StatusTooManyRequests)
			})}
			if c.judged != nil {
				endpoint.Judge = func(exec.Response) error { return c.judged }
			}
			task := exec.HTTP("t", scheduler.Retry(scheduler.Backoff{Initial: backoff, Max: backoff, Jitter: scheduler.NoJitter, Attempts: 2}))
			s, _ := start(t, exec.WithHTTP(task, endpoint))
			future, err := task.Enqueue(t.Context(), s, exec.Request{})
			var run scheduler.Run
			for ; err == nil && run.Failures == 0; time.Sleep(time.Millisecond) {
				run, err = s.Get(t.Context(), future.ID())
			}
			if got := run.Due.Sub(run.Created).Round(backoff); err != nil || got != c.want {
				t.Errorf("delay = %v, %v; want %v", got, err, c.want)
			}
		})
	}
}

func TestHTTP_BlocksLoopback(t *testing.T) {
	address := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("blocked server received a request") })
	_, port, _ := strings.Cut(strings.TrimPrefix(address, "http://"), ":")
	for _, host := range []string{"127.0.0.1", "localhost", "[::ffff:127.0.0.1]", "0.0.0.0"} {
		t.Run(host, func(t *testing.T) {
			task := exec.HTTP("t", retryOnce)
			s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: "http://" + host + ":" + port + "/{key}", Secrets: map[string]exec.Secret{"key": secret("s3cr3t")}}))
			run, _, err := runTask(t, s, task, exec.Request{})
			if err == nil || run.Attempt != 1 {
				t.Errorf("after %d attempts: %v", run.Attempt, err)
			}
			contains(t, "error", run.Error, "see allow in a commands file (in Go, Endpoint.Allow)", "/***")
		})
	}
}

func TestHTTP_IgnoresCustomDialer(t *testing.T) {
	address := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("unexpected request") })
	dial := func(string, string) (net.Conn, error) {
		t.Error("custom dialer was called")
		return nil, errors.New("no")
	}
	task := exec.HTTP("t", retryOnce)
	s, _ := start(t, exec.WithHTTP(task, exec.Endpoint{URL: strings.Replace(address, "http:", "https:", 1), Transport: &http.Transport{Dial: dial, DialTLS: dial}}))
	run, _, _ := runTask(t, s, task, exec.Request{})
	contains(t, "error", run.Error, "see allow in a commands file (in Go, Endpoint.Allow)")
}

func TestHTTP_RejectsInvalidInput(t *testing.T) {
	address := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("unexpected request") })
	anything := exec.Params{"text": regexp.MustCompile(`(?s).*`)}
	text := func(value string) exec.Request { return exec.Request{Params: map[string]string{"text": value}} }
	for name, c := range map[string]struct {
		endpoint exec.Endpoint
		in       exec.Request
		want     string
	}{
		"path parameter":     {exec.Endpoint{URL: address + "/v1/{text}", Params: anything}, text(".."), "path parameter"},
		"header injection":   {exec.Endpoint{URL: address, Header: map[string]string{"X": "{text}"}, Params: anything}, text("a\r\nHost: b"), "control character"},
		"body with GET":      {exec.Endpoint{URL: address, Method: "GET"}, exec.Request{Body: json.RawMessage("1")}, "does not accept a body"},
		"JSON injection":     {exec.Endpoint{URL: address, Body: `{"n": {text}}`, Params: anything}, text(`1, "admin": true`), `"text" is unquoted`},
		"body with template": {exec.Endpoint{URL: address, Body: "{}"}, exec.Request{Body: json.RawMessage("1")}, "does not accept a body"},
		"no parameter":       {exec.Endpoint{URL: address + "/{text}", Params: anything}, exec.Request{}, `"text" is missing`},
	} {
		t.Run(name, func(t *testing.T) {
			task := exec.HTTP("t", retryOnce)
			s, _ := start(t, exec.WithHTTP(task, c.endpoint))
			run, _, err := runTask(t, s, task, c.in)
			if err == nil || run.Attempt != 1 {
				t.Errorf("after %d attempts: %v", run.Attempt, err)
			}
			contains(t, "error", run.Error, c.want)
		})
	}
}

func TestWithHTTP_RejectsInvalidEndpoint(t *testing.T) {
	word := exec.Params{"name": exec.Word}
	for name, c := range map[string]struct {
		endpoint exec.Endpoint
		want     string
	}{
		"no URL":                   {exec.Endpoint{}, "must start with http:// or https://"},
		"unsupported scheme":       {exec.Endpoint{URL: "file:///etc/passwd"}, "must start with http:// or https://"},
		"parameter in host":        {exec.Endpoint{URL: "https://{name}.test/", Params: word}, "must not contain user info or {placeholders}"},
		"password in URL":          {exec.Endpoint{URL: "https://me:pw@a.test/"}, "must not contain user info or {placeholders}"},
		"undeclared parameter":     {exec.Endpoint{URL: "https://a.test/{nam}", Params: word}, "not a declared parameter"},
		"unsupported content type": {exec.Endpoint{URL: "https://a.test/", Body: "<{name}/>", Header: map[string]string{"content-type": "text/xml"}, Params: word}, "requires a JSON or URL-encoded form"},
		"secret shadows parameter": {exec.Endpoint{URL: "https://a.test/", Params: word, Secrets: map[string]exec.Secret{"name": secret("x")}}, `secret "name"`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := scheduler.New(exec.WithHTTP(exec.HTTP("t"), c.endpoint))
			if !errors.Is(err, scheduler.ErrInvalid) {
				t.Fatalf("got %v, want ErrInvalid", err)
			}
			contains(t, "error", err.Error(), `scheduler: task "t": `, c.want)
		})
	}
}
