package console

import (
	"context"
	"errors"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/alerting"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
)

var _ = bridge.Register(bridge.Console[notify.MailChannel, scheduler.Option, *scheduler.Scheduler]{WithMail: withMail, NewAlertSource: newHubAlertSource})

// withMail is like [WithWebhook], but sends the alerts as plain text.
func withMail(c notify.MailChannel) scheduler.Option {
	return scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		n := &alerting.Notifier{
			Scheduler: s, Workload: newWorkloadReader(s), ID: "mail", Failing: health.MailFailing,
			ConsoleURL: c.ConsoleURL, Delay: alerting.DefaultDelay, PlainText: true,
		}
		n.Recipients = func(ctx context.Context, alert alerting.Alert) ([]string, error) {
			if alert.Values.Site != "" { // its task and schedule are not the hub's
				return c.Recipients(""), nil
			}
			if alert.Values.Task != "" || alert.Values.Schedule == "" {
				return c.Recipients(alert.Values.Task), nil
			}
			sc, err := findSchedule(ctx, s, alert.Values.Schedule)
			if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
				return nil, err
			}
			return c.Recipients(sc.Task), nil
		}
		n.NewSender = func() alerting.Sender {
			send := c.NewSender(internals.Node(s).Logger())
			return func(ctx context.Context, to, key string, msg *alerting.Notification) error {
				return send(ctx, notify.Message{ID: key, FirstID: msg.FirstKey(), To: to, Resolved: !msg.ResolvedAt.IsZero(), Title: msg.Alert.Title, Body: newNotification(msg).mailBody()})
			}
		}
		n.Run(ctx)
		return nil
	})
}
