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
)

// Request is what callers say to a service. The run fails for good if it is not what the worker has declared.
type Request struct {
	Params map[string]string `json:"params,omitempty"` // see [Endpoint].Params
	Body   json.RawMessage   `json:"body,omitempty"`   // what is sent, if the worker has no text of its own for it
}

// Response is what a service has answered.
type Response struct {
	Status int `json:"status"` // such as 200
	// Body is the answer's if that is JSON, and a JSON string of it otherwise. Of a long one it has the first 64 KiB.
	Body json.RawMessage `json:"body,omitempty"`
}

// HTTP declares a task that is a call of a service: see [WithHTTP]. The options are defaults for its runs. An attempt may take a
// minute, unless there is another [scheduler.Timeout].
func HTTP(name string, defaults ...scheduler.RunOption) scheduler.Task[Request, Response] {
	return scheduler.NewTask[Request, Response](name, append([]scheduler.RunOption{scheduler.Timeout(time.Minute)}, defaults...)...)
}

// An Endpoint is what a worker calls for a task of [HTTP].
//
// Where its texts have {name}, the value of that parameter or secret is put in, written so that it stays one value: as a part of
// the path, of the query, of JSON or of a form.
//
// Each call has the headers Idempotency-Key, that of [scheduler.Execution.IdempotencyKey], Escapement-Fence, which is
// higher in each later attempt, and traceparent, if there is a trace.
type Endpoint struct {
	Method string            // default: POST
	URL    string            // such as https://billing.internal/v1/{customer}; scheme and host have no parameters
	Header map[string]string // Content-Type is application/json if it has none

	// Body is what is sent. Its parameters need JSON or a form. In JSON, a parameter without quotes around it must be given as JSON,
	// such as a number. Default: what the caller gives; nothing with GET and HEAD.
	Body string

	Params  Params            // what callers have to say; default: nothing
	Secrets map[string]Secret // are fetched for each attempt, and struck out of answers and errors: see [Program].Secrets

	// Allow are networks that may be reached although they are not by default. The Internet and private networks may; this
	// machine (127.0.0.0/8, ::1), link-local addresses and the addresses at which clouds tell machines their secrets may not.
	// The address is judged when it is dialed, so a name that leads there is no way around.
	Allow []netip.Prefix

	// Transport has settings of the connection, such as certificates, or a proxy, whose address is then the one that is judged. Its
	// dialer is not used. Default: no proxy, and a connection for each call.
	Transport *http.Transport

	// Judge says what an answer means: nil, the run has succeeded; an error, it is retried; one of [scheduler.Permanent], it has
	// failed. Default: 2xx is success; 408, 425, 429 and 5xx are retried, when Retry-After says so if that is within an hour;
	// all others are permanent. Redirects are not followed.
	Judge func(Response) error
}

// WithHTTP makes this scheduler call a service for each run of the task.
func WithHTTP(task scheduler.Task[Request, Response], e Endpoint) scheduler.Option {
	c, err := e.compile()
	if err := invalid(task.Name(), err); err != nil {
		return root.InvalidOption(err)
	}
	return scheduler.WithHandler(task, c.run)
}

// A caller calls an endpoint.
type caller struct {
	Endpoint
	client http.Client
	fill   func(text string, value func(name string) string) (string, error) // the body
}

func (e Endpoint) compile() (*caller, error) {
	c := &caller{Endpoint: e}
	c.Method = cmp.Or(e.Method, http.MethodPost)
	var err error
	c.Params, err = e.Params.compile()
	faults := []error{err}

	names := maps.Clone(e.Params)
	for _, name := range slices.Sorted(maps.Keys(e.Secrets)) {
		if _, twice := e.Params[name]; twice || !paramName.MatchString(name) || e.Secrets[name] == nil {
			faults = append(faults, fmt.Errorf("secret %q is nil, has a name that parameters cannot have, or that of one: %w", name, scheduler.ErrInvalid))
		}
		if names == nil {
			names = make(Params)
		}
		names[name] = Word
	}
	faults = append(faults, names.uses(e.URL), names.uses(e.Body), checkURL(e.URL))
	for _, text := range e.Header {
		faults = append(faults, names.uses(text))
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
		c.fill = fillForm // nothing
	default:
		faults = append(faults, fmt.Errorf("a Body with parameters must be JSON or a form, and not %s: %w", kind, scheduler.ErrInvalid))
	}

	c.client = http.Client{Transport: transport(e.Transport, e.Allow), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return c, errors.Join(faults...)
}

// origin is what callers have no part in.
var origin = regexp.MustCompile(`^https?://[^/?#@{}]+(?:[/?#]|$)`)

func checkURL(text string) error {
	if !origin.MatchString(text) {
		return fmt.Errorf("URL has to begin with http:// or https:// and a host, without a user or a parameter: %w", scheduler.ErrInvalid)
	}
	if _, err := url.Parse(text); err != nil {
		return fmt.Errorf("URL: %w: %w", scheduler.ErrInvalid, err)
	}
	return nil
}

// maxBody is how many bytes of an answer are kept.
const maxBody = 64 << 10

// run is the handler.
func (c *caller) run(ctx context.Context, in Request) (Response, error) {
	if err := c.Params.check(in.Params); err != nil {
		return Response{}, scheduler.Permanent(err)
	}
	secrets, err := fetch(ctx, c.Secrets)
	if err != nil {
		return Response{}, err
	}
	request, err := c.request(ctx, in, secrets)
	if err != nil {
		return Response{}, err
	}

	hide := newRedactor(secrets)
	answer, err := c.client.Do(request)
	if err != nil {
		text := errors.New(hide.text(err.Error()))
		if prohibited(err) {
			return Response{}, scheduler.Permanent(fmt.Errorf("%w: see Endpoint.Allow", text))
		}
		return Response{}, text
	}
	defer answer.Body.Close() //nolint:errcheck // it was only read

	most := maxBody + hide.longest
	text, err := io.ReadAll(io.LimitReader(answer.Body, int64(most)))
	if err == nil { // a service may work while it answers, and stop when nobody listens any more
		_, err = io.Copy(io.Discard, answer.Body)
	}
	if err != nil {
		return Response{}, errors.New(hide.text(err.Error()))
	}
	body := []byte(hide.text(string(text)))
	if len(text) == most { // its end may be the beginning of a secret
		body = body[:max(len(body)-hide.longest, 0)]
	}
	response := Response{answer.StatusCode, asJSON(body)}
	if c.Judge != nil {
		return response, c.Judge(response)
	}
	return response, judgeStatus(answer, body)
}

// request puts the values of a caller and the secrets where they belong.
func (c *caller) request(ctx context.Context, in Request, secrets map[string]string) (*http.Request, error) {
	value := func(name string) string { return cmp.Or(in.Params[name], secrets[name]) }

	path, query, _ := strings.Cut(c.URL, "?")
	for _, name := range placeholders(path) {
		if v := value(name); v == "" || v == "." || v == ".." {
			return nil, refuse("parameter %q would lead to another path", name)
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
			return nil, refuse("this task takes no body")
		}
		body = in.Body
	}

	r, err := http.NewRequestWithContext(ctx, c.Method, address, bytes.NewReader(body))
	if err != nil {
		return nil, refuse("the address is not possible with these parameters")
	}
	x := scheduler.Current(ctx)
	r.Header.Set("Idempotency-Key", x.IdempotencyKey().String())
	r.Header.Set("Escapement-Fence", strconv.FormatUint(x.Fence(), 10))
	if trace := traceparent(ctx); trace != "" {
		r.Header.Set("Traceparent", trace)
	}
	if len(body) > 0 {
		r.Header.Set("Content-Type", "application/json")
	}
	for name, text := range c.Header {
		filled := fill(text, value)
		if strings.ContainsFunc(filled, unicode.IsControl) {
			return nil, refuse("header %s would have a line break or another control character", name)
		}
		r.Header.Set(name, filled)
	}

	// With a header that is spelled so, net/http makes a call again by itself when a connection is lost that it had kept. But how often it is made is
	// for the run to say, and not every service heeds the key.
	for _, name := range []string{"Idempotency-Key", "X-Idempotency-Key"} {
		if value, has := r.Header[name]; has {
			delete(r.Header, name)
			r.Header[strings.ToLower(name)] = value
		}
	}
	r.Host = r.Header.Get("Host") // net/http sends this one, that of the address if it is ""
	return r, nil
}

func fillForm(text string, value func(name string) string) (string, error) {
	return fill(text, func(name string) string { return url.QueryEscape(value(name)) }), nil
}

// fillJSON puts values into JSON. Between quotes each is a part of that text. Elsewhere it stands for itself, as a number does, and must
// be one piece of JSON.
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
			return "", refuse("parameter %q is no JSON, and stands without quotes in the body", name)
		}
		filled.WriteString(text[:next[0]] + v)
		text = text[next[1]:]
	}
}

// asJSON returns a body as it is if it is JSON, and else as a JSON string.
func asJSON(body []byte) json.RawMessage {
	if len(body) == 0 || json.Valid(body) {
		return body
	}

	// In JSON a byte may become six. An answer must not be too large for a result then, or the call would have failed.
	text := quote(string(body))
	for len(text) > maxBody {
		body = body[:len(body)*maxBody/len(text)]
		text = quote(string(body))
	}
	return slices.Concat([]byte{'"'}, text, []byte{'"'})
}

// quote returns a text as it stands between the quotes of a JSON string.
func quote(text string) []byte {
	quoted, _ := json.Marshal(text) // a string can always be encoded
	return quoted[1 : len(quoted)-1]
}

// judgeStatus says what an answer means for the run.
func judgeStatus(answer *http.Response, body []byte) error {
	const said = 1 << 10
	code := answer.StatusCode
	err := fmt.Errorf("%s answers %s: %s", answer.Request.URL.Host, answer.Status, bytes.TrimSpace(body[:min(len(body), said)]))
	switch {
	case code/100 == 2:
		return nil
	case code/100 == 3:
		return scheduler.Permanent(fmt.Errorf("%s answers %s and names another address: call that one", answer.Request.URL.Host, answer.Status))
	case code == http.StatusRequestTimeout, code == http.StatusTooEarly, code == http.StatusTooManyRequests, code/100 == 5:
		if wait, ok := retryAfter(answer.Header.Get("Retry-After")); ok && wait <= time.Hour {
			return scheduler.RetryAfter(err, wait)
		}
		return err
	}
	return scheduler.Permanent(err)
}

// retryAfter reads a header that has seconds or a time.
func retryAfter(text string) (time.Duration, bool) {
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(seconds) * time.Second, true
	}
	at, err := http.ParseTime(text)
	return max(time.Until(at), 0), err == nil
}
