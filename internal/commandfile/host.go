package commandfile

import (
	"cmp"
	"regexp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/worker/exec"
)

var commands = bridge.Lookup[bridge.Commands[scheduler.Task[exec.Args, exec.Exit], exec.Program, scheduler.Option]]()

// programOption registers c's program. It is converted again for each attempt, because its
// account and home directory may come and go.
func (c *converter) programOption(task scheduler.Task[exec.Args, exec.Exit]) scheduler.Option {
	c.program() // for its errors
	template := *c
	template.errs = nil
	return commands.PerAttempt(task, func() exec.Program { return new(template).program() })
}

// A HostError means that this machine cannot execute a command at the moment.
type HostError struct {
	Task string
	Line int
	Err  error
}

// CheckHost looks up the executable and the user of each program. With limits, it also
// prepares the cgroups for their resource limits.
func (f *File) CheckHost(limits bool) (errs []HostError) {
	for i := range f.Commands {
		c := &f.Commands[i]
		if c.HTTP != nil || c.Container != nil {
			continue
		}
		p := exec.Program{Path: cmp.Or(string(c.Path), defaultShell), User: string(c.User)}
		if limits {
			p.Limits = exec.Limits{Memory: int64(c.Memory), CPU: c.CPU, Processes: int(c.Processes)}
		}
		if err := commands.CheckHost(p); err != nil {
			errs = append(errs, HostError{string(c.Task), c.line, err})
		}
	}
	return errs
}

const defaultShell = "/bin/sh"

var commandsKey = regexp.MustCompile(`(?m)^(\{\s*)?["']?commands["']?\s*:`)

// Detect reports whether text is meant as a commands file, even an invalid one.
func Detect(text []byte) bool {
	f, err := Parse(text)
	return err == nil && len(f.Commands)+len(f.Queues)+len(f.Tenants) > 0 || commandsKey.Match(text)
}
