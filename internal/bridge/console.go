package bridge

import "github.com/escapement-go/scheduler/internal/site/sitestatus"

// Console gives "escapement serve" and sites access to internals of package console. The
// type parameters are notify.MailChannel, scheduler.Option and *scheduler.Scheduler.
type Console[Channel, Option, Scheduler any] struct {
	// WithMail sends alerts to a channel, which keeps SMTP out of the console.
	WithMail func(Channel) Option

	// NewAlertSource returns the alerts that a site reports to its hub.
	NewAlertSource func(Scheduler) sitestatus.AlertSource
}
