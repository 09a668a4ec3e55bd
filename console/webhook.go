package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify/webhook"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/setting"
)

// A Webhook receives the console's alerts; see [WithWebhook].
type Webhook struct {
	// URL receives POST requests. It is never logged or stored. For PagerDuty, add the
	// integration key as the query parameter routing_key, which is sent in the body.
	URL string

	// Format is "json" (the default, whose body is a [Notification]), "slack",
	// "alertmanager", "pagerduty", "feishu" or "dingtalk". See
	// https://github.com/escapement-go/scheduler/blob/main/docs/reference/webhooks.md for each receiver.
	Format string

	// Slack is the same as the Format "slack".
	Slack bool

	// SigningKey, if set, signs each request. For Feishu and DingTalk, it is the bot's
	// secret. Other formats follow the Standard Webhooks specification: the key is "whsec_"
	// followed by 24 to 64 random bytes in base64. During a rotation, separate two such keys
	// with a space. It is never logged or stored.
	SigningKey string

	// Source names the application or environment in each message.
	Source string

	// ConsoleURL, if set, is included in each message as a link, to the alert's run if
	// it has one.
	ConsoleURL string

	// Delay is how long an alert must last before it is sent, and how long it must
	// be absent before it is resolved. The default is 30 seconds. An alert about a task
	// that may kill the process is sent at once.
	Delay time.Duration

	// Filter selects the alerts to send, by default all. It also gets those that a more
	// detailed alert covers, which are sent if it rejects that one. It may be called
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
// clears; Alertmanager also gets the open ones every minute. Set the option on every
// node, once per URL. The console does not have to be served.
//
// The leader sends the messages and replicates their status, so restarts and leader
// changes neither lose nor repeat them. Failed requests are retried. A message
// repeats, with the same Idempotency-Key header, if its response is lost or the
// leader fails before recording it.
//
// A node that stops being ready, for example without a quorum, posts its own alert.
// That alert cannot be persisted, so if the node restarts, no message clears it,
// except in Alertmanager and PagerDuty.
func WithWebhook(w Webhook) scheduler.Option {
	config := webhook.Config{URL: w.URL, Format: w.Format, SigningKey: w.SigningKey, Header: w.Header, URLSetting: setting.WebhookURL}
	if w.Slack {
		config.Format, config.URLSetting = cmp.Or(w.Format, webhook.Slack), setting.SlackWebhookURL
	}
	if w.Slack && config.Format != webhook.Slack {
		return internals.InvalidOption(fmt.Errorf("WithWebhook: Slack cannot be combined with Format %q: %w", w.Format, scheduler.ErrInvalid))
	}
	endpoint, err := webhook.NewEndpoint(config, scheduler.ErrInvalid)
	if err != nil {
		return internals.InvalidOption(err)
	}
	if w.Delay < 0 {
		return internals.InvalidOption(fmt.Errorf("WithWebhook: Delay must not be negative, got %v: %w", w.Delay, scheduler.ErrInvalid))
	}

	return internals.Sandboxed(withNotifier(w, endpoint), func(box *sandbox.Sandbox) scheduler.Option {
		confined := w
		confined.Transport = box.NotificationTransport("console.WithWebhook", endpoint.Host, w.Transport)
		return withNotifier(confined, endpoint)
	})
}

func withNotifier(w Webhook, endpoint *webhook.Endpoint) scheduler.Option {
	return scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		n := &alerting.Notifier{
			Scheduler: s, Workload: newWorkloadReader(s), ID: endpoint.ID, Failing: health.WebhookFailing,
			PlainText: endpoint.ReadByPeople, KeepsState: endpoint.KeepsState,
			Source: w.Source, ConsoleURL: w.ConsoleURL, Delay: cmp.Or(w.Delay, alerting.DefaultDelay), OmitOutput: w.OmitOutput,
		}
		n.NewSender = func() alerting.Sender { return newWebhookSender(endpoint, w.Transport) }
		if endpoint.LosesState {
			n.NewRefresher = func() alerting.Refresher { return newWebhookRefresher(endpoint, w.Transport) }
		}
		if w.Filter != nil {
			n.Filter = func(a alerting.Alert) bool { return w.Filter(newNeed(&a)) }
		}
		n.Run(ctx)
		return nil
	})
}

func newWebhookSender(endpoint *webhook.Endpoint, transport http.RoundTripper) alerting.Sender {
	sender := &webhook.Sender{Endpoint: endpoint, Transport: transport}
	return func(ctx context.Context, _, key string, n *alerting.Notification) error {
		msg := newWebhookMessage(n)
		msg.Key = key
		return sender.Send(ctx, msg)
	}
}

func newWebhookRefresher(endpoint *webhook.Endpoint, transport http.RoundTripper) alerting.Refresher {
	sender := &webhook.Sender{Endpoint: endpoint, Transport: transport}
	return func(ctx context.Context, open []*alerting.Notification, allowed func(context.Context) error) error {
		var messages []*webhook.Message
		for _, n := range open {
			messages = append(messages, newWebhookMessage(n))
		}
		return sender.Refresh(ctx, messages, allowed)
	}
}
