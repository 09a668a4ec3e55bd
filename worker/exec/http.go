package exec

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// Request is the input of an [HTTP] task. If its parameters or body are not what the
// worker's [Endpoint] accepts, the run fails permanently.
type Request struct {
	Params map[string]string `json:"params,omitempty"` // see [Endpoint].Params
	Body   json.RawMessage   `json:"body,omitempty"`   // allowed only if [Endpoint].Body is empty
}

// Response is the result of an [HTTP] task.
type Response struct {
	Status int `json:"status"` // such as 200
	// Body is the response body, truncated to 64 KiB. A body that is not JSON is
	// encoded as a JSON string.
	Body json.RawMessage `json:"body,omitempty"`

	// Header holds the response's headers, with secrets redacted. It is set only for
	// [Endpoint].Judge, and is never stored or logged.
	Header http.Header `json:"-"`
}

// HTTP declares a task that sends an HTTP request; see [WithHTTP]. The options are
// defaults for its runs. The default [scheduler.Timeout] is one minute.
func HTTP(name string, defaults ...scheduler.RunOption) scheduler.Task[Request, Response] {
	return scheduler.NewTask[Request, Response](name, append([]scheduler.RunOption{scheduler.Timeout(time.Minute)}, defaults...)...)
}

// An Endpoint describes the request that a worker sends for an [HTTP] task.
//
// Each {name} placeholder is replaced by that parameter or secret, escaped for its
// context: path, query, JSON or form.
//
// Requests carry the headers Idempotency-Key (see
// [scheduler.Execution.IdempotencyKey]), Escapement-Fence, which increases with
// each attempt, and traceparent and tracestate if the run is traced. If the run has a
// [scheduler.Execution.TickTime], Escapement-Tick-Time holds it in RFC 3339 format.
// Escapement-Period-Start and Escapement-Period-End likewise hold its
// [scheduler.Execution.Period].
type Endpoint struct {
	Method string            // default: POST
	URL    string            // such as https://billing.internal/v1/{customer}; no placeholders in scheme or host
	Header map[string]string // Content-Type defaults to application/json

	// Body is the request body template. Placeholders require a JSON or form
	// content type. In JSON, an unquoted placeholder takes a JSON value, such as a
	// number. Default: the caller's body; none for GET and HEAD.
	Body string

	Params  Params            // required parameters; default: none
	Secrets map[string]Secret // fetched per attempt and redacted from responses and errors; see [Program].Secrets

	// Allow lists networks to permit in addition to public and private ones.
	// Loopback, link-local, shared (100.64.0.0/10) and cloud metadata addresses are
	// blocked by default. A metadata address stays blocked unless the prefix is
	// that single address or lies within 169.254.0.0/16.
	// Addresses are checked at dial time, so DNS cannot bypass the check.
	Allow []netip.Prefix

	// Transport configures connections, for example with certificates or a proxy.
	// With a proxy, only the proxy's address is checked. Its dialer is ignored.
	// Default: no proxy and one connection per request.
	Transport *http.Transport

	// Judge classifies a response: nil is success, a [scheduler.Permanent] error
	// fails the run, and any other error is retried. By default 2xx succeeds; 408,
	// 425, 429 and 5xx are retried, as is a 409 that follows an earlier attempt or
	// has a Retry-After header, and with [scheduler.WithEdition] a 403 that has one.
	// The rest fail permanently. Redirects are not followed.
	//
	// A retry waits for the longer of the run's backoff and Retry-After, which is
	// capped at an hour. Return [scheduler.RetryAfter] to override both, for example
	// with a delay from another field of [Response].Header.
	Judge func(Response) error
}

// WithHTTP registers a handler that calls e for each attempt of the task.
func WithHTTP(task scheduler.Task[Request, Response], e Endpoint) scheduler.Option {
	c, err := e.compile()
	if err := invalid(task.Name(), err); err != nil {
		return root.InvalidOption(err)
	}
	return c.Params.register(task.Name(), scheduler.WithHandler(task, c.run))
}

type httpRunner struct {
	Endpoint
	client http.Client
	fill   func(text string, value func(name string) string) (string, error) // expands the body template
}

func (e Endpoint) compile() (*httpRunner, error) {
	c := &httpRunner{Endpoint: e}
	c.Method = cmp.Or(e.Method, http.MethodPost)
	var err error
	c.Params, err = e.Params.compile()
	errs := []error{err}

	names := maps.Clone(e.Params)
	for _, name := range slices.Sorted(maps.Keys(e.Secrets)) {
		if _, duplicate := e.Params[name]; duplicate || !paramName.MatchString(name) || e.Secrets[name] == nil {
			errs = append(errs, fmt.Errorf("secret %q is nil, has an invalid name, or has the same name as a parameter: %w", name, scheduler.ErrInvalid))
		}
		if names == nil {
			names = make(Params)
		}
		names[name] = Word
	}
	errs = append(errs, names.checkPlaceholders(e.URL), names.checkPlaceholders(e.Body), checkURL(e.URL))
	for _, text := range e.Header {
		errs = append(errs, names.checkPlaceholders(text))
	}

	c.Header = make(map[string]string)
	for name, text := range e.Header {
		c.Header[http.CanonicalHeaderKey(name)] = text
	}
	kind := c.Header["Content-Type"]
	switch {
	case kind == "" || strings.Contains(kind, "json"):
		c.fill = fillJSON
	case strings.HasPrefix(kind, "application/x-www-form-urlencoded"):
		c.fill = fillForm
	case len(placeholders(e.Body)) == 0:
		c.fill = fillForm // nothing to expand
	default:
		errs = append(errs, fmt.Errorf("a Body with parameter placeholders requires a JSON or URL-encoded form content type, got %s: %w", kind, scheduler.ErrInvalid))
	}

	c.client = http.Client{Transport: transport(e.Transport, e.Allow), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return c, errors.Join(errs...)
}

// origin matches a scheme and host without placeholders.
var origin = regexp.MustCompile(`^https?://[^/?#@{}]+(?:[/?#]|$)`)

func checkURL(text string) error {
	if !origin.MatchString(text) {
		return fmt.Errorf("URL must start with http:// or https:// followed by a host, and the host must not contain user info or {placeholders}: %w", scheduler.ErrInvalid)
	}
	if _, err := url.Parse(text); err != nil {
		return fmt.Errorf("parse endpoint URL: %w: %w", scheduler.ErrInvalid, err)
	}
	return nil
}

// maxBody is the number of response bytes retained.
const maxBody = 64 << 10

func (c *httpRunner) run(ctx context.Context, in Request) (Response, error) {
	if err := c.Params.check(in.Params); err != nil {
		return Response{}, scheduler.Permanent(err)
	}
	secrets, err := fetchSecrets(ctx, c.Secrets)
	if err != nil {
		return Response{}, err
	}
	request, err := c.request(ctx, in, secrets)
	if err != nil {
		return Response{}, err
	}

	secretFilter := newRedactor(secrets)
	resp, err := c.client.Do(request)
	if err != nil {
		text := errors.New(secretFilter.redact(err.Error()))
		if prohibited(err) {
			return Response{}, scheduler.Permanent(fmt.Errorf("%w: see allow in a commands file (in Go, Endpoint.Allow)", text))
		}
		return Response{}, text
	}
	defer resp.Body.Close() //nolint:errcheck // read-only

	response, err := c.readResponse(ctx, resp, secretFilter)
	return response, honorRetryAfter(ctx, err, resp.Header)
}

func (c *httpRunner) readResponse(ctx context.Context, resp *http.Response, secretFilter *redactor) (Response, error) {
	limit := maxBody + secretFilter.longest
	text, err := io.ReadAll(io.LimitReader(resp.Body, int64(limit)))
	if err == nil { // drain the body: a streaming service may abort its work on disconnect
		_, err = io.Copy(io.Discard, resp.Body)
	}
	if err != nil {
		return Response{}, errors.New(secretFilter.redact(err.Error()))
	}
	body := []byte(secretFilter.redact(string(text)))
	if len(text) == limit { // truncation may have split a secret
		body = body[:max(len(body)-secretFilter.longest, 0)]
	}
	response := Response{Status: resp.StatusCode, Body: asJSON(body)}
	if c.Judge != nil {
		judged := response
		judged.Header = secretFilter.redactHeader(resp.Header)
		return response, c.Judge(judged)
	}
	return response, judgeStatus(ctx, resp, body)
}

func (c *httpRunner) request(ctx context.Context, in Request, secrets map[string]string) (*http.Request, error) {
	value := func(name string) string { return cmp.Or(in.Params[name], secrets[name]) }

	path, query, _ := strings.Cut(c.URL, "?")
	for _, name := range placeholders(path) {
		if v := value(name); v == "" || v == "." || v == ".." {
			return nil, permanentf("path parameter %q must not be empty, \".\" or \"..\"", name)
		}
	}
	address := fill(path, func(name string) string { return url.PathEscape(value(name)) })
	if query != "" {
		address += "?" + fill(query, func(name string) string { return url.QueryEscape(value(name)) })
	}

	filled, err := c.fill(c.Body, value)
	if err != nil {
		return nil, err
	}
	body := []byte(filled)
	if len(in.Body) > 0 {
		if c.Body != "" || c.Method == http.MethodGet || c.Method == http.MethodHead {
			return nil, permanentf("task does not accept a body")
		}
		body = in.Body
	}

	r, err := http.NewRequestWithContext(ctx, c.Method, address, bytes.NewReader(body))
	if err != nil {
		return nil, permanentf("parameters produce an invalid URL")
	}
	x := scheduler.Current(ctx)
	r.Header.Set("Idempotency-Key", x.IdempotencyKey().String())
	r.Header.Set("Escapement-Fence", strconv.FormatUint(x.Fence(), 10))
	if tick, ok := x.TickTime(); ok {
		r.Header.Set("Escapement-Tick-Time", tick.Format(time.RFC3339))
	}
	if start, end, ok := x.Period(); ok {
		r.Header.Set("Escapement-Period-Start", start.Format(time.RFC3339))
		r.Header.Set("Escapement-Period-End", end.Format(time.RFC3339))
	}
	passTrace(ctx, r.Header.Set)
	if len(body) > 0 {
		r.Header.Set("Content-Type", "application/json")
	}
	for name, text := range c.Header {
		filled := fill(text, value)
		if strings.ContainsFunc(filled, unicode.IsControl) {
			return nil, permanentf("header %s contains a line break or other control character", name)
		}
		r.Header.Set(name, filled)
	}

	// With the canonical spelling of these headers, net/http resends a request when
	// a reused connection fails. Only the retry policy may do that, since the
	// service might ignore the key.
	for _, name := range []string{"Idempotency-Key", "X-Idempotency-Key"} {
		if value, has := r.Header[name]; has {
			delete(r.Header, name)
			r.Header[strings.ToLower(name)] = value
		}
	}
	r.Host = r.Header.Get("Host") // empty means the URL's host
	return r, nil
}

func fillForm(text string, value func(name string) string) (string, error) {
	return fill(text, func(name string) string { return url.QueryEscape(value(name)) }), nil
}

// fillJSON expands placeholders in a JSON template. A value inside a JSON string is
// escaped. A value anywhere else must itself be valid JSON.
func fillJSON(text string, value func(name string) string) (string, error) {
	var filled strings.Builder
	for quoted := false; ; {
		next := placeholder.FindStringIndex(text)
		if next == nil {
			return filled.String() + text, nil
		}
		for i := 0; i < next[0]; i++ {
			switch {
			case text[i] == '\\':
				i++
			case text[i] == '"':
				quoted = !quoted
			}
		}

		name := text[next[0]+1 : next[1]-1]
		v := value(name)
		if quoted {
			v = string(quote(v))
		} else if !json.Valid([]byte(v)) {
			return "", permanentf("parameter %q is unquoted in the body and must be valid JSON", name)
		}
		filled.WriteString(text[:next[0]] + v)
		text = text[next[1]:]
	}
}

// asJSON returns body unchanged if it is JSON, or else as a JSON string.
func asJSON(body []byte) json.RawMessage {
	if len(body) == 0 || json.Valid(body) {
		return body
	}

	// Escaping can grow the body sixfold. Trim it so that an oversized result does
	// not fail a successful request.
	text := quote(string(body))
	for len(text) > maxBody {
		body = body[:len(body)*maxBody/len(text)]
		text = quote(string(body))
	}
	return slices.Concat([]byte{'"'}, text, []byte{'"'})
}

func quote(text string) []byte {
	quoted, _ := json.Marshal(text) // a string can always be encoded
	return quoted[1 : len(quoted)-1]
}

// judgeStatus converts an HTTP status to an error. It is the default [Endpoint].Judge.
func judgeStatus(ctx context.Context, resp *http.Response, body []byte) error {
	const maxExcerpt = 1 << 10
	code, asksToRetry := resp.StatusCode, resp.Header.Get("Retry-After") != ""
	err := fmt.Errorf("%s returned %s: %s", resp.Request.URL.Host, resp.Status, bytes.TrimSpace(body[:min(len(body), maxExcerpt)]))
	switch {
	case code/100 == 2:
		return nil
	case code/100 == 3:
		return scheduler.Permanent(fmt.Errorf("%s returned %s: redirects are not followed; use the target URL", resp.Request.URL.Host, resp.Status))
	case code == http.StatusRequestTimeout, code == http.StatusTooEarly, code == http.StatusTooManyRequests, code/100 == 5:
		return err
	case code == http.StatusConflict && (asksToRetry || scheduler.Current(ctx).Attempt() > 1):
		// An earlier request with the same idempotency key may still be in progress.
		return err
	case code == http.StatusForbidden && asksToRetry && workerbridge.Follows(worker.Current(ctx), edition.RetriedForbidden):
		// Some services, such as GitHub, report a rate limit in this way.
		return err
	}
	return scheduler.Permanent(err)
}
