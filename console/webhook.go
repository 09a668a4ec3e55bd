package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// A Webhook receives the console's alerts; see [WithWebhook].
type Webhook struct {
	// URL receives POST requests. It is never logged or stored.
	URL string

	// Slack formats messages for a Slack incoming webhook. By default the body is
	// a [Notification].
	Slack bool

	// Source names the application or environment in each message.
	Source string

	// ConsoleURL, if set, is included in each message as a link.
	ConsoleURL string

	// Delay is how long an alert must last before it is sent, and how long it must
	// be absent before it is resolved. The default is 30 seconds. An alert about a task
	// that may kill the process is sent at once.
	Delay time.Duration

	// Filter selects the alerts to send, by default all. It may be called
	// concurrently.
	Filter func(Need) bool

	// Header is added to each request, for example for authorization.
	Header http.Header

	// Transport sends the requests. The default is [http.DefaultTransport].
	Transport http.RoundTripper
}

// A Notification is the JSON body that a [Webhook] receives.
type Notification struct {
	ID         string    `json:"id"`     // the same when an alert fires and resolves; new if it recurs
	Status     string    `json:"status"` // firing or resolved
	Source     string    `json:"source,omitempty"`
	ConsoleURL string    `json:"console_url,omitempty"`
	FiredAt    time.Time `json:"fired_at"`
	ResolvedAt time.Time `json:"resolved_at,omitzero"`
	Alert      Need      `json:"alert"` // as of FiredAt
}

// WithWebhook returns a scheduler option that posts the alerts of the console's
// overview page to a URL. Each alert is posted once when it opens and once when it
// clears. Set the option on every node, once per URL. The console does not have to
// be served.
//
// The leader sends the messages and replicates their status, so restarts and leader
// changes neither lose nor repeat them. Failed requests are retried. A message
// repeats, with the same Idempotency-Key header, if its response is lost or the
// leader fails before recording it.
//
// A node that stops being ready, for example without a quorum, posts its own alert.
// That alert cannot be persisted, so if the node restarts, no message clears it.
func WithWebhook(w Webhook) scheduler.Option {
	if u, err := url.Parse(w.URL); err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		return internals.InvalidOption(fmt.Errorf("WithWebhook: URL must be an absolute http or https URL: %w", scheduler.ErrInvalid))
	}
	if w.Delay < 0 {
		return internals.InvalidOption(fmt.Errorf("WithWebhook: Delay must not be negative, got %v: %w", w.Delay, scheduler.ErrInvalid))
	}
	w.Delay, w.Header = cmp.Or(w.Delay, 30*time.Second), w.Header.Clone()

	return scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		(&webhookNotifier{sched: s, hook: w}).run(ctx)
		return nil
	})
}

// slackEscaper prevents names and errors from forming mentions or labeled links.
var slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// slackMessage returns n as a Slack payload with markup disabled.
func (n *Notification) slackMessage() map[string]any {
	title := n.Alert.Title
	if n.Source != "" {
		title = n.Source + ": " + title
	}
	lines := []string{"[" + strings.ToUpper(n.Status) + "] " + title, n.Alert.Text, n.Alert.Proof, n.ConsoleURL}
	lines = slices.DeleteFunc(lines, func(line string) bool { return line == "" })
	return map[string]any{"text": slackEscaper.Replace(strings.Join(lines, "\n")), "mrkdwn": false, "unfurl_links": false}
}
