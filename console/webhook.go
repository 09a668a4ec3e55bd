package console

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/setting"
)

// A Webhook receives the console's alerts; see [WithWebhook].
type Webhook struct {
	// URL receives POST requests. It is never logged or stored.
	URL string

	// Slack formats messages for a Slack incoming webhook, and merges the alerts of
	// a tripped circuit breaker into one. By default the body is a [Notification].
	Slack bool

	// Source names the application or environment in each message.
	Source string

	// ConsoleURL, if set, is included in each message as a link, to the alert's run if
	// it has one.
	ConsoleURL string

	// Delay is how long an alert must last before it is sent, and how long it must
	// be absent before it is resolved. The default is 30 seconds. An alert about a task
	// that may kill the process is sent at once.
	Delay time.Duration

	// Filter selects the alerts to send, by default all. It may be called
	// concurrently.
	Filter func(Need) bool

	// OmitOutput leaves Command, Description and Output out of each [Notification], and
	// also the errors of runs, which may quote their output.
	OmitOutput bool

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

	RunURL string `json:"run_url,omitempty"` // the page of the alert's run, if ConsoleURL is set

	// These are set only by "escapement serve", when an alert about the run of a command
	// fires. Secrets are masked. A site's alert has only Output at its hub.
	Command     string `json:"command,omitempty"`
	Description string `json:"description,omitempty"`
	Output      string `json:"output,omitempty"` // the last 40 lines, up to 4 KiB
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
	u, err := url.Parse(w.URL)
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		name := setting.WebhookURL
		if w.Slack {
			name = setting.SlackWebhookURL
		}
		return internals.InvalidOption(setting.Errorf("%v must be an absolute http or https URL: %w", name, scheduler.ErrInvalid))
	}
	if w.Delay < 0 {
		return internals.InvalidOption(fmt.Errorf("WithWebhook: Delay must not be negative, got %v: %w", w.Delay, scheduler.ErrInvalid))
	}
	w.Header = w.Header.Clone()

	return internals.Sandboxed(withNotifier(w), func(box *sandbox.Sandbox) scheduler.Option {
		confined := w
		confined.Transport = box.NotificationTransport("console.WithWebhook", u.Host, w.Transport)
		return withNotifier(confined)
	})
}

func withNotifier(w Webhook) scheduler.Option {
	return scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		n := &alerting.Notifier{
			Scheduler: s, Workload: newWorkloadReader(s), ID: fmt.Sprintf("%.8x", sha256.Sum256([]byte(w.URL))), Failing: health.WebhookFailing,
			NewSender: w.newSender, PlainText: w.Slack,
			Source: w.Source, ConsoleURL: w.ConsoleURL, Delay: cmp.Or(w.Delay, alerting.DefaultDelay), OmitOutput: w.OmitOutput,
		}
		if w.Filter != nil {
			n.Filter = func(a alerting.Alert) bool { return w.Filter(newNeed(&a)) }
		}
		n.Run(ctx)
		return nil
	})
}

func (w *Webhook) newSender() alerting.Sender {
	sender := &notify.WebhookSender{URL: w.URL, Header: w.Header, Transport: w.Transport}
	return func(ctx context.Context, _, key string, n *alerting.Notification) error {
		msg := newNotification(n)
		if w.Slack {
			return sender.Post(ctx, key, msg.slackMessage())
		}
		return sender.Post(ctx, key, msg)
	}
}
