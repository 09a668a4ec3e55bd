// Package openai implements [ai.Model] for Chat Completions servers, including
// OpenAI, Ollama, vLLM, llama.cpp, DeepSeek, Qwen and gateways.
//
// A [Model] detects its server's incompatibilities and works around them.
package openai

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/internal/overflow"
)

// Config selects a server and model. Environment variables are not read.
type Config struct {
	BaseURL string       // such as http://localhost:11434/v1; may have a query. Default: https://api.openai.com/v1
	Model   string       // model name
	Key     string       // API key, if required
	Client  *http.Client // Default: [http.DefaultClient]

	// ExtraBody is a JSON object whose fields are added to every request, such as
	// {"reasoning_effort": "low"}. If it is malformed, or sets the model, messages,
	// tools, streaming or token limit, [Model.Chat] returns an error.
	ExtraBody string
}

// A Model is a Chat Completions client that implements [ai.Model].
type Model struct {
	service   openai.ChatCompletionService
	name      string
	extraBody map[string]any
	invalid   error // why the configuration is unusable

	mu           sync.Mutex // guards the fields below
	quirks       serverQuirks
	quirksExpire time.Time
	failures     int // consecutive
	retryAt      time.Time
}

const (
	baseResponseBytes = 1 << 20 // guards against endless responses
	bytesPerToken     = 512     // additional allowance for stream framing
	maxFailures       = 5
	breakerCooldown   = time.Minute
	quirkLifetime     = 15 * time.Minute // servers get upgraded, and detection can be wrong
	maxBadCalls       = 2                // retries after the server rejects a generated tool call
	minReplyLimit     = 1024             // a rejected token limit is halved down to this
)

// New returns a model without contacting the server.
func New(c Config) *Model {
	c.BaseURL = cmp.Or(c.BaseURL, "https://api.openai.com/v1")
	c.Client = cmp.Or(c.Client, http.DefaultClient)
	options := []option.RequestOption{
		option.WithBaseURL(c.BaseURL), option.WithHTTPClient(c.Client), option.WithMaxRetries(2), option.WithMaxRetryDelay(10 * time.Second),
	}
	// The SDK drops the query, which holds Azure's api-version. It reports an
	// invalid URL on each request.
	if u, err := url.Parse(c.BaseURL); err == nil {
		for key, values := range u.Query() {
			for _, value := range values {
				options = append(options, option.WithQueryAdd(key, value))
			}
		}
	}
	if c.Key != "" {
		options = append(options, option.WithAPIKey(c.Key))
	}
	m := &Model{service: openai.NewChatCompletionService(options...), name: c.Model}
	m.extraBody, m.invalid = parseExtraBody(c.ExtraBody)
	return m
}

// managedFields are the request fields that a [Model] sets itself.
var managedFields = []string{"model", "messages", "tools", "stream", "stream_options", "max_tokens", "max_completion_tokens"}

func parseExtraBody(text string) (map[string]any, error) {
	var decoded vendorFields
	if err := json.Unmarshal([]byte(cmp.Or(text, "{}")), &decoded); err != nil {
		return nil, fmt.Errorf("openai: Config.ExtraBody must be a JSON object: %w", err)
	}
	fields := make(map[string]any, len(decoded))
	for name, value := range decoded {
		if slices.Contains(managedFields, name) {
			return nil, fmt.Errorf("openai: Config.ExtraBody must not set %q", name)
		}
		fields[name] = value
	}
	return fields, nil
}

// intercept is HTTP middleware for the OpenAI SDK. It limits the size of the
// response. It also parses error responses into t.rejection, because the SDK does
// not support other vendors' error formats.
func (t *chatCompletionAttempt) intercept(r *http.Request, next option.MiddlewareNext) (*http.Response, error) {
	t.rejection = nil
	res, err := next(r)
	if err != nil || res.Body == nil {
		return res, err
	}

	var body io.Reader = &limitedReader{res.Body, baseResponseBytes + bytesPerToken*t.limit}
	if res.StatusCode >= http.StatusBadRequest {
		data, _ := io.ReadAll(body) // the status is meaningful even with a partial body
		body, t.rejection = bytes.NewReader(data), parseServerError(res.StatusCode, data)
		if res.StatusCode >= http.StatusInternalServerError && t.rejection.blamesRequest() && res.Header != nil {
			res.Header.Set("X-Should-Retry", "false") // the SDK would repeat a 500 unchanged
		}
	}
	res.Body = struct {
		io.Reader
		io.Closer
	}{body, res.Body}
	return res, nil
}

type limitedReader struct {
	from io.Reader
	left int
}

var errResponseTooLarge = errors.New("response exceeds the size limit")

func (l *limitedReader) Read(p []byte) (int, error) {
	if l.left <= 0 {
		return 0, errResponseTooLarge
	}
	n, err := l.from.Read(p[:min(len(p), l.left)])
	l.left -= n
	return n, err
}

// Chat implements [ai.Model]. If the server rejects a feature, such as streaming, or
// returns a malformed tool call, Chat retries without that feature. If that resolves
// a rejection, later calls avoid the feature for 15 minutes. If the server may have
// rejected the reply's token limit, Chat halves it, down to 1,024. If an error names no
// parameter, Chat tries these changes in turn. After five consecutive failures or
// timeouts, calls fail immediately for a minute.
func (m *Model) Chat(ctx context.Context, r ai.Request, text func(chunk string) bool) (ai.Reply, error) {
	if m.invalid != nil {
		return ai.Reply{}, m.invalid
	}
	known, err := m.admit()
	if err != nil {
		return ai.Reply{}, err
	}

	// A lowered limit is not remembered, because the bound may depend on the prompt.
	next, discarded, badCalls := variant{known, r.Most}, 0, 0
	var probes []variant
	var unexplained error // the rejection that is being probed
	for {
		t := &chatCompletionAttempt{variant: next, request: &r, extraBody: m.extraBody, text: text}
		reply, err := t.send(ctx, m)
		rejected := t.rejection.blamesRequest()
		if !rejected || unexplained == nil { // otherwise the error may be about the probe itself
			next = t.workaround()
		}
		if rejected && unexplained == nil && next == t.variant {
			probes, unexplained = t.probes(), err
		}

		switch {
		case t.rejection.isBadCall() && badCalls < maxBadCalls:
			badCalls++
		case next != t.variant:
		case rejected && len(probes) > 0:
			next, probes = probes[0], probes[1:]
		default:
			if rejected && ctx.Err() == nil {
				err = unexplained
			}
			m.record(err)
			reply.Discarded = discarded
			if err != nil {
				return reply, fmt.Errorf("openai: %w", err)
			}
			if t.quirks != known && !t.malformed {
				m.remember(t.quirks)
			}
			return reply, nil
		}
		discarded += t.cost(reply)
	}
}

// admit returns the server's known incompatibilities, or an error if the circuit
// breaker is open.
func (m *Model) admit() (serverQuirks, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if wait := time.Until(m.retryAt); wait > 0 {
		return serverQuirks{}, fmt.Errorf("openai: server failed %d times in a row; retry in %v", maxFailures, wait.Round(time.Second))
	}
	if time.Now().After(m.quirksExpire) {
		return serverQuirks{}, nil
	}
	return m.quirks, nil
}

func (m *Model) remember(quirks serverQuirks) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.quirks, m.quirksExpire = quirks, time.Now().Add(quirkLifetime)
}

func (m *Model) record(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case err == nil:
		m.failures = 0
	case errors.Is(err, context.Canceled), errors.As(err, new(*overflow.Error)): // not a server failure
	default:
		if m.failures++; m.failures >= maxFailures {
			m.failures, m.retryAt = 0, time.Now().Add(breakerCooldown)
		}
	}
}
