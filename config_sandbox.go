package scheduler

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/sandbox"
)

// inSandbox returns opts for use in a test; see [sandbox.Policies].
func inSandbox(box *sandbox.Sandbox, opts []Option) []Option {
	enter := optionFunc(func(c *schedulerConfig) { c.sandbox = box })
	return slices.Concat([]Option{enter}, opts, []Option{optionFunc((*schedulerConfig).confine)})
}

// sandboxed returns an option that applies usual, or in a test the result of confined,
// which is nil if the option is dropped.
func sandboxed(usual Option, confined func(*sandbox.Sandbox) Option) Option {
	return optionFunc(func(c *schedulerConfig) {
		o := usual
		if c.sandbox != nil {
			o = confined(c.sandbox)
		}
		if o != nil {
			o.applyScheduler(c)
		}
	})
}

// confine redirects or drops the options of this package.
func (c *schedulerConfig) confine() {
	if c.Dir != "" {
		c.Dir = c.sandbox.Redirect("scheduler.WithDataDir", c.Dir)
	}
	if c.Cluster != nil {
		c.Cluster = nil
		c.sandbox.Drop("scheduler.WithCluster", "a test has one node")
	}

	ownsBackups := c.Backups.Dir != "" && c.sandbox.OwnsDir(c.Backups.Dir)
	if c.Backups.Dir != "" && !ownsBackups {
		c.Backups.Dir = c.sandbox.Redirect("scheduler.WithBackups", c.Backups.Dir)
	}
	if c.AutoRestore && !ownsBackups && c.Offsite == nil {
		c.AutoRestore = false
		c.sandbox.Drop("scheduler.WithAutoRestore", "the test has no backups of its own")
	}
}
