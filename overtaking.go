package scheduler

// WithoutOvertaking starts all of a tenant's runs in order of priority, which rises as
// they wait, and then of due time. Under a backlog, that means oldest first.
//
// By default, this order keeps at least three quarters of the tenant's slots. On the
// rest, a backlog may be overtaken by runs of a higher priority or another queue, ticks,
// started workflows and retries. The backlog can then take a third longer.
//
// The leader's setting applies, so give it to every node. Remote workers reject it.
func WithoutOvertaking() Option {
	return optionFunc(func(c *schedulerConfig) { c.NoOvertaking = true })
}
