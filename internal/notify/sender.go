package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

var (
	// ErrRejected means that the receiver objects to a message or to its credentials,
	// so that repeating it is unlikely to help.
	ErrRejected = errors.New("rejected the message")

	// ErrPaused means that no message may be sent now. Any other error may concern
	// only one message, because firewalls judge each by its content.
	ErrPaused = errors.New("sending is paused")
)

const (
	// RequestTimeout limits each request to the webhook.
	RequestTimeout = 10 * time.Second

	minSpacing    = time.Second // Slack's rate limit
	maxRetryAfter = time.Hour
)

// A WebhookSender posts JSON to a webhook, at most once a second. It is not safe for
// concurrent use.
type WebhookSender struct {
	URL       string
	Header    http.Header
	Transport http.RoundTripper // nil means the default

	notBefore time.Time
}

// Post sends body once. It fails immediately during a Retry-After period. Errors
// omit the URL, which often contains a secret.
func (s *WebhookSender) Post(ctx context.Context, idempotencyKey string, body any) error {
	wait := timeskip.From(ctx).Until(s.notBefore)
	if wait > minSpacing {
		return fmt.Errorf("webhook sent Retry-After, so %w", ErrPaused)
	}
	if wait > 0 && timeskip.From(ctx) == nil && !clock.Sleep(ctx, wait) {
		return context.Cause(ctx)
	}

	data, err := json.Marshal(body)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL, bytes.NewReader(data))
	if err != nil {
		return withoutURL(err)
	}
	if s.Header != nil {
		req.Header = s.Header.Clone()
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", idempotencyKey)

	client := http.Client{
		Transport: s.Transport, Timeout: RequestTimeout,
		// A redirect to a login page would otherwise count as a delivery.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	res, err := client.Do(req)
	if err != nil {
		s.notBefore = timeskip.From(ctx).Now().Add(minSpacing)
		return withoutURL(err)
	}
	_ = res.Body.Close() // only the status matters

	seconds, _ := strconv.ParseInt(res.Header.Get("Retry-After"), 10, 32) // 0 if absent
	s.notBefore = timeskip.From(ctx).Now().Add(min(max(time.Duration(seconds)*time.Second, minSpacing), maxRetryAfter))

	switch code := res.StatusCode; {
	case code/100 == 2:
		return nil
	case code == http.StatusTooManyRequests:
		return fmt.Errorf("webhook responded with HTTP %d, so %w", code, ErrPaused)
	case code/100 == 4 && code != http.StatusRequestTimeout:
		return fmt.Errorf("webhook %w with HTTP %d", ErrRejected, code)
	default:
		return fmt.Errorf("webhook responded with HTTP %d", code)
	}
}

func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}
