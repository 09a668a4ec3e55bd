// Package openai implements [ai.Model] for Chat Completions servers, including
// OpenAI, Ollama, vLLM, llama.cpp, DeepSeek, Qwen and gateways.
//
// A [Model] detects its server's incompatibilities and works around them.
package openai

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"

	"github.com/escapement-go/scheduler/ai"
)

// Config selects a server and model. Environment variables are not read.
type Config struct {
	BaseURL string       // such as http://localhost:11434/v1. Default: https://api.openai.com/v1
	Model   string       // model name
	Key     string       // API key, if required
	Client  *http.Client // Default: [http.DefaultClient]
}

// A Model is a Chat Completions client that implements [ai.Model].
type Model struct {
	service openai.ChatCompletionService
	name    string

	mu       sync.Mutex // guards the fields below
	quirks   serverQuirks
	failures int // consecutive
	retryAt  time.Time
}

// serverQuirks are the incompatibilities detected so far.
type serverQuirks struct {
	noTools          bool // rejects tools, so calls are emulated in text
	noStreams        bool // corrupts streamed tool calls
	completionTokens bool // requires max_completion_tokens instead of max_tokens
}

const (
	baseResponseBytes = 1 << 20 // guards against endless responses
	bytesPerToken     = 512     // additional allowance for stream framing
	maxFailures       = 5
	breakerCooldown   = time.Minute
)

// New returns a model without contacting the server.
func New(c Config) *Model {
	if c.BaseURL == "" {
		c.BaseURL = "https://api.openai.com/v1"
	}
	if c.Client == nil {
		c.Client = http.DefaultClient
	}
	options := []option.RequestOption{
		option.WithBaseURL(c.BaseURL), option.WithHTTPClient(c.Client), option.WithMaxRetries(2), option.WithMaxRetryDelay(10 * time.Second),
	}
	if c.Key != "" {
		options = append(options, option.WithAPIKey(c.Key))
	}
	return &Model{service: openai.NewChatCompletionService(options...), name: c.Model}
}

// limitResponse caps the response size, which the SDK does not.
func limitResponse(tokens int) option.RequestOption {
	return option.WithMiddleware(func(r *http.Request, next option.MiddlewareNext) (*http.Response, error) {
		res, err := next(r)
		if err == nil && res.Body != nil {
			res.Body = struct {
				io.Reader
				io.Closer
			}{&limitedReader{res.Body, baseResponseBytes + bytesPerToken*tokens}, res.Body}
		}
		return res, err
	})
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

// Chat implements [ai.Model]. If the server rejects a feature or corrupts a tool
// call, Chat retries without that feature. After five consecutive failures or
// timeouts, it fails fast for a minute.
func (m *Model) Chat(ctx context.Context, r ai.Request, text func(chunk string) bool) (ai.Reply, error) {
	for {
		m.mu.Lock()
		h, wait := m.quirks, time.Until(m.retryAt)
		m.mu.Unlock()
		if wait > 0 {
			return ai.Reply{}, fmt.Errorf("openai: server failed %d times in a row; retry in %v", maxFailures, wait.Round(time.Second))
		}

		t := &turn{request: &r, quirks: h, text: text}
		reply, err := t.send(ctx, m)
		learned := h
		if t.malformed && !h.noStreams {
			learned.noStreams = true
		} else if err != nil {
			learned = h.afterError(err)
		}
		again := learned != h
		m.record(learned, again, err)
		if !again {
			return reply, sanitizeError(err)
		}
	}
}

// record updates the quirks and the circuit breaker after a request.
func (m *Model) record(h serverQuirks, changed bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if changed {
		m.quirks = h
	}
	switch {
	case err == nil || changed:
		m.failures = 0
	case errors.Is(err, context.Canceled): // not a server failure
	default:
		if m.failures++; m.failures >= maxFailures {
			m.failures, m.retryAt = 0, time.Now().Add(breakerCooldown)
		}
	}
}

// afterError adds the quirk that a 4xx response reveals, if any.
func (h serverQuirks) afterError(err error) serverQuirks {
	apiErr, ok := errors.AsType[*openai.Error](err)
	if !ok || apiErr.StatusCode < 400 || apiErr.StatusCode >= 500 {
		return h
	}
	msg := strings.ToLower(apiErr.Message + " " + apiErr.RawJSON())
	switch {
	case !h.completionTokens && strings.Contains(msg, "max_tokens"):
		h.completionTokens = true
	case !h.noTools && strings.Contains(msg, "tool"):
		h.noTools = true
	}
	return h
}

// sanitizeError drops the response body, which may echo the conversation.
func sanitizeError(err error) error {
	if apiErr, ok := errors.AsType[*openai.Error](err); ok {
		return fmt.Errorf("openai: server returned %d %s", apiErr.StatusCode, http.StatusText(apiErr.StatusCode))
	}
	if err != nil {
		return fmt.Errorf("openai: %w", err)
	}
	return nil
}
