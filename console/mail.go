package console

import (
	"context"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/notify"
)

func init() { notify.WithMail = func(c notify.MailChannel) any { return withMail(c) } }

// withMail is like [WithWebhook], but sends the alerts as plain text.
func withMail(c notify.MailChannel) scheduler.Option {
	return scheduler.WithBackground(func(ctx context.Context, s *scheduler.Scheduler) error {
		n := &alertNotifier{sched: s, id: "mail", failing: health.MailFailing, consoleURL: c.ConsoleURL, delay: defaultAlertDelay}
		n.newSender = func() notificationSender {
			send := c.NewSender(internals.Node(s).Logger())
			return func(ctx context.Context, key string, msg *Notification) error {
				task := msg.Alert.Values.Task
				if id := msg.Alert.Values.Schedule; task == "" && id != "" {
					sc, _ := findSchedule(ctx, s, id) // without it, the default recipients apply
					task = sc.Task
				}
				return send(ctx, notify.Message{ID: key, Incident: msg.ID, Resolved: !msg.ResolvedAt.IsZero(), Task: task, Title: msg.Alert.Title, Body: msg.mailBody()})
			}
		}
		n.run(ctx)
		return nil
	})
}
