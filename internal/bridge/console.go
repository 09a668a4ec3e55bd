package bridge

// Console gives "escapement serve" access to internals of package console. The type
// parameters are notify.MailChannel and scheduler.Option.
type Console[Channel, Option any] struct {
	// WithMail sends alerts to a channel, which keeps SMTP out of the console.
	WithMail func(Channel) Option
}
