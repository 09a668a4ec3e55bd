package webhook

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
	"strconv"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

const (
	defaultSpacing = time.Second // Slack's rate limit; Feishu and PagerDuty allow at least as much
	botLimitPause  = time.Minute // after a chat bot has reported its rate limit
	maxRetryAfter  = time.Hour

	// A receiver may send its status and then keep the response open.
	bodyTimeout  = 2 * time.Second
	maxBodyBytes = 16 << 10
)

// A Sender posts messages to an endpoint, within the rate limit of its format. It is not
// safe for concurrent use.
type Sender struct {
	Endpoint  *Endpoint
	Transport http.RoundTripper // nil means the default

	notBefore time.Time
}

// Send posts m once. It fails immediately during a pause that the receiver has requested. Errors
// may wrap [notify.ErrRejected] or [notify.ErrPaused]. They omit the URL and the text of the
// response, which may contain secrets.
func (s *Sender) Send(ctx context.Context, m *Message) error {
	return s.post(ctx, m.Key, func(now time.Time) any { return s.Endpoint.format.encode(s.Endpoint, m, now) })
}

func (s *Sender) post(ctx context.Context, key string, body func(now time.Time) any) error {
	spacing := cmp.Or(s.Endpoint.format.spacing, defaultSpacing)
	wait := timeskip.From(ctx).Until(s.notBefore)
	if wait > spacing {
		return fmt.Errorf("webhook asked for a pause, so %w", notify.ErrPaused)
	}
	if wait > 0 && timeskip.From(ctx) == nil && !clock.Sleep(ctx, wait) {
		return context.Cause(ctx)
	}

	now := time.Now() // the receiver checks signatures by its own clock, even in a test
	req, err := s.Endpoint.newRequest(ctx, key, body(now), now)
	if err != nil {
		return err
	}
	pause, err := s.roundTrip(req)
	s.notBefore = timeskip.From(ctx).Now().Add(min(max(pause, spacing), maxRetryAfter))
	return err
}

func (e *Endpoint) newRequest(ctx context.Context, key string, body any, now time.Time) (*http.Request, error) {
	var buf bytes.Buffer
	encoder := json.NewEncoder(&buf)
	encoder.SetEscapeHTML(e.name == JSON || e.name == Slack) // the others have limits on their size
	if err := encoder.Encode(body); err != nil {
		return nil, err
	}
	data := bytes.TrimSuffix(buf.Bytes(), []byte("\n"))

	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url.String(), bytes.NewReader(data))
	if err != nil {
		return nil, withoutURL(err)
	}
	if e.header != nil {
		req.Header = e.header.Clone()
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", key)
	e.sign(req, key, data, now)
	return req, nil
}

// roundTrip sends req. It returns the pause that the receiver requests, if any.
func (s *Sender) roundTrip(req *http.Request) (pause time.Duration, _ error) {
	client := http.Client{
		Transport: s.Transport, Timeout: notify.RequestTimeout,
		// A redirect to a login page would otherwise count as a delivery.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	res, err := client.Do(req)
	if err != nil {
		return 0, withoutURL(err)
	}
	closeBody := sync.OnceFunc(func() { _ = res.Body.Close() })
	defer closeBody()

	seconds, _ := strconv.ParseInt(res.Header.Get("Retry-After"), 10, 32) // 0 if absent
	pause = time.Duration(seconds) * time.Second

	switch code := res.StatusCode; {
	case code == http.StatusTooManyRequests:
		return pause, fmt.Errorf("webhook responded with HTTP %d, so %w", code, notify.ErrPaused)
	case code/100 == 4 && code != http.StatusRequestTimeout:
		return pause, fmt.Errorf("webhook %w with HTTP %d", notify.ErrRejected, code)
	case code/100 != 2:
		return pause, fmt.Errorf("webhook responded with HTTP %d", code)
	}

	timer := time.AfterFunc(bodyTimeout, closeBody)
	defer timer.Stop()
	err = s.Endpoint.refusal(io.ReadAll(io.LimitReader(res.Body, maxBodyBytes)))
	if errors.Is(err, errBotRateLimit) {
		pause = max(pause, botLimitPause)
	}
	return pause, err
}

// withoutURL removes the URL from err. A transport that has its own client adds it again.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return withoutURL(e.Err)
	}
	return err
}
