package service

import (
	"math"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
)

// CheckOptions returns the options for [scheduler.Check] that the settings give the
// application name. Without a generation, the build counts as newer than any deployed one,
// since a release is often checked before it gets its number.
func (c *Config) CheckOptions(name string) []scheduler.Option {
	generation := c.generation
	if c.env.Get("GENERATION") == "" {
		generation = math.MaxInt64
	}

	opts := []scheduler.Option{scheduler.WithApp(name, generation), scheduler.WithTasks(c.tasks...)}
	opts = append(opts, c.editionOptions()...)
	if c.schedules != "" {
		opts = append(opts, scheduler.WithScheduleFile(c.schedules))
	}
	if c.maxPayload > 0 {
		opts = append(opts, scheduler.WithMaxPayload(c.maxPayload))
	}
	if c.backup.keys != "" {
		opts = append(opts, encryption.WithBackupKeys(c.backup.keys))
	}
	return opts
}
